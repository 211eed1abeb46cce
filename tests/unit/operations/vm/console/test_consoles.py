"""Screenshots, the commands for consoles, and the addresses that a guest reports."""

from __future__ import annotations

import shlex
import zlib

from kvmha.operations.vm.console.format_screenshot import as_png
from kvmha.operations.vm.console.on_master import commands
from kvmha.operations.vm.console.on_node import Consoles
from kvmha.stack.vms.libvirt.format_virsh import addresses

DOMIFADDR = """\
 lo         00:00:00:00:00:00    ipv4         127.0.0.1/8
 eth0       52:54:00:56:02:ca    ipv4         192.168.56.202/24
"""


def test_a_ppm_becomes_a_png_with_the_same_pixels():
    png = as_png(b"P6\n2 2\n255\n" + bytes(range(10, 22)))
    assert png[12:24] == b"IHDR\0\0\0\2\0\0\0\2"
    rows = zlib.decompress(png[png.index(b"IDAT") + 4 : png.index(b"IEND") - 8])
    assert rows == bytes([0, *range(10, 16), 0, *range(16, 22)])
    assert as_png(png) == png


def test_a_path_from_a_node_stays_one_word_in_both_shells():
    path = "/srv/a b/$(reboot);'"
    _, _, remote = shlex.split(commands("web1", "ha-host1", Consoles(log=path))["log"])
    assert shlex.split(remote) == ["tail", "-f", "--", path]


def test_only_addresses_that_others_can_reach_are_listed():
    assert addresses(DOMIFADDR) == ("192.168.56.202",)
    assert addresses("eth0 - ipv4 \x1b[2J/24") == ()
