"""``ocf:kvmha:VirtualDomain``: the distribution's agent, checked against QEMU's process."""

from __future__ import annotations

from kvmha.pacemaker.agents import firmware_state, halted_guest, migration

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
readonly limit=$((${OCF_RESKEY_CRM_meta_timeout:-90000} / 1000))
grace=${OCF_RESKEY_shutdown_timeout:-$((limit > 120 ? limit - 60 : limit / 2))}
((grace <= limit - 15)) || grace=$((limit - 15))
readonly starting=$run/vms/$name.starting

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

# All that the stock agent reads from the XML to stop or monitor a VM is in this local file.
use_local_config() {
    case ${OCF_RESKEY_save_config_on_stop,,}${OCF_RESKEY_sync_config_on_stop,,} in
        *1* | *true* | *yes* | *on*) return ;;
    esac
    local config=$run/vms/$name.xml
    [[ -s $config ]] || {
        mkdir -p "$run/vms" &&
            printf '<name>%s</name>\n<emulator>qemu-kvm</emulator>\n' "$name" > "$config"
    } && export OCF_RESKEY_config=$config
}

# -- QEMU's process ------------------------------------------------------------------------------

# Adds the processes of the VM to `pids`; fails if none lives. A process that is blocked on a disk
# while it exits has no command line, and is found through libvirt's pid file.
find_qemu() {
    local pid recorded words word file=/run/libvirt/qemu/$name.pid
    [[ ! -r $file ]] || read -r recorded < "$file"
    for pid in $(pgrep '^(qemu|kvm$)'); do
        words=()
        mapfile -d '' words 2> /dev/null < "/proc/$pid/cmdline"
        [[ ${#words[@]} == 0 && $pid == "$recorded" ]] && pids[pid]=$pid
        for word in "${words[@]}"; do
            [[ $word, == "guest=$name,"* ]] && pids[pid]=$pid
        done
    done
    qemu_lives
}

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

# Sets `reason` from the stock agent's output in the file $1: the words of libvirt, QEMU or the
# guest check, or else its own. Pacemaker keeps 128 characters, and the cause is often at the end.
find_reason() {
    reason=$(sed -nE 's/^ocf-exit-reason:Monitor command .* with output:/error: guest check:/
        s/^(.* )?[^ ]*(qemu-system-[^ ]*|kvm): (-[a-z]+ (\{.*\}|[^ ]*): )?/error: /
        /^error: warning: /d; s/^error: (internal error: )?//p' "$1" | tail -n 1)
    : "${reason:=$(sed -n 's/^ocf-exit-reason://p' "$1" | head -n 1)}"
    reason=${reason//[^[:print:]]/?}
    ((${#reason} <= 128)) || reason="${reason::45}...${reason: -80}"
}

# Ends before Pacemaker's timeout, which would hide the reason. No error is a hard one: a missing
# XML file may return.
start() {
    local status reason errors=$run/vms/$name.start
    mkdir -p "$run/vms" && : > "$starting"
    prepare_state "$shared_xml" || fail "cannot prepare the UEFI or TPM state of $name in $folder"
    # The variable is for the guest check.
    KVMHA_STARTING=$starting within $((limit - SECONDS - 3)) "$stock" start 2> "$errors"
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
    local status began reason errors=$run/vms/$name.monitor
    [[ -d $run/vms ]] || mkdir -p "$run/vms"
    now
    began=$now
    while within $((began + limit - 5 - now)) "$stock" monitor 2> "$errors"; status=$?; do
        ((status)) || return 0
        [[ $(< "$errors") != *"Monitor command"* ]] || break # the guest check has its own patience
        find_qemu || break
        sleep 1
        now
        ((now - began < (limit < 45 ? limit / 3 : 15))) || break
    done
    cat "$errors" >&2
    find_reason "$errors"
    [[ $reason != 'guest check:'* ]] || echo "ocf-exit-reason:$reason" >&2
    return $status
}

monitor() {
    ! has_unsaved_state || keep_in_background -n
    flush_in_background
    ! tend_guest || return 0
    use_local_config
    ask_until_sure
    local status=$?
    ((status)) || return 0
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

pids=()
case $1 in
    meta-data) meta_data ;;
    start) close_migration; forget_target; start ;;
    stop) close_migration; unpin "$here"; stop ;;
    monitor)
        ((OCF_RESKEY_CRM_meta_interval)) || close_migration
        [[ -e $migrating ]] || monitor ;; # a new DC may have queued it behind a migration
    migrate_to) migrate_to ;;
    migrate_from) migrate_from && resume_on_arrival ;;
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
