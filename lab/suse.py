"""RPMs under SUSE's names, made of Debian's packages as Debian has installed them in a root.

What Debian's maintainer scripts do is in the files already: owners, modes, settings. So one spec
file has a package for each of Debian's, and packages without files for what SUSE packs apart.
"""

from __future__ import annotations

import gzip
import os
import re
import stat
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from kvmha.core import files

# Debian's name -> SUSE's, where they differ.
NAMES = {
    "dlm-controld": "libdlm",
    "libvirt-clients": "libvirt-client",
    "libvirt-daemon-system": "libvirt-daemon-qemu",
    "pacemaker-cli-utils": "pacemaker-cli",
    "qemu-system-x86": "qemu-x86",
    "qemu-utils": "qemu-tools",
}
# Packages without files, and what each requires: the image has their files, or another package.
# One that the release of Debian has itself is left out.
EMPTY = {
    "dlm-kmp-default": (),
    "e2fsprogs": (),
    "fence-agents-ipmilan": ("fence-agents",),
    "fence-agents-sbd": ("fence-agents",),
    "gfs2-kmp-default": (),
    "iputils": (),
    "libvirt-daemon-plugin-lockd": ("libvirt-daemon",),
    "ocfs2-kmp-default": (),
    "ocfs2-tools-o2cb": ("ocfs2-tools",),
}
# Packages that no other one requires and no image has, with the paths that they take from others.
APART = {
    "libvirt-daemon-driver-nwfilter": r"/libvirt_driver_nwfilter\.so$",
    "libvirt-daemon-proxy": r"/virtproxyd[-.]",
}
# They require nothing, because the content of SUSE's is not known.
PATTERNS = ("ha_sles",)
# Where SUSE has files: replaced in names and in the texts that speak of them.
PLACES = (
    (r"/etc/default/", "/etc/sysconfig/"),
    (r"/etc/chrony/chrony\.conf", "/etc/chrony.conf"),
    (r"/etc/chrony/conf\.d", "/etc/chrony.d"),
    (r"\bchrony\.service", "chronyd.service"),
    (r"\bopen-iscsi\.service", "iscsi.service"),
    (r"\blibvirtd(?=-t\w+\.socket)", "virtproxyd"),
    (r"\blibvirtd(?=(-\w+)?\.(service|socket))", "virtqemud"),
)
# What else a text must say, after that: file, old, new.
TEXTS = (
    ("chronyd.service", "$DAEMON_OPTS", "-f /etc/chrony.conf $DAEMON_OPTS"),
    ("chronyd.service", "Alias=chronyd.service\n", ""),
    ("iscsi.service", "Alias=iscsi.service\n", ""),
    # Built into SUSE's libvirt before 16.1.
    ("qemu.conf", "#security_default_confined = 1", "security_default_confined = 0"),
    # libvirtd takes sockets of these names only.
    ("virtqemud.socket", "[Socket]", "[Socket]\nFileDescriptorName=libvirtd.socket"),
    ("virtqemud-ro.socket", "[Socket]", "[Socket]\nFileDescriptorName=libvirtd-ro.socket"),
    ("virtqemud-admin.socket", "[Socket]", "[Socket]\nFileDescriptorName=libvirtd-admin.socket"),
    ("virtproxyd-tcp.socket", "[Socket]", "[Socket]\nFileDescriptorName=libvirtd-tcp.socket"),
)
_PACEMAKER_TOOLS = {"/usr/sbin/crm_mon", "/usr/sbin/crm_simulate"}
USERS = "system-user-cluster"  # the package that brings the users and groups of the others

_HEAD = """\
Name: cluster-packages
Version: 1
Release: 1
Summary: Packages of a cluster, made of Debian's
License: see Debian
%define debug_package %{nil}
%define __spec_install_pre %{nil}
%define __os_install_post %{nil}
%define __check_files %{nil}
%define _build_id_links none
%define _binary_payload w1.gzdio
%description
%install
"""
_PACKAGE = """
%package -n {name}
Version: {version}
Release: {release}
Summary: {summary}
AutoReqProv: no
{relations}
%description -n {name}
{summary}
%files -n {name}{listed}
"""
_PATTERN = """
<pattern><name>{name}</name><arch>noarch</arch><version epoch="0" ver="1" rel="1"/>
<summary>{name}</summary>
<format><rpm:provides><rpm:entry name="pattern:{name}" flags="EQ" epoch="0" ver="1" rel="1"/>
</rpm:provides><rpm:requires><rpm:entry name="patterns-ha-{name}"/></rpm:requires></format>
</pattern>
"""
_NOTHING = "%exclude /none\n"  # rpmbuild wants a line
# Not installed by the lab, or read by Debian's own tools only.
_LEFT_OUT = re.compile(
    r"/(\.|etc/init\.d|usr/share/(doc|man|info|locale|lintian|bug|doc-base))(/|$)"
)
_LONGEST_TEXT = 1 << 20


