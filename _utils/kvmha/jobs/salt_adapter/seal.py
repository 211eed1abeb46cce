"""Encrypting data for one Salt key, and signing it with another.

Backups hold passwords and corosync's key, and Salt keeps arguments and answers in its job cache. So
they are sealed with the RSA keys that master and minions have already: RSA-OAEP wraps a fresh
Fernet key, and RSA-PSS signs both parts. No caller can choose a key.
"""

from __future__ import annotations

import base64
import functools
import json
import time
import zlib
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.values import MIB
from kvmha.jobs.salt_adapter import pki

_LARGEST = 256 * MIB  # unpacked


@immutable
class Keys:
    """Our own private key and the peer's public key, to encrypt and sign data between the two.

    ``former`` lists the files of our earlier private keys. They are needed to decrypt data that we
    encrypted for ourselves before our key was replaced.
    """

    own: Any
    peer: Any
    former: tuple[Path, ...] = ()

    @classmethod
    def with_master(cls, opts: Mapping[str, Any]) -> Keys:
        """Return the keys between the minion with the options ``opts`` and its master."""
        folder = Path(opts["pki_dir"])
        return cls(_key(folder / "minion.pem"), _key(folder / "minion_master.pub"))

    @classmethod
    def of_master(cls, opts: Mapping[str, Any]) -> Keys:
        """Return the keys with which the master encrypts data for itself.

        ``opts`` holds the master's options.
        """
        own = _key(pki.private_key(opts))
        return cls(own, own.public_key(), pki.former_keys(opts))

    def with_minion(self, opts: Mapping[str, Any], minion: str) -> Keys:
        """Return the keys between this master and ``minion``."""
        return Keys(self.own, _key(pki.accepted(opts, minion)))

    def seal(self, data: Any) -> str:
        """Encrypt JSON-serializable ``data`` for the peer, sign it, and return it as text."""
        from cryptography.fernet import Fernet  # noqa: PLC0415 - see ``_parsed``

        key, (oaep, *pss) = Fernet.generate_key(), _paddings()
        token = Fernet(key).encrypt(zlib.compress(json.dumps(data, default=str).encode()))
        body = base64.b64encode(self.peer.encrypt(key, oaep)) + b"." + token
        return (base64.b64encode(self.own.sign(body, *pss)) + b"." + body).decode()

    def unseal(self, text: str) -> Any:
        """Verify and decrypt ``text`` that the peer has sealed; raise KvmhaError if invalid."""
        from cryptography.exceptions import InvalidSignature  # noqa: PLC0415
        from cryptography.fernet import Fernet, InvalidToken  # noqa: PLC0415

        oaep, *pss = _paddings()
        try:
            signature, wrapped, token = str(text).encode().split(b".")
            self.peer.verify(base64.b64decode(signature), wrapped + b"." + token, *pss)
            packed = Fernet(self.own.decrypt(base64.b64decode(wrapped), oaep)).decrypt(token)
            return json.loads(zlib.decompressobj().decompress(packed, _LARGEST))
        except (InvalidSignature, InvalidToken, ValueError, zlib.error):
            if self.former:
                own = _key(self.former[0])
                return Keys(own, own.public_key(), self.former[1:]).unseal(text)
            raise KvmhaError("the data is damaged, or was sealed with another Salt key") from None

    def seal_order(self, data: Any, seconds: float = 900) -> str:
        """Encrypt and sign ``data`` like ``seal``, with an expiry time ``seconds`` from now.

        The expiry limits replay attacks: Salt keeps the text in its job cache, from where somebody
        could send it again.
        """
        return self.seal({"order": data, "expires": time.time() + seconds})

    def unseal_order(self, text: str) -> Any:
        """Verify and decrypt ``text`` from ``seal_order``; raise KvmhaError if it has expired."""
        content = self.unseal(text)
        if time.time() > content.get("expires", 0):
            hint = "repeat the command on the master; check that the clocks agree"
            raise KvmhaError("the master's request has expired", hint=hint)
        return content["order"]


def _key(path: Path) -> Any:
    try:
        return _parsed(path.read_bytes())
    except (OSError, TypeError, ValueError) as error:
        raise KvmhaError(f"the Salt key {path} cannot be used: {error}") from None


@functools.lru_cache
def _parsed(data: bytes) -> Any:
    """Checking a private key takes a tenth of a second."""
    try:  # Salt may have been built with another library
        from cryptography.hazmat.primitives import serialization  # noqa: PLC0415
    except ImportError:
        hint = (
            "install it for Salt's Python, in the same way as lxml: "
            "docs/how-to/nodes.md#python-for-salt"
        )
        raise KvmhaError("backups need the package cryptography", hint=hint) from None
    if b"PRIVATE KEY" in data:
        return serialization.load_pem_private_key(data, None)
    return serialization.load_pem_public_key(data)


def _paddings() -> tuple[Any, Any, Any]:
    """Return the padding to encrypt with, then the padding and the hash to sign with."""
    from cryptography.hazmat.primitives.asymmetric import padding  # noqa: PLC0415
    from cryptography.hazmat.primitives.hashes import SHA256  # noqa: PLC0415

    mask = padding.MGF1(SHA256())
    return padding.OAEP(mask, SHA256(), None), padding.PSS(mask, SHA256.digest_size), SHA256()
