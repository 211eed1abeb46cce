"""Two hosts enforce Debian's SELinux policy. The last test judges the denials of all others.

``lab/image/selinux.sh`` has the lab's changes to that policy. Commands of the tests come by ssh,
and run unconfined.
"""

from __future__ import annotations

import json
import re

import pytest

from tests.cluster.storage_loss import recover
from tests.long.day_two import run

pytestmark = [pytest.mark.lab, pytest.mark.sequence]

DISK, KEY = "/srv/vmstore/web1/disk0.raw", "/root/.ssh/kvmha_migration"
PROBE = "/run/lab-probe"
DENIAL = re.compile(
    r"denied +\{ (.+?) \}.* scontext=\w+:\w+:(\w+)\S* tcontext=\w+:\w+:(\w+)\S* tclass=(\w+)"
)
# The types of kvmha's processes, and of the files that it writes or labels.
OURS = r"initrc_\w*t|var_run_t|unlabeled_t|virt_(image|log)_t|virtlockd_var_lib_t"
# Denials that Debian's programs also meet without kvmha, as SOURCE TARGET:CLASS PERMISSIONS.
NOT_BY_KVMHA = (
    rf"(virtd|sshd)_t (?!({OURS}):).*",  # permissive in the lab
    r"\w+ (sysfs|proc|proc_\w+|sysctl|sysctl_\w+|cgroup|nsfs|pidfs)_t:.*",  # facts of the kernel
    r"svirt_t \w+:(anon_inode|io_uring) .*",  # QEMU tries io_uring, and does without
    r"svirt_t virtd_t:dir search",  # it logs who has ended it
    r"virtlo(g|ck)d_t bin_t:dir search",  # they look for their own program
    r"systemd_machined_t vsock_device_t:.*",
    r"dmidecode_t memory_device_t:chr_file read",  # for libvirtd: the lab has no DMI table
)


def denials(story):
    """Return a line of the audit logs for each kind of denial."""
    found = {}
    for node in story.nodes:
        for line in node.run("cat /var/log/audit/audit.log*").stdout.splitlines():
            if (match := DENIAL.search(line)) and PROBE not in line:
                permissions, source, target, kind = match.groups()
                found[f"{source} {target}:{kind} {permissions}"] = f"{node.name}: {line}"
    return found


def domains(node, program):
    labels = node.run(f"ps -o label= -C {program}", check=False).stdout.split()
    return {label.split(":")[2] for label in labels}


def hosts(story):
    """Return the host of web1, and the other one."""
    host = story.host_of("web1")
    return sorted(story.nodes, key=lambda node: node.name != host)


def until_logged(story, node, text):
    story.until(lambda: text in node.run("journalctl -t kvmha-agent -o cat").stdout)


@pytest.fixture
def of_the_boot(story):
    """Return the file with the denials before kvmha ran; on a kept lab, a later run finds it."""
    return story.lab.paths.root / "denials.json"


def test_the_hosts_deny_virsh_a_file_in_run_and_log_it(story, of_the_boot):
    assert set(story.everywhere("getenforce").values()) == {"Enforcing"}
    for node in story.nodes:
        node.run(f"systemd-run --wait sh -c 'virsh --version | cat > {PROBE}'")
        assert node.run(f"cat {PROBE}").stdout
        node.run(f"systemd-run --wait sh -c 'virsh --version > {PROBE}'")
        assert not node.run(f"cat {PROBE}").stdout
    logged = f"grep -c '{PROBE}.*:virsh_t:.*permissive=0' /var/log/audit/audit.log"
    story.until(lambda: all(story.succeeds(node.name, logged) for node in story.nodes))
    if not of_the_boot.exists():
        of_the_boot.write_text(json.dumps(denials(story)))


def test_a_deployment_starts_a_confined_guest_with_a_confined_virsh(story):
    story.deploy()
    assert story.guest("web1").wait().journal == "intact"
    host, _ = hosts(story)
    assert domains(host, "qemu-system-x86") == {"svirt_t"}
    story.until(lambda: domains(host, "virsh") == {"virsh_t"})  # the agent's, which awaits reboots
    assert story.deploy()["changes"] == 0
    relabelled = host.run("restorecon -nvR /etc/kvmha /etc/corosync /etc/modules-load.d").stdout
    assert not relabelled


@pytest.mark.disrupts(vms=["web1"])
def test_a_failed_start_has_its_reason(story):
    before, (host, _) = story.guest("web1").wait(), hosts(story)
    host.run(f"mv {DISK} {DISK}.away && virsh destroy web1")
    try:
        reason = "exit-reason=.Cannot access storage file.*No such file or directory"
        story.until(lambda: story.succeeds(host.name, f"cibadmin --query | grep '{reason}'"))
        host.run("crm_resource --wait")
    finally:
        host.run(f"mv {DISK}.away {DISK}")
    run(story, "start_vm web1")
    story.guest("web1").wait(after=before)


def test_a_failed_migration_has_its_reason(story):
    host, other = hosts(story)
    host.run(f"mv {KEY} {KEY}.away")
    try:
        host.run(f"crm_resource --resource vm-web1 --move --node {other.name}")
        until_logged(story, host, "Permission denied (publickey")
    finally:
        host.run(f"mv {KEY}.away {KEY}; crm_resource --resource vm-web1 --clear")
    until_logged(story, host, "[recovered]")
    host.run("crm_resource --wait")


def test_the_guest_migrates_there_and_back(story):
    for target in reversed(hosts(story)):
        run(story, f"move_vm web1 to={target.name}")
        assert story.host_of("web1") == target.name


def test_a_snapshot_is_taken_and_deleted(story):
    assert "was quiesced for" in run(story, "snapshot_vm web1 one")
    run(story, "delete_snapshot web1 one confirm=web1")


def test_the_running_guest_is_backed_up(story):
    assert ", full," in run(story, "backup_vm web1")


@pytest.mark.disrupts(hosts=1)
def test_the_guest_fails_over(story):
    guest, (host, other) = story.guest("web1"), hosts(story)
    before = guest.wait()
    host.run("sync /var/log/audit/audit.log")
    story.lab.off(host.name)
    guest.wait(after=before)
    assert not guest.losses(before)
    assert domains(other, "qemu-system-x86") == {"svirt_t"}
    recover(story)


def test_kvmha_has_caused_no_denial(story, of_the_boot):
    assert set(story.everywhere("getenforce").values()) == {"Enforcing"}
    before, found = json.loads(of_the_boot.read_text()), denials(story)
    print("All denials:", *sorted(found), sep="\n")
    foreign = re.compile("|".join(NOT_BY_KVMHA))
    ours = [line for it, line in found.items() if it not in before and not foreign.fullmatch(it)]
    assert not ours, "\n".join(ours)
