"""Salt's client for questions to minions, which takes signed answers alone.

Any accepted minion can send an event that looks like the answer of another one, and can have the
master keep it in the job cache. For the master's side only.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import closing, contextmanager
from typing import Any

from salt.client import LocalClient
from salt.config import client_config

from kvmha.jobs.salt_adapter import commands, pki, progress_events
from kvmha.jobs.salt_adapter.signatures import EXECUTOR, checker, unpacked
from kvmha.jobs.salt_adapter.waiting import UNSIGNED, WORKING, Replies

# Where a minion uses sudo, Salt puts that in the place of the last one.
_SIGNED = {"tgt_type": "list", "module_executors": [EXECUTOR, "direct_call"]}


class SignedClient(LocalClient):  # type: ignore[misc]
    """A client that hears nothing but signed answers of ``minions``.

    Any other accepted minion can sign, too. ``unsigned`` are the ids in
    whose name something else came.
    """

    def __init__(self, conf_file: str, minions: list[str]) -> None:
        super().__init__(mopts=client_config(conf_file))
        self.unsigned: set[str] = set()
        self.is_signed, self._minions = checker(self.opts), frozenset(minions)

    def answer(self, event: Mapping[str, Any]) -> dict[str, Any] | None:
        """Return ``event`` with the answer that a minion has signed for that job, else None."""
        _, _, job, kind, minion = f"{event['tag']}////".split("/")[:5]
        if minion not in self._minions:
            return None
        signed = event["data"].get("return")
        if kind != "ret" or not isinstance(signed, Mapping):
            signed = {}
        answer, success = signed.get("answer"), signed.get("success")
        packed = ["packed"] if "packed" in signed else []
        if not self.is_signed(minion, signed.get("signature"), job, answer, success, *packed):
            self.unsigned.add(minion)
            return None
        if packed:
            answer, success = unpacked(self.opts, signed)
        data = {"id": minion, "jid": job, "return": answer, "retcode": int(not success)}
        return {"tag": event["tag"], "data": data}


class SignedJob:
    """The real ``SaltJob``. ``tell`` gets the progress lines of its minions."""

    def __init__(
        self,
        client: SignedClient,
        minions: list[str],
        function: str,
        kwargs: dict[str, Any],
        tell: Callable[[str], None],
    ) -> None:
        command = commands.current()
        is_look = function == "kvmha_job.look"
        rider = {"metadata": command.metadata(minions)} if command and not is_look else {}
        job: dict[str, Any] = {}
        # For a job that no minion gets, Salt prints a complaint into the command's output.
        if any(pki.accepted(client.opts, minion).exists() for minion in minions):
            job = client.run_job(minions, function, kwarg=kwargs, listen=True, **_SIGNED, **rider)
        self.minions: Collection[str] = [it for it in minions if it in job.get("minions", ())]
        self._client, self._tell, self._jid = client, tell, job.get("jid")
        self._tags: tuple[str, ...] = (f"salt/job/{self._jid}/ret/",)

    def inquire(self, minions: list[str]) -> None:
        """Publish ``saltutil.find_job``."""
        inquiry = self._client.gather_job_info(self._jid, minions, **_SIGNED)
        self._tags += (f"salt/job/{inquiry.get('jid')}/ret/",)

    def poll(self) -> Replies:
        """Return the reply in the next event of the master's bus, if it has one."""
        event = self._client.event.get_event(wait=0.25, full=True)
        if not event:
            return {}
        is_progress = (
            event["tag"] == progress_events.TAG and event["data"].get("id") in self.minions
        )
        if is_progress and progress_events.is_own(event["data"], self._client.is_signed):
            self._tell(progress_events.format_event(event["data"]))
        if not event["tag"].startswith(self._tags):
            return {}
        if not (answer := self._client.answer(event)):
            return dict.fromkeys(self._client.unsigned, UNSIGNED)
        data = answer["data"]
        if data["jid"] != self._jid:
            is_running = isinstance(data["return"], Mapping) and "jid" in data["return"]
            return {data["id"]: WORKING} if is_running else {}
        return {data["id"]: {"ret": data["return"], "retcode": data["retcode"]}}


@contextmanager
def start(
    conf_file: str,
    minions: list[str],
    function: str,
    kwargs: dict[str, Any],
    tell: Callable[[str], None],
) -> Iterator[SignedJob]:
    """Publish ``function`` through the master whose configuration is ``conf_file``."""
    with SignedClient(conf_file, minions) as client:
        yield SignedJob(client, minions, function, kwargs, tell)


def sync(conf_file: str, minions: list[str], *, timeout: int) -> None:
    """Have ``minions`` fetch our modules, without which they cannot sign.

    The answers say nothing: anybody may have given them.
    """
    options = {"tgt_type": "list", "timeout": timeout}
    with (
        LocalClient(mopts=client_config(conf_file)) as client,
        closing(client.cmd_iter(minions, "saltutil.sync_all", **options)) as replies,
    ):
        for count, _ in enumerate(replies, start=1):
            if count == len(minions):
                break
