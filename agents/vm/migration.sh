# -- Live migration (ADR 59) ---------------------------------------------------------------------
# Phases: migrating, perhaps aborting, and then arrived, restarting or failed.

# In seconds:
readonly FIRST_BYTE=300 # until the target must have started QEMU, and take some memory
readonly STALL=60       # in which more must follow
readonly GIVE_WAY=20    # for which the recovery of another resource may have to wait
readonly ABORT=30       # for libvirt to confirm an abort

readonly errors=$markers.errors xml_to_send=$markers.sent
state_before=''    # of the domain; if it is unknown, no migration begins
forgotten=/nothing # an XPath that matches if a new DC has forgotten this migration

# libvirt refuses to migrate during a backup or a block job. Without a pivot, the guest keeps the
# files that its XML names.
abort_jobs() {
    local now disk
    if libvirt backup-dumpxml "$name" > /dev/null; then
        log "aborting the backup of $name for its migration"
        libvirt domjobabort "$name"
        read_uptime
        while is_before $((now + 20)) && libvirt backup-dumpxml "$name" > /dev/null; do
            pause 0.2
        done
    fi
    while read -r -u 3 disk _; do
        if [[ $disk && $(libvirt blockjob "$name" "$disk" --raw) == *type=* ]]; then
            log "aborting the job on disk $disk of $name for its migration"
            libvirt blockjob "$name" "$disk" --abort
        fi
    done 3< <(libvirt domblklist "$name")
}

# In post-copy, the guest's memory is on two hosts, and a failed migration would end the guest.
drop_post_copy() {
    local pattern='--postcopy-bandwidth[ =]+[0-9]+|--(timeout-)?postcopy[a-z-]*'
    while [[ $OCF_RESKEY_migrate_options =~ $pattern ]]; do
        log "ignoring the option ${BASH_REMATCH[0]}"
        OCF_RESKEY_migrate_options=${OCF_RESKEY_migrate_options/"${BASH_REMATCH[0]}"/}
    done
}

# libvirt sends only those backing files that it has not found by itself, and with such a part of a
# chain, the target's AppArmor profile lacks the rest (virt-aa-helper.c). So none is sent for a disk
# with snapshots, as at a start. The XML may have passwords, and is therefore in no argument.
omit_backing_files() {
    local overlay="<source file='[^']*\.kvmha-[0-9]*\.qcow2'"
    local chain='/^      <backingStore /,/^      <\/backingStore>/'
    local script='set -o pipefail; umask 077; "${@:3}" | sed "$1" > "$2"'
    read_status_file
    if [[ $status_xml != *"model='apparmor'"* || ! $status_xml =~ $overlay ]]; then return; fi
    if has_option --xml; then return; fi
    if call "$BASH" -c "$script" bash "/$overlay/,/<target /{${chain}d}" "$xml_to_send" \
        "${VIRSH[@]}" dumpxml --migratable --security-info "$name" 2> /dev/null; then
        add_options --xml "$xml_to_send"
    else
        log "cannot write $xml_to_send: AppArmor on $target may refuse a snapshot's files"
    fi
}

# The target would relabel the files of the running guest, and GFS2 shows that here at once.
# Prints yes, no or unknown.
would_lose_its_label() {
    local - mounts line IFS=$'\n'
    set -o noglob
    if [[ $status_xml == *"<seclabel type='dynamic' model='selinux'"* &&
        $(call getenforce) != Permissive ]]; then
        mounts=$(call findmnt --raw --noheadings --types gfs2 --output TARGET,OPTIONS)
        if (($? > 1)); then echo unknown; return; fi
    fi
    for line in $mounts; do
        if [[ $line != *[\ ,]context=* && $status_xml == *"${line%% *}/$name/"* ]]; then
            echo yes
            return
        fi
    done
    echo no
}

