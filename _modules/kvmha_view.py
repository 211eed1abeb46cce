"""Functions of earlier releases: see ``kvmha.compat.system_functions``."""

from kvmha.compat.system_functions import former_functions
from kvmha.salt_adapter.modules import loadable

__version__ = "0.1.0"
__virtualname__ = "kvmha_view"


def __virtual__() -> str | tuple[bool, str]:
    return loadable(__virtualname__, __version__)


globals().update(former_functions(globals()))
