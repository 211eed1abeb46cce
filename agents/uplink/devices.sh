# -- This host -----------------------------------------------------------------------------------

# The rank of a device is the highest of those below it, so a container's veth hides no dead card.
# Without a link it is one less.
readonly ISOLATED=0 VIRTUAL=2 CARD=4
readonly net=$KVMHA_ROOT/sys/class/net

has_link() { ((rank == VIRTUAL || rank == CARD)); }

read_value() { # file; sets `value`
    value=''
    read -r value 2> /dev/null < "$1"
}

# Sets `below` and `bond_of` for Open vSwitch. They stay as they are while its database is away.
read_switch() {
    local text lines line bridge port name first
    if [[ ! -S ${OVS_RUNDIR:-/run/openvswitch}/db.sock ]]; then return; fi
    if ! text=$(call ovs-vsctl --timeout=5 show 2> /dev/null); then
        enter_for /switch blind "Open vSwitch does not respond; its last known ports are watched"
        return
    fi
    leave_for /switch "Open vSwitch responds again"
    below=() bond_of=()
    split_lines "${text//\"/}"
    for line in "${lines[@]}"; do
        case $line in
            *'  Bridge '*) bridge=switch:${line##* } ;;
            *'  Port '*) port=${line##* } first='' ;;
            *'  Interface '*)
                name=${line##* }
                below[$bridge]+=" $name"
                if [[ $first ]]; then bond_of[$first]=$port bond_of[$name]=$port; fi
                first=$name
                ;;
            *'  type: internal' | *'  type: patch')
                below[$bridge]=${below[$bridge]% *} below[$name]=$bridge
                ;;
            *'  options: {peer='*) line=${line#*=} below[$bridge]+=" ${line%%[,\}]*}" ;;
        esac
    done
}

list_lower() { # sets `lower`: the ports of a bridge, the members of a bond, the parent of a VLAN
    local - path
    set +o noglob
    for path in "$net/$1"/lower_*; do
        if [[ -L $path && ! -e $path/tun_flags ]]; then lower+=" ${path##*/lower_}"; fi
    done
}

# libvirt's files are read because its daemon may hang. NAT and isolated networks have no devices.
list_network() { # sets `lower`
    local file=$KVMHA_ROOT/run/libvirt/network/$1.xml text
    local forwards="<forward [^>]*mode='(bridge|private|vepa)'"
    local device="<(bridge name|interface dev)='([^']+)'(.*)"
    if [[ ! -r $file ]]; then file=$KVMHA_ROOT/etc/libvirt/qemu/networks/$1.xml; fi
    read -r -d '' text 2> /dev/null < "$file"
    if [[ ! $text =~ $forwards ]]; then return; fi
    while [[ $text =~ $device ]]; do
        lower+=" ${BASH_REMATCH[2]}" text=${BASH_REMATCH[3]}
    done
}

rate_all() { # devices, the devices above them, their bond if any; sets `rank`
    local device bond best=$ISOLATED
    for device in $1; do
        rate "$device" "$2"
        bond=${3:-${bond_of[$device]}}
        if [[ $bond ]] && ! has_link; then note_fault "member=$bond=$device"; fi
        if ((rank > best)); then best=$rank; fi
    done
    rank=$best
}

rate() { # device or network:NAME, the devices above it; sets `rank`
    local lower=${below[$1]} path=$net/$1 value
    rank=$ISOLATED
    if [[ "$2 " == *" $1 "* ]]; then return; fi # patch ports lead back
    if [[ $1 == network:* ]]; then list_network "${1#*:}"; fi
    if [[ $lower ]]; then
        rate_all "$lower" "$2 $1"
        return
    fi
    if [[ ! -d $path || -e $path/tun_flags ]]; then return; fi # a guest's tap always has a carrier
    list_lower "$1"
    if [[ -e $path/device ]]; then
        rank=$CARD
    elif [[ $lower && -d $path/bonding ]]; then
        rate_all "$lower" "$2 $1" "$1"
        # A bond without link monitoring stays with a dead member.
        read_value "$path/bonding/active_slave"
        if [[ $value ]]; then rate "$value" "$2 $1"; fi
    elif [[ $lower || -d $path/bridge ]]; then
        rate_all "$lower" "$2 $1"
    else
        rank=$VIRTUAL
    fi
    if ! has_link; then return; fi
    read_value "$path/bonding_slave/mii_status"
    if [[ $value != down ]]; then read_value "$path/carrier"; fi
    if [[ $value != 1 ]]; then ((rank--)); fi
}

# Sets `lacks` of a network. Having no uplink at all is a loss only if this host has had one, or
# another host has a card in it.
examine() {
    local rank
    if [[ ${lacks[$1]} ]]; then return; fi
    rate "$1" ''
    lacks[$1]=no
    if ((rank != ISOLATED)); then had[$1]=1; fi
    if ((rank > VIRTUAL)); then report+=",card=$1"; fi
    if has_link; then return; fi
    if [[ ! ${had[$1]} && ${reports[*]} != *",card=$1,"* ]]; then return; fi
    lacks[$1]=yes
    # A host that never had the device may be one that its VMs avoid.
    if [[ ${had[$1]} || -d $net/$1 ]]; then note_fault "down=$1"; fi
}

note_fault() { began[$1]=${began[$1]:-$now} seen[$1]=$now; }

report_faults() { # a link that flaps is one fault, and one that is away for a moment is none
    local fault
    for fault in "${!began[@]}"; do
        if ((now - ${seen[$fault]} >= CALM)); then
            unset "began[$fault]" "seen[$fault]"
        elif ((${seen[$fault]} - ${began[$fault]} >= MOMENT)); then
            report+=",$fault"
        fi
    done
}