reason_not_to_begin() {
    read_status_file
    if storage_is_lost; then
        echo "this host has lost $(lost_storage)"
    elif [[ ! $state_before ]]; then
        echo "libvirt on $here does not respond, or does not know $name"
    elif [[ $(attribute_on $NO_STARTS "$target") ]]; then
        echo "$target is sick, and takes no VM; see salt-run kvmha.status"
    elif [[ -s $held && $state_before == 'paused (I/O error)' ]]; then # the target would resume it
        echo "an unfinished job needs it paused; see salt-run kvmha.status"
    elif [[ $(would_lose_its_label) != no ]]; then
        echo "on GFS2, it must be restarted with a static SELinux label first"
    fi
}

# Publishes the progress, and prints the bytes that have been sent; nothing if libvirt names none.
publish_progress() {
    local key number total=0 left=0
    while IFS=':= ' read -r key number; do
        case $key in
            data_total) total=$number ;;
            data_remaining) left=$number ;;
            data_processed) echo "$number" ;;
        esac
    done < <(libvirt domjobinfo --rawstats "$name")
    if ((total)); then
        change_attribute $PROGRESS "$here" --private --update $((100 - left * 99 / total))
    fi
}

# Prints how often starts and monitors have failed in the cluster; nothing if that is unknown.
count_failures() {
    local counts count sum=0 filter="starts-with(@name, 'fail-count-')"
    filter+=" and not(contains(@name, '#migrate_') or starts-with(@name, 'fail-count-fencing-'))"
    counts=$(cib_list value "$MEMBERS/${VALUES}[$filter]") || return
    for count in $counts; do
        if [[ $count =~ ^[0-9]+$ ]]; then ((sum += count)); else ((sum += 1000000)); fi
    done
    echo $sum
}

# Pacemaker begins nothing new while a migration lasts, not even a fencing. So it gives way to
# recoveries, unless that would cost the VM a restart. $1 is not empty if a failed resource waits.
reason_to_give_way() {
    local now time away="/cib/status/node_state[@in_ccm='false' or @in_ccm='0']"
    local unfenced="${away}[@expected='member'] | $MEMBERS/${VALUES}[@name='terminate'][$IS_TRUE]"
    local target_leaves
    target_leaves="${away}[@uname='$target'] | $(shutdown_of "$target") | $(standby_of "$target")"
    # Another VM is blocked by its failed migration.
    local blocked="$MEMBERS/${VALUES}[starts-with(@name, '$KEEP')]" at="substring-before(@value,' ')"
    local is_probed="substring-after(@name, '$KEEP') = ../../../lrm/*/lrm_resource/@id"
    read_uptime
    printf -v time '%(%s)T' -1
    blocked+="[$at >= $((time - now + action_began)) or not($is_probed)]"
    blocked+="[$at < $((time - GIVE_WAY))]"

    if [[ ! $1 && $(cib_match "$target_leaves | $unfenced | $blocked | $forgotten") != yes ]]; then
        return
    elif [[ $(cib_match "$target_leaves") == yes ]]; then
        echo "$target has failed, or is going out of service"
    elif [[ $(must_leave) != no ]]; then
        return
    elif [[ $(cib_match "$forgotten") == yes ]]; then
        echo "Pacemaker lost track of it in an election"
    else
        echo "it gave way to the recovery from another failure"
    fi
}

await_exit() { # of the child process $1, for two seconds
    local now
    read_uptime
    while [[ -d /proc/$1 ]]; do
        is_before $((now + 2)) || return
        pause 0.2
    done
}

