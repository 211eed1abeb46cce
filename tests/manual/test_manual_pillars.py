"""Each pillar on each page loads: most are parts, which replace keys of an example."""

from __future__ import annotations

import re

import yaml
from markdown_it import MarkdownIt

from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired as resources_desired
from tests.checkout.test_manuals import MANAGED
from tests.manual.pages import PAGES
from tests.support.check_all import check_all

PILLARS = {
    f"{name}:{token.map[0] + 1}": token.content
    for name, path in PAGES.items()
    if path != MANAGED  # its YAML extends a form, as test_manuals.py loads it
    for token in MarkdownIt().parse(path.read_text(encoding="utf-8"))
    if token.info == "yaml" and re.search("^kvmha:", token.content, re.MULTILINE)
}


@check_all("text", PILLARS)
def test_pillars_on_all_pages_load_and_build(text, example):
    pillar = yaml.safe_load(text)["kvmha"]
    is_whole = {"cluster", "nodes", "fencing"} <= pillar.keys()
    spec = load(pillar if is_whole else example("three_node") | {"validate": {}} | pillar)
    desired = resources_desired.build(spec, "external/sbd", secrets={"ipmi1": "x"})
    assert cib_merge.edit(cib.EMPTY, desired)[1]
