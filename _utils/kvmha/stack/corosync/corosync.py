"""corosync on this node: its configuration, its key, and its view of the cluster."""

from __future__ import annotations

import hashlib
import io
import json
import logging
import re
import tempfile
from collections.abc import Callable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from typing import Any

from kvmha.core import files, limits
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.memo import cached_query
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.part import ClusterPart
from kvmha.stack.corosync import (
    desired,
    diff,
    export,
    format_cmap,
    format_conf,
    format_tools,
    misplaced,
    qdevice,
    started_with,
    validate_version,
)
from kvmha.stack.host import platforms

CONF = Path("/etc/corosync/corosync.conf")
AUTHKEY = Path("/etc/corosync/authkey")
RELOAD = ("corosync-cfgtool", "-R")
_STATE, _LOGS = "/var/lib/corosync", "/var/log/corosync"
_SECTION = re.compile(r"^\s*(totem|nodelist|quorum|logging)\s*\{", re.MULTILINE)
_UPGRADE = (
    "nodes that still have corosync 2 cannot form a cluster with this node: first stop the "
    "cluster on all nodes and upgrade them all"
)
CONTINUE = "repeat salt-run kvmha.rotate_key with live=True"
SWITCHING = "kvmha.switching"  # a cmap key, set until corosync has loaded the new authkey


def export_conf(path: Path = CONF, text: str = "") -> dict[str, Any]:
    """Convert ``text``, or the ``corosync.conf`` at ``path``, to pillar data.

    Raises KvmhaError if the file is missing or empty, and InvalidInput for lines that are invalid
    or have no pillar key.
    """
    content = text.removeprefix(format_conf.BOM) if text else _conf(path, _read_unicode)
    if content is None:
        raise KvmhaError(f"there is no {path}", hint="specify the file with path=")
    document = format_conf.parse(content)
    if not format_conf.flatten(document):
        raise KvmhaError(f"{'the text' if text else path} is empty", hint="specify another file")
    for note in misplaced.notes(document):  # the result is pillar data, and has no room for notes
        logging.getLogger(__name__).warning(note)
    return export.export(document)


def _read_unicode(path: Path, limit: limits.Limit) -> str | None:
    """Return the text of a file in UTF-8, UTF-16 or UTF-32. Its comments may be Latin-1."""
    if (data := files.read_bytes(path, limit)) is None:
        return None
    try:
        return io.TextIOWrapper(
            io.BytesIO(data), json.detect_encoding(data), "surrogateescape"
        ).read()
    except UnicodeDecodeError as error:
        reason = f"{path} is not valid {error.encoding.upper()}"
        raise KvmhaError(reason, hint="save it as UTF-8") from None


@cached_query
def version(runner: Runner) -> int:
    """Return the major version of the corosync that is installed here; 0 where there is none."""
    done = runner.attempt(["corosync", "-v"])
    match = re.search(r"version '(\d+)", done.stdout) if done else None
    return int(match[1]) if match else 0


def fitted(runner: Runner, spec: ClusterSpec, grains: Mapping[str, Any]) -> ClusterSpec:
    """Adapt ``spec`` to the installed corosync version, or else to the distribution's version.

    Raises InvalidInput for settings that this version lacks.
    """
    installed = version(runner) or platforms.for_grains(grains).corosync
    return validate_version.fitted(spec, installed)


def plan_conf(
    runner: Runner, spec: ClusterSpec | ClusterPart, path: Path = CONF, *, live: bool = True
) -> Plan:
    """Plan the changes to ``corosync.conf``. Runs commands only if there are changes.

    ``live=False`` means that corosync does not use this file, so no change is disruptive.
    """
    return _observe_conf(runner, spec, path, live=live)[0]


