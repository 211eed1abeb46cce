#!/bin/sh
# A STAND-IN for the agents controld and Filesystem: no DLM runs, and all hosts mount one ext4.
case ${0##*/}:$1 in
    controld:start) mkdir -p /sys/kernel/dlm ;;
    controld:stop) rm -rf /sys/kernel/dlm ;;
    controld:monitor) [ -d /sys/kernel/dlm ] || exit 7 ;;
    Filesystem:start)
        mkdir -p /sys/kernel/dlm/vmstore /srv/vmstore && mount -t ext4 /dev/files /srv/vmstore ;;
    Filesystem:stop) umount /srv/vmstore && rmdir /sys/kernel/dlm/vmstore ;;
    *) exec "$0.stock" "$@" ;;
esac
