"""Passwords in plans, errors and digests, and those that the pillar's document holds itself."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from kvmha.core.errors import CommandFailed, InvalidInput, KvmhaError, shown_urls
from kvmha.core.plan import Action, Change
from kvmha.core.secrets import (
    fingerprint,
    sets_secret,
    without_passwords,
    without_secrets,
    without_values,
)
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.fields import Meta, class_of, fields_of
from kvmha.stack.pacemaker import format_agent
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge
from kvmha.stack.pillar import inline_secrets, load
from kvmha.stack.pillar.document import secrets_of, with_passwords
from kvmha.stack.resources import desired
from kvmha.stack.storage.iscsi import desired as iscsi
from kvmha.stack.vms.domain import format as domain
from tests.support.check_all import check_all

URL = "https://u:hunter2@images.example.com/a.qcow2"

INLINE = """
fencing.devices:
  - {name: a, agent: fence_ipmilan, params: {ip: 10.0.0.1, password: hunter2}, nodes: [ha-host1]}
vms[0].seed: {user_data: "#cloud-config\\npassword: hunter2\\n"}
vms[0].disks[0].source: https://u:hunter2@images.example.com/a.qcow2
vms[0].domain: {devices: {graphics: [{type: vnc, more: {passwd: hunter2}}]}}
libvirt.qemu_conf: {spice_password: hunter2}
"""
ELSEWHERE = """
fencing.devices:
  - {name: a, agent: fence_ipmilan, params: {password: "secret:ipmi.a"}, nodes: [ha-host1]}
