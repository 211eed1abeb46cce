# -- Whether the other hosts can take over -------------------------------------------------------

declare -A needs # by VM on this host: its storage
staying=() # by node ID: the other hosts that are not shutting down
declare serving unclean has_other_fencing quorum_status has_looked

xml_value() { [[ $line =~ \ $1=\"([^\"]*)\" ]] && printf -v "$2" %s "${BASH_REMATCH[1]}"; }

# Sets the variables above, once in a monitor. `serving` are the other hosts that can start VMs.
look_at_cluster() {
    [[ ! $has_looked ]] || return "$has_looked"
    has_looked=1
    local status resources line host id vm value
    status=$(timeout 15 crm_mon --output-as=xml --exclude=all --include=nodes,resources) &&
        resources=$(timeout 15 cibadmin --query --scope resources) || return
    quorum_status=$(timeout 10 corosync-quorumtool -s -i) # its exit status varies by version
    while read -r line; do
        case $line in
            '<node'*' online='*)
                xml_value name host && xml_value id id
                [[ $host != "$me" && $id != *[!0-9]* ]] || continue
                [[ $line != *' unclean="true"'* ]] || unclean=$host
                [[ $line == *' shutdown="true"'* ]] || staying[id]=$host
                [[ $line =~ \ (standby|maintenance|pending|shutdown)=\"true ]] && continue
                [[ $line == *' online="true"'* && ${reports[$host]} ]] && serving+=" $host"
                ;;
            '<resource '*':VirtualDomain"'*) xml_value id vm ;;
            '<resource '*)
                vm=
                xml_value resource_agent value
                [[ $value == stonith:* && $value != *sbd ]] && has_other_fencing=1
                ;;
            '<node'*" name=\"$me\" id="*) [[ ! $vm ]] || needs[$vm]=' ' ;;
        esac
    done <<< "$status"
    while read -r line; do
        case $line in
            '<primitive '*) xml_value id vm ;;
            *) [[ ${needs[${vm:--}]} ]] && xml_value value value && needs[$vm]=" $value " ;;
        esac
    done <<< "$(grep -E '<primitive |<nvpair.* name="storage"' <<< "$resources")"
    has_looked=0
}

# Succeeds if the other members have quorum without those on which one of the storages $1 stalls.
# A host that has given its storage up, and was not fenced, holds nothing of it.
others_keep_quorum() {
    local first second third storage needed expected votes=0 has_qdevice members=() voters=()
    while read -r first second third _; do
        case $first in
            Expected) expected=$third ;;
            Quorum:) needed=$second ;;
            0) [[ ! $has_qdevice ]] || ((votes += second)) ;; # the qdevice is the last row
            [1-9]*)
                members[first]=$first
                [[ ${staying[first]} ]] || continue
                for storage in $1; do
                    [[ ${reports[${staying[first]}]} == *"stalled:$storage,"* ]] && continue 2
                done
                ((votes += second, voters[first] = 1))
                [[ $third != A,V,* ]] || has_qdevice=1
                ;;
        esac
    done <<< "$quorum_status"
    ((needed && votes >= needed)) && return
    [[ $quorum_status == *AutoTieBreaker* ]] && ((2 * votes == expected)) && wins_tie
}

wins_tie() {
    local id order
    order=$(timeout 5 corosync-cmapctl -g quorum.auto_tie_breaker_node 2> /dev/null)
    case $order in
        *'= highest') order=${members[-1]} ;;
        *'= '[0-9]*) order=${order#*= } ;;
        *) order=${members[*]} ;;
    esac
    for id in $order; do
        [[ ${members[id]} ]] && return $((!voters[id]))
    done
    return 1
}

# Fencing by SBD needs a host that reaches its disks. Of two nodes, one without them resets itself
# when its peer is gone.
others_can_fence() {
    local host
    [[ $has_other_fencing && $quorum_status != *2Node* ]] && return
    for host in $serving; do
        [[ ${reports[$host]} != *,no-sbd,* ]] && return
    done
    return 1
}

# Sets `obstacle` to the reason against giving up the storage $1, if there is one, and
# `risks_fencing`. A QEMU whose disk hangs cannot be ended, so its stop fences the host as well.
find_obstacle() {
    local vm
    look_at_cluster || { obstacle="Pacemaker does not respond" && return; }
    [[ ${held[$1]} || (${hangs[$1]} && ${needs[*]} == *" $1 "*) ]] && risks_fencing=1
    for vm in "${!needs[@]}"; do
        [[ $risks_fencing || ${needs[$vm]} == *" $1 "* ]] || continue
        is_reached_by "${needs[$vm]}" "$serving" && continue
        obstacle="no other host in service reaches all storage of $vm"
        return
    done
    if ! is_reached_by "$1" "$serving"; then
        obstacle="no other host in service reaches it"
    elif [[ ! $risks_fencing ]]; then
        return
    elif [[ $unclean ]]; then
        obstacle="$unclean is being fenced"
    elif ! others_keep_quorum "$1 ${!held[*]}"; then
        obstacle="the hosts that reach the storage would have no quorum without this one"
    elif ! others_can_fence; then
        obstacle="no other host in service reaches the disks of SBD"
    fi
}

# Hosts leave one at a time, since each has counted on the votes of the others. All hosts get the
# reports in the same order, so one that sees its own claim also sees each earlier one.
take_turn() {
    local host tries=10
    ((now < turn_ends)) && turn_ends=$((now + TURN)) && return
    for host in $serving; do
        [[ ${reports[$host]} == *,leaving,* && $host < $me ]] && return 1
    done
    ((!wants_turn)) || return # tried in this monitor, for other storage
    wants_turn=1 published=
    publish
    until read_reports; [[ $own_report == "$now",*leaving, ]]; do
        ((tries--)) || return
        sleep 0.2
    done
    for host in $serving; do
        [[ ! ${reports[$host]} || ${reports[$host]} == *,leaving,* ]] && return 1
    done
    turn_ends=$((now + TURN))
}
