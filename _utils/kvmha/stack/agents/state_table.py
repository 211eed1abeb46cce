"""All node attributes and marker files of the code that runs unattended.

The reference is generated from this table, and the support report shows the values.
"""

from __future__ import annotations

from typing import Literal, NamedTuple

from kvmha.stack.agents import state


class Entry(NamedTuple):
    """Capitals in ``name`` are placeholders.

    A private attribute is not in the CIB. The content of a scratch file is never shown.
    """

    kind: Literal["attribute", "private", "file", "scratch"]
    name: str
    meaning: str
    writer: str
    reader: str
    cleared: str
    if_deleted: str


_VM, _STORAGE, _UPLINK, _WATCHER = "VirtualDomain", "StorageWatch", "UplinkWatch", "the watcher"
_SAFE, _AGAIN, _BOOT = "safe", "safe: it is written again", "a boot"

_WAIT = "kvmha-network-wait"

# fmt: off
ENTRIES = (
    Entry("attribute", f"{state.KEEP}RESOURCE",
          f"pins a VM: `{state.ARRIVING}`, or the time, target and reason of its failed migration",
          _VM, "a location rule, the status", "a stop, a move, a lost uplink",
          "Pacemaker tries the migration again; a VM that is arriving may restart"),
    Entry("private", f"{state.PROGRESS}RESOURCE", "percent of a migration",
          _VM, "commands that wait", "the migration's end", _AGAIN),
    Entry("private", f"{state.CANCEL}RESOURCE", "asks to abort the migration",
          "a command", _VM, "the next migration", _SAFE),
    Entry("attribute", f"{state.UNCHECKED}RESOURCE", "time until which guest checks do not count",
          "`kvmha.suspend_checks`", f"{_VM}, the status", "the same; it expires",
          "the checks count again once no host has it"),
    Entry("private", state.STORAGE_REPORT, "the host's report on its storage",
          _STORAGE, f"{_STORAGE}, {_WATCHER}, commands", "its stop", _AGAIN),
    Entry("attribute", f"{state.STORAGE_LOST}STORAGE", "1 while the host has given that storage up",
          _STORAGE, "location rules", "the storage's return", _AGAIN),
    Entry("attribute", "terminate", "Pacemaker's own: the host asks to be fenced",
          _STORAGE, "Pacemaker", "the fencing", "**not safe**: the others rely on the reset"),
    Entry("private", state.UPLINK_REPORT, "the host's report on its uplinks",
          _UPLINK, f"{_UPLINK}, {_WATCHER}", "its stop", _AGAIN),
    Entry("private", f"{state.NO_UPLINK}GROUP", "the VMs of these networks should leave",
          _UPLINK, f"{_UPLINK}, {_VM}", "the uplink's return", "VMs may return to this host"),
    Entry("attribute", f"{state.HAS_UPLINK}GROUP", "attracts those VMs meanwhile",
          f"{_UPLINK} of any host", "location rules", "the uplink's return", _AGAIN),
    Entry("attribute", state.SICK, "why the host is sick",
          _WATCHER, "the status, jobs, other watchers", "its recovery", _AGAIN),
    Entry("attribute", state.NO_STARTS, "the host takes no new VM",
          _WATCHER, f"a location rule, {_VM}", "its recovery, or the sickness of all", _AGAIN),
    Entry("attribute", state.POWEROFF, "beginning and deadline of a power-off on battery",
          "`kvmha poweroff`", f"{_WATCHER}, Retry", f"{_WATCHER}, {_BOOT}",
          "hosts that have not seen it stay on"),
    Entry("private", f"{state.USED}RESOURCE", "used share of a filesystem",
          _WATCHER, "the DC's watcher", "Pacemaker's stop", _AGAIN),
    Entry("private", state.HISTORY_NOTICE, "a host's extent of history, and entries for others",
          _WATCHER, "all watchers", "Pacemaker's stop", _AGAIN),

    Entry("file", "vms/VM.starting", "libvirt may be starting the VM",
          _VM, _VM, "the start's end, a stop", "**not safe**: QEMU could appear after a stop"),
    Entry("file", "vms/VM.migrating",
          "process of a migration, reason of its failure, process of its recovery",
          _VM, f"{_VM}, `kvmha.start_vm`", "a success, a probe",
          "the VM stays blocked until `crm_resource --refresh`"),
    Entry("file", "vms/VM.migrating.pid", "process that sends the VM",
          _VM, _VM, "the migration's end", _SAFE),
    Entry("file", "vms/VM.sent", "the XML for the target, if AppArmor meets snapshots",
          _VM, _VM, "the end of the migration", _SAFE),
    Entry("file", "vms/VM.errors", "errors of the last migration", _VM, _VM, "the next one", _SAFE),
    Entry("file", "vms/VM.failing",
          "uptime of the first failed check and of the last busy writing; bytes written by then",
          _VM, _VM, "a check that passes, a stop", "the guest's time begins again"),
    Entry("file", "vms/VM.rebooted", "uptime of the guest's last reboot",
          _VM, _VM, "a stop", "a slow boot counts as a hang"),
    Entry("file", "vms/VM.restarted",
          "restarts for a failed guest check; uptime of the first check that has passed since",
          _VM, _VM, "ten minutes after that check", "the guest may be restarted again"),
    Entry("file", "vms/VM.agent", "the guest has had a guest agent", _VM, _VM, "a stop", _AGAIN),
    Entry("file", "vms/VM.serial", "date of the serial log, the same as uptime, uptime of the look",
          "the guest check", "the same", "a stop", _AGAIN),
    Entry("file", "vms/.reboot-listener", "process that notes reboots", _VM, _VM, _BOOT, _SAFE),
    Entry("file", "vms/VM.local", "the VM was started with UEFI or TPM state on this host",
          _VM, _VM, "a stop", "that state is saved at the next start here"),
    Entry("scratch", "vms/VM.nvram", "the UEFI variables that were saved last",
          _VM, f"{_VM}, the plan", "a stop", _AGAIN),
    Entry("scratch", "vms/VM.flushed", "lock and time of the flush of UEFI and TPM state",
          _VM, _VM, _BOOT, "a second process flushes too"),
    Entry("scratch", "vms/VM.lock", "lock for moving UEFI and TPM state",
          _VM, _VM, _BOOT, "**not safe** during a move"),
    Entry("scratch", "vms/VM.xml", "the VM's name", _VM, "the stock agent", _BOOT, _AGAIN),
    Entry("scratch", "vms/VM.cib", "copy of the CIB", _VM, "a simulation", "its end", _SAFE),
    Entry("file", "stalled/VM", "uptime until which a stall excuses the guest",
          f"jobs, {_VM}", "the guest check", "it expires", "a stalled guest may be restarted"),
    Entry("file", "stalled/.VM.held", "unless empty, a job needs the guest paused",
          "jobs", _VM, "the job, a stop", "**not safe**: the guest could write to a stale disk"),
    Entry("file", "power-cut/VM", "time of a forced stop", _VM, "reports", "a clean stop", _SAFE),
    Entry("file", "failed-migration/VM", "time of a restart after a failed migration",
          _VM, "reports", _BOOT, _SAFE),
    Entry("file", "left-running/VM", "why the VM runs on although its guest check does not pass",
          _VM, f"{_WATCHER}, the status", "a check that passes, a stop", _AGAIN),
    Entry("file", "serial-log-closed/VM", "the serial check is off",
          _VM, _WATCHER, "a stop, a reconnected log", _AGAIN),
    Entry("file", "storage/state", "what the monitors have seen; the agent is started",
          _STORAGE, f"{_STORAGE}, kvmha-boot", "its stop", "Pacemaker restarts the agent"),
    Entry("file", "storage/unreachable", "stalled, lost and damaged storage",
          _STORAGE, f"{_VM}, the status", "the storage's return", _AGAIN),
    Entry("file", "storage/stalls", "uptime of each storage's last stall on any host",
          _STORAGE, _VM, "its stop", "a guest that has just stalled may be restarted"),
    Entry("scratch", "storage/probes/DISK", "process and result of a read",
          _STORAGE, _STORAGE, "its stop", _AGAIN),
    Entry("file", "uplinks/started", "the agent is started",
          _UPLINK, _UPLINK, "its stop", "Pacemaker restarts the agent"),
    Entry("file", "uplinks/state", "what the monitors have seen",
          _UPLINK, _UPLINK, _BOOT, "the counts begin again"),
    Entry("file", "uplinks/reports", "the reports of all hosts",
          _UPLINK, f"{_WATCHER}, {_VM}", _BOOT, _AGAIN),
    Entry("file", "retry/active", "the agent is started",
          "Retry", "Retry", "its stop", "Pacemaker restarts the agent"),
    Entry("scratch", "uplinks/cib.xml", "copy of the CIB",
          _UPLINK, "a simulation", "its end", _SAFE),
    Entry("file", "retry/state", "since when failed resources rest; when a VM pushed others aside",
          "Retry", "Retry", _BOOT, "the pauses begin again, and a VM may push again at once"),
    Entry("scratch", "retry/lock", "one round at a time", "Retry", "Retry", _BOOT, _SAFE),
    Entry("scratch", "retry/cib.xml", "copy of the CIB",
          "Retry", "a simulation", "its end", _SAFE),
    Entry("file", "host/no-starts", "why this host refuses to start VMs",
          _WATCHER, _VM, "its recovery, or the sickness of all others", _AGAIN),
    Entry("file", "host/no-serial-logs", "virtlogd does not respond",
          _WATCHER, _VM, "its answer", _AGAIN),
    Entry("scratch", "host/lease-owners", "QEMU processes that may be older than virtlockd",
          _WATCHER, _WATCHER, "their end", "a lease may outlast its VM until virtlockd restarts"),
    Entry("scratch", "notifications/FOLDER/ID", "messages while the system disk takes none",
          _WATCHER, _WATCHER, "their delivery", "these messages are lost"),
    Entry("file", "boot/hold", "sbd and corosync refuse to start",
          "kvmha-boot", "systemd", "the return of network and disks", _AGAIN),
    Entry("file", "boot/reason", "why the cluster services wait",
          "kvmha-boot", f"{_WATCHER}, the status", "their start", _AGAIN),
    Entry("file", "network-work", "uptime at which announced network work ends",
          "`kvmha.network_work`", "kvmha-network-wait, the status", "the same command; it expires",
          "the announcement ends on this host"),
    Entry("file", "network-wait", "uptime at which the wait for the network ends",
          _WAIT, f"{_VM}, {_STORAGE}, {_UPLINK}", "it expires",
          "a failed guest check counts, and VMs move sooner"),
    Entry("file", "unanswered-pings", "members that corosync reaches, and pings do not",
          _WAIT, "the status", "their answer", "the status lacks the note"),
    Entry("file", "fast-failover", "whether this host is ready for a fast failover, or why not",
          _WAIT, "the status, drills", "the next change", "the status warns"),
    Entry("file", "registered-luns", "LUNs that have had this host's key",
          _WAIT, _WAIT, _BOOT, "**not safe**: a fenced host could register again"),
    Entry("file", "was-ready", "the others may count this host as dead",
          _WAIT, _WAIT, _BOOT, "a restarted service halts no guest until it is ready"),
    Entry("file", "admitted-disks", "SCSI disks that multipath may use",
          _WAIT, "udev", "the next change", "the service writes it with the next new disk"),
    Entry("file", "dead-hosts", "members that are silent on the network and on the SBD disks",
          _WAIT, "fence_kvmha", "a sign of life; it expires", "SBD fences"),
    Entry("file", "fence-requests", "a pipe; each request has one for its answer",
          "fence_kvmha", _WAIT, _BOOT, "SBD fences until the service restarts"),
    Entry("file", "guests-halted", "the QEMUs are stopped, since this host may be fenced",
          _WAIT, _WAIT, "the proof that it is not", "a restarted service leaves them stopped"),
    Entry("file", "powering-off", "the power-off that this host takes part in",
          f"`kvmha poweroff`, {_WATCHER}", "the same", _BOOT, "**not safe** during a power-off"),
    Entry("file", "poweroff/REQUEST", "an accepted request to power off, and the time of the boot",
          f"`kvmha poweroff`, {_WATCHER}", "the same", _BOOT, "its deadline follows the clock"),
    Entry("file", "filling/RESOURCE", "used share of a filesystem that runs full",
          _WATCHER, _WATCHER, "free space", _AGAIN),
    Entry("file", "io-paused/VM", "when an I/O error last held the VM",
          _WATCHER, _WATCHER, "a minute of running", _AGAIN),
)
# fmt: on