# Watches the migration by the process $1 until that ends, or sets `reason` to abort it. $2 is the
# count of failures before it.
watch_migration() {
    local now bytes sent=0 advanced failures known_failures=$2 failed_at is_overdue
    local patience=$((action_timeout > 60 ? action_timeout - 30 : action_timeout / 2))
    read_uptime
    advanced=$now
    until [[ $reason ]] || await_exit "$1"; do
        bytes=$(publish_progress) failures=$(count_failures)
        read_uptime
        if ((bytes > sent)); then sent=$bytes advanced=$now; fi
        if [[ $known_failures ]] && ((failures > known_failures)); then : "${failed_at:=$now}"; fi
        if [[ $failed_at ]] && ((now - failed_at >= GIVE_WAY)); then is_overdue=1; fi
        known_failures=${failures:-$known_failures}

        if ((now - action_began >= patience)); then
            reason="it did not finish in $patience s; see migrate_to_timeout"
        elif ((sent && now - advanced >= STALL)); then
            reason="no memory was sent for $STALL s"
        elif ((!sent && now - advanced >= FIRST_BYTE)); then
            reason="it did not begin in $FIRST_BYTE s: libvirt on $here or $target does not respond"
        elif storage_is_lost; then
            reason="this host has lost $(lost_storage)"
        elif [[ $(attribute_on "$CANCEL$resource" "$here") && $(must_leave) == no ]]; then
            reason="it was cancelled"
        else
            reason=$(reason_to_give_way "$is_overdue")
        fi
    done
}

# virsh may wait for a dead target. While it may be handing the guest over, it has ABORT seconds.
abort_migration() { # by the process $1
    local now
    read_uptime
    until libvirt domjobabort "$name" > /dev/null; await_exit "$1"; do
        if ! is_before $((now + ABORT < deadline - 5 ? now + ABORT : deadline - 5)); then
            log "libvirt has not confirmed the abort: ending virsh"
            break
        fi
        if [[ ! $(publish_progress) && $(domain_state) == "$state_before" ]]; then break; fi
    done
    kill_group "$1"
}

# The action `transfer`, whose caller has the deadline. virsh writes to a pipe: SELinux would give
# it /dev/null in the place of a file in $run.
transfer() {
    local output
    if capture "$stock" migrate_to; then return 0; fi
    write_file "$errors" "$output"
    return 1
}

send() { # sets `reason` if it fails
    local sender failures text
    enter migrating "to $target"
    failures=$(count_failures)
    drop_post_copy
    follow_route || return
    abort_jobs
    omit_backing_files
    remove_files "$errors"
    spawn "$action_timeout" "$BASH" "$0" transfer
    sender=$!
    write_file "$migrating.pid" $sender
    # A new DC forgets actions under way. Its own would time out while they wait for this one.
    if [[ $(cib_match "$HERE/$HISTORY/$OUR_MIGRATION") != no ]]; then
        forgotten="$HERE/${HISTORY}[not($OUR_MIGRATION)]"
    fi
    watch_migration $sender "$failures"
    if [[ $reason ]]; then
        enter aborting "$reason"
        abort_migration $sender
    fi
    remove_files "$migrating.pid" "$xml_to_send"
    if wait $sender; then return 0; fi
    read -rd '' text 2> /dev/null < "$errors"
    reason=${reason:-$(migration_errors "$text")}
    return 1
}

migration_errors() { # prints those of virsh in the text $1 as one line
    local - line all IFS=$'\n'
    set -o noglob
    for line in $1; do
        case $line in
            'error: '*) all+=${line#error:} ;;
            *': Connection reset by peer') all+=" $line" ;; # ssh's last line has its reason
        esac
    done
    all=${all//[^[:print:]]/ }
    if [[ $all ]]; then echo "${all:1:400}"; else cause_in "$1"; fi
}

# If that one fails or has failed, the rule between the two VMs can outweigh the pin.
depends_on_a_migration() {
    local rules="$CONSTRAINTS/rsc_colocation[contains(@score, 'INF')]"
    local partners="${rules}[@rsc='$resource']/@with-rsc | ${rules}[@with-rsc='$resource']/@rsc"
    cib_match "$MEMBERS/lrm/*/*[*[@operation='migrate_to'][@rc-code != 0]][@id = ($partners)] |
        $MEMBERS/${VALUES}[substring-after(@name, '$KEEP') = ($partners)][@value != '$ARRIVING']"
}

