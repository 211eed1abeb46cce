"""A program behind a terminal: what it says, as bytes and as the screen that they make."""

from __future__ import annotations

import fcntl
import os
import pty
import re
import select
import struct
import subprocess
import termios
from collections.abc import Mapping

import pyte

from kvmha.core.wait import eventually


class Terminal:
    """``argv`` behind a terminal of ``lines`` times ``columns``; killed at the end of a block."""

    def __init__(
        self, *argv: str, lines: int = 24, columns: int = 80, env: Mapping[str, str] | None = None
    ) -> None:
        self.screen = pyte.Screen(columns, lines)
        self.feed = pyte.ByteStream(self.screen)
        self.said = bytearray()
        self.leader, follower = pty.openpty()
        silent = termios.tcgetattr(follower)
        silent[3] &= ~termios.ECHO
        termios.tcsetattr(follower, termios.TCSANOW, silent)
        self.resize(lines, columns)
        environment = {
            key: os.environ[key] for key in os.environ if key not in ("LINES", "COLUMNS")
        }
        self.process = subprocess.Popen(
            argv,
            stdin=follower,
            stdout=follower,
            stderr=follower,
            env=environment | {"TERM": "xterm", **(env or {})},
            start_new_session=True,
        )
        os.close(follower)

    def __enter__(self) -> Terminal:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def resize(self, lines: int, columns: int) -> None:
        """Give the terminal another size."""
        self.screen.resize(lines, columns)
        fcntl.ioctl(self.leader, termios.TIOCSWINSZ, struct.pack("HHHH", lines, columns, 0, 0))

    def type(self, text: str) -> None:
        """Type ``text``."""
        os.write(self.leader, text.encode())

    def close(self) -> None:
        """End the program and the terminal."""
        self.process.kill()
        self.process.wait()
        os.close(self.leader)

    def read(self) -> str:
        """Return all that was said so far, control characters included."""
        while select.select([self.leader], [], [], 0.05)[0]:
            try:
                data = os.read(self.leader, 65536)
            except OSError:  # the program has ended
                break
            self.said.extend(data)
            self.feed.feed(data)
        return self.said.decode(errors="replace")

    def text(self) -> str:
        """Return what the screen shows."""
        self.read()
        return "\n".join(self.screen.display)

    def until(self, *texts: str | re.Pattern[str], timeout: float = 120) -> str:
        """Wait until the screen shows all ``texts``; return that very screen, not the next one."""
        shown = ""

        def missing() -> str:
            nonlocal shown
            shown = self.text()
            found = (t in shown if isinstance(t, str) else t.search(shown) for t in texts)
            return "" if all(found) else f"not {texts}:\n{shown}"

        eventually(missing, timeout=timeout, interval=0.1)
        return shown

    def until_said(self, text: str, timeout: float = 300) -> None:
        """Wait until ``text`` was said, on the screen still or not."""

        def missing() -> str:
            output = self.read()
            return "" if text in output else f"no {text!r} yet: {output}"

        eventually(missing, timeout=timeout, interval=0.3)
