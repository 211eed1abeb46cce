# -- Whether the other hosts can take over -------------------------------------------------------
# One host that reads a disk is too little reason to fence the others: paths return minutes apart,
# and the remaining hosts may lack quorum, other storage or a way to fence. Votes and hosts are read
# when storage is overdue, because parameters could not show who is down or in standby. If a program
# does not respond, the host waits. It never withdraws a request to be fenced, because the others
# may already rely on its reset. With two requests at once, SBD would reset both hosts together, and
# Pacemaker could fence the second again after its boot.

declare -A needs # by VM on this host: its storage
staying=()       # by node ID: the other hosts that are not shutting down
serving=''       # the other hosts that can start VMs
unclean='' has_other_fencing='' quorum_status='' cluster_view=''

xml_value() { # start tag, attribute, variable to set
    if [[ $1 =~ \ $2=\"([^\"]*)\" ]]; then printf -v "$3" %s "${BASH_REMATCH[1]}"; fi
}

note_host() { # its start tag in the status
    local host id
    xml_value "$1" name host
    xml_value "$1" id id
    if [[ $host == "$here" || $id == *[!0-9]* ]]; then return; fi
    if [[ $1 == *' unclean="true"'* ]]; then unclean=$host; fi
    if [[ $1 != *' shutdown="true"'* ]]; then staying[id]=$host; fi
    if [[ $1 =~ \ (standby|maintenance|pending|shutdown)=\"true ]]; then return; fi
    if [[ $1 == *' online="true"'* && ${reports[$host]} ]]; then serving+=" $host"; fi
}

read_status() {
    local text lines line vm agent
    text=$(cluster_status) || return
    split_lines "$text"
    for line in "${lines[@]}"; do
        case $line in
            *'<node'*' online='*) note_host "$line" ;;
            *'<resource '*':VirtualDomain"'*) xml_value "$line" id vm ;;
            *'<resource '*)
                vm=''
                xml_value "$line" resource_agent agent
                if [[ $agent == stonith:* && $agent != *sbd && $agent != *:fence_kvmha ]]; then has_other_fencing=1; fi
                ;;
            *'<node'*" name=\"$here\" id="*) if [[ $vm ]]; then needs[$vm]=' '; fi ;;
        esac
    done
}

read_needs() {
    local text lines line vm=- storage
    local vms="/cib/configuration/resources//primitive[@type='VirtualDomain']"
    text=$(cib_query "$vms | $vms/instance_attributes/nvpair[@name='storage']") || return
    split_lines "$text"
    for line in "${lines[@]}"; do
        if [[ $line == *'<primitive '* ]]; then
            xml_value "$line" id vm
        elif [[ $line == *'<nvpair '* && ${needs[$vm]} ]]; then
            xml_value "$line" value storage
            needs[$vm]=" $storage "
        fi
    done
}

look_at_cluster() { # sets the variables above, once in a monitor; fails if they are unknown
    if [[ ! $cluster_view ]]; then
        cluster_view=unknown
        if [[ $has_reports ]] && read_status && read_needs; then
            cluster_view=known
            quorum_status=$(call corosync-quorumtool -s -i) # its exit status varies by version
        fi
    fi
    [[ $cluster_view == known ]]
}

stalls_on() { # host, storages: one of them
    local storage
    for storage in $2; do
        if [[ ${reports[$1]} == *"stalled:$storage,"* ]]; then return 0; fi
    done
    return 1
}

