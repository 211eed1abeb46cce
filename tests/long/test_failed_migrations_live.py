"""Each way in which a real migration of the Linux guest fails; its QEMU must run on."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.cluster.outages import night_of
from tests.long.day_two import edited, kill_at, run

pytestmark = pytest.mark.lab

PID = "cat /run/libvirt/qemu/web1.pid"
UNLIMITED = 8796093022207
DATA_LINK = "ip rule {} ipproto tcp dport 49152-49215 blackhole"
OPERATION = "//primitive[@id='vm-web1']//op[@name='migrate_to']"
NAMESAKE = """echo '<domain type="qemu"><name>web1</name><memory>32768</memory>
<os><type>hvm</type></os></domain>' | virsh define /dev/stdin"""


class Migration:
    """A migration of web1 that is slow enough to meet a fault."""

    def __init__(self, story, pool):
        self.story, self.pool, self.written = story, pool, story.guest("web1").wait()
        self.source = story.lab.node(story.host_of("web1"))
        others = [node for node in story.nodes if node.name != self.source.name]
        self.target = min(others, key=lambda node: node.name == story.host_of("db1"))
        self.pid = self.source.run(PID).stdout
        self.source.run("virsh migrate-setspeed web1 1")

    def holds(self, command):
        return self.story.succeeds(self.source.name, command)

    def begin(self, command=""):
        """Return the future of the command's output, once memory is being sent."""
        command = command or f"move_vm web1 to={self.target.name}"
        output = self.pool.submit(run, self.story, command, 1)
        self.story.until(lambda: output.done() or self.is_sending())
        assert not output.done(), output.result()
        return output

    def is_sending(self):
        return self.holds("virsh domjobinfo --rawstats web1 | grep 'data_processed: *[1-9]'")

    def by_pacemaker(self):
        self.source.run(f"crm_resource -r vm-web1 --move --node {self.target.name}")

    def cost_nothing(self):
        """Wait until the VM is monitored again, and compare its process."""
        self.story.until(lambda: not self.is_sending())
        ended = time.monotonic()
        history = f"//node_state[@uname='{self.source.name}']//lrm_resource[@id='vm-web1']"
        monitored = f"{history}[not(*[@operation='migrate_to'])]/*[@interval>0][@rc-code=0]"
        self.story.until(lambda: self.holds(f'cibadmin --query --xpath "{monitored}"'))
        after, seconds = self.source.run(PID).stdout, time.monotonic() - ended
        print(f"QEMU on {self.source.name}: {self.pid} -> {after}; monitored after {seconds:.0f} s")
        assert after == self.pid
        assert self.holds(f"crm_mon -1 | grep -E 'vm-web1.*Started {self.source.name}$'")
        assert self.story.guest("web1").wait().boot == self.written.boot


@pytest.fixture(scope="module", autouse=True)
def webhook(story):
    with night_of(story):
        yield


@pytest.fixture(scope="module", autouse=True)
def one_connection(story):
    """Parallel connections send at least 5 MiB/s, which is too fast to meet each fault."""
    with edited(story) as pillar:
        settings = pillar.setdefault("libvirt", {}).setdefault("migration", {})
        settings["options"] = "--auto-converge --tls --compressed"
    story.deploy()
    yield
    with edited(story) as pillar:
        del pillar["libvirt"]["migration"]["options"]
    story.deploy()


@pytest.fixture
def migration(story):
    with ThreadPoolExecutor() as pool:
        made = Migration(story, pool)
        yield made
        made.source.run(f"virsh migrate-setspeed web1 {UNLIMITED}", check=False)


def test_an_abort_stops_a_maintenance_with_the_host_in_service(migration):
    host = migration.source.name
    output = migration.begin(f"maintenance {host} confirm={host}")
    migration.source.run("virsh domjobabort web1")
    migration.cost_nothing()
    assert "canceled by client" in output.result() and f"{host} stays in service" in output.result()
    assert not migration.holds("cibadmin --query | grep -E 'name=.standby|kvmha-(start|keep-vm)'")


