"""Waits until every minion answers ``test.ping``; run by the master's own Python.

``python ping.py CONFIG_DIR SECONDS ID...`` prints each id when it has answered; status 1 and the
ids that have not when the time is up.
"""

from __future__ import annotations

import sys
import time
from pathlib import Path
from typing import Any


def main(config: str, seconds: float, minions: set[str]) -> int:
    """Ask those whose keys the master has accepted, again and again, until all have answered.

    The pauses grow. Each ping forks a busy minion once more, and a steady stream of them has kept
    minions from returning any answer for minutes (chaos, seed 192).
    """
    began = time.monotonic()
    deadline = began + seconds
    accepted = Path(config).parent / "pki/minions"
    client: Any = None
    jobs: list[str] = []
    while minions and time.monotonic() < deadline:
        known = sorted({p.name for p in accepted.glob("*")} & minions)
        if known:
            client = client or _client(config)
            job = client.run_job(known, "test.ping", tgt_type="list", listen=False)
            jobs += [job["jid"]] if job else []
        again = min(time.monotonic() + max(3, (time.monotonic() - began) / 2), deadline)
        while minions and time.monotonic() < again:
            time.sleep(0.3)
            for minion in sorted({m for j in jobs for m in client.get_cache_returns(j)} & minions):
                minions.discard(minion)
                print(minion, flush=True)
    if minions:
        print("no answer from " + ", ".join(sorted(minions)), file=sys.stderr)
    return 1 if minions else 0


def _client(config: str) -> Any:
    import salt.client  # noqa: PLC0415  (seconds; only when there is someone to ask)

    return salt.client.LocalClient(f"{config}/master")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], float(sys.argv[2]), set(sys.argv[3:])))
