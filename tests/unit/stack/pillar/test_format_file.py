"""Mistakes of a pillar file are told with their lines."""

from __future__ import annotations

import pytest
import yaml

from kvmha.core.errors import Problem
from kvmha.stack.pillar import format_file as pillar_file
from kvmha.stack.pillar.numbers import reread
from tests.support.check_all import check_all

TEXT = """\
# a comment
kvmha:
  cluster: {name: alpha}
  nodes:
    - name: ha-host1
      id: 1
    - {name: ha-host2, id: 1,
       links: [192.168.56.102,
               192.168.56.103]}
  "odd.key": {deep: 1}
  base: &base
    token: 5s
  corosync:
    <<: *base
    consensus: 6s
"""


def test_a_key_that_lost_its_indentation_is_told():
    root = yaml.compose("kvmha:\n  nodes: []\nother: 1\nvms: []\n", yaml.SafeLoader)
    (problem,) = pillar_file.misplaced(root, ("nodes", "vms"))
    assert str(problem).startswith("4:1: vms: is at the same level as kvmha, so kvmha ignores it")


def position(place, text=TEXT):
    root = yaml.compose(text, yaml.SafeLoader)
    (located,) = pillar_file.located(root, [Problem(place, "is wrong")])
    return located.line, located.column


@check_all(
    ("place", "where"),
    [
        ("cluster", (3, 3)),
        ("cluster.name", (3, 13)),
        ("nodes[0]", (5, 7)),
        ("nodes[0].id", (6, 7)),
        ("nodes[1].id", (7, 24)),
        ("nodes[1].links[1]", (9, 16)),
        ("odd.key", (10, 3)),
        ("odd.key.deep", (10, 15)),
        ("corosync.consensus", (15, 5)),
        ("corosync.token", (12, 5)),
        ("kvmha", (2, 1)),
    ],
)
def test_a_place_is_found_where_its_key_stands(place, where):
    assert position(place) == where


@check_all(
    ("place", "where"),
    [
        ("nodes[0].links", (5, 7)),
        ("nodes[0].links[0]", (5, 7)),
        ("nodes[7].id", (4, 3)),
        ("fencing", (2, 1)),
        ("fencing.sbd.devices", (2, 1)),
        ("cluster.name.more", (3, 13)),
        ("name", (2, 1)),
    ],
)
def test_what_is_missing_is_told_at_the_nearest_place_above(place, where):
    assert position(place) == where


def test_of_a_key_that_stands_twice_the_last_counts():
    assert position("a.b", "kvmha:\n  a: {b: 1}\n  a: {b: 2}\n") == (3, 7)


@check_all("text", ["kvmha:\n", "kvmha: text\n", "kvmha: [1]\n"])
def test_a_document_of_another_shape_has_places_too(text):
    assert position("nodes[0].id", text) == (1, 1)


def repeated(text):
    return [
        str(problem) for problem in pillar_file.repeated_keys(yaml.compose(text, yaml.SafeLoader))
    ]


def test_keys_that_stand_twice_are_found_at_any_depth():
    text = "kvmha:\n  nodes:\n    - {id: 1, name: a, id: 2}\n  nodes: []\nother: 1\nother: 2\n"
    lines = repeated(text)
    assert [line.partition(" ")[0] for line in lines] == ["6:1:", "4:3:", "3:24:"]
    assert [line.split(" ")[1] for line in lines] == ["other:", "nodes:", "nodes[0].id:"]
    assert "is already defined on line 2" in lines[1]


def test_a_key_that_overrides_a_merged_one_stands_there_once():
    assert repeated("a: &a {id: 1}\nb: {<<: *a, id: 2}\n") == []


def test_an_anchor_within_itself_ends():
    assert repeated("a: &a [*a, {x: 1, x: 2}]\n") != []


def test_a_number_and_its_text_are_two_keys():
    assert repeated('a: {1: x, "1": y}\n') == []


