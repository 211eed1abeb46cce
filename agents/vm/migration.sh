# -- Live migration ------------------------------------------------------------------------------

readonly KEEP=kvmha-keep- PROGRESS=kvmha-progress- CANCEL=kvmha-cancel- ARRIVING=arriving
readonly STALL=60 # seconds in which some memory must be sent
readonly NO_MATCH=105 # an exit status of cibadmin
readonly resource=$OCF_RESOURCE_INSTANCE here=$OCF_RESKEY_CRM_meta_on_node
readonly target=$OCF_RESKEY_CRM_meta_migrate_target
# From the beginning of a migration until it has succeeded, or Pacemaker has looked at the VM again.
# Its lines are the action's process id, and the reason of a failure.
readonly migrating=$run/vms/$name.migrating
readonly members="/cib/status/node_state[@join='member']"
readonly history="lrm/*/lrm_resource[@id='$resource']" values='transient_attributes/*/nvpair'
readonly is_true="contains(' true on yes y 1 ', concat(' ', @value, ' '))"

ask() { within 10 virsh --quiet --connect "$uri" "$@"; }

state() { ask domstate --reason "$name" 2> /dev/null; }

# Pacemaker 2 rejects an XPath with a line break.
cib_has() { within 10 cibadmin --query --xpath "${1//$'\n'/ }" &> /dev/null; }

# After a query: fails if it has found something, and also if it has failed.
found_nothing() { (($? == NO_MATCH)); }

attribute() { [[ $2 ]] && within 10 attrd_updater --name "$1$resource" --node "$2" "${@:3}"; }

read_attribute() { # prefix, node; sets `value`
    [[ $(attribute "$1" "$2" --query 2> /dev/null) =~ \ value=\"([^\(\"].*)\" ]] &&
        value=${BASH_REMATCH[1]}
}

end_progress() { attribute $PROGRESS "$here" --private --delete; }

unpin() { attribute $KEEP "$1" --delete; }

pin() { # node, value; fails unless the scheduler can see it
    local tries=50
    attribute $KEEP "$1" --update "$2" || return
    until cib_has "${members}[@uname='$1']/${values}[@name='$KEEP$resource']"; do
        ((tries--)) || return
        sleep 0.2
    done
}

pin_here() { pin "$here" "$(date +%s) $target $reason"; }

# The target of a killed job would draw the VM back after its failover.
forget_target() {
    local rule="/cib/configuration/constraints/rsc_location[@id='kvmha-start-$resource']"
    rule+="[rule/expression/@value != '$here']"
    [[ $here ]] && cib_has "$rule" && within 10 cibadmin --delete --xpath "$rule"
}

shuts_down() { echo "${members}[@uname='$1']/${values}[@name='shutdown'][@value > 0]"; }

in_standby() { echo "/cib//*[@uname='$1']//nvpair[@name='standby'][$is_true]"; }

must_go() { storage_is_lost || cib_has "$(shuts_down "$here")"; }

# libvirt refuses to migrate during a backup or a block job. Without a pivot, the guest keeps the
# files that its XML names.
abort_jobs() {
    local disk tries=100
    if ask backup-dumpxml "$name" &> /dev/null; then
        log "aborting the backup of $name for its migration"
        ask domjobabort "$name"
        while ((tries--)) && ask backup-dumpxml "$name" &> /dev/null; do sleep 0.2; done
    fi
    for disk in $(ask domblklist "$name" | while read -r disk _; do echo "$disk"; done); do
        [[ $(ask blockjob "$name" "$disk" --raw 2> /dev/null) == *type=* ]] || continue
        log "aborting the job on disk $disk of $name for its migration"
        ask blockjob "$name" "$disk" --abort
    done
}

publish_progress() { # sets `sent`, and `advanced` to the time at which that last grew
    local key number total=0 left=0
    while IFS=':= ' read -r key number; do
        case $key in
            data_total) total=$number ;;
            data_remaining) left=$number ;;
            data_processed) ((number <= sent)) || sent=$number advanced=$now ;;
        esac
    done <<< "$(ask domjobinfo --rawstats "$name" 2> /dev/null)"
    ((!total)) || attribute $PROGRESS "$here" --private --update $((100 - left * 99 / total))
}

