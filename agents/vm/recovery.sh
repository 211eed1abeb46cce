# -- After a failed migration (ADR 59) -----------------------------------------------------------
# With on-fail=block, Pacemaker leaves the VM alone, except that it fails over if this host dies.
# `recover` outlives migrate_to, and ends the block by having Pacemaker probe the VM.
# Phases: pinned or searching; perhaps waiting or blocked; then unblocking and recovered.

readonly UNWRITABLE="$run is full or read-only on $here"
recovery='' # the process of `recover`

blocks_on_failure() { [[ $OCF_RESKEY_CRM_meta_on_fail == block ]]; }

write_migration_marker() { write_file "$migrating" "$$"$'\n'"$1"$'\n'"$recovery"; } # reason

is_migrating() { # or recovering from a failed migration
    local lines
    mapfile -t lines 2> /dev/null < "$migrating" || return
    is_alive "${lines[0]}" || is_alive "${lines[2]}"
}

start_recovery() {
    if blocks_on_failure; then
        detach recover "$@"
        recovery=$!
    fi
}

open_migration() { # fails if the migration must not begin
    start_recovery
    if write_migration_marker ''; then return 0; fi
    kill_group "$recovery"
    start_recovery "$UNWRITABLE"
    return 1
}

end_progress() { change_attribute $PROGRESS "$here" --private --delete; }

finish_migration() { # that leaves no block
    kill_group "$recovery"
    remove_files "$migrating"
    end_progress
}

close_migration() { # at a probe, a start or a stop, but not at one by hand
    if [[ -e $migrating && $here ]]; then
        remove_files "$migrating"
        end_progress
    fi
}

# Only a guest that was not paused for the hand-over is known to run nowhere else.
never_left() {
    find_qemu || return
    if [[ ! $state_before ]]; then return 0; fi
    [[ $state_before != *canceled* && $(domain_state) == "$state_before" ]]
}

old_migrations() { # as XPath
    local halves="*[@operation='migrate_to' or @operation='migrate_from'][@call-id > 0]"
    echo "$MEMBERS/$HISTORY/${halves}[@call-id < ../*[@interval=0]/@call-id]"
}

# Pacemaker would pair the halves of earlier migrations with this one, or miss one after a refresh.
# Their deletion causes an election, and a new DC could repeat a start on a second host: so this
# waits for all starts, and fails if they outlast the action. $1 is the reason of a failure.
forget_old_migrations() {
    local old starts="$MEMBERS/lrm/*/*/*[@operation='start'][$IS_PENDING]"
    old=$(old_migrations)
    if [[ $(cib_match "$old") == no ]]; then return 0; fi
    # If this host is fenced meanwhile, only the pin shows where the VM may run. The pin also keeps
    # Pacemaker from beginning further starts.
    if never_left; then pin_here "$1"; else pin "$target" $ARRIVING; fi
    until [[ $(cib_match "$starts") == no ]]; do
        is_before $((deadline - 20)) || return
        enter waiting "for starts that are under way, or for an answer from the CIB"
        pause 1
    done
    log "deleting earlier migrations from Pacemaker's history"
    cib_delete "$old"
}

is_idle() { cib_match "${MEMBERS}[@uname='$1']/${HISTORY}[not(*[$IS_PENDING])]"; } # on the host $1

probe_on() {
    case $(is_idle "$1") in
        yes) if refresh "$resource" "$1"; then return 0; fi ;;
        no) return 0 ;; # a probe is due, and Pacemaker 3's controller ends if a refresh meets one
    esac
    enter waiting "Pacemaker does not take the request for a probe"
    return 1
}

probe_others() {
    local host hosts status=0
    hosts=$(cib_list uname "${MEMBERS}[@uname != '$here']") || return
    for host in $hosts; do probe_on "$host" || status=1; done
    return $status
}

# Prints yes, no or unknown, by the probes of the other hosts.
runs_elsewhere() {
    local there="status/node_state[@uname='$target'][@expected='member']" is_settled found
    is_settled=$(cib_match "/cib[not(${there}[@join!='member' or not($HISTORY/*[@rc-code='7'])])]")
    found=$(cib_match "${MEMBERS}[@uname!='$here']/$HISTORY/*[not($IS_PENDING)][@rc-code!='7']")
    if [[ $found == no && $is_settled != yes ]]; then echo unknown; else echo "$found"; fi
}

