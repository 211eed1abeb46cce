"""Validate pillar files and export their JSON Schema, without contacting a node."""

from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from salt.utils.yamlloader import SaltYamlSafeLoader

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.log import keep_quiet
from kvmha.jobs.salt_adapter.modules import exit_status, is_for_people, own_path, typed
from kvmha.model.json_schema import json_schema, schema_text

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@typed
def validate_pillar(*paths: str, minion: str = "") -> dict[str, Any]:
    """Check the pillar, and show which failures the cluster survives. No node is contacted.

    Errors make the command exit with 1. In a file, they begin with ``FILE:LINE:COLUMN``.
    ``warnings`` lists values that are valid but probably unintended, such as ``/dev/sdb``. If
    the master has cached the nodes' grains, features that their platform lacks are errors too.
    Changes nothing.

    :param str paths: SLS or YAML files without Jinja: the files of one pillar, or one file for
        each cluster or export. The VMs in kvmha's own files are added. Default: the pillar as the
        master renders it.
    :param str minion: Check the rendered pillar of this node, instead of the master's.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.validate_pillar
        salt-run kvmha.validate_pillar /srv/pillar/kvmha.sls
        salt-run kvmha.validate_pillar /srv/pillar/clusters/*.sls
    """
    from kvmha.jobs.salt_adapter.node_pillar import rendered_in_memory
    from kvmha.operations.cluster.pillar_check import pillar_check
    from kvmha.stack.pillar import pillar_files
    from kvmha.stack.pillar.rendered import rendered_findings

    keep_quiet(__opts__)
    try:
        if paths and minion:
            raise KvmhaError("minion= does not apply to files", hint="remove minion=, or the files")
        if paths:
            names = [own_path(__opts__, str(path)) for path in paths]
            config = Path(__opts__["conf_file"]).parent
            findings = pillar_files.findings(names, SaltYamlSafeLoader, _grains, config)
        else:
            rendered = rendered_in_memory(__opts__, minion)
            findings = rendered_findings(*rendered, _grains, __opts__["pillar_roots"])
    except KvmhaError as error:
        findings = {"checked": [], "problems": [str(error)], "warnings": [], "clusters": {}}
    is_text = is_for_people(__opts__, "validate_pillar")
    answer = pillar_check.answer(findings, is_short=is_text)
    status = exit_status(__context__, answer["valid"])
    if not is_text:
        return answer
    return status | {"text": pillar_check.text(answer)}


@typed
def schema(path: str = "") -> dict[str, Any]:
    """Return the JSON Schema of a pillar file, for use in editors.

    :param str path: File to write the schema to. Not available over salt-api.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.schema path=/srv/pillar/kvmha.schema.json
    """
    if not path:
        return json_schema()
    try:
        files.write(own_path(__opts__, path), schema_text())
    except (KvmhaError, OSError) as error:
        return exit_status(__context__, False) | {"problems": [str(error)]}
    return exit_status(__context__, True) | {"written": path}


def _grains(minions: Sequence[str]) -> Mapping[str, Mapping[str, Any]]:
    """Return what the master remembers of these minions."""
    return dict(__salt__["cache.grains"](list(minions), "list"))
