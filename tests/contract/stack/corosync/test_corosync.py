"""corosync: what it accepts, and what writing its files does."""

from __future__ import annotations

import base64
import re
import stat
import sys
from pathlib import Path

import pytest

from kvmha.core.errors import CommandFailed, KvmhaError, StalePlan
from kvmha.core.plan import Disruption
from kvmha.core.runner import Result, Runner
from kvmha.stack.corosync import corosync, desired, node_key
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.pillar import load
from tests.support.domain_leaves import ways, without

KEY = bytes(range(128))
ENCODED = base64.b64encode(KEY).decode()
EXAMPLES = ["lab", "minimal", "two_node", "three_node"]
pytestmark = pytest.mark.tries("corosync", "corosync 3.1", on=["Debian 12", "Debian 13"])


class AsNode(Runner):
    """Runs programs on a machine that is called as the node: corosync looks itself up."""

    def __init__(self, name: str = "ha-host1") -> None:
        super().__init__()
        self.name = name

    def run(self, argv, **options) -> Result:
        script = 'hostname "$0" && exec "$@"'
        return super().run(["unshare", "--uts", "sh", "-c", script, self.name, *argv], **options)


class Running(AsNode):
    """A node on which corosync runs; ``reload`` is the exit code of a reload."""

    def __init__(self, reload: int = 0) -> None:
        super().__init__()
        self.reload = reload
        self.argvs = []

    def run(self, argv, *, ok=(0,), **options) -> Result:
        self.argvs.append(list(argv))
        answers = {"corosync-cmapctl": 0, "corosync-cfgtool": self.reload}
        if argv[0] not in answers:
            return super().run(argv, ok=ok, **options)
        code = answers[argv[0]]
        if ok is not None and code not in ok:
            raise CommandFailed(argv, code, "said no", hint=options.get("hint", ""))
        return Result(tuple(argv), code, "", "", 0.0)


@pytest.fixture
def lab(example):
    return load(example("lab"))


@pytest.fixture
def conf(tmp_path) -> Path:
    return tmp_path / "corosync.conf"


@pytest.mark.parametrize("name", EXAMPLES)
def test_corosync_accepts_what_every_example_builds(name, example):
    spec = load(example(name))
    text = corosync_conf.render(desired.build(spec))
    corosync.accepts(AsNode(spec.nodes[0].name), text)


def test_a_file_is_checked_before_corosync_ever_ran(lab, conf):
    """The package of corosync 3.1.10 leaves it to systemd to make the folder of its state."""
    conf.write_text(corosync_conf.render(desired.build(lab)))
    lines = [
        f"import sys; sys.path[:0] = {sys.path!r}",
        "from kvmha.core.runner import Runner; from kvmha.stack.corosync import corosync as system",
        "system.accepts(Runner(), open(sys.argv[1]).read())",
    ]
    bare = 'hostname ha-host1 && mount -t tmpfs tmpfs /var/lib && exec "$@"'
    argv = ["unshare", "--uts", "--mount", "sh", "-c", bare, "sh", sys.executable, "-c"]
    Runner().run([*argv, "\n".join(lines), str(conf)])


@pytest.mark.parametrize("transport", ["knet", "udpu", "udp"])
def test_corosync_accepts_links_of_ipv6_with_every_transport(transport, example, changed):
    links = {f"nodes[{number}].links": [f"fd00:56::{number + 1}"] for number in range(3)}
    plain = {"transport": transport, "crypto_cipher": "none", "crypto_hash": "none"}
    spec = load(changed(example("lab"), links | {"corosync": plain}))
    corosync.accepts(AsNode(), corosync_conf.render(desired.build(spec)))


SAID = {
    "totem": {
        "join": "60ms",
        "max_messages": 20,
        "send_join": "80ms",
    },
    "interfaces": [{"linknumber": 0, "knet_ping_interval": "200ms", "knet_ping_timeout": "900ms"}],
    "logging": {"debug": "off", "logger_subsys": [{"subsys": "QUORUM", "debug": "off"}]},
    "quorum": {"wait_for_all": True},
}


