"""The tmpfs on /run/kvmha is mounted over a folder that is in use. All mounts are real."""

from __future__ import annotations

import fcntl
import subprocess

import pytest

from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.stack.host.run_folder import mount
from tests.support.small_tmpfs import fill, tmpfs


class Meanwhile(Runner):
    """Calls ``before`` and ``after`` around the mount on the folder."""

    def __init__(self, before, after):
        super().__init__()
        self.before, self.after = before, after

    def run(self, argv, **options):
        if argv[:2] != ["mount", "--bind"]:
            return super().run(argv, **options)
        self.before()
        result = super().run(argv, **options)
        self.after()
        return result


@pytest.fixture
def folder(tmp_path):
    with tmpfs(tmp_path / "run") as run:
        subprocess.run(["mount", "--make-shared", run], check=True)  # as under systemd
        files.write(run / "kvmha/vms/kept", "old")
        yield run / "kvmha"


def test_markers_survive_and_a_full_run_does_not_matter(folder, tmp_path):
    def shell(script):
        return lambda: subprocess.run(["sh", "-ec", script], cwd=folder, check=True)

    shell("touch gone changed twice")()
    time = (folder / "vms/kept").stat().st_mtime_ns
    before = shell("rm gone; mkdir new; printf 1 | tee new/added changed > twice")
    mount(Meanwhile(before, shell("printf 2 > twice")), tmp_path)
    found = {path.name: path.read_text() for path in folder.rglob("*") if path.is_file()}
    assert found == {"kept": "old", "added": "1", "changed": "1", "twice": "2"}
    assert (folder / "vms/kept").stat().st_mtime_ns == time
    fill(folder.parent)
    (folder / "cib.xml").write_bytes(bytes(20 * 1024**2))


def test_a_lock_stays_taken(folder, tmp_path):
    take = ["flock", "--nonblock", folder / "vms/kept", "true"]
    with (folder / "vms/kept").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        mount(Runner(), tmp_path)
        assert subprocess.call(take) == 1
    assert subprocess.call(take) == 0


@pytest.mark.parametrize("order", [1, -1], ids=["before", "after"])
def test_an_interrupted_run_is_continued(folder, tmp_path, order):
    with pytest.raises(ZeroDivisionError):
        mount(Meanwhile(*[lambda: 1 / 0, lambda: None][::order]), tmp_path)
    mount(Runner(), tmp_path)
    mount(Runner(), tmp_path)
    assert Runner().run(["findmnt", "--raw"]).stdout.count(str(folder)) == 1
    assert (folder / "vms/kept").read_text() == "old"


def test_both_mount_points_get_the_selinux_label_of_run(folder, tmp_path):
    label, found = "system_u:object_r:var_run_t:s0", []
    files.set_label(folder.parent, label)
    files.set_label(folder, "system_u:object_r:initrc_runtime_t:s0")

    class Noting(Runner):
        def run(self, argv, **options):
            if argv[0] == "mount":
                found.append(files.label(argv[-1]))
            return super().run(argv, **options)

    mount(Noting(), tmp_path)
    assert found == [label, label]
