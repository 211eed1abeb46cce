"""Damaging a sample at random, and shrinking an input to the part that shows a bug."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from random import Random

WORDS = (
    *(bytes([byte]) for byte in b"\0\t\n\r\x0b\x0c\x1c\x1b\xff \"'\\#!{}[]()<>=:;,.|&*$%@/-"),
    *(text.encode() for text in ("\ufeff", "\u2028", "\x85", "\xa0", "²", "٣", "İ", "😀")),
    *(b"", b"\r\n", b"\\\n", b"\n\n", b'""', b"[]", b"{}", b"null", b"true", b"<!-- a -->"),
    *(b"0", b"-1", b"1.5", b"1e999", b"nan", b"0x10", b"4294967296", b"9" * 20, b"9" * 5000),
)
_TOKENS = tuple(
    map(re.compile, (rb"\d+", rb"\w+", rb"\S+", rb'"[^"\n]*"', rb'[\w-]+="[^"]*"', rb".*\n?"))
)
_LONGEST_RUN = 5000  # bytes: more than Python's limits of recursion and of digits in a number


def mutate(samples: Sequence[bytes], random: Random) -> bytes:
    """Return one of ``samples`` with a few changes, which may bring in parts of the others."""
    data = random.choice(samples)
    for _ in range(random.choice((1, 1, 1, 2, 2, 3, 8))):
        start, end = _span(data, random)
        data = data[:start] + _replacement(data[start:end], samples, random) + data[end:]
    return data


def _span(data: bytes, random: Random) -> tuple[int, int]:
    """Choose a number, a word, a line or the like; sometimes a few bytes, or all to the end."""
    start = random.randrange(len(data) + 1)
    chance = random.random()
    if chance < 0.25:
        return start, len(data) if chance < 0.03 else start + random.choice((0, 1, 2, 8, 16))
    spans = [match.span() for match in random.choice(_TOKENS).finditer(data)]
    return random.choice(spans) if spans else (start, start)


def _replacement(old: bytes, samples: Sequence[bytes], random: Random) -> bytes:
    word, other = random.choice(WORDS), random.choice(samples)
    start, end = _span(other, random)
    piece, digit = random.choice((old, word)) or b" ", random.choice(b"0178f")
    return random.choice(
        (
            *(b"", word, word + old, old + word, old * 2, old.swapcase()),
            *(other[start:end], old + other[start:end], bytes([digit] * len(old))),
            piece * (_LONGEST_RUN // len(piece)) if random.random() < 0.3 else b"",
        )
    )


def shrink(data: bytes, still_fails: Callable[[bytes], bool]) -> bytes:
    """Return ``data`` without all the lines, then words, then bytes that are not needed."""
    for unit in (rb".*\n|.+", rb"\s*\S+|\s+", rb"(?s)."):
        parts = re.findall(unit, data)
        size = len(parts)
        while size := size // 2:
            for start in reversed(range(0, len(parts), size)):
                rest = parts[:start] + parts[start + size :]
                if still_fails(b"".join(rest)):
                    parts = rest
        data = b"".join(parts)
    return data
