"""What ``salt-run`` prints for a person: the answer of a runner, without its bookkeeping."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.core import printable
from kvmha.core.salt_commands import as_typed

_TEXTS = ("plan", "status", "explanation", "drift", "diff", "text")
_OPTIONAL = ("problems", "warnings")


def for_people(answer: Any, opts: Mapping[str, Any]) -> Any:
    """Return ``answer`` so that Salt prints no ``retcode``, no empty list and no key of a text.

    A failure gets the form that ``state.orchestrate`` returns, the only one in which Salt takes an
    exit status from a key that it does not print. Its outputter passes a text through.
    """
    answer = printable.data(answer, as_typed)
    if not isinstance(answer, dict) or "retcode" not in answer:
        return answer
    rest = {key: value for key, value in answer.items() if value or key not in _OPTIONAL}
    if not (status := rest.pop("retcode")):
        return _without_key(rest)
    problems = rest.pop("problems", ())
    body = _without_key(rest)
    if not isinstance(body, str):
        from salt.output import out_format  # noqa: PLC0415 - the library loads without Salt

        body = out_format(body, "nested", dict(opts))
    text = "\n".join(filter(None, [body, *map(str, problems)]))
    return {"data": text, "outputter": "highstate", "retcode": status}


def _without_key(answer: dict[str, Any]) -> dict[str, Any] | str:
    match list(answer.items()):
        case [(key, str(text))] if key in _TEXTS:
            return text
    return answer or ""
