"""A stand-in for a server of SUSE Multi-Linux Manager: its folders, its settings, its pillar.

Sources: Uyuni, susemanager.conf (settings of the Salt master), suma_minion.py (saved forms as an
external pillar, by the minion's id alone) and mgr_master_tops.py (a highstate includes the minion's
formulas). Everything is below a folder of the test.
"""

from __future__ import annotations

import copy
import json
import subprocess
from pathlib import Path
from typing import Any

import yaml

from tests.support.uyuni_server import pillar_from

ROOT = Path(__file__).parent.parent.parent
_FOLDERS = ("module_dirs", "pillar_dirs", "include")
FORM = "srv/formula_metadata/kvmha/form.yml"
# What the server's own packages bring; an installation of ours must leave it as it is.
OWN = {
    "usr/share/susemanager/modules/engines/mgr_events.py": "# of the server\n",
    "usr/share/susemanager/modules/runners/mgrutil.py": "# of the server\n",
    "usr/share/susemanager/salt/_modules/sumautil.py": "# of the server\n",
    "usr/share/susemanager/modules/tops/mgr_master_tops.py": """\
def top(**kwargs):
    return {"base": ["formulas"]}
""",
    "usr/share/susemanager/salt/formulas.sls": "include: {{ pillar.get('formulas', []) }}\n",
    "srv/salt/_modules/of_the_customer.py": "# of the customer\n",
    "srv/pillar/top.sls": "base: {'*': [of_the_customer]}\n",
    "srv/pillar/of_the_customer.sls": "theirs: true\n",
    "usr/share/susemanager/modules/pillar/suma_minion.py": """\
import json
import pathlib


def ext_pillar(minion_id, pillar, *args):
    path = pathlib.Path(__opts__["forms_of_test"], f"{minion_id}.json")
    formulas = {"formulas": ["kvmha"]} if path.exists() else {"formulas": []}
    return {**json.loads(path.read_text()), **formulas} if path.exists() else formulas
""",
    "etc/salt/master.d/susemanager.conf": """\
file_roots:
  base:
    - /usr/share/susemanager/salt
    - /usr/share/salt-formulas/states
    - /srv/susemanager/salt
    - /srv/salt
pillar_roots:
  base:
    - /srv/pillar
extension_modules: /usr/share/susemanager/modules
runner_dirs:
  - /usr/share/susemanager/modules/runners
engines_dirs:
  - /usr/share/susemanager/modules/engines
master_tops:
  mgr_master_tops: True
ext_pillar:
  - suma_minion: True
forms_of_test: /srv/forms
""",
}


def lay_out(root: Path, etc: Path, package: Path | None = None) -> None:
    """Make the server's folders below ``root``, and install the formula there.

    ``etc`` is the folder of the master's settings. Paths in those settings begin with ``root``.
    Without an RPM as ``package``, the files are copied.
    """
    for name, text in OWN.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text, encoding="utf-8")
    rpm = ["rpm", "--root", root, "--dbpath", "/var/lib/rpm", "--nodeps", "-U", package]
    subprocess.run(rpm if package else [ROOT / "packaging/install", root], check=True)
    (root / "srv/forms").mkdir()
    (etc / "master.d").mkdir(parents=True, exist_ok=True)
    for path in (root / "etc/salt/master.d").iterdir():
        text = path.read_text(encoding="utf-8")
        for folder in ("/usr/share", "/srv"):
            text = text.replace(f" {folder}", f" {root}{folder}")
        (etc / "master.d" / path.name).write_text(text, encoding="utf-8")


def take_over(config: Path) -> None:
    """Take out of a master's own file ``config`` what the server's settings say."""
    text = yaml.safe_load(config.read_text(encoding="utf-8"))
    servers = {*yaml.safe_load(OWN["etc/salt/master.d/susemanager.conf"]), *_FOLDERS}
    settings = {key: value for key, value in text.items() if key not in servers}
    config.write_text(yaml.safe_dump(settings), encoding="utf-8")


def save_form(root: Path, minions: list[str], document: dict[str, Any]) -> None:
    """Fill the form in with ``document`` and save it for a group of these minions."""
    form = yaml.load((root / FORM).read_text(encoding="utf-8"), yaml.CSafeLoader)
    pillar = pillar_from(form, {"kvmha": copy.deepcopy(document)})
    for minion in minions:
        (root / "srv/forms" / f"{minion}.json").write_text(json.dumps(pillar), encoding="utf-8")
