"""What kvmha writes into a file, it reads back; the lines of others stay as they are."""

from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st

from kvmha.core import marked_block, values
from kvmha.core.address import Address
from kvmha.core.settings_file import split_lines, text_of
from kvmha.stack.host import format_fstab, format_sysconfig
from kvmha.stack.storage.lvm import format_conf as lvm_conf
from kvmha.stack.storage.lvm import format_filter
from kvmha.stack.vms.libvirt import format_conf

LINE = st.text("ab \t#=$`\\\"'{}[]\x0b\x0c\x85\xa0\u2028é", max_size=8)
NAME = st.text("ab1-_.", min_size=1, max_size=6)


@given(st.lists(LINE))
def test_lines_end_at_newlines_only(lines):
    assert split_lines(text_of(lines)) == lines


@given(st.lists(LINE), st.lists(LINE, min_size=1))
def test_a_marked_block_comes_and_goes_without_a_trace(theirs, block):
    text = marked_block.replace(text_of(theirs), block)
    assert marked_block.lines_of(text) == block
    assert marked_block.replace(text, []) == text_of(theirs)


@given(st.dictionaries(st.sampled_from("ABC"), LINE))
def test_sysconfig_holds_any_value(settings):
    changes = format_sysconfig.diff("sbd", "A=old\n", settings)
    text = format_sysconfig.edit("A=old\n", "sbd", changes)
    assert format_sysconfig.parse(text) == {"A": "old", **settings}


def test_a_new_setting_of_qemu_does_not_land_within_a_list():
    text = format_conf.edit('acl = [\n#user = "root"\n"a" ]\n', {"user": "qemu"})
    assert format_conf.parse(text) == {"acl": ("a",), "user": "qemu"}


@given(st.text('ab1-_.+*?()$|^\\":', min_size=1, max_size=8))
def test_a_hidden_device_is_rejected_by_the_filter_in_lvm_conf(name):
    device, key = f"/dev/mapper/{name}", "devices/global_filter"
    text = lvm_conf.edit("", {key: format_filter.render([format_filter.hiding(device)])})
    patterns = format_filter.parse(lvm_conf.parse(text)[key])
    assert not format_filter.accepts(patterns, [device])
    assert format_filter.accepts(patterns, ["/dev/sda"])


@given(LINE)
def test_a_mount_point_has_any_name(name):
    escaped = "".join(f"\\{ord(char):03o}" if char in " \t\\" else char for char in name)
    table = f"/dev/sda /mnt/{escaped} xfs rw,noatime 0 0\n"
    assert format_fstab.mounts(table) == {f"/mnt/{name}": {"device": "/dev/sda", "type": "xfs"}}
    assert format_fstab.options(table, f"/mnt/{name}") == ["rw", "noatime"]


@given(st.integers(1, 2**20), st.integers(0, 4))
def test_a_written_size_is_read_as_itself(count, power):
    assert values.size_bytes(values.size(count * 1024**power)) == count * 1024**power


@given(NAME, NAME)
def test_an_address_is_read_as_its_parts(name, label):
    address = Address.parse(f"domain:{name}:live:disk[{label}].source@dev")
    assert address == ("domain:live", name, f"disk[{label}].source@dev")
    assert (address.element, address.label) == ("disk", label)
