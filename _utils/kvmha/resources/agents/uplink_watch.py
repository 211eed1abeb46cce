"""``ocf:kvmha:UplinkWatch``: finds the host that lacks an uplink which another host has.

See docs/adr/0068-vms-follow-the-uplink.md.
"""

from __future__ import annotations

from kvmha.resources.agents import uplink_devices

AGENT = "ocf:kvmha:UplinkWatch"
LOST_PREFIX = "kvmha-no-uplink-"  # of the private node attribute of a host that VMs should leave
LINKED_PREFIX = "kvmha-has-uplink-"  # of the public one that all other hosts have meanwhile
REPORT = "kvmha-uplinks"  # the private node attribute in which each host reports

_WATCH = r"""#!/bin/bash
# Watches groups of networks; a group is all networks of some VM. On each host, a group is:
#   up     it has had all its links for `timeout` seconds; until then it is `fresh`
#   down   it lacks one; `due` once that has lasted `timeout` seconds and another host is `up`
#   lost   its verdict is set; all hosts without one get the attribute that draws the VMs
#   back   it is still set, but the links have returned; `ready` after `timeout` seconds
# Hosts that are `due` or `ready` wait for those that soon will be, and Pacemaker writes all
# attributes together. Otherwise VMs would move between two hosts that are equally well off.
#
# Each host reports through a private node attribute: `TIME,STATE:GROUP,card=NETWORK,...`, and for
# people `down=NETWORK` and `member=BOND=DEVICE`. It renews TIME while another host needs a witness:
# a host in maintenance runs no monitors, and its last report proves nothing.
# Installed by kvmha, which overwrites changes.
export LC_ALL=C
set -o noglob -o pipefail
readonly NOT_RUNNING=7 UNIMPLEMENTED=3 TIMED_OUT=124
readonly REPORT=@REPORT@ LOST=@LOST_PREFIX@ LINKED=@LINKED_PREFIX@
# In seconds:
readonly SILENCE=20 # for which a report proves something
readonly UNEVEN=180 # by which a switch may return later to one host than to another
readonly TOGETHER=15 # for which Pacemaker collects changes of an attribute
readonly RETRY=60 # between two runs of the scheduler
readonly MOMENT=10 CALM=60 # until a fault is reported, and until its end is
readonly me=$OCF_RESKEY_CRM_meta_on_node
readonly dir=$KVMHA_ROOT/run/kvmha/uplinks
readonly timeout=${OCF_RESKEY_timeout:-0}

# Kept between monitors. By group: its state, when its links last came or went, when all hosts last
# lacked them, whether Pacemaker has the verdict, and whether no host has a verdict or draws VMs.
declare -A state since shared marked quiet
declare -A reports heard # by host: its report, and when that last changed
declare -A had below bond_of # by device
declare -A began seen # by fault
answer='' previous=0 next_try=0

meta_data() {
    echo "<?xml version='1.0'?>
<resource-agent name='UplinkWatch' version='1.0'>
<version>1.1</version>
<longdesc lang='en'>Detects that this host lacks an uplink that another host has, and sets the
node attribute ${LINKED}NAME on the other hosts.</longdesc>
<shortdesc lang='en'>Watches the uplinks of VMs</shortdesc>
<parameters>
<parameter name='networks'><shortdesc lang='en'>networks</shortdesc><content type='string'/>
<longdesc lang='en'>Groups: NAME=DEVICE;network:NETWORK NAME=DEVICE ...</longdesc></parameter>
<parameter name='timeout'><shortdesc lang='en'>timeout</shortdesc><content type='integer'/>
<longdesc lang='en'>Seconds until VMs are handed over; 0 only reports</longdesc></parameter>
</parameters>
<actions>
<action name='start' timeout='120s'/>
<action name='stop' timeout='120s'/>
<action name='monitor' timeout='120s' interval='5s'/>
<action name='meta-data' timeout='5s'/>
</actions>
</resource-agent>"
}

log() { logger -t UplinkWatch -p daemon.warning -- "$*" 2> /dev/null; }

# Many calls that hang must not add up to the action's timeout.
attribute() { ((SECONDS < 90)) && timeout 10 attrd_updater --name "$@" 2> /dev/null; }
"""

