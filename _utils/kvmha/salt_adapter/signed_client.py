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

from kvmha.salt_adapter import progress_events
from kvmha.salt_adapter.signatures import EXECUTOR, checker, unpacked
from kvmha.salt_adapter.waiting import UNSIGNED, WORKING, Replies

# Where a minion uses sudo, Salt puts that in the place of the last one.
_SIGNED = {"tgt_type": "list", "module_executors": [EXECUTOR, "direct_call"]}


class SignedClient(LocalClient):  # type: ignore[misc]
    """A client that hears nothing but signed answers of ``minions``.

    Any other accepted minion can sign, too, and Salt would wait for it. ``unsigned`` are the ids in
    whose name something else came.
    """

    def __init__(self, conf_file: str, minions: list[str]) -> None:
        super().__init__(mopts=client_config(conf_file))
        self.unsigned: set[str] = set()
        self.is_signed, self._minions = checker(self.opts), frozenset(minions)
        self._inquiries: set[str] = set()

    def gather_job_info(self, *args: Any, **kwargs: Any) -> Any:
        """Ask whether a job still runs, and remember the id of that question."""
        inquiry = super().gather_job_info(*args, **kwargs)
        self._inquiries.add(inquiry.get("jid"))
        return inquiry

    def get_returns_no_block(
        self, tag: str, match_type: str | None = None
    ) -> Iterator[dict[str, Any] | None]:
        """Yield the signed answers among the events below ``tag``, None while nothing comes.

        All that Salt's client hears of a job, it hears by this method.
        """
        for event in super().get_returns_no_block(tag, match_type):
            if event is None or (event := self.answer(event)):
                yield event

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
        if job in self._inquiries:  # Salt's client trusts the shape of these answers
            is_running = success and isinstance(answer, Mapping) and "jid" in answer
            answer, success = {"jid": ""} if is_running else {}, True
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
        job = client.run_job(minions, function, kwarg=kwargs, listen=True, **_SIGNED)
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
            return {data["id"]: WORKING} if data["return"] else {}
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


def cmd(
    conf_file: str, minions: list[str], function: str, kwargs: dict[str, Any], **options: Any
) -> dict[str, dict[str, Any]]:
    """Return minion -> answer, as ``saltutil.cmd`` does, UNSIGNED where none was signed.

    ``conf_file`` is the master's configuration, ``options`` are ``timeout`` and
    ``gather_job_timeout``, in seconds, and ``is_enough``, which ends the wait for more answers.
    """
    is_enough = options.pop("is_enough", lambda _answers: False)
    answers: dict[str, dict[str, Any]] = {}
    with (
        SignedClient(conf_file, minions) as client,
        closing(client.cmd_iter(minions, function, kwarg=kwargs, **_SIGNED, **options)) as replies,
    ):
        for reply in replies:
            answers |= reply
            if answers.keys() >= set(minions) or is_enough(answers):
                break
        return {name: UNSIGNED for name in minions if name in client.unsigned} | answers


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


def publish(
    conf_file: str, minions: list[str], function: str, kwargs: dict[str, Any]
) -> Iterator[dict[str, dict[str, Any]] | None]:
    """Yield what ``minions`` say as it comes, else None; see ``call_minions_fast``."""
    with SignedClient(conf_file, minions) as client:
        job = client.run_job(minions, function, kwarg=kwargs, listen=True, **_SIGNED)
        missing = set(job.get("minions", ()))
        while missing:
            event = client.event.get_event(wait=0.25, tag=f"salt/job/{job['jid']}/ret/", full=True)
            answer = client.answer(event) if event else None
            if answer is None:
                yield dict.fromkeys(client.unsigned & missing, UNSIGNED) or None
                continue
            data = answer["data"]
            missing.discard(data["id"])
            yield {data["id"]: {"ret": data["return"], "retcode": data["retcode"]}}
