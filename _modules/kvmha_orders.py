"""Former names of functions: see ``kvmha.salt_adapter.former_names``."""

from kvmha.salt_adapter import former_names
from kvmha.salt_adapter.modules import loadable

__version__ = "0.1.0"
__virtualname__ = "kvmha_orders"


def __virtual__() -> str | tuple[bool, str]:
    return loadable(__virtualname__, __version__)


globals().update(former_names.functions(__virtualname__, globals()))
