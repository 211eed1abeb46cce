"""Cuts by this host's packet filter: nftables where it works, iptables elsewhere."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.runner import Runner
from kvmha.operations.drills.faults import format_packet_filter, kinds
from kvmha.operations.drills.faults.fault import Facts, Here, Prepared
from kvmha.operations.drills.faults.format_packet_filter import Peer
from kvmha.operations.drills.faults.healing import Piece

# `iptables` may be the one that writes to nftables, on a kernel that has the old tables alone.
_IPTABLES = {4: ("iptables", "iptables-legacy"), 6: ("ip6tables", "ip6tables-legacy")}
_LOCK = ("-w", "5")  # seconds to wait for another iptables


def prepare(here: Here, arguments: Facts) -> Prepared:
    """Look at what cuts this node off ``peers`` (others, all of them) on ``links`` (all)."""
    peers = arguments.get("peers", ())
    links = arguments.get("links", ())
    cut = kinds.addresses(here.spec, here.node, peers, links)
    if not cut:
        raise KvmhaError(
            f"there is nothing to cut {here.node} off from", hint="see nodes[].links in the pillar"
        )
    return prepare_peers(here, [Peer(address) for address in cut])


def prepare_peers(here: Here, added: Sequence[Peer]) -> Prepared:
    """Look at what drops the packets of ``added`` peers too, beside those dropped already."""
    before = [
        format_packet_filter.peer(text)
        for facts in here.standing
        for text in facts.get("peers", ())
    ]
    peers = list(dict.fromkeys([*before, *added]))
    programs = _choose(here.runner, peers)
    facts: dict[str, Any] = {"peers": [str(peer) for peer in peers], "programs": programs}
    named = ", ".join(map(str, added))
    heal = (
        format_packet_filter.nft_heal()
        if programs == ["nft"]
        else format_packet_filter.iptables_heal(programs)
    )
    piece = Piece(f"cuts of {' and '.join(programs)}", heal)
    return Prepared(facts, (f"drop packets from and to {named} ({programs[0]})",), (piece,))


def put(here: Here, facts: Facts) -> None:
    """Make the packet filter drop the packets of ``peers``: in one transaction for each program."""
    peers = _peers(facts)
    for program in facts.get("programs", ()):
        if program == "nft":
            here.runner.run(["nft", "-f", "-"], stdin=format_packet_filter.nft_rules(peers))
            continue
        listed = here.runner.run([program, *_LOCK, "-S"]).stdout
        text = format_packet_filter.iptables_rules(
            _of_program(program, peers), format_packet_filter.iptables_jumps(listed)
        )
        here.runner.run(_restore(program), stdin=text)


def in_force(runner: Runner, facts: Facts) -> bool:
    """Tell whether the kernel has every rule of the cut."""
    return all(_holds(runner, program, _peers(facts)) for program in facts.get("programs", ()))


def _holds(runner: Runner, program: str, peers: Sequence[Peer]) -> bool:
    if program == "nft":
        argv = ["nft", "list", "table", "inet", format_packet_filter.TABLE]
        return format_packet_filter.nft_holds(runner.run(argv, ok=None).stdout, peers)
    listed = runner.run([program, *_LOCK, "-S"], ok=None).stdout
    return format_packet_filter.iptables_holds(listed, _of_program(program, peers))


def _choose(runner: Runner, peers: Sequence[Peer]) -> list[str]:
    """Return the programs that can cut off ``peers`` on this kernel.

    ``nft --check`` has the kernel try the whole transaction and drop it.
    """
    errors: list[str] = []
    if _works(runner, ["nft", "--check", "-f", "-"], errors, format_packet_filter.nft_rules(peers)):
        return ["nft"]
    programs = []
    for version in sorted({peer.version for peer in peers}):
        working = (
            name
            for name in _IPTABLES[version]
            if _works(runner, _restore(name), errors, format_packet_filter.iptables_probe())
        )
        program = next(working, None)
        if program is None:
            raise KvmhaError(
                f"no packet filter of this host can drop IPv{version}: {'; '.join(errors)}",
                hint="install nftables, or iptables if the kernel lacks nftables",
            )
        programs.append(program)
    return programs


def _restore(program: str) -> list[str]:
    return [f"{program}-restore", *_LOCK, "--noflush"]


def _works(
    runner: Runner, argv: Sequence[str], errors: list[str], stdin: str | None = None
) -> bool:
    try:
        runner.run(argv, stdin=stdin)
    except CommandFailed as error:
        errors.append(f"{argv[0]}: {(error.output.splitlines() or ['it failed'])[0]}")
        return False
    return True


def _peers(facts: Facts) -> list[Peer]:
    return [format_packet_filter.peer(text) for text in facts.get("peers", ())]


def _of_program(program: str, peers: Sequence[Peer]) -> list[Peer]:
    version = 6 if program.startswith("ip6") else 4
    return [peer for peer in peers if peer.version == version]
