"""The certificates with which QEMU encrypts migrations, and their PEM files."""

from __future__ import annotations

import base64
import datetime
import hashlib
import importlib.util
import re
import secrets
import textwrap
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.stack.agents.state import TLS_NAME

_BASE64 = re.compile(r"MII[A-Za-z0-9+/]([A-Za-z0-9+/]{4})+([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?")
_BLOCK = re.compile(r"-----BEGIN [A-Z ]+-----\n[^-]+-----END [A-Z ]+-----\n")
_NAMED = re.compile(r"^# node (\S+)\n-----BEGIN CERTIFICATE-----\n([^-]+)-----END", re.MULTILINE)


def can_issue() -> bool:
    """Return False if Salt was built with another library than cryptography."""
    return importlib.util.find_spec("cryptography") is not None


def issue() -> str:
    """Return a new private key, its certificate, and that of the authority that has signed it.

    The authority's key is discarded. Both are valid whatever a host's clock says: the last date
    means "no expiry" (RFC 5280, 4.1.2.5).
    """
    from cryptography import x509  # noqa: PLC0415 - see ``can_issue``
    from cryptography.hazmat.primitives import hashes, serialization  # noqa: PLC0415
    from cryptography.hazmat.primitives.asymmetric import ec  # noqa: PLC0415

    signer, key = (ec.generate_private_key(ec.SECP384R1()) for _ in range(2))
    authority = f"{TLS_NAME} {secrets.token_hex(8)}"  # GnuTLS finds an issuer by its name

    def signed(subject: str, public: Any, extension: Any) -> bytes:
        certificate = (
            x509.CertificateBuilder()
            .subject_name(x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, subject)]))
            .issuer_name(x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, authority)]))
            .public_key(public)
            .serial_number(x509.random_serial_number())
            .not_valid_before(datetime.datetime.fromisoformat("1970-01-02T00:00:00"))
            .not_valid_after(datetime.datetime.fromisoformat("9999-12-31T23:59:59"))
            .add_extension(x509.BasicConstraints(subject == authority, None), critical=True)
            .add_extension(extension, critical=False)
        )
        return certificate.sign(signer, hashes.SHA384()).public_bytes(serialization.Encoding.PEM)

    private = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    own = signed(TLS_NAME, key.public_key(), x509.SubjectAlternativeName([x509.DNSName(TLS_NAME)]))
    identifier = x509.SubjectKeyIdentifier.from_public_key(signer.public_key())
    return (private + own + signed(authority, signer.public_key(), identifier)).decode()


def blocks(text: str) -> list[str]:
    """Return the keys and certificates in a PEM file."""
    return _BLOCK.findall(text)


def body(block: str) -> str:
    """Return a PEM block's base64 as one line, the form in which a certificate travels."""
    return "".join(block.splitlines()[1:-1])


def certificate(text: str) -> str:
    """Return ``text`` if it is empty or has the form of ``body``; raise KvmhaError otherwise."""
    if text and not _BASE64.fullmatch(text):
        raise KvmhaError("not a certificate")
    return text


def fingerprint(line: str) -> str:
    """Return the beginning of a certificate's SHA-256; nothing for no certificate."""
    return hashlib.sha256(base64.b64decode(line)).hexdigest()[:16] if line else ""


def bundle(by_node: dict[str, str]) -> str:
    """Return a PEM file with the certificate of each node, in the given order."""
    return "".join(
        f"# node {node}\n-----BEGIN CERTIFICATE-----\n{textwrap.fill(line, 64)}\n"
        "-----END CERTIFICATE-----\n"
        for node, line in by_node.items()
    )


def parse_bundle(text: str) -> dict[str, str]:
    """Return the undamaged certificates of a ``bundle``, by node."""
    found = {node: "".join(lines.split()) for node, lines in _NAMED.findall(text)}
    return {node: line for node, line in found.items() if _BASE64.fullmatch(line)}
