"""All pieces. After a change, run ``./check --long --collect`` for the table in README.md.

A file meets the lab as the files before it have left it. Sites that filter packets, mount XFS, run
o2cb or read a watchdog's settings need the compiled kernel.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from lab.nas import MOUNT, NFS, SMB
from tests.pieces import pillars
from tests.pieces.piece import Part, Piece, Site

# A file's tests one after the other, files side by side.
SIDE_BY_SIDE = ("-n", "logical", "--dist", "loadfile", "--no-loadscope-reorder")
REST = ()  # the tests of a file that no piece names


def live(**words: Sequence[str]) -> dict[str, Sequence[str]]:
    """Return ``Piece.tests`` for the files ``tests/long/test_KEYWORD_live.py``."""
    return {f"long/test_{name}_live.py": chosen for name, chosen in words.items()}


def whole(*names: str) -> dict[str, Sequence[str]]:
    """Return ``Piece.tests`` for the files ``tests/long/test_NAME.py``."""
    return {f"long/test_{name}.py": REST for name in names}


_PROVEN = {"failover": True}
_MAIN_JOB = {"cluster/test_main_job.py": REST}
_BARE = Site(pillars.demo(validate=_PROVEN), image="bare", deployed=False)
_DEMO = Site(pillars.demo())
_NEW = Site(pillars.one_vm(validate=_PROVEN), deployed=False)
_TWO_HOSTS = Site(pillars.cluster(2), nodes=2, mem="1536M", deployed=False)  # pcsd needs a third
_LIVED_IN = Site(pillars.lived_in(), bmc=True, iscsi=True)
_LINUX = Site(pillars.lived_in(linux=True))
_BACKED_UP = Site(pillars.lived_in(linux=True, vm_backups={"directory": MOUNT}), nas=[NFS] * 3)
_OF_A_RELEASE = Site(pillars.of_1_0(), nas=[NFS] * 3, deployed=False)
_BREADTH = Site(pillars.BREADTH, bmc=True, kernel="compiled")
_ISCSI = Site(pillars.EXAMPLES / "iscsi.sls", iscsi=True, kernel="compiled")
_LUNS = ("sbd", "vmstore", "gfs")
_AGEING = Site(pillars.on_both_filesystems(2), nodes=2, mem="1536M", bmc=True, iscsi=True)
UNATTENDED = Site(pillars.unattended(), iscsi=True, uplinks=True)
WITH_CONSOLES = Site(pillars.with_consoles(), nodes=2, mem="1536M")
MANY_VMS = Site(pillars.many_vms(0), namespaces=True, deployed=False)
# The file's other tests need a newer swtpm than Debian 12 and 13 have.
_OLD_SWTPM = {"long/test_tpm_migrates.py": ["an_old_swtpm"]}
_OF_AGENTS = (
    "(sweep and not single_call) or _agent.py or boot_script or firmware_state or guest_monitor"
    " or halted_guests or suspended_checks or migration_failures or migration_queries"
    " or retry_priorities or uplink_devices or watches_half_broken"
)

# fmt: off
QUICK = Piece("check", "the main job with a power loss, in the lab", _MAIN_JOB,
              Site(pillars.demo(), release="bookworm", image="bare", deployed=False))
SLOW = Piece("slow", "the tests marked slow that need no lab",
             dict.fromkeys(["simulated/", "salt/", "contract/", "unit/", "manual/", "page/"], REST),
             options=(*SIDE_BY_SIDE, "-m", "slow"))

# Together they show each promise of the project's README.
CORE = (
    Piece("deployment", "bare hosts to a failover: plan, consent, a killed run, a second run",
          _MAIN_JOB, _BARE),
    Piece("failures", "a host loses storage or power; notifications",
          live(notifications=["delivers_a_test", "power_cut"], host_failures=REST, promises=REST),
          _DEMO),
    Piece("network", "an outage of the whole network costs nothing; a waiting host is fenced",
          live(dead_board=REST, network_wait=REST),
          Site(pillars.on_both_filesystems(3), bmc=True, kernel="compiled")),
    Piece("fast-failover", "a dead host is fenced by reservations on LIO; nobody else is",
          live(flushed_writes=REST, fast_failover=REST),
          Site(pillars.on_array(3, "gfs"), mem="1536M", array=_LUNS, kernel="compiled"), then=[
        Part(live(fast_failover=["two_hosts"]),
             Site(pillars.on_array(2), nodes=2, mem="1536M", array=_LUNS, kernel="compiled")),
    ]),
    Piece("hosts", "maintenance with permission; a rolling patch and a reboot with live migration",
          live(disk_names=REST, maintenance=["a_paused_vm", "is_switched_off"], real_updates=REST,
               reboot=REST), _LINUX),
    Piece("guests", "import from VMware, snapshots, a proven backup; a restore onto a new cluster",
          whole("imported_guest_boots")
          | live(vm_backups=["a_proof", "in_place"], snapshots=REST, rebuilt_cluster=REST),
          _BACKED_UP),
    Piece("drills", "disk leases; drills that cut links and fence",
          live(migration=["second_start", "by_virtlockd"], drills=["[partition3]", "[isolate]"]),
          _BREADTH),
    Piece("upgrade", "upgrades from 1.2.0, 1.1.0 and 0.1.0 by the manual restart no VM",
          live(upgrade_with_backups=["[1.2.0]"]), _OF_A_RELEASE, then=[
        Part(live(upgrade_with_backups=["[1.1.0]"]), _OF_A_RELEASE),
        Part(live(upgrade=REST),
             Site(pillars.on_storage(["lun1"], ["ocfs1", "gfs1", "vol1"]), deployed=False)),
    ]),
    Piece("adoption", "a cluster of pcs is adopted", live(adopt_cluster=["[pcs]"]), _TWO_HOSTS),
    Piece("outages", "full disks, lost uplinks, blackouts; a missing disk, a panic",
          live(sick_hosts=["a_full_system_disk"], coming_back=REST), UNATTENDED),
)

FURTHER = (
    Piece("highstate", "to a cluster from a saved form, and with a key in the pillar",
          live(highstate=REST), replace(_NEW, image="bare"), then=[
        Part(live(own_key=REST), Site(pillars.one_vm(), image="bare", deployed=False)),
    ]),
    Piece("from-rpm", "the main job, installed from the RPM", whole("installed_main_job"), _BARE),
    Piece("sles-15", "the main job, installed from the wheel", _MAIN_JOB,
          replace(_BARE, release="sles-15", installed="wheel")),
    Piece("sles-16", "the main job, installed from Git", _MAIN_JOB,
          replace(_BARE, release="sles-16", installed="git",
                  pillar=pillars.demo("gfs2", validate=_PROVEN))),
    Piece("selinux", "a deployment, failures, a migration, a snapshot and a backup; no denial",
          live(selinux=REST),
          Site(pillars.under_selinux(), nodes=2, release="trixie-selinux", mem="1536M",
               deployed=False)),
    Piece("tutorial", "the tutorial as written", live(tutorial=REST),
          replace(_DEMO, release="bookworm", kernel="compiled", booted=False)),
    Piece("how-tos", "as written: the stock agent, the replacement of a SAN, the small site",
          live(stock_agent=REST, replace_san=REST),
          Site(pillars.on_old_san(), iscsi=True, array=("sbd", "vmstore")), then=[
        Part(live(small_site=REST),
             Site(pillars.cluster(), mem="1536M", kernel="compiled", bmc=True, iscsi=True,
                  nas=[NFS] * 3, deployed=False)),
    ]),
    Piece("first-runs", "first deployments with kills, losses, firewalld, two links; adoptions",
          live(killed=REST), _NEW, then=[
        Part(live(losses=REST), _NEW),
        Part(live(preview=REST), replace(_BREADTH, image="bare", deployed=False)),
        Part(live(firewalld=REST), Site(pillars.one_vm(), kernel="compiled", deployed=False)),
        Part(live(links=REST), Site(pillars.two_links(), kernel="compiled", deployed=False)),
        Part(live(standalone=REST), replace(_AGEING, pillar=pillars.without_vms(), deployed=False)),
        # Its commands are those of crmsh 4, as on SLES 15.
        Part(live(adopt_cluster=REST), replace(_TWO_HOSTS, release="bookworm")),
    ]),
    Piece("conversions", "from kvmha 1.0.0, from OCFS2 to GFS2, from SLES 15 to 16",
          live(upgrade_with_backups=REST), _OF_A_RELEASE, then=[
        Part(live(to_gfs2=REST), Site(pillars.on_ocfs2())),
        Part(live(sles_16=REST),
             Site(pillars.ready_for_sles_16(), nodes=2, release="sles-15", becomes="sles-16")),
    ]),

    Piece("small-clusters", "years of two hosts; from one node to five; a qdevice; no SBD disks",
          live(network_loss=["0-0]", "announced"], command=REST, selectors=REST, clone=REST,
               cdrom=REST, history=REST, pinned=REST, fencing_changes=REST, known_to_start=REST,
               check_filesystem=REST, storage_growth=REST, rename=REST), _AGEING, then=[
        Part(live(one_of_two=REST), Site(pillars.lived_in(2, linux=True), nodes=2)),
        Part(live(nodes=REST), Site(pillars.lived_in(2, slots=5), nodes=5)),
        Part(live(network_wait=["two_hosts"], qdevice=REST, small=REST),
             Site(pillars.lived_in(2, slots=2))),
        Part(live(watchdog=REST, killed=["two_values"], diskless=["watchdogs_alone"]),
             Site(pillars.cluster(3, pillars.DISKLESS))),
        Part(live(diskless=["qdevice"]), Site(pillars.diskless_pair(), deployed=False)),
    ]),
    Piece("maintenance", "restores, updates, broken hosts; new settings, disks and master",
          live(scenario=REST, backup=REST, maintenance=REST), _LIVED_IN, then=[
        Part(live(broken_host=REST, meanwhile=REST, settings=REST), _LIVED_IN),
        Part(live(vm_disks=REST, passwords=REST), _LIVED_IN),
        Part(live(maintenance=["whose_watchdog"], drill_preview=REST, new_master=REST,
                  notifications=REST),
             Site(pillars.one_vm(), kernel="compiled")),
    ]),
    Piece("sick-hosts", "each daemon is killed, frozen and restarted; each failure of a migration",
          live(sick_hosts=REST, daemons=REST, failed_migrations=REST), UNATTENDED),
    Piece("vms", "harmless drills, commands for VMs; hot plug, UEFI and TPM; a hundred VMs",
          live(harmless_drills=REST, vm_commands=REST, vm_verbs=REST), _LINUX, then=[
        Part(live(guests=REST), replace(_DEMO, binding=True)),
        Part(live(hundred=REST), MANY_VMS),
    ]),
    Piece("page", "keys from Cockpit reach a guest that moves; AppArmor with snapshots",
          live(confined=REST, page=REST), WITH_CONSOLES),
    Piece("backups", "backups beside maintenance, on a NAS that fails, and with power cuts",
          live(vm_backups=REST), _BACKED_UP, then=[
        Part(live(nas=REST), Site(pillars.on_a_nas(), mem="1536M", nas=[NFS, SMB, NFS])),
        Part(live(vm_jobs_power_cuts=REST), Site(pillars.two_linux_guests(), mem="1536M")),
    ]),
    Piece("life", "random histories of one VM, with disk leases and AppArmor", live(histories=REST),
          Site(pillars.lived_in(2, vm_backups={"directory": MOUNT}), nodes=2, nas=[NFS] * 2)),
    Piece("losses", "slow guests; each kind of storage fails, hangs and stalls; a lost network",
          live(slow_guests=REST, storage_loss=REST),
          Site(pillars.on_storage(pillars.DISK_OF), mem="1536M"), then=[
        Part(live(network_loss=["outage", "announced"]),
             Site(pillars.on_both_filesystems(3))),
        Part(live(write_errors=REST), Site(pillars.without_serial_logs(), nodes=2)),
    ]),

    Piece("iscsi", "a deployment on iSCSI; paths fail; the array stalls; the SAN's states",
          live(stores=["behind_iscsi"]), _ISCSI, then=[
        Part(live(storage_loss_iscsi=REST), replace(_ISCSI, pillar=pillars.on_iscsi(), nodes=2)),
        Part(live(san=REST), replace(_ISCSI, nodes=1, deployed=False)),
        Part(live(array_stall=["two_portals"]), Site(pillars.on_iscsi(), nodes=2, iscsi=True)),
        Part(live(array_stall=REST), Site(pillars.on_one_portal(), nodes=2, iscsi=True)),
    ]),
    Piece("o2cb", "OCFS2's own stack without and under Pacemaker; XFS; the only SBD disk is lost",
          live(filesystems=["classic"]), replace(_NEW, kernel="compiled"), then=[
        Part(live(stores=["classic"]), Site(pillars.o2cb_and_xfs(), kernel="compiled")),
        Part(live(stores=REST, diskless=REST),
             Site(pillars.xfs_on_a_volume(), nodes=2, kernel="compiled")),
    ]),
    Piece("states", "tiers, guest monitors, migration; single states; IPMI and SBD",
          live(tiers=REST, monitors=REST, migration=REST, filesystems=REST, clvm=REST, disks=REST,
               domain=REST, networks_pools=REST, metrics=REST, adopt=REST)
          | whole("race_of_nodes") | live(fencing=REST, writers=REST), _BREADTH),
    Piece("acceptance", "the acceptance test with broken fencing, and after the repair",
          live(acceptance=REST),
          Site(pillars.lived_in(vm_backups={"directory": "/srv/fast"}), kernel="compiled")),
    Piece("drills-hosts", "drills that cost a host",
          live(drills=["[partition3_fencing]", "[freeze]", "[power_off]", "[crash_dc]"]), _BREADTH),
    Piece("drills-others", "all other drills, their refusals, and each fault by itself",
          live(drill_watched=REST, planted=REST, faults=REST, drills=REST), _BREADTH),

    SLOW,
    Piece("sweep", "each call and each write of the agents fails and hangs", {"sweep/": REST},
          options=("-n", "logical", "-m", "slow")),
    Piece("bash-4.4", "the agents' tests on the bash of SLES 15; needs micromamba or conda",
          {"sweep/": REST, "contract/": REST},
          options=(*SIDE_BY_SIDE, "--bash=4.4", "-k", _OF_AGENTS)),
    Piece("salt-3006", "all tests of Salt, on 3006", {"salt/": REST}, options=SIDE_BY_SIDE,
          venv=".venv-3006"),
    Piece("tools", "the lab's commands; installations, restic, Borg, libguestfs; an old swtpm",
          {"lab/": REST} | whole("install_live", "backups_off_site", "one_file_back") | _OLD_SWTPM),
    Piece("programs-trixie", "all contract tests; real guests and killed jobs without a lab",
          {"contract/": REST} | _OLD_SWTPM
          | whole("busy_guest_migrates", "cloud_image_boots", "firmware_follows",
                  "vms_leave_live", "running_guest_changes", "notifications_of_three",
                  "snapshot_kills", "vm_backup_killed", "restore_and_proof"),
          options=SIDE_BY_SIDE, chroot="trixie"),
    Piece("programs-sid", "all contract tests; a guest with a TPM migrates",
          {"contract/": REST} | whole("tpm_migrates"),
          options=SIDE_BY_SIDE, chroot="sid"),
)
# fmt: on

LONG = (*CORE, *FURTHER)
ALL = (QUICK, *LONG)
