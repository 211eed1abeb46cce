"""The copy of multipath's settings in the initrd, which must follow each change.

Source: SUSE's Storage Administration Guide, "Keeping the initramfs synchronized". dracut includes
multipath if the system needs a map, or on request; Debian does with multipath-tools-boot.
"""

from __future__ import annotations

import re
from pathlib import Path

from kvmha.core import files
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.stack.disks import stacking
from kvmha.stack.storage.multipath.desired import FILE

_ADDRESS = "initrd:"
_IMAGE = re.compile(r"(?:initrd-|initrd\.img-|initramfs-)(.+?)(?:\.img)?")
_REQUEST = re.compile(r"^\s*(?:force_)?add_dracutmodules\+?=[^#\n]*\bmultipath\b", re.MULTILINE)
_DEBIAN_HOOK = "usr/share/initramfs-tools/hooks/multipath"
_SYSTEM = ("/", "/usr", "/boot")


def plan(*, is_changing: bool, root: Path = Path("/")) -> Plan:
    """Return the rebuild of an initrd with multipath if multipath.conf is newer, or will be."""
    image, conf = _newest(root), files.below(root, FILE)
    if image is None or not _includes_multipath(root):
        return Plan()
    if not (is_changing or (conf.exists() and conf.stat().st_mtime > image.stat().st_mtime)):
        return Plan()
    text = "rebuild with the new multipath.conf"
    return Plan((Change(Action.RUN, f"{_ADDRESS}/boot/{image.name}", None, text),))


def apply(runner: Runner, todo: Plan) -> None:
    """Rebuild the initrd that ``todo`` names. Both tools replace it only with a complete one."""
    for change in todo.changes:
        if change.address.startswith(_ADDRESS):
            image = Path(change.address.removeprefix(_ADDRESS))
            argv = ["dracut", "--force", str(image), _kernel(image)]
            if image.name.startswith("initrd.img-") and Path("/usr/sbin/update-initramfs").exists():
                argv = ["update-initramfs", "-u", "-k", _kernel(image)]
            runner.run(argv, timeout=900)


def _newest(root: Path) -> Path | None:
    """Return the initrd of the latest kernel. Those of older kernels stay as a way back."""
    images = (it for it in root.glob("boot/init*") if _kernel(it))
    installed = (it for it in images if (root / "lib/modules" / _kernel(it)).is_dir())
    return max(installed, key=lambda it: [*map(int, re.findall(r"\d+", it.name))], default=None)


def _kernel(image: Path) -> str:
    return match[1] if (match := _IMAGE.fullmatch(image.name)) else ""


def _includes_multipath(root: Path) -> bool:
    settings = (root / "etc/dracut.conf", *root.glob("etc/dracut.conf.d/*.conf"))
    mounts = (line.split() for line in (files.read(root / "proc/mounts") or "").splitlines())
    devices = (device for device, mount, *_ in mounts if mount in _SYSTEM and device[0] == "/")
    return (
        (root / _DEBIAN_HOOK).exists()
        or any(_REQUEST.search(files.read(path) or "") for path in settings)
        or any(stacking.map_wwids(device, root) for device in devices)
    )
