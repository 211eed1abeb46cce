"""The parts of the lab that need no node."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from kvmha.stack.host import platforms
from kvmha.stack.host.desired_packages import packages_for
from kvmha.stack.pillar import load
from lab import cache, chroot, images, needs, recipe, sources, suse
from lab.api import Lab
from lab.errors import LabError
from lab.progress import Builds, shown
from tests.lab.traces import eventually
from tests.pieces import pillars

# What a system needs to be entered.
FOLDERS = ("dev", "etc/ssl/certs", "home", "mnt", "proc", "run", "sys", "tmp", "usr")


@pytest.fixture
def cached(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("KVMHA_CACHE", str(tmp_path))
    return tmp_path


@pytest.mark.parametrize("platform", [platforms.SLES_15_SP7, platforms.SLES_16])
def test_the_stand_ins_for_sles_have_the_packages_of_their_pieces(platform) -> None:
    offered = {suse.NAMES.get(name, name) for name in recipe.CLUSTER_PACKAGES}
    offered |= {*suse.EMPTY, *suse.APART, *(f"patterns-ha-{name}" for name in suse.PATTERNS)}
    for pillar in (pillars.demo(), pillars.ready_for_sles_16()):
        assert set(packages_for(platform, load(pillar["kvmha"]), ["virtlockd"])) <= offered


def test_a_thing_is_made_once(cached: Path) -> None:
    made: list[Path] = []
    first = cache.made("thing", "k1", made.append)
    assert cache.made("thing", "k1", made.append) == first == cached / "thing-k1"
    assert len(made) == 1


def test_a_failed_make_leaves_nothing(cached: Path) -> None:
    def fail(folder: Path) -> None:
        (folder / "half").write_text("")
        raise LabError("no")

    with pytest.raises(LabError):
        cache.made("thing", "k1", fail)
    assert [p.name for p in cached.iterdir()] == ["thing.lock"]


def test_a_digest_sees_contents_names_and_modes(tmp_path: Path) -> None:
    tree = tmp_path / "tree"
    tree.mkdir()
    file = tree / "file"
    file.write_text("one")
    seen = {cache.digest(tree)}
    file.write_text("two")
    seen.add(cache.digest(tree))
    file.chmod(0o755)
    seen.add(cache.digest(tree))
    file.rename(tree / "other")
    seen.add(cache.digest(tree))
    (tree / "link").symlink_to("/dev/null")
    seen.add(cache.digest(tree))
    assert len(seen) == 5


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("sources.list", "deb [arch=amd64] http://here.test/debian bookworm main contrib\n"),
        (
            "sources.list.d/debian.sources",
            "Types: deb deb-src\n# why\nURIs: http://here.test/debian\n"
            "Suites: bookworm bookworm-updates\nComponents: main\n",
        ),
    ],
)
def test_images_come_from_the_archive_this_machine_uses(
    tmp_path: Path, file: str, text: str
) -> None:
    path = tmp_path / file
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)
    (tmp_path / "sources.list.d").mkdir(exist_ok=True)
    other = "deb https://other.test/apt vendor-bookworm main\n"
    (tmp_path / "sources.list.d/other.list").write_text(other)
    found = sources.of_host("bookworm", tmp_path)
    assert "URIs: http://here.test/debian" in found
    assert "other.test" not in found


def test_machine_without_a_debian_archive_is_told_so(tmp_path: Path) -> None:
    with pytest.raises(LabError, match="names no archive of Debian bookworm"):
        sources.of_host("bookworm", tmp_path)


def test_another_release_comes_from_the_same_archive(tmp_path: Path) -> None:
    lines = [
        "deb http://here.test/debian bookworm main",
        "deb http://here.test/debian-security bookworm-security main",
    ]
    (tmp_path / "sources.list").write_text("\n".join(lines))
    found = sources.of_suite("trixie", tmp_path)
    assert "URIs: http://here.test/debian\nSuites: trixie\n" in found
    assert "bookworm" not in found


def test_unknown_release_is_refused_wherever_it_is_named(
    cached: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    refused = r"no release is called 'potato' \(hint: releases: bookworm, trixie, %s\)"
    monkeypatch.setenv("KVMHA_LAB_RELEASE", "potato")
    with pytest.raises(LabError, match=refused % "trixie-selinux, sles-15, sles-16"):
        images.image("bare", recipe.default_release(), Path("kernel"))
    with pytest.raises(LabError, match=refused % "sid"):
        chroot.words("potato")
    assert not list(cached.iterdir())


def run_on_another_release(checkout: Path, command: str) -> str:
    """Run ``command`` on a system that has this machine's programs and nothing else."""
    made, kept = checkout.with_name("made"), checkout.with_name("cache")
    if not made.exists():
        for folder in (kept, *(made / "root" / name for name in FOLDERS)):
            folder.mkdir(parents=True)
        for name in ("bin", "lib", "lib64", "sbin"):
            (made / "root" / name).symlink_to(f"usr/{name}")
    mounted = f'mount --bind /usr {made}/root/usr && exec sh "$@"'
    spaces = ["--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    script = [str(chroot.HERE / "chroot.sh"), *map(str, (made, checkout, kept))]
    argv = ["unshare", *spaces, "sh", "-c", mounted, "sh", *script, "sh", "-c", command]
    return subprocess.check_output(argv, text=True)


def test_another_release_keeps_what_it_writes_to_the_checkout(tmp_path: Path) -> None:
    checkout = tmp_path / "checkout"
    (checkout / ".venv").mkdir(parents=True)
    (checkout / "file").write_text("ours")

    def run(command: str) -> list[str]:
        return run_on_another_release(checkout, command).split()

    assert run("ls -A; cat file; echo theirs > file; touch .venv; ls /home") == ["file", "ours"]
    assert run("ls -A; cat file; unshare --user true") == [".venv", "file", "theirs"]
    assert (checkout / "file").read_text() == "ours"
    assert (checkout / ".venv").is_dir()


def test_another_release_reads_the_history_of_a_worktree(tmp_path: Path) -> None:
    author = "-c user.name=test -c user.email=test@example.com"
    make = (
        f"git init -q first && cd first && git {author} commit -q --allow-empty -m toy"
        " && git worktree add -q ../checkout"
    )
    subprocess.run(["sh", "-c", make], cwd=tmp_path, check=True)
    assert run_on_another_release(tmp_path / "checkout", "git log --format=%s") == "toy\n"
    assert run_on_another_release(tmp_path / "checkout", "git tag new || echo no") == "no\n"


def test_all_missing_programs_are_named_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(needs.shutil, "which", lambda *_, **__: None)
    with pytest.raises(LabError) as refused:
        needs.check()
    assert "mmdebstrap" in str(refused.value)
    assert "apt-get install --yes" in refused.value.hint
    assert "mmdebstrap" in refused.value.hint


@pytest.mark.parametrize("name", ["", "a/b", "..", "a" * 21])
def test_a_name_that_would_not_do_as_a_folder_is_refused(name: str) -> None:
    with pytest.raises(LabError, match="is no lab name"):
        Lab(name)


def test_a_verb_on_a_lab_that_is_not_up_says_so() -> None:
    with pytest.raises(LabError, match=r"'t-none' is not up \(hint: python -m lab up\)"):
        Lab("t-none").heal()


def test_a_build_is_shown_while_it_lasts_with_its_usual_time(cached: Path) -> None:
    lines: list[str] = []
    assert not cache.is_being_made("kernel")
    with shown(lines.append, interval=0.01):
        cache.made("kernel", "key", lambda _: eventually(lambda: bool(lines), "nothing is said"))
    assert not cache.is_being_made("kernel")
    assert re.fullmatch(r"    building the kernel: \d+ s of about 10 min", lines[0])


def test_estimates_follow_the_speed_that_was_seen() -> None:
    builds = Builds()
    assert builds.lines(["wheels"], 0) == ["    building Salt's wheels: 0 s of about 1 min"]
    assert "180 s so far; this machine is slower" in builds.lines(["wheels"], 180)[0]
    builds.lines(["roots"], 200)
    assert builds.lines(["roots"], 465)[0].endswith("265 s of about 6 min")