vms[0].seed: {user_data: "secret:seed"}
vms[0].disks[0].source: salt://images/a.qcow2
vms[0].domain: {devices: {graphics: [{type: vnc, more: {passwd: "secret:vnc"}}]}}
vms[0].install: {kernel: salt://linux, initrd: salt://initrd, cmdline: "secret:vnc"}
libvirt.qemu_conf: {spice_password: "secret:vnc"}
"""


def test_passwords_in_the_document_are_warned_of_and_their_hints_lead_on(example, changed):
    warnings = list(inline_secrets.warnings(load(changed(example("lab"), yaml.safe_load(INLINE)))))
    assert [problem.place for problem in warnings] == [
        "fencing.devices[0].params.password",
        "libvirt.qemu_conf.spice_password",
        "vms[0].disks[0].source",
        "vms[0].seed.user_data",
        "vms[0].domain.devices.graphics[0].more.passwd",
    ]
    assert "hunter2" not in "".join(map(str, warnings))
    cured = load(changed(example("lab"), yaml.safe_load(ELSEWHERE)))
    assert not list(inline_secrets.warnings(cured))


def test_a_password_within_a_parameter_is_warned_of(example, changed):
    params = {"device": "//nas/x", "options": "username=a,password=hunter2"}
    share = {"id": "share", "agent": "ocf:heartbeat:Filesystem", "params": params}
    (warning,) = inline_secrets.warnings(load(changed(example("lab"), {"cib.resources": [share]})))
    assert warning.place.endswith(".options")
    assert "use secret:NAME here" in warning.hint and "hunter2" not in str(warning)


@check_all(
    ("value", "is_secret"),
    [
        ("name=admin,secret=AQB", True),
        ("name=admin,secretfile=/etc/ceph/admin", False),
        ("vers=3,credentials=/etc/cifs", False),
        ("--power-wait 5 --password hunter2", True),
        ("root=/dev/vda api_token=hunter2", True),
        ("ftp://u:hunter2@h.example/x", True),
        ("http://[::1]:80/server-status?auto", False),
        ("noatime,bypass=1", False),
    ],
)
def test_what_sets_a_password_within_a_value(value, is_secret):
    assert sets_secret(value) == is_secret


def test_two_resources_with_one_secret_are_named_without_it():
    metadata = format_agent.parse(
        "<resource-agent name='a'><parameters><parameter name='path' unique='1'>"
        "<content type='string'/></parameter></parameters></resource-agent>"
    )
    uses = [(place, {"path": "hunter2"}) for place in ("one", "two")]
    (problem,) = format_agent.unique_problems(metadata, uses)
    assert problem.message == "has the same path as one"


@check_all(
    ("text", "shown"),
    [
        ("'hunter2' is no score", "'(secret)' is no score"),
        (r"'two\nlines' is none of them", "'(secret)' is none of them"),
        ('value="a&amp;b"', 'value="(secret)"'),
        ("hunter25 and x5 are others", "hunter25 and x5 are others"),
        ("5", "(secret)"),
    ],
)
def test_values_are_taken_out_however_a_text_quotes_them(text, shown):
    assert without_values(text, frozenset(("hunter2", "two\nlines", "a&b", "5"))) == shown


def test_every_place_of_a_password_for_libvirt_takes_the_name_of_a_secret(example, changed):
    document = changed(example("lab"), yaml.safe_load(ELSEWHERE))
    whole = load(with_passwords(document, {"kvmha_secrets": {"vnc": "hunter2"}}))
    assert whole.vms[0].domain.devices.graphics[0].more == {"passwd": "hunter2"}
    assert whole.vms[0].install.cmdline == "hunter2"
    assert whole.libvirt.qemu_conf == {"spice_password": "hunter2"}
    with pytest.raises(KvmhaError, match="kvmha_secrets has no 'vnc'"):
        with_passwords(document, {})


def test_pacemaker_and_iscsi_take_the_name_of_a_secret_in_the_place_of_its_value(example, changed):
    """Also where a word of its own names one: people write what the manual says of other fields."""
    board = {"agent": "fence_ipmilan", "nodes": ["ha-host1"]}
    target = {"iqn": "iqn.2026-11.com.example:san1", "portals": ["10.0.0.1"], "user": "kvm"}
    pairs = [{"name": "passwd", "value": "secret:bmc"}]
    changes = {
        "fencing.devices": [
            board | {"name": "a", "params": {"password": "secret:bmc"}},
            board | {"name": "b", "secrets": {"password": "secret:bmc"}},
            board | {"name": "c", "secrets": {"password": "bmc"}},
        ],
        "cib.resources": [{"id": "x", "agent": "ocf:a:b", "params": [{"pairs": pairs}]}],
        "storage.iscsi.targets": [target | {"secret": "secret:bmc"}],
    }
    spec = load(changed(example("lab"), changes))
    secrets = secrets_of({"kvmha_secrets": {"bmc": "hunter2"}})
    tree = desired.build(spec, "external/sbd", secrets=secrets).tree
    assert len(tree.xpath("//nvpair[@value='hunter2']")) == 4
    record = iscsi.record(spec.storage.iscsi.targets[0], secrets)
    assert record["node.session.auth.password"] == "hunter2"
    with pytest.raises(InvalidInput, match="neither in this minion's pillar") as caught:
        merge.edit(cib.EMPTY, desired.build(spec, "external/sbd"))
    assert len(caught.value.problems) == 4


def test_a_foreign_document_may_not_try_words_for_what_is_a_secret_in_the_pillar(example, changed):
    device = {"name": "a", "agent": "fence_x", "params": {"login": "secret:bmc"}}
    names = inline_secrets.names_of(changed(example("lab"), {"fencing.devices": [device]}))
    guess = {"fencing": {"devices": [device | {"params": {"login": "hunter2"}}]}}
    assert names == {"login"}
    assert [problem.code for problem in inline_secrets.find_in(guess, names)] == ["SECRET_INLINE"]


def test_plans_and_errors_do_not_say_who_logs_in_by_a_url():
    change = Change(Action.UPDATE, "disk", URL, f"raw 1GiB from {URL}")
    error = CommandFailed(["curl", URL], 22, f"{URL}: 404")
    for text in (change.text(), str(error), error.message):
        assert "images.example.com/a.qcow2" in text
        assert "hunter2" not in text


@check_all(
    ("text", "shown"),
    [
        ("from https://me:p@ss@h.example/a.qcow2, new", "from https://h.example/a.qcow2, new"),
        ("https://h.example/a.iso?key=abc&x=1 is away", "https://h.example/a.iso?... is away"),
        ("salt://images/leap.raw", "salt://images/leap.raw"),
        ("http://[::1]:80/me@b", "http://[::1]:80/me@b"),
        ("is a@b there?", "is a@b there?"),
    ],
)
def test_urls_are_shown_without_what_opens_them(text, shown):
    assert shown_urls(text) == shown


@pytest.mark.parametrize(
    "text",
    [
        "<graphics type='vnc' passwd='{}' port='1'/>",
        '<graphics type="spice" passwd="{}" port="1"/>',
        'vnc_listen = "::"\nvnc_password = "{}"\nuser = "root"\n',
        "node.session.auth.password = {}\nnode.session.auth.username = kvm\n",
    ],
)
def test_bases_of_plans_do_not_depend_on_passwords(text):
    first, other = (text.format(password) for password in ("hunter2", "12345"))
    assert "hunter2" not in without_passwords(first)
    assert fingerprint({"file": first}) == fingerprint({"file": other})
    assert fingerprint({"file": first}) != fingerprint({"file": first.replace("s", "z")})


def test_another_password_of_a_screen_is_a_change_that_does_not_say_it():
    first, other = (
        domain.parse(
            f"<domain><devices><graphics type='vnc' passwd='{password}'/></devices></domain>"
        )
        for password in ("hunter2", "12345")
    )
    (change,) = domain.diff("web1", first, other)
    assert (change.old, change.new) == ("(secret)", "(secret)")


def test_a_timeout_of_corosync_is_no_secret():
    document = {"corosync": {"token": "5s"}, "fencing": {"token": "hunter2"}}
    assert without_secrets(document) == {"corosync": {"token": "5s"}, "fencing": {}}


# Between them they have each kind of place.
EXAMPLES = ("lab_breadth", "vm_disks", "networks_pools", "iscsi", "placement", "monitoring", "ipmi")


def places(data: Any, cls: type, place: str = "") -> Iterator[tuple[str, Meta]]:
    """Yield every place of a document, with what the vocabulary knows of it."""
    for name, meta in fields_of(cls):
        if name not in data:
            continue
        here, value, inner = f"{place}.{name}".lstrip("."), data[name], class_of(meta)
        yield here, meta
        for where, item in (
            [(f"{here}[{index}]", item) for index, item in enumerate(value)]
            if isinstance(value, list)
            else [(here, value)]
        ):
            yield where, meta
            if inner is not None and isinstance(item, dict):
                yield from places(item, inner, where)


def test_no_error_quotes_what_may_be_a_password(example, changed):
    """Only the schema says where none can stand; a name that nothing has is quoted as well."""
    wrong, tried = [], set()
    for name in EXAMPLES:
        data = example(name)
        for place, meta in places(data, ClusterSpec):
            kind = re.sub(r"\d+", "", place)
            if kind in tried or meta.is_quotable:
                continue
            tried.add(kind)
            try:
                load(changed(data, {place: "htps:/kvm:hunter2@san.example"}))
            except InvalidInput as error:
                texts = [
                    str(problem) for problem in error.problems if "_UNKNOWN" not in problem.code
                ]
                wrong += [line for line in texts if "hunter2" in line]
    assert len(tried) > 100
    assert not wrong, "\n".join(wrong)


@check_all(
    "changes",
    [
        {"vms[0].seed": "#cloud-config\npassword: hunter2"},
        {"vms[0].seed": {"user_data": ["hunter2"]}},
        {"fencing.devices": ["ipmi admin hunter2"]},
        {"vms[0].disks[0].source": "ftp://user:a/hunter2@h/a.raw"},
        {"vms[0].disks[0].source": "https://user:a/hunter2@h/a.raw", "vms[0].name": "-"},
        {"vms[0].domain": {"devices": {"graphics": [{"type": "vnc", "more": "passwd=hunter2"}]}}},
        {"vms[0].install": {"answers": "a\x00hunter2"}},
    ],
)
def test_a_text_in_the_place_of_something_else_is_described(changes, example, changed):
    with pytest.raises(InvalidInput) as caught:
        load(changed(example("lab"), changes))
    assert "hunter2" not in str(caught.value)