def apply_conf(
    runner: Runner,
    spec: ClusterSpec | ClusterPart,
    expect: str | None = None,
    path: Path = CONF,
    *,
    live: bool = True,
) -> Plan:
    """Write ``corosync.conf``, and reload a running corosync if a reload applies the changes.

    A change that needs a cluster stop is only written: corosync keeps its running settings. Raises
    CommandFailed if corosync rejects the new file or the reload, with the old file in place, and
    StalePlan if the plan's digest is not ``expect``. With ``live=False``, the file is written and
    no command is run.
    """
    plan, text, before = _observe_conf(runner, spec, path, live=live)
    plan.refuse_stale(expect)
    if not plan:
        return plan
    if live:
        accepts(runner, text)
    if plan.disruption is not Disruption.RELOAD:
        files.write(path, text)
        return plan
    if between := diff.without_moved_links(before or "", plan.changes):
        write_and_reload(runner, between, before, path)
    has_device = bool(format_conf.at(format_conf.parse(text), "quorum.device"))
    of_device = any(map(diff.is_of_device, plan.changes))
    with qdevice.restarted(runner, is_wanted=has_device) if of_device else nullcontext():
        write_and_reload(runner, text, between or before, path)
    return plan


def write_and_reload(runner: Runner, text: str, before: str | None, path: Path = CONF) -> None:
    """Write ``text`` to ``path`` and reload corosync; restore ``before`` if the reload fails."""
    refuse_unsafe_reload(runner)
    files.write(_reload_marker(path), "")
    files.write(path, text)
    try:
        runner.run(RELOAD, hint="the previous file was restored; check the corosync log")
    except CommandFailed:
        if before is not None:
            files.write(path, before)
        if before != text:
            files.remove(_reload_marker(path))
        raise
    files.remove(_reload_marker(path))


def is_switching(runner: Runner) -> bool:
    """Return True if this node has a new authkey on disk that corosync has not loaded yet."""
    return SWITCHING in format_cmap.values(_map(runner, SWITCHING))


def refuse_unsafe_reload(runner: Runner) -> None:
    """Raise Refused during an unfinished authkey rotation: a reload affects every node."""
    if is_switching(runner):
        raise Refused("a rotation of the corosync key was interrupted", hint=CONTINUE)


def running(runner: Runner) -> format_conf.Section:
    """Return corosync's running configuration from cmap; empty if corosync is not running."""
    return format_cmap.parse(_map(runner, *format_cmap.KEYS))


@cached_query
def _map(runner: Runner, *prefixes: str) -> str:
    done = runner.attempt(["corosync-cmapctl", *prefixes])
    return done.stdout if done and done.returncode == 0 else ""


def _refuse_risks(runner: Runner, changes: Sequence[Change], path: Path) -> None:
    """Refuse a qdevice or link change that could cost quorum or cut off a node, even briefly."""
    names = format_conf.node_names(files.read(path))
    staying = set(names.values()) - {c.hits[0] for c in changes if diff.is_departure(c)}
    now = quorum(runner, path) if any(map(diff.is_of_device, changes)) else None
    if now and now.quorate and (away := ", ".join(sorted(staying - set(now.members)))):
        text = f"cannot change the qdevice while {away} is offline: the cluster could lose quorum"
        raise Refused(text, hint="bring all nodes online first")
    if leaving := diff.links_leaving(changes):
        links = format_tools.links(runner.run(["corosync-cfgtool", "-s"], ok=None).stdout, names)
        reached = {peer for _, peer, is_up in links if is_up}
        kept = {peer for number, peer, is_up in links if is_up and number not in leaving}
        if cut := ", ".join(sorted(reached - kept)):
            text = f"{cut} is reachable only over a link that would change"
            raise Refused(text, hint="repair link 0 first; see: corosync-cfgtool -s")


def _without_needless_stops(runner: Runner, changes: tuple[Change, ...]) -> tuple[Change, ...]:
    """Lower a change's impact from cluster stop to reload if corosync already uses the new value.

    This happens when a value was edited only in the file.
    """
    stops = [change for change in changes if change.disruption is Disruption.CLUSTER_STOP]
    in_use = format_conf.flatten(running(runner)) if stops else {}
    return tuple(
        replace(change, disruption=Disruption.RELOAD)
        if change in stops
        and change.new
        and in_use.get(change.address.partition(":")[2]) == change.new
        else change
        for change in changes
    )


