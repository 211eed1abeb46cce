"""``ocf:kvmha:Retry``: lifts the bans that failures leave, so that Pacemaker tries again.

See docs/adr/0066-no-failure-is-final.md.
"""

from __future__ import annotations

AGENT = "ocf:kvmha:Retry"

_HELPERS = ("fs-", "lv-", "vg-", "fencing-", "up-", "vip-")
_IS_OURS = " or ".join(
    [
        "@provider='kvmha'",
        *(f"@id='{name}'" for name in ("dlm", "lvmlockd", "clvmd")),
        *(f"starts-with(@id, '{prefix}')" for prefix in ("vm-", *_HELPERS)),
    ]
)
# XPath of kvmha's resources, except those for which somebody has chosen how long a failure lasts.
RETRIED = (
    f"/cib/configuration/resources//primitive[{_IS_OURS}]"
    "[not((ancestor-or-self::* | /cib/configuration/rsc_defaults)"
    "/meta_attributes/nvpair[@name='failure-timeout'])]"
    "[not(operations/op[@on-fail='stop' or @on-fail='standby'])]"
)

SCRIPT = f"""#!/bin/bash
# Clears the failures that Pacemaker has recovered from, unless that would disturb a running VM
# of the same or a higher priority.
# Installed by kvmha, which overwrites changes.
export LC_ALL=C
readonly retried="{RETRIED}"
readonly helpers='{"|".join(_HELPERS)}' # these may move: the VMs on them show the harm
"""
SCRIPT += r"""readonly pause=${OCF_RESKEY_pause:-60} memory=${OCF_RESKEY_memory:-3600}
readonly run=${KVMHA_RUN:-/run/kvmha}/retry here=$OCF_RESKEY_CRM_meta_on_node

readonly members="/cib/status/node_state[@join='member']" histories='lrm/*/lrm_resource'
readonly values='transient_attributes/*/nvpair'
readonly failure="*[contains(@id, '_last_failure_0')][@rc-code != 0]"
readonly last="*[@id = concat(../@id, '_last_0')]"
readonly ended="@operation='stop' and @rc-code = 0"
readonly absent="@operation='monitor' and (@rc-code = 2 or @rc-code = 5 or @rc-code = 7)"
readonly stopped="${last}[$ended or $absent][not(../*/@call-id > @call-id)]"
readonly slow="$members/${histories}[${failure}[@exec-time > 30000]][@id = /cib/*/resources/*/@id]"

meta_data() {
    cat << END
<?xml version="1.0"?>
<resource-agent name="Retry" version="1.0">
<version>1.1</version>
<longdesc lang="en">Has Pacemaker try kvmha's resources again where they have failed.</longdesc>
<shortdesc lang="en">Retries failed resources</shortdesc>
<parameters>
<parameter name="pause"><longdesc lang="en">Seconds between two rounds of starts.</longdesc>
<shortdesc lang="en">Pause</shortdesc><content type="integer" default="60"/></parameter>
<parameter name="memory"><longdesc lang="en">Seconds that a resource must run until its failures
on that host no longer count. Also the least time between two starts that push other VMs aside.
</longdesc>
<shortdesc lang="en">Memory</shortdesc><content type="integer" default="3600"/></parameter>
</parameters>
<actions>
<action name="start" timeout="60s"/>
<action name="stop" timeout="60s"/>
<action name="monitor" timeout="60s" interval="15s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>
END
}

log() { logger -t Retry -p daemon.notice -- "$*"; }

limited() { timeout --signal=KILL 60 "$@"; }

query() { limited cibadmin --query --no-children --xpath "$1" 2> /dev/null; }

cib_has() { query "$1" > /dev/null; }

list() { query "$2" | sed -n "s/.* $1=\"\([^\"]*\)\".*/\1/p"; } # an attribute of each match

history_on() { echo "${members}[@uname='$1']/${histories}[@id='$resource']"; }

# Prints the resources with failures, on the first of the hosts that run this agent. A migration
# is left in peace: Pacemaker would plan again, and starts nothing before its end anyway.
failed_resources() { # a condition for their fail counts
    local own="${histories}[@type='Retry']/*[@interval > 0][@call-id > ../$last/@call-id]"
    local is_first="${members}[@uname='$here'][not(@id > ${members}[$own]/@id)]"
    local migrates="$members/$histories/*[@migrate_target][@op-status = -1]"
    local hosts="/cib[$is_first][not($migrates)]/status/node_state[@join='member']"
    local counts="$hosts/${values}[starts-with(@name, 'fail-count-')]$1"
    query "$hosts/${histories}[$failure][$stopped] | $counts" |
        sed -nE 's/.*(<lrm_resource.* id="| name="fail-count-)([^"#]*).*/\2/p' | sort -u
}

# Sets `last_actions` by resource. Slow failures share theirs, under /slow, and so their pause: the
# cluster must come to rest.
read_last_actions() {
    local key line id
    while read -r key line; do
        id=${line#* id=\"} id=${id%%_last_0\"*}
        [[ $line != *' op-status="-1"'* ]] || key=pending
        [[ $slow_ones != *" $id "* ]] || id=/slow
        last_actions[$id]+=$key,
    done < <(
        query "$members/$histories/$last" | sed -nE 's/.* transition-key="([^"]+)".*/\1 &/p' | sort
    )
}

# Sets `rest` to the seconds since the last action; fails during one.
measure_rest() {
    local actions=${last_actions[${is_slow:-$resource}]} since before
    [[ $actions && $actions != *pending* ]] || return
    [[ ! -e $run/$resource.rest ]] || read -r since before < "$run/$resource.rest"
    if [[ $actions != "$before" ]]; then
        since=$now
        echo "$since $actions" > "$run/$resource.rest"
    fi
    rest=$((now - since))
}

# Prints the hosts whose failures may go, the oldest first. Pacemaker must have stopped the resource
# since, or a probe has found that it cannot run there.
due_hosts() {
    local own="${histories}[@id='$resource']" node
    local count="${values}[starts-with(@name, 'fail-count-$resource#')]"
    local is_due="($count or $own/$failure) and $own/$stopped"
    local restarted="${last}[@rc-code = 0][not(@call-id <= ../$failure/@call-id)]"
    ((rest < memory)) || is_due+=" or $count and $own/$restarted"
    for node in $(list uname "${members}[$is_due]"); do
        echo "$(list last-rc-change "$(history_on "$node")/$failure") $node"
    done | sort -n | cut -d' ' -f2
}

plan_without() { # the failures on the host $1
    local name=${resource//./\\.}
    printf '%s\n' "$cib" | sed "/<node_state .*uname=\"$1\"/,/<\/node_state>/ {
        / name=\"fail-count-$name#/d; / id=\"${name}_last_/ { / rc-code=\"0\"/!d } }" |
        limited crm_simulate --xml-pipe --run 2> /dev/null | tr -s ' '
}

harm_in() { printf '%s\n' "$1" | grep -oE "\* ($verbs) [^ ]+" | grep -vE " ($helpers)"; }

priority_of() { # as XPath; INFINITY is not a number there, and so is neither higher nor lower
    local value="meta_attributes/nvpair[@name='priority']/@value"
    local own="/cib/*/resources//primitive[@id='$1']/ancestor-or-self::*/$value"
    echo "sum(($own | /cib/*/rsc_defaults[not($own)]/$value)[last()])"
}

# A VM that is down may push less important VMs aside. It may be broken, so it does that seldom.
claim_precedence() { # over the VMs in `harm`
    local stamp=$run/$resource.pushed other
    [[ $resource == vm-* && $plan == *" Start $resource ("* ]] || return
    [[ ! -e $stamp ]] || ((now - $(< "$stamp") >= memory)) || return
    while read -r _ _ other; do
        [[ $other == vm-* ]] || return
        cib_has "/cib/status[$(priority_of "$other") < $(priority_of "$resource")]" || return
    done < <(printf '%s\n' "$harm")
    echo "$now" > "$stamp" || return
    log "$resource has the higher priority, which causes: ${harm//$'\n'/ }"
}

# Storage that returns to a host may attract VMs live, as a host that returns does.
may_lift() { # the ban from the host $1; sets `plan`
    local verbs='Stop|Restart|Move' harm
    ((rest >= memory)) || [[ $resource != vm-* ]] || verbs+='|Migrate'
    plan=$(plan_without "$1")
    [[ $plan == *'Node List'* ]] || return
    harm=$(harm_in "$plan") || return 0
    harm=$(printf '%s\n' "$harm" | grep -vxF -e "$(harm_in "$(plan_without '')")") || return 0
    claim_precedence && return
    ((rest >= 3 * pause)) || log "$resource stays banned from $1, to avoid: ${harm//$'\n'/ }"
    return 1
}

# A refresh deletes the fail count first, and its second half could meet the start. So it comes in a
# later round, unless the ban is that of a hard error. A change by cibadmin would cause an election.
forget() {
    local counts name inactive
    inactive="$(history_on "$1")[$stopped]/$failure"
    counts=$(list name "${members}[@uname='$1']/$values" | grep "^fail-count-${resource//./\\.}#")
    log "clearing the failures of $resource on $1"
    if cib_has "$inactive${counts:+[@rc-code >= 2][@rc-code <= 6]}"; then
        limited crm_resource --refresh --force --resource "$resource" --node "$1"
        return
    fi
    for name in ${counts//fail-count-/last-failure-} $counts; do
        limited attrd_updater --name "$name" --node "$1" --delete
    done
}

# A start holds up all other work of Pacemaker, so a slow one gets one host in each round.
retry() {
    local resource=$1 rest=$2 is_slow=$3 cib plan node nodes=()
    [[ -e $run/active ]] && cib_has "${retried}[@id='$resource']" || return
    for node in $(due_hosts); do
        : "${cib:=$(limited cibadmin --query)}"
        may_lift "$node" || continue
        nodes+=("$node")
        [[ $is_slow && $plan == *" Start $resource ("* ]] && break
    done
    for node in "${nodes[@]}"; do forget "$node" & done
    wait
}

# All are measured first: the start of one slow resource would end the pause of the next.
round() {
    local now resource rest is_slow i due=() failed slow_ones stopped_ones
    local counted="substring-before(substring-after(@name, 'fail-count-'), '#')"
    local is_stopped="[$counted = ../../../${histories}[$stopped]/@id]"
    local -A last_actions
    IFS=. read -r now _ < /proc/uptime # the clock may jump after a blackout
    failed=$(failed_resources '')
    [[ $failed ]] || return 0
    slow_ones=" $(list id "$slow" | tr '\n' ' ') "
    stopped_ones=" $(failed_resources "$is_stopped" | tr '\n' ' ') "
    read_last_actions
    for resource in $failed; do
        is_slow=
        [[ $slow_ones != *" $resource "* ]] || is_slow=/slow
        { measure_rest && ((rest >= pause)); } || continue
        [[ $stopped_ones == *" $resource "* ]] || ((rest >= memory)) || continue
        due+=("$resource" "$rest" "$is_slow")
    done
    for ((i = 0; i < ${#due[@]}; i += 3)); do retry "${due[@]:i:3}"; done
}

# A power-off stops this clone on every host. Only the watcher can do the host's further part.
wake_watcher() {
    [[ $(timeout 5 attrd_updater --query --name=kvmha-poweroff 2>&1) != *' value="'[0-9]* ]] ||
        timeout 5 systemctl start --no-block kvmha-notifications.service
}

case $1 in
    meta-data) meta_data ;;
    start) mkdir -p "$run" && : > "$run/active" ;;
    stop) wake_watcher; rm -f "$run/active" ;;
    monitor)
        [[ -e $run/active ]] || exit 7
        setsid --fork flock --nonblock "$run/lock" "$0" round < /dev/null &> /dev/null ;;
    round) round ;;
    validate-all) ;;
    *) exit 3 ;;
esac
"""
