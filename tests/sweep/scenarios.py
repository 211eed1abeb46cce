"""The situations in which the agents meet a fault. They know results, and no agent's insides."""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

from lxml import etree

from kvmha.stack.agents import state
from kvmha.stack.vms.libvirt import migration_routes as routes
from tests.sweep.host import DISK, KILLED, NOT_RUNNING, VM, Host
from tests.sweep.machine import Answer, Call
from tests.sweep.namespaces import mount, write
from tests.sweep.standin_libvirt import UUID, XML
from tests.sweep.standin_pacemaker import HERE, PENDING, TARGET, THIRD

SCENARIOS: dict[str, Callable[[Host], None]] = {}
IN_PAIRS = ("vm_stop", "vm_healthy", "vm_healthy_checked")  # two programs also fail together
MAY_FAIL = {*range(256)} - {6}  # "not configured" would stop the resource on all hosts
GUEST_CHECK = XML.with_name("monitor")
WEB1, STORAGE, UPLINK = "vm-web1", "StorageWatch", "UplinkWatch"
AGENTS = (VM, STORAGE, UPLINK, "Retry", "Filesystem", "lvmlockd", "controld")


def scenario(**variants: object) -> Callable:
    """Register a function; with keywords, once under each, with its value as a second argument."""

    def register(play: Callable) -> Callable:
        for name, value in variants.items():
            SCENARIOS[name] = lambda host, value=value: play(host, value)
        if not variants:
            SCENARIOS[play.__name__] = play
        return play

    return register


# -- VirtualDomain ---------------------------------------------------------------------------------


def _notices_a_crash(host: Host) -> None:
    host.libvirt.crash()
    host.expect(host.act(VM, "monitor", MAY_FAIL), "after the fault, a monitor passes a dead QEMU")


def _equip(host: Host, kind: str) -> None:
    host.libvirt.hangs_in_create = kind == "stuck"
    host.libvirt.guest_works = kind != "frozen"
    if kind == "checked":
        host.params["monitor_scripts"] = str(GUEST_CHECK)
    elif kind == "stock":  # a parameter that only the stock agent knows
        host.params["start_resources"] = "true"
    elif kind == "firmware":
        nvram = XML.with_name("web1_VARS.fd")
        tpm = "<tpm><backend type='emulator' version='2.0' persistent_state='yes'/></tpm>"
        text = XML.read_text().replace("<os/>", f"<os><nvram>{nvram}</nvram></os>")
        write(XML, text.replace("<devices>", f"<devices>{tpm}"))
        state = XML.parent / "tpm/tpm2/tpm2-00.permall"
        for file in (nvram, state):
            write(file, "keys")
        # Files get the real time, and bash 4.4 compares whole seconds: runs would differ.
        for path in (nvram, state, state.parent):
            os.utime(path, (0, 0))


@scenario(vm_start="", vm_start_checked="checked", vm_start_stuck="stuck", vm_start_tpm="firmware")
def start(host: Host, kind: str) -> None:
    _equip(host, kind)
    host.begin_fault()
    has_failed = host.act(VM, "probe", MAY_FAIL - {0}) != NOT_RUNNING
    if has_failed := has_failed or host.act(VM, "start", MAY_FAIL):
        host.expect(not host.act(VM, "stop", MAY_FAIL), "a failed start gets the host fenced")
    host.end_fault()
    if has_failed:
        host.act(VM, "start")
    host.expect(host.libvirt.runs(), "start succeeds without QEMU")
    if kind == "firmware":
        tpm = Path(f"/var/lib/libvirt/swtpm/{UUID}/tpm2/tpm2-00.permall")
        host.expect(tpm.exists() and tpm.read_text() == "keys", "the VM starts without its TPM")
    _notices_a_crash(host)


@scenario(
    vm_healthy="", vm_healthy_checked="checked", vm_healthy_stock="stock", vm_healthy_tpm="firmware"
)
def healthy(host: Host, kind: str) -> None:
    _equip(host, kind)
    host.act(VM, "start")
    host.begin_fault()
    for action in ("monitor",) if kind else ("probe", "monitor"):
        host.expect(not host.act(VM, action, MAY_FAIL), f"{action} fails a healthy VM")
    host.machine.wait(2)
    host.end_fault()
    host.expect(host.libvirt.runs(), "a healthy VM has ended")
    _notices_a_crash(host)


