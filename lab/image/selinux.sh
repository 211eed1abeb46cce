#!/bin/sh
# Make the finished root filesystem in ROOT ($1) enforce Debian's SELinux policy, and label it.
set -eu
root=$1
# Only the modules for the nodes' programs and users: others slow semodule down. Those for corosync
# and Pacemaker are off, because they let no resource agent mount or run virsh. The cluster then
# runs as initrc_t, which is unconfined and confines what it starts, like SUSE's cluster_t.
kept="apt base chronyd clock cron dmidecode dnsmasq getty hostname iptables iscsi logrotate lvm
netutils policykit qemu raid shutdown ssh staff unconfined unprivuser virt xdg xserver"

# shellcheck disable=SC2086
others=$(printf '%s\n' $kept | grep -vxFf - "$root/usr/share/selinux/default/.modules")
cp "${0%.sh}.cil" "$root/tmp/lab.cil"
# shellcheck disable=SC2046,SC2086
chroot "$root" semodule --noreload $(printf -- '--disable=%s ' $others) --install=/tmp/lab.cil
rm "$root/tmp/lab.cil"
sed -i 's/^SELINUX=.*/SELINUX=enforcing/' "$root/etc/selinux/config"
chroot "$root" setfiles -F /etc/selinux/default/contexts/files/file_contexts /
