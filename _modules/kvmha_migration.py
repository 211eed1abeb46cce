"""Functions of earlier releases: see ``kvmha.compat.system_functions``."""

from typing import Any

from kvmha.compat.system_functions import former_functions
from kvmha.salt_adapter.modules import loadable

__version__ = "0.1.0"
__virtualname__ = "kvmha_migration"
__opts__: dict[str, Any]


def __virtual__() -> str | tuple[bool, str]:
    if __opts__.get("__role") != "master":
        return False, "kvmha_migration is only available on the master"
    return loadable(__virtualname__, __version__)


globals().update(former_functions(globals()))
