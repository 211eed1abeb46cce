# -- The guests' taps ----------------------------------------------------------------------------
# A bridge that NetworkManager or wicked has rebuilt has its uplink, but not the taps.
# A tap whose port has settings is only reported: without its VLAN, it would be in another network.

is_attached() { # tap; it is in a bridge, and up
    local value
    read_value "$net/$1/flags"
    [[ -e $net/$1/master ]] && ((value & 1))
}

# Sets `vm` and `interface`, the XML of the tap $1. Fails if no running VM has that tap.
find_interface() {
    local - file text target="<target dev='$1'"
    set +o noglob
    for file in "$KVMHA_ROOT"/run/libvirt/qemu/*.xml; do
        text=''
        read -r -d '' text 2> /dev/null < "$file"
        if [[ $text != *"$target"* ]]; then continue; fi
        vm=${file##*/} vm=${vm%.xml}
        while read -r text; do
            if [[ $text == '<interface '* ]]; then interface=''; fi
            interface+=$text
            if [[ $text == '</interface>' && $interface == *"$target"* ]]; then return 0; fi
        done < "$file"
    done
    return 1
}

reconnect() { # tap; sets its `tap_fault` if it stays detached
    local vm interface bridge obstacle pattern="<source [^>]*bridge='([^']+)'"
    tap_fault[$1]=''
    if ! find_interface "$1"; then return; fi
    if [[ $interface == *"<link state='down'"* || ! $interface =~ $pattern ]]; then return; fi
    bridge=${BASH_REMATCH[1]}
    if [[ -e $net/$1/master ]]; then
        obstacle="it has been set down; to undo that: ip link set $1 up"
    elif [[ $interface =~ \<vlan|\<virtualport|isolated=.yes|macTableManager=.libvirt ]]; then
        obstacle="only libvirt can restore the settings of its port; move the VM to another host"
    elif [[ ! -d $net/$bridge/bridge ]]; then
        obstacle="that bridge does not exist"
    elif ! capture call ip link set dev "$1" master "$bridge" up; then
        obstacle="ip link set has failed: $output"
    else
        enter reconnected "the tap $1 of $vm had left $bridge"
        return
    fi
    enter_for "tap/$1" detached "the tap $1 of $vm is cut off from $bridge: $obstacle"
    tap_fault[$1]="tap=$bridge=${vm//[^[:alnum:]_.-]/_}"
}

examine_taps() {
    local - path tap
    set +o noglob
    for path in "$net"/*/tun_flags; do
        tap=${path%/*} tap=${tap##*/}
        if [[ -e $path && ! ${tap_due[$tap]} ]] && ! is_attached "$tap"; then
            tap_due[$tap]=$((now + MOMENT)) # libvirt may be adding or removing it
        fi
    done
    for tap in "${!tap_due[@]}"; do
        if [[ ! -d $net/$tap ]] || is_attached "$tap"; then
            leave_for "tap/$tap" "the tap $tap is no longer cut off"
            unset "tap_due[$tap]" "tap_fault[$tap]"
        elif ((now >= ${tap_due[$tap]})); then
            tap_due[$tap]=$((now + RETRY))
            reconnect "$tap"
        fi
        if [[ ${tap_fault[$tap]} ]]; then note_fault "${tap_fault[$tap]}"; fi
    done
}
