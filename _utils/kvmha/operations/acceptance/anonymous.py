"""Anonymizing the record of an acceptance test: removing the names and addresses of the site."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.views.support import anonymized, names_of
from kvmha.operations.acceptance.record import AcceptanceRecord, Audit, Result
from kvmha.stack.pillar.acceptance_vm import NAME
from kvmha.stack.pillar.document import texts_in

LEFT_OUT = "[...]"
_TOKEN = re.compile(r"""([(\["'{]*)(\S+?)([)\]"'},.:;]*)(?=\s|$)""")
_PLAIN = re.compile(r"[A-Za-z][a-z]*(?:'s)?|\d{1,3}|VMs?|SBD|DLM|CIB|QEMU|SELinux|--?[a-z]+")
_PLACEHOLDER = re.compile(r"(?:CLUSTER|DISK|SERVER|MAIL|VM|ADDRESS|NODE)\d*|URL|MAC")
_OURS = re.compile(rf"{NAME}|salt-run|stonith_admin|(?:kvmha|fencing)\.(?:status|plan|deploy)")


@immutable
class Disguise:
    """An anonymizer for the record of an acceptance test.

    ``names`` maps each known name to its placeholder. ``words`` are the words of the pillar and of
    the site's names; they are removed from error messages.
    """

    names: Mapping[str, str]
    words: frozenset[str]

    @classmethod
    def of(
        cls,
        spec: ClusterSpec,
        document: Mapping[str, Any],
        vms: Iterable[str],
        others: Iterable[str],
    ) -> Disguise:
        """Build the anonymizer from the names in the pillar and the names of the running ``vms``.

        ``others`` holds further names to remove from error messages, such as the master's ID.
        """
        names = dict(names_of(spec))
        unlisted = sorted(set(vms) - {*names, NAME})
        names |= {vm: f"VM{number}" for number, vm in enumerate(unlisted, len(spec.vms) + 1)}
        values = [text for text in texts_in(document) if not re.search(r"\s", text)]
        text = " ".join([*values, *names, *others]).lower()
        return cls(names | {NAME: NAME}, frozenset(re.findall(r"[a-z]+|\d{3,}", text)))

    def record(self, record: AcceptanceRecord) -> AcceptanceRecord:
        """Return ``record`` with every field that the result page shows anonymized."""
        return replace(
            record,
            cluster="CLUSTER",
            results=tuple(map(self._result, record.results)),
            versions={key: self.text(text) for key, text in record.versions.items()},
            audits={self.text(node): self._audit(it) for node, it in record.audits.items()},
        )

    def text(self, text: str) -> str:
        """Replace the known names and addresses in a text that the test itself has written."""
        return anonymized(text, self.names)

    def error(self, text: str) -> str:
        """Anonymize an error message by keeping only ordinary words and placeholders.

        Any other part could be a name that is not in ``names``.
        """

        def kept(match: re.Match[str]) -> str:
            before, word, after = match.groups()
            is_plain = _PLAIN.fullmatch(word) and self.words.isdisjoint(_parts(word))
            is_safe = is_plain or _PLACEHOLDER.fullmatch(word) or _OURS.fullmatch(word)
            return f"{before}{word if is_safe else LEFT_OUT}{after}"

        return _TOKEN.sub(kept, self.text(text))

    def _result(self, result: Result) -> Result:
        return replace(
            result,
            title=self.text(result.title),
            detail=self.text(result.detail),
            error=self.error(result.error),
            downtimes={self.text(name): seconds for name, seconds in result.downtimes.items()},
        )

    def _audit(self, audit: Audit) -> Audit:
        denials = (
            replace(it, source=self.text(it.source), target=self.text(it.target))
            for it in audit.denials
        )
        return replace(audit, denials=tuple(denials))


def _parts(word: str) -> list[str]:
    return re.findall(r"[a-z]{2,}|\d+", word.lower())
