"""A cluster of 1.0.0 gets the present agents and settings, and no VM restarts."""

from __future__ import annotations

import pytest

from tests.long.upgrading import deploy_release, lives, upgrade

pytestmark = pytest.mark.lab

NEW = ('on-fail="block"', "location-keep-vms", "migration-limit", 'kvmha" type="Filesystem')
NEW += ("kvmha-retry", "uplink-watch")


def test_an_ordinary_deployment_brings_them(story, tmp_path):
    deploy_release(story, "1e032b12", tmp_path)
    check_upgrade(story, tmp_path)


def check_upgrade(story, folder):
    def present():
        text = story.nodes[0].run("cibadmin --query --scope configuration").stdout
        return tuple(words for words in NEW if words in text)

    before = lives(story)
    assert not present()
    upgrade(story, folder)
    assert present() == NEW
    assert story.deploy()["changes"] == 0
    print(f"QEMU before: {before}, after: {lives(story)}")
    assert lives(story) == before
