"""Images leave nothing in Salt's cache, and are not copied where they do not fit."""

from __future__ import annotations

import functools
import http.server
import os
import subprocess
import threading
from contextlib import contextmanager

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.stack.vms.actions.install import install
from kvmha.stack.vms.files import images
from tests.contract.stack.vms.libvirt.test_states import (
    lab_pillar,
    loaded_states,
    mounted_filesystem,
    no_log_kept_for_later,
)

__all__ = ["lab_pillar", "loaded_states", "mounted_filesystem", "no_log_kept_for_later"]


@contextmanager
def small(folder):
    folder.mkdir(parents=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=2m", "tmpfs", folder], check=True)
    try:
        yield folder
    finally:
        subprocess.run(["umount", folder], check=True)


@pytest.fixture(params=["salt", "http"])
def served(request, states, pillar, tmp_path):
    """Return the image that the pillar names, on the master or on a web server."""
    folder = tmp_path / "roots"
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
    with http.server.HTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        top = "salt://" if request.param == "salt" else f"http://127.0.0.1:{server.server_port}/"
        pillar["vms"][0]["disks"][0] |= {"source": f"{top}big.img", "size": "4MiB"}
        yield folder / "big.img"
        server.shutdown()


def test_a_download_needs_room_and_is_gone_after_the_copy(served, states, mounted, tmp_path):
    defined, disk = states(False)["libvirt_domain.defined"], mounted / "web1/disk0.raw"
    with small(tmp_path / "cache/kvmha/images") as cache:
        served.write_bytes(os.urandom(3 * MIB))
        comment = defined("web1")["comment"]
        assert (
            "big.img needs 3MiB and a reserve" in comment
            and f"in {cache}, but only 2MiB" in comment
        )
        assert not disk.exists() and not list(cache.iterdir())

        (cache / "web1").mkdir()
        (cache / "web1/left-by-a-killed-run").write_bytes(os.urandom(2 * MIB))
        served.write_bytes(os.urandom(MIB))
        done = defined("web1")
        assert done["result"], done["comment"]
        assert disk.read_bytes()[:MIB] == served.read_bytes()
        assert not list(cache.iterdir())
    assert not list((tmp_path / "cache").rglob("big.img"))


@pytest.mark.parametrize("kind", ["raw", "qcow2"])
def test_only_the_data_of_an_image_has_to_fit(kind, tmp_path):
    def copy(data, disk):
        raw, source = tmp_path / "data", tmp_path / "source"
        raw.write_bytes((b"x" * data).ljust(8 * MIB, b"\0"))
        options = ["-c"] if kind == "qcow2" else ["-S", "0"]  # small, or without holes
        subprocess.run(["qemu-img", "convert", *options, "-O", kind, raw, source], check=True)
        images.create(Runner(), disk, format="raw", size=8 * MIB, source=str(source), owner="a")

    with small(tmp_path / "store") as store:
        with pytest.raises(KvmhaError, match=r"of disk0\.raw needs 3MiB and .*only 2MiB are free"):
            copy(3 * MIB, store / "disk0.raw")
        assert not list(store.iterdir())
        copy(MIB, store / "disk0.raw")


def test_the_media_of_an_installer_have_to_fit(tmp_path):
    (tmp_path / "iso").write_bytes(bytes(3 * MIB))
    with small(tmp_path / "store") as store, pytest.raises(KvmhaError, match="installer needs 3"):
        install.copy_medium(str(tmp_path / "iso"), str(store / "install.iso"))
