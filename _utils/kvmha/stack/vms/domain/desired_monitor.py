"""Generates the guest health check script, which VirtualDomain runs at every monitor operation.

Each VM has one self-contained script beside its domain XML on shared storage, so an update reaches
all nodes at once. Only the HTTPS and ping checks need a package on the nodes. The script is written
in bash to start few processes on a busy host: a serial console check starts one, and a port check
two. ``agents/vm/guest_check.sh`` reads the script's exit status.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterator

from kvmha.core.plan import Change
from kvmha.core.values import duration, whole_seconds
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.model.vms.monitor import Monitor, place_of

_RECOVERY_SECONDS = 30  # for a guest after a stall, and for libvirt after its start
_HEAD = """\
#!/bin/bash
# Asks the guest of {vm} whether it works: ends with 0 if it does, else it says what does not.
# 1: the guest has failed. 75: the network is silent. 68, 126: this host cannot ask.
# Written by kvmha, which writes over changes; run by VirtualDomain as its monitor_scripts.
export LC_ALL=C
run=${{KVMHA_RUN:-/run/kvmha}}

read_uptime() {{ IFS=. read -r now _ < /proc/uptime; }}  # the clock may jump
read_uptime
began=$now end=$((now + {timeout}))

checks() {{
{checks}
}}
"""
_FUNCTIONS = {
    "agent": r"""
agent() {  # domain
    lacks org.qemu.guest_agent.0 && return
    why="the guest agent does not answer"
    within virsh --quiet --connect qemu:///system qemu-agent-command "$1" \
        '{"execute": "guest-ping"}' > /dev/null 2>&1
}
""",
    "serial": r"""
serial() {  # file, seconds
    local date clock written last_date last_written last_look vm=${1%/*}
    local memory=$run/vms/${vm##*/}.serial
    lacks /serial.log && return
    [[ -e $1 ]] || { doubt="68 $1 cannot be read"; return 0; }
    date=$(stat --format=%Y "$1" 2> /dev/null) || { is_unknown=1; return 1; }
    why="silent on its serial line since its first start"
    [[ -s $1 ]] || return
    why="silent on its serial line since its start"
    [[ $1 -nt $KVMHA_STARTING ]] || return  # during a start, a file as old as that start
    printf -v clock '%(%s)T' -1
    read_uptime
    written=$((now - clock + date))
    read -r last_date last_written last_look 2> /dev/null < "$memory"
    if [[ $last_look && $date == "$last_date" ]]; then
        written=$last_written
    elif ((written > now || (last_look && written < last_look - 2))); then
        written=$now  # the clock has jumped
    fi
    echo "$date $written $now" 2> /dev/null > "$memory"
    why="silent on its serial line for $((now - written)) s"
    ((now - written <= $2))
}
""",
    "tcp": r"""
tcp() {  # host, port. Only a refusal fails; after any other error, the further checks decide.
    local error status
    error=$(within bash -c 'exec 3<> "/dev/tcp/$0/$1"' "$1" "$2" 2>&1) && return
    status=$? error=${error%%$'\n'*}
    note_status $status
    case $status:${error##*: } in
        12[5-7]:* | *:'Connection refused') why="$1 port $2 takes no connection"; return 1 ;;
        124:* | *:'No route to host' | *:'Connection timed out')
            doubt="75 $1 port $2 does not respond" address=$1 ;;
        *) doubt="68 this host cannot reach $1: ${error##*: }" ;;
    esac
}

# A guest that lives answers ARP on its own tap device, whatever the network and its firewall do.
# The agent sees that in the guest's counters. Fails if nothing could be sent.
provoke() {  # domain
    local rest status=1 pattern="<target dev='([^']+)'(.*)"
    read -rd '' rest 2> /dev/null < "/run/libvirt/qemu/$1.xml"
    while [[ $rest =~ $pattern ]]; do
        rest=${BASH_REMATCH[2]}
        [[ -e /sys/class/net/${BASH_REMATCH[1]}/tun_flags ]] || continue
        timeout 3 ping -c 1 -W 1 -I "${BASH_REMATCH[1]}" -4 "$address" &> /dev/null
        case $? in
            0 | 1) status=0 ;;
            2) # an address of IPv6
                timeout 3 ping -c 1 -W 1 -I "${BASH_REMATCH[1]}" ff02::1 &> /dev/null
                if (($? < 2)); then status=0; fi
                ;;
        esac
    done
    return $status
}
""",
    "http": r"""
