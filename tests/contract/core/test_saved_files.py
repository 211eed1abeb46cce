"""Files as people save them give the result of the clean file, or an error that names the cause."""

from __future__ import annotations

import bz2
import re

import pytest
import yaml
from salt.utils.yamlloader import SaltYamlSafeLoader

from kvmha.core import files, limits
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.operations.vm.importing import format_ovf, format_vmx
from kvmha.stack.corosync import format_conf
from kvmha.stack.corosync.corosync import export_conf
from kvmha.stack.pillar import load, load_own
from kvmha.stack.pillar.document import files_beside
from kvmha.stack.pillar.pillar_files import findings
from kvmha.stack.resources import apply as resources
from kvmha.stack.vms.domain import desired_xml
from kvmha.stack.vms.domain import format as domain
from tests.conftest import ROOT

CASES = ROOT / "tests/cases"
PILLAR = """\
kvmha:
  cluster: {name: alpha}
  nodes:
    - {name: ha-host1, id: 1, links: [192.168.56.101]}
    - {name: ha-host2, id: 2, links: [192.168.56.102]}
    - {name: ha-host3, id: 3, links: [192.168.56.103]}
  fencing: {sbd: {devices: [/dev/disk/by-id/scsi-sbd]}}
  storage: {filesystems: [{name: store, device: /dev/disk/by-id/scsi-vms, mount: /srv/store}]}
  vms:
    - name: web1
      memory: 2GiB
"""
DOMAIN = """\
<domain type="kvm">
  <name>web1</name>
  <description>Bücher</description>
  <memory unit="GiB">2</memory>
  <vcpu>4</vcpu>
</domain>
"""


def export_domain(path):
    return desired_xml.export(domain.parse(files.read_bytes(path, limits.DOMAIN)))


def export_cib(path):
    return resources.export(Runner(), {}, str(path))


READERS = {
    "corosync/foreign_keys_stay/observed.conf": export_conf,
    "cib/same/observed.xml": export_cib,
    "domain/new_vm/wanted.xml": export_domain,
    "import/vsphere.ovf": lambda path: format_ovf.parse(path.read_bytes(), "vm"),
    "import/workstation.vmx": lambda path: format_vmx.parse(path.read_bytes(), "vm"),
}


@pytest.fixture
def saved(tmp_path):
    def save(content, name="saved"):
        (path := tmp_path / name).write_bytes(
            content.encode() if isinstance(content, str) else content
        )
        return path

    return save


@pytest.fixture
def validated(saved):
    """Return the errors and warnings of a pillar file as text."""

    def validate(content):
        result = findings([str(saved(content))], SaltYamlSafeLoader, lambda _ids: {})
        return "\n".join(result["problems"]), "\n".join(result["warnings"])

    return validate


@pytest.mark.parametrize("sample", READERS)
def test_encoding_and_line_ends_do_not_matter(saved, sample):
    read, text = READERS[sample], (CASES / sample).read_text().replace("\n", "\r\n")
    clean = read(CASES / sample)
    for encoding in ("utf-8", "utf-8-sig", "utf-16", "utf-16-be", "utf-32", "utf-32-le"):
        assert read(saved(text.encode(encoding))) == clean, encoding


@pytest.mark.parametrize("sample", [name for name in READERS if name.endswith(("xml", "ovf"))])
def test_comments_in_xml_do_not_matter(saved, sample):
    text = re.sub(r"(?s)<!--.*?-->", "", (CASES / sample).read_text())
    text = re.sub(r"<([\w:-]+)([^<>]*)/>", r"<\1\2><!-- none --></\1>", text)
    text = re.sub(r">(\w)", r"><!-- was 2 -->\1<?editor mark?>", text)
    assert READERS[sample](saved(text)) == READERS[sample](CASES / sample)


def test_a_comment_in_a_value_is_kept_when_the_xml_is_written():
    text = domain.render(domain.parse(DOMAIN.replace(">4<", "><!-- was 2 -->4<")))
    assert "<!-- was 2 -->\n  <vcpu>4</vcpu>" in text


def test_latin1_is_read_only_where_it_is_declared(saved):
    declared = saved(f'<?xml version="1.0" encoding="ISO-8859-1"?>\n{DOMAIN}'.encode("latin-1"))
    assert export_domain(declared)["domain"]["description"] == "Bücher"
    assert domain.parse(files.read(declared)).findtext("description") == "Bücher"
    with pytest.raises(KvmhaError, match=r"encoding.*line 3.*save it as UTF-8"):
        domain.parse(files.read(saved(DOMAIN.encode("latin-1"))))


def test_utf8_overrides_the_declared_encoding(saved):
    path = saved(f'<?xml version="1.0" encoding="ISO-8859-1"?>\n{DOMAIN}')
    assert export_domain(path)["domain"]["description"] == "Bücher"


