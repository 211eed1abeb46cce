# Runs in a chroot of the unpacked packages, with the guest's own files in /guest.
# Makes /kernel, /initrd and the bootable FAT filesystem /disk of $1 sectors; $2 is the kernel's
# command line.
set -eu
export PATH=/usr/bin:/bin MTOOLS_SKIP_CHECK=1
busybox=/bin/busybox
agent=/usr/sbin/qemu-ga
libraries=$(/lib64/ld-linux-x86-64.so.2 --list $agent | $busybox grep -o '/[^ ]*')
$busybox mkdir -p /tmp /proc
$busybox mount -t proc proc /proc # syslinux hands the disk to mtools as /proc/PID/fd/N
$busybox ln -sf $busybox /bin/sh

cd /guest
$busybox mkdir proc sys dev run modules
number=10 # init loads them in this order
for name in virtio_ring virtio virtio_pci_modern_dev virtio_pci_legacy_dev virtio_pci virtio_blk \
    virtio_console virtio_balloon failover net_failover virtio_net evdev button pvpanic \
    pvpanic-mmio brd; do
    $busybox cp "$($busybox find /lib/modules -name $name.ko)" modules/$((number += 1))-$name.ko
done
$busybox cp -L --parents $busybox $agent $libraries .
$busybox find . | $busybox cpio -o -H newc >/initrd

cd /
$busybox cp /boot/vmlinuz-* kernel
printf 'DEFAULT linux\nLABEL linux\nLINUX kernel\nINITRD initrd\nAPPEND %s\n' "$2" >syslinux.cfg
mformat -C -i disk -T "$1" -h 64 -s 32 -c 16 -v GUEST ::
syslinux --install disk
mcopy -i disk kernel initrd syslinux.cfg ::
