#!/bin/sh
# Export the LUNs of /etc/lab-array with LIO, Linux's iSCSI target; those that exist stay as they are.
# A line of that file has a LUN's number, name, serial number, and its start and size in MiB on the
# machine's disk. The arguments: the target's name, its initiators, and its portals' addresses.
set -eu
target=/sys/kernel/config/target/iscsi/$1 initiators=$2 portals=$3
stores=/sys/kernel/config/target/core/iblock_0

# Give the LUN in the folder $1 the registrations that it has stored under the serial number $2.
restore_keys() {
    [ -e "/var/target/pr/aptpl_$2" ] || return 0
    tr -d '\0' <"/var/target/pr/aptpl_$2" | while read -r line; do
        case $line in
        PR_REG_START*) entry= ;;
        PR_REG_END*) echo "${entry#,}" >"$1/pr/res_aptpl_metadata" ;;
        *) entry=${entry:-},$line ;;
        esac
    done
}

mkdir -p /var/target/pr
modprobe -a target_core_mod target_core_iblock iscsi_target_mod
mountpoint -q /sys/kernel/config || mount -t configfs configfs /sys/kernel/config
while read -r _ name serial start size; do
    [ ! -d "$stores/$name" ] || continue
    table="0 $((size * 2048)) linear /dev/mapper/lab-nas $((start * 2048))"
    dmsetup create "lun-$name" --table "$table"
    mkdir -p "$stores/$name"
    echo "udev_path=/dev/mapper/lun-$name" >"$stores/$name/control"
    echo "$serial" >"$stores/$name/wwn/vpd_unit_serial"
    echo 1 >"$stores/$name/enable"
    restore_keys "$stores/$name" "$serial"
done </etc/lab-array

# Each portal has a group of its own. Within one, LIO fails a host's second path under a reservation.
number=0
for address in $portals; do
    number=$((number + 1))
    group=$target/tpgt_$number
    ip address replace "$address/24" dev vec0
    mkdir -p "$group"
    while read -r lun name _; do
        [ ! -d "$group/lun/lun_$lun" ] || continue
        mkdir "$group/lun/lun_$lun"
        ln -s "$stores/$name" "$group/lun/lun_$lun/$name"
        for initiator in $initiators; do
            mkdir -p "$group/acls/$initiator/lun_$lun"
            ln -s "$group/lun/lun_$lun" "$group/acls/$initiator/lun_$lun/$name"
        done
    done </etc/lab-array
    [ ! -d "$group/np/$address:3260" ] || continue
    echo 0 >"$group/attrib/authentication"
    echo 1 >"$group/enable"
    mkdir "$group/np/$address:3260"
done
