"""``ocf:kvmha:StorageWatch``: finds the host that cannot reach a disk that another host can."""

from __future__ import annotations

from kvmha.resources.agents import storage_takeover

AGENT = "ocf:kvmha:StorageWatch"
LOST_PREFIX = "kvmha-lost-"  # of the node attribute that is 1 while the host has lost that storage
REPORT = "kvmha-storage"  # the private node attribute in which each host reports

_WATCH = r"""#!/bin/bash
# Reads each shared disk at every monitor, in the background and with direct I/O. Storage that
# this host cannot read is `stalled`. It is `lost` once one of its disks has been silent for
# `timeout` seconds while another host has read it, and the other hosts can take over.
#
# Each host reports through a private node attribute, `TIME,stalled:NAME,lost:NAME,...`, with
# `no-sbd` if it cannot read SBD's disks, and `leaving` if it may be fenced next. A host
# that reads what another cannot renews TIME at each monitor. Only a renewed report counts: a
# host in maintenance runs no monitors, and its last report proves nothing.
#
# Nothing here touches a cluster filesystem: one host that hangs can block that on all hosts.
# Installed by kvmha, which overwrites changes.
export LC_ALL=C
set -o noglob
readonly NOT_RUNNING=7 UNIMPLEMENTED=3
readonly REPORT=@REPORT@ LOST=@LOST_PREFIX@
readonly SILENCE=20 # seconds without a report after which the count begins again
readonly UNEVEN=180 # seconds by which an array may return later to one host than to another
readonly TURN=120 # seconds in which Pacemaker finds out whether a host must be fenced
readonly me=$OCF_RESKEY_CRM_meta_on_node
readonly dir=${KVMHA_RUN:-/run/kvmha}/storage
readonly timeout=${OCF_RESKEY_timeout:-0}

# What is kept between monitors. By storage: its state, since when it fails, since when another
# host reads it meanwhile, when that was last confirmed, when it last stalled on any host and on
# another one, and when and why it last could not be given up.
declare -A state since alone confirmed stalls shared refused reasons
declare -A silent # by disk or filesystem: since when it has given no good answer
declare -A unused # by storage: when it last failed while this host held nothing of it
declare -A reports # by host
previous=0 published='' turn_ends=0 format=1

meta_data() {
    cat << END
<?xml version="1.0"?>
<resource-agent name="StorageWatch" version="1.0">
<version>1.1</version>
<longdesc lang="en">Detects that this host cannot reach storage that another host can. Sets the
node attribute ${LOST}NAME, and requests fencing if the host cannot release the storage.</longdesc>
<shortdesc lang="en">Watches shared disks</shortdesc>
<parameters>
$(parameter disks string "Disks to read: NAME=DEVICE;DEVICE NAME=DEVICE ...")
$(parameter holds string "Mount points and devices that need fencing: NAME=PATH;PATH ...")
$(parameter timeout integer "Seconds until storage is given up; 0 only reports it")
</parameters>
<actions>
<action name="start" timeout="60s"/>
<action name="stop" timeout="60s"/>
<action name="monitor" timeout="60s" interval="5s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
END
}

parameter() {
    echo "<parameter name='$1'><longdesc lang='en'>$3</longdesc>"
    echo "<shortdesc lang='en'>$1</shortdesc><content type='$2'/></parameter>"
}

log() { logger -t StorageWatch -p daemon.warning -- "$*" 2> /dev/null; }

# -- This host -----------------------------------------------------------------------------------

# Sets `answers` of $1 to good, bad or none by the last run of a check, and begins the next run
# unless that one still waits.
probe() { # path, check
    [[ ! ${answers[$1]} ]] || return
    local file=$dir/probes/${1//\//!} pid result
    [[ ! -r $file ]] || read -r pid < "$file"
    [[ ! -r $file.result ]] || read -r result < "$file.result"
    if [[ ! $result && $pid && -d /proc/$pid ]]; then
        answers[$1]=none
        return
    fi
    ((result)) && answers[$1]=bad || answers[$1]=good
    : > "$file.result"
    {
        "$2" "$1"
        echo $(($? > 0)) > "$file.result"
    } < /dev/null &> /dev/null &
    echo $! > "$file"
}

reads() { dd if="$1" of=/dev/null bs=4096 count=1 iflag=direct; }

writes() { # a full filesystem has not shut down
    local answer
    answer=$(mktemp "$1/.kvmha-XXXXXX" 2>&1) && rm -f "$answer"
    [[ $answer != *": Read-only "* && $answer != *"Input/output error" ]]
}

is_nonzero() { # a file that matches the pattern $1
    local - file number
    set +o noglob
    for file in $1; do
        read -r number 2> /dev/null < "$file" && ((number)) && return
    done
    return 1
}

# A filesystem that has shut itself down stays so when its disks return.
has_shut_down() { # storage, device, mount point, type, options
    case $4,$5, in
        ocfs2,ro,* | ext4,ro,* | ext4,*,emergency_ro,* | ext4,*,shutdown,*) return ;;
        gfs2,*) is_nonzero "/sys/fs/gfs2/*:${1#fs-}/withdraw" && return ;;
        xfs,*) probe "$3" stat ;;
        ext4,*) # some kernels, such as 6.12, still list it as writable
            local device
            device=$(realpath -m "$2")
            is_nonzero "/sys/fs/ext4/${device##*/}/errors_count" && probe "$3" writes
            ;;
    esac
    [[ ${answers[$3]} == bad ]]
}

note_silence() { # storage, its disk or filesystem
    [[ $format == 1 && ${state[$1]} == lost ]] && silent_before[$2]=${since[$1]}
    silent[$2]=${silent_before[$2]:-$previous}
    ((${quiet[$1]:-now} < ${silent[$2]})) || quiet[$1]=${silent[$2]}
}

# Sets, for a storage: `quiet` to the beginning of the longest silence among its disks, `hangs` if
# a read waits, and `held` to a path that this host has in use and could not release.
examine() { # storage, disks
    local entry paths device path type options
    for device in ${2//;/ }; do
        probe "$device" reads
        [[ ${answers[$device]} == good ]] || note_silence "$1" "$device"
        [[ ${answers[$device]} != none ]] || hangs[$1]=1
    done
    for entry in $OCF_RESKEY_holds; do
        [[ ${entry%%=*} == "$1" ]] && paths=";${entry#*=};"
    done
    for path in ${paths//;/ }; do
        [[ $path == /dev/* && -b $path ]] && held[$1]=$path
    done
    [[ $paths ]] && while read -r device path type options _; do
        [[ $paths == *";$path;"* ]] || continue
        held[$1]=$path
        has_shut_down "$1" "$device" "$path" "$type" "$options" || continue
        # A single mount whose disks respond can be unmounted.
        [[ ${quiet[$1]} || $type == ocfs2 || $type == gfs2 ]] || unset "held[$1]"
        note_silence "$1" "$path"
    done < /proc/mounts
}

reaches_sbd() { # Pacemaker's unit has SBD's settings in its environment
    local device lead=0
    for device in ${SBD_DEVICE//;/ }; do
        probe "$device" reads
        if [[ ${answers[$device]} == good ]]; then ((++lead)); else ((lead--)); fi
    done
    [[ ! $device ]] || ((lead > 0))
}

# -- The other hosts -----------------------------------------------------------------------------

read_reports() { # sets `reports`, `own_report`, and adds hosts with a new report to `renewed`
    local line host pattern='host="([^"]*)" value="([0-9][^"]*)"'
    local -A before
    for host in "${!reports[@]}"; do before[$host]=${reports[$host]}; done
    reports=() own_report=
    while read -r line; do
        [[ $line =~ $pattern ]] || continue
        host=${BASH_REMATCH[1]}
        [[ $host == "$me" ]] && own_report=${BASH_REMATCH[2]}, && continue
        reports[$host]=${BASH_REMATCH[2]},
        [[ ${before[$host]:-${reports[$host]}} == "${reports[$host]}" ]] || renewed+=" $host"
    done <<< "$(
        unset OCF_RESKEY_CRM_meta_on_node # or Pacemaker 2.1.5 ignores --all
        attrd_updater --name $REPORT --query --all 2> /dev/null
    )"
}

is_reached_by() { # storages, hosts: one of them reaches all
    local host storage
    for host in $2; do
        for storage in $1; do
            [[ ${reports[$host]} == *":$storage,"* ]] && continue 2
        done
        return 0
    done
    return 1
}
"""