@check_all(
    ("text", "beginning"),
    [
        ("a: 1\n  b: {{ x }}\n", "2:6: file: contains Jinja"),
        ("{% set x = 1 %}\nkvmha: {}\n", "1:1: file: contains Jinja"),
        ("#!jinja|yaml\n\n {# c #}", "3:2: file: contains Jinja"),
        ("#!py\ndef run(): ...\n", "1:1: file: uses the renderer py"),
        ("#!jinja|yaml|gpg\na: 1\n", "1:1: file: uses the renderer jinja|yaml|gpg"),
    ],
)
def test_what_salt_has_to_render_is_said(text, beginning):
    problem = str(pillar_file.unrendered(text))
    assert problem.startswith(beginning)
    assert "salt-run kvmha.validate_pillar)" in problem


@check_all(
    "text", ["kvmha: {}\n", "#!yaml\na: '{{ as it is }}'\n", "#!jinja|yaml\na: 1\n", "#!json\n{}"]
)
def test_plain_yaml_needs_no_rendering(text):
    assert pillar_file.unrendered(text) is None


@check_all(
    ("text", "beginning"),
    [
        ("a: 1\nb: [1, 2\nc: 3\n", "3:2: file: is not valid YAML: while parsing a flow sequence; "),
        ("a:\n\t- 1\n", "2:1: file: is not valid YAML: while scanning for the next token; "),
        ("a: b: c\n", "1:5: file: is not valid YAML: mapping values are not allowed here"),
        ("a: *gone\n", "1:4: file: is not valid YAML: found undefined alias"),
        (
            "a:\n b: \x01\n",
            "2:5: file: is not valid YAML: unacceptable character #x0001: special characters",
        ),
    ],
)
def test_broken_yaml_is_told_with_its_line(text, beginning):
    with pytest.raises(yaml.YAMLError) as caught:
        yaml.compose(text, yaml.SafeLoader)
    problem = str(pillar_file.not_yaml(caught.value, text))
    assert problem.startswith(beginning)
    assert "(hint: " in problem and "\n" not in problem


@check_all("text", ["", "a: 1\n", "- kvmha\n", "kvmha\n"])
def test_a_file_without_the_key_is_said(text):
    assert "has no top-level key kvmha" in str(
        pillar_file.without_key(yaml.compose(text, yaml.SafeLoader))
    )


def test_a_number_that_is_read_as_another_is_told():
    """Salt reads 010 as 10, other readers as 8, and a text loses its zero."""
    text = "{kvmha: {id: 010, mac: 52:54:00:12:34:56, port: 0x10, n: 0}, "
    text += "kvmha_secrets: {pin: 0711}, a: 01}"
    _, located = reread(yaml.compose(text, yaml.SafeLoader))
    assert [(number.problem.place, number.problem.message) for number in located] == [
        ("id", "is read without its leading zero"),
        ("mac", "is read as a base-60 number"),
        ("kvmha_secrets.pin", "is read without its leading zero"),
    ]


@pytest.mark.parametrize("sign", ["*", "!", "&"])
def test_a_password_that_yaml_takes_for_its_own_word_is_not_quoted(sign):
    text = f"kvmha_secrets: {{a: &hunter2 1, ipmi: {sign}hunter22}}\nkvmha: {{b: *hunter3}}"
    with pytest.raises(yaml.YAMLError) as caught:
        yaml.safe_load(text)
    problem = str(pillar_file.not_yaml(caught.value, text))
    assert "in quotes" in problem
    assert "hunter" not in problem


def test_a_compiled_pillar_shows_what_lost_its_indentation():
    compiled = {"kvmha": {}, "kvmha_secrets": {}, "vms": [], "schedule": {}}
    (problem,) = pillar_file.beside(compiled, ("nodes", "vms"))
    assert problem.place == "vms" and "same level as kvmha" in problem.message
