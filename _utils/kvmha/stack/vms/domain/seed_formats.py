"""Warnings about a seed that cloud-init would ignore. They never quote it: it may have passwords.

Source: "User data formats" in cloud-init's documentation. Appliances may have formats of their own.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

import yaml

from kvmha.core.errors import Problem
from kvmha.core.secrets import REFERENCE
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm

_LOADER = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_FETCHED = (REFERENCE, "salt://")
_CLOUD_CONFIG = re.compile(r"\s*#cloud-config[ \t\r]*(\n|\Z)", re.IGNORECASE)
# Also the scripts of cloudbase-init, and JSON or XML for other programs.
_OTHER_FORMAT = re.compile(
    r"\s*(#!|#include|#cloud-(boothook|config-)|#part-handler|## *template:"
    r"|content-type:|mime-version:|from |#ps1|rem cmd|[{<])",
    re.IGNORECASE,
)


def inline_seeds(spec: ClusterSpec) -> Iterator[Problem]:
    """Yield the warnings about the seeds whose text is in the pillar."""
    for index, vm in enumerate(spec.vms):
        for key, text in vars(vm.seed).items():
            if text and not text.startswith(_FETCHED):
                yield from _check(f"vms[{index}].seed.{key}", key, text)


def fetched_seed(vm: Vm, read_text: Callable[[str], str]) -> Iterator[Problem]:
    """Yield the warnings about the files and secrets that the seed of ``vm`` refers to."""
    for key, source in vars(vm.seed).items():
        if source.startswith(_FETCHED):
            yield from _check(f"seed.{key} of {vm.name}", key, read_text(source))


def _check(place: str, key: str, text: str) -> Iterator[Problem]:
    if key != "user_data" or _CLOUD_CONFIG.match(text):
        fault = _yaml_fault(text)
    elif _OTHER_FORMAT.match(text):
        fault = None
    else:
        fault = "its first line names no format", "begin it with the line #cloud-config"
    if fault:
        yield Problem(place, f"cloud-init ignores it: {fault[0]}", fault[1], "SEED_IGNORED")


def _yaml_fault(text: str) -> tuple[str, str] | None:
    """Return the reason and a hint if ``text`` is neither empty nor a YAML mapping."""
    try:
        nodes = [it for it in yaml.parse(text, _LOADER) if isinstance(it, yaml.NodeEvent)]
    except (yaml.YAMLError, UnicodeError):
        return "it is not valid YAML", "check its indentation and quotes"
    if nodes and not isinstance(nodes[0], yaml.MappingStartEvent):
        hint = "write the content as KEY: VALUE, or name a file with salt://"
        return "it is not a YAML mapping", hint
    return None
