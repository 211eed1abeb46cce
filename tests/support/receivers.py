"""A real mail server (aiosmtpd) and web server that append what they get to a file, as JSON lines.

``/usr/bin/python3 tests/support/receivers.py FOLDER ADDRESS 0`` prints their ports, and runs both
until its standard input ends. With ``cert.pem`` in FOLDER, mail needs STARTTLS and a login, and a
second port has TLS from the start. While FOLDER has a file ``down``, both refuse each message, and
one with the word "spam" for good. The paths TEAMS and DISCORD are stand-ins: they only record.
Debian's Python runs this, since it has aiosmtpd.
"""

from __future__ import annotations

import asyncio
import email
import email.policy
import json
import ssl
import subprocess
import sys
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from socketserver import TCPServer
from typing import Any

USER, PASSWORD, HOOK = "kvmha", "Tr0ub4dor-smtp", "/hooks/T0PSECRET?key=k3y"
TEAMS = "/workflows/3c5/triggers/manual/paths/invoke?api-version=2016-06-01&sig=k3y"
DISCORD = "/api/webhooks/223704706495545344/T0P-SECRET"


@dataclass(frozen=True)
class Receivers:
    """The running servers, as a test sees them."""

    folder: Path
    address: str
    smtp: int
    http: int
    smtps: int = 0

    @property
    def url(self) -> str:
        """The webhook."""
        return f"http://{self.address}:{self.http}{HOOK}"

    def got(self, by: str) -> list[dict[str, Any]]:
        """Return what has arrived by ``mail`` or ``webhook``; each has kind and sentence."""
        path = self.folder / f"{by}.jsonl"
        lines = path.read_text().split("\n")[:-1] if path.exists() else []
        return [json.loads(line) for line in lines]


@contextmanager
def started(
    folder: Path, address: str, inside: Sequence[str] = (), http: int = 0
) -> Iterator[Receivers]:
    """Run the servers on free ports, or on ``http``; the words ``inside`` enter a namespace."""
    argv = [*inside, "/usr/bin/python3", "-I", __file__, str(folder), address, str(http)]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout
        ports = process.stdout.readline().split()
        assert ports, "the servers did not start: is python3-aiosmtpd installed?"
        yield Receivers(folder, address, *map(int, ports))


class _Mailbox:
    def __init__(self, folder: Path) -> None:
        self.folder = folder

    async def handle_RCPT(self, _server, _session, envelope, address, _options):
        if (self.folder / "down").exists():
            return "451 4.3.0 try again later"
        if address.startswith("nobody@"):
            return "550 5.1.1 no such user"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        if b"spam" in envelope.content:
            return "554 5.7.1 rejected"
        mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
        got = {
            "kind": mail["X-Kvmha-Kind"],
            "sentence": mail.get_content().splitlines()[0],
            "to": envelope.rcpt_tos,
            "headers": {name: str(value) for name, value in mail.items()},
            "logged_in": bool(session.authenticated and server.transport.get_extra_info("cipher")),
        }
        _append(self.folder / "mail.jsonl", got)
        return "250 OK"


class _Hook(BaseHTTPRequestHandler):
    folder: Path

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        is_known = self.path in (HOOK, TEAMS, f"{DISCORD}?wait=true")
        status = 503 if (self.folder / "down").exists() else 200 if is_known else 301
        status = 400 if b"spam" in body else status
        if status == 200:
            got = json.loads(body) | {"content_type": self.headers["Content-Type"]}
            _append(self.folder / "webhook.jsonl", got)
        self.send_response(status)
        self.send_header("Location", HOOK)
        self.end_headers()

    def log_message(self, *_: Any) -> None:
        pass


class _WebServer(HTTPServer):
    server_bind = TCPServer.server_bind  # without a look into DNS


def _append(path: Path, data: dict[str, Any]) -> None:
    with path.open("a") as stream:
        stream.write(f"{json.dumps(data)}\n")


async def _serve(folder: Path, address: str, http: int) -> None:
    from aiosmtpd.smtp import SMTP, AuthResult  # noqa: PLC0415 - only Debian's Python has it

    def login(_server, _session, _envelope, _mechanism, data):
        if (data.login, data.password) == (USER.encode(), PASSWORD.encode()):
            return AuthResult(success=True)
        return AuthResult(success=False, handled=False, message=f"535 {data.password.decode()}?")

    loop, smtps = asyncio.get_running_loop(), 0
    options: dict[str, Any] = {"hostname": "mail.test"}
    if (folder / "cert.pem").exists():
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        context.load_cert_chain(folder / "cert.pem", folder / "key.pem")
        options |= {"tls_context": context, "authenticator": login, "auth_required": True}
        implicit = options | {"tls_context": None, "auth_require_tls": False}
        server = await loop.create_server(
            lambda: SMTP(_Mailbox(folder), **implicit), address, 0, ssl=context
        )
        smtps = server.sockets[0].getsockname()[1]
    smtp = await loop.create_server(lambda: SMTP(_Mailbox(folder), **options), address, 0)
    _Hook.folder = folder
    web = _WebServer((address, http), _Hook)
    threading.Thread(target=web.serve_forever, daemon=True).start()
    sys.stdout.write(f"{smtp.sockets[0].getsockname()[1]} {web.server_address[1]} {smtps}\n")
    sys.stdout.flush()
    await loop.run_in_executor(None, sys.stdin.read)


if __name__ == "__main__":
    asyncio.run(_serve(Path(sys.argv[1]), sys.argv[2], int(sys.argv[3])))