@pytest.mark.parametrize(
    ("read", "content", "cause"),
    [
        (export_domain, f'<?xml version="1.0" encoding="odd"?>{DOMAIN}'.encode("cp437"), "odd"),
        (export_domain, DOMAIN.encode("cp1252"), "encoding"),
        (export_conf, "totem {\n}\n".encode("utf-16")[:-1], "is not valid UTF-16"),
    ],
    ids=["unknown", "undeclared", "cut"],
)
def test_another_encoding_is_refused_with_its_cause(saved, read, content, cause):
    with pytest.raises(KvmhaError, match=f"{cause}.*save it as UTF-8"):
        read(saved(content))


def test_numbers_and_units_are_read_as_libvirt_does(saved):
    text = DOMAIN.replace('"GiB">2', '"gib"> +2').replace(">4<", ">\n 04\n<")
    assert export_domain(saved(text)) == export_domain(saved(DOMAIN))
    with pytest.raises(KvmhaError, match="vcpus: expected an integer, found 'four'"):
        export_domain(saved(DOMAIN.replace(">4<", ">four<")))


@pytest.mark.parametrize(
    ("parse", "content", "cause"),
    [
        (domain.parse, DOMAIN.encode("utf-16"), "is encoded in UTF-16"),
        (format_conf.parse, "totem {\n}\n".encode("utf-16"), "is encoded in UTF-16"),
        (format_conf.parse, "totem {\n}\n".encode("utf-8-sig"), "byte order mark"),
    ],
    ids=["domain", "corosync", "bom"],
)
def test_a_file_in_use_that_its_program_cannot_read_is_refused(saved, parse, content, cause):
    with pytest.raises(KvmhaError, match=cause):
        parse(files.read(saved(content)))


@pytest.mark.parametrize("key", ["firmware", "numvcpus", "scsi0:0.present"])
def test_a_mistyped_value_in_a_vmx_does_not_count_as_its_default(key):
    data = (CASES / "import/workstation.vmx").read_bytes() + f'{key} = "4."\n'.encode()
    assert format_vmx.parse(data, "vm").obstacles[0].startswith(f"vm: {key} is '4.'")


def test_an_empty_corosync_conf_is_not_exported(saved):
    with pytest.raises(KvmhaError, match="is empty"):
        export_conf(saved(""))


@pytest.mark.parametrize(
    ("line", "error", "warning"),
    [
        ("vcpus: 4\t# four", "", ""),
        ("vcpus:\t4\t", "", ""),
        ("\tvcpus: 4", "indent with spaces", ""),
        ("vcpus:\xa04\n      type: kvm", "no-break spaces", ""),
        ("vcpus: 4\n```", "Markdown", ""),
        ("vcpus: !!bool maybe", "[NOT_YAML]", ""),
        ("domain: {description: 1.1}", "", ""),
        ("domain: {description: '1.10'}", "", ""),
        ("domain: {description: 1.10}", "12:29: vms[0].domain.description: is read as a", ""),
        ("domain: {<<: {title: 007}}", "[UNQUOTED]", ""),
        ("vcpus: 2.0", "", "without its trailing zero"),
        ("disks: [{file: a.raw, size: 8.192MiB}]", "write 8192MiB", "decimal point"),
        ("disks: [{file: a.raw, size: 2.048GiB}]", "", "decimal point"),
        ("interfaces: [{bridge: br0, mac: 52-54-00-AB-00-01}]", "write '52:54:00:ab:00:01'", ""),
    ],
)
def test_spellings_in_a_pillar(validated, line, error, warning):
    text = f"{PILLAR}      {line}\n".replace("\n", "\r\n").encode("utf-8-sig")
    for expected, found in zip((error, warning), validated(text), strict=True):
        assert expected in found if expected else not found


def nested(first, template):
    """Return nine anchors, each of which has ten aliases of the one before."""
    lines = [f"a{n}: &a{n} {template % ', '.join([f'*a{n - 1}'] * 10)}\n" for n in range(1, 10)]
    return f"a0: &a0 {first}\n{''.join(lines)}"


@pytest.mark.parametrize(
    ("text", "limit"),
    [
        (nested("[]", "[%s]") + PILLAR, limits.PILLAR_VALUES),
        (nested("{a: 1}", "{<<: [%s]}") + PILLAR, limits.PILLAR_VALUES),
        (f"a: &a {'x' * 20_000}\nkvmha: [{'*a, ' * 1000}]", limits.PILLAR),
        ("kvmha: &a {cib: *a}", limits.PILLAR_DEPTH),
        ("kvmha: " + "[" * 100_000, limits.PILLAR_DEPTH),
        (PILLAR + "    - {}\n" * limits.VMS.most, limits.VMS),
        pytest.param(f"kvmha: [{'a,' * 500_000}]", limits.FILE_VALUES, marks=pytest.mark.slow),
    ],
    ids=["aliases", "merges", "text", "itself", "brackets", "vms", "values"],
)
def test_a_pillar_file_past_a_limit_is_refused(validated, text, limit):
    assert limit.excess in validated(text)[0]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (PILLAR.replace("kvmha:", "kvmah:"), "rename kvmah to kvmha"),
        (f"{PILLAR}---\nother: 1\n", "remove the line with ---"),
    ],
)
def test_a_slip_around_the_document_is_named(validated, text, expected):
    assert expected in validated(text)[0]