# Sets `reason` if the migration should end. Pacemaker begins nothing new while it lasts, not even
# a fencing, so it gives way to recoveries, unless that would cost the VM a restart.
find_reason_to_end() {
    local away="/cib/status/node_state[@in_ccm='false' or @in_ccm='0']"
    local sick="$members/${values}[@name='terminate'][$is_true]" leaves
    leaves="${away}[@uname='$target'] | $(shuts_down "$target") | $(in_standby "$target")"
    local failed="$members/${values}[starts-with(@name, '$KEEP')]" at="substring-before(@value,' ')"
    local is_probed="substring-after(@name, '$KEEP') = ../../../lrm/*/lrm_resource/@id"
    failed+="[$at >= $epoch or not($is_probed)][$at < $((epoch + now - began - 20))]"
    if ((now - began >= patience)); then
        reason="it did not finish in $patience s; see migrate_to_timeout"
    elif ((sent && now - advanced >= STALL)); then
        reason="no memory was sent for $STALL s"
    elif storage_is_lost; then
        reason="this host has lost $lost"
    elif read_attribute $CANCEL "$here" && ! must_go; then
        reason="it was cancelled"
    elif ! cib_has "$leaves | ${away}[@expected='member'] | $sick | $failed | $forgotten"; then
        return
    elif cib_has "$leaves"; then
        reason="$target has failed, or is going out of service"
    elif must_go; then
        return
    elif cib_has "$forgotten"; then
        reason="Pacemaker lost track of it in an election"
    else
        reason="it gave way to the recovery from another failure"
    fi
}

is_unchanged() { [[ $before && $(state) == "$before" ]]; }

# Only a guest that was not paused for the hand-over is known to run nowhere else.
never_left() { find_qemu && is_unchanged && [[ $before != *canceled* ]]; }

is_sending() { [[ $(ask domjobinfo --rawstats "$name" 2> /dev/null) == *data_processed* ]]; }