def test_corosync_accepts_the_file_without_any_value_that_left(example):
    lab = example("lab")
    strict = {**lab, "unmanaged": "remove"}
    before = desired.build(load({**lab, "corosync": SAID}))
    corosync.accepts(AsNode(), corosync_conf.render(before))
    for path in ways(SAID):
        if path[-1] in ("linknumber", "subsys", "knet_ping_interval", "knet_ping_timeout"):
            continue  # names a section, or is half of a pair
        less = load({**strict, "corosync": without(SAID, path)})
        after = desired.build(less, before)
        assert corosync_conf.flatten(after) == corosync_conf.flatten(desired.build(less)), path
        corosync.accepts(AsNode(), corosync_conf.render(after))


def test_corosync_accepts_what_we_make_of_the_packages_file(lab):
    shipped = corosync_conf.parse(
        "totem {\nversion: 2\ncluster_name: debian\ncrypto_cipher: none\ncrypto_hash: none\n}\n"
        "logging {\nto_logfile: yes\nlogfile: /var/log/corosync/corosync.log\n"
        "logger_subsys {\nsubsys: QUORUM\ndebug: off\n}\n}\n"
        "nodelist {\nnode {\nname: node1\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n"
    )
    corosync.accepts(AsNode(), corosync_conf.render(desired.build(lab, shipped)))


def test_what_corosync_refuses_is_not_written(example, changed, conf):
    # A foreign key is kept, so it is corosync that has to refuse it, in its own words.
    corosync.apply_conf(AsNode(), load(example("lab")), path=conf)
    conf.write_text(conf.read_text().replace("version: 2", "version: 2\n    ip_version: ipv5"))
    broken = conf.read_text()
    spec = load(changed(example("lab"), {"corosync.token": "12s"}))
    with pytest.raises(CommandFailed, match="ip_version"):
        corosync.apply_conf(AsNode(), spec, path=conf)
    assert conf.read_text() == broken


def test_a_bare_node_gets_its_file_and_then_nothing_is_left(lab, conf):
    plan = corosync.plan_conf(AsNode(), lab, conf)
    assert plan and not conf.exists() and plan.disruption is Disruption.NONE
    assert corosync.apply_conf(AsNode(), lab, plan.digest, conf) == plan
    assert not corosync.plan_conf(AsNode(), lab, conf)


def test_nothing_to_do_starts_no_program(lab, conf):
    corosync.apply_conf(AsNode(), lab, path=conf)
    runner = AsNode()
    assert not corosync.apply_conf(runner, lab, path=conf)
    assert runner.started == 0


def test_a_running_corosync_reloads_what_it_can(example, changed, lab, conf):
    corosync.apply_conf(AsNode(), lab, path=conf)
    spec = load(changed(example("lab"), {"corosync.token": "12s"}))
    runner = Running()
    plan = corosync.apply_conf(runner, spec, path=conf)
    assert plan.disruption is Disruption.RELOAD
    assert runner.argvs[-1] == ["corosync-cfgtool", "-R"]


def test_a_running_corosync_is_not_reloaded_for_more(example, changed, lab, conf):
    corosync.apply_conf(AsNode(), lab, path=conf)
    spec = load(changed(example("lab"), {"cluster.name": "omega"}))
    runner = Running()
    assert corosync.apply_conf(runner, spec, path=conf).disruption is Disruption.CLUSTER_STOP
    assert ["corosync-cfgtool", "-R"] not in runner.argvs
    assert "cluster_name: omega" in conf.read_text()


def test_a_failed_reload_puts_the_old_file_back(example, changed, lab, conf):
    corosync.apply_conf(AsNode(), lab, path=conf)
    before = conf.read_text()
    spec = load(changed(example("lab"), {"corosync.token": "12s"}))
    with pytest.raises(CommandFailed, match="file was restored"):
        corosync.apply_conf(Running(reload=1), spec, path=conf)
    assert conf.read_text() == before