@pytest.mark.parametrize("quotes", ["\u201c\u201d", "\u2018\u2019", "\u201e\u201c", "\u00ab\u00bb"])
@pytest.mark.parametrize("key", ["disks: [{file: %sa.raw%s, size: 1GiB}]", "vcpus: %s2%s"])
def test_typographic_quotes_are_named_in_valid_and_invalid_values(saved, key, quotes):
    path = saved(f"{PILLAR}      {key % tuple(quotes)}\n")
    warnings = findings([str(path)], SaltYamlSafeLoader, lambda _ids: {})["warnings"]
    (warning,) = (line for line in warnings if "typographic quotes" in line)
    assert warning.startswith(f"{path}:12:") and " vms[0]." in warning


def test_no_break_spaces_in_corosync_conf_are_named():
    with pytest.raises(KvmhaError, match="replace all no-break spaces"):
        format_conf.parse("totem {\n\xa0\xa0token: 5000\n\xa0}\n")


def test_a_compressed_cib_needs_no_suffix_and_a_damaged_one_is_named(saved):
    plain = CASES / "cib/same/observed.xml"
    packed = bz2.compress(plain.read_bytes())
    assert export_cib(saved(packed)) == export_cib(plain)
    for damaged, cause in ((packed[:100], "file ended before"), (b"<cib>\xe4</cib>", "UTF-8")):
        with pytest.raises(KvmhaError, match=f"{saved(damaged)}.*{cause}"):
            export_cib(saved(damaged))


def test_a_mistake_is_found_behind_nested_merges_that_add_nothing(validated):
    text = nested("{}", "{<<: [%s]}") + PILLAR + "      vcpus: many\n      <<: *a9\n"
    assert ":22:7: vms[0].vcpus: expected an integer" in validated(text)[0]


@pytest.mark.parametrize(
    ("change", "limit"),
    [
        ({"cib": yaml.safe_load(nested("[]", "[%s]"))}, limits.PILLAR_VALUES),
        ({"nodes": [{}] * (limits.NODES.most + 1)}, limits.NODES),
        ({"vms": [{}] * (limits.VMS.most + 1)}, limits.VMS),
        ({"yaml": "#" * (limits.FORM.most + 1)}, limits.FORM),
    ],
    ids=["aliases", "nodes", "vms", "form"],
)
def test_a_pillar_from_salt_past_a_limit_is_refused(change, limit):
    document = yaml.safe_load(PILLAR)["kvmha"] | change
    with pytest.raises(KvmhaError, match=limit.excess):
        load(document)
    with pytest.raises(KvmhaError, match=limit.excess):
        load_own({"kvmha": document})


def test_aliases_in_other_pillar_keys_are_not_expanded():
    pillar = yaml.safe_load(nested("[/srv/known]", "[%s]"))
    assert list(files_beside({"vms": ["/srv/known", "/srv/new"]}, pillar)) == ["/srv/new"]


def test_the_size_of_a_file_is_checked_before_it_is_read(saved):
    files.resize(path := saved(""), 200_000_000)
    readers = [export_conf, export_cib, export_domain, files.read]
    sizes = [limits.COROSYNC_CONF, limits.CIB, limits.DOMAIN, limits.FILE]
    for read, limit in zip(readers, sizes, strict=True):
        with pytest.raises(KvmhaError, match=limit.excess):
            read(path)
    (problem,) = findings([str(path)], SaltYamlSafeLoader, lambda _ids: {})["problems"]
    assert limits.PILLAR.excess in problem


@pytest.mark.slow
def test_a_compressed_cib_is_limited_by_its_content(saved):
    with pytest.raises(KvmhaError, match=limits.CIB.excess):
        export_cib(saved(bz2.compress(bytes(1 << 20)) * 200, "pe-input-1.bz2"))


@pytest.mark.parametrize("depth", [limits.DEPTH.most + 1, 1000])
def test_deep_nesting_is_refused(depth):
    with pytest.raises(KvmhaError, match=limits.DEPTH.excess):
        domain.parse("<domain>" * depth + "</domain>" * depth)
    with pytest.raises(KvmhaError, match=limits.DEPTH.excess):
        format_conf.parse("totem {\n" * depth + "}\n" * depth)
