"""Where a page shows the output of ``kvmha check``, the command prints exactly that."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.conftest import ROOT
from tests.manual.pages import PAGES


@pytest.mark.parametrize("page", ["README.md", "docs/how-to/small-site.md"])
def test_the_check_of_a_pillar_prints_what_the_page_shows(page, tmp_path):
    text = PAGES[page].read_text(encoding="utf-8")
    file, shown = re.search(r"kvmha check (\S+)\n(.*?)```", text, re.DOTALL).groups()
    folder = ROOT
    if not (ROOT / file).exists():  # the reader saves the page's first pillar
        folder = tmp_path
        (folder / file).write_text(re.search(r"```yaml\n(.*?)```", text, re.DOTALL)[1])
    command = [ROOT / "_bin/kvmha", "check", file]
    environment = {"PATH": f"{Path(sys.executable).parent}:/usr/bin:/bin"}
    assert subprocess.check_output(command, cwd=folder, env=environment, text=True) == shown
