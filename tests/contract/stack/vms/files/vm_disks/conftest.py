"""VM web1 with a disk on a device, and the state that makes it, through Salt's real loader."""

from __future__ import annotations

from pathlib import Path

import pytest
import salt._logging
import salt.config
import salt.loader

from kvmha.stack.host import host
from lab import guest
from tests.conftest import ROOT
from tests.support.real import disks

MIB = 1024**2
GRAINS = {"os_family": "Debian", "os": "Debian", "osmajorrelease": 12, "osrelease": "12"}
IMAGE = guest.boot_sector() + bytes(MIB) + b"the end of the image"
USER_DATA = "#cloud-config\npassword: verysecret\n"


@pytest.fixture(scope="package", autouse=True)
def no_log_kept_for_later():
    """End Salt's handler that keeps records until logging is set up: here it never is."""
    salt._logging.shutdown_temp_handler()


@pytest.fixture(name="device")
def blank_device(tmp_path):
    return disks.sparse(tmp_path / "device", 16 * MIB)


@pytest.fixture(name="pillar")
def lab_pillar(example, changed, tmp_path, device, monkeypatch):
    image = tmp_path / "image.raw"
    image.write_bytes(IMAGE)
    mount = tmp_path / "vmstore"
    mount.mkdir()
    monkeypatch.setattr(host, "mounts", lambda: {str(mount): {"device": "x", "type": "ocfs2"}})
    disk = {"device": device, "size": "8MiB", "source": str(image)}
    return changed(
        example("lab"), {"storage.filesystems[0].mount": str(mount), "vms[0].disks": [disk]}
    )


@pytest.fixture(name="defined")
def defined_state(pillar, tmp_path):
    """Return a function that applies the state ``libvirt_domain.defined`` to web1."""
    secrets = {"web1": USER_DATA}

    def run(test=False, **more):
        opts = dict(salt.config.minion_config(None)) | {
            "id": "ha-host1", "test": test, "file_client": "local", "module_dirs": [str(ROOT)],
            "file_roots": {"base": [str(tmp_path)]}, "cachedir": str(tmp_path / "cache"),
            "grains": GRAINS, "pillar": {"kvmha": pillar, "kvmha_secrets": secrets},
            "extension_modules": "", "root_dir": str(tmp_path),
        }  # fmt: skip
        utils = salt.loader.utils(opts)
        modules = salt.loader.minion_mods(opts, utils=utils)
        return salt.loader.states(opts, modules, utils, {})["libvirt_domain.defined"](
            "web1", **more
        )

    return run


@pytest.fixture
def folder(pillar) -> Path:
    """Return where the domain XML of web1 and the record of its disks are."""
    return Path(pillar["storage"]["filesystems"][0]["mount"], "web1")
