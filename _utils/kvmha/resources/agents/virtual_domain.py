"""``ocf:kvmha:VirtualDomain``: the distribution's agent, checked against QEMU's process.

See docs/adr/0081-a-healthy-vm-costs-no-program.md for the actions that do without that agent.
"""

from __future__ import annotations

from kvmha.resources.agents import firmware_state, halted_guest, migration

AGENT = "ocf:kvmha:VirtualDomain"
STOCK = "ocf:heartbeat:VirtualDomain"
OWN_PARAMS = ("shutdown_timeout", "storage")
# Parameters that a running VM does not depend on: they change without a restart.
LIVE_PARAMS = (
    *OWN_PARAMS,
    *("migration_transport", "migration_user", "migration_downtime", "migration_speed"),
    *("migration_network_suffix", "migrateuri", "migrate_options", "migrateport", "remoteuri"),
    *("monitor_scripts", "force_stop", "shutdown_mode"),
)

_COMMON = r"""#!/bin/bash
# Runs a VM with ocf:heartbeat:VirtualDomain, and adds:
#  * A stop succeeds only when no QEMU process of the VM is left on this host.
#  * Stop and monitor do not depend on the shared filesystem, or on an answer from libvirt.
#  * An ordinary start is one call of virsh, and the monitor of a healthy VM needs none.
#  * A VM that has lost its storage is powered off at once.
#  * A VM that an I/O error has paused is resumed, and one that has panicked fails its monitor.
#  * UEFI variables and TPM state lie in the VM's folder, and are flushed to its disk.
#  * A migration that fails leaves the VM running, unless its host must go.
#  * A power cut, and a restart after a failed migration, are recorded for kvmha's reports.
# Installed by kvmha, which overwrites changes.
export LC_ALL=C
readonly FAILED=1 NOT_RUNNING=7 HUNG=137
export OCF_ROOT=${OCF_ROOT:-/usr/lib/ocf}
readonly stock=$OCF_ROOT/resource.d/heartbeat/VirtualDomain
readonly run=${KVMHA_RUN:-/run/kvmha}
name=${OCF_RESKEY_config##*/}
name=${name%.xml}
# The stop of a deleted resource has no parameters if Pacemaker has probed it since its start.
name=${name:-${OCF_RESOURCE_INSTANCE#vm-}}
readonly limit=$((${OCF_RESKEY_CRM_meta_timeout:-90000} / 1000))
grace=${OCF_RESKEY_shutdown_timeout:-$((limit > 120 ? limit - 60 : limit / 2))}
((grace <= limit - 15)) || grace=$((limit - 15))
readonly starting=$run/vms/$name.starting
readonly uri=${OCF_RESKEY_hypervisor:-qemu:///system} states=/run/libvirt/qemu
export -n OCF_RESKEY_monitor_scripts # see check_guest

meta_data() {
    "$stock" meta-data | sed '/<\/parameters>/ i \
<parameter name="shutdown_timeout">\
<longdesc lang="en">Seconds for the guest to shut down. It is then powered off, within the rest\
of the timeout of the stop.</longdesc>\
<shortdesc lang="en">Time to shut down</shortdesc><content type="integer"/></parameter>\
<parameter name="storage">\
<longdesc lang="en">The storage that the VM needs, as names that ocf:kvmha:StorageWatch knows,\
separated by spaces.</longdesc>\
<shortdesc lang="en">Storage of the VM</shortdesc><content type="string"/></parameter>'
}

log() { logger -t "VirtualDomain($OCF_RESOURCE_INSTANCE)" -p daemon.warning -- "$*" 2> /dev/null; }

fail() {
    echo "ocf-exit-reason:$*" >&2
    exit $FAILED
}

record() { mkdir -p "$run/$1" && printf '%(%s)T\n' -1 > "$run/$1/$name"; }

now() { # sets `now`; the clock may jump, the uptime does not
    read -r now _ < /proc/uptime
    now=${now%.*}
}

# Ends with HUNG after $1 seconds, even if the program is blocked in the kernel.
within() { timeout --signal=KILL "$(($1 > 1 ? $1 : 1))" "${@:2}"; }

is_on() { [[ " ${*,,} " =~ \ (1|true|yes|ja|on)\  ]]; } # any of the arguments

saves_config() { is_on "$OCF_RESKEY_save_config_on_stop" "$OCF_RESKEY_sync_config_on_stop"; }

# Succeeds if a parameter gives the stock agent work of its own at a start or a monitor.
needs_stock() {
    [[ $uri != qemu:///system* || $OCF_RESKEY_snapshot$OCF_RESKEY_backingfile ]] || saves_config ||
        is_on "${OCF_RESKEY_autoset_utilization_cpu-1}" "$OCF_RESKEY_unset_utilization_cpu" \
            "${OCF_RESKEY_autoset_utilization_host_memory-1}" \
            "${OCF_RESKEY_autoset_utilization_hv_memory-1}" \
            "$OCF_RESKEY_unset_utilization_host_memory" "$OCF_RESKEY_unset_utilization_hv_memory" \
            "$OCF_RESKEY_start_resources" "$OCF_RESKEY_stateless" "$OCF_RESKEY_trace_ra"
}

# The stock agent reloads systemd twice for an order at shutdown. That is needed only without
# kvmha's own: while libvirt is in as_found.
readonly order=/etc/systemd/system/resource-agents-deps.target.d/kvmha-libvirt.conf
has_order() { [[ -e $order || ! -d /run/systemd/system ]]; }
stock_starter=("$stock")
! has_order || stock_starter=(sh -c "systemctl() { :; }; . '$stock'" "$stock")

# That order holds only while this target is active, and a stop of libvirt may have ended it.
keep_shutdown_order() {
    [[ ! -d /run/systemd/system ]] ||
        within 10 systemctl start --no-block virt-guest-shutdown.target
}

# All that the stock agent reads from the XML to stop or monitor a VM is in this local file.
use_local_config() {
    ! saves_config || return
    local config=$run/vms/$name.xml
    [[ -s $config ]] ||
        printf '<name>%s</name>\n<emulator>qemu-kvm</emulator>\n' "$name" > "$config" &&
        export OCF_RESKEY_config=$config
}

# -- QEMU's process ------------------------------------------------------------------------------

# Adds the processes of the VM to `pids`; fails if none lives. A process that is blocked on a disk
# while it exits has no command line, and is found through libvirt's pid file.
find_qemu() {
    local pid recorded file matches files=()
    [[ ! -r $states/$name.pid ]] || read -r recorded < "$states/$name.pid"
    for pid in $(pgrep '^(qemu|kvm$)'); do files+=("/proc/$pid/cmdline"); done
    [[ ! ${files[*]} ]] || matches=$(grep -lszE "^guest=${name//./\\.}(,|\$)" "${files[@]}")
    file=/proc/$recorded/cmdline # after grep: it may begin to exit in between
    [[ ${files[*]} != *"$file"* ]] || read -rd '' _ 2> /dev/null < "$file" || matches+=" $file"
    for file in $matches; do
        pid=${file//[^0-9]/}
        pids[pid]=$pid
    done
    qemu_lives
}

# Succeeds, without starting a program, if QEMU lives and libvirt would call it running or paused.
# libvirt rewrites the status file when it restarts, unless it has lost track of the domain.
is_known_to_run() {
    local pid daemon word
    read_domstatus && [[ $domstatus == running* || $domstatus == paused* ]] || return
    read -r daemon < $states/driver.pid
    [[ $daemon && -e /proc/$daemon/exe && $running -nt $states/driver.pid ]] || return
    read -r pid < "$states/$name.pid"
    while read -rd '' word; do
        [[ $word, == "guest=$name,"* ]] && return
    done < "/proc/${pid:-0}/cmdline"
    return 1
} 2> /dev/null

has_thread() { # in a state that matches $1
    local pid file stat
    for pid in "${pids[@]}"; do
        for file in "/proc/$pid"/task/*/stat; do
            read -r stat 2> /dev/null < "$file" && [[ ${stat##*) } == $1* ]] && return
        done
    done
    return 1
}

qemu_lives() { has_thread '[!ZX]'; }

block_devices() {
    local pid path
    for pid in "${pids[@]}"; do readlink "/proc/$pid"/fd/*; done | while read -r path; do
        [[ $path == /dev/* && -b $path ]] && echo "$path"
    done
}

# -- What StorageWatch has found -----------------------------------------------------------------

needs() { [[ " $OCF_RESKEY_storage " == *" $1 "* ]]; }

storage_is_lost() { # sets `lost`
    local state
    [[ -r $run/storage/unreachable ]] || return
    while read -r state lost _; do
        [[ $state == lost ]] && needs "$lost" && return
    done < "$run/storage/unreachable"
    return 1
}

# On any host, in the last two minutes: one host's stall blocks a cluster filesystem everywhere.
storage_has_stalled() {
    local storage time
    [[ -r $run/storage/stalls ]] || return
    now
    while read -r storage time; do
        needs "$storage" && ((now - time < 120)) && return
    done < "$run/storage/stalls"
    return 1
}
"""