# Prints yes, no or unknown: do the other members have quorum without those on which one of the
# storages $1 stalls? A host that has given its storage up, and was not fenced, holds nothing of it.
others_keep_quorum() {
    local storages=$1 lines line needed expected votes=0 has_qdevice members=() voters=''
    split_lines "$quorum_status"
    for line in "${lines[@]}"; do
        # shellcheck disable=SC2086 # a member's row has its node ID, votes and qdevice flags
        set -- $line
        case $1 in
            Expected) expected=$3 ;;
            Quorum:) needed=$2 ;;
            0) if [[ $has_qdevice ]]; then ((votes += $2)); fi ;; # the qdevice is the last row
            [1-9]*)
                members[$1]=$1
                if [[ ${staying[$1]} ]] && ! stalls_on "${staying[$1]}" "$storages"; then
                    votes=$((votes + $2)) voters+=" $1"
                    if [[ $3 == A,V,* ]]; then has_qdevice=1; fi
                fi
                ;;
        esac
    done
    if ((!needed)); then
        echo unknown
    elif ((votes >= needed)); then
        echo yes
    elif [[ $quorum_status == *AutoTieBreaker* ]] && ((2 * votes == expected)); then
        wins_tie "$voters" "${members[*]}"
    else
        echo no
    fi
}

wins_tie() { # node IDs of one half, those of all members in order; prints yes, no or unknown
    local id order
    if ! order=$(call corosync-cmapctl quorum.auto_tie_breaker_node 2> /dev/null); then
        echo unknown
        return
    fi
    case $order in
        *'= highest') order=${2##* } ;;
        *'= '[0-9]*) order=${order#*= } ;;
        *) order=$2 ;;
    esac
    for id in $order; do
        if [[ " $2 " == *" $id "* ]]; then break; fi
    done
    if [[ " $1 " == *" $id "* ]]; then echo yes; else echo no; fi
}

# Fencing by SBD needs a host that reaches its disks. Of two nodes, one without them resets itself
# when its peer is gone.
others_can_fence() {
    local host
    if [[ $has_other_fencing && $quorum_status != *2Node* ]]; then return 0; fi
    for host in $serving; do
        if [[ ${reports[$host]} != *,no-sbd,* ]]; then return 0; fi
    done
    return 1
}

# A QEMU whose disk hangs cannot be ended, so its stop fences the host as well.
risks_fencing() { [[ ${held[$1]} || (${hangs[$1]} && ${needs[*]} == *" $1 "*) ]]; }

obstacle_to_fencing() { # for the storage $1; prints it, or none
    if [[ $unclean ]]; then
        echo "$unclean is being fenced"
        return
    fi
    case $(others_keep_quorum "$1 ${!held[*]}") in
        yes)
            if others_can_fence; then
                echo none
            else
                echo "no other host in service reaches the disks of SBD"
            fi
            ;;
        no) echo "the hosts that reach the storage would have no quorum without this one" ;;
        *) echo "corosync does not respond" ;;
    esac
}

obstacle_to_takeover() { # of the storage $1; prints it, or none
    local vm
    for vm in "${!needs[@]}"; do
        if [[ ${needs[$vm]} != *" $1 "* ]] && ! risks_fencing "$1"; then continue; fi
        if ! is_reached_by "${needs[$vm]}" "$serving"; then
            echo "no other host in service reaches all storage of $vm"
            return
        fi
    done
    if ! is_reached_by "$1" "$serving"; then
        echo "no other host in service reaches it"
    elif risks_fencing "$1"; then
        obstacle_to_fencing "$1"
    else
        echo none
    fi
}

# Hosts leave one at a time, since each has counted on the votes of the others. All hosts get the
# reports in the same order, so one that sees its own claim also sees each earlier one.
claim_turn() {
    local host tries=10
    for host in $serving; do
        if [[ ${reports[$host]} == *,leaving,* && $host < $here ]]; then return 1; fi
    done
    if ((wants_turn)); then return 1; fi # tried in this monitor, for other storage
    wants_turn=1 published=''
    publish || return
    read_reports || return
    until [[ $own_report == "$now",*leaving, ]]; do
        if ((tries-- == 0)); then return 1; fi
        pause 0.2
        read_reports || return
    done
    for host in $serving; do
        if [[ ! ${reports[$host]} || ${reports[$host]} == *,leaving,* ]]; then return 1; fi
    done
}

take_turn() {
    if ((now >= turn_ends)) && ! claim_turn; then return 1; fi
    turn_ends=$((now + TURN))
}
