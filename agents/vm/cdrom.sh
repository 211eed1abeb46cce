# -- Booting once from the CD --------------------------------------------------------------------
# libvirt has no boot order for a single boot. No XML changes here, so no failover repeats the boot.

readonly cd_request=$folder/.boot-cd cd_drive=/machine/peripheral/ua-cdrom

# Removes the request, and prints "boot-cd:WAY" unless it has expired.
take_cd_request() {
    local end way time
    read -r end way 2> /dev/null < "$cd_request" || return 0
    call rm -f "$cd_request" || return 0 # otherwise each start would boot the CD
    printf -v time '%(%s)T' -1
    if [[ $end =~ ^[0-9]+$ ]] && ((time <= end)); then echo "boot-cd:$way"; fi
}

set_cd_index() { # QEMU prints only errors
    local answer
    answer=$(libvirt qemu-monitor-command --hmp "$name" qom-set $cd_drive bootindex " $1") || return
    [[ $answer != *[[:alpha:]]* ]]
}

press_keys() { # for "Press any key to boot from CD", which is over before anybody sees it
    local i
    for ((i = 0; i < 20; i++)); do
        libvirt send-key "$name" KEY_BACKSPACE || return
        pause 1
    done
}

# QEMU gives the boot order to BIOS or UEFI at each reset. libvirt's own order begins at 1, and its
# XML stays as it is. $1 is the request.
boot_from_cd() {
    local index
    enter booting "once from the CD, on request"
    index=$(libvirt qemu-monitor-command --hmp "$name" qom-get $cd_drive bootindex)
    [[ $index =~ ^-?[0-9]+ ]] || return
    index=${BASH_REMATCH[0]}
    set_cd_index 0 || return
    libvirt reset "$name" > /dev/null || return
    if [[ $(domain_state) != running* ]]; then libvirt resume "$name" > /dev/null || return; fi
    if [[ $1 == with-key ]]; then detach press_keys; fi
    pause 2 # a BIOS that had begun to run resets the machine once more
    set_cd_index "$index"
}