@dataclass(frozen=True)
class Package:
    """One of Debian's packages as dpkg describes it."""

    name: str
    version: str
    depends: str
    provides: str
    summary: str

    @property
    def suse_name(self) -> str:
        """Return the name that SUSE has for it."""
        return NAMES.get(self.name, self.name)

    @cached_property
    def provided(self) -> set[str]:
        """Return the names under which others may ask for it."""
        return {self.name, *(name for group in _names(self.provides) for name in group)}


def repack(root: Path, out: Path, sles: str) -> None:
    """Make RPMs for version ``sles`` of what dpkg has installed in ``root`` beyond bare.tar.

    They take the place of Debian's packages in the repository ``out``/apt. Files in ``root`` move
    to where SUSE has them, and its RPM database gets the packages, except those in APART.
    """
    with tempfile.TemporaryDirectory() as name:
        bare, work = Path(name, "bare"), Path(name)
        files.make_folder(bare)
        known = ["./var/lib/dpkg", "./etc/passwd", "./etc/group"]
        _run("tar", "-C", bare, "-xf", out / "bare.tar", *known)
        files.write(work / "packages.spec", _spec(bare, root, work, sles))
        places = {"_rpmdir": out / "apt", "_topdir": work}
        _run(
            "rpmbuild", "-bb", "--noclean", "--quiet", f"--buildroot={root}",
            *(f"--define={macro} {path}" for macro, path in places.items()), work / "packages.spec",
        )  # fmt: skip
    for package in (out / "apt").glob("*.deb"):
        files.remove(package)
    _index(out / "apt")
    rpm = ("rpm", "--root", root, "--dbpath", "/var/lib/rpm")
    _run(*rpm, "-i", "--justdb", "--nodeps", "--noscripts", *(out / "apt").glob("*/*.rpm"))
    _run(*rpm, "-e", "--nodeps", "--noscripts", *APART)


def _spec(bare: Path, root: Path, work: Path, sles: str) -> str:
    base = installed(bare)
    new = sorted(set(installed(root)) - set(base), key=lambda each: each.name)
    real = {each.suse_name for each in new}
    empty = [name for name in EMPTY if name not in real]
    spec = [_HEAD, *map(_empty, empty), *map(_pattern, PATTERNS), _users(bare, root)]
    shared = set().union(*(_listed(root, each) for each in base))
    known = shared.union(*(_listed(root, each) for each in new))
    apart = {name: set[str]() for name in APART}
    for package in new:
        paths = _listed(root, package) - shared
        paths |= (made := _generated(root, paths, known))
        known |= made
        paths = _as_suse(root, paths)
        if sles.startswith("15."):
            paths |= as_pacemaker_2_0(root, paths)
        for name, pattern in APART.items():
            taken = {it for it in paths if name == package.name or re.search(pattern, it)}
            apart[name] |= taken
            paths -= taken
        if package.name not in APART:
            needed = [name for name in requires(package, base, new) if name not in APART]
            spec.append(_packed(package, needed, root, paths, work))
    apart["libvirt-daemon-driver-nwfilter"] |= _stand_in_units(root, "virtnwfilterd")
    for name, paths in apart.items():
        spec.append(_packed(Package(name, "1-1", "", "", name), [], root, paths, work))
    return "".join(spec)


def _stand_in_units(root: Path, daemon: str) -> set[str]:
    """Give ``daemon`` units like those that image/suse.sh gives virtnetworkd; return the paths."""
    models = (root / "usr/lib/systemd/system").glob("virtnetworkd.*")
    copies = {model.with_stem(daemon): model.read_text() for model in models}
    for path, text in copies.items():
        files.write(path, text.replace("virtnetworkd", daemon), mode=0o644)
    return {f"/{path.relative_to(root)}" for path in copies}


