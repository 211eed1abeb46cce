"""What pages name is there: files, and what the pages for contributors say is in them."""

from __future__ import annotations

import re

from tests.conftest import ROOT
from tests.support.check_all import check_all

PAGES = [*ROOT.glob("*.md"), *(ROOT / "docs").rglob("*.md"), *(ROOT / "formulas").rglob("*.md")]
CONTRIBUTING = (ROOT / "CONTRIBUTING.md").read_text(encoding="utf-8")
FOR_CONTRIBUTORS = CONTRIBUTING + "".join(
    page.read_text(encoding="utf-8") for page in ROOT.glob("docs/development/*.md")
)
LIBRARY = ROOT / "_utils" / "kvmha"
OURS = {path.name for path in ROOT.iterdir()} - {"build"}  # has only the output of earlier runs


@check_all("page", {str(page.relative_to(ROOT)): page for page in PAGES})
def test_links_lead_to_files(page):
    text = re.sub(r"```.*?```", "", page.read_text(encoding="utf-8"), flags=re.DOTALL)
    targets = {target.partition("#")[0] for target in re.findall(r"\]\(([^)\s]+)\)", text)}
    files = {target for target in targets if target and "://" not in target}
    assert not {target for target in files if not (page.parent / target).exists()}


@check_all("page", {str(page.relative_to(ROOT)): page for page in PAGES})
def test_files_of_the_library_are_there(page):
    """They are named below ``_utils/kvmha``. Decisions that were replaced keep their names."""
    text = page.read_text(encoding="utf-8")
    files = set(re.findall(r"`([\w*-]+/[\w*/-]+\.py)`", text)) if "**Replaced**" not in text else ()
    assert not {file for file in files if not [*ROOT.glob(file), *LIBRARY.glob(file)]}


def test_files_for_contributors_are_there():
    """NAME stands for a name that the reader chooses."""
    spans = re.findall(r"`([\w.*/-]+)`", FOR_CONTRIBUTORS)
    paths = {span.partition("NAME")[0] for span in spans if span.partition("/")[0] in OURS}
    assert len(paths) > 20
    assert not {path for path in paths if not any(ROOT.glob(path.rstrip("/")))}


def test_files_for_contributors_have_what_is_said_to_be_in_them():
    places = re.findall(r"`(\w+)`\s+in\s+`([\w./]+\.py)`", FOR_CONTRIBUTORS)
    assert len(places) > 5
    missing = {
        f"{name} in {path}"
        for name, path in places
        if not re.search(rf"^\s*(def |class |){name}\b", (ROOT / path).read_text(), re.MULTILINE)
    }
    assert not missing
