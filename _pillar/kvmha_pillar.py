"""Distribute the keys stored on the master to the nodes of their cluster only.

This external pillar provides ``kvmha_authkey`` (the corosync key, in base64), ``kvmha_ssh`` (the
nodes' public SSH keys, for live migration), ``kvmha_secrets`` (the entries of the file
``passwords`` next to the keys) and ``kvmha_locking`` (once the cluster has disk leases).
Values in the regular pillar take precedence. Enable it in the master's configuration:

.. code-block:: yaml

    ext_pillar:
      - kvmha: {}

The nodes are listed in ``kvmha/CLUSTER/members.json`` next to the master's configuration.
``salt-run kvmha.deploy`` writes this file. Grains and pillar are not trusted for this, because a
minion can send both.

It also adds the files ``kvmha/CLUSTER/vms/NAME.yaml``, which ``salt-run kvmha.create_vm`` writes,
to ``kvmha:vms``. They are plain YAML, and are not rendered. List this pillar after any other one
that provides the key ``kvmha``.

If another external pillar provides form data, as on SUSE Multi-Linux Manager, specify it as
``forms``. No deployment from the master is needed then:

.. code-block:: yaml

    ext_pillar:
      - suma_minion: True
      - kvmha: {forms: suma_minion}

A minion then becomes a node of the cluster in its form. The key is created for the first node.
Other minions receive it if the forms of most nodes list them. A different cluster with the same
name does not receive it, even if it includes a former node.

This module does not import the kvmha library, because a running master would keep the old
version after an upgrade. It must run on Python 3.6, as on a SLES 15 server.
"""

import base64
import contextlib
import fcntl
import functools
import hashlib
import json
import logging
import os
import re
import secrets
import shlex
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

log = logging.getLogger(__name__)

__virtualname__ = "kvmha"
__ext_pillar__: "dict[str, Callable[..., dict[str, Any]]]"
__opts__: "dict[str, Any]"

_MEMBERS = "members.json"
# Who a cluster consisted of when all its forms got another name. They may have its key again: the
# name of a running cluster is changed by mistake, and back.
_FORMER = "former.json"
_LOCKING = "locking"
_VMS = "vms"
_NAME = re.compile(r"[A-Za-z0-9_][\w.\-]*", re.ASCII)  # becomes the name of a folder
# The server parses form.yml anew for each form that is asked for, and each node's pillar compares
# the forms of all. So a large cluster whose forms were equal is not compared again at once.
_LARGE = 8
_AGREED_SECONDS = 10


class _Refused(Exception):
    """A minion gets no key, and why."""


def __virtual__() -> str:
    return __virtualname__


def ext_pillar(
    minion_id: str, pillar: "dict[str, Any]", *_args: Any, forms: str = "", **_kwargs: Any
) -> "dict[str, Any]":
    """Return the keys and the VMs of the cluster that ``minion_id`` belongs to, if any.

    ``forms`` is the external pillar that provides form data. If a node is denied the key,
    ``kvmha_refused`` gives the reason. ``kvmha_differs`` lists nodes with a different form.
    """
    root = Path(__opts__["conf_file"]).parent / "kvmha"
    return {**_for_node(root, minion_id, pillar, forms), **_vms(root, minion_id, pillar)}


def _for_node(root: Path, minion_id: str, pillar: "dict[str, Any]", forms: str) -> "dict[str, Any]":
    cluster, _ = _cluster(pillar)
    try:
        saved = functools.lru_cache(maxsize=None)(functools.partial(_saved, forms))
        compares = bool(forms and cluster) and not _has_agreed(root / cluster, minion_id, saved)
        if compares:
            _drop_left_out(root, cluster, forms, saved)
        clusters = [path.parent.name for path in _lists(root) if minion_id in _ids(path)]
        if forms and cluster and not (clusters == [cluster] and _key(root, cluster).exists()):
            clusters = _joined(root, minion_id, forms, "kvmha_authkey" in pillar) or clusters
        if len(clusters) > 1:
            names = ", ".join(sorted(clusters))
            log.error("kvmha: %s is in several clusters (%s) and gets no keys", minion_id, names)
        keys = _keys(root / clusters[0], pillar) if len(clusters) == 1 else {}
        is_node = clusters == [cluster]
        others = _compare_forms(root / cluster, minion_id, saved) if compares and is_node else []
        return {**keys, "kvmha_differs": others} if others else keys
    except (_Refused, OSError) as error:
        reason = _about_files(error, root) if isinstance(error, OSError) else str(error)
        log.error("kvmha: %s gets no key: %s", minion_id, reason)
        return {"kvmha_refused": reason}


