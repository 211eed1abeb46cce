"""The programs of a simulated node, for the real module code that runs on it."""

from __future__ import annotations

from pathlib import Path

from kvmha.stack.agents.state import CANCEL, PROGRESS
from tests.simulated import cib_tools
from tests.simulated.cluster_model import Cluster, Host, Violation

_NOT_CONNECTED = 102


def output_of(cluster: Cluster, host: Host, argv: tuple[str, ...], stdin: str) -> cib_tools.Output:
    """Run a program of Pacemaker on ``host``, against the simulated CIB."""
    said = cluster.cib
    match argv:
        case ("crm_simulate", *options):
            output = cib_tools.transition(stdin)
            for option in options:
                if option.startswith("--save-output="):
                    Path(option.partition("=")[2]).write_text(output.cib)
            return output
        case ("crm_verify", *_):
            return cib_tools.run(argv, cluster.cib, stdin)
        case _ if not host.pacemaker:
            return cib_tools.Output(_NOT_CONNECTED, "", "Not connected", "")
        case ("crm_mon", *_):
            return cib_tools.monitor(cluster.cib)
        case ("crm_resource", "--wait", *_):
            cluster.settle()
        case ("attrd_updater", "--name=kvmha-storage", "--query", "--all"):
            reports = cluster.storage_reports.items()
            said = "\n".join(f'name="kvmha-storage" host="{at}" value="{it}"' for at, it in reports)
        case ("attrd_updater", name, node, *_, verb):
            said = _attribute(cluster, name.partition("=")[2], node.partition("=")[2], verb)
        case ("cibadmin" | "crm_resource", verb, *_) if verb != "--query":
            output = cib_tools.run(argv, cluster.cib, stdin)
            cluster.cib = output.cib
            cluster.react()
            return output
        case _ if argv != ("cibadmin", "--query"):
            raise Violation(f"the simulation has no program {' '.join(argv)}")
    return cib_tools.Output(0, said, "", cluster.cib)


def _attribute(cluster: Cluster, name: str, node: str, verb: str) -> str:
    if name.startswith(PROGRESS):
        return f'name="{name}" host="{node}" value="42"'
    if name.startswith(CANCEL):
        cluster.cancel_migration(name.removeprefix(CANCEL), node)
    else:
        assert verb.startswith(("--delete", "--update="))
        cluster.set_attribute(node, name, verb.partition("=")[2] or None)
        cluster.react()
    return ""
