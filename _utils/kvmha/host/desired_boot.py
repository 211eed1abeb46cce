"""The services that bring a host back after a boot: docs/adr/0065-waiting-at-boot.md."""

from __future__ import annotations

PROGRAM = "/usr/local/sbin/kvmha-boot"
UNITS = ("kvmha-boot.service", "kvmha-san.service")
REASON = "/run/kvmha/boot/reason"  # continues "the cluster services ..."
HOLD = "/run/kvmha/boot/hold"  # while it exists, sbd and corosync refuse to start
PURPOSE = "after a boot, wait for network and SAN, log in again, and start the cluster"
HINT = (
    "they start by themselves once the cause is gone; on the node, see "
    "journalctl -b -u kvmha-boot -u kvmha-san -u sbd -u corosync"
)

SCRIPT = r"""#!/bin/bash
# Brings this host back after a boot, however late its network and disks come.
#   check     holds the cluster services back if they cannot start yet
#   cluster   starts them when they can, until Pacemaker runs resources here; never stops them
#   san       logs in to iSCSI portals and scans for disks, until all are there
# Settings are read in each round, since a deployment may correct them meanwhile.
# Installed by kvmha, which overwrites changes.
# shellcheck disable=SC2317,SC2329 # `begin` calls functions by their names
export LC_ALL=C
shopt -s nullglob
readonly root=${KVMHA_ROOT:-}
readonly reason=$root@REASON@ hold=$root@HOLD@
declare -A tasks answers

is_busy() { [[ ${tasks[$1]} ]] && kill -0 "${tasks[$1]}" 2> /dev/null; }

# What hangs on a disk cannot be killed, so each task runs in the background, and once at a time.
begin() { # name, command...
    is_busy "$1" && return
    "${@:2}" < /dev/null &
    tasks[$1]=$!
}

# -- Disks ---------------------------------------------------------------------------------------

sbd_disks() {
    systemctl --quiet is-enabled sbd.service 2> /dev/null || return
    sed -n 's/^\s*SBD_DEVICE=\([^#]*\).*/\1/p' "$root"/etc/{default,sysconfig}/sbd 2> /dev/null |
        tail -n 1 | grep -o "/[^;\"' ]*"
}

data_disks() {
    sed -n '/<primitive.* id="storage-watch"/,/<\/primitive>/ {
        / name="disks"/ s/.* value="\([^"]*\)".*/\1/p
    }' "$root/var/lib/pacemaker/cib/cib.xml" 2> /dev/null | grep -o '/[^; ]*' | sort -u
}

reads() { # a disk whose size could not be read is empty, and gives no error
    [[ $(dd if="$1" of=/dev/null bs=4096 count=1 iflag=direct 2>&1) == '1+0 '* ]]
}

read_disks() { # sets `sbd`, `data`, and the `answers` of each: good, bad or none
    local disk patience=10
    mapfile -t sbd < <(sbd_disks)
    mapfile -t data < <(data_disks)
    answers=()
    for disk in "${sbd[@]}" "${data[@]}"; do
        answers[$disk]=none
        begin "$disk" reads "$disk"
    done
    for disk in "${!answers[@]}"; do
        while is_busy "$disk" && ((patience-- > 0)); do sleep 1; done
        is_busy "$disk" && continue
        wait "${tasks[$disk]}" && answers[$disk]=good || answers[$disk]=bad
        tasks[$disk]=
    done
}

# -- The cluster services ------------------------------------------------------------------------

is_wanted() {
    [[ $(systemctl is-enabled pacemaker.service) == enabled* &&
        $(systemctl is-enabled corosync.service) != masked* ]]
}

has_address() { # of any link; a host name, which ip refuses, is left to corosync
    local address found=unknown
    while read -r address; do
        found=$(ip -o address show to "$address" 2>&1)
        [[ $found ]] && break
    done < <(sed -n 's/^\s*ring[0-9]_addr\s*:\s*//p' "$root/etc/corosync/corosync.conf")
    [[ $found ]]
}

# A data disk that is absent or fails holds nothing up: other VMs can run, and the host's vote
# counts. On one that hangs, a start could not be undone, and Pacemaker would fence the host.
find_obstacle() {
    local disk missing=() hanging=()
    obstacle=
    systemctl --quiet is-active corosync.service && return
    has_address || { obstacle="this host's address in the cluster network" && return; }
    read_disks
    for disk in "${sbd[@]}"; do [[ ${answers[$disk]} == good ]] || missing+=("$disk"); done
    for disk in "${data[@]}"; do [[ ${answers[$disk]} != none ]] || hanging+=("$disk"); done
    if ((2 * ${#missing[@]} > ${#sbd[@]})); then # sbd needs one of two disks, or two of three
        obstacle="SBD disks that cannot be read: ${missing[*]}"
    elif ((${#hanging[@]})); then
        obstacle="disks that do not respond: ${hanging[*]}"
    fi
}

report() {
    [[ -e $reason && $(< "$reason") == "$1" ]] && return
    echo "the cluster services $1"
    echo "$1" > "$reason.new" && mv -f "$reason"{.new,}
}

check() {
    find_obstacle
    if [[ $obstacle ]]; then
        report "wait for $obstacle"
        : > "$hold"
        return 1
    fi
    [[ ! -e $hold ]] || rm -f "$hold" "$reason"
}

start() { # this job mode never cancels a stop that somebody has asked for
    if systemctl --quiet is-enabled corosync-qdevice.service 2> /dev/null; then
        systemctl --job-mode=fail --no-block start corosync-qdevice.service
    fi
    systemctl --job-mode=fail start pacemaker.service && return
    report "failed to start, and are tried again"
    return 1
}

# A start is not yet the end: on a host that joins while the others fence it for being absent,
# Pacemaker exits permanently. Once resources run here, failures are a matter for fencing alone.
cluster() {
    until [[ -e $root/run/kvmha/storage/state ]]; do
        if ! systemctl --quiet is-active pacemaker.service; then
            is_wanted || break
            check && start && rm -f "$reason"
        else
            rm -f "$hold" "$reason"
            [[ $(data_disks) ]] || break # no storage-watch will start
        fi
        sleep 10
    done
}

# -- The SAN -------------------------------------------------------------------------------------

sessions() { # prints TARGET/ADDRESS,PORT of each
    local session link
    for session in "$root"/sys/class/iscsi_session/session*; do
        [[ $(< "$session/state") == LOGGED_IN ]] || continue
        link=$root/sys/class/iscsi_connection/connection${session##*session}:0/persistent
        echo "$(< "$session/targetname")/$(< "${link}_address"),$(< "${link}_port")"
    done
}

log_in() { # fails if a session was missing; a dead portal delays no other
    local record target address port established status=0
    established=$(sessions)
    for record in "$root"/{etc,var/lib}/iscsi/nodes/*/*; do
        grep -rqx 'node.startup = automatic' "$record" || continue
        IFS=/, read -r target address port _ <<< "${record##*/nodes/}"
        grep -qxF "$target/$address,$port" <<< "$established" && continue
        [[ $address != *:* ]] || address=[$address]
        begin "$record" iscsiadm --mode node --target "$target" --portal "$address:$port" --login
        status=1
    done
    return $status
}

scan_adapter() { echo '- - -' > "$root/sys/class/scsi_host/$1/scan"; }

# Repeats what kernel and udev do only once: size, partitions, and the links in /dev/disk.
identify() { # folder in /sys/block
    local holders=("$1"/holders/*)
    ((${#holders[@]})) || grep -qs ^LVM- "$1/dm/uuid" && return
    if [[ -e $1/device/rescan ]]; then
        [[ $(< "$1/size") != 0 ]] || echo 1 > "$1/device/rescan"
        partx --add "/dev/${1##*/}" &> /dev/null
    fi
    echo change > "$1/uevent"
}

scan() {
    local each
    for each in "$root"/sys/class/{iscsi,fc,sas}_host/host*; do
        begin "$each" scan_adapter "${each##*/}"
    done
    for each in "$root"/sys/block/{sd,dm-}*; do begin "$each" identify "$each"; done
    systemctl --quiet is-active multipathd.service && begin maps multipath -v0
}

san() {
    local is_complete
    while :; do
        log_in && is_complete=1 || is_complete=
        read_disks
        [[ ${answers[*]} != *bad* ]] || scan
        [[ $is_complete && ! ${answers[*]} =~ bad|none ]] && break
        sleep 20
    done
    # Only while it is active does this unit log out at shutdown.
    systemctl --quiet is-failed iscsi.service && systemctl --no-block start iscsi.service
}

case $1 in
    check) is_wanted && check ;;
    cluster) cluster ;;
    san) san ;;
    *) echo "usage: $0 check|cluster|san" >&2 && exit 2 ;;
esac
exit 0
""".replace("@REASON@", REASON).replace("@HOLD@", HOLD)

