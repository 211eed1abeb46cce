"""The file of roles as people write it, and their mistakes."""

from __future__ import annotations

import grp
import pwd

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.jobs.role_file import Grant, Role, grant_of, path_in

USER = "nobody"
GROUP = grp.getgrgid(pwd.getpwnam(USER).pw_gid).gr_name


@pytest.fixture
def grant(tmp_path):
    def of(text):
        path_in(tmp_path).parent.mkdir(exist_ok=True)
        path_in(tmp_path).write_text(text)
        return grant_of(USER, tmp_path)

    return of


@pytest.mark.parametrize(
    ("text", "role"),
    [
        ("viewer: nobody", Role.VIEWER),
        ("viewer: no, nobody\noperator:\nadministrator: []", Role.VIEWER),
        (f"viewer:\n  - 007\n  - '%no such group'\n  - '%{GROUP}'", Role.VIEWER),
        ("viewer: [nobody]\nviewer: [alice]", Role.VIEWER),
        ("operator: {nobody: web1}\nviewer: nobody", Role.OPERATOR),
        (f"administrator: '%{GROUP}'\noperator: {{nobody: web1}}", Role.ADMINISTRATOR),
    ],
)
def test_the_highest_role_wins(grant, text, role):
    assert grant(text).role is role


def test_an_operators_selectors_add_up(grant):
    text = f"operator:\n  nobody: [tag:web, db1]\n  '%{GROUP}': beta/app*\n  alice: db2"
    assert grant(text).selectors == ("tag:web", "db1", "beta/app*")


@pytest.mark.parametrize(
    ("selector", "is_covered"),
    [
        *((it, True) for it in ("web1", "web*", "*", "tag:prod", "tier:front", "alpha/tag:prod")),
        *((it, False) for it in ("web", "WEB1", "prod", "tag:front", "tag:pro*", "beta/web1")),
    ],
)
def test_selectors(selector, is_covered):
    grant = Grant(USER, Role.OPERATOR, (selector,))
    assert grant.covers("alpha", "web1", ["prod"], "front") is is_covered


@pytest.mark.parametrize("text", ["", "# nobody", "viewer: [root, '%root', nobody2]"])
def test_others_have_no_role(grant, text):
    with pytest.raises(KvmhaError, match=r"nobody has no role .*roles\.yaml"):
        grant(text)


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("viewer: [%staff]", "in quotes: '%staff'"),
        ("operator: {%web-team: web1}", "in quotes: '%web-team'"),
        ("operator: {alice: *}", "in quotes: '*'"),
        ("viewer: alice: bob", "not valid YAML"),
        ("viewers: [alice]", "did you mean 'viewer'"),
        ("viewer: {alice: web1}", "only an operator has VMs"),
        ("operator: [alice]", "give each user or group its VMs"),
        ("operator: {alice: [tag: web]}", "without a space"),
        ("operator: {alice: 'alpha/host:h1'}", "whenever a VM moves"),
        ("operator: {alice: 'tags:web'}", "'tags:web' is not a selector"),
        ("operator: {alice: 'tier:'}", "'tier:' is not a selector"),
    ],
)
def test_a_mistake_grants_nothing_and_names_its_line(grant, line, advice):
    with pytest.raises(KvmhaError, match=r"roles\.yaml:2: ") as error:
        grant(f"administrator: [nobody]\n{line}\n")
    assert advice in str(error.value)


def test_a_file_that_all_can_write_grants_nothing(grant, tmp_path):
    grant("viewer: nobody")
    path_in(tmp_path).chmod(0o666)
    with pytest.raises(KvmhaError, match="chmod o-w"):
        grant_of(USER, tmp_path)
