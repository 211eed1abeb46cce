"""The guest of the test's VM: a boot sector that writes a counter to its disk and serial port.

The source of the machine code is ``lab/guest.py``, which hosts do not get. A test compares the two.
"""

from __future__ import annotations

from kvmha.core.values import MIB, SECTOR

_CODE = bytes.fromhex(
    "fa31c08ed88ec08ed0bc007cfbfc8816577db8e30031d2cd14ba0206b80001efbf007eb9000131c0f3abbe217dbf"
    "007eb91a00f3a4bf117eb908000f3166c1c00488c380e30f80c361881d47e2efe89e007218be007ebf0080b90600"
    "f3a6750bbe0680bf067eb90a00f3a4be3b7de89800be007ee89200bf0f7efe05803d3a7206c605304febf3e86d00"
    "730bbe4b7de87700e83800ebf0be067ee86c00e82d00e84c007308be4b7de85e00ebf0be007ebf0080b91a00f3a6"
    "74bdbe417de84900c6061a8000be0080e83e00ebaa8b1e6c04f4ba0006edf6c401750ba16c0429d83d120072ecc3"
    "ba0406b80020efebf7b80102bb0080eb06b80103bb007eb90200b6008a16577dcd13c3ac84c0741288c4bafd03ec"
    "a82074fb88e0baf803eeebe9c36b766d686120303030303030303030302061616161616161610a626f6f74200063"
    "6f6e666c69637420006469736b206572726f720a"
)


def image() -> bytes:
    """Return the content of the guest's disk."""
    return (_CODE.ljust(SECTOR - 2, b"\0") + b"\x55\xaa").ljust(MIB, b"\0")
