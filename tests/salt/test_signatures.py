"""Who has signed an answer, by the keys that the master has accepted."""

from __future__ import annotations

import pytest

from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.signatures import checker, signer


@pytest.fixture
def keys(tmp_path):
    """Return the folder of a master's keys: a host's, accepted, and a stranger's, which waits."""
    from cryptography.hazmat.primitives import serialization  # noqa: PLC0415
    from cryptography.hazmat.primitives.asymmetric import rsa  # noqa: PLC0415

    for place in ("minions/ha-host1", "minions_pre/stranger"):
        key = rsa.generate_private_key(public_exponent=65537, key_size=2048)
        private = key.private_bytes(
            serialization.Encoding.PEM,
            serialization.PrivateFormat.TraditionalOpenSSL,
            serialization.NoEncryption(),
        )
        public = key.public_key().public_bytes(
            serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo
        )
        path = tmp_path / place
        path.parent.mkdir()
        path.write_bytes(public)
        own = tmp_path / "of" / path.name / "minion.pem"
        own.parent.mkdir(parents=True)
        own.write_bytes(private)
    return tmp_path


def test_an_id_leads_to_no_key_that_was_not_accepted(keys, make_opts):
    def is_believed(name: str, minion: str) -> bool:
        master, opts = make_opts("master_master", {}), make_opts(minion, {})
        master["pki_dir"], opts["pki_dir"] = str(keys), str(keys / "of" / name)
        return checker(master)(minion, signer(opts)("tag", "text"), "tag", "text")

    assert is_believed("ha-host1", "ha-host1")
    assert not is_believed("stranger", "../minions_pre/stranger")


def test_large_answers_pass_a_real_master_or_name_its_limit(salt):
    def answer_to(command: str) -> dict:
        nodes = Nodes.by_id(Master({**salt.master.config, "__role": "master"}, {}), ["ha-host1"])
        kwargs = {"cmd": command, "python_shell": True}
        return nodes.replies(["ha-host1"], "cmd.run", kwargs)["ha-host1"]

    assert answer_to("yes a line of a plan | head -n 200000")["ret"].count("plan") == 200_000
    assert "larger than max_event_size" in answer_to("head -c 2M /dev/urandom | base64")["ret"]
