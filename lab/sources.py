"""Which package archive to build from: the one this machine uses already."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from kvmha.core import files
from lab import cache, recipe
from lab.errors import LabError

KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
APT = Path("/etc/apt")


def of_host(suite: str, apt: Path = APT) -> str:
    """Return this machine's apt sources for ``suite`` as deb822 text; LabError without any."""
    wanted = {suite, f"{suite}-updates", f"{suite}-security"}
    stanzas = [s for s in _stanzas(apt) if _suites(s) & wanted]
    if not stanzas:
        raise LabError(
            f"{apt} names no archive of Debian {suite}", "run the lab on Debian 12, or add one"
        )
    return "\n\n".join(stanzas) + "\n"


def of_suite(suite: str, apt: Path = APT) -> str:
    """Return the apt sources for ``suite``: from the archive that this machine uses."""
    others = [s for s in _stanzas(apt) if _suites(s) & set(recipe.CHROOTS)]
    if not others or any(suite in _suites(s) for s in others):
        return of_host(suite, apt)
    return re.sub(r"^Suites:.*$", f"Suites: {suite}", others[0], flags=re.MULTILINE)


def separate_apt(stanzas: str, folder: Path, installed: str = "") -> list[str]:
    """Fetch the lists of the sources ``stanzas`` to ``folder``; return apt's options for them.

    Downloads go to ``folder/cache/archives``. ``installed`` is a status file of dpkg, as text.
    """
    for name in ("sources", "lists/partial", "cache/archives/partial"):
        files.make_folder(folder / name)
    files.write(folder / "sources/separate.sources", stanzas)
    files.write(folder / "status", installed)
    settings = {
        "Dir::Etc::sourcelist": "/dev/null",
        "Dir::Etc::sourceparts": folder / "sources",
        "Dir::State::lists": folder / "lists",
        "Dir::State::status": folder / "status",
        "Dir::Cache": folder / "cache",
        "Acquire::Languages": "none",
        "APT::Sandbox::User": "root",
    }
    options = ["--quiet", *(f"-o{name}={value}" for name, value in settings.items())]
    cache.run_logged("apt", ["apt-get", *options, "update"])
    return options


def date_settings() -> list[str]:
    """Return what this machine's apt is told of an archive's dates, as lines of apt.conf.

    By default it refuses one that was not renewed for a week: a mirror of Debian unstable that
    stands still, for example.
    """
    names = ["Acquire::Check-Valid-Until", "Acquire::Check-Date"]
    argv = ["apt-config", "dump", *names]
    return subprocess.run(argv, check=True, capture_output=True, text=True).stdout.splitlines()


def _stanzas(apt: Path) -> list[str]:
    found: list[str] = []
    for file in sorted((apt / "sources.list.d").glob("*.sources")):
        text = "\n".join(x for x in file.read_text().splitlines() if not x.startswith("#"))
        found += [s.strip("\n") for s in re.split(r"\n\s*\n", text) if s.strip()]
    lists = [apt / "sources.list", *sorted((apt / "sources.list.d").glob("*.list"))]
    for file in filter(Path.is_file, lists):
        found += filter(None, map(_from_line, file.read_text().splitlines()))
    return [s for s in found if "deb" in _field(s, "Types") and "main" in _field(s, "Components")]


def _from_line(line: str) -> str:
    match = re.match(r"deb\s+(?:\[.*?\]\s+)?(\S+)\s+(\S+)\s+(\S.*)", line.strip())
    return _stanza(*match.groups()) if match else ""


def _stanza(uri: str, suites: str, components: str = "main") -> str:
    return (
        f"Types: deb\nURIs: {uri}\nSuites: {suites}\nComponents: {components}\nSigned-By: {KEYRING}"
    )


def _field(stanza: str, name: str) -> list[str]:
    match = re.search(rf"^{name}:(.*)$", stanza, re.MULTILINE)
    return match.group(1).split() if match else []


def _suites(stanza: str) -> set[str]:
    return set(_field(stanza, "Suites"))
