"""The runner through Salt's own loader: pillar files checked, and the schema for editors."""

from __future__ import annotations

import json
import re

import pytest
import salt.cache
import salt.loader
import salt.output
import yaml

from tests.salt.conftest import GRAINS, MASTER, ROOT

EXAMPLES = sorted(str(path) for path in (ROOT / "pillar/examples").glob("*.sls"))


@pytest.fixture
def runner(make_opts):
    context = {}
    loaded = salt.loader.runner(make_opts(MASTER, {}), context=context)
    return lambda name, *args, **kwargs: loaded[f"kvmha.{name}"](*args, **kwargs)


@pytest.fixture
def told(runner, tmp_path):
    """Return a function that writes a pillar file and returns what the runner says of it."""

    def check(text):
        path = tmp_path / "kvmha.sls"
        path.write_text(text)
        result = runner("validate_pillar", str(path))
        assert result["retcode"] == int(bool(result["problems"])) == int(not result["valid"])
        return [line.removeprefix(f"{path}:") for line in result["problems"]]

    return check


def test_all_examples_are_valid_at_once(runner):
    result = runner("validate_pillar", *EXAMPLES)
    assert result["valid"] and result["retcode"] == 0 and result["problems"] == []
    assert list(result["clusters"]) == EXAMPLES
    (lab,) = (path for path in EXAMPLES if path.endswith("/lab.sls"))
    assert result["clusters"][lab] == {
        "cluster": "alpha",
        "nodes": ["ha-host1", "ha-host2", "ha-host3"],
    }


@pytest.mark.parametrize("name", ["status", "support", "watch"])
def test_an_argument_of_another_type_is_a_problem_in_words(runner, name):
    answer = runner(name, silent="soon")
    assert answer == {"retcode": 1, "problems": ["silent must be a number"]}
    assert runner(name, silent=-1)["problems"] == ["silent must not be negative"]


def test_a_failure_has_an_exit_status_that_salt_does_not_print(make_opts, tmp_path):
    path = tmp_path / "kvmha.sls"
    path.write_text("kvmha: {cluster: {nam: alpha}}")
    opts = make_opts(MASTER, {})
    opts["fun"] = "kvmha.validate_pillar"
    answer = salt.loader.runner(opts, context={})["kvmha.validate_pillar"](str(path))
    lines = salt.output.out_format(answer, answer["outputter"], opts).splitlines()
    assert answer["retcode"] == 1 and len(lines) == 3
    assert all(line.startswith(f"{path}:1:") for line in lines)


def test_fencing_off_is_taken_as_yaml_reads_it(runner):
    (problem,) = runner("drill", "partition3", fencing=False)["problems"]  # no cluster is here
    assert "fencing" not in problem


MISTAKES = """\
kvmha:
  cluster: {name: alpha}
  nodes:
    - {name: ha-host1, id: 1, links: [192.168.56.101]}
    - {name: ha-host2, id: 1, links: [192.168.56.102]}
    - name: ha-host3
      link: [192.168.56.103]
  fencing:
    sbd:
      watchdog_timeout: 5
"""


def test_each_mistake_has_its_line(told):
    assert [line.rpartition(" (hint")[0] for line in told(MISTAKES)] == [
        "5:24: nodes[1].id: 1 is already used by 'ha-host1'",
        "6:7: nodes[2].id: is missing",
        "7:7: nodes[2].link: is not a known key",
        "10:7: fencing.sbd.watchdog_timeout: '5' has no unit",
    ]


def test_what_the_nodes_platform_lacks_is_told_where_the_master_knows_it(make_opts, tmp_path):
    opts = make_opts(MASTER, {})
    opts.update(minion_data_cache=True, key_cache="", pki_dir=str(tmp_path / "pki"))
    accepted, grains = tmp_path / "pki/minions/ha-host1", GRAINS["sles-16"]
    accepted.parent.mkdir(parents=True)
    accepted.write_text("key")
    cache = salt.cache.factory(opts)
    cache.store("grains", "ha-host1", grains)  # Salt 3008
    cache.store("minions/ha-host1", "data", {"grains": grains})  # Salt 3006
    validate = salt.loader.runner(opts, context={})["kvmha.validate_pillar"]
    path = tmp_path / "kvmha.sls"
    text = (ROOT / "pillar/examples/lab.sls").read_text()
    path.write_text(text)
    (line,) = validate(str(path))["problems"]
    assert (
        "storage.filesystems[0].type: SLES 16 does not support ocfs2 (hint: set it to gfs2)" in line
    )
    path.write_text(text.replace("name: vmstore\n", "name: vmstore\n        type: gfs2\n"))
    assert validate(str(path))["valid"]


