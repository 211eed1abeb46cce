"""Reading on a node how somebody else has set up its cluster."""

from __future__ import annotations

import socket
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.operations.cluster.adoption.desired import Found
from kvmha.stack.corosync import corosync, format_conf, node_key
from kvmha.stack.corosync.desired import implied
from kvmha.stack.fencing import sbd
from kvmha.stack.host import format_sysconfig as sysconfig
from kvmha.stack.node_calls import Minion, looks
from kvmha.stack.pacemaker import desired_xml, pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import versions

# Operators' temporary settings, and values that VirtualDomain's monitor writes: a pillar with these
# would put them back at each deployment.
_PASSING = (
    "constraints/*[starts-with(@id, 'cli-')] | .//nvpair[@name='target-role' or @name='is-managed']"
    " | .//primitive[@type='VirtualDomain']/utilization"
)


@looks
def read(minion: Minion) -> Found:
    """Return the cluster's configuration on a minion, which needs no pillar."""
    runner = minion.runner
    text = pacemaker.query(runner)
    if text is None:
        raise KvmhaError(pacemaker.NOT_RUNNING_HERE, hint="start the cluster on all nodes")
    root, conf = cib.parse(text), corosync.export_conf()["corosync"]
    rings = [
        v for node in conf.get("nodelist", ()) for k, v in node.items() if k.startswith("ring")
    ]
    has_key, failures = corosync.AUTHKEY.exists(), pacemaker.status(runner)["failures"]
    return Found(
        name=socket.gethostname(),
        names={node.get("id"): node.get("uname") for node in root.iterfind("*/nodes/node")},
        addresses={ring: _address(ring) for ring in rings},
        corosync=conf,
        defaults=_defaults(runner),
        key=node_key.fingerprint(corosync.AUTHKEY.read_bytes()) if has_key else "",
        sbd=_sbd(minion.platform.sbd_config) if sbd.runs(runner) else {},
        cib=desired_xml.export(_lasting(root), {}),
        failed=tuple(sorted({item["resource"] for item in failures if not item["recovered"]})),
    )


def _defaults(runner: Runner) -> dict[str, str]:
    written = format_conf.parse(files.read(corosync.CONF) or "")
    values = implied(written, is_old=corosync.version(runner) == 2)
    return values | {"token": f"{values['token']}ms"}


def _address(name: str) -> str:
    try:
        return str(socket.getaddrinfo(name, None)[0][4][0])
    except OSError as error:
        raise KvmhaError(f"{name}, a link in corosync.conf, has no address: {error}") from None


def _sbd(config: str) -> dict[str, Any]:
    settings = sysconfig.parse(files.read(config) or "")
    disks = settings.get("SBD_DEVICE", "").replace(";", " ").split()
    seconds = settings.get("SBD_WATCHDOG_TIMEOUT", "5")  # sbd(8); a disk's header overrides it
    if disks:
        seconds = str(sbd.read_disk(disks[0])[0].timeouts.watchdog)
    return {
        "devices": disks,
        "watchdog_timeout": f"{seconds}s",
        "watchdog_device": settings.get("SBD_WATCHDOG_DEV", "/dev/watchdog"),
    }


def _lasting(root: Any) -> Any:
    configuration = root.find("configuration")
    current = filter(versions.is_current, configuration.xpath("(crm_config | nodes)//nvpair"))
    for element in [*configuration.xpath(_PASSING), *current]:
        element.getparent().remove(element)
    for empty in (".//meta_attributes | nodes/*/instance_attributes", "nodes/node"):
        for element in configuration.xpath(f"({empty})[not(*) and not(@id-ref)]"):
            element.getparent().remove(element)
    return root
