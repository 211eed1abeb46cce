"""The library behind the kvmha Salt modules: one engine from pillar to a validated cluster."""

import sys

__version__ = "1.3.0"

if sys.version_info < (3, 10):  # noqa: UP036
    # Salt passes over an ImportError quietly; the syntax of the other files would fill its log.
    raise ImportError("kvmha needs Python 3.10 or newer")

__path__.append(f"{__path__[0]}/upgrades/former_modules")
