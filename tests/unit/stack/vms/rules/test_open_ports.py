"""A console without a password draws a warning, in whichever form the pillar opens it."""

from __future__ import annotations

import pytest

from kvmha.stack.pillar import load
from kvmha.stack.vms.rules.open_ports import open_ports

ANY = "0.0.0.0"


def screen(**keys):
    return {"devices": {"graphics": [{"type": "vnc", **keys}]}}


def argument(value):
    arguments = f"<arg value='-vnc'/><arg value='{value}'/>"
    space = "http://libvirt.org/schemas/domain/qemu/1.0"
    return {"raw": [f"<commandline xmlns='{space}'>{arguments}</commandline>"]}


def serial(host):
    source = {"mode": "bind", "host": host, "service": 2445}
    return {"devices": {"serials": [{"type": "tcp", "source": source}]}}


@pytest.mark.parametrize(
    ("domain", "qemu_conf", "where"),
    [
        (screen(listen=ANY), {}, ANY),
        (screen(listen=ANY, listens=[{"type": "address", "address": ANY}]), {}, ANY),
        (screen(listens=[{"type": "network", "network": "lan"}]), {}, "network lan"),
        (screen(raw=["<listen type='address' address='::'/>"]), {}, "::"),
        ({"devices": {"raw": [f"<graphics type='spice' listen='{ANY}'/>"]}}, {}, ANY),
        (screen(), {"vnc_listen": ANY}, ANY),
        (screen(type="spice", listen=ANY), {"vnc_password": "secret:vnc"}, ANY),
        (screen(listen=ANY), {"vnc_tls": 1}, ANY),
        (argument(":1"), {}, "all addresses"),
        (serial(ANY), {}, ANY),
        (screen(), {}, ""),
        (screen(listen="::1"), {"vnc_listen": ANY}, ""),
        (screen(listens=[{"type": "socket"}]), {"vnc_listen": ANY}, ""),
        (screen(listen=ANY, more={"passwd": "secret:vnc"}), {}, ""),
        (screen(listen=ANY), {"vnc_password": "secret:vnc"}, ""),
        (screen(listen=ANY), {"vnc_tls": 1, "vnc_tls_x509_verify": 1}, ""),
        (argument(":1,sasl=on"), {}, ""),
        (serial("127.0.0.1"), {}, ""),
    ],
)
def test_open_consoles(example, changed, domain, qemu_conf, where):
    keys = {"vms[0].domain": domain, "libvirt": {"qemu_conf": qemu_conf}}
    found = open_ports(load(changed(example("three_node"), keys)))
    assert [it.message.partition(" on ")[2] for it in found] == ([where] if where else [])
