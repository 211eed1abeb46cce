"""A firewalld of a test's own, for one host of ``hosts.three``, on a bus that it alone has."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from kvmha.core.runner import Result
from kvmha.core.wait import eventually
from tests.support.real import hosts

BUS = "DBUS_SYSTEM_BUS_ADDRESS"
# firewalld owns a name on the system's bus; who asks it there is root.
_BUS_CONF = """<busconfig>
  <type>system</type><listen>unix:path={0}</listen><auth>EXTERNAL</auth>
  <policy context="default">
    <allow user="*"/><allow own="*"/>
    <allow send_destination="*" eavesdrop="true"/><allow eavesdrop="true"/>
  </policy>
</busconfig>
"""


class Guarded(hosts.Inside):
    """Runs programs in a host for which the system's bus is the one in ``folder``."""

    def __init__(self, host: str, folder: Path) -> None:
        super().__init__(host)
        self.env = {BUS: f"unix:path={folder}/bus"}

    def run(self, argv: Sequence[str], **more: Any) -> Result:
        return super().run(argv, **{**more, "env": self.env})


@contextmanager
def running(host: str, folder: Path) -> Iterator[Guarded]:
    """Yield who runs programs on ``host`` while firewalld guards it, with Debian's own rules.

    Its configuration is in ``folder``/etc.
    """
    shutil.copytree("/etc/firewalld", folder / "etc")
    bus = folder / "bus"
    (folder / "bus.conf").write_text(_BUS_CONF.format(bus))
    runner = Guarded(host, folder)
    daemons = (
        ["dbus-daemon", "--nofork", f"--config-file={folder}/bus.conf"],
        ["firewalld", "--nofork", "--nopid", f"--system-config={folder}/etc",
         f"--log-file={folder}/log"],
    )  # fmt: skip
    started = []
    try:
        for argv in daemons:
            inside = [hosts.IP, "netns", "exec", host, *argv]
            env = {**os.environ, **runner.env}
            started.append(subprocess.Popen(inside, env=env, stdout=-3, stderr=-3))
            eventually(
                lambda: "" if bus.exists() else "there is no bus", timeout=120, interval=0.05
            )
        eventually(lambda: _missing(runner), timeout=120, interval=0.2)
        yield runner
    finally:
        for process in reversed(started):
            process.terminate()
            process.wait(timeout=120)


def _missing(runner: Guarded) -> str:
    asked = runner.run(["firewall-cmd", "--state"], ok=None)
    return asked.output if asked.returncode else ""