@scenario(vm_stop="", vm_stop_frozen="frozen", vm_stop_tpm="firmware")
def stop(host: Host, kind: str) -> None:
    _equip(host, kind)
    host.act(VM, "start")
    host.begin_fault()
    host.act(VM, "stop")
    host.end_fault()
    host.act(VM, "probe", [NOT_RUNNING])


@scenario(vm_crashed="", vm_panicked="crashed panicked", vm_halted="paused unknown")
def failed(host: Host, condition: str) -> None:
    def is_stopped() -> bool:
        host.machine.wait(20)
        return bool(host.act(VM, "monitor", MAY_FAIL)) and not host.act(VM, "stop")

    host.libvirt.boot(condition or "running booted")
    if not condition:
        host.libvirt.crash()
    host.begin_fault()
    host.protects("the failed VM is stopped", is_stopped, 60)
    host.act(VM, "start")


@scenario()
def vm_io_error(host: Host) -> None:
    def is_resumed() -> bool:
        host.act(VM, "monitor")
        return host.machine.wait(20, lambda: "running" in host.libvirt.state)

    host.libvirt.boot("paused ioerror")
    host.begin_fault()
    host.protects("the guest is resumed", is_resumed, 40)


@scenario()
def vm_stop_without_storage(host: Host) -> None:
    host.libvirt.boot("paused ioerror")
    write(f"{state.RUN}/storage/unreachable", "lost fs-vmstore 35\n")
    host.begin_fault()
    host.act(VM, "stop")
    host.end_fault()


@scenario()
def vm_firmware_tools(host: Host) -> None:
    """kvmha calls these with a deadline of its own, and again after a failure."""
    _equip(host, "firmware")
    nvram = XML.with_name("web1_VARS.fd")
    nvram.unlink()
    write(f"/var/lib/libvirt/qemu/nvram/{nvram.name}", "keys")

    def fails(args: list[str]) -> int:
        return host.finish(host.launch(VM, *args), 120)[0]

    host.begin_fault()
    for args in (["link-tpm", UUID], ["keep-state"], ["prepare-state", str(XML)]):
        if fails(args):
            host.end_fault()
            host.expect(not fails(args), f"after the fault, {args[0]} fails")
    host.expect(nvram.exists() and nvram.read_text() == "keys", "the UEFI variables are lost")


@scenario(
    migration="arrives",
    migration_refused="is refused",
    migration_broken="breaks off",
    migration_cancelled="stalls",
)
def migrate(host: Host, outcome: str) -> None:
    """A failure blocks the VM, and with it its monitor, until Pacemaker has probed it here."""
    libvirt, pacemaker = host.libvirt, host.pacemaker

    def is_probed() -> bool:
        if not host.machine.wait(15, lambda: pacemaker.probes):
            host.act("Retry", "monitor", MAY_FAIL)
            return False
        _, node = pacemaker.probes.pop(0)
        is_there = {HERE: libvirt.runs(), TARGET: libvirt.has_arrived, THIRD: False}[node]
        status = 0 if is_there else NOT_RUNNING
        pacemaker.record(WEB1, "monitor", status, node)
        if node == HERE:
            host.act(VM, "probe", [status])
            known = pacemaker.cib.xpath(f"//*[@on_node='{TARGET}'][@rc-code=0]")
            host.expect(known or not libvirt.has_arrived, "the VM may start a second time")
        return node == HERE

    host.act("Retry", "start")
    libvirt.boot()
    libvirt.migration = outcome
    wish = {"id": "move", "rsc": WEB1, "node": TARGET, "score": "9000"}
    etree.SubElement(pacemaker.cib.find("*/constraints"), "rsc_location", wish)
    pacemaker.record(WEB1, "migrate_to", PENDING)
    if outcome == "stalls":
        cancel = partial(pacemaker.set, state.CANCEL + WEB1, "yes", private=True)
        host.machine.observers.append(lambda: libvirt.sent and cancel())
    host.begin_fault()
    if host.act(VM, "migrate_to", MAY_FAIL):
        pacemaker.record(WEB1, "migrate_to", 1)
        host.protects("the block of the VM ends", is_probed, 60)
        if host.machine.wait(15, lambda: pacemaker.probes):  # the agent may ask once more
            is_probed()
        host.expect(libvirt.has_arrived or "running" in libvirt.state, "the guest does not run")
    else:
        host.expect(libvirt.has_arrived, "migrate_to succeeds, and the VM has not left")
        host.end_fault()
    _notices_a_crash(host)


