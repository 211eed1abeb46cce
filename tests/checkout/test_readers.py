"""XML has one reader, few files name encodings, and the manual states the code's limits."""

from __future__ import annotations

import ast
import re

from kvmha.core import limits
from tests.checkout.test_layers import SALT_FOLDERS, python_files, short
from tests.conftest import ROOT
from tests.support.check_all import check_all

XML = re.compile(
    r"^(from|import) (xml(?!\.sax\.saxutils)|lxml\.(objectify|html))\b"
    r"|import .*\b(fromstring|XMLParser|objectify)\b"
    r"|\betree\.(fromstring|XML\b|parse|iterparse|\w*Parser)",
    re.MULTILINE,
)
TEXT = re.compile(r"(?i:'(utf-?(8-sig|16|32)|latin-?1|iso-8859|windows-125|cp125))|\bBOM_UTF")
YAML = re.compile(r"\byaml\.(\w*load\w*|compose|parse)\(")


def files_with(pattern):
    paths = python_files("_utils", *SALT_FOLDERS)
    candidates = (path for path in paths if pattern.search(path.read_text().replace('"', "'")))
    code = ((path, ast.unparse(ast.parse(path.read_text()))) for path in candidates)
    return {
        short(path).removeprefix("_utils/kvmha/") for path, text in code if pattern.search(text)
    }


def test_xml_has_one_reader():
    assert files_with(XML) == {"core/xml_text.py"}


def test_only_the_readers_of_pillars_and_imports_name_another_encoding_than_utf8():
    assert files_with(TEXT) == {
        "stack/pillar/pillar_files.py",
        "operations/vm/importing/format_text.py",
    }


def test_yaml_is_loaded_only_within_limits():
    """The first pillar reads back what it has written. A seed is only parsed, and never built."""
    assert files_with(YAML) == {
        "stack/vms/domain/seed_formats.py",
        "stack/pillar/pillar_files.py",
        "model/schema/form_yaml.py",
        "jobs/vm_files.py",
        "jobs/role_file.py",
        "_pillar/kvmha_pillar.py",  # root's own files, read as Salt reads a pillar
        "operations/cluster/first_pillar/desired.py",
    }


@check_all(
    "line",
    [
        "from xml.etree import ElementTree",
        "from lxml.etree import fromstring",
        "etree.XML(text)",
        "etree.parse(path)",
        "data.decode('utf-8-sig')",
    ],
)
def test_another_reader_is_seen(line):
    assert XML.search(line) or TEXT.search(line)


def test_the_page_has_each_limit_in_the_order_of_the_code():
    section = (ROOT / "docs/reference/limits.md").read_text().split("\n## ")[1]
    declared = [str(value) for value in vars(limits).values() if isinstance(value, limits.Limit)]
    assert re.findall(r"\| (\d[^|]*) \|$", section, re.MULTILINE) == declared