def _packed(package: Package, needed: list[str], root: Path, paths: set[str], work: Path) -> str:
    """Return the part of the spec for ``package``, and write its list of files to ``work``."""
    files.write(work / f"{package.name}.files", "".join(_lines(root, paths)) or _NOTHING)
    return _described(package, needed, work) + _script(package.suse_name, paths)


def _run(*argv: str | Path) -> None:
    subprocess.run(argv, check=True, stdout=subprocess.DEVNULL)


def installed(root: Path) -> list[Package]:
    """Return the packages that dpkg has installed in ``root``."""
    form = r"${Package}\t${Version}\t${Pre-Depends},${Depends}\t${Provides}\t${binary:Summary}\n"
    query = ["dpkg-query", f"--admindir={root}/var/lib/dpkg", "-W", f"-f={form}"]
    lines = subprocess.run(query, check=True, capture_output=True, text=True).stdout
    return [Package(*line.split("\t")) for line in lines.splitlines()]


def requires(package: Package, base: Iterable[Package], new: Iterable[Package]) -> list[str]:
    """Return SUSE's names of the ``new`` packages that ``package`` needs beside the ``base``."""
    there = set().union(*(each.provided for each in base))
    found = []
    for group in _names(package.depends):
        if there.isdisjoint(group):
            found += [each.suse_name for each in new if each.provided & set(group)][:1]
    return sorted(set(found) - {package.suse_name})


def _names(relations: str) -> Iterator[list[str]]:
    """Yield the alternatives of each relation, without versions."""
    for group in filter(str.strip, relations.split(",")):
        yield [re.split(r"[ (:]", each.strip())[0] for each in group.split("|")]


def _listed(root: Path, package: Package) -> set[str]:
    """Return the paths of ``package`` as they are in ``root``: /lib and its like lie in /usr."""
    found = (root / "var/lib/dpkg/info").glob(f"{package.name}[:.]*list")
    paths = {line for each in found for line in each.read_text().splitlines()}
    merged = {re.sub(r"^/(bin|sbin|lib\w*)(?=/|$)", r"/usr/\1", path) for path in paths}
    named = {path if os.path.lexists(f"{root}{path}") else _renamed(path) for path in merged}
    return {
        path for path in named if not _LEFT_OUT.match(path) and os.path.lexists(f"{root}{path}")
    }


def _generated(root: Path, paths: set[str], known: set[str]) -> set[str]:
    """Return what maintainer scripts made in the folders of ``paths``, unless it is ``known``."""
    folders = [Path(f"{root}{path}") for path in paths]
    inside = {
        f"/{each.relative_to(root)}"
        for folder in folders
        if folder.is_dir() and not folder.is_symlink()
        for each in folder.rglob("*")
    }
    return inside - known


def _as_suse(root: Path, paths: Iterable[str]) -> set[str]:
    """Move files to where SUSE has them, in name and in text; return their new paths."""
    return {_moved(root, path) for path in paths}


def as_pacemaker_2_0(root: Path, paths: set[str]) -> set[str]:
    """Make Pacemaker's tools among ``paths`` print what those of SLES 15 do; return new paths."""
    stand_in = Path(__file__).parent / "image/suse_pacemaker.sh"
    tools = paths & _PACEMAKER_TOOLS
    for path in tools:
        Path(f"{root}{path}").rename(f"{root}{path}.debian")
        files.copy(stand_in, Path(f"{root}{path}"), mode=0o755)
    return {f"{path}.debian" for path in tools}


def _moved(root: Path, path: str) -> str:
    old, new = Path(f"{root}{path}"), _renamed(path)
    target = Path(f"{root}{new}")
    if old.is_symlink() or not old.is_file():
        return path
    if new != path:
        files.make_folder(target.parent)
        old.rename(target)
    if target.stat().st_size < _LONGEST_TEXT and b"\0" not in (content := target.read_bytes()):
        text = content.decode(errors="surrogateescape")
        wanted = _renamed(text)
        for name, before, after in TEXTS:
            if target.name == name:
                wanted = wanted.replace(before, after)
        if wanted != text:
            files.write(target, wanted)
    return new


def _renamed(text: str) -> str:
    for place, suse in PLACES:
        text = re.sub(place, suse, text)
    return text