_ACTIONS = r"""
# -- Decisions -----------------------------------------------------------------------------------

reached() {
    [[ ${shared[$1]} != "$now" ]] || is_witness=1
    [[ ${state[$1]} ]] || return
    [[ ${state[$1]} != lost ]] || attrd_updater --name "$LOST$1" --delete || return
    log "$1 responds again after $((now - ${since[$1]})) s"
    unset "state[$1]" "refused[$1]" "reasons[$1]" "unused[$1]"
}

not_reached() {
    # Slow disks may never all have answered at the same monitor.
    [[ ${state[$1]} == lost ]] && ((now - ${quiet[$1]} < timeout)) && reached "$1"
    if [[ ! ${state[$1]} ]]; then
        log "$1 fails or does not respond"
        state[$1]=stalled since[$1]=$previous alone[$1]=$previous confirmed[$1]=$previous
    fi
    if [[ ! ${held[$1]} ]]; then
        unused[$1]=$now
    elif [[ ${unused[$1]} ]] && ((now - ${unused[$1]} < SILENCE)); then
        return # it has just been mounted or activated: the read that failed may be older
    fi
    if [[ ${state[$1]} == lost ]]; then
        [[ ${held[$1]} ]] && may_give_up "$1" && request_fencing "$1"
    else
        stalls[$1]=$now
        ((timeout)) && is_overdue "$1" && may_give_up "$1" || return
        log "giving up $1: only other hosts have reached it for $((now - ${alone[$1]})) s"
        state[$1]=lost
        write_unreachable # VirtualDomain reads it when Pacemaker reacts
        [[ ! ${held[$1]} ]] || request_fencing "$1"
    fi
    attrd_updater --name "$LOST$1" --update 1
}

# If another host has stalled too, the cause is probably the array, and this host's turn will come.
was_shared() { [[ ${shared[$1]} ]] && ((${shared[$1]} >= ${quiet[$1]} - SILENCE)); }

is_overdue() {
    local limit=$timeout
    ((format == 1 && ${alone[$1]} > ${since[$1]})) && shared[$1]=$now
    if ! is_reached_by "$1" "${!reports[*]}" || ((now - ${confirmed[$1]} > SILENCE)); then
        alone[$1]=$now confirmed[$1]=$now
        return 1
    fi
    is_reached_by "$1" "$renewed" || return
    confirmed[$1]=$now
    was_shared "$1" && ((limit += UNEVEN))
    ((now - ${alone[$1]} >= limit && now - ${quiet[$1]} >= limit))
}

may_give_up() {
    local obstacle risks_fencing
    find_obstacle "$1"
    if [[ $obstacle ]]; then
        [[ ${reasons[$1]} == "$obstacle" ]] || log "waiting for $1: $obstacle"
        refused[$1]=$now reasons[$1]=$obstacle
        return 1
    fi
    # The storage may have just returned to the host that was missing for a takeover.
    was_shared "$1" && ((now - ${refused[$1]:-0} < timeout)) && return 1
    [[ ! $risks_fencing ]] || take_turn
}

# The request is never withdrawn: SBD on a host without disks resets it only while Pacemaker calls
# the host unclean, and the other hosts rely on that. Pacemaker erases it when the host has left.
request_fencing() {
    log "requesting fencing: ${held[$1]} cannot be released without $1"
    attrd_updater --name terminate --update true
}

write_unreachable() {
    local storage text=
    for storage in "${!state[@]}"; do
        text+="${state[$storage]} $storage $((now - ${since[$storage]}))"$'\n'
    done
    [[ $text || -s $dir/unreachable ]] || return 0
    printf %s "$text" > "$dir/unreachable.new" && mv -f "$dir/unreachable"{.new,}
}

write_stalls() {
    local storage text=
    for storage in "${!stalls[@]}"; do text+="$storage ${stalls[$storage]}"$'\n'; done
    [[ $text ]] && [[ " ${stalls[*]} " == *" $now "* ]] || return 0
    printf %s "$text" > "$dir/stalls.new" && mv -f "$dir/stalls"{.new,}
}

publish() {
    local storage report=
    for storage in "${!state[@]}"; do report+=",${state[$storage]}:$storage"; done
    reaches_sbd || report+=,no-sbd
    ((wants_turn || now < turn_ends)) && report+=,leaving
    [[ $is_witness || $published != "sent$report" ]] || return 0
    attrd_updater --name $REPORT --private --update "$now$report" && published="sent$report"
}

# -- Actions -------------------------------------------------------------------------------------

monitor() {
    [[ -e $dir/state ]] || return $NOT_RUNNING
    source "$dir/state"
    local entry storage now is_witness renewed own_report wants_turn=0
    local -A answers quiet hangs held silent_before
    read -r now _ < /proc/uptime
    now=${now%.*}
    ((now - previous >= 3)) || return 0 # the reads have had no time yet
    for entry in "${!silent[@]}"; do silent_before[$entry]=${silent[$entry]}; done
    silent=()
    read_reports
    for entry in $OCF_RESKEY_disks; do examine "${entry%%=*}" "${entry#*=}"; done
    for entry in $OCF_RESKEY_disks; do
        storage=${entry%%=*}
        [[ ${reports[*]} != *"stalled:$storage,"* ]] || shared[$storage]=$now stalls[$storage]=$now
        if [[ ${quiet[$storage]} ]]; then not_reached "$storage"; else reached "$storage"; fi
    done
    for storage in "${!state[@]}"; do
        [[ " $OCF_RESKEY_disks" == *" $storage="* ]] || reached "$storage" # no longer watched
    done
    write_unreachable
    write_stalls
    publish
    previous=$now format=2 # format 1 has neither `shared` nor `silent`
    declare -p state since alone confirmed stalls shared refused reasons silent unused reports \
        previous published turn_ends format > "$dir/state"
    return 0
}

start() {
    mkdir -p "$dir/probes" && : >> "$dir/state"
}

stop() {
    local storage
    [[ -e $dir/state ]] || return 0
    source "$dir/state"
    for storage in "${!state[@]}"; do attrd_updater --name "$LOST$storage" --delete; done
    attrd_updater --name $REPORT --private --delete
    rm -rf "$dir"
    return 0
}

case $1 in
    meta-data) meta_data ;;
    start | stop | monitor) "$1" ;;
    validate-all) ;;
    *) exit $UNIMPLEMENTED ;;
esac
"""

SCRIPT = (
    _WATCH.replace("@LOST_PREFIX@", LOST_PREFIX).replace("@REPORT@", REPORT)
    + storage_takeover.FUNCTIONS
    + _ACTIONS
)