# The deletion of old migrations causes an election, in which each host reports only its last action
# and its last failure. Without the start in between, Pacemaker takes that failure for a new one.
would_revive_a_failure() {
    local failures="$HERE/$HISTORY/*[contains(@id, '_last_failure_0')][@rc-code != 0]"
    failures+=" | $MEMBERS/$HISTORY/*[@operation='migrate_from'][@call-id > 0][@rc-code != 0]"
    cib_match "($failures)[$(old_migrations)]"
}

# If Pacemaker plans again before migrate_from and chooses another host, it restarts the VM. The pin
# is set only where that may happen, since it interrupts Pacemaker's other work.
secure_arrival() { # the `scheduler_inputs` before the migration
    [[ $(cib_match "$forgotten") == no ]] || return
    if [[ $1 && $(would_complete) == yes && $(scheduler_inputs) == "$1" ]]; then return 0; fi
    [[ $(depends_on_a_migration) == no && $(would_revive_a_failure) == no ]] || return
    enter pinning "to $target, since Pacemaker may plan again"
    pin "$target" $ARRIVING || return
    forget_old_migrations || return
    [[ $(would_complete) == yes ]]
}

migrate_to() {
    local reason inputs is_forgotten=yes
    # A new DC does not know of an action under way, and may have queued a second one.
    if is_migrating; then fail "the last migration of $name has just failed"; fi
    inputs=$(scheduler_inputs)
    until state_before=$(domain_state); do # libvirt may be restarting
        is_before $((action_began + (action_timeout < 60 ? action_timeout / 3 : 20))) || break
        pause 1
    done
    if open_migration; then reason=$(reason_not_to_begin); else reason=$UNWRITABLE; fi
    unpin "$here"
    change_attribute $CANCEL "$here" --private --delete
    change_attribute $PROGRESS "$here" --private --update 0

    if [[ ! $reason ]] && send; then
        if ! blocks_on_failure || secure_arrival "$inputs"; then
            finish_migration
            enter arrived "on $target"
            return $OCF_SUCCESS
        fi
        reason="it has arrived, but Pacemaker would restart it unless it probes it first"
    fi
    forget_old_migrations "$reason" || is_forgotten=no
    if [[ $(must_leave) == yes ]] && find_qemu && pin_here "$reason"; then
        # A failure would block the VM here. With the pin, Pacemaker or migrate_from restarts it.
        enter restarting "the VM must leave this host, and its migration has failed: $reason"
        record failed-migration
        finish_migration
        return $OCF_SUCCESS
    fi
    # Before Pacemaker may start anything. A probe also replaces that host's old migrations.
    if [[ $is_forgotten == no ]] || ! never_left; then probe_others; fi
    # A recovery that began without the marker would take it for that of a new migration.
    if [[ $reason != "$UNWRITABLE" ]]; then write_migration_marker "$reason"; fi
    fail "$reason"
}

# Succeeds if QEMU lives: a guest that fails its check is left to the monitor.
migrate_from() {
    local pin helper complaint
    local patience=$((action_timeout > 40 ? action_timeout - 20 : action_timeout / 2))
    keep_shutdown_order
    pin=$(attribute_on "$KEEP$resource" "$OCF_RESKEY_CRM_meta_migrate_source")
    if [[ $pin ]]; then fail "$name did not migrate, and cannot stay: ${pin#* * }"; fi
    if needs_stock || ! has_shutdown_order; then
        spawn $patience "${stock_starter[@]}" migrate_from
        helper=$!
        until await_exit $helper || ! is_before $((action_began + patience)); do
            find_qemu || break # the stock agent would wait for it until its time is over
        done
        kill_group $helper
    fi
    await_guest $((action_began + patience))
    if ! find_qemu; then
        record failed-migration
        fail "QEMU of $name has ended since it arrived"
    fi
    unpin "$here"
    resume_on_arrival
    # A host without the link has received the TPM into a folder of its own.
    if has_unsaved_state; then keep_in_background -n; fi
    watch_for_reboots
    return $OCF_SUCCESS
}