def test_a_repeated_key_and_the_other_mistakes_are_told_together(told):
    text = MISTAKES.replace("id: 1, links: [192.168.56.102]", "id: 2, id: 1, links: [a]")
    lines = [line.partition(" (hint")[0] for line in told(text)]
    assert "5:31: nodes[1].id: is already defined on line 5" in lines
    assert "5:31: nodes[1].id: 1 is already used by 'ha-host1'" in lines
    assert len(lines) == 6


@pytest.mark.parametrize(
    ("text", "line"),
    [
        ("", "1:1: file: has no top-level key kvmha"),
        ("kvmha:\n", "1:1: kvmha: is empty or missing"),
        ("kvmha: [\n", "2:1: file: is not valid YAML"),
        ("kvmha: {{ pillar }}\n", "1:8: file: contains Jinja"),
        ("#!py\n", "1:1: file: uses the renderer py"),
        ("kvmha: !!python/name:os.system x\n", "1:8: file: is not valid YAML"),
        ("kvmha:\n  ? [a]\n  : 1\n", "2:5: file: is not valid YAML"),
    ],
)
def test_a_file_that_cannot_be_read_is_one_line(text, line, told):
    (problem,) = told(text)
    assert problem.startswith(line)


def test_mistakes_of_one_file_leave_the_others_checked(runner, tmp_path):
    result = runner("validate_pillar", str(tmp_path / "gone.sls"), EXAMPLES[0])
    assert result["problems"] == [f"{tmp_path}/gone.sls: No such file or directory"]
    assert list(result["clusters"]) == EXAMPLES[:1]


def test_bytes_that_are_no_text_are_said(runner, tmp_path):
    (tmp_path / "a.sls").write_bytes(b"kvmha: \xff\n")
    (line,) = runner("validate_pillar", str(tmp_path / "a.sls"))["problems"]
    assert "UTF-8" in line


@pytest.fixture
def rendered(make_opts, tmp_path, caplog):
    """Return a function that checks the master's pillar: an example, and a file with Jinja."""
    root = tmp_path / "rendered"
    root.mkdir()
    (root / "top.sls").write_text("base: {'*': [site, more]}")
    (root / "site.sls").write_text((ROOT / "pillar/examples/minimal.sls").read_text())
    opts = make_opts(MASTER, {})
    opts.update(pillar_roots={"base": [str(root)]}, minion_data_cache=True, pki_dir=str(root))
    (root / "minions").mkdir()
    opts["key_cache"] = ""
    caplog.set_level("WARNING")

    def check(text, **options):
        (root / "more.sls").write_text(f"kvmha_secrets: {{bmc: hunter-two}}\nkvmha: {text}\n")
        answer = salt.loader.runner(opts, context={})["kvmha.validate_pillar"](**options)
        written = (it for it in tmp_path.rglob("*") if it.is_file() and it.parent != root)
        assert not [path for path in written if b"hunter-two" in path.read_bytes()]
        assert "hunter-two" not in f"{answer}{caplog.text}"
        return answer

    return check


@pytest.mark.parametrize("options", [{}, {"minion": "ha-host1"}])
def test_without_a_file_the_rendered_pillar_is_checked(rendered, options):
    (assessment,) = rendered("{corosync: {token: {{ 2 * 5 }}s}}", **options)["assessments"].values()
    assert "detection 22" in assessment["failover"]
    (problem,) = rendered("{corosync: {token: hunter-two}}", **options)["problems"]
    assert problem.startswith("corosync.token: expected a duration")
    (problem,) = rendered("{{ undefined.name }}", **options)["problems"]
    assert "Salt cannot render the SLS more" in problem
    (problem,) = rendered("{vms: [], vms: []}", **options)["problems"]
    assert re.search(r"/more.sls:\d+:\d+: .*KEY_REPEATED", problem)


def test_a_master_without_a_pillar_fails_and_so_does_a_file_with_a_minion(runner):
    assert "has no pillar kvmha" in runner("validate_pillar")["problems"][0]
    assert "does not apply" in runner("validate_pillar", EXAMPLES[0], minion="a")["problems"][0]


def test_a_date_is_the_text_that_salt_makes_of_it(told):
    text = (ROOT / "pillar/examples/minimal.sls").read_text()
    assert told(text + "  cib: {properties: {x: 2024-01-01}}\n") == []


def test_the_schema_is_returned_or_written(runner, tmp_path):
    path = tmp_path / "schema.json"
    assert runner("schema", path=str(path)) == {"retcode": 0, "written": str(path)}
    assert json.loads(path.read_text()) == runner("schema")
    assert yaml.safe_load(path.read_text())["required"] == ["kvmha"]


def test_a_folder_that_cannot_be_made_is_said(runner, tmp_path):
    (tmp_path / "file").touch()
    result = runner("schema", path=str(tmp_path / "file" / "schema.json"))
    assert result["retcode"] == 1
    assert "Not a directory" in result["problems"][0]
