"""iscsiadm and multipath themselves, on copies of their folders in a mount namespace; no kernel."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from kvmha.stack.storage.iscsi.iscsi import NODES
from tests.conftest import ROOT

IQN = "iqn.2026-11.lab.kvmha:san"
SECRETS = {"san": "pa55 w#rd-in", "san.back": "pa55-out"}
# open-iscsi keeps its records in the first on Debian 12, in the second on Debian 13.
FOLDERS = ("etc", "var/lib/iscsi")

_BEGIN = """
import json, sys
sys.path[:0] = [{library!r}]
from kvmha.stack.storage.iscsi import desired as build
from kvmha.core.errors import KvmhaError
from kvmha.stack.pillar import load
from kvmha.stack.storage.iscsi import iscsi
from kvmha.stack.storage.multipath import multipath
from kvmha.core.runner import Runner
from pathlib import Path
spec, secrets = load(json.loads({pillar!r})), json.loads({secrets!r})
"""


@pytest.fixture
def inside(tmp_path, example):
    """Return a function that runs Python where FOLDERS are copies; it returns what was printed."""
    for program in ("iscsiadm", "multipath", "unshare"):
        assert shutil.which(program, path="/usr/sbin:/usr/bin:/sbin:/bin"), program
    folders = [folder for folder in FOLDERS if Path("/", folder).is_dir()]
    for folder in folders:
        shutil.copytree(Path("/", folder), tmp_path / folder, symlinks=True)
    mounts = "".join(f"mount --bind {tmp_path / folder} /{folder} && " for folder in folders)

    def run(code, pillar=None):
        begin = _BEGIN.format(
            library=str(ROOT / "_utils"),
            pillar=json.dumps(pillar or example("iscsi")),
            secrets=json.dumps(SECRETS),
        )
        script = tmp_path / "script.py"
        script.write_text(begin + code)
        shell = f"{mounts}exec {sys.executable} {script}"
        done = subprocess.run(
            ["unshare", "--mount", "sh", "-c", shell], capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stderr
        return done.stdout

    return run


# Logging in needs a kernel and a daemon; what comes before it does not.
_RECORDS = """
todo = iscsi.plan(spec, "ha-host1", secrets)
only = type(todo)(tuple(c for c in todo.changes if not c.address.endswith(":session")))
class Seen(Runner):
    argvs = []
    def run(self, argv, **more):
        self.argvs.append(list(argv))
        if argv[0] == "systemctl":
            return None
        return super().run(argv, **more)
iscsi.apply(Seen(), spec, "ha-host1", secrets, only)
"""


def test_iscsiadm_reads_the_records_as_they_were_meant(inside, tmp_path):
    answer = inside(
        _RECORDS
        + """
said = Runner().run(["iscsiadm", "-m", "node", "-S", "-T", spec.storage.iscsi.targets[0].iqn,
                     "-p", "192.168.56.2:3260"]).stdout
print(said)
print("LEFT", iscsi.plan(spec, "ha-host1", secrets).text())
"""
    )
    for line in (
        "node.startup = automatic",
        "node.session.timeo.replacement_timeout = 5",
        "node.conn[0].timeo.noop_out_interval = 2",
        "node.conn[0].timeo.noop_out_timeout = 3",
        "node.session.auth.authmethod = CHAP",
        "node.session.auth.username = lab-initiator",
        f"node.session.auth.password = {SECRETS['san']}",
        "node.session.auth.username_in = lab-target",
        f"node.session.auth.password_in = {SECRETS['san.back']}",
    ):
        assert line in answer.splitlines()
    left = answer.partition("LEFT ")[2].split()
    assert left == [
        *("!", f"iscsi:{IQN}@192.168.56.1:3260:session:", "log", "in"),
        *("!", f"iscsi:{IQN}@192.168.56.2:3260:session:", "log", "in"),
    ]
    folders = (tmp_path / folder for folder in NODES)
    records = [path for folder in folders for path in folder.rglob("*") if path.is_file()]
    assert len(records) == 2
    assert {path.stat().st_mode & 0o777 for path in records} == {0o600}
    name = (tmp_path / "etc/iscsi/initiatorname.iscsi").read_text()
    assert name == "InitiatorName=iqn.2026-11.com.example:ha-host1\n"


def test_no_password_is_an_argument(inside):
    answer = inside(_RECORDS + "print(json.dumps(Seen.argvs))")
    assert "--op" in answer
    assert not [secret for secret in SECRETS.values() if secret in answer]


def test_records_that_discovery_made_are_taken_over(inside):
    answer = inside(
        _RECORDS
        + f"""