def _keys(folder: Path, pillar: "dict[str, Any]") -> "dict[str, Any]":
    keys = {}
    for key, file, read in _KEPT:
        is_brought = key in pillar and key != "kvmha_secrets"  # Salt merges those by their names
        data = None if is_brought else _bytes(folder / file)
        if data is not None:
            try:
                keys[key] = read(data)
            except ValueError as error:
                raise _Refused(f"on the server, in {folder / file}: {error}") from None
    return keys


# --- VMs that commands have created --------------------------------------------------------------


def _vms(root: Path, minion_id: str, pillar: "dict[str, Any]") -> "dict[str, Any]":
    """Return ``kvmha:vms`` with the VMs in the cluster's files, or ``_errors``.

    A file that cannot be read is an error of the whole pillar: its VM must not seem removed.
    """
    folder = _folder(root, pillar)
    if not folder:
        return {}
    try:
        names = [path.name for path in (folder / _VMS).iterdir()]
    except FileNotFoundError:
        return {}
    except OSError as error:
        return {"_errors": [_about_files(error, root)]}
    vms = sorted(name[:-5] for name in names if name.endswith(".yaml") and name[0] != ".")
    listed = pillar["kvmha"].get("vms") or []
    if not (vms and isinstance(listed, list) and _may_read(folder, minion_id)):
        return {}
    try:
        entries = [_entry(folder / _VMS / f"{vm}.yaml") for vm in vms]
    except (_Refused, OSError) as error:
        return {
            "_errors": [_about_files(error, root) if isinstance(error, OSError) else str(error)]
        }
    return {"kvmha": {"vms": [*listed, *filter(None, entries)]}}


def _folder(root: Path, pillar: "dict[str, Any]") -> "Path | None":
    """Return the folder of the cluster in ``pillar``; it keeps a former name until a deployment."""
    name, ids = _cluster(pillar)
    if not name:
        return None
    former = pillar["kvmha"]["cluster"].get("former_names") or []
    if former and not _ids(root / name / _MEMBERS):
        for old in map(str, former if isinstance(former, list) else [former]):
            if _NAME.fullmatch(old) and {*_ids(root / old / _MEMBERS)} == ids:
                return root / old
    return root / name


def _may_read(folder: Path, minion_id: str) -> bool:
    """Return True for a node, and for a minion to which the master itself assigns this cluster.

    The latter are the master's own ID, and a new host. The pillar that is being compiled proves
    nothing, because a minion can add to it. So it is compiled again, without such data.
    """
    if str(__opts__.get("__cli", "")).endswith("salt-run") or minion_id in _ids(folder / _MEMBERS):
        return True
    import salt.pillar  # noqa: PLC0415 - few requests need it

    others = [source for source in __opts__["ext_pillar"] if __virtualname__ not in source]
    opts = {**__opts__, "ext_pillar": others, "pillar_cache": False, "minion_data_cache": False}
    grains, saltenv, pillarenv = (__opts__.get(key) for key in ("grains", "saltenv", "pillarenv"))
    compiler = salt.pillar.Pillar(opts, grains, minion_id, saltenv, pillarenv=pillarenv)
    try:
        return _folder(folder.parent, compiler.compile_pillar()) == folder
    finally:
        compiler.destroy()