@scenario()
def migration_routed(host: Host) -> None:
    """No fault may send the guest's memory unencrypted."""
    write(state.ROUTES, routes.text([routes.Route(TARGET, "192.0.2.2", 49215, 94, 2, routes.TLS)]))
    migrate(host, "arrives")
    host.expect(not host.libvirt.sent_in_clear, "the guest's memory is sent unencrypted")


@scenario()
def arrival(host: Host) -> None:
    _equip(host, "checked")
    host.libvirt.boot("running migrated")
    host.begin_fault()
    host.act(VM, "migrate_from")
    host.end_fault()
    _notices_a_crash(host)


# -- The clones that watch -------------------------------------------------------------------------


def _monitor(host: Host, agent: str, interval: int = 5) -> None:
    """Run one monitor, beside two healthy hosts. Pacemaker restarts a clone that has failed."""
    reports = {state.STORAGE_REPORT: "", state.UPLINK_REPORT: ",card=br0,up:br0"}
    for name, report in reports.items():
        for other in (TARGET, THIRD):
            host.pacemaker.set(name, f"{host.machine.now:.0f}{report}", other, private=True)
    if host.act(agent, "monitor", MAY_FAIL):
        host.act(agent, "stop")
        host.act(agent, "start", MAY_FAIL)
    host.machine.wait(interval)


def _has(host: Host, agent: str, attribute: str, hosts: set[str]) -> bool:
    _monitor(host, agent)
    return host.pacemaker.having(attribute) == hosts


def _link(carrier: int) -> None:
    write("/sys/class/net/br0/device")
    write("/sys/class/net/br0/carrier", f"{carrier}\n")


def _watch(host: Host, agent: str) -> None:
    _link(1)
    mount(DISK, "/srv/vmstore", "tmpfs")
    host.params["timeout"] = "10"
    host.act(agent, "start")
    _monitor(host, agent)


@scenario(storage_restart=STORAGE, uplink_restart=UPLINK, retry_restart="Retry")
def restart(host: Host, agent: str) -> None:
    _watch(host, agent)
    host.begin_fault()
    host.act(agent, "stop")
    host.act(agent, "probe", MAY_FAIL)
    if has_failed := host.act(agent, "start", MAY_FAIL):
        host.act(agent, "stop")
    host.end_fault()
    if has_failed:
        host.act(agent, "start")
    host.act(agent, "monitor")


@scenario(storage_healthy=STORAGE, uplink_healthy=UPLINK)
def at_rest(host: Host, agent: str) -> None:
    _watch(host, agent)
    host.begin_fault()
    for _ in range(6 if host.fault.way else 1):  # later ones would record the same calls
        _monitor(host, agent)
        for attribute in ("terminate", state.STORAGE_LOST, state.HAS_UPLINK):
            host.expect(not host.pacemaker.having(attribute), "a healthy host gives up its VMs")


@scenario(storage_fails="fails", storage_hangs="hangs")
def storage_lost(host: Host, how: str) -> None:
    _watch(host, STORAGE)
    host.disk = how
    host.begin_fault()
    host.protects("fencing is requested", lambda: _has(host, STORAGE, "terminate", {HERE}), 60)


@scenario()
def storage_returns(host: Host) -> None:
    host.disk, host.params["holds"] = "fails", ""
    _watch(host, STORAGE)
    assert any(_has(host, STORAGE, state.STORAGE_LOST, {HERE}) for _ in range(9))
    host.disk = "reads"
    host.begin_fault()
    host.protects("the ban ends", lambda: _has(host, STORAGE, state.STORAGE_LOST, set()), 60)


@scenario(uplink_lost=False, uplink_returns=True)
def uplink(host: Host, returns: bool) -> None:
    are_drawing = partial(_has, host, UPLINK, state.HAS_UPLINK)
    _watch(host, UPLINK)
    _link(0)
    if returns:
        assert any(are_drawing({TARGET, THIRD}) for _ in range(9))
        _link(1)
    host.begin_fault()
    hosts = set() if returns else {TARGET, THIRD}
    host.protects("the VMs follow the uplink", lambda: are_drawing(hosts), 60)