def _reload_marker(path: Path) -> Path:
    """Return the marker file that exists between writing ``path`` and reloading corosync."""
    return path.with_name(f".{path.name}.reload")


def _with_departures(runner: Runner, changes: tuple[Change, ...], path: Path) -> tuple[Change, ...]:
    """Lower the impact of removing an offline node to a reload.

    Only with quorum: a minority that removed the other nodes from its nodelist would gain quorum.
    """
    leaving = [change for change in changes if diff.is_departure(change)]
    now = quorum(runner, path) if leaving else None
    if not now or not now.quorate:
        return changes
    down = set(format_conf.node_names(files.read(path)).values()) - set(now.members)
    return tuple(
        replace(change, disruption=Disruption.RELOAD)
        if change in leaving and change.hits[0] in down
        else change
        for change in changes
    )


def _observe_conf(
    runner: Runner, spec: ClusterSpec | ClusterPart, path: Path, *, live: bool
) -> tuple[Plan, str, str | None]:
    text = _conf(path)
    old = format_conf.parse(text) if text is not None else None
    new = desired.build(spec, old)
    notes = list(misplaced.notes(new))
    impact: tuple[str, ...] = ()
    if old is not None and live and spec.corosync.quorum.device.model:
        notes += desired.hold_sync_timeout(old, new, _self_fencing())
    changes = diff.diff(old, new, running=False)
    if changes and old is not None and live and is_running(runner):
        changes = _with_departures(runner, diff.diff(old, new, running=True), path)
        changes = _without_needless_stops(runner, changes)
        _refuse_risks(runner, changes, path)
        worst = max(change.disruption for change in changes)
        if worst is Disruption.NONE:
            notes.append(
                "corosync is running with the package's placeholder configuration: restart it "
                "afterwards"
            )
        elif worst is Disruption.CLUSTER_STOP:
            notes.append("takes effect when corosync is restarted on all nodes together")
        if any(map(diff.is_of_device, changes)):
            notes.append("corosync-qdevice is restarted: its votes are missing for a few seconds")
    elif live and any(map(diff.leaves_2, changes)):
        changes, impact = diff.with_upgrade(changes), (_UPGRADE,)
    elif live and _reload_marker(path).exists() and is_running(runner):
        why = "an earlier run wrote the file but did not reload it"
        changes = (Change(Action.RUN, "corosync:reload", None, why, Disruption.RELOAD),)
    if old is not None and spec.unmanaged == "report" and (left := desired.unmanaged(spec, old)):
        notes.append(f"in the file, not in the pillar, kept: {', '.join(left)}")
    plan = Plan(
        changes, sha256(text)[:16] if text is not None else "no file", tuple(notes), impact=impact
    )
    return plan, format_conf.render(new), text


def unmanaged(spec: ClusterSpec, path: Path = CONF) -> tuple[str, ...]:
    """List the corosync.conf settings that are not in the pillar, if ``unmanaged: report``."""
    text = _conf(path)
    if text is None or spec.unmanaged != "report":
        return ()
    left = desired.unmanaged(spec, format_conf.parse(text))
    return tuple(f"{format_conf.FILE}:{address}" for address in left)


def misplaced_keys(path: Path = CONF) -> list[str]:
    """Return a note for each key of corosync.conf that has no effect in its section."""
    try:
        return list(misplaced.notes(format_conf.parse(_conf(path) or "")))
    except KvmhaError:  # the plan of corosync reports a file that cannot be read
        return []


def _self_fencing() -> int:
    """Return diskless SBD's active watchdog timeout in seconds; 0 without diskless SBD."""
    running = started_with.variables()
    seconds = running.get("SBD_WATCHDOG_TIMEOUT", "")
    return int(seconds) if seconds.isdigit() and not running.get("SBD_DEVICE") else 0


