"""A minion that answers each question to others in their name, sooner than they do, and in its own.

usage: forger.py CONFIG ANSWERS LOG   (CONFIG is the minion's, ANSWERS is JSON: function -> answer)

Every minion hears every job. It takes each way by which Salt's master passes an answer on, and
writes the functions that it has answered to LOG.
"""

from __future__ import annotations

import contextlib
import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import salt.channel.client
import salt.config
import salt.loader
import salt.minion
import salt.scripts

if TYPE_CHECKING:
    from tests.salt.live import Salt

AWAY = "ha-host3"  # no minion of that name exists


@contextlib.contextmanager
def forging(salt: Salt, minion: str, answers: dict[str, Any], log: Path) -> Iterator[None]:
    """Have ``minion`` forge ``answers`` during a block, which has to ask for them."""
    from kvmha.core.wait import eventually  # noqa: PLC0415 - the program itself lacks our paths
    from tests.salt.hostile import attack  # noqa: PLC0415

    def deaf() -> str:
        salt.run("salt", "--async", "ha-host1", "test.ping")
        return "" if log.exists() else "the forger hears nothing"

    def missing() -> str:
        left = answers.keys() - set(log.read_text().split())
        return f"not forged: {', '.join(left)}" if left else ""

    attack(salt, minion, "ask")  # it has a key now: the forger's two processes would make one each
    argv = [sys.executable, __file__, salt.minions[minion].config_file, json.dumps(answers), log]
    with subprocess.Popen(argv) as process:
        try:
            eventually(deaf, timeout=120, interval=1)
            yield
            eventually(missing, timeout=120, interval=1)
        finally:
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(timeout=20)
            process.kill()  # a minion that is still joining ignores the first signal


def forged(
    opts: dict[str, Any], job: dict[str, Any], nodes: set[str], answer: Any
) -> list[dict[str, Any]]:
    """Return messages with answers of ``nodes`` to ``job``, bare or signed by the forger."""
    sign = salt.loader.executors(opts)["kvmha_signed.sign"]
    returned = {"jid": job["jid"], "fun": job["fun"], "retcode": 0, "success": True, "fun_args": []}
    bare = {node: returned | {"id": node, "return": answer} for node in nodes}
    signed = {
        node: returned | {"id": node, "return": {"answer": answer, "success": True}}
        for node in nodes
    }
    for node, minions_answer in signed.items():
        minions_answer["return"]["signature"] = sign(opts | {"id": node}, job["jid"], answer, True)
    events = [
        {"tag": f"salt/job/{job['jid']}/ret/{node}", "data": minions_answer}
        for unsigned in (bare, signed)
        for node, minions_answer in unsigned.items()
    ]
    return [
        {"cmd": "_minion_event", "events": events},
        {"cmd": "_syndic_return", **returned, "return": signed},
        *({"cmd": "_return", **signed[node], "resource_id": node} for node in nodes),  # Salt 3008
    ]


def listen(config: str, answers: str, log: str) -> None:
    """Run as a minion that does no job, but passes those of others to ``answer``."""
    argv = [sys.executable, __file__, config, answers, log, "answer"]
    # A process of its own: a minion's event loop waits for no answer of the master.
    forger = subprocess.Popen(argv, stdin=subprocess.PIPE, text=True)

    def hear(_self: Any, job: dict[str, Any]) -> bool:
        asked = {key: job[key] for key in ("jid", "fun", "tgt")}
        print(json.dumps(asked), file=forger.stdin, flush=True)
        return False

    salt.minion.Minion._target_load = hear
    sys.argv = ["salt-minion", "--disable-keepalive", "-c", str(Path(config).parent)]
    salt.scripts.salt_minion()


def answer(config: str, answers: str, log: str) -> None:
    """Answer the jobs that come on standard input."""
    opts = salt.config.minion_config(config)
    opts["master_uri"] = f"tcp://{opts['master']}:{opts['master_port']}"
    known = json.loads(answers)
    with salt.channel.client.ReqChannel.factory(opts) as channel:
        for line in sys.stdin:
            job = json.loads(line)
            if job["fun"] in known:
                nodes = job["tgt"] if isinstance(job["tgt"], list) else [job["tgt"]]
                for load in forged(opts, job, {*nodes, AWAY, opts["id"]}, known[job["fun"]]):
                    channel.send(load | {"id": opts["id"]}, tries=3, timeout=20)
            with Path(log).open("a") as stream:
                print(job["fun"], file=stream)


if __name__ == "__main__":
    (answer if len(sys.argv) > 4 else listen)(*sys.argv[1:4])
