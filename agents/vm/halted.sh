# -- Guests that an I/O error, a panic or KVM has halted -----------------------------------------
# Pacemaker would take them all for running. libvirt's file in /run has state and reason. New VMs
# have `on_crash: preserve`, because a destroyed transient domain leaves no reason. A guest that an
# I/O error has paused is resumed even after `virsh suspend`: libvirt keeps only the first reason.

readonly RETRY=30 # seconds between attempts to resume, where monitors are rare

# Prints why the guest cannot go on without a restart, or nothing. Needs `read_status_file`.
fatal_halt() {
    case $domstatus in
        'crashed panicked') if ! guest_waits; then echo "the guest of $name has panicked"; fi ;;
        pmsuspended*) echo "the guest of $name has gone to sleep" ;;
        *' post-copy failed') echo "$name has lost memory in a post-copy migration" ;;
        'paused unknown') # only QEMU knows more
            if [[ $(qemu_status) == *internal-error* ]]; then
                echo "KVM has halted $name; see /var/log/libvirt/qemu/$name.log"
            fi
            ;;
    esac
}

# Succeeds if the guest waits for its disk, or for libvirt's core dump. Needs `read_status_file`.
guest_waits() {
    case $domstatus in
        'paused ioerror') true ;;
        'crashed panicked') [[ $status_xml == *" async='dump'"* ]] ;;
        *) false ;;
    esac
}

excuse_from_check() { # for RETRY seconds, as after a job's stall
    local now over=0 stalled=$run/stalled/$name
    read -r over 2> /dev/null < "$stalled"
    read_uptime
    if ((over < now + RETRY)); then write_file "$stalled" $((now + RETRY)); fi
}

# QEMU repeats the failed requests, and pauses again if they still fail.
resume_after_io_error() {
    read_status_file
    [[ $domstatus == 'paused ioerror' ]] || return
    excuse_from_check
    {
        call flock --nonblock 7 || return
        if [[ -s $held ]] || is_migrating || storage_is_lost; then return; fi
        if [[ $(domain_state) == 'paused (I/O error)' ]]; then
            enter resuming "an I/O error has paused the guest"
            libvirt resume "$name"
        fi 7>&- # SELinux denies virsh the file
    } 7>> "$held"
}

resume_until_next_monitor() {
    local left
    resume_after_io_error
    for ((left = interval; left > 2 * RETRY; left -= RETRY)); do
        pause $RETRY
        [[ -e $status_file ]] || break
        resume_after_io_error
    done
}

# After a migration, only QEMU still knows why the guest is paused.
resume_on_arrival() {
    read_status_file
    if [[ $domstatus == paused* && $(qemu_status) == *io-error* ]]; then
        enter resuming "an I/O error had paused the guest"
        excuse_from_check
        libvirt resume "$name"
    fi
}