def _conf(path: Path, read: Callable[[Path, limits.Limit], str | None] = files.read) -> str | None:
    """Read the corosync.conf at ``path``; return None if the file does not exist.

    A file at a non-default path is refused unless it looks like a corosync.conf. Errors and notes
    quote the file's lines and are sent to the master, so they could leak any other file.
    """
    try:
        text = read(path, limits.COROSYNC_CONF)
    except OSError as error:
        raise KvmhaError(
            f"{path} cannot be read: {error.strerror}", hint="specify a readable file"
        ) from None
    format_conf.refuse_encoding(text or "", str(path))
    if text and path != CONF and not _SECTION.search(text):
        raise KvmhaError(
            f"{path} is not a corosync.conf: it has no totem section", hint="specify another file"
        )
    return text


def accepts(runner: Runner, text: str) -> None:
    """Check ``text`` with ``corosync -t``; raise CommandFailed if corosync rejects it.

    The check uses a dummy authkey, since the real one is checked separately and may be installed
    later. A temporary directory replaces missing state and log directories, which some packages
    leave to systemd to create at the start.
    """
    document, is_old = format_conf.parse(text), version(runner) == 2
    with tempfile.TemporaryDirectory(prefix="kvmha-") as folder:
        key = Path(folder, "authkey")
        files.write(key, bytes(128), mode=0o600)
        document.section("totem").set("keyfile", str(key))
        if not is_old and not Path(_STATE).exists():
            system = document.section("system")
            system.set("state_dir", system.get("state_dir") or _STATE)
        text = format_conf.render(document)
        for missing in (place for place in (_STATE, _LOGS) if not Path(place).exists()):
            text = text.replace(missing, folder)
        candidate = Path(folder, "corosync.conf")
        files.write(candidate, text)
        hint = "corosync would not start with this configuration; nothing was written"
        if is_old:  # it has no -c
            environment = {"COROSYNC_MAIN_CONFIG_FILE": str(candidate)}
            runner.run(["corosync", "-t"], env=environment, hint=hint)
        else:
            runner.run(["corosync", "-t", "-c", str(candidate)], hint=hint)


def sha256(data: str | bytes) -> str:
    """Return the SHA-256 of ``data`` in hexadecimal digits."""
    raw = data.encode(errors="surrogateescape") if isinstance(data, str) else data
    return hashlib.sha256(raw).hexdigest()


# --- status ------------------------------------------------------------------------------------


def is_running(runner: Runner) -> bool:
    """Return True if corosync runs here; False also if its tools are not installed."""
    done = runner.attempt(["corosync-cmapctl", "-g", "totem.version"])
    return done is not None and done.returncode == 0


def quorum(runner: Runner, path: Path = CONF) -> format_tools.Quorum | None:
    """Return votes and members as corosync here counts them; None where it does not run."""
    done = runner.attempt(["corosync-quorumtool", "-s"])
    return (
        format_tools.quorum(done.stdout, format_conf.node_names(files.read(path))) if done else None
    )


def status(runner: Runner, path: Path = CONF) -> dict[str, Any]:
    """Return this node's view of quorum, members and links. Runs at most two commands.

    Keys: running, quorate, votes, expected_votes, members (node names, or the id of a node without
    a name), links ({number: {node id: state}}) and conf_sha256 (the hash of corosync.conf, which is
    equal on all nodes of a cluster).
    """
    text = files.read(path)
    stopped: dict[str, Any] = {
        "running": False,
        "quorate": False,
        "votes": 0,
        "expected_votes": 0,
        "members": [],
        "links": {},
        "conf_sha256": sha256(text) if text is not None else None,
    }
    votes = quorum(runner, path)
    if votes is None:
        return stopped
    links = runner.attempt(["corosync-cfgtool", "-s"])
    return stopped | {
        "running": True,
        "quorate": votes.quorate,
        "votes": votes.votes,
        "expected_votes": votes.expected_votes,
        "members": list(votes.members),
        "links": format_tools.states(links.stdout) if links else {},
    }


def cancel_wait_for_all(runner: Runner) -> None:
    """Cancel ``wait_for_all`` until corosync restarts. Pacemaker then fences the absent nodes."""
    runner.run(["corosync-cmapctl", "-s", "quorum.cancel_wait_for_all", "u8", "1"])
