# -- This host -----------------------------------------------------------------------------------

# The rank of a device is the highest of those below it, so a container's veth hides no dead card.
# Without a link it is one less.
readonly NO_UPLINK=0 VIRTUAL=2 CARD=4
readonly net=$KVMHA_ROOT/sys/class/net

has_link() { ((rank == VIRTUAL || rank == CARD)); }

read_file() { value=''; read -r value 2> /dev/null < "$1"; }

# Sets `below` and `bond_of` for Open vSwitch. They stay as they are while its database is away.
read_switch() {
    local text line bridge port name first IFS=$'\n'
    [[ -S ${OVS_RUNDIR:-/run/openvswitch}/db.sock ]] || return
    text=$(ovs-vsctl --timeout=5 show 2> /dev/null) || return
    below=() bond_of=()
    for line in ${text//\"/}; do
        case $line in
            *'  Bridge '*) bridge=switch:${line##* } ;;
            *'  Port '*) port=${line##* } first='' ;;
            *'  Interface '*)
                name=${line##* }
                below[$bridge]+=" $name"
                [[ ! $first ]] || bond_of[$first]=$port bond_of[$name]=$port
                first=$name
                ;;
            *'  type: internal' | *'  type: patch')
                below[$bridge]=${below[$bridge]% *} below[$name]=$bridge
                ;;
            *'  options: {peer='*) line=${line#*=} && below[$bridge]+=" ${line%%[,\}]*}" ;;
        esac
    done
}

list_lower() { # sets `lower`: the ports of a bridge, the members of a bond, the parent of a VLAN
    local - path
    set +o noglob
    for path in "$net/$1"/lower_*; do
        [[ ! -L $path || -e $path/tun_flags ]] || lower+=" ${path##*/lower_}"
    done
}

# libvirt's files are read because its daemon may hang. NAT and isolated networks have no devices.
list_network() { # sets `lower`
    local file=$KVMHA_ROOT/run/libvirt/network/$1.xml text
    local forwards="<forward [^>]*mode='(bridge|private|vepa)'"
    local device="<(bridge name|interface dev)='([^']+)'(.*)"
    [[ -r $file ]] || file=$KVMHA_ROOT/etc/libvirt/qemu/networks/$1.xml
    read -r -d '' text 2> /dev/null < "$file"
    [[ $text =~ $forwards ]] || return
    while [[ $text =~ $device ]]; do
        lower+=" ${BASH_REMATCH[2]}" text=${BASH_REMATCH[3]}
    done
}

rate_all() { # devices, the devices above them, their bond if any; sets `rank`
    local device bond best=$NO_UPLINK
    for device in $1; do
        rate "$device" "$2"
        bond=${3:-${bond_of[$device]}}
        [[ ! $bond ]] || has_link || note_fault "member=$bond=$device"
        ((rank < best)) || best=$rank
    done
    rank=$best
}

rate() { # device or network:NAME, the devices above it; sets `rank`
    local lower=${below[$1]} path=$net/$1 value
    rank=$NO_UPLINK
    [[ "$2 " != *" $1 "* ]] || return # patch ports lead back
    [[ $1 != network:* ]] || list_network "${1#*:}"
    [[ ! $lower ]] || { rate_all "$lower" "$2 $1"; return; }
    [[ -d $path && ! -e $path/tun_flags ]] || return # a guest's tap always has a carrier
    list_lower "$1"
    if [[ -e $path/device ]]; then
        rank=$CARD
    elif [[ $lower && -d $path/bonding ]]; then
        rate_all "$lower" "$2 $1" "$1"
        # A bond without link monitoring stays with a dead member.
        read_file "$path/bonding/active_slave"
        [[ ! $value ]] || rate "$value" "$2 $1"
    elif [[ $lower || -d $path/bridge ]]; then
        rate_all "$lower" "$2 $1"
    else
        rank=$VIRTUAL
    fi
    has_link || return
    read_file "$path/bonding_slave/mii_status"
    [[ $value == down ]] || read_file "$path/carrier"
    [[ $value == 1 ]] || ((rank--))
}

# Sets `lacks` of a network. Having no uplink at all is a loss only if this host has had one, or
# another host has a card in it.
examine() {
    local rank
    [[ ! ${lacks[$1]} ]] || return
    rate "$1" ''
    lacks[$1]=no
    ((rank == NO_UPLINK)) || had[$1]=1
    ((rank <= VIRTUAL)) || report+=",card=$1"
    ! has_link && [[ ${had[$1]} || ${reports[*]} == *",card=$1,"* ]] || return
    lacks[$1]=yes
    # A host that never had the device may be one that its VMs avoid.
    [[ ! ${had[$1]} && ! -d $net/$1 ]] || note_fault "down=$1"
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
