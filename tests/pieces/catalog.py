"""All pieces. After a change, run ``scripts/generate`` for the table in README.md.

A file meets the lab as the files before it have left it. Sites that filter packets or mount XFS
need the compiled kernel.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from lab.nas import MOUNT, NFS, SMB
from tests.pieces import pillars
from tests.pieces.piece import Piece, Site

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
_LIVED_IN = Site(pillars.lived_in())
_LINUX = Site(pillars.lived_in(linux=True))
_BACKED_UP = Site(pillars.lived_in(linux=True, vm_backups={"directory": MOUNT}), nas=[NFS] * 3)
_NAS = Site(pillars.on_a_nas(), mem="1536M", nas=[NFS, SMB, NFS])
_MIGRATING = Site(pillars.all_migrating())
_BREADTH = Site(pillars.BREADTH, bmc=True, kernel="compiled")
_ISCSI = Site(pillars.EXAMPLES / "iscsi.sls", iscsi=True, kernel="compiled")
_POWER_CUTS = Site(pillars.two_linux_guests())
_AGEING = Site(pillars.on_both_filesystems(2), nodes=2, mem="1536M", bmc=True, iscsi=True)
UNATTENDED = Site(pillars.unattended(), iscsi=True, uplinks=True)
MANY_VMS = Site(pillars.many_vms(0), namespaces=True, deployed=False)
_OF_AGENTS = (
    "(sweep and not single_call) or _agent.py or boot_script or firmware_state or guest_monitor"
    " or halted_guests or suspended_checks or migration_failures or migration_queries"
    " or network_work or retry_priorities or uplink_devices or watches_half_broken"
)

# fmt: off
QUICK = Piece("check", "the main job with a power loss, in the lab", _MAIN_JOB,
              Site(pillars.demo(), release="bookworm", image="bare", deployed=False))

# Together they show each promise of the project's README.
CORE = (
    Piece("deployment", "bare hosts to a failover: plan, consent, a killed run, a second run",
          _MAIN_JOB, _BARE),
    Piece("failures", "a host loses its storage or power; mail and webhook",
          live(notifications=["delivers_a_test", "power_cut"], host_failures=REST, promises=REST),
          _DEMO),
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
    Piece("upgrade", "an upgrade by the manual restarts no VM", live(upgrade=REST),
          Site(pillars.on_storage(["lun1"], ["ocfs1", "gfs1", "vol1"]), deployed=False)),
    Piece("adoption", "a cluster of pcs is adopted", live(adopt_cluster=["[pcs]"]), _TWO_HOSTS),
)

FURTHER = (
    Piece("debian-12", "the main job", _MAIN_JOB, replace(_BARE, release="bookworm")),
    Piece("sles-15", "the main job", _MAIN_JOB, replace(_BARE, release="sles-15")),
    Piece("sles-16", "the main job", _MAIN_JOB,
          replace(_BARE, release="sles-16", pillar=pillars.demo("gfs2", validate=_PROVEN))),
    Piece("sles-15-to-16", "the hosts are reinstalled with the stand-in for SLES 16, by the manual",
          live(sles_16=REST),
          Site(pillars.ready_for_sles_16(), nodes=2, release="sles-15", becomes="sles-16")),
    *(Piece(f"from-{name}", f"the main job, installed from {source}",
            {"long/test_installed_main_job.py": [f"{name}]"]}, replace(_BARE, image="prepared"))
      for name, source in {"wheel": "the wheel", "git": "Git", "rpm": "the RPM"}.items()),
    Piece("tutorial", "the tutorial as written", live(tutorial=REST),
          replace(_DEMO, release="bookworm", kernel="compiled", booted=False)),
    Piece("highstate", "from a saved form to a cluster", live(highstate=REST),
          replace(_NEW, image="bare")),
    Piece("preview", "a preview of every feature on bare hosts", live(preview=REST),
          replace(_BREADTH, image="bare", deployed=False)),
    Piece("killed", "a first deployment is killed at each step", live(killed=REST), _NEW),
    Piece("losses", "a first deployment loses a minion and a host", live(losses=REST), _NEW),
    # Its commands are those of crmsh 4, as on SLES 15.
    Piece("adoption-crmsh", "a cluster of crmsh is adopted", live(adopt_cluster=REST),
          replace(_TWO_HOSTS, release="bookworm")),
    Piece("standalone", "guests on local disks are adopted while they write; power cuts",
          live(standalone=REST), replace(_AGEING, pillar=pillars.without_vms(), deployed=False)),
    Piece("years", "XML that cannot start; storage is damaged, repaired and grown; a rename",
          live(known_to_start=REST, check_filesystem=REST, storage_growth=REST, rename=REST),
          _AGEING),
    Piece("everyday", "the command, selectors, a clone, CDs, the history, a pinned VM",
          live(command=REST, selectors=REST, clone=REST, cdrom=REST, history=REST, pinned=REST),
          _AGEING),
    Piece("fencing-changes", "a host is fenced while SBD disks and fence agents change",
          live(fencing_changes=REST), _AGEING),
    Piece("new-master", "a drill's preview; a new master takes over",
          live(drill_preview=REST, new_master=REST), Site(pillars.one_vm(), kernel="compiled")),
    Piece("notifications", "messages about a VM, storage and quorum", live(notifications=REST),
          Site(pillars.one_vm())),

    Piece("coming-back", "a missing disk, a full filesystem, a panic, lost uplinks",
          live(coming_back=REST), UNATTENDED),
    Piece("blackouts", "all hosts lose power, or shut down on battery",
          live(coming_back=["a_blackout", "on_battery"]), UNATTENDED),
    Piece("sick-hosts", "full system disks; libvirt, the watcher and the minion die or freeze",
          live(sick_hosts=REST, daemons=["virt", "notifications", "minion"]), UNATTENDED),
    Piece("cluster-daemons", "corosync, SBD and DLM are killed, frozen and restarted",
          live(daemons=REST), UNATTENDED),
    Piece("pacemaker-daemons", "Pacemaker's daemons are killed, frozen and restarted",
          live(daemons=["pacemaker"]), UNATTENDED),
    Piece("one-of-two", "one of two hosts returns from a blackout", live(one_of_two=REST),
          Site(pillars.lived_in(2, linux=True), nodes=2)),

    Piece("updates", "updates that fail or hang; stop and start",
          live(maintenance=["trusts_votes", "updates_stop", "that_hangs", "stops_and_starts"]),
          _LIVED_IN),
    Piece("maintenance", "maintenance with a new key, a stubborn watchdog, no quorum",
          live(scenario=REST, maintenance=REST), _LIVED_IN),
    Piece("restore", "drift, and backups of the configuration", live(backup=REST), _LIVED_IN),
    Piece("mishaps", "broken hosts, and changes during a deployment",
          live(broken_host=REST, meanwhile=REST), _LIVED_IN),
    Piece("settings", "key, links, cipher and name change", live(settings=REST), _LIVED_IN),
    Piece("nodes", "from two nodes to five and back", live(nodes=REST),
          Site(pillars.lived_in(2, slots=5), nodes=5)),
    Piece("pair", "two nodes get a qdevice, become one, then three",
          live(qdevice=REST, small=REST), Site(pillars.lived_in(2, slots=2))),
    Piece("diskless", "SBD without disks; its timeout changes",
          live(watchdog=REST, killed=["two_values"], diskless=["watchdogs_alone"]),
          Site(pillars.cluster(3, pillars.DISKLESS))),
    Piece("diskless-pair", "two nodes and a qdevice lose a node", live(diskless=["qdevice"]),
          Site(pillars.diskless_pair(), deployed=False)),
    Piece("firewalld", "deployment and a drill behind firewalld", live(firewalld=REST),
          Site(pillars.one_vm(), kernel="compiled", deployed=False)),
    Piece("network", "three hosts lose the network, with and without an announcement",
          live(network_loss=["outage", "announced"]), Site(pillars.on_both_filesystems(3))),
    Piece("network-pair", "the same for two hosts", live(network_loss=["0-0]", "announced"]),
          Site(pillars.on_both_filesystems(2), nodes=2)),
    Piece("network-drill", "that outage as a drill", live(network_loss=REST),
          Site(pillars.on_both_filesystems(3), kernel="compiled")),
    Piece("links", "one of two links is lost", live(links=REST),
          Site(pillars.two_links(), kernel="compiled", deployed=False)),

    Piece("vm-commands", "list, move, stop, start and restart", live(vm_commands=REST), _LINUX),
    Piece("hundred", "a hundred VMs on hosts in namespaces; one is emptied, one fenced",
          live(hundred=REST), MANY_VMS),
    Piece("failed-migrations", "each way in which a migration fails",
          live(failed_migrations=REST), UNATTENDED),
    Piece("failed-arrivals", "a killed deployment, and VMs that do not arrive",
          live(vm_commands=["not_diverted", "is_reported", "on_arrival"]), _MIGRATING),
    Piece("upgrade-1.0", "an upgrade from 1.0.0 with a snapshot, backups and notifications",
          live(upgrade_from_1_0=REST), Site(pillars.of_1_0(), nas=[NFS] * 3, deployed=False)),
    Piece("hardware", "hot plug, UEFI and TPM, through libvirt-python", live(guests=REST),
          replace(_DEMO, binding=True)),
    Piece("vm-disks", "disks grow, move and go; new passwords",
          live(vm_disks=REST, passwords=REST),
          replace(_LIVED_IN, bmc=True, iscsi=True, kernel="compiled")),
    Piece("to-gfs2", "from OCFS2 to GFS2 with writing guests and a power cut", live(to_gfs2=REST),
          Site(pillars.on_ocfs2())),
    Piece("vm-backups", "a clone; backups beside hanging disks and maintenance",
          live(vm_backups=REST), _BACKED_UP),
    Piece("nas", "backups, proofs and restores on NFS and SMB; a conversion", live(nas=REST), _NAS),
    Piece("nas-faults", "the NAS fills up, reboots and hangs", live(nas=["a_nas_that"]), _NAS),
    Piece("cuts-snapshot", "power cuts while a snapshot is taken or reverted to",
          live(vm_jobs_power_cuts=["[create", "[revert"]), _POWER_CUTS),
    Piece("cuts-merge", "power cuts while a snapshot is deleted",
          live(vm_jobs_power_cuts=["[delete"]), _POWER_CUTS),
    Piece("cuts-backup", "power cuts during a backup", live(vm_jobs_power_cuts=REST), _POWER_CUTS),

    Piece("lost-filesystems", "OCFS2 and GFS2 fail and hang",
          live(storage_loss=["[ocfs1]", "[gfs1]", "withdraws"]),
          Site(pillars.on_storage(["ocfs1", "gfs1"]))),
    Piece("lost-luns", "slow guests; a volume and a LUN fail and hang",
          live(slow_guests=REST, storage_loss=REST), Site(pillars.on_storage(["vol1", "lun1"]))),
    Piece("stalls", "the array stalls under a guest on each kind of storage",
          live(storage_loss=["stall"]), Site(pillars.on_storage(pillars.DISK_OF))),
    Piece("lost-paths", "iSCSI paths fail", live(storage_loss_iscsi=REST),
          replace(_ISCSI, pillar=pillars.on_iscsi(), nodes=2)),
    Piece("san", "the states for iSCSI and multipath", live(san=REST),
          replace(_ISCSI, nodes=1, deployed=False)),
    Piece("iscsi", "a deployment on iSCSI", live(stores=["behind_iscsi"]), _ISCSI),
    Piece("o2cb", "OCFS2's own stack without Pacemaker", live(filesystems=["classic"]), _NEW),
    Piece("o2cb-pacemaker", "that stack and XFS under Pacemaker", live(stores=["classic"]),
          Site(pillars.o2cb_and_xfs(), kernel="compiled")),
    Piece("xfs", "XFS on a volume; the only SBD disk is lost", live(stores=REST, diskless=REST),
          Site(pillars.xfs_on_a_volume(), nodes=2, kernel="compiled")),

    Piece("states", "single states for storage, libvirt and metrics; adoption of VMs",
          live(filesystems=REST, clvm=REST, disks=REST, domain=REST, networks_pools=REST,
               metrics=REST, adopt=REST) | whole("race_of_nodes"), _BREADTH),
    Piece("tiers", "tiers, guest monitors and migration",
          live(tiers=REST, monitors=REST, migration=REST), _BREADTH),
    Piece("fencing", "IPMI and SBD; writers lose a host", live(fencing=REST, writers=REST),
          _BREADTH),
    Piece("faults", "each fault is made and healed", live(faults=REST), _BREADTH),
    Piece("drills-refused", "a drill on the screen; clusters that are not fit for one",
          live(drill_watched=REST, planted=REST), _BREADTH),
    Piece("drills-hosts", "drills that cost a host",
          live(drills=["[partition3_fencing]", "[freeze]", "[power_off]", "[crash_dc]"]), _BREADTH),
    Piece("drills-daemons", "drills that kill a process", live(drills=["[kill_"]), _BREADTH),
    Piece("drills-storage", "drills that take storage away",
          live(drills=["_san]", "_disk]", "[lose_array]"]), _BREADTH),
    Piece("drills-limits", "the deadlines and verdicts of storage drills",
          live(drills=["longer_deadline", "lost_lun", "without_storage_failover"]), _BREADTH),
    Piece("drills-ended", "drills that are ended in the middle",
          live(drills=["_heals", "starts_twice"]), _BREADTH),
    Piece("drills-harmless", "an aborted migration and an uneven array, also with old agents",
          live(harmless_drills=REST), _LINUX),
    Piece("drills-others", "all other drills", live(drills=REST), _BREADTH),

    Piece("slow", "the tests marked slow that need no lab",
          dict.fromkeys(["simulated/", "salt/", "contract/", "unit/", "manual/"], REST),
          options=(*SIDE_BY_SIDE, "-m", "slow")),
    Piece("sweep", "each call and each write of the agents fails and hangs", {"sweep/": REST},
          options=("-n", "logical", "-m", "slow")),
    Piece("bash-4.4", "the agents' tests on the bash of SLES 15; needs micromamba or conda",
          {"sweep/": REST, "contract/": REST},
          options=(*SIDE_BY_SIDE, "--bash=4.4", "-k", _OF_AGENTS)),
    Piece("salt-3006", "all tests of Salt, on 3006", {"salt/": REST}, options=SIDE_BY_SIDE,
          venv=".venv-3006"),
    Piece("tools", "the lab's commands; installations, restic, Borg, libguestfs; an old swtpm",
          {"lab/": REST} | whole("install_live", "backups_off_site", "one_file_back",
                                 "tpm_migrates")),
    *(Piece(f"programs-{release}", "all contract tests",
            {"contract/": REST} | whole("tpm_migrates"), options=SIDE_BY_SIDE, chroot=release)
      for release in ("trixie", "sid")),
    Piece("libvirt-guests", "real guests under libvirt or Pacemaker, without a lab",
          whole("busy_guest_migrates", "cloud_image_boots", "firmware_follows", "vms_leave_live",
                "running_guest_changes", "notifications_of_three"), chroot="trixie"),
    Piece("libvirt-jobs", "snapshots, backups and restores are killed, without a lab",
          whole("snapshot_kills", "vm_backup_killed", "restore_and_proof"), chroot="trixie"),
)
# fmt: on

LONG = (*CORE, *FURTHER)
ALL = (QUICK, *LONG)
