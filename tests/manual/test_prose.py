"""The prose linter finds nothing in the project, and finds what is planted."""

from __future__ import annotations

import subprocess

from tests.conftest import ROOT

PAGE = """\
# Planted

Then the watchdog
bites.

| Step |
| --- |
| Mend the cause. |

This is very unique.

Nodes recieve the key.

Code is not prose: `mend`, [link](mend.md).

```text
the watchdog bites
```
"""
MODULE = '''\
def public(name):
    """Return what is unsaid."""
    raise Error(f"{name} is no known key", hint="mend the file")

def _private():
    """Mend it: no user reads this."""
    return {"unsaid": 1}  # mend
'''


def lint(*paths):
    command = [ROOT / "scripts/prose", *paths]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def test_the_project_has_no_findings():
    done = lint()
    assert done.returncode == 0, done.stdout + done.stderr


def test_planted_phrases_are_found_with_their_lines(tmp_path):
    page, module = tmp_path / "page.md", tmp_path / "_modules/module.py"
    module.parent.mkdir()
    page.write_text(PAGE)
    module.write_text(MODULE)
    done = lint(page, module)
    assert done.returncode == 1, done.stderr
    places = {line.partition(": ")[0].rpartition("/")[2] for line in done.stdout.splitlines()}
    assert places == {*(f"page.md:{n}" for n in (3, 8, 10, 12)), "module.py:2", "module.py:3"}
    assert "fires" in done.stdout and "receive" in done.stdout


def test_the_readme_fits_three_screens():
    assert len((ROOT / "README.md").read_text(encoding="utf-8").splitlines()) <= 120
