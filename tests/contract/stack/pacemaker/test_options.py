"""Our table of Pacemaker's options is what its installed daemons say of themselves."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvmha.core import typed_values
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker import format_agent
from kvmha.stack.pacemaker.options import FENCING_DEVICE, PROPERTIES

FOLDERS = (Path("/usr/lib/pacemaker"), Path("/usr/libexec/pacemaker"))
# Types that we know more exactly than the metadata of Pacemaker 2.1 tells.
CLOSER = {
    "integer": {"score"},
    "duration": {"timeout"},
    "select": {"enumeration"},
    "string": {"enumeration"},
}
# The second is the cluster's own to set; Pacemaker 3 tells no default.
CHOSEN_WHEN_BUILT = {"concurrent-fencing", "cluster-infrastructure"}
IGNORED = {"cluster-ipc-limit"}  # since Pacemaker 3.0.3, which then tells no default
# Said to be dynamic-list or port; the daemon decides by the agent's metadata.
DECIDED_LATER = {"pcmk_host_check", "pcmk_host_argument", "dc-version"}


def described(daemon):
    folder = next(
        folder_of_daemon for folder_of_daemon in FOLDERS if (folder_of_daemon / daemon).exists()
    )
    text = Runner().run([str(folder / daemon), "metadata"]).stdout
    return format_agent.parse(text).parameters


@pytest.mark.parametrize(
    ("daemon", "vocabulary"),
    [
        ("pacemaker-schedulerd", PROPERTIES),
        ("pacemaker-controld", PROPERTIES),
        ("pacemaker-based", PROPERTIES),
        ("pacemaker-fenced", FENCING_DEVICE),
    ],
)
def test_every_option_of_a_daemon_is_known_with_its_type_and_default(daemon, vocabulary):
    metadata = described(daemon)
    assert metadata
    for name, theirs in metadata.items():
        ours = vocabulary.option(name)
        assert ours is not None, name
        assert ours.type in {theirs.type} | CLOSER.get(theirs.type, set()), name
        assert set(theirs.choices) <= set(ours.choices), name
        if name in IGNORED and theirs.default is None:
            continue
        if name in CHOSEN_WHEN_BUILT | DECIDED_LATER or name.endswith("_action"):
            continue
        if theirs.default is None or ours.default is None:
            assert theirs.default == ours.default, name
        else:
            assert typed_values.same(ours, ours.default, theirs.default), name
