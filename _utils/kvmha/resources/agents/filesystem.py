"""``ocf:kvmha:Filesystem``: the distribution's agent, checked against the kernel's mount table."""

from __future__ import annotations

AGENT = "ocf:kvmha:Filesystem"
STOCK = "ocf:heartbeat:Filesystem"

SCRIPT = r"""#!/bin/bash
# Mounts a filesystem with ocf:heartbeat:Filesystem, and adds:
#  * A mount is recognized whatever its disk is called now, and when the disk is gone.
#  * The monitor touches neither disk nor filesystem, so it does not wait for a stalled array.
#  * No failure on one host stops the filesystem on the others.
#  * A stop succeeds only when the filesystem is no longer mounted.
# Installed by kvmha, which overwrites changes.
set -o noglob
export LC_ALL=C
readonly FAILED=1 FATAL_EVERYWHERE=6 NOT_RUNNING=7
export OCF_ROOT=${OCF_ROOT:-/usr/lib/ocf}
# fuser looks at the open files of all processes, and hangs at one on a dead NAS.
export OCF_RESKEY_force_unmount=${OCF_RESKEY_force_unmount:-safe}
readonly stock=$OCF_ROOT/resource.d/heartbeat/Filesystem
readonly device=$OCF_RESKEY_device directory=$OCF_RESKEY_directory fstype=${OCF_RESKEY_fstype:-auto}

fail() {
    echo "ocf-exit-reason:$*" >&2
    exit $FAILED
}

# Sets `number`, `path` and `source` of the last mount whose device number or path is $1.
find_mount() {
    local lines=() before=none i words
    until [[ $before == "${lines[*]}" ]]; do # a read can skip lines while other mounts change
        before=${lines[*]}
        mapfile -t lines < /proc/self/mountinfo
    done
    for ((i = ${#lines[@]} - 1; i >= 0; i--)); do
        # shellcheck disable=SC2206 # a here-string would need free space in /tmp
        words=(${lines[i]})
        number=${words[2]} source=${words[-2]}
        printf -v path %b "${words[4]//\\/\\0}"
        [[ $1 == "$number" || $1 == "$path" ]] || continue
        [[ $fstype == "${words[-3]}" || $fstype == auto ]] && return
    done
    return 1
}

is_mounted() { find_mount "${directory%/}" || find_mount "$(readlink -m -- "$directory")"; }

# The stock agent knows a mount only by the name that its disk had when it was mounted.
on_mount() { OCF_RESKEY_device=$source OCF_RESKEY_directory=$path "$stock" "$1"; }

# A disk that is away is left to StorageWatch. It cannot see that one has returned as a new device,
# which the old mount never reaches.
monitor() {
    is_mounted || return $NOT_RUNNING
    [[ $number == 0:* || -e /sys/dev/block/$number || ! -b $device ]] ||
        fail "$directory is mounted from the removed device $number, and $device is a new one"
    case ${OCF_CHECK_LEVEL:-0} in
        0) ;;
        10) dd if="$device" of=/dev/null bs=4096 count=1 iflag=direct status=none ;;
        *) on_mount monitor ;;
    esac || return $FAILED
}

start() {
    is_mounted || "$stock" start || return $(($? == FATAL_EVERYWHERE ? FAILED : $?))
    is_mounted || fail "$directory has a mount that is not $fstype: see findmnt $directory"
}

stop() {
    local disk last
    while is_mounted; do
        disk=$number
        while find_mount "$disk"; do # its bind mounts come first
            [[ $last != "$disk $path" ]] || fail "$path is still mounted: see fuser -vm $path"
            last="$disk $path"
            on_mount stop
        done
    done
    return 0
}

case $1:$device in
    start:/dev/* | stop:/dev/* | monitor:/dev/*) "$1" ;;
    *) exec "$stock" "$@" ;;
esac
"""