def test_it_shows_its_progress_and_is_cancelled(story, migration):
    output = migration.begin()
    cancelled = migration.pool.submit(run, story, "cancel web1")
    migration.cost_nothing()
    assert f"web1 stays on {migration.source.name}" in cancelled.result()
    assert "% (to cancel: " in output.result() and "it was cancelled" in output.result()


def test_libvirt_refuses_pacemakers_own_move(story, migration):
    snapshot = "<domainsnapshot><name>x</name><state>shutoff</state><creationTime>1</creationTime>"
    create = "virsh snapshot-create web1 /dev/stdin --redefine"
    migration.source.run(f'echo "{snapshot}$(virsh dumpxml web1)</domainsnapshot>" | {create}')
    migration.by_pacemaker()
    story.until(lambda: migration.holds("crm_mon -1A | grep 'kvmha-keep.*with 1 snapshots'"))
    migration.cost_nothing()
    assert "with 1 snapshots" in run(story, "status silent=20")
    migration.source.run("virsh snapshot-delete web1 x --metadata; crm_resource -r vm-web1 --clear")


def test_the_target_refuses(story, migration):
    migration.target.run(NAMESAKE)
    output = run(story, f"move_vm web1 to={migration.target.name}", 1)
    migration.target.run("virsh undefine web1")
    migration.cost_nothing()
    assert "web1 did not migrate" in output and "already exists with uuid" in output


def test_the_link_is_cut(migration):
    output = migration.begin()
    migration.source.run(DATA_LINK.format("add"))
    try:
        migration.cost_nothing()
    finally:
        migration.source.run(DATA_LINK.format("del"))
    assert "no memory was sent for 60 s" in output.result()


def test_it_times_out(story, migration):
    operation = migration.source.run(f'cibadmin --query --xpath "{OPERATION}"').stdout
    shorter = """sed 's/timeout="[^"]*"/timeout="90s"/' | """
    migration.source.run(f"{shorter}cibadmin --modify --xml-pipe", text=operation)
    try:
        output = run(story, f"move_vm web1 to={migration.target.name}", 1)
        migration.cost_nothing()
        assert "it did not finish in 60 s" in output
    finally:
        migration.source.run("cibadmin --modify --xml-pipe", text=operation)


def test_the_targets_qemu_dies_after_the_command_and_the_master(story, migration):
    kill_at(story, "% (to cancel", "kvmha.move_vm", "web1", f"to={migration.target.name}")
    story.until(migration.is_sending)
    migration.source.run("systemctl kill --signal=KILL salt-minion; systemctl stop salt-minion")
    story.lab.master.kill()
    migration.target.run(f"kill -KILL $({PID})")
    migration.cost_nothing()
    migration.source.run("systemctl start salt-minion")
    story.lab.wait_minions()
    migration.source.run(f"virsh migrate-setspeed web1 {UNLIMITED}")
    assert f"runs on {migration.target.name}" in run(
        story, f"move_vm web1 to={migration.target.name}"
    )
    assert not migration.holds("cibadmin --query | grep -E 'kvmha-(start|target|keep-vm)'")


def test_libvirt_restarts_on_the_source(migration):
    output = migration.begin()
    migration.source.run("systemctl restart libvirtd")
    migration.cost_nothing()
    assert "web1 did not migrate" in output.result()


@pytest.mark.disrupts(hosts=1)
def test_the_target_dies(story, migration):
    output = migration.begin()
    story.lab.off(migration.target.name)
    migration.cost_nothing()
    assert "web1 did not migrate" in output.result()
    story.lab.on(migration.target.name)
    story.until(story.is_whole)


@pytest.mark.disrupts(hosts=1, vms=["web1"])
def test_the_source_dies_and_the_vm_fails_over(story, migration):
    migration.by_pacemaker()
    story.until(migration.is_sending)
    migration.source.run("crm_resource -r vm-web1 --clear")
    story.lab.off(migration.source.name)
    story.guest("web1").wait(after=migration.written)
    assert not story.guest("web1").losses(migration.written)
    story.lab.on(migration.source.name)
    story.until(story.is_whole)
    host = story.lab.node(story.host_of("web1"))
    print(
        f"QEMU: {migration.pid} on {migration.source.name} -> {host.run(PID).stdout} on {host.name}"
    )