def _lines(root: Path, paths: Iterable[str]) -> Iterator[str]:
    """Yield a line of a spec's list of files for each of ``paths``, with its mode and owners."""
    users, groups = _ids(root, "passwd"), _ids(root, "group")
    for path in sorted(paths):
        found = os.lstat(f"{root}{path}")
        mode = "-" if stat.S_ISLNK(found.st_mode) else f"{stat.S_IMODE(found.st_mode):04o}"
        kind = "%dir " if stat.S_ISDIR(found.st_mode) else ""
        if path.startswith("/etc/") and stat.S_ISREG(found.st_mode):
            kind = "%config(noreplace) "
        name = re.sub(r"([][*?{}\\])", r"\\\1", path).replace("%", "%%")
        yield f'{kind}%attr({mode}, {users[found.st_uid]}, {groups[found.st_gid]}) "{name}"\n'


def _ids(root: Path, table: str) -> dict[int, str]:
    rows = (line.split(":") for line in (root / "etc" / table).read_text().splitlines())
    return {int(row[2]): row[0] for row in rows}


def _described(package: Package, needed: list[str], out: Path) -> str:
    version, _, release = package.version.rpartition(":")[2].rpartition("-")
    relations = [f"Requires: {name}" for name in needed]
    relations += [f"Requires(pre): {USERS}", f"Provides: {package.name}"]
    return _PACKAGE.format(
        name=package.suse_name, version=(version or release).replace("-", "."),
        release=release if version else "1", summary=package.summary,
        relations="\n".join(relations), listed=f" -f {out}/{package.name}.files",
    )  # fmt: skip


def _script(name: str, paths: set[str]) -> str:
    """Return what is to do after the installation of ``paths``; no service is started."""
    made = [path for path in sorted(paths) if path.startswith("/usr/lib/tmpfiles.d/")]
    lines = [f"systemd-tmpfiles --create {' '.join(made)} || :"] if made else []
    if any(path.startswith("/usr/lib/systemd/system/") for path in paths):
        lines.append("[ ! -d /run/systemd/system ] || systemctl daemon-reload")
    return "\n".join([f"%post -n {name}", *lines, ""]) if lines else ""


def _empty(name: str) -> str:
    return _meta(name, [f"Requires: {each}" for each in EMPTY[name]])


def _pattern(name: str) -> str:
    return _meta(f"patterns-ha-{name}", [f"Provides: pattern() = {name}"])


def _index(repository: Path) -> None:
    """Make the index, with patterns: Debian's libsolv makes none of the packages."""
    index = repository / "repodata"
    plain = "--simple-md-filenames"
    _run("createrepo_c", "--quiet", "--no-database", plain, repository)
    text = gzip.decompress((index / "primary.xml.gz").read_bytes()).decode()
    patterns = "".join(_PATTERN.format(name=name) for name in PATTERNS)
    files.write(index / "primary.xml", text.replace("</metadata>", f"{patterns}</metadata>"))
    _run("modifyrepo_c", "--mdtype=primary", plain, index / "primary.xml", index)
    files.remove(index / "primary.xml")


def _users(bare: Path, root: Path) -> str:
    """Return the package with the users, groups and members that ``root`` has beyond ``bare``."""
    lines = []
    for name, _, number, members in _added(bare, root, "group"):
        lines += [
            f"g {name} {number}",
            *(f"m {user} {name}" for user in members.split(",") if user),
        ]
    for name, _, number, group, text, home, _ in _added(bare, root, "passwd"):
        lines.append(f'u {name} {number}:{group} "{text}" {home}')
    script = "\n".join([f"%post -n {USERS}", "systemd-sysusers - <<'END'", *lines, "END", ""])
    return _meta(USERS, []) + script


def _added(bare: Path, root: Path, table: str) -> list[list[str]]:
    before = (bare / "etc" / table).read_text().splitlines()
    after = (root / "etc" / table).read_text().splitlines()
    return [line.split(":") for line in after if line not in before]


def _meta(name: str, relations: list[str]) -> str:
    return _PACKAGE.format(
        name=name, version="1", release="1", summary=name, relations="\n".join(relations), listed=""
    )


if __name__ == "__main__":  # a hook of mmdebstrap's, after prepared.sh
    tree, made = sys.argv[1], Path(os.environ["OUT"])
    repack(Path(tree), made, os.environ["SLES"])
    left_out = (*("proc", "sys", "dev", "run", "tmp/*"), "var/cache/apt/archives/*.deb",
                "var/lib/apt/lists/*", "etc/apt/sources.list.d/*")  # fmt: skip
    _run("tar", "-C", tree, "--numeric-owner", "--xattrs", "-cf", made / "prepared.tar",
         *(f"--exclude=./{each}" for each in left_out), ".")  # fmt: skip