send() { # sets `reason` if it fails
    local errors=$run/vms/$name.errors sending sent=0 advanced due=$((now + 2)) is_aborted
    local patience=$((limit > 60 ? limit - 30 : limit / 2))
    # In a process group of its own, with virsh and ssh.
    timeout --signal=KILL "$limit" "$stock" migrate_to > /dev/null 2> "$errors" &
    sending=$!
    # A new DC forgets actions under way. Its own would time out while they wait for this one.
    local ours="*[@operation='migrate_to'][@op-status='-1']" node="${members}[@uname='$here']"
    cib_has "$node/$history/$ours"; found_nothing || forgotten="$node/${history}[not($ours)]"
    echo $sending > "$migrating.pid"
    while [[ -d /proc/$sending ]]; do
        sleep 0.2
        now
        ((now >= due)) || continue
        [[ $reason ]] || { publish_progress; find_reason_to_end; }
        # virsh may wait for a dead target. It is left alone while it hands the guest over.
        [[ $is_aborted ]] && ! is_sending && is_unchanged && kill -KILL -- -$sending 2> /dev/null
        [[ $reason ]] && is_aborted=1 && ask domjobabort "$name" &> /dev/null
        now
        due=$((now + 2))
    done
    rm -f "$migrating.pid"
    wait $sending && return
    : "${reason:=$(sed -n 's/^error: //p' "$errors")}"
    : "${reason:=$(sed -n 's/^ocf-exit-reason://p' "$errors")}"
    reason=${reason:-libvirt gave no reason}
    reason=${reason//[^[:print:]]/ }
    reason=${reason::400}
    return $FAILED
}

# Pacemaker would pair the halves of earlier migrations with this one, or miss one after a refresh.
forget_old_migrations() {
    local halves="*[@operation='migrate_to' or @operation='migrate_from'][@call-id > 0]"
    local old="$members/$history/${halves}[@call-id < ../*[@interval=0]/@call-id]"
    cib_has "$old" || return 0
    # The deletion causes an election, and a new DC could repeat a start on a second host.
    local starts="$members/lrm/*/*/*[@operation='start'][@op-status='-1']"
    until ((SECONDS >= limit - 20)) || { cib_has "$starts"; found_nothing; }; do sleep 1; done
    within 10 cibadmin --delete-all --force --xpath "$old"
}

scheduler_inputs() { # a change of any of these makes Pacemaker plan again
    local pattern=' (epoch|dc-uuid|in_ccm|join)="[^"]*"|id="status-.*|_last_failure_0"'
    local nodes=/cib/status/node_state failures="lrm/*/*/*[contains(@id, '_last_failure_0')]"
    local parts="/cib | $nodes | $nodes/$values | $nodes/$failures"
    within 10 cibadmin --query --no-children --xpath "$parts" | grep -oE "$pattern"
}

would_complete() { # if Pacemaker planned again after a success of migrate_to
    local succeeds="/id=\"${resource}_migrate_to_0\".* op-status=\"-1\"/ {"
    succeeds+=' s/ call-id="-1"/ call-id="99999999"/; s/ (rc-code|op-status)="[^"]*"/ \1="0"/g }'
    cibadmin --query | sed -E "$succeeds" | within 10 crm_simulate --xml-pipe --run |
        tr -s ' ' | grep -qF "Migrate $resource ( $here -> $target )"
}

# If that one fails or has failed, the rule between the two VMs can outweigh the pin.
depends_on_a_migration() {
    local rules="/cib/configuration/constraints/rsc_colocation[contains(@score, 'INF')]"
    local partners="${rules}[@rsc='$resource']/@with-rsc | ${rules}[@with-rsc='$resource']/@rsc"
    cib_has "$members/lrm/*/*[*[@operation='migrate_to'][@rc-code != 0]][@id = ($partners)] |
        $members/${values}[substring-after(@name, '$KEEP') = ($partners)][@value != '$ARRIVING']"
}

# If Pacemaker plans again before migrate_from and chooses another host, it restarts the VM. The pin
# is set only where that may happen, since it interrupts Pacemaker's other work.
secure_arrival() {
    cib_has "$forgotten"; found_nothing || return
    would_complete && [[ $(scheduler_inputs) == "$inputs" ]] && return
    depends_on_a_migration; found_nothing || return
    forget_old_migrations
    pin "$target" $ARRIVING && would_complete
}

# The target would relabel the files of the running guest, and GFS2 shows that here at once.
would_lose_its_label() {
    local mount options
    grep -qs "<seclabel type='dynamic' model='selinux'" "$running" || return
    [[ $(getenforce 2> /dev/null) != Permissive ]] || return
    while read -r mount options; do
        [[ $mount && ,$options != *,context=* ]] && grep -qF "$mount/$name/" "$running" && return
    done <<< "$(findmnt --raw --noheadings --types gfs2 --output TARGET,OPTIONS)"
    return 1
}

migrate_to() {
    local reason before began epoch inputs forgotten=/nothing
    # A new DC does not know of an action under way, and may have queued a second one.
    [[ ! -e $migrating ]] || fail "the last migration of $name has just failed"
    now
    inputs=$(scheduler_inputs) began=$now epoch=$(date +%s) before=$(state)
    echo $$ > "$migrating"
    if [[ $OCF_RESKEY_CRM_meta_on_fail == block ]]; then
        setsid --fork "$0" recover $$ "$before" < /dev/null &> /dev/null
    fi
    unpin "$here"
    attribute $CANCEL "$here" --private --delete
    attribute $PROGRESS "$here" --private --update 0
    if storage_is_lost; then
        reason="this host has lost $lost"
    elif [[ -s $held && $before == 'paused (I/O error)' ]]; then # the target would resume it
        reason="an unfinished job needs it paused; see salt-run kvmha.status"
    elif would_lose_its_label; then
        reason="on GFS2, it must be restarted with a static SELinux label first"
    elif abort_jobs; send; then
        if [[ $OCF_RESKEY_CRM_meta_on_fail != block ]] || secure_arrival; then
            rm -f "$migrating"
            end_progress
            return 0
        fi
        reason="it has arrived, but Pacemaker would restart it unless it probes it first"
    fi
    log "the migration of $name to $target has failed: $reason"
    forget_old_migrations
    if must_go && find_qemu && pin_here; then
        # A failure would block the VM here. migrate_from reports it, which has the VM restarted.
        record failed-migration
        rm -f "$migrating"
        end_progress
        return 0
    fi
    never_left || probe_others # before Pacemaker may start anything
    echo "$reason" >> "$migrating"
    fail "$reason"
}

# Succeeds if QEMU lives: a guest that fails its check is left to the monitor.
migrate_from() {
    local patience=$((limit > 40 ? limit - 20 : limit / 2))
    if read_attribute $KEEP "$OCF_RESKEY_CRM_meta_migrate_source"; then
        fail "$name did not migrate, and cannot stay: ${value#* * }"
    fi
    if needs_stock || ! has_order; then # it would wait for a dead QEMU until its time is over
        timeout --signal=KILL $patience "${stock_starter[@]}" migrate_from &
        while [[ -d /proc/$! ]] && { is_known_to_run || find_qemu; }; do sleep 0.2; done
        kill -KILL -- -$! 2> /dev/null
    fi
    await_guest $patience
    find_qemu || { record failed-migration; fail "QEMU of $name has ended since it arrived"; }
    unpin "$here"
    # A host without the link has received the TPM into a folder of its own.
    ! has_unsaved_state || keep_in_background -n
    return 0
}

# -- After a failed migration --------------------------------------------------------------------
# With on-fail=block, Pacemaker leaves the VM alone, except that it fails over if this host dies.
# `recover` outlives the action, and ends the block by having Pacemaker probe the VM.

close_migration() { # at a probe, a start or a stop
    [[ -e $migrating && $here ]] || return 0 # an action by hand names no node
    rm -f "$migrating"
    end_progress
}

is_ours() { # the migration of the process $1; sets `reason`
    local pid
    { read -r pid && read -r reason; } < "$migrating"
    [[ $pid == "$1" ]]
}

# Succeeds if Pacemaker would try again although the VM is pinned, as after a standby or a ban.
would_leave() {
    local copy=$run/vms/$name.cib node="${members}[@uname='$here']" first actions
    local counts="$node/${values}[starts-with(@name, 'fail-count-$resource#')]"
    (umask 077 && cibadmin --query > "$copy") &&
        CIB_file=$copy cibadmin --delete-all --force --xpath "$node/$history | $counts" &&
        first=$(crm_simulate --xml-file "$copy" --run | tr -s ' ') &&
        actions=$(crm_simulate --xml-file "$copy" --op-inject "${resource}_monitor_0@$here=0" --run)
    rm -f "$copy"
    # Until the probe, the pin can lose a tie, and other VMs would follow this one.
    [[ $first == *" Start $resource ("* && $first != *" Start $resource ( $here )"* ]] &&
        [[ $first =~ \ (Migrate|Move)\ vm- ]] && return
    [[ ! $actions || $actions =~ \ (Migrate|Move)\ +"$resource " ]] ||
        { [[ $actions =~ \ Stop\ +"$resource " ]] && cib_has "$(in_standby "$here")"; }
}

must_wait() { find_qemu && read_attribute $KEEP "$here" && ! must_go && would_leave; }

is_idle() { cib_has "${members}[@uname='$1']/${history}[not(*[@op-status='-1'])]"; }

# Not while a probe is due: the controller of Pacemaker 3 ends if a refresh meets one.
probe() {
    is_idle "$1" || { found_nothing; return; }
    within 20 crm_resource --refresh --force -r "$resource" --node "$1"
}

probe_others() {
    local node nodes status=0
    nodes=$(cibadmin --query --xpath "$members" --no-children) || return
    while [[ $nodes =~ uname=\"([^\"]*)\"(.*) ]]; do
        node=${BASH_REMATCH[1]} nodes=${BASH_REMATCH[2]}
        [[ $node == "$here" ]] || probe "$node" || status=1
    done
    return $status
}

runs_elsewhere() {
    cib_has "${members}[@uname!='$here']/$history/*[@op-status!='-1'][@rc-code!='7']"
}

runs_nowhere_else() {
    local there="status/node_state[@uname='$target'][@expected='member']"
    cib_has "/cib[not(${there}[@join!='member' or not($history/*[@rc-code='7'])])]" &&
        { runs_elsewhere; found_nothing; }
}

recover() { # the process of migrate_to, and the domain's state before it
    local before=$2 reason is_doubtful doubts=0 pause=1
    while [[ -d /proc/$1 ]]; do sleep 0.5; done
    is_ours "$1" || return 0
    if [[ ! $reason ]]; then
        reason="the resource agent was killed, or has timed out"
        forget_old_migrations
        ask domjobabort "$name"
        [[ ! -s $migrating.pid ]] || kill -KILL -- "-$(< "$migrating.pid")"
    fi
    never_left || is_doubtful=1
    ! find_qemu || pin_here
    end_progress
    while [[ $is_doubtful ]] && is_ours "$1" && ! probe_others; do sleep 1; done
    unpin "$target"
    while sleep $pause; is_ours "$1"; do
        ((pause >= 10)) || ((pause++))
        is_idle "$here" || continue
        if [[ ! $is_doubtful ]] || runs_nowhere_else; then
            [[ $(state) != 'paused (migrating)' ]] || ask resume "$name"
            must_wait && continue
        elif ! runs_elsewhere; then
            continue # for a probe, or for a fencing
        elif find_qemu && ((doubts++ < 7)); then
            probe_others # libvirt on the target needs half a minute to end a QEMU that was cut off
            continue
        fi
        find_qemu || unpin "$here"
        is_ours "$1" && probe "$here"
    done
}
