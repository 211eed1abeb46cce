"""Validate pillar files and export their JSON Schema, without contacting a node."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from salt.utils.yamlloader import SaltYamlSafeLoader

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.salt_adapter.internal_errors import reporting_errors
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.log import keep_quiet
from kvmha.salt_adapter.modules import as_promised, exit_status, is_for_people, own_path, typed
from kvmha.salt_adapter.screen import for_people
from kvmha.spec.json_schema import json_schema, schema_text

__virtualname__ = "kvmha"
__context__: dict[str, Any]
__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@as_promised(globals())
@reporting_errors
def validate_pillar(*paths: str) -> dict[str, Any] | str:
    """Check pillar files and return all errors, without contacting a node.

    Errors have the form ``FILE:LINE:COLUMN: PLACE: ...`` and make the command exit with 1.
    ``warnings`` lists values that are valid but probably unintended, such as ``/dev/sdb``. If
    the master has cached the nodes' grains, features that their platform lacks are errors too.
    Changes nothing.

    :param str paths: SLS or YAML files on the master with the key ``kvmha``, including exports.
        Files with Jinja are rejected, because their content depends on the minion.

    CLI Example:

    .. code-block:: bash

        salt-run kvmha.validate_pillar /srv/pillar/kvmha.sls
        salt-run kvmha.validate_pillar /srv/pillar/clusters/*.sls
    """
    from kvmha.pillar import system as pillar

    keep_quiet(__opts__)
    try:
        names = [own_path(__opts__, str(path)) for path in paths]
    except KvmhaError as error:
        return exit_status(__context__, False) | {"valid": False, "problems": [str(error)]}
    findings = pillar.findings(names, SaltYamlSafeLoader, _grains)
    if not paths:
        findings["problems"] = ["no file specified (hint: salt-run kvmha.validate_pillar FILE...)"]
    valid = not findings["problems"]
    if not is_for_people(__opts__, "validate_pillar"):
        return exit_status(__context__, valid) | {"valid": valid} | findings
    warnings = [f"warning: {line}" for line in findings["warnings"]]
    if valid:
        return "\n".join([*warnings, f"No errors in {', '.join(names)}."])
    answer = exit_status(__context__, False) | {"problems": [*warnings, *findings["problems"]]}
    return dict(for_people(answer, __opts__))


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
