"""``ocf:kvmha:StorageWatch``: finds the host that cannot reach a disk that another host can."""

from __future__ import annotations

AGENT = "ocf:kvmha:StorageWatch"
LOST_PREFIX = "kvmha-lost-"  # of the node attribute that is 1 while the host has lost that storage
REPORT = "kvmha-storage"  # the private node attribute in which each host reports

SCRIPT = r"""#!/bin/bash
# Reads each shared disk at every monitor, in the background and with direct I/O. Storage that
# this host cannot read is `stalled`. It is `lost` once another host has read it for `timeout`
# seconds meanwhile. If no host can read it, it stays `stalled`, and nothing is done.
#
# Each host reports through a private node attribute, `TIME,stalled:NAME,lost:NAME,...`. A host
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
readonly dir=${KVMHA_RUN:-/run/kvmha}/storage
readonly timeout=${OCF_RESKEY_timeout:-0}

# What is kept between monitors. By storage: its state, since when it fails, since when another
# host reads it meanwhile, when that was last confirmed, and when it last stalled on any host.
declare -A state since alone confirmed stalls
declare -A reports # by host
previous=0 published=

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

# Sets `failing` of a device by the last read, and begins the next unless that one still waits.
probe() {
    local file=$dir/probes/${1//\//!} pid result
    [[ ! -r $file ]] || read -r pid < "$file"
    [[ ! -r $file.result ]] || read -r result < "$file.result"
    if [[ ! $result && $pid && -d /proc/$pid ]]; then
        failing[$1]=1
        return
    fi
    failing[$1]=${result:-0}
    : > "$file.result"
    {
        dd if="$1" of=/dev/null bs=4096 count=1 iflag=direct
        echo $(($? > 0)) > "$file.result"
    } < /dev/null &> /dev/null &
    echo $! > "$file"
}

# Sets `held` to what this host has in use of a storage and cannot release without its disks, and
# `dead` if that is a filesystem that has shut itself down, which does not end when they return.
find_held() {
    local entry paths path type options table withdrawn
    held= dead=
    for entry in $OCF_RESKEY_holds; do
        [[ ${entry%%=*} == "$1" ]] && paths=";${entry#*=};"
    done
    for path in ${paths//;/ }; do
        [[ $path == /dev/* && -b $path ]] && held=$path
    done
    [[ $paths ]] && while read -r _ path type options _; do
        [[ $paths == *";$path;"* ]] || continue
        held=$path
        [[ $type == ocfs2 && $options == ro,* ]] && dead=1
        [[ $type == gfs2 ]] || continue
        set +o noglob
        for table in /sys/fs/gfs2/*:"${1#fs-}"/withdraw; do
            read -r withdrawn 2> /dev/null < "$table" && ((withdrawn)) && dead=1
        done
        set -o noglob
    done < /proc/mounts
}

is_reached() { # NAME=DEVICES
    local device devices=${1#*=} status=0
    for device in ${devices//;/ }; do
        [[ ${failing[$device]} ]] || probe "$device"
        ((${failing[$device]})) && status=1
    done
    find_held "${1%%=*}"
    [[ ! $dead ]] && return $status
}

# -- The other hosts -----------------------------------------------------------------------------

read_reports() { # sets `reports`, and `renewed` to the hosts whose report has changed
    local line host pattern='host="([^"]*)" value="([0-9][^"]*)"'
    local -A before
    for host in "${!reports[@]}"; do before[$host]=${reports[$host]}; done
    reports=() renewed=
    while read -r line; do
        [[ $line =~ $pattern && ${BASH_REMATCH[1]} != "$OCF_RESKEY_CRM_meta_on_node" ]] || continue
        host=${BASH_REMATCH[1]}
        reports[$host]=${BASH_REMATCH[2]},
        [[ ${before[$host]:-${reports[$host]}} == "${reports[$host]}" ]] || renewed+=" $host"
    done <<< "$(
        unset OCF_RESKEY_CRM_meta_on_node # or Pacemaker 2.1.5 ignores --all
        attrd_updater --name $REPORT --query --all 2> /dev/null
    )"
}

is_reached_by() { # storage, hosts
    local host
    for host in "${@:2}"; do
        [[ ${reports[$host]} != *":$1,"* ]] && return
    done
    return 1
}

# -- Decisions -----------------------------------------------------------------------------------

reached() {
    if [[ ${reports[*]} == *"stalled:$1,"* ]]; then
        stalls[$1]=$now
        is_witness=1
    fi
    [[ ${state[$1]} ]] || return
    [[ ${state[$1]} != lost ]] || attrd_updater --name "$LOST$1" --delete || return
    log "$1 responds again after $((now - ${since[$1]})) s"
    unset "state[$1]"
}

not_reached() {
    if [[ ! ${state[$1]} ]]; then
        log "$1 fails or does not respond"
        state[$1]=stalled since[$1]=$previous alone[$1]=$previous confirmed[$1]=$previous
    fi
    ((timeout)) || return
    if [[ ${state[$1]} == lost ]]; then
        give_up "$1"
        return
    fi
    stalls[$1]=$now
    if ! is_reached_by "$1" "${!reports[@]}" || ((now - ${confirmed[$1]} > SILENCE)); then
        alone[$1]=$now confirmed[$1]=$now
    elif is_reached_by "$1" $renewed; then
        confirmed[$1]=$now
        ((now - ${alone[$1]} >= timeout)) || return
        log "giving up $1: only other hosts have reached it for $((now - ${alone[$1]})) s"
        state[$1]=lost
        write_unreachable # VirtualDomain reads it when Pacemaker reacts
        give_up "$1"
    fi
}

# The request for fencing is never withdrawn: SBD on a host without disks resets it only while
# Pacemaker calls the host unclean, and the other hosts rely on that.
give_up() {
    if [[ $held ]] && is_reached_by "$1" "${!reports[@]}"; then
        log "requesting fencing: $held cannot be released without $1"
        attrd_updater --name terminate --update true
    fi
    attrd_updater --name "$LOST$1" --update 1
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
    [[ $is_witness || $published != "sent$report" ]] || return 0
    attrd_updater --name $REPORT --private --update "$now$report" && published="sent$report"
}

# -- Actions -------------------------------------------------------------------------------------

monitor() {
    [[ -e $dir/state ]] || return $NOT_RUNNING
    source "$dir/state"
    local entry storage now is_witness=
    local -A failing
    read -r now _ < /proc/uptime
    now=${now%.*}
    ((now - previous >= 3)) || return 0 # the reads have had no time yet
    ((timeout)) && read_reports
    for entry in $OCF_RESKEY_disks; do
        if is_reached "$entry"; then reached "${entry%%=*}"; else not_reached "${entry%%=*}"; fi
    done
    for storage in "${!state[@]}"; do
        [[ " $OCF_RESKEY_disks" == *" $storage="* ]] || reached "$storage" # no longer watched
    done
    write_unreachable
    write_stalls
    publish
    previous=$now
    declare -p state since alone confirmed stalls reports previous published > "$dir/state"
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
""".replace("@LOST_PREFIX@", LOST_PREFIX).replace("@REPORT@", REPORT)
