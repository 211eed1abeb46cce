"""Only what the pillar changes may stop the cluster."""

from __future__ import annotations

from kvmha.operations.plans import cluster_wide
from kvmha.stack.corosync import format_cmap, format_conf
from kvmha.stack.services import desired_restarts

RUNNING = format_cmap.parse("totem.crypto_hash (str) = sha1\n")


def conf(name: str):
    """Return a file with the section ``resources``, as crmsh writes it; the map is read without."""
    return format_conf.parse(
        f"totem {{\ncrypto_hash: {name}\n}}\nresources {{\nwatchdog_device: off\n}}"
    )


def test_a_key_that_the_map_lacks_needs_no_stop():
    assert not cluster_wide.to_come(conf("sha1"), RUNNING, conf("sha1"))
    assert not list(desired_restarts.of_corosync(RUNNING, conf("sha1")))


def test_an_edit_of_the_file_needs_none_and_one_of_the_pillar_does():
    assert not cluster_wide.to_come(conf("md5"), RUNNING, conf("sha1"))
    (change,) = cluster_wide.to_come(conf("sha1"), RUNNING, conf("sha256"))
    assert desired_restarts.takes_all(change)