_UNIT = """\
# Managed by kvmha.
[Unit]
{unit}
After=network-online.target iscsi.service multipathd.service

[Service]
{service}
# A read from a disk that hangs must not delay a shutdown.
TimeoutStopSec=5

[Install]
WantedBy=multi-user.target
"""
_BOOT = _UNIT.format(
    unit="""\
Description=Start of the cluster services once network and disks are there
ConditionKernelCommandLine=!nocluster
# Whoever stops the cluster services also ends the attempts to start them.
PartOf=corosync.service pacemaker.service
Before=sbd.service corosync.service""",
    service=f"""\
RuntimeDirectory=kvmha/boot
ExecStartPre=-{PROGRAM} check
ExecStart={PROGRAM} cluster
TimeoutStartSec=5min""",
)
_SAN = _UNIT.format(
    unit="Description=Search for SAN disks that were missing at boot",
    service=f"ExecStart={PROGRAM} san",
)
_HELD = f"# Managed by kvmha. See: systemctl status kvmha-boot\n[Unit]\nAssertPathExists=!{HOLD}\n"

FILES = {
    PROGRAM: SCRIPT,
    "/etc/systemd/system/kvmha-boot.service": _BOOT,
    "/etc/systemd/system/kvmha-san.service": _SAN,
    "/etc/systemd/system/sbd.service.d/kvmha-boot.conf": _HELD,
    "/etc/systemd/system/corosync.service.d/kvmha-boot.conf": _HELD,
}
