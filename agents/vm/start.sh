# -- start ---------------------------------------------------------------------------------------
# An ordinary start does without the stock agent, whose older versions reload systemd twice for it.

# Completes `forward` in stack/vms/actions/leases/lockspace.py, if its host has died between two renames.
complete_lockspace_move() {
    local text pattern=$'\nfile_lockspace_dir = "([^"]+)"'
    read -rd '' text < /etc/libvirt/qemu-lockd.conf
    if [[ $'\n'$text =~ $pattern && ! -e ${BASH_REMATCH[1]} ]]; then
        mv -T "${BASH_REMATCH[1]}-next" "${BASH_REMATCH[1]}"
    fi
} 2> /dev/null

# All that may hang on a shared filesystem. It runs as an action of its own, with one deadline.
prepare_start() {
    if [[ ! -r $shared_xml ]]; then
        echo "error: $shared_xml does not exist, or cannot be read"
        return 1
    fi
    complete_lockspace_move
    if ! prepare_state "$shared_xml"; then
        echo "ocf-exit-reason:cannot prepare the UEFI or TPM state of $name in $folder"
        return 1
    fi
    take_cd_request
}

await_libvirt() { # which may be starting or restarting
    local now end=$((action_began + (action_timeout < 135 ? action_timeout / 3 : 45)))
    until read_uptime; within $((end - now)) "${VIRSH[@]}" uri &> /dev/null; do
        is_before $end || return
        enter waiting "libvirt does not respond"
        pause 1
    done
}

# The stock agent deals with a domain that libvirt has already. Sets `output` and `from_cd`.
create_domain() {
    local status pattern='connect to the hypervisor|domain .* already'
    capture within "$action_timeout" "$BASH" "$0" prepare-start || return
    if [[ $output =~ boot-cd:([a-z-]+) ]]; then from_cd=${BASH_REMATCH[1]}; fi
    if has_shutdown_order && ! needs_stock && [[ ! -e $status_file && ! -e $definition ]]; then
        capture within "$action_timeout" "${VIRSH[@]}" create "$shared_xml" ${from_cd:+--paused}
        status=$?
        if ((status != 1)) || [[ ! $output =~ $pattern ]]; then return $status; fi
    fi
    capture within "$action_timeout" "${stock_starter[@]}" start
}

# A guest that runs has started, even if it fails its checks: the monitor decides about a restart.
await_boot() { # sets `complaint` if the start has failed
    local halt
    if KVMHA_STARTING=$starting await_guest $((deadline - 5)); then
        complaint=''
    elif is_known_to_run || find_qemu; then
        halt=$(fatal_halt)
        if [[ ! $halt ]]; then leave_running "$complaint"; fi
        complaint=$halt
    fi
}

# No error is a hard one: a missing XML file may return.
start() {
    local sickness output complaint from_cd
    if is_known_to_run; then
        enter running "the VM runs already"
        return $OCF_SUCCESS
    fi
    read -r sickness 2> /dev/null < "$run/host/no-starts"
    if [[ $sickness ]] || ! await_libvirt; then
        if find_qemu; then return $OCF_SUCCESS; fi # a failure would stop it
        fail "this host cannot start VMs: ${sickness:-libvirt does not respond}"
    fi
    write_file "$starting" '' || fail "this host cannot start VMs: $run is full or read-only"
    create_domain
    case $? in
        0)
            if [[ $from_cd ]] && ! boot_from_cd "$from_cd"; then
                complaint="QEMU did not take the boot order for the CD"
            else
                await_boot
            fi
            ;;
        # The marker stays: libvirt may still be at it.
        "$TIMED_OUT") fail "$name did not start in $action_timeout s; see start_timeout" ;;
        *)
            echo "$output" >&2
            complaint=$(cause_in "$output")
            ;;
    esac
    remove_files "$starting"
    if [[ $complaint ]]; then fail "$complaint"; fi
    watch_for_reboots
    return $OCF_SUCCESS
}