_ACTIONS = r"""
# -- The other hosts -----------------------------------------------------------------------------

query() (
    unset OCF_RESKEY_CRM_meta_on_node # or Pacemaker 2.1.5 ignores --all
    attribute "$1" --query --all
)

hosts_with() { # an attribute, which need not exist
    query "$1" | sed -n 's/.*host="\([^"]*\)" value="1".*/ \1 /p'
    ((PIPESTATUS[0] != TIMED_OUT))
}

members() { ((SECONDS < 90)) && timeout 10 crm_node --partition 2> /dev/null; }

read_reports() { # sets `reports`, `heard` and `own_report`
    local text line host pattern='host="([^"]+)" value="([0-9][^"]*)"'
    local -A before
    for host in "${!reports[@]}"; do before[$host]=${reports[$host]}; done
    reports=()
    text=$(query $REPORT) || return
    local IFS=$'\n'
    for line in $text; do
        [[ $line =~ $pattern ]] || continue
        host=${BASH_REMATCH[1]}
        [[ $host == "$me" ]] && own_report=${BASH_REMATCH[2]} && continue
        reports[$host]=${BASH_REMATCH[2]},
        [[ ${before[$host]:-${reports[$host]}} == "${reports[$host]}" ]] || heard[$host]=$now
    done
    [[ $text != "$answer" ]] || return
    echo "$text" > "$dir/reports.new" && mv -f "$dir/reports"{.new,} && answer=$text
}

another_is() { [[ ${reports[*]} =~ ,($1):"$2", ]]; } # states, group

has_witness() {
    local host
    for host in "${!heard[@]}"; do
        [[ ${reports[$host]} == *",up:$1,"* ]] && ((now - ${heard[$host]} <= SILENCE)) && return
    done
    return 1
}

# Sets `harm` if Pacemaker would stop a VM or push one aside to make room for those that leave.
find_harm() { # groups
    local hosts host group pairs script='' leaving=' ' count=0 actions line
    local move=' (Move|Migrate) vm-[^ ]+ \( ([^ ]+) -> ([^ ]+) \)'
    hosts=$(members) || harm='crm_node has failed'
    for group; do script+="s|name=\"$LINKED$group\"|name=\"$REPORT\"|;"; done # as if deleted
    for host in $hosts; do
        pairs=''
        for group; do
            if [[ $host == "$me" || ${reports[$host]} =~ ,(due|lost|back|ready):"$group", ]]; then
                leaving+="$host "
            else
                pairs+="<nvpair id='$REPORT-$((++count))' name='$LINKED$group' value='1'/>"
            fi
        done
        [[ $pairs ]] || continue
        pairs="<instance_attributes id='$REPORT-$((++count))'>$pairs</instance_attributes>"
        script+="/<node .*uname=\"$host\"/ { s|/>|></node>|; s|>|>$pairs| };"
    done
    actions=$(timeout 40 cibadmin --query | sed "$script" |
        timeout 40 crm_simulate --xml-pipe --run | tr -s ' ') || harm='crm_simulate has failed'
    local IFS=$'\n'
    for line in $actions; do
        if [[ $line =~ $move && $leaving != *" ${BASH_REMATCH[2]} "* ]]; then
            [[ ${BASH_REMATCH[1]} == Move || $leaving == *" ${BASH_REMATCH[3]} "* ]] || continue
        else
            [[ $line == *' Stop vm-'* && $line != *\)*blocked* ]] || continue
        fi
        harm="Pacemaker would also do this:${line#*\*}"
    done
} 2> /dev/null

# -- Decisions -----------------------------------------------------------------------------------

linked() {
    case ${state[$1]} in
        '' | down | due) state[$1]=fresh since[$1]=$now ;;
        lost) state[$1]=back since[$1]=$now ;;
    esac
    # After a standby for the repair, the VMs are about to be brought back.
    [[ $was_away ]] && state[$1]=fresh
    local age=$((now - ${since[$1]}))
    if ((age < timeout)); then
        return
    elif [[ ${marked[$1]} ]] && ((age < 3 * timeout)) && another_is back "$1"; then
        state[$1]=ready
    else
        state[$1]=up
    fi
}

not_linked() { # adds the group to `overdue` if its VMs should leave now
    case ${state[$1]} in
        lost | back | ready) ((timeout)) && state[$1]=lost && return ;;
        down | due) ;;
        *) since[$1]=$now shared[$1]='' ;;
    esac
    state[$1]=down
    ! another_is 'up|fresh' "$1" && another_is 'down|due' "$1" && shared[$1]=$now
    local age=$((now - ${since[$1]}))
    [[ ! ${shared[$1]} ]] || age=$((now - ${shared[$1]} - UNEVEN))
    ((timeout && age >= timeout)) && has_witness "$1" || return
    state[$1]=due
    ((age < 3 * timeout)) && another_is 'down|fresh' "$1" || overdue+=("$1")
}

hand_over() { # groups
    local group harm
    (($# && now >= next_try)) || return
    find_harm "$@"
    if [[ $harm ]]; then
        log "the VMs on $* stay without an uplink: $harm"
        next_try=$((now + RETRY))
    else
        for group; do state[$group]=lost; done
    fi
}

mark() { # brings the verdict on a group in line with its state
    if [[ ${state[$1]} =~ lost|back|ready ]]; then
        # Pacemaker forgets all attributes of a host that leaves the cluster.
        [[ ${marked[$1]} == yes && $own_report ]] && return
        marked[$1]=perhaps
        attribute "$LOST$1" --private --update 1 && marked[$1]=yes &&
            log "handing over the VMs on $1: only other hosts have the uplink"
    elif [[ ${marked[$1]} ]]; then
        attribute "$LOST$1" --private --delete && unset "marked[$1]" &&
            log "taking VMs on $1 again"
    fi
}

# Gives the attribute to all hosts without a verdict, or to none if there is no verdict. Each host
# does so for all: one in maintenance runs no monitor, and one may die halfway.
draw() { # group
    local drawing lost host hosts desired
    # In this order, a change that another host is making is never undone.
    drawing=$(hosts_with "$LINKED$1") && lost=$(hosts_with "$LOST$1") || return
    [[ $drawing$lost ]] || { quiet[$1]=1 && return; }
    [[ ! $lost ]] || hosts=$(members) || return
    for host in $hosts; do [[ $lost == *" $host "* ]] || desired+=" $host "; done
    for host in $desired $drawing; do
        if [[ $desired != *" $host "* ]]; then
            attribute "$LINKED$1" --node "$host" --delete --delay $TOGETHER
        elif [[ $drawing != *" $host "* ]]; then
            # With --update, Pacemaker 2.1.5 ignores the delay.
            attribute "$LINKED$1" --node "$host" --update-both 1 --delay $TOGETHER
        fi
    done
}

# -- Actions -------------------------------------------------------------------------------------

monitor() {
    [[ -e $dir/started ]] || return $NOT_RUNNING
    local entry group network decide now own_report report was_away is_witness overdue=()
    local -A lacks
    if [[ $OCF_RESKEY_CRM_meta_interval == 0 ]]; then
        # A probe. If Pacemaker was restarted in maintenance, this host has VMs and no attributes.
        for entry in $OCF_RESKEY_networks; do draw "${entry%%=*}"; done
        return 0
    fi
    source "$dir/state"
    read -r now _ < "$KVMHA_ROOT/proc/uptime"
    now=${now%.*}
    ((now - previous <= 2 * CALM)) || was_away=1
    read_reports
    read_switch
    for entry in $OCF_RESKEY_networks; do
        group=${entry%%=*} entry=${entry#*=} decide=linked
        [[ ! $was_away ]] || since[$group]=$now shared[$group]=''
        for network in ${entry//;/ }; do
            examine "$network"
            [[ ${lacks[$network]} == no ]] || decide=not_linked
        done
        $decide "$group"
        [[ ${state[$group]} == up ]] && another_is 'down|due' "$group" && is_witness=1
    done
    hand_over "${overdue[@]}"
    for group in "${!state[@]}"; do
        [[ " $OCF_RESKEY_networks" == *" $group="* ]] || state[$group]=''
        mark "$group"
        [[ $own_report && ! $was_away && ! ${marked[$group]} ]] || quiet[$group]=''
        [[ ${quiet[$group]} ]] || draw "$group"
        another_is 'down|due|lost|back|ready' "$group" && quiet[$group]=''
    done
    for entry in $OCF_RESKEY_networks; do report+=",${state[${entry%%=*}]}:${entry%%=*}"; done
    report_faults
    if [[ $is_witness || ,${own_report#*,} != "$report" ]]; then
        attribute $REPORT --private --update "$now$report"
    fi
    previous=$now
    declare -p state since shared marked quiet reports heard had below bond_of began seen \
        answer previous next_try > "$dir/state"
    return 0
}

start() { mkdir -p "$dir" && echo 'had=()' >> "$dir/state" && : > "$dir/started"; }

# The verdicts stay: a restart for a new parameter must not draw VMs to a host without the link.
stop() {
    rm -f "$dir/started"
    attribute $REPORT --private --delete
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
    _WATCH.replace("@LOST_PREFIX@", LOST_PREFIX)
    .replace("@LINKED_PREFIX@", LINKED_PREFIX)
    .replace("@REPORT@", REPORT)
    + uplink_devices.FUNCTIONS
    + _ACTIONS
)
