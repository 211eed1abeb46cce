"""RPMs under SUSE's names, made by the real tools of small packages of Debian's."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from lab import suse

BASE = {"Package": "libc6", "Depends": ""}
NEW = (
    {"Package": "libqb100", "Depends": "libc6"},
    {"Package": "dlm-controld", "Depends": "libc6 (>= 2), libqb100 (>= 1) | other"},
)
LIBVIRT = {
    "etc/libvirt/qemu.conf": "#security_default_confined = 1\n",
    "lib/systemd/system/libvirtd.socket": "[Socket]\n",
    "lib/systemd/system/libvirtd-tcp.socket": "[Socket]\nService=libvirtd.service\n",
    "usr/lib/libvirt/libvirt_driver_nwfilter.so": "driver",
}
NETWORK = "lib/systemd/system/virtnetworkd.socket"
UNIT = "lib/systemd/system/dlm.service"


def run(*argv: str | Path) -> str:
    return subprocess.run(argv, check=True, capture_output=True, text=True).stdout


def install(root: Path, fields: dict[str, str], contents: dict[str, str]) -> None:
    """Make a package of Debian's and install it in ``root``."""
    tree = root.parent / fields["Package"]
    fields = fields | {"Version": "1:2.0-3", "Architecture": "all", "Description": "a package",
                       "Maintainer": "nobody <nobody@here.test>"}  # fmt: skip
    control = "".join(f"{name}: {value}\n" for name, value in fields.items() if value)
    for name, text in {"DEBIAN/control": control, **contents}.items():
        (tree / name).parent.mkdir(parents=True, exist_ok=True)
        (tree / name).write_text(text)
    run("dpkg-deb", "--build", "--root-owner-group", tree)
    run("dpkg", f"--root={root}", "--force-depends", "--install", f"{tree}.deb")


@pytest.fixture
def repacked(tmp_path: Path) -> Path:
    """Return the repository, beside the root from which it was made."""
    root = tmp_path / "root"
    for name in ("etc", "usr/lib", "var/lib/dpkg/updates", "var/lib/dpkg/info", "var/lib/rpm"):
        (root / name).mkdir(parents=True)
    (root / "lib").symlink_to("usr/lib")
    (root / "var/lib/dpkg/status").touch()
    (root / "etc/passwd").write_text("root:x:0:0::/root:/bin/sh\n")
    (root / "etc/group").write_text("root:x:0:\n")
    install(root, BASE, {"usr/lib/libc.so": "", "etc/default/nss": "", NETWORK: ""})
    run("tar", "-C", root, "-cf", tmp_path / "bare.tar", ".")
    install(root, NEW[0], {"usr/lib/libqb.so": "library"})
    install(root, NEW[1], {
        "etc/default/dlm": "SETTING=1\n", UNIT: "EnvironmentFile=-/etc/default/dlm\n",
    })  # fmt: skip
    install(root, {"Package": "libvirt-daemon-driver-nwfilter"}, {"usr/lib/filters": ""})
    whole = {"Package": "libvirt-daemon-system", "Depends": "libvirt-daemon-driver-nwfilter"}
    install(root, whole, LIBVIRT)
    install(root, {"Package": "pacemaker-cli-utils"}, {"usr/sbin/crm_mon": "\0"})
    # What a maintainer script does.
    with (root / "etc/group").open("a") as groups:
        groups.write("haclient:x:109:\n")
    (root / "etc/default/dlm").chmod(0o640)
    (tmp_path / "apt").mkdir()
    suse.repack(root, tmp_path, "15.7")
    return tmp_path / "apt"


def test_packages_have_suses_names_and_places(repacked: Path) -> None:
    root = repacked.parent / "root"
    [package] = repacked.glob("*/libdlm-2.0-3.*.rpm")
    asked = run("rpm", "-qp", "--requires", package).split()
    assert "libqb100" in asked and "libc6" not in asked
    files = run("rpm", "-qp", "--qf", r"[%{filemodes:perms} %{filenames}\n]", package)
    assert "-rw-r----- /etc/sysconfig/dlm\n" in files
    assert f"/usr/{UNIT}" in files and "/etc/default" not in files
    assert (root / UNIT).read_text() == "EnvironmentFile=-/etc/sysconfig/dlm\n"
    assert (root / "etc/libvirt/qemu.conf").read_text() == "security_default_confined = 0\n"
    users = run("rpm", "-qp", "--scripts", *repacked.glob("*/system-user-cluster-*.rpm"))
    assert "g haclient 109\n" in users
    database = run("rpm", "--root", root, "--dbpath", "/var/lib/rpm", "-qa")
    assert "libdlm-2.0-3" in database
    tools = run("rpm", "-qpl", *repacked.glob("*/pacemaker-cli-*.rpm")).split()
    assert {"/usr/sbin/crm_mon", "/usr/sbin/crm_mon.debian"} <= {*tools}


def test_virtproxyd_and_the_filter_driver_come_only_with_their_own_packages(repacked: Path) -> None:
    def paths(name: str) -> set[str]:
        return {Path(it).name for it in run("rpm", "-qpl", *repacked.glob(f"*/{name}-*")).split()}

    proxy, driver = paths("libvirt-daemon-proxy"), paths("libvirt-daemon-driver-nwfilter")
    assert proxy == {"virtproxyd-tcp.socket"}
    assert driver == {"filters", "libvirt_driver_nwfilter.so", "virtnwfilterd.socket"}
    image = {path.name for path in (repacked.parent / "root").rglob("*")}
    assert "virtqemud.socket" in image & paths("libvirt-daemon-qemu")
    assert not (proxy | driver) & (image | paths("libvirt-daemon-qemu"))
    assert {*suse.APART}.isdisjoint(run("rpm", "-qpR", *repacked.glob("*/*.rpm")).split())


def test_repository_has_the_pattern(repacked: Path) -> None:
    solvables = subprocess.run(
        f"repo2solv {repacked} | dumpsolv", shell=True, check=True, capture_output=True, text=True
    ).stdout
    assert "solvable:name: pattern:ha_sles" in solvables
