"""The real cloud-init on Debian's cloud kernel reads a seed of kvmha. Needs no lab."""

from __future__ import annotations

import pytest
import yaml

from kvmha.core.wait import eventually
from kvmha.operations.deployment.vm_entries.desired import Options, changed
from lab import cloud_guest
from tests.long.linked_hosts import linked
from tests.support.real import disks
from tests.support.real.firmware_hosts import VIRSH

pytestmark = pytest.mark.timeout(3600)
MAC, ADDRESS = "52:54:00:12:34:56", "192.168.56.50"
NETWORK = {
    "version": 2,
    "ethernets": {
        "lan": {"match": {"macaddress": MAC}, "set-name": "lan", "addresses": [f"{ADDRESS}/24"]}
    },
}


@pytest.fixture(name="pair")
def hosts_with_a_cloud_image():
    image = cloud_guest.build()
    vm = {"name": "web1", "type": "qemu", "memory": "512MiB", "heartbeat": "serial"}
    with linked(vm) as pair:
        key, store = pair.site.folder / "key", pair.site.store
        disks.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(key))
        pair.hosts[0].run(f"install -m 644 {image}/kernel {image}/initrd {store}")
        user = {"name": "alice", "ssh_authorized_keys": [key.with_suffix(".pub").read_text()]}
        boot = {part: f"{store}/{part}" for part in ("kernel", "initrd")}
        vm |= {
            "migrate": True,
            "disks": [{"file": "os.raw", "size": "1GiB", "source": f"{image}/cloud.img"}],
            "interfaces": [{"bridge": "br0", "mac": MAC}],
            "seed": {
                "user_data": "#cloud-config\n" + yaml.safe_dump({"users": [user]}),
                "network_config": yaml.safe_dump(NETWORK),
            },
            "domain": {"os": boot | {"cmdline": cloud_guest.COMMAND_LINE}},
        }
        yield pair


def ssh(pair, command, user="alice"):
    options = "-F none -o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null"
    login = f"ssh {options} -o LogLevel=error -i {pair.site.folder}/key {user}@{ADDRESS}"
    return pair.hosts[0].run(f"{login} '{command}' 2>&1 || true").strip()


def boots(pair):
    """Start the VM; return the host name in its login prompt."""

    def prompts():
        return [line.split()[0] for line in pair.console().splitlines() if " login:" in line]

    pair.hosts[0].act("start", "web1")
    eventually(lambda: "" if prompts() else pair.console()[-3000:] or "silent", timeout=1500)
    return prompts()[0]


def remove_seed(pair, host):
    del pair.vm["seed"]
    name = pair.vm["name"]
    with pytest.raises(RuntimeError, match="still names it"):
        pair.call("libvirt_disk.apply", f"ha-host{host + 1}")
    assert "- domain:web1:seed (was a seed)" in pair.deploy().text()
    assert "seed.iso" not in pair.hosts[host].run(f"{VIRSH} dumpxml {name}; ls {pair.folder}")


def test_the_guest_takes_user_key_and_address_migrates_and_lets_go_of_its_seed(pair):
    pair.deploy()
    assert boots(pair) == "web1", pair.console()
    eventually(lambda: ssh(pair, "echo").strip(), timeout=300, interval=3)
    seen = ssh(pair, "whoami; hostname; uname -r; ip -br -4 address; lsblk -nro NAME,LABEL,RO")
    print(seen, ssh(pair, "cloud-id"), sep="\n")
    assert seen.split()[:2] == ["alice", "web1"]
    assert "-cloud-amd64" in seen and f"{ADDRESS}/24" in seen and "vdb cidata 1" in seen
    boot = ssh(pair, "cat /proc/sys/kernel/random/boot_id")

    pair.vm["seed"]["user_data"] += "#" * 20000  # the other host opens a file of another size
    pair.deploy()
    assert pair.objections() == ""
    pair.migrate()
    remove_seed(pair, 1)
    assert ssh(pair, "cat /proc/sys/kernel/random/boot_id; lsblk -nro NAME") == f"{boot}\nvda"
    assert not pair.call("libvirt_domain.plan", "ha-host2", vm="web1", live=True).pending


def test_the_key_of_create_vm_logs_in_as_the_default_user(pair):
    key = (pair.site.folder / "key.pub").read_text()
    pair.vm["seed"] |= changed({"name": "web1"}, Options(ssh_keys=key), {})["seed"]
    pair.deploy()
    assert boots(pair) == "web1", pair.console()
    eventually(lambda: ssh(pair, "echo", "debian"), timeout=300, interval=3)
    assert ssh(pair, "whoami", "debian") == "debian"


def test_a_seed_on_a_cd_rom_is_ejected_before_it_is_deleted():
    vm = {"name": "web1", "type": "qemu", "memory": "32MiB", "migrate": True}
    vm |= {"disks": [{"file": "os.raw", "size": "1MiB", "bus": "sata"}], "seed": {"user_data": "a"}}
    with linked(vm) as pair:
        pair.deploy()
        pair.hosts[0].act("start", "web1")
        assert "sdf" in pair.hosts[0].run(f"{VIRSH} domblklist web1 | grep seed.iso")
        remove_seed(pair, 0)
        pair.migrate()