http() {  # host, port, path, text
    local answer
    answer=$(within bash -c 'exec 3<> "/dev/tcp/$0/$1" || exit
        printf "GET %s HTTP/1.0\r\nHost: %s\r\nConnection: close\r\n\r\n" "$2" "$0" >&3
        head --bytes=65536 <&3 | tr --delete "\0"' "$1" "$2" "$3" 2> /dev/null)
    note_status $?
    [[ $answer == HTTP/* ]] || { no_page "$1" "$2" "http://$1:$2$3 does not answer"; return; }
    why="http://$1:$2$3 answers ${answer%%[$'\r\n']*}"
    [[ $answer =~ ^HTTP/[0-9.]+\ [123] ]] || return
    why="http://$1:$2$3 answers without $4"
    [[ $answer == *"$4"* ]]
}
""",
    "https": r"""
https() {  # URL, text, host, port. Any certificate passes: a restart would not renew it.
    local answer status
    answer=$(
        within curl --disable --silent --insecure --noproxy '*' --globoff --http1.1 --include \
            --no-buffer "$1" 2> /dev/null | head --bytes=65536 | tr --delete '\0'
        exit "${PIPESTATUS[0]}"
    )
    status=$?
    note_status $status
    if ((status == 35)); then why="$1 fails the TLS handshake"; return 1; fi
    [[ $answer == HTTP/* ]] || { no_page "$3" "$4" "$1 does not respond"; return; }
    why="$1 answers ${answer%%[$'\r\n']*}"
    [[ $answer =~ ^HTTP/[0-9.]+\ [123] ]] || return
    why="$1 answers without $2"
    [[ $answer == *"$2"* ]]
}
""",
}
_NO_PAGE = """
no_page() {  # host, port, complaint: it counts only if the port can be reached
    doubt=''
    if [[ ! $is_unknown ]] && tcp "$1" "$2" && [[ $doubt ]]; then return 0; fi
    why=$3
    return 1
}
"""
_LACKS = """
lacks() {{  # device: one that was added while the VM runs is checked from its next start
    local running=/run/libvirt/qemu/{vm}.xml
    [[ -r $running && $(< "$running") != *"$1"* ]]
}}
"""
_WITHIN = r"""
within() {  # program: at most as long as is left, and never for ever
    read_uptime
    timeout $((now < end ? end - now : 1)) "$@"
    note_status $?
}

note_status() {  # of a program, which may not have run at all
    if (($1 >= 125 && $1 <= 127)); then is_unknown=1; fi
    return "$1"
}
"""
_STALLED = """
stalled() {{  # by a job of kvmha, during this check or just before it
    local over
    read -r over 2> /dev/null < "$run/stalled/{vm}" || return
    ((began <= over + {recovery})) && why+=", but a job of kvmha has stalled it"
}}
"""
_UNASKED = """
unasked() {{  # the way to the agent is through libvirt, which is away, busy or has just started
    local started clock asked=$now
    [[ $why == "the guest agent "* ]] || return
    # Unlike domstate, dumpxml queues for the same threads of libvirt as a command for the agent.
    if timeout 10 virsh --quiet --connect qemu:///system dumpxml {vm} > /dev/null 2>&1; then
        read_uptime
        end=$((2 * now - asked + 1))  # the queue may have cleared only now
        agent {vm} && why="the guest agent answers late" && return
        started=$(stat --format=%Y /run/libvirt/qemu/driver.pid 2> /dev/null) || return
        printf -v clock '%(%s)T' -1
        ((started <= clock && clock - (now - began) <= started + {recovery})) || return
    fi
    why="libvirt cannot ask the guest agent now"
}}
"""
_TAIL = """
while is_unknown='' doubt='' status=1; do
    if checks; then
        [[ $doubt ]] || exit 0
        status=${{doubt%% *}} why=${{doubt#* }}
    fi
    read_uptime
    ((now < end)) || break
    sleep 1
done
if [[ $is_unknown ]]; then status=126 why="this host cannot run the check"; fi
if [[ ! $KVMHA_STARTING ]]; then
    if {excuses}; then status=0; fi{provocation}
fi
echo "$why"
exit "$status"
"""
_PROVOCATION = """
    if ((status == 75)) && ! provoke {vm}; then
        status=68 why+=", and this host cannot ping the guest on a tap device"
    fi"""


def script(spec: ClusterSpec, vm: Vm) -> str:
    """Return the text of the guest health check script for ``vm``.

    The script retries until all checks pass, or ``monitor.timeout`` is over. It ignores a failure
    if a kvmha job has frozen or paused the guest, or if libvirt was unable to query the guest
    agent. These two exceptions do not apply while the VM starts. Raises ValueError for a VM without
    ``monitor``.
    """
    if vm.monitor is None:
        raise ValueError(f"vm {vm.name} has no monitor")
    calls = list(_calls(spec, vm, vm.monitor))
    checks = " &&\n".join(f"    {shlex.join(call)}" for call in calls)
    seconds = whole_seconds(vm.monitor.timeout)
    used = [call[0] for call in calls]
    silence = whole_seconds(vm.monitor.serial.max_age) if vm.monitor.serial else 0
    has_agent, has_port = vm.monitor.guest_agent, bool(vm.monitor.tcp or vm.monitor.http)
    return "".join(
        [
            _HEAD.format(vm=vm.name, timeout=seconds, checks=checks),
            *([] if used == ["serial"] else [_WITHIN]),
            *([_LACKS.format(vm=vm.name)] if {"agent", "serial"} & set(used) else []),
            *(_FUNCTIONS[name] for name in dict.fromkeys([*used, *(["tcp"] if has_port else [])])),
            *([_NO_PAGE] if vm.monitor.http else []),
            _STALLED.format(vm=vm.name, recovery=_RECOVERY_SECONDS + silence),
            *([_UNASKED.format(vm=vm.name, recovery=_RECOVERY_SECONDS)] if has_agent else []),
            _TAIL.format(
                excuses="stalled || unasked" if has_agent else "stalled",
                provocation=_PROVOCATION.format(vm=vm.name) if has_port else "",
            ),
        ]
    )


def changes(spec: ClusterSpec, vm: Vm, observed: str | None) -> list[Change]:
    """Plan the update of the guest check script of ``vm``; ``observed`` is its current text.

    A script that is not needed any more is kept: the cluster may run it until the CIB is updated,
    and a missing script would be taken for a hung guest.
    """
    if vm.monitor is None or observed == script(spec, vm):
        return []
    old = None if observed is None else "a different script"
    checks = "; ".join(_describe_checks(vm.monitor))
    return [Change.between(f"domain:{vm.name}:monitor", old, checks)]


def _calls(spec: ClusterSpec, vm: Vm, monitor: Monitor) -> Iterator[list[str]]:
    if monitor.guest_agent:
        yield ["agent", vm.name]
    if monitor.tcp:
        yield ["tcp", monitor.tcp.host, str(monitor.tcp.port)]
    if monitor.http and (place := place_of(monitor.http.url)):
        host, port, path_there = place
        if monitor.http.has_tls:
            yield ["https", monitor.http.url, monitor.http.expect, host, str(port)]
        else:
            yield ["http", host, str(port), path_there, monitor.http.expect]
    if monitor.serial:  # last, since the agent may excuse its failure
        age = whole_seconds(monitor.serial.max_age)
        yield ["serial", f"{spec.folder_of(vm)}/serial.log", str(age)]


def _describe_checks(monitor: Monitor) -> Iterator[str]:
    if monitor.guest_agent:
        yield "guest agent"
    if monitor.serial:
        yield f"serial output within {duration(monitor.serial.max_age)}"
    if monitor.tcp:
        yield f"tcp {monitor.tcp.host}:{monitor.tcp.port}"
    if monitor.http:
        yield f"http {monitor.http.url}"