def test_another_plan_than_the_one_shown_is_refused(example, changed, lab, conf):
    corosync.apply_conf(AsNode(), lab, path=conf)
    spec = load(changed(example("lab"), {"corosync.token": "12s"}))
    shown = corosync.plan_conf(AsNode(), spec, conf)
    before = conf.read_text().replace("to_syslog: yes", "to_syslog: yes\n    debug: on")
    conf.write_text(before)
    with pytest.raises(StalePlan):
        corosync.apply_conf(AsNode(), spec, shown.digest, conf)
    assert conf.read_text() == before


# --- authkey -----------------------------------------------------------------------------------


def test_the_key_is_written_for_root_alone_and_never_shown(lab, tmp_path):
    path = tmp_path / "authkey"
    plan = node_key.apply_authkey(AsNode(), lab, ENCODED, path=path)
    assert path.read_bytes() == KEY
    assert stat.S_IMODE(path.stat().st_mode) == 0o400
    assert ENCODED not in str(plan.to_dict()) and ENCODED[:12] not in str(plan.to_dict())
    assert plan.changes[0].new == node_key.fingerprint(KEY) and len(plan.changes[0].new) == 8
    assert not node_key.plan_authkey(AsNode(), lab, ENCODED, path)


def test_a_key_that_others_can_read_is_put_right(lab, tmp_path):
    path = tmp_path / "authkey"
    path.write_bytes(KEY)
    path.chmod(0o644)
    plan = node_key.apply_authkey(AsNode(), lab, ENCODED, path=path)
    assert plan.text() == "~ corosync:authkey@mode: 0644 -> 0400"
    assert stat.S_IMODE(path.stat().st_mode) == 0o400


def test_another_key_under_a_running_corosync_needs_a_stop(lab, tmp_path):
    path = tmp_path / "authkey"
    path.write_bytes(bytes(128))
    assert node_key.plan_authkey(AsNode(), lab, ENCODED, path).disruption is Disruption.NONE
    running = node_key.plan_authkey(Running(), lab, ENCODED, path)
    assert running.disruption is Disruption.CLUSTER_STOP


def test_only_the_key_of_this_clusters_encrypted_links_is_in_use(lab, tmp_path):
    def in_use(text):
        (tmp_path / "corosync.conf").write_text(text)
        return node_key.key_in_use(lab, tmp_path / "authkey")

    ours = corosync_conf.render(desired.build(lab))
    assert not in_use(ours)
    (tmp_path / "authkey").write_bytes(KEY)
    assert in_use(ours) == node_key.fingerprint(KEY)
    assert not in_use(ours.replace("alpha", "beta"))
    assert not in_use(ours.replace("192.168.56.", "127.0.0."))
    assert not in_use(re.sub(r"(crypto_\w+): .*", r"\1: none", ours))
    assert not in_use("totem {")


def test_without_a_key_in_pillar_the_plan_says_where_it_comes_from(lab, tmp_path):
    path = tmp_path / "authkey"
    plan = node_key.plan_authkey(AsNode(), lab, None, path)
    assert plan.changes[0].new == "provided by the master during the run"
    with pytest.raises(KvmhaError, match=r"kvmha_authkey.*hint"):
        node_key.apply_authkey(AsNode(), lab, None, path=path)
    assert not path.exists()


@pytest.mark.parametrize("text, message", [("?", "not valid base64"), ("QUJD", "3 bytes")])
def test_a_key_that_corosync_would_not_take_is_refused(lab, tmp_path, text, message):
    with pytest.raises(KvmhaError, match=message):
        node_key.plan_authkey(AsNode(), lab, text, tmp_path / "authkey")


# --- status ------------------------------------------------------------------------------------


def test_status_where_nothing_runs(lab, conf):
    corosync.apply_conf(AsNode(), lab, path=conf)
    runner = Runner()
    status = corosync.status(runner, conf)
    assert (status["running"], status["members"], runner.started) == (False, [], 1)
    assert status["conf_sha256"] == corosync.sha256(conf.read_bytes())
