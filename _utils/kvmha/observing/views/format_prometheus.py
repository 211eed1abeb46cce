"""Prometheus' text format for metrics, as a textfile of node_exporter holds it.

Source: Prometheus' documentation, "Exposition formats", text-based format.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import field

from kvmha.core.immutable import immutable
from kvmha.core.settings_file import text_of


@immutable
class Sample:
    """One value with its labels."""

    value: float
    labels: Mapping[str, str] = field(default_factory=dict)


@immutable
class Metric:
    """A gauge, or a counter if its name ends in ``_total``. No two samples have the same labels."""

    name: str
    help: str
    samples: tuple[Sample, ...] = ()


def render(metrics: Iterable[Metric], labels: Mapping[str, str]) -> str:
    """Return ``metrics`` as text, each sample with ``labels`` too; those without samples left out.

    Timestamps are not written: node_exporter refuses them in textfiles.
    """
    lines = []
    for metric in metrics:
        if not metric.samples:
            continue
        kind = "counter" if metric.name.endswith("_total") else "gauge"
        lines += [f"# HELP {metric.name} {_help(metric.help)}", f"# TYPE {metric.name} {kind}"]
        lines += [
            f"{metric.name}{_labels({**labels, **sample.labels})} {_value(sample.value)}"
            for sample in metric.samples
        ]
    return text_of(lines)


def _help(text: str) -> str:
    return text.replace("\\", "\\\\").replace("\n", "\\n")


def _labels(labels: Mapping[str, str]) -> str:
    pairs = (
        f'{name}="{_help(value).replace(chr(34), chr(92) + chr(34))}"'
        for name, value in labels.items()
    )
    return f"{{{','.join(pairs)}}}" if labels else ""


def _value(value: float) -> str:
    return str(int(value)) if float(value).is_integer() else repr(float(value))
