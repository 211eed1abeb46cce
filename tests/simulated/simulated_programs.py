"""The programs of a simulated node, for the real module code that runs on it."""

from __future__ import annotations

from pathlib import Path

from tests.simulated import cib_tools
from tests.simulated.cluster_model import Cluster, Host, Violation

_NOT_CONNECTED = 102


def output_of(cluster: Cluster, host: Host, argv: tuple[str, ...], stdin: str) -> cib_tools.Output:
    """Run a program of Pacemaker on ``host``, against the simulated CIB."""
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
        case ("cibadmin" | "crm_resource", verb, *_) if verb != "--query":
            output = cib_tools.run(argv, cluster.cib, stdin)
            cluster.cib = output.cib
            return output
        case _ if argv != ("cibadmin", "--query"):
            raise Violation(f"the simulation has no program {' '.join(argv)}")
    return cib_tools.Output(0, cluster.cib, "", cluster.cib)
