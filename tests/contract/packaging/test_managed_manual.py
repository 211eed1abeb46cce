"""The commands of the manual for SUSE Multi-Linux Manager, run on a stand-in of a server."""

from __future__ import annotations

import os
import re
import shutil
import subprocess

import pytest

from tests.conftest import ROOT
from tests.salt.managed import OWN
from tests.support.real import cluster_of_one

MANUAL = (ROOT / "docs/how-to/multi-linux-manager.md").read_text(encoding="utf-8")
# The server is the folder $SERVER. Its rpm is the real one, on that root; a package salt-master is
# not installed there. Its systemctl notes what it is asked to do.
PROGRAMS = {
    "mgrctl": """\
case $1 in
cp) cp "$2" "$SERVER${3#server:}" ;;
exec) [ "$2" = -- ] && shift 2 && PATH=$INSIDE:$PATH exec sh -c "$*" ;; # quotes are lost
*) exit 64 ;;
esac
""",
    "inside/rpm": """\
for word; do
    shift
    case $word in /root/*) word=$SERVER$word ;; esac
    set -- "$@" "$word"
done
exec /usr/bin/rpm --root "$SERVER" --dbpath /var/lib/rpm --nodeps "$@"
""",
    "inside/systemctl": 'echo "$@" >>"$SERVER/var/systemctl"\n',
}


@pytest.fixture
def server(tmp_path):
    """Return the root of a server with its own files."""
    root = tmp_path / "server"
    for name, text in OWN.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    for folder in ("root", "var"):
        (root / folder).mkdir()
    return root


@pytest.fixture
def run(server, tmp_path):
    """Return a function that runs the console lines of a section, as they are printed."""
    for name, text in PROGRAMS.items():
        (tmp_path / "bin" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\nset -eu\n{text}")
        (tmp_path / "bin" / name).chmod(0o755)
    path = f"{tmp_path}/bin:{os.environ['PATH']}"
    more = {"SERVER": str(server), "INSIDE": f"{tmp_path}/bin/inside", "PATH": path}

    def section(title, check=True):
        found = MANUAL.partition(f"\n## {title}\n")[2].partition("\n## ")[0]
        lines = re.findall(r"^# (.*)$", found, re.M)
        script = "\n".join(["set -e", *lines]).replace("/tmp/rpms", f"{tmp_path}/rpms")
        done = subprocess.run(
            ["sh", "-c", script], cwd=ROOT, env=os.environ | more, capture_output=True, text=True,
            check=False,
        )  # fmt: skip
        assert not check or done.returncode == 0, done.stderr
        return lines, done.stderr

    return section


def files(server):
    """Return what there is, but for rpm's database and what the manual has copied."""
    paths = {str(path.relative_to(server)) for path in server.rglob("*") if path.is_file()}
    return {name for name in paths if not name.startswith(("var/", "root/"))}


def test_install_and_remove_harm_no_server(run, server):
    before = files(server)
    lines, _ = run("Install the package")
    assert [line.split()[0] for line in lines] == ["scripts/rpm", "mgrctl", "mgrctl", "mgrctl"]
    assert {"srv/salt/kvmha/init.sls", "srv/formula_metadata/kvmha/form.yml"} <= files(server)
    run("Update or remove the package")
    assert files(server) == before
    assert all((server / name).read_text() == text for name, text in OWN.items())
    asked = (server / "var/systemctl").read_text().splitlines()
    assert set(asked) == {"restart salt-master"} and len(asked) == 2


def test_removal_after_an_update_of_the_server(run, server):
    """The new container has the volumes with our files, and a package database without us."""
    before = files(server)
    run("Install the package")
    shutil.rmtree(server / "var/lib/rpm")
    _, error = run("Update or remove the package", check=False)
    assert "is not installed" in error
    run("Install the package")
    run("Update or remove the package")
    assert files(server) == before


@pytest.mark.slow
def test_an_action_chain_empties_its_host_until_that_restarts():
    whole = re.search(r"into one chain.*?```sh\n(.*?)```", MANUAL, re.S)[1]
    command, _, last = whole.strip().rpartition(" && ")
    assert last == "crm cluster stop"  # crmsh is not here
    with cluster_of_one.started() as pid:
        node = cluster_of_one.Inside(pid)
        node.run(["sh", "-c", command], timeout=120)
        assert "standby" in node.run(["crm_mon", "-1"]).output
        nodes_text = node.run(["cibadmin", "--query", "--scope", "nodes"]).output
        assert "standby" not in nodes_text
