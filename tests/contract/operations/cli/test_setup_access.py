"""``kvmha setup-access`` with the real sudo and real users, on overlays in a mount namespace.

No master and no minion runs, so the commands are read-only ones, which need no event bus.
"""

from __future__ import annotations

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.conftest import ROOT

pytestmark = [pytest.mark.skipif(os.geteuid() != 0, reason="needs root"), pytest.mark.timeout(600)]
HOME, PATH = "/usr/local/share/kvmha", "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
SETUP = f"PATH={Path(sys.executable).parent}:$PATH {HOME}/_bin/kvmha setup-access"
ROLES = "administrator: ada\nviewer: [vera, vra]\noperator: {'%webteam': 'tag:web'}\n"
_MACHINE = f"""
mount -t tmpfs none "$1"
for folder in /etc /usr/local /var /run; do
    mkdir -p "$1/upper$folder" "$1/work$folder"
    options="lowerdir=$folder,upperdir=$1/upper$folder,workdir=$1/work$folder"
    mount -t overlay -o "$options" none "$folder"
done
rm -rf /etc/salt /usr/local/bin/kvmha {HOME}
mkdir -p /etc/salt/kvmha /etc/salt/pillar {HOME}/_page
cp -RL _bin _utils _runners _modules _states _pillar {HOME}
chmod -R go+rX {HOME}
echo "127.0.0.1 $(hostname) localhost" >/etc/hosts
groupadd webteam
for user in ada vera stan otto; do useradd -l -N $user; done
usermod -G webteam otto
echo ready
read -r end
"""


@pytest.fixture
def run(tmp_path, example, changed):
    """Yield a function that runs a shell's line as a user, and returns its output."""
    if not shutil.which("sudo"):
        pytest.skip("needs sudo")
    argv = ["unshare", "--mount", "--net", "sh", "-euc", _MACHINE, "sh", tmp_path]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(argv, cwd=ROOT, text=True, **pipes) as machine:
        assert machine.stdout.readline() == "ready\n"

        def as_user(user, line, status=0):
            enter = ["nsenter", "--target", str(machine.pid), "--mount", "--net"]
            become = ["setpriv", f"--reuid={user}", "--regid=users", "--init-groups"]
            argv = [*enter, *(() if user == "root" else become), "sh", "-c", f"exec 2>&1; {line}"]
            done = subprocess.run(
                argv, env={"PATH": PATH}, input="", capture_output=True, text=True, check=False
            )
            assert done.returncode == status, done.stdout + done.stderr
            return done.stdout

        master = {
            "id": "master",
            "module_dirs": [HOME],
            "pillar_roots": {"base": ["/etc/salt/pillar"]},
        }
        pillar = changed(example("lab"), {"vms[0].name": "db1", "validate": {}})
        for path, text in {
            "/etc/salt/master": yaml.safe_dump(master),
            "/etc/salt/pillar/top.sls": "base: {'*': [alpha]}",
            "/etc/salt/pillar/alpha.sls": yaml.safe_dump({"kvmha": pillar}),
            "/etc/salt/kvmha/roles.yaml": ROLES,
            f"{HOME}/_page/manifest.json": "{}",
        }.items():
            as_user("root", f"printf %s {shlex.quote(text)} >{path}")
        yield as_user


def test_each_user_reaches_the_command_within_a_role(run):
    run("root", SETUP)
    assert "stan has no role" in run("stan", "kvmha vms", 1)
    assert "usage: kvmha stop-vm" in run("stan", "kvmha stop-vm --help")
    assert "did you mean vms?" in run("stan", "kvmha vmss", 2)
    assert "no role" not in run("stan", "kvmha check missing.sls", 1)
    assert "needs root" in run("ada", "kvmha setup-access", 1)
    claims = "KVMHA_ROLE_USER=ada SUDO_USER=ada SALT_CONFIG_DIR=/nowhere"
    assert "vera has the role viewer" in run("vera", f"{claims} kvmha stop-vm db1", 1)
    wrapper = "/usr/local/libexec/kvmha-by-role"
    assert "not allowed to set" in run("vera", f"sudo -n SUDO_USER=ada {wrapper} stop-vm db1", 1)
    assert "otto is not an operator of db1" in run("otto", "kvmha console db1", 1)
    assert "no VM 'db2'" in run("ada", "kvmha console db2", 1)
    assert "no role may use support with" in run("ada", "kvmha support --path /etc/report", 1)


def test_a_second_run_changes_nothing_and_a_removal_closes_the_way(run):
    assert "would write /etc/sudoers.d/kvmha" in run("root", f"{SETUP} --test")
    run("root", "test ! -e /etc/sudoers.d/kvmha")
    assert "names vra, but this machine has no such user" in run("root", SETUP)
    assert run("root", SETUP).startswith("nothing to change")
    run("stan", "cat /usr/local/share/cockpit/kvmha/manifest.json")
    assert run("root", f"{SETUP} --remove").count("remove /") == 3
    assert "kvmha" not in run("root", "sudo -l -U ada || true")
    assert run("root", f"{SETUP} --remove") == "nothing to change\n"


def test_it_names_each_obstacle(run):
    run("root", f"chmod 700 {HOME}/_page")
    hint = run("root", SETUP, 1).partition("(hint: ")[2].rstrip(")\n")
    run("root", f"test ! -e /etc/sudoers.d/kvmha && {hint} && {SETUP}")
    run("root", f"rm -r {HOME}/_page")
    assert "run cockpit/build" in run("root", SETUP)
    run("root", "sed -i /includedir/d /etc/sudoers")
    assert "@includedir /etc/sudoers.d" in run("root", SETUP, 1)
    run("root", "mount --bind /dev/null /usr/sbin/visudo")
    assert "install the package sudo" in run("root", SETUP, 1)
    run("root", "echo 'viewer: [%staff]' >/etc/salt/kvmha/roles.yaml")
    assert "roles.yaml:1: " in run("root", SETUP, 1)