def _entry(path: Path) -> "dict[str, Any] | None":
    """Return the entry in a VM's file; None if the file has just been deleted."""
    import salt.utils.yaml  # noqa: PLC0415 - most masters have no such file

    data = _bytes(path)
    if data is None:
        return None
    try:
        entry = salt.utils.yaml.safe_load(data.decode())
    except (ValueError, salt.utils.yaml.YAMLError) as error:  # their texts may quote a password
        mark = getattr(error, "problem_mark", None)
        place = f"{path}:{mark.line + 1}" if mark else path
        raise _Refused(
            f"{place}: this is not valid YAML (hint: correct it on the master)"
        ) from None
    if not isinstance(entry, dict) or entry.get("name") != path.stem:
        hint = "the file has the keys of one item of vms, and is called after its VM"
        raise _Refused(f"{path}: expected name: {path.stem} (hint: {hint})")
    return entry


# --- nodes that a form names ---------------------------------------------------------------------


def _joined(root: Path, minion_id: str, forms: str, has_key: bool) -> "list[str]":
    """Make a minion a node of the cluster that its form names; return that one.

    The form is asked for anew: ``pillar`` holds what the minion itself has sent, too. A cluster
    is recorded as new, for disk leases, unless it is a renamed one or ``has_key`` of its own.
    """
    name, nodes = _form(forms, minion_id)
    if minion_id not in nodes:
        return []
    with _alone(root):
        lists = {path.parent.name: _ids(path) for path in _lists(root)}
        members = lists.pop(name, [])
        if minion_id not in members:
            if members or _key(root, name).exists():
                _refuse_lost_list(root / name, nodes)
                _refuse_stranger(root / name, minion_id, forms)
            elif not (has_key or _was_node(root, minion_id)):
                _write(root / name / _LOCKING, b"virtlockd\n")
            for other, ids in lists.items():
                if minion_id in ids:
                    _move_out(root / other, minion_id, forms)
            _write_list(root / name / _MEMBERS, {*members, minion_id})
        if not _key(root, name).exists():
            _write(_key(root, name), secrets.token_bytes(256))  # corosync_overview(8)
    return [name]


def _was_node(root: Path, minion_id: str) -> bool:
    return any(minion_id in _ids(path) for path in (*_lists(root), *root.glob(f"*/{_FORMER}")))


def _refuse_lost_list(folder: Path, nodes: "set[str]") -> None:
    """Tell how the list of a cluster's nodes comes back: its key is in use, and must stay.

    The ids are those in the form of who asks, who may be a stranger: a person has to agree.
    """
    path = folder / _MEMBERS
    _bytes(path)  # one that is there and cannot be read is no lost one: OSError
    if _parsed(path) is None:
        raise _Refused(
            f"the server has the key of cluster {folder.name}, but its node list is missing "
            "(hint: if these are its nodes, on the server: echo "
            f"{shlex.quote(json.dumps(sorted(nodes)))} > {path})"
        )


def _refuse_stranger(folder: Path, minion_id: str, forms: str) -> None:
    """Refuse a minion that the forms of most nodes do not name, be it named by one of them.

    That one may be a host that was taken out of the cluster, and has a form of somebody else now.
    """
    nodes = _ids(folder / _MEMBERS) or _ids(folder / _FORMER)
    naming, _ = _votes(folder.name, minion_id, [_form(forms, node) for node in nodes])
    if 2 * naming <= len(nodes):
        raise _Refused(
            f"the server has a key for a cluster {folder.name}, and the forms of its nodes"
            f" ({', '.join(nodes) or 'none'}) do not name {minion_id} (hint: assign the formula"
            " to a group that holds all nodes, and replace fewer than half of them at a time; or"
            " choose another name for the cluster; only if none of its former hosts is left, on"
            f" the server: rm -r {folder})"
        )


def _drop_left_out(root: Path, cluster: str, forms: str, saved: "Callable[[str], Any]") -> None:
    """Take out of a cluster's list whom the forms of its other nodes no longer name."""
    path = root / cluster / _MEMBERS
    if _left_out(path, saved):
        with _alone(root):  # with the forms as they are now: a node may have joined meanwhile
            _write_list(path, {*_ids(path)} - _left_out(path, functools.partial(_saved, forms)))


