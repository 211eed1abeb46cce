# -- I/O errors and panics -----------------------------------------------------------------------

readonly RETRY=30 # seconds between attempts to resume, where monitors are rare
# A guest is taken to write a crash dump while it writes DUMP_BYTES in every DUMP_PAUSE seconds.
readonly DUMP_BYTES=$((64 << 20)) DUMP_PAUSE=60 DUMP_LONGEST=900
readonly interval=$((${OCF_RESKEY_CRM_meta_interval:-0} / 1000))
readonly held=$run/stalled/.$name.held stalled=$run/stalled/$name # see vms/system_stalls.py
readonly dumping=$run/vms/$name.dumping

# Sets `domstatus` to "STATE REASON" from the file that libvirt replaces at each change of state.
read_domstatus() {
    local head pattern="<domstatus state='([^']*)' reason='([^']*)'"
    domstatus=
    read -r -N 1024 head 2> /dev/null < "$running"
    [[ $head =~ $pattern ]] && domstatus=${BASH_REMATCH[*]:1}
}

# Asks libvirt within half of the time that is left to this action.
ask_in_time() {
    within $(((limit - 2 - SECONDS) / 2)) virsh --quiet --connect "$uri" "$@" 2> /dev/null
}

allow_recovery() { # has the guest check wait, as after a job's stall
    local over=0
    read -r over 2> /dev/null < "$stalled"
    now
    ((over >= now + RETRY)) || { mkdir -p "${stalled%/*}" && echo $((now + RETRY)) > "$stalled"; }
}

# QEMU repeats the failed requests, and pauses again if they still fail.
resume_after_io_error() {
    read_domstatus && [[ $domstatus == 'paused ioerror' ]] && allow_recovery || return
    {
        flock -n 7 && [[ ! -s $held && ! -e $migrating ]] && ! storage_is_lost &&
            [[ $(state) == 'paused (I/O error)' ]] && ask resume "$name"
    } 7>> "$held"
}

resume_until_next_monitor() {
    local left
    {
        resume_after_io_error
        for ((left = interval; left > 2 * RETRY; left -= RETRY)); do
            sleep $RETRY
            [[ -e $running ]] || break
            resume_after_io_error
        done
    } < /dev/null &> /dev/null &
    disown
}

# After a migration, only QEMU still knows why the guest is paused.
resume_on_arrival() {
    read_domstatus && [[ $domstatus == paused* ]] &&
        [[ $(ask_in_time qemu-monitor-command --hmp "$name" info status) == *io-error* ]] &&
        allow_recovery && ask_in_time resume "$name"
    return 0
}

# Succeeds if the guest waits for its disk, or for libvirt's core dump. A panic fails the action.
guest_waits() {
    read_domstatus
    case $domstatus in
        'paused ioerror') find_qemu ;;
        'crashed panicked')
            find_qemu || return
            grep -qs "<job .*async='dump'" "$running" || fail "the guest of $name has panicked" ;;
        *) return 1 ;;
    esac
}

# Begins a monitor, and succeeds if that need not ask the guest. Sets `dump`. It starts no program
# for a guest that runs well, and a probe resumes nothing.
tend_guest() {
    local status
    dump=()
    [[ ! -e $dumping ]] || { read -ra dump < "$dumping"; rm -f "$dumping"; }
    guest_waits
    status=$?
    ((interval > (status ? 2 * RETRY : 0))) && resume_until_next_monitor
    return $status
}

# virtlogd closes a log permanently when a write to it fails.
serial_log_is_stuck() {
    local pid free
    for pid in "${pids[@]}" $(pgrep -x virtlogd); do
        [[ $(readlink "/proc/$pid"/fd/*) == *"/$name/serial.log"* ]] || continue
        # Not through a pipe, which a process that is blocked on the disk would keep open.
        within 2 stat --file-system --format='%a * %S' "$folder" > "$run/vms/$name.free" \
            2> /dev/null && read -r free < "$run/vms/$name.free" &&
            ((free < 16 << 20)) && allow_recovery
        return
    done
    record serial-log-closed
}

# kdump takes over without telling the host, so a dump shows only in what the guest writes.
may_be_dumping() {
    local key number written=0
    [[ $domstatus == running* ]] && grep -qs '<panic' "$running" || return
    while IFS='= ' read -r key number; do
        [[ $key != block.*.wr.bytes && $key != net.*.tx.bytes ]] || ((written += number))
    done <<< "$(ask_in_time domstats --block --interface "$name")"
    ! ask_in_time domtime "$name" > /dev/null || return # its agent answers, so its kernel lives
    now
    local first=${dump[0]:-$now} grew=${dump[1]:-$now} mark=${dump[2]:-$written}
    ((written - mark < DUMP_BYTES)) || grew=$now mark=$written
    ((now - grew < DUMP_PAUSE && now - first < DUMP_LONGEST)) &&
        echo "$first $grew $mark" > "$dumping"
}

find_excuse() { # for a failed monitor; sets `excuse`
    local errors
    errors=$(< "$run/vms/$name.monitor")
    if guest_waits; then
        excuse="it is halted ($domstatus)"
    elif [[ $errors == *"silent on its serial line"* ]] && serial_log_is_stuck; then
        excuse="its serial log cannot grow"
    else
        [[ $errors == *"guest check:"* ]] && may_be_dumping &&
            excuse="it may be writing a crash dump"
    fi
}

forget_guest() { rm -f "$held" "$dumping" "$run/serial-log-closed/$name"; }