@scenario(retry=False, retry_would_harm=True)
def failed_start(host: Host, runs_elsewhere: bool) -> None:
    """A VM that cannot migrate must not be drawn back to the host on which it has failed."""
    pacemaker = host.pacemaker

    intervals = iter([15, 15, 15, 610])  # a round may take ten minutes

    def is_cleared() -> bool:
        _monitor(host, "Retry", next(intervals, 15))
        return not pacemaker.having("fail-count-")

    host.params["pause"] = "10"
    pacemaker.record(WEB1, "start", 1)
    pacemaker.record(WEB1, "stop", 0)
    host.act("Retry", "start")
    if runs_elsewhere:
        pacemaker.record(WEB1, "start", 0, TARGET)
        pacemaker.delete("//nvpair[@name='allow-migrate']")
        pacemaker.cib.find(f".//rsc_location[@node='{HERE}']").set("score", "9000")
        is_cleared()
        host.begin_fault()
        host.expect(not is_cleared(), "a healthy VM is restarted")
        host.machine.wait(90)
        host.expect(pacemaker.having("fail-count-"), "a healthy VM is restarted")
    else:
        host.begin_fault()
        host.protects("the failure is cleared", is_cleared, 90)


# -- The wrappers of other stock agents ------------------------------------------------------------


def _life(host: Host, agent: str, is_active: Callable[[], bool]) -> None:
    """VMs depend on these resources, so a failed monitor restarts them."""
    host.act(agent, "start")
    host.begin_fault()
    host.act(agent, "monitor")
    host.expect(host.act(agent, "stop", MAY_FAIL) or not is_active(), "stop has stopped nothing")
    host.expect(host.act(agent, "start", MAY_FAIL) or is_active(), "start has started nothing")
    host.end_fault()


@scenario()
def filesystem(host: Host) -> None:
    host.params["fstype"] = "tmpfs"
    _life(host, "Filesystem", lambda: DISK in Path("/proc/mounts").read_text())


@scenario()
def lvmlockd(host: Host) -> None:
    """A job has left a volume active."""
    machine, volumes, daemons = host.machine, ["  /dev/vms/db1\n"], []

    def daemon(call: Call) -> Answer:
        daemons.append(machine.daemon("lvmlockd"))
        write(call.option("-p"), f"{daemons[-1]}\n")
        return Answer()

    machine.daemon("dlm_controld")
    write("/dev/vms/db1")
    machine.stand_in("lvmlockd", daemon)
    machine.stand_in("lvmlockctl", lambda _: Answer("LK LV ex FoNx4D\n" if volumes else ""))
    machine.stand_in("lvs", lambda _: Answer("".join(volumes)))
    machine.stand_in("lvchange", lambda _: volumes.clear() or Answer())
    machine.stand_in(
        "lvmconfig", lambda it: Answer("use_lvmlockd=1" if "use" in it.args[0] else "")
    )
    machine.stand_in("dlm_tool", Answer())
    _life(host, "lvmlockd", lambda: any(map(machine.lives, daemons)))


def _dlm(host: Host, status: Callable[[], str]) -> Callable[[], bool]:
    machine, daemons = host.machine, []

    def daemon(_: Call) -> Answer:
        daemons.append(machine.daemon("dlm_controld"))
        return Answer()

    def runs() -> bool:
        return any(map(machine.lives, daemons))

    write("/sys/kernel/config/dlm/cluster/comms/1/addr_list", "192.0.2.1\n")
    machine.stand_in("mount", Answer("none on /sys/kernel/config type configfs (rw)\n"))
    machine.stand_in("crm_attribute", Answer("true\n"))
    machine.stand_in("stonith_admin", lambda it: host.expect("-H" in it.args, "fences") or Answer())
    machine.stand_in("dlm_controld", daemon)
    machine.stand_in("dlm_tool", lambda _: Answer(status()) if runs() else Answer(status=1))
    return runs


def _dlm_status(merged: set[str], expelled: set[str]) -> str:
    text = f"our_nodeid:1 monotime=1000 quorate={len(expelled) < 2:d}"
    text += f" stateful_merge_wait={bool(merged - expelled):d}"
    for node in "123":
        text += f" nodeid:{node} member={node not in expelled:d} need_fencing={node in merged:d}"
        text += " add_time=990 fail_monotime=930 fail_walltime=1700000930"
    return text.replace(" ", "\n").replace(":", " ") + "\n"


@scenario()
def dlm(host: Host) -> None:
    _life(host, "controld", _dlm(host, lambda: _dlm_status(set(), set())))


