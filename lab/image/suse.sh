#!/bin/sh
# mmdebstrap customize hook, before bare.sh: make ROOT ($1) the SLES of version SLES to whoever asks.
# Its RPM database has one package, which stands for all that the image has. Needs OUT (a folder with tmp/).
set -eu
root=$1
major=${SLES%.*} minor=${SLES#*.}
case $major in
    15) version="$major-SP$minor" long="$major SP$minor" cpe="$major:sp$minor" ;;
    *) version=$SLES long=$SLES cpe="$major:$SLES" ;;
esac
cat >"$root/usr/lib/os-release" <<END
NAME="SLES"
VERSION="$version"
VERSION_ID="$SLES"
PRETTY_NAME="SUSE Linux Enterprise Server $long"
ID="sles"
ID_LIKE="suse"
CPE_NAME="cpe:/o:suse:sles:$cpe"
END
mkdir -p "$root/etc/rpm" "$root/etc/sysconfig" "$root/etc/zypp/repos.d"
echo '%_dbpath /var/lib/rpm' >"$root/etc/rpm/macros"
cat >"$root/etc/zypp/repos.d/lab.repo" <<END
[lab]
name=Packages of the lab
baseurl=http://192.168.56.1/apt
enabled=1
autorefresh=0
gpgcheck=0
END
# The nodes' virtqemud is libvirtd, which serves networks and pools itself: nobody asks these.
for daemon in virtnetworkd virtstoraged; do
    cat >"$root/usr/lib/systemd/system/$daemon.socket" <<END
[Unit]
Description=Stand-in for the socket of $daemon
[Socket]
ListenStream=/run/$daemon-stand-in
[Install]
WantedBy=sockets.target
END
    printf '[Service]\nExecStart=/bin/false\n' >"$root/usr/lib/systemd/system/$daemon.service"
done
cat >"$OUT/tmp/release.spec" <<END
Name: sles-release
Version: $SLES
Release: 1
Summary: SUSE Linux Enterprise Server
License: none
Provides: /bin/sh
%description
%files
END
rpmbuild -bb --quiet --define "_rpmdir $OUT/tmp/release" --define "_topdir $OUT/tmp/release" "$OUT/tmp/release.spec"
rpm --root "$root" --dbpath /var/lib/rpm -i "$OUT/tmp"/release/*/sles-release-*.rpm
rm -r "$OUT/tmp/release" "$OUT/tmp/release.spec"
