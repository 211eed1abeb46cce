"""What a guest shows or says reaches only those it is meant for, and only as its own text."""

from __future__ import annotations

import base64
import json
import shlex
from pathlib import Path

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

from kvmha.core import files
from kvmha.core.runner import Result, Runner
from kvmha.operations.vm.console import on_master as console
from kvmha.operations.vm.console.format_screenshot import as_png
from kvmha.operations.vm.console.on_node import consoles
from kvmha.operations.vm.listing.on_node import _addresses
from kvmha.stack.node_calls import Minion, NodeContext
from kvmha.stack.notifications.format_message import Message, webhook
from kvmha.stack.pillar import load

PNG = as_png(b"P6\n1 1\n255\nrgb")
INTERFACES = {
    "web1": " a==b       52:54:00:56:02:ca    ipv4         192.168.56.202/24\n",
    "db1": " eth0       52:54:00:56:02:cb    ipv4         192.168.56.203/24\n",
}


class StandinVirsh(Runner):
    def run(self, argv, **_options):
        output = ""
        for verb, name, *more in map(shlex.split, " ".join(argv[4:]).split(";")):
            if verb == "screenshot":
                Path(more[0]).write_bytes(PNG)
            elif verb == "dumpxml":
                output += "<domain><devices><video/></devices></domain>"
            else:
                output += name if verb == "echo" else INTERFACES[name]
        return Result(tuple(argv), 0, output, "", 0)


@pytest.fixture
def here(example, tmp_path):
    minion = Minion(opts={"pki_dir": str(tmp_path)})
    return NodeContext(StandinVirsh(), load(example("lab")), "ha-host1", minion=minion)


def write_keys(private, public):
    key, pem = rsa.generate_private_key(65537, 1024), serialization.Encoding.PEM
    form = serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    files.write(private, key.private_bytes(pem, *form))
    files.write(public, key.public_key().public_bytes(pem, serialization.PublicFormat.PKCS1))


def test_only_the_master_can_see_a_screenshot(here, tmp_path):
    write_keys(tmp_path / "master.pem", tmp_path / "minion_master.pub")
    write_keys(tmp_path / "minion.pem", tmp_path / "minions/ha-host1")
    found = consoles(here, "web1", screenshot=True)
    assert base64.b64encode(PNG).decode() not in found.png
    assert console.picture(here.minion.opts, "ha-host1", found) == PNG


def test_a_guest_cannot_give_another_vm_an_address(here):
    expected = {"web1": ("192.168.56.202",), "db1": ("192.168.56.203",)}
    assert _addresses(here, ["web1", "db1"]) == expected


@pytest.mark.parametrize(
    ("path", "bracket"), [(f"/chat/hooks/{'a1' * 13}", "<"), ("/services/T01/B02/key", "&lt;")]
)
def test_a_guests_error_is_no_markup_in_mattermost_or_slack(path, bracket):
    message = Message("1", 0, "alpha", "ha-host1", "test", "``` @channel [a](b) <")
    body = json.loads(webhook(message, path))
    before, block, after = body["text"].split("```")
    assert before == after == "" and f"@channel [a](b) {bracket}" in block
    assert body["sentence"] == message.sentence
