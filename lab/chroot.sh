#!/bin/sh
# Run a command, the words after the first three, on the Debian in FOLDER/root ($1), at CHECKOUT ($2),
# with CACHE ($3). What the command writes to the checkout stays in FOLDER. Ends the mounts with the
# namespaces that it is started in.
set -eu
folder=$1 checkout=$2 cache=$3
shift 3
root=$folder/root
exec 9>"$folder/lock"
flock 9

mount --rbind "$root" "$root"
for name in dev proc sys; do
    mount --rbind "/$name" "$root/$name"
done
mount -t tmpfs tmpfs "$root/run"
mkdir -p "$folder/changes" "$folder/work" "$root$checkout" "$root$cache" "$root/run/lock"
mount -t overlay -o "lowerdir=$checkout,upperdir=$folder/changes,workdir=$folder/work" \
    overlay "$root$checkout"
mount --bind "$cache" "$root$cache"
# Tests read the releases from Git's history, which a worktree has elsewhere.
if [ -f "$checkout/.git" ]; then
    history=$(git -C "$checkout" rev-parse --path-format=absolute --git-common-dir)
    mkdir -p "$root$history"
    mount --bind -o ro "$history" "$root$history"
fi
cp /etc/resolv.conf /etc/hosts "$root/etc/"
cp /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/"
# Python environments are of one release.
[ -e "$folder/changes/.venv" ] || rm -rf "$root$checkout/.venv" "$root$checkout"/.venv-*

cd "$root"
pivot_root . mnt  # not chroot: in one, no program can make user namespaces
cd "$checkout"
umount -l /mnt
"$@"