@scenario()
def dlm_merge(host: Host) -> None:
    """The network has returned, and this host is the one to survive."""
    machine, merged, expelled = host.machine, set(), set()

    def is_resolved() -> bool:
        host.act("controld", "monitor", MAY_FAIL)
        return machine.wait(10, lambda: not merged)

    _dlm(host, lambda: _dlm_status(merged, expelled))
    machine.stand_in("corosync-cfgtool", lambda it: expelled.add(it.option("-k")) or Answer())
    machine.stand_in("dlm_stonith", lambda it: merged.discard(it.option("-n")) or Answer())
    host.act("controld", "start")
    merged.update("23")
    host.begin_fault()
    host.protects("the other hosts are fenced", is_resolved, 60)


@scenario(**{f"about_{agent}": agent for agent in AGENTS})
def about(host: Host, agent: str) -> None:
    """No recovery depends on these actions, so they need only end."""
    host.begin_fault()
    further = {VM: ["status"]}
    for action in ("meta-data", "validate-all", *further.get(agent, [])):
        status, _ = host.finish(host.launch(agent, action, timeout=30000), 30)
        host.expect(status != KILLED, f"{action} does not end in time")


# -- The fence agent -------------------------------------------------------------------------------


@scenario(fence_dead="fenced", fence_refused="the array refuses", fence_unanswered="")
def fence(host: Host, answer: str) -> None:
    """SBD waits for this agent, so it must end soon. The service is a stand-in."""
    run, answered = Path(state.RUN), []
    write(run / "dead-hosts", f"{THIRD}\n")
    os.mkfifo(run / "fence-requests")
    requests = os.open(run / "fence-requests", os.O_RDWR | os.O_NONBLOCK)

    def serve() -> None:
        with suppress(OSError):  # there is no request, or the agent has given up
            _, target, agent = os.read(requests, 1000).decode().split()[-3:]
            pipe = os.open(run / f"fence-answer.{agent}", os.O_WRONLY | os.O_NONBLOCK)
            os.write(pipe, f"{answer}\n".encode())
            os.close(pipe)
            answered.append((target, answer))
        host.machine.after(0.5, serve)

    def fences(action: str, target: str = THIRD) -> bool:
        answered.clear()
        has_succeeded = not host.fence(action, target, 15)
        is_true = (target, "fenced") in answered
        host.expect(
            is_true or not has_succeeded, f"{action} succeeds, and the host is not shut out"
        )
        return has_succeeded

    if answer:
        serve()
    host.begin_fault()
    for action in ("metadata", "validate-all", "monitor", "list"):
        host.expect(not host.fence(action, "", 15), f"{action} fails")
    host.expect(not fences("reboot", TARGET), "a host that lives is shut out")
    fences("off")
    if answer == "fenced":
        host.protects("the dead host is shut out", partial(fences, "reboot"), 1)


# -- Services --------------------------------------------------------------------------------------


@scenario(boot_cluster="cluster", boot_san="san")
def boot(host: Host, service: str) -> None:
    """The SAN comes late. systemd logs the output, and restarts neither service."""
    machine = host.machine

    def log_in(_: object = None) -> Answer:
        host.disk = "reads"
        return Answer()

    def is_up() -> bool:
        return "pacemaker.service" in host.units if service == "cluster" else host.disk == "reads"

    def comes_up() -> bool:
        has_come = machine.wait(10, is_up)
        host.said.update(Path("/run/output").read_text().splitlines())
        return has_come

    host.disk = "fails"
    write("/etc/default/sbd", f"SBD_DEVICE={DISK}\n")
    write("/etc/corosync/corosync.conf", "ring0_addr: 192.0.2.1\n")
    write("/etc/iscsi/nodes/iqn.2026-01.example:san/192.0.2.9,3260,1", "node.startup = automatic\n")
    write("/sys/class/iscsi_host/host0")
    write("/sys/class/scsi_host/host0/scan")
    Path(state.RUN, "boot").mkdir(parents=True)
    machine.stand_in("ip", Answer("2: eth0    inet 192.0.2.1/24 scope global eth0\n"))
    machine.stand_in("iscsiadm", log_in)
    host.begin_fault()
    if service == "cluster":
        status, _ = host.finish(host.launch("kvmha-boot", "check"), 300)
        host.expect(status != KILLED, "check does not end in time")
        machine.after(5, log_in)
    host.launch("kvmha-boot", service)
    machine.wait(5)
    host.protects(f"the {service} comes up", comes_up, 90)
