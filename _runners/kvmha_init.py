"""Create the first pillar of a new cluster."""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import exit_status, is_for_people, typed
from kvmha.jobs.salt_run import answer_of

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__virtual__ = virtual(globals())


@typed
def init(  # noqa: PLR0917 - Salt fills arguments by their names
    minions: str | list[str] = "",
    name: str = "",
    path: str = "",
    links: str | list[str] = "",
    watchdog: str = "",
    sbd: str | list[str] = "",
    disk: str = "",
    filesystem: str = "",
    mount: str = "",
    bridge: str = "",
    test: bool = False,
    failover: str = "",
) -> dict[str, Any]:
    """Inspect new hosts, ask a few questions, and write the pillar of a new cluster.

    Each argument answers one question. Without a terminal, ``minions``, ``sbd`` and ``disk`` are
    required. The hosts only receive Salt modules. No file is overwritten, and disks that contain
    data are refused. Not available through salt-api.

    :param minions: IDs of the minions that become nodes, separated by commas.
    :param name: Cluster name. Default: ``alpha``.
    :param path: File to create. Default: ``kvmha.sls`` in the pillar root.
    :param links: Networks for corosync, such as ``10.0.0.0/24``. Default: one common network.
    :param watchdog: Watchdog device, or ``softdog``. Default: the first hardware watchdog.
    :param sbd: Up to three shared disks for SBD, or ``none`` for diskless SBD.
    :param disk: Shared disk for the VMs, or ``none``.
    :param filesystem: ``ocfs2`` or ``gfs2``. Default: ``gfs2`` on SLES 15 SP7 and where there is
        no OCFS2, otherwise ``ocfs2``.
    :param mount: Mount point. Default: ``/srv/vmstore``.
    :param bridge: Bridge of the example VM, or ``none``. Default: the first common bridge.
    :param test: Return the ``pillar`` instead of writing it. Default: ``False``.
    :param failover: ``fast`` sets ``fencing.fast_failover``, where it fits. Default: ``normal``.
    :return: ``written``, ``notes`` and the ``next`` steps; or ``problems``, with exit status 1.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.init
        salt-run kvmha.init ha-host1,ha-host2,ha-host3 sbd=none disk=none test=True
    """
    from kvmha.operations.cluster.first_pillar import on_master as first_pillar

    arguments = {"name": name, "path": path, "watchdog": watchdog, "bridge": bridge}
    arguments |= {"disk": disk, "filesystem": filesystem, "mount": mount, "failover": failover}
    for key, value in {"minions": minions, "links": links, "sbd": sbd}.items():
        arguments[key] = value if isinstance(value, str) else ",".join(value)
    answer = answer_of(
        __opts__, first_pillar.create, needs_document=False, arguments=arguments, test=test
    )
    status = exit_status(__context__, "problems" not in answer)
    if "written" not in answer or not is_for_people(__opts__, "init"):
        return status | answer
    # Salt would indent the steps, which could then not be pasted.
    notes = "".join(f"Note: {note}\n" for note in answer["notes"])
    first_pillar.show(f"\nWrote {answer['written']}.\n{notes}\n{answer['next']}")
    return status
