"""firewalld on this node: what it lets through between the nodes."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host import desired_firewall

PROGRAM = Path("/usr/bin/firewall-cmd")
# firewall-cmd(1), EXIT CODES. Without a system bus there is no firewalld either.
_USAGE, _NO_POLICY, _NOT_RUNNING, _NO_BUS = 2, 140, 252, 36


def plan(runner: Runner, spec: ClusterSpec, file: str = desired_firewall.FILE) -> Plan:
    """Return what opens firewalld for the nodes; nothing where it does not run.

    Raises KvmhaError where it is too old to have policies.
    """
    if not spec.firewalld or not PROGRAM.exists():
        return Plan()
    argv = [str(PROGRAM), f"--policy={desired_firewall.POLICY}", "--list-rich-rules"]
    result = runner.run(argv, ok=(0, _USAGE, _NO_POLICY, _NOT_RUNNING, _NO_BUS))
    if result.returncode in (_NOT_RUNNING, _NO_BUS):
        return Plan()
    if result.returncode == _USAGE:
        raise KvmhaError(
            "firewalld on this host is older than 0.9 and does not support policies; "
            f"the nodes need {', '.join(desired_firewall.ports(spec))}",
            hint="open these ports in the zone of the nodes' addresses, then set firewalld: false",
        )
    rules = result.stdout.splitlines() if result.returncode == 0 else []
    return desired_firewall.plan(spec, files.read(file), rules)


def apply(runner: Runner, spec: ClusterSpec, file: str = desired_firewall.FILE) -> None:
    """Write the policy and have firewalld read it; connections that stand are kept."""
    files.write(file, desired_firewall.policy(spec))
    runner.run([str(PROGRAM), "--reload"], timeout=120, hint="see: journalctl -b -u firewalld")