places = [Path("/", folder, "{IQN}", "192.168.56.1,3260") for folder in iscsi.NODES]
old = next(place for place in places if place.is_file())
text = old.read_text()
old.unlink()
new = old.with_name("192.168.56.1,3260,1") / "default"
new.parent.mkdir()
new.write_text(text.replace("node.tpgt = -1", "node.tpgt = 1").replace("lab-initiator", "x"))
print(iscsi.plan(spec, "ha-host1", secrets).text())
"""
    )
    key = "node.session.auth.username"
    assert f"~ iscsi:{IQN}@192.168.56.1:3260:{key}: x -> lab-initiator" in answer
    assert "node record" not in answer


def test_multipath_understands_the_file(inside):
    answer = inside(
        """
multipath.write(Runner(), multipath.multipath_format.edit("", multipath.desired_conf(spec, {}, {})))
print(Runner().run(["multipath", "-t"]).stdout)
"""
    )
    lines = [line.strip() for line in answer.splitlines()]
    for line in (
        'find_multipaths "on"',  # multipath's other word for yes
        'user_friendly_names "no"',
        'devnode "^ubd[a-z]"',
        'wwid "3600508b1001c.*"',
        'wwid "360000000000000000e00000000010001"',
        'alias "vmstore"',
        'no_path_retry "queue"',
    ):
        assert line in lines


@pytest.mark.parametrize("before", [None, "defaults {\n}\n"])
def test_a_word_that_multipath_does_not_know_is_an_error_and_changes_nothing(inside, before):
    answer = inside(
        f"""
if {before!r} is not None:
    multipath.CONF.write_text({before!r})
try:
    multipath.write(Runner(), "defaults {{\\n\\tfind_multipathz yes\\n}}\\n")
except KvmhaError as error:
    print(error)
print(multipath.CONF.exists() and multipath.CONF.read_text())
"""
    )
    assert "line 2, invalid keyword in the defaults section: find_multipathz" in answer
    assert answer.splitlines()[1:] == (["False"] if before is None else [*before.splitlines(), ""])


@pytest.mark.parametrize(
    "case", sorted((ROOT / "tests/cases/multipath").iterdir()), ids=lambda case: case.name
)
def test_an_edited_file_is_accepted_and_read_as_multipath_reads_it(inside, case):
    answer = inside(
        f"""
multipath.CONF.write_text(Path("{case}/before.conf").read_text())
multipath.write(Runner(), Path("{case}/after.conf").read_text())
for text in (multipath.CONF.read_text(), Runner().run(["multipath", "-t"]).stdout):
    conf = multipath.multipath_format.Conf(text)
    disks = {{wwid: conf.disk(wwid) for wwid in sorted(conf.aliases())}}
    exceptions = [value for key, value in conf.listed("blacklist_exceptions") if key == "wwid"]
    print(json.dumps([disks, exceptions], sort_keys=True))
"""
    )
    ours, theirs = answer.splitlines()
    assert ours == theirs


def test_files_in_conf_d_count(inside):
    answer = inside(
        """
class NoServices(Runner):
    def run(self, argv, **more):
        shown = "Id=multipathd.service LoadState=loaded ActiveState=active UnitFileState=enabled"
        return super().run(["printf", "%s\\n", *shown.split()])
folder = Path("/etc/multipath/conf.d")
folder.mkdir(parents=True, exist_ok=True)
text = "blacklist {\\nwwid .*\\n}\\ndefaults {\\nuser_friendly_names yes\\n}"
(folder / "site.conf").write_text(text)
plan = multipath.plan(NoServices(), spec)
print(plan.text(), *plan.notes)
"""
    )
    assert "+ multipath.conf:blacklist_exceptions.wwid[360000000000000000e00000000010001]" in answer
    assert "conf.d/site.conf overrides the pillar's defaults.user_friendly_names" in answer


def test_multipath_remembers_the_disks_that_need_a_map(inside):
    answer = inside(
        """
class NoServices(Runner):
    def run(self, argv, **more):
        shown = "Id=multipathd.service LoadState=loaded ActiveState=active UnitFileState=enabled"
        if list(argv[:2]) == ["multipath", "-a"]:  # it needs the kernel's device mapper
            multipath.files.write("/etc/multipath/wwids", f"/{argv[2]}/\\n")
        is_real = list(argv) == ["multipath", "-t"]
        return super().run(argv if is_real else ["printf", "%s\\n", *shown.split()], **more)
plan = multipath.plan(NoServices(), spec)
multipath.apply(NoServices(), spec, plan)
print(plan.text(), "LEFT", multipath.plan(NoServices(), spec).text())
"""
    )
    planned, _, left = answer.partition("LEFT")
    assert "+ multipath.wwids:360000000000000000e00000000010001" in planned
    assert not left.strip()
