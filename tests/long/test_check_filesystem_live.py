"""Real damage to OCFS2 and GFS2 gets no host fenced, and one job repairs it."""

from __future__ import annotations

import pytest

from tests.long.day_two import boots, run

pytestmark = pytest.mark.lab

# Overwrites the signature of a new file's inode, whose number is its block, and reads it again.
DAMAGE = """
set -e; block=$(stat -c %i {mount}/victim)
forget() {{ sync; sleep 1; sync; echo 3 > /proc/sys/vm/drop_caches; }}
forget; forget
for try in 1 2 3 4 5; do
    dd if={device} of=/run/inode bs=4096 skip=$block count=1 iflag=direct
    printf XXXX | dd of=/run/inode conv=notrunc
    dd if=/run/inode of={device} bs=4096 seek=$block count=1 oflag=direct
    forget
    cat {mount}/victim || exit 0
done; exit 1
"""
OVERDUE = "awk '/^damaged/ && $3 > 60' /run/kvmha/storage/unreachable | grep ."  # twice the timeout


@pytest.mark.parametrize(("name", "vm"), [("vmstore", "ocfs1"), ("gfs", "gfs1")])
@pytest.mark.disrupts(vms=["*"])
def test_damage_gets_nobody_fenced_and_is_repaired_with_consent(story, name, vm):
    (filesystem,) = (it for it in story.spec["storage"]["filesystems"] if it["name"] == name)
    mount, before, host = filesystem["mount"], boots(story), story.lab.node(story.host_of(vm))
    other = next(node for node in story.nodes if node.name != host.name)
    # The other host gives up its lock for the first read, and so has nothing left in its journal.
    other.run(f"echo kept > {mount}/witness; echo lost > {mount}/victim; sync")
    host.run(DAMAGE.format(**filesystem))
    story.until(lambda: story.succeeds(host.name, OVERDUE))
    status = story.lab.master.run("salt-run kvmha.status 2>&1", check=False).stdout
    assert f"filesystem {name} is damaged" in status, status
    assert f"kvmha.check_filesystem {name}" in status

    command = f"check_filesystem {name} confirm={name}"
    assert f"{name} has failed the check" in run(story, command, status=1)
    assert not any(story.everywhere(f"grep ' {mount} ' /proc/mounts || true").values())

    assert f"{name} has passed the check" in run(story, f"{command} repair=True allow=data_loss")
    assert set(story.everywhere(f"cat {mount}/witness").values()) == {"kept"}
    host.run(f"rm {mount}/witness")
    story.until(lambda: bool(story.host_of("ocfs1") and story.host_of("gfs1")))
    story.until(lambda: not story.succeeds(host.name, "grep . /run/kvmha/storage/unreachable"))
    assert boots(story) == before
