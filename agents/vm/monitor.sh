# -- monitor -------------------------------------------------------------------------------------
# While QEMU lives, only a definite answer fails it. A healthy VM costs no program, since a host
# may have fifty. The stock agent runs some twenty for a monitor, and waits for libvirt twice.

# Prints yes, no or unknown. A restart of libvirt cuts its connections, and virsh then denies the
# domain, so that answer must last.
libvirt_has_domain() {
    local now output
    read_uptime
    local end=$((now + (action_timeout < 45 ? action_timeout / 3 : 15)))
    while true; do
        capture call "${VIRSH[@]}" domstate "$name"
        case $?:$output in
            '0:shut off'* | 1:*'failed to get domain'*) ;;
            0:*) echo yes; return ;;
            *) echo unknown; return ;;
        esac
        if ! is_before $end || ! qemu_lives; then break; fi
        pause 1
    done
    echo no
}

fail_if_halted() {
    local halt
    read_status_file
    if [[ $domstatus == running* && $domstatus != *failed ]]; then return; fi # saves a process
    halt=$(fatal_halt)
    if [[ $halt ]]; then fail "$halt"; fi
}

# A cleanup may have erased the start that timed out. A failure brings the stop that cancels it.
fail_if_starting() {
    local daemon
    if [[ -e $starting ]] && find_daemon && [[ $(libvirt_has_domain) != no ]]; then
        fail "libvirt may still be starting $name"
    fi
}

monitor_guest() {
    local passed complaint excuse
    watch_for_reboots
    check_guest $((deadline - 2))
    if [[ $passed == yes ]]; then return $OCF_SUCCESS; fi
    find_qemu || return $OCF_NOT_RUNNING
    fail_if_halted
    excuse=$(reason_to_wait "$complaint")
    if [[ $excuse ]]; then
        remove_files "$left_running"
        enter excused "$complaint, but $excuse: not restarted"
    elif [[ $passed == unknown ]]; then
        remove_files "$failing"
        leave_running "$complaint"
    elif [[ $passed == silent ]] && shows_life; then
        leave_running "$complaint, which may be a fault of the network"
    elif excuse=$(sign_of_reboot) && [[ $excuse ]]; then
        enter excused "$complaint, but $excuse: not restarted"
    else
        restart_unless_futile "$complaint"
    fi
    return $OCF_SUCCESS
}

monitor() {
    local output known=yes
    if needs_stock; then # it updates the utilization, for example
        use_local_config
        # It also knows domains whose process this agent cannot recognize.
        if capture within $((action_timeout / 2)) "$stock" monitor && ! find_qemu; then
            return $OCF_SUCCESS
        fi
    fi
    if ! is_known_to_run; then
        if find_qemu; then known=$(libvirt_has_domain); fi
        if ! qemu_lives; then
            fail_if_starting
            if ((interval)); then enter down "QEMU of $name has ended"; fi
            return $OCF_NOT_RUNNING
        fi
    fi
    case $known in
        no) fail "QEMU of $name runs as process ${pids[*]}, but libvirt does not know it" ;;
        unknown) enter running "QEMU lives, but libvirt does not respond" ;;
    esac
    fail_if_halted
    if has_unsaved_state; then keep_in_background -n; fi
    flush_in_background
    if guest_waits; then
        if ((interval)); then detach resume_until_next_monitor; fi # a probe resumes nothing
        return $OCF_SUCCESS
    fi
    if ((interval > 2 * RETRY)); then detach resume_until_next_monitor; fi
    monitor_guest
}
