# -- stop ----------------------------------------------------------------------------------------
# A stop that fails gets the host fenced. It fails only if the VM could still write to its disks.

grace=$((action_timeout > 120 ? action_timeout - 60 : action_timeout / 2))
grace=${OCF_RESKEY_shutdown_timeout:-$grace}
readonly grace=$((grace < action_timeout - 15 ? grace : action_timeout - 15))

# After a start that has timed out, libvirt could create QEMU at any time. A daemon that is killed
# cannot: a guest runs only once the daemon resumes it. The other VMs run on.
cancel_start() {
    local daemon
    enter cancelling "a start has not finished"
    if destroy_domain $((action_timeout < 90 ? action_timeout / 3 : 30)); then return; fi
    find_daemon || return
    enter cancelling "libvirt does not respond: killing its process $daemon, which systemd restarts"
    kill -KILL "$daemon"
    while is_alive "$daemon"; do
        is_before "$deadline" || fail "libvirt may still start $name, and cannot be ended"
        pause 0.2
    done
}

# In the background: libvirt waits a minute for a guest agent that hangs.
request_shutdown() { # virsh's mode, if any
    if [[ $OCF_RESKEY_snapshot ]] || saves_config; then
        use_local_config
        # With this timeout, not even a step of the clock makes the stock agent use force.
        OCF_RESKEY_CRM_meta_timeout=$((1 << 42)) spawn "$grace" "$stock" stop
    elif is_true "$OCF_RESKEY_force_stop" || [[ $(fatal_halt) ]]; then
        spawn 15 "${VIRSH[@]}" destroy "$name"
    else
        spawn 70 "${VIRSH[@]}" shutdown "$name" ${1:+--mode "$1"}
    fi
}

# Ends when QEMU has ended, the guest's time is over, or its storage is lost.
shut_down() {
    local now request is_accepted mode=$OCF_RESKEY_shutdown_mode
    read_uptime
    local end=$((now + grace < deadline - 12 ? now + grace : deadline - 12))
    while qemu_lives && is_before $end && ! storage_is_lost; do
        enter shutting-down "the guest has $grace s"
        if [[ $request && ! -d /proc/$request ]]; then
            if wait "$request"; then is_accepted=1; fi
            request=''
        elif [[ ! $request ]]; then
            read_status_file
            if [[ ! $is_accepted || $domstatus == crashed* || $domstatus == pmsuspended* ]]; then
                request_shutdown "$mode"
                request=$! mode='' # if that fails, any way will do
            fi
        fi
        pause 0.5
    done
    kill_group "$request"
}

block_devices() { # that QEMU has open; if that is unknown, those of the domain
    local - path paths IFS=$'\n'
    paths=$(open_files "${pids[@]}")
    set -o noglob
    if [[ ! $paths ]]; then paths=$status_xml IFS="'"; fi
    for path in $paths; do
        if [[ $path == /dev/* && -b $path ]]; then echo "$path"; fi
    done
}

# Writes in this host's cache must not reach the disks after the VM has started elsewhere.
flush_devices() {
    local output seconds=$action_timeout deadline=$((deadline + 1))
    if storage_is_lost; then seconds=8; fi
    capture within "$seconds" blockdev --flushbufs "$@"
    if (($? >= 125)); then fail "writes of $name may still wait for $*"; fi
}

power_off() {
    local now devices
    if storage_is_lost; then
        enter powering-off "this host has lost $(lost_storage)"
    else
        enter powering-off "the guest has not shut down in $grace s"
    fi
    mapfile -t devices < <(block_devices)
    kill -TERM "${pids[@]}" 2> /dev/null # QEMU writes out its caches
    read_uptime
    local force=$((now + (deadline - now < 20 ? (deadline - now) / 2 : 10)))
    while qemu_lives; do
        if storage_is_lost || ! is_before $force; then kill -KILL "${pids[@]}" 2> /dev/null; fi
        if storage_is_lost && ! is_before $((now + 8)) && has_thread D; then
            fail "QEMU of $name is blocked on $(lost_storage)"
        fi
        is_before $((deadline + 1)) || fail "QEMU of $name cannot be ended: process ${pids[*]}"
        pause 0.5
    done
    if ((${#devices[@]})); then flush_devices "${devices[@]}"; fi
    record power-cut
}

stop() {
    if [[ -e $starting ]] && ! find_qemu; then cancel_start; fi
    if find_qemu; then
        read_status_file
        if has_unsaved_state; then keep_in_background -n; fi
        shut_down
        if qemu_lives; then power_off; else remove_files "$run/power-cut/$name"; fi
    fi
    remove_files "$starting"
    forget_guest
    # Waits for libvirt to release the disks and the name.
    if storage_is_lost; then destroy_domain 2; else destroy_domain 15; fi
    if find_qemu; then fail "QEMU of $name still runs: process ${pids[*]}"; fi
    # Without libvirt, swtpm may outlive QEMU, and would keep the VM's TPM locked.
    call pkill -KILL -f "^[^ ]*swtpm socket .*/${name//./\\.}-swtpm\.log"
    keep_last_state
    return $OCF_SUCCESS
}
