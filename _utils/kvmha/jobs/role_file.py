"""The file ``roles.yaml`` on the master, which gives roles to Unix users and groups. ADR 117."""

from __future__ import annotations

import grp
import os
import pwd
import re
from collections.abc import Collection, Iterator
from enum import IntEnum
from fnmatch import fnmatchcase
from pathlib import Path

import yaml

from kvmha.core import files, limits
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.values import nearest

_SELECTOR = re.compile(r"([\w.-]+/)?((tag|tier):[^\s/]+|[^\s/:]+)")
_UNQUOTED = re.compile(r"(?:^|[\s\[{,])([%*][\w.*-]*)")
_OF_OPERATORS = "give each user or group its VMs, as in operator: {alice: [web1, 'tag:web']}"


class Role(IntEnum):
    """Each role may do all that those before it may."""

    VIEWER = 1
    OPERATOR = 2
    ADMINISTRATOR = 3

    @property
    def key(self) -> str:
        """The name of the role, in the file and in messages."""
        return self.name.lower()


@immutable
class Grant:
    """The ``role`` of a ``holder`` (a user, or ``%group``), and an operator's ``selectors``."""

    holder: str
    role: Role
    selectors: tuple[str, ...] = ()

    def covers(self, cluster: str, vm: str, tags: Collection[str], tier: str) -> bool:
        """Return True if the holder may change this VM of ``cluster``."""
        if self.role is not Role.OPERATOR:
            return self.role is Role.ADMINISTRATOR
        labels = {f"tier:{tier}", *(f"tag:{tag}" for tag in tags)}
        parts = (selector.rpartition("/") for selector in self.selectors)
        here = (selector for place, _, selector in parts if place in ("", cluster))
        return any(it in labels or fnmatchcase(vm, it) for it in here)


class _Wrong(Exception):
    """A mistake in the ``line`` of the file, which is counted from 0."""

    def __init__(self, line: int, message: str, hint: str) -> None:
        self.line, self.message, self.hint = line, message, hint


def path_in(config: Path) -> Path:
    """Return the path of the file below the folder of the master's configuration."""
    return config / "kvmha" / "roles.yaml"


def grant_of(user: str, config: Path) -> Grant:
    """Return the highest role of ``user``, with all selectors; raise KvmhaError without one."""
    path = path_in(config)
    own = [it for it in read(path) if _includes(it.holder, user)]
    if not own:
        hint = f"ask root to list {user} in {path}, as viewer, operator or administrator"
        raise Refused(f"{user} has no role", hint=hint)
    selectors = dict.fromkeys(selector for it in own for selector in it.selectors)
    return Grant(user, max(it.role for it in own), tuple(selectors))


def read(path: Path) -> list[Grant]:
    """Return the grants in the file, if it exists; raise KvmhaError for any mistake in it."""
    try:
        text = files.read(path, limits.PILLAR) or ""
        if text and path.stat().st_mode & 0o002:
            raise KvmhaError(f"all users can write to {path}", hint=f"as root: chmod o-w {path}")
        return list(_grants(_parsed(text)))
    except PermissionError:
        hint = f"the master's user must read it; as root: chmod 644 {path}"
        raise KvmhaError(f"cannot read {path}", hint=hint) from None
    except _Wrong as wrong:
        message = (
            f"{path}:{wrong.line + 1}: {wrong.message}; until that is fixed, nobody has a role"
        )
        raise KvmhaError(message, hint=wrong.hint) from None


def exists(holder: str) -> bool:
    """Return True if this machine knows the user or the ``%group``."""
    try:
        return bool(grp.getgrnam(holder[1:]) if holder[0] == "%" else pwd.getpwnam(holder))
    except KeyError:
        return False


def _includes(holder: str, user: str) -> bool:
    if not holder.startswith("%"):
        return holder == user
    try:
        return grp.getgrnam(holder[1:]).gr_gid in os.getgrouplist(user, pwd.getpwnam(user).pw_gid)
    except KeyError:
        return False


def _parsed(text: str) -> yaml.Node | None:
    """Build no values: the nodes know their lines, and a name such as ``no`` stays text."""
    try:
        root: yaml.Node | None = yaml.compose(text, yaml.SafeLoader)
    except (yaml.YAMLError, RecursionError) as error:
        mark = getattr(error, "problem_mark", None)
        line = mark.line if mark else 0
        word = _UNQUOTED.search("".join(text.splitlines()[line : line + 1]))
        hint = f"put it in quotes: '{word[1]}'" if word else "check its indentation and brackets"
        raise _Wrong(line, "this is not valid YAML", hint) from None
    return root


def _grants(root: yaml.Node | None) -> Iterator[Grant]:
    roles = {role.key: role for role in Role}
    for key, value in _pairs(root, "begin with a role, as in viewer: [alice, '%staff']"):
        name = str(key.value)
        if name not in roles:
            hint = nearest(name, roles) or f"the roles are {', '.join(roles)}"
            raise _Wrong(key.start_mark.line, f"{name!r} is not a role", hint)
        if roles[name] is not Role.OPERATOR:
            hint = f"only an operator has VMs; write {name}: [alice, '%staff']"
            yield from (Grant(holder, roles[name]) for holder in _names(value, hint))
            continue
        for holders, vms in _pairs(value, _OF_OPERATORS):
            for holder in _names(holders, _OF_OPERATORS):
                yield Grant(holder, Role.OPERATOR, _selectors(vms))


def _pairs(node: yaml.Node | None, hint: str) -> list[tuple[yaml.Node, yaml.Node]]:
    if node is None or not node.value:
        return []
    if not isinstance(node, yaml.MappingNode):
        raise _Wrong(node.start_mark.line, "expected a mapping", hint)
    return list(node.value)


def _names(node: yaml.Node, hint: str) -> list[str]:
    """Return the names in a list, or in a text with commas. A group's name may have spaces."""
    names: list[str] = []
    for item in node.value if isinstance(node, yaml.SequenceNode) else [node]:
        if not isinstance(item, yaml.ScalarNode) or not item.value.strip().isprintable():
            raise _Wrong(item.start_mark.line, "expected a name, or a list of names", hint)
        names += filter(None, map(str.strip, item.value.split(",")))
    return names


def _selectors(node: yaml.Node) -> tuple[str, ...]:
    hint = "use names, patterns, tag:NAME or tier:NAME, without a space, and optionally CLUSTER/"
    selectors = _names(node, hint)
    for selector in selectors:
        if selector.rpartition("/")[2].startswith("host:"):
            message = f"{selector!r} would change whenever a VM moves"
            raise _Wrong(node.start_mark.line, message, "give the VMs a tag, and write tag:NAME")
        if not _SELECTOR.fullmatch(selector):
            raise _Wrong(node.start_mark.line, f"{selector!r} is not a selector", hint)
    return tuple(selectors)
