"""Two-node clusters as crmsh and pcs build them, command by command."""

from __future__ import annotations

import base64
import subprocess
from concurrent.futures import ThreadPoolExecutor

from lab import guest, sources
from tests.cluster.story import Story
from tests.pieces.pillars import DISK, LINK

SBD = f"{DISK}sbd"
TIMEOUTS = "watchdog-timeout=15 msgwait-timeout=30"
# What Debian's crmsh takes for granted.
AS_ON_SUSE = (
    "chown hacluster /var/lib/pacemaker; ln -sT default /etc/sysconfig"
    "; install -D /etc/default/sbd /usr/share/fillup-templates/sysconfig.sbd"
)
QEMU_CONF = 'user="root"\ngroup="root"\nsecurity_driver="none"\nstdio_handler="file"'
DOMAIN = """<domain type="qemu">
<name>mail</name>
<memory unit="MiB">32</memory>
<os><type arch="x86_64">hvm</type></os><features><acpi/></features><devices>
<disk type="file"><driver cache="none"/><source file="/srv/store/mail.raw"/>
<target dev="hda"/></disk>
<serial type="file"><source path="/srv/store/mail.log" append="on"/></serial></devices></domain>"""
GUEST = base64.b64encode(guest.boot_sector()).decode()
CLONE = "clone interleave=true"
MKFS = f"mkfs.gfs2 -O -p lock_dlm -t old:store -j 2 -J 16 {DISK}gfs"
FILES = (
    f"cd /srv/store; echo '{DOMAIN}' >mail.xml; echo {GUEST} | base64 -d >mail.raw"
    "; truncate -s 1M mail.raw"
)
INIT_BY_CRMSH = f"crm cluster init -y -n old -i vec0 -u -w /dev/watchdog -s {SBD}"
# Debian's `crm cluster join` fails on the paths of csync2, so the second node is added by hand.
JOIN_BY_CRMSH = (
    "crm cluster stop",
    f"crm corosync add-node {LINK}2 ha-host2",
    "crm corosync set quorum.two_node 1; crm corosync set quorum.expected_votes 2",
    "tar -c /etc/corosync/{authkey,corosync.conf} /etc/default/sbd | ssh ha-host2 tar -xC /",
    "ssh ha-host2 systemctl enable sbd corosync pacemaker",
    "ssh ha-host2 crm cluster start & crm cluster start; wait; crm cluster wait_for_startup 300",
)
# A VM on GFS2 that migrates live, with a resource that is not named after it.
VM_BY_CRMSH = (
    MKFS,
    "crm configure property no-quorum-policy=freeze",
    "crm configure primitive dlm ocf:pacemaker:controld op start timeout=90s op stop timeout=100s",
    "crm configure clone cl_dlm dlm meta interleave=true; crm_resource --wait",
    f"crm -F configure primitive store Filesystem device={DISK}gfs directory=/srv/store"
    " fstype=gfs2 op start timeout=120s op stop timeout=120s meta target-role=Stopped",
    "crm configure clone cl_store store meta interleave=true",
    "crm configure order o_dlm Mandatory: cl_dlm cl_store",
    "crm configure colocation c_dlm inf: cl_store cl_dlm",
    "crm resource start cl_store; crm_resource --wait",
    FILES,
    "crm -F configure primitive guest VirtualDomain config=/srv/store/mail.xml"
    " hypervisor=qemu:///system migration_transport=ssh op start timeout=300s"
    " op stop timeout=120s op migrate_to timeout=300s op migrate_from timeout=300s"
    " meta allow-migrate=true target-role=Stopped",
    "crm configure order o_store Mandatory: cl_store guest",
    "crm configure colocation c_store inf: guest cl_store",
    "crm resource start guest",
)
# A VM on GFS2, as Red Hat's guides set it up.
VM_BY_PCS = (
    MKFS,
    "pcs property set no-quorum-policy=freeze",
    f"pcs resource create dlm ocf:pacemaker:controld {CLONE}",
    f"pcs resource create store ocf:heartbeat:Filesystem device={DISK}gfs directory=/srv/store"
    f" fstype=gfs2 {CLONE} --disabled",
    "pcs constraint order dlm-clone then store-clone",
    "pcs constraint colocation add store-clone with dlm-clone",
    "pcs resource enable store-clone --wait=300",
    FILES,
    "pcs resource create mail ocf:heartbeat:VirtualDomain config=/srv/store/mail.xml"
    " hypervisor=qemu:///system op start timeout=300s",
    "pcs constraint order store-clone then mail",
    "pcs constraint colocation add mail with store-clone",
)
BUILT = {
    "crmsh": (
        *((node, AS_ON_SUSE) for node in (0, 1)),
        (0, INIT_BY_CRMSH),
        *((0, command) for command in JOIN_BY_CRMSH),
        (0, "crm configure primitive ip IPaddr2 params ip=192.168.56.200 op monitor interval=20s"),
        (0, "crm configure primitive app ocf:pacemaker:Dummy params passwd=hunter2"),
        (0, "crm configure group web ip app"),
        *((0, command) for command in VM_BY_CRMSH),
    ),
    "pcs": (
        *((node, "echo hacluster:in-the-lab | chpasswd; systemctl start pcsd") for node in (0, 1)),
        (0, "pcs host auth ha-host1 ha-host2 -u hacluster -p in-the-lab"),
        (0, "pcs cluster setup old ha-host1 ha-host2 totem token=10000"),
        (0, f"pcs stonith sbd device setup device={SBD} {TIMEOUTS} --force"),
        (0, f"pcs stonith sbd enable device={SBD} --no-watchdog-validation"),
        (0, "pcs cluster start --all --wait=300"),
        (0, f"pcs stonith create fence fence_sbd devices={SBD} power_timeout=40"),
        (0, "pcs resource create ip ocf:heartbeat:IPaddr2 ip=192.168.56.200 --group web"),
        (0, "pcs resource create app ocf:pacemaker:Dummy passwd=hunter2 --group web"),
        *((0, command) for command in VM_BY_PCS),
    ),
}  # fmt: skip


def install(story: Story, tool: str, folder) -> None:
    """Fetch here what the nodes lack of ``tool``, and let them log in to each other."""
    installed = story.nodes[0].run("cat /var/lib/dpkg/status").stdout
    places = sources.separate_apt(sources.of_suite(story.lab.spec.release), folder, installed)
    folder /= "cache/archives"
    packages = [tool, "csync2" if tool == "crmsh" else "fence-agents-sbd"]
    fetch = ["apt-get", "-qq", *places, "--download-only", "--no-install-recommends", "install"]
    subprocess.run([*fetch, *packages], check=True)
    subprocess.run(["ssh-keygen", "-q", "-t", "rsa", "-N", "", "-f", folder / "id_rsa"], check=True)
    packed = base64.b64encode(subprocess.check_output(["tar", "-cC", folder, "."])).decode()
    script = (
        "set -e; mkdir -p ~/new ~/.ssh; cd ~/new; base64 -d | tar -x; cp id_rsa* ../.ssh"
        "; cat id_rsa.pub >>~/.ssh/authorized_keys; echo StrictHostKeyChecking no > ../.ssh/config"
        "; DEBIAN_FRONTEND=noninteractive eatmydata dpkg -i *.deb; modprobe softdog"
        f"; echo '{QEMU_CONF}' >>/etc/libvirt/qemu.conf; systemctl start libvirtd.socket"
    )
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: node.run(script, text=packed), story.nodes))