# Succeeds until Pacemaker has looked at the VM again.
is_blocked() { # the reason, if there is no marker
    local pid
    if [[ $1 ]]; then
        if is_migrating; then return 1; fi # again
        [[ $(cib_match "$HERE/$HISTORY/*[@operation='migrate_to'][@rc-code != 0]") != no ]]
    else
        read -r pid < "$migrating" && [[ $pid == "$$" ]]
    fi
}

# Of a guest that runs nowhere else. Fails if it may still be paused for the hand-over.
undo_hand_over() {
    case $(domain_state) in
        '') return 1 ;;
        'paused (migrating)')
            log "resuming the guest, which was paused for the hand-over"
            libvirt resume "$name"
            ;;
    esac
}

# Succeeds if the end of the block would not harm the guest that runs here.
may_unblock() {
    local pin
    if [[ $(must_leave) == yes ]]; then return 0; fi
    if pin=$(attribute_on "$KEEP$resource" "$here") && [[ ! $pin ]]; then
        return 0 # a command is about to move it
    fi
    case $(would_leave) in
        no) return 0 ;;
        yes) enter blocked "the guest runs on $here, but a standby or a constraint would make" \
            "Pacemaker try again. End that, or run salt-run kvmha.move_vm $name" ;;
        *) enter waiting "the guest runs on $here, but Pacemaker's next step cannot be simulated" ;;
    esac
    return 1
}

# One attempt to end the block. `doubts` counts the probes that have found a second QEMU.
try_to_unblock() { # yes if the guest may have been handed over; the argument of `is_blocked`
    local elsewhere=no
    case $(is_idle "$here") in
        no) enter waiting "for Pacemaker to record the failure, or to probe the VM"; return ;;
        unknown) enter waiting "the CIB cannot be read"; return ;;
    esac
    if [[ $1 == yes ]]; then elsewhere=$(runs_elsewhere); fi

    if [[ $elsewhere == unknown ]]; then
        enter waiting "for a probe on $target, or for its fencing"
        return
    elif ! find_qemu; then
        unpin "$here"
    elif [[ $elsewhere == no ]]; then
        if [[ $1 == yes ]] && ! undo_hand_over && [[ $(must_leave) != yes ]]; then
            enter waiting "the guest may be paused on $here, and libvirt does not resume it"
            return
        fi
        may_unblock || return
    elif ((doubts++ < 7)); then # libvirt needs half a minute to end a QEMU that was cut off
        enter waiting "for the end of the QEMU that was to receive the guest"
        probe_others
        return
    fi
    is_blocked "$2" || return
    enter unblocking "Pacemaker probes the VM on $here"
    probe_on "$here"
}

recover() { # the reason, if there is no marker
    local reason=$1 sender is_doubtful=no doubts=0 seconds=1
    while is_alive $$; do pause 0.5; done
    is_blocked "$1" || return
    if [[ ! $reason ]]; then { read -r _ && read -r reason; } < "$migrating"; fi
    if [[ ! $reason ]]; then
        reason="the resource agent was killed, or has timed out"
        enter failed "$reason"
        libvirt domjobabort "$name"
        if read -r sender < "$migrating.pid"; then kill_group "$sender"; fi
        forget_old_migrations "$reason"
    fi
    never_left || is_doubtful=yes
    if find_qemu; then pin_here "$reason"; fi
    end_progress
    if [[ $is_doubtful == yes ]]; then
        enter searching "the guest may have been handed over: probing the other hosts"
        while is_blocked "$1" && ! probe_others; do pause 1; done
    else
        enter pinned "the guest has not left $here"
    fi
    unpin "$target"
    while pause $seconds; is_blocked "$1"; do
        try_to_unblock $is_doubtful "$1"
        if ((seconds < 10)); then ((seconds++)); fi
    done
    enter recovered "Pacemaker manages the VM again"
}
