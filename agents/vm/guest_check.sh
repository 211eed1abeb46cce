# -- The guest's checks, and the reasons to ignore their failure ---------------------------------
# A guest that installs updates and reboots fails its checks for minutes, and cutting its power then
# does more harm than a hang. Signs of a reboot are many writes, a reset, and a closed port of the
# guest agent, which a hung guest leaves open. A start never fails for a check, because the next
# host would fail too.

readonly reboot_timeout=${OCF_RESKEY_reboot_timeout:-1800}
# A guest is busy, as with updates or a crash dump, while it writes BUSY_BYTES in each QUIET
# seconds. One that has ended its guest agent has SHUTDOWN seconds instead.
readonly BUSY_BYTES=$((64 << 20)) QUIET=60 SHUTDOWN=300
# A guest is restarted RESTARTS times at most, until it has passed its checks for WELL seconds.
readonly RESTARTS=2 WELL=600
readonly UNREACHABLE=68 SILENT=75 # statuses of a check: see stack/vms/domain/desired_monitor.py
readonly failing=$markers.failing rebooted=$markers.rebooted had_agent=$markers.agent
readonly restarted=$markers.restarted left_running=$run/left-running/$name
readonly listener=$run/vms/.reboot-listener

# Runs monitor_scripts until the uptime $1 at most. Sets `passed` to yes, no, unknown, or silent if
# guest or network may be the cause. Sets `complaint` to the last words of a check that has failed.
check_guest() {
    local now script output status
    passed=yes
    for script in $OCF_RESKEY_monitor_scripts; do
        read_uptime
        capture within $(($1 - now)) "$script"
        status=$?
        if ((status == TIMED_OUT)); then # as on a filesystem that fails
            passed=unknown complaint=${complaint:-"guest check: $script gives no response"}
            return
        elif ((status)); then
            output=${output##*$'\n'}
            output=${output:-"$script has ended with status $status"}
            passed=no complaint="guest check: ${output//[^[:print:]]/?}"
            if ((status == SILENT)); then passed=silent; fi
            if ((status == UNREACHABLE)) || has_not_run $status; then passed=unknown; fi
            return
        fi
    done
    note_pass
}

note_pass() { # starts no program, unless the guest has failed lately
    local now count since
    remove_files "$failing" "$left_running"
    read -r count since 2> /dev/null < "$restarted" || return 0
    read_uptime
    if [[ ! $since ]]; then
        write_file "$restarted" "$count $now"
    elif ((now - since >= WELL)); then
        remove_files "$restarted"
    fi
}

# Records, for the status and the watcher, why a guest runs without passing its checks.
leave_running() {
    local last
    enter excused "$*: not restarted"
    read -r last 2> /dev/null < "$left_running"
    if [[ $last != "$*" ]]; then write_file "$left_running" "$*"; fi
}

restart_unless_futile() { # with the reason $1
    local count since
    read -r count since 2> /dev/null < "$restarted"
    if [[ $count && ! $since ]]; then
        leave_running "$1, and a restart has not helped"
    elif ((count >= RESTARTS)); then
        leave_running "$1, and $count restarts have not helped for long"
    else
        write_file "$restarted" $((count + 1))
        fail "$1"
    fi
}

checks_are_suspended() { # by kvmha.suspend_checks; prints yes, no or unknown
    local time
    printf -v time '%(%s)T' -1
    cib_match "$MEMBERS/${VALUES}[@name='$UNCHECKED$resource'][@value > $time]"
}

# Waits until the uptime $1 for the checks to pass, while QEMU lives and this host can ask the guest.
# Sets `complaint` if it fails.
await_guest() {
    local passed
    while check_guest "$1"; [[ $passed != yes ]]; do
        if ! is_known_to_run && ! find_qemu; then
            complaint="QEMU of $name has ended"
            return 1
        fi
        if [[ $(checks_are_suspended) == yes ]]; then
            enter unchecked "the guest's checks are suspended"
            return 0
        fi
        if [[ $passed == unknown ]]; then return 1; fi
        enter booting "waiting for the guest to pass its checks"
        pause 1
        is_before "$1" || return
    done
}

# libvirt keeps no record of a reboot. One process on each host notes them, until libvirt ends.
listen_for_reboots() {
    local now line pattern="^event 'reboot' for domain '?([^'/]+)"
    call mkdir -p "$run/vms"
    exec 7>> "$listener.lock" || return
    call flock --nonblock 7 || return
    write_file "$listener" $BASHPID
    while read -r line; do
        read_uptime
        if [[ $line =~ $pattern ]]; then write_file "$run/vms/${BASH_REMATCH[1]}.rebooted" "$now"; fi
    done < <(exec "${VIRSH[@]}" event --event reboot --loop 7>&-)
}

agent_is() { [[ $status_xml == *"name='org.qemu.guest_agent.0' state='$1'"* ]]; }

# Prepares for the next reboot. Once that is done, it starts no program.
watch_for_reboots() {
    local pid
    [[ $OCF_RESKEY_monitor_scripts ]] || return 0
    read -r pid 2> /dev/null < "$listener"
    if ! is_alive "$pid"; then detach listen_for_reboots; fi
    if [[ ! -e $had_agent ]] && agent_is connected; then write_file "$had_agent" ''; fi
}

bytes_written() { # to disks and network; prints nothing if that is unknown
    local - line sum stats
    set -o noglob
    stats=$(libvirt domstats --block --interface "$name")
    for line in $stats; do
        if [[ $line =~ \.(wr|tx)\.bytes=([0-9]+)$ ]]; then ((sum += BASH_REMATCH[2])); fi
    done
    echo "$sum"
}

# Succeeds unless the guest has sent and written nothing for QUIET seconds, although its check has
# pinged it on its own tap device. The time for a reboot begins with its last sign of life.
shows_life() {
    local now first busy mark written
    written=$(bytes_written)
    read_uptime
    read -r first busy mark 2> /dev/null < "$failing"
    if [[ ! $first || ${written:-$mark} != "$mark" ]]; then
        write_file "$failing" "$now $now $written"
    elif [[ $written ]] || libvirt uri > /dev/null; then
        ((now - busy < QUIET))
        return
    fi
    return 0
}

# Prints why a guest that fails its check may be rebooting, or nothing.
sign_of_reboot() {
    local now first busy mark reset written
    [[ $domstatus == running* ]] || return
    written=$(bytes_written)
    read_uptime
    read -r first busy mark 2> /dev/null < "$failing"
    read -r reset 2> /dev/null < "$rebooted"
    first=${first:-$now} busy=${busy:-$now} mark=${mark:-$written}
    if ((written - mark >= BUSY_BYTES)); then busy=$now mark=$written; fi
    # If libvirt answers other questions, it is QEMU that hangs.
    if [[ ! $written ]] && ! libvirt uri > /dev/null; then busy=$now; fi
    write_file "$failing" "$first $busy $mark"
    if ((now - first >= reboot_timeout)); then
        return
    elif [[ $reset ]] && ((now - reset < reboot_timeout)); then
        echo "it rebooted $((now - reset)) s ago"
    elif [[ -e $had_agent ]] && agent_is disconnected && ((now - busy < SHUTDOWN)); then
        echo "it has ended its guest agent, and may be about to reboot"
    elif ((now - busy < QUIET)); then
        echo "it may be installing updates or writing a crash dump"
    fi
}

# virtlogd closes a log permanently when a write to it fails. Prints yes, no or unknown.
serial_log_is_stuck() {
    local files output writers
    if [[ -s $run/host/no-serial-logs ]]; then # it is frozen, and still has the log open
        echo yes
        return
    fi
    writers=$(call pgrep -x virtlogd)
    if (($? > 1)); then
        echo unknown
        return
    fi
    # shellcheck disable=SC2086 # a list of numbers
    files=$(open_files "${pids[@]}" $writers)
    if [[ ! $files ]]; then
        echo unknown
    elif [[ $files != *"/$name/serial.log"* ]]; then
        record serial-log-closed
        echo yes
    elif ! capture call stat --file-system --format='%a * %S' "$folder"; then
        echo unknown
    elif ((output < 16 << 20)); then
        excuse_from_check
        echo yes
    else
        echo no
    fi
}

# Prints a known cause outside the guest for a check that has failed with the words $1, or nothing.
reason_to_wait() {
    if storage_has_stalled; then
        echo "its storage stalls"
    elif locks_may_stall; then
        echo "it may be waiting for the cluster network"
    elif guest_waits; then
        echo "it is halted ($domstatus)"
    elif [[ $domstatus == 'paused user' && ! -s $held ]]; then # held: by a job, which may have died
        echo "somebody has paused it"
    elif [[ $1 == *"silent on its serial line"* && $(serial_log_is_stuck) != no ]]; then
        echo "its serial log may be unable to grow"
    elif [[ $here && $(checks_are_suspended) != no ]]; then
        echo "its checks are suspended, or the CIB cannot be read"
    fi
}

forget_guest() {
    remove_files "$held" "$failing" "$rebooted" "$had_agent" "$markers.serial" \
        "$run/serial-log-closed/$name" "$left_running"
}