def _left_out(path: Path, saved: "Callable[[str], Any]") -> "set[str]":
    """Return the nodes that at least half of all forms leave out, and fewer name.

    A single host with a form of its own must not put the others out.

    If half or more of the hosts are given away at once, and their new form has the same cluster
    name, they cannot be distinguished from the original cluster.
    """
    nodes = _ids(path)
    named = [_cluster(saved(node)) for node in nodes]
    votes = {node: _votes(path.parent.name, node, named) for node in nodes}
    return {
        node
        for node, (naming, omitting) in votes.items()
        if omitting > naming and 2 * omitting >= len(nodes)
    }


def _votes(cluster: str, minion_id: str, saved: "list[tuple[str, set[str]]]") -> "tuple[int, int]":
    """Return how many forms of a cluster name a minion, and how many do not."""
    named = [minion_id in ids for name, ids in saved if name == cluster]
    return named.count(True), named.count(False)


def _move_out(folder: Path, minion_id: str, forms: str) -> None:
    """Take a minion out of the cluster that it was a node of until now."""
    others = {*_ids(folder / _MEMBERS)} - {minion_id}
    if all(_form(forms, node)[0] != folder.name for node in others):  # the cluster is renamed
        _write_list(folder / _FORMER, {*_ids(folder / _FORMER), minion_id})
    _write_list(folder / _MEMBERS, others)


def _compare_forms(folder: Path, minion_id: str, saved: "Callable[[str], Any]") -> "list[str]":
    """Return the nodes of the same cluster in whose form anything else stands.

    The server keeps what is saved on a host's own page apart from the form of its group. For a
    large cluster, the outcome is recorded for ``_has_agreed``.
    """
    nodes, own = _ids(folder / _MEMBERS), saved(minion_id).get("kvmha")
    others = [
        node
        for node in nodes
        if _cluster(saved(node))[0] == folder.name and saved(node)["kvmha"] != own
    ]
    if len(nodes) > _LARGE:
        with contextlib.suppress(OSError):  # the next pillar then compares them again
            _write(_agreement(folder), b"" if others else _digest(nodes, own))
    return others


def _has_agreed(folder: Path, minion_id: str, saved: "Callable[[str], Any]") -> bool:
    """Return True if, seconds ago, all nodes had the form that this one of them has now."""
    nodes = _ids(folder / _MEMBERS)
    if len(nodes) <= _LARGE or minion_id not in nodes:
        return False
    path = _agreement(folder)
    try:
        is_recent = 0 <= time.time() - path.stat().st_mtime < _AGREED_SECONDS
        return is_recent and path.read_bytes() == _digest(nodes, saved(minion_id).get("kvmha"))
    except OSError:
        return False


def _agreement(folder: Path) -> Path:
    """Return a file that all workers of the master share; Salt loads this module for each call."""
    return Path(__opts__["cachedir"], f"kvmha-forms-{folder.name}")


def _digest(nodes: "list[str]", form: Any) -> bytes:
    return hashlib.sha256(repr((nodes, form)).encode()).digest()


def _form(forms: str, minion_id: str) -> "tuple[str, set[str]]":
    """Return cluster and nodes in the form of a minion."""
    return _cluster(_saved(forms, minion_id))


def _saved(forms: str, minion_id: str) -> "dict[str, Any]":
    """Return the pillar with the form of a minion, as the server keeps it."""
    ask = f"{forms}.ext_pillar"
    if ask not in __ext_pillar__:
        raise _Refused(f"the server has no external pillar {forms} (hint: see forms: in master.d)")
    return __ext_pillar__[ask](minion_id, {}, True)