_ACTIONS = r"""
# -- Actions -------------------------------------------------------------------------------------

# Sets `reason` from the errors in the file $1: the words of libvirt, QEMU or the guest check, or
# else the stock agent's. Pacemaker keeps 128 characters, and the cause is often at the end.
find_reason() {
    reason=$(sed -nE 's/^guest check:/error: &/
        s/^(.* )?[^ ]*(qemu-system-[^ ]*|kvm): (-[a-z]+ (\{.*\}|[^ ]*): )?/error: /
        /^error: warning: /d; s/^error: (internal error: )?//p' "$1" | tail -n 1)
    : "${reason:=$(sed -n 's/^ocf-exit-reason://p' "$1" | head -n 1)}"
    reason=${reason//[^[:print:]]/?}
    ((${#reason} <= 128)) || reason="${reason::45}...${reason: -80}"
}

# Runs monitor_scripts until the uptime $1 at most. They may hang on the VM's filesystem, and would
# then keep a pipe open.
check_guest() {
    local script output=$run/vms/$name.check
    for script in $OCF_RESKEY_monitor_scripts; do
        now
        within $(($1 - now)) "$script" &> "$output" && continue
        (($? != HUNG)) || return $HUNG
        echo "guest check: $(< "$output")" >&2
        return $FAILED
    done
}

await_guest() { # until second $1 of this action, while QEMU lives
    now
    local end=$((now + $1 - SECONDS))
    until check_guest $end; do
        is_known_to_run || find_qemu || { echo "error: QEMU of $name has ended" >&2; return 1; }
        sleep 1
        now
        ((now < end)) || return $HUNG
    done
}

# Completes `forward` in vms/leases/system_lockspace.py, if its host has died between two renames.
mend_lockspace() {
    local text pattern=$'\nfile_lockspace_dir = "([^"]+)"'
    read -rd '' text < /etc/libvirt/qemu-lockd.conf
    [[ $'\n'$text =~ $pattern && ! -e ${BASH_REMATCH[1]} ]] &&
        mv -T "${BASH_REMATCH[1]}-next" "${BASH_REMATCH[1]}"
} 2> /dev/null

# The stock agent deals with a domain that libvirt has already, and waits for an absent libvirt.
create() {
    mend_lockspace
    if has_order && ! needs_stock && [[ ! -e $running && ! -e $defined && -r $shared_xml ]]; then
        within $((limit - SECONDS - 3)) virsh --quiet --connect "$uri" create "$shared_xml"
        local status=$? pattern='connect to the hypervisor|domain .* already'
        ((status == FAILED)) && [[ $(< "$errors") =~ $pattern ]] || return $status
    fi
    within $((limit - SECONDS - 3)) "${stock_starter[@]}" start
}

# Ends before Pacemaker's timeout, which would hide the reason. No error is a hard one: a missing
# XML file may return.
start() {
    local status reason was_running errors=$run/vms/$name.start
    ! is_known_to_run || was_running=1
    : > "$starting"
    prepare_state "$shared_xml" || fail "cannot prepare the UEFI or TPM state of $name in $folder"
    {
        # The variable is for the guest check.
        create && { [[ $was_running ]] || KVMHA_STARTING=$starting await_guest $((limit - 3)); }
    } 2> "$errors"
    status=$?
    ((status == HUNG)) || rm -f "$starting"
    ((status)) || return 0
    tail -n 20 "$errors" >&2
    find_reason "$errors"
    ((status != HUNG)) || : "${reason:=$name did not start in $limit s; see start_timeout}"
    fail "${reason:-libvirt gave no reason}"
}

# A restart of libvirt cuts its connections, so a bad answer about a live QEMU is asked for again.
ask_until_sure() {
    local status
    use_local_config
    while within $((began + limit - 5 - now)) "$stock" monitor; status=$?; do
        ((status)) || break
        find_qemu || break
        sleep 1
        now
        ((now - began < (limit < 45 ? limit / 3 : 15))) || break
    done
    return $status
}

monitor() {
    local status began reason errors=$run/vms/$name.monitor
    needs_stock || [[ -e $running || -e $starting ]] || find_qemu || return $NOT_RUNNING
    now
    began=$now
    ! has_unsaved_state || keep_in_background -n
    flush_in_background
    ! tend_guest || return 0
    {
        { ! needs_stock && is_known_to_run || ask_until_sure; } &&
            check_guest $((began + limit - 5))
    } 2> "$errors"
    status=$?
    ((status)) || return 0
    cat "$errors" >&2
    find_reason "$errors"
    [[ $reason != 'guest check:'* ]] || echo "ocf-exit-reason:$reason" >&2
    find_qemu || return $((status == HUNG ? NOT_RUNNING : status))
    if ((status == NOT_RUNNING)); then
        fail "QEMU of $name runs as process ${pids[*]}, but libvirt does not know it"
    elif ((status == HUNG)); then
        log "$name runs, but libvirt or the VM's filesystem does not respond"
    elif storage_has_stalled; then
        log "the guest of $name fails its check while its storage stalls: not restarted"
    elif find_excuse; then
        log "the guest of $name fails its check, but $excuse: not restarted"
    else
        return $status
    fi
    return 0
}

# Asks the guest to shut down, and asks again if libvirt does not respond. Ends when QEMU has
# ended, the guest's time is over, or its storage is lost.
shut_down() {
    local asking
    while now; qemu_lives && ((now < began + grace)) && ! storage_is_lost; do
        if [[ ! $asking || ! -d /proc/$asking ]]; then
            # With this timeout, the stock agent does not get as far as using force.
            OCF_RESKEY_CRM_meta_timeout=$(((grace + limit) * 1000)) \
                timeout --signal=KILL $((grace + 5)) "$stock" stop &
            asking=$!
            disown
        fi
        sleep 0.5
    done
    [[ ! $asking ]] || kill -KILL -- "-$asking" 2> /dev/null
}

power_off() {
    local devices cut
    devices=$(block_devices)
    record power-cut
    if storage_is_lost; then
        log "powering off $name: this host has lost $lost"
    else
        log "powering off $name: it has not shut down in $grace s"
    fi
    now
    cut=$now
    kill -TERM "${pids[@]}" 2> /dev/null # QEMU writes out its caches
    while now; qemu_lives; do
        if storage_is_lost; then
            kill -KILL "${pids[@]}" 2> /dev/null
            ((now < cut + 8)) || ! has_thread D || fail "QEMU of $name is blocked on $lost"
        elif ((now >= cut + 10)); then
            kill -KILL "${pids[@]}" 2> /dev/null
        fi
        ((now < began + limit - 2)) || fail "QEMU of $name cannot be ended: process ${pids[*]}"
        sleep 0.5
    done
    # Writes in this host's cache must not reach the disks after the VM has started elsewhere.
    [[ $devices ]] || return 0
    storage_is_lost && left=8 || left=$((began + limit - 2 - now))
    mapfile -t devices <<< "$devices"
    within $left blockdev --flushbufs "${devices[@]}"
    (($? != HUNG)) || fail "writes of $name still wait for ${devices[*]}"
}

# Has libvirt release the domain within $1 seconds; succeeds if it confirms that there is none.
release() { OCF_RESKEY_force_stop=1 OCF_RESKEY_snapshot= within "$1" "$stock" stop; }

stop() {
    local began left
    now
    began=$now
    use_local_config
    if [[ -e $starting ]] && ! find_qemu; then
        # A start has timed out. If libvirt is still at it, QEMU could appear at any time.
        release $((limit - 10)) || fail "libvirt may still start $name, and does not respond"
    fi
    if find_qemu; then
        ! has_unsaved_state || keep_in_background -n
        shut_down
        if qemu_lives; then power_off; else rm -f "$run/power-cut/$name"; fi
    fi
    now
    left=$((began + limit - 5 - now))
    storage_is_lost && left=2
    release $((left < 15 ? left : 15))
    rm -f "$starting"
    ! find_qemu || fail "QEMU of $name still runs: process ${pids[*]}"
    forget_guest
    # Without libvirt, swtpm may outlive QEMU, and would keep the VM's TPM locked.
    pkill -KILL -f "^[^ ]*swtpm socket .*/${name//./\\.}-swtpm\.log"
    now
    left=$((began + limit - 2 - now))
    keep_last_state $((left < 5 ? left : 5))
    return 0
}

[[ -d $run/vms || $1 == meta-data ]] || mkdir -p "$run/vms"
pids=()
case $1 in
    meta-data) meta_data ;;
    start)
        close_migration
        { keep_shutdown_order; forget_target; } &
        trap wait EXIT
        start ;;
    stop) close_migration; unpin "$here"; stop ;;
    monitor)
        ((OCF_RESKEY_CRM_meta_interval)) || close_migration
        [[ -e $migrating ]] || monitor ;; # a new DC may have queued it behind a migration
    migrate_to) migrate_to ;;
    migrate_from) keep_shutdown_order; migrate_from && resume_on_arrival ;;
    # For kvmha itself:
    recover) "$@" ;;
    flush-state) flush_state ;;
    prepare-state) prepare_state "$2" ;;
    keep-state) ! read_state "$shared_xml" || { lock_state && keep_state; } ;;
    link-tpm) uuid=$2 && lock_state && link_tpm ;;
    *) exec "$stock" "$@" ;;
esac
"""

SCRIPT = (
    _COMMON + firmware_state.FUNCTIONS + migration.FUNCTIONS + halted_guest.FUNCTIONS + _ACTIONS
)