def _cluster(pillar: Any) -> "tuple[str, set[str]]":
    """Return the cluster's name and the ids of its minions; nothing where the document has none."""
    try:
        document = pillar["kvmha"]
        name = str(document["cluster"]["name"]).strip()
        ids = {str(node.get("minion") or node["name"]).strip() for node in document["nodes"]}
    except (AttributeError, KeyError, TypeError):
        return "", set()
    return (name, ids) if _NAME.fullmatch(name) else ("", set())


# --- files of the master -------------------------------------------------------------------------


def _lists(root: Path) -> "list[Path]":
    return sorted(root.glob(f"*/{_MEMBERS}"))


def _key(root: Path, cluster: str) -> Path:
    return root / cluster / "authkey"


@contextlib.contextmanager
def _alone(root: Path) -> "Iterator[None]":
    """Keep the master's other processes from changing members and keys meanwhile."""
    _make_folder(root)
    handle = os.open(root, os.O_RDONLY | os.O_DIRECTORY)
    try:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield
    finally:
        os.close(handle)


def _write_list(path: Path, ids: "set[str]") -> None:
    _write(path, (json.dumps(sorted(ids)) + "\n").encode())


def _write(path: Path, data: bytes) -> None:
    """Replace a file as a whole; only the user that the master runs as can read it."""
    _make_folder(path.parent)
    draft = path.with_name(f".{path.name}.{secrets.token_hex(4)}")
    handle = os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    try:
        with os.fdopen(handle, "wb") as stream:
            stream.write(data)
            stream.flush()
            os.fsync(stream.fileno())
        draft.replace(path)
    except OSError:
        draft.unlink()
        raise


def _make_folder(path: Path) -> None:
    if not path.is_dir():
        path.mkdir(mode=0o700, exist_ok=True)


def _ids(path: Path) -> "list[str]":
    return _parsed(path) or []


def _parsed(path: Path) -> "list[str] | None":
    """Return a list of ids; None where there is no file, or one that is no such list."""
    try:
        data = _bytes(path)
        if data is None:
            return None
        ids = json.loads(data)
    except ValueError:
        ids = None
    except OSError as error:
        log.error("kvmha: %s cannot be read: %s", path, error.strerror)
        return None
    if isinstance(ids, list):
        return ids
    log.error("kvmha: %s is damaged, or was written by a newer kvmha", path)
    return None


def _bytes(path: Path) -> "bytes | None":
    try:
        return path.read_bytes()
    except FileNotFoundError:
        return None


def _about_files(error: OSError, root: Path) -> str:
    """Return what a node shows of an error of the master's: on which host, and what to do."""
    reason = f"the Salt master cannot use {error.filename or root}: {error.strerror}"
    if isinstance(error, PermissionError):
        reason += f" (hint: on the master: chown -R {__opts__['user']}: {root})"
    return reason


def _public_keys(data: bytes) -> "dict[str, Any]":
    try:
        keys = json.loads(data)
    except ValueError:
        log.error("kvmha: ssh.json is not valid JSON: salt-run kvmha.deploy recreates it")
        return {}
    return keys if isinstance(keys, dict) else {}


def _passwords(data: bytes) -> "dict[str, str]":
    """Return the passwords of a file with lines ``NAME: PASSWORD``, each as it was typed.

    No YAML and no Jinja: whoever types passwords need not know how to quote them.
    """
    named = {}
    for number, line in enumerate(data.decode(errors="replace").split("\n"), 1):
        name, colon, password = line.partition(":")
        if line.strip() and not (colon and _NAME.fullmatch(name.strip()) and password.strip()):
            raise ValueError(f"line {number} is not NAME: PASSWORD")
        if line.strip():
            named[name.strip()] = password.strip()
    return named


def _locking(data: bytes) -> str:
    if data.strip() != b"virtlockd":
        raise ValueError("it is damaged (hint: write the word virtlockd into it)")
    return "virtlockd"


_KEPT = (
    ("kvmha_authkey", "authkey", lambda data: base64.b64encode(data).decode()),
    ("kvmha_ssh", "ssh.json", _public_keys),
    ("kvmha_secrets", "passwords", _passwords),
    ("kvmha_locking", _LOCKING, _locking),
)
