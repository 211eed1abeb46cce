"""Pacemaker's own options: what is right, what is wrong, what is not one of its business."""

from __future__ import annotations

from kvmha.core import typed_values
from kvmha.core.values import canonical_name
from kvmha.stack.pacemaker.options import FENCING_DEVICE, META_ATTRIBUTES, PROPERTIES, UNKNOWN
from tests.support.check_all import check_all

ALL = [PROPERTIES, META_ATTRIBUTES, FENCING_DEVICE]
OPTIONS = {
    f"{vocabulary.kind} {name}": (name, option)
    for vocabulary in ALL
    for name, option in vocabulary.options.items()
}


@check_all(("name", "option"), OPTIONS)
def test_every_default_is_a_value_of_its_option(name, option):
    assert option.default is None or typed_values.fits(option, option.default)
    assert (option.type == "enumeration") == bool(option.choices)
    assert canonical_name(name) == name


# What clusters of several ages and tools have in their bootstrap set.
REAL = {
    "have-watchdog": "true",
    "dc-version": "2.1.5+20221208.a3f44794f-150500.6.5.8",
    "cluster-infrastructure": "corosync",
    "cluster-name": "hacluster",
    "stonith-enabled": "TRUE",
    "stonith-action": "poweroff",
    "stonith-timeout": "71",
    "stonith-watchdog-timeout": "-1",
    "no-quorum-policy": "suicide",
    "placement-strategy": "balanced",
    "last-lrm-refresh": "1700000000",
    "expected-quorum-votes": "2",
    "default-resource-stickiness": "INFINITY",
    "default-action-timeout": "240",
    "is-managed-default": "true",
    "crmd-transition-delay": "2s",
    "load-threshold": "80%",
    "node-health-red": "-INFINITY",
    "cluster-recheck-interval": "PT5M",
    "fencing-enabled": "true",
    "fencing-watchdog-timeout": "10",
}


def test_a_real_cluster_has_no_problems():
    assert PROPERTIES.problems(REAL, "cib.properties") == []


@check_all(
    ("vocabulary", "name", "value", "text"),
    [
        (PROPERTIES, "stonith-enable", "true", f"did you mean 'stonith-enabled'?) [{UNKNOWN}]"),
        (PROPERTIES, "fencing-enable", "true", "did you mean 'fencing-enabled'?"),
        (PROPERTIES, "hana_x_glob_vers", "1", f"is not a Pacemaker cluster property [{UNKNOWN}]"),
        (PROPERTIES, "no-quorum-policy", "freez", "did you mean 'freeze'?) [NOT_A_CHOICE]"),
        (PROPERTIES, "fencing-enabled", "maybe", "is not a valid boolean"),
        (PROPERTIES, "stonith-timeout", "-1", "is not a valid duration (hint: for example 60s)"),
        (PROPERTIES, "load-threshold", "80", "is not a valid percentage"),
        (META_ATTRIBUTES, "target-role", "Running", "is not one of Stopped, Started"),
        (META_ATTRIBUTES, "target_role", "Started", "did you mean 'target-role'?"),
        (META_ATTRIBUTES, "remote-port", "70000", "is not a valid port number"),
        (META_ATTRIBUTES, "master-max", "one", "is not a valid integer"),
        (FENCING_DEVICE, "pcmk_delay", "5s", f"[{UNKNOWN}]"),
    ],
)
def test_a_mistake_is_told(vocabulary, name, value, text):
    (problem,) = vocabulary.problems({name: value}, "here")
    assert problem.place == f"here.{name}"
    assert text in str(problem)


@check_all(
    ("vocabulary", "name", "value"),
    [
        (META_ATTRIBUTES, "department", "sales"),
        (META_ATTRIBUTES, "target-role", "master"),
        (META_ATTRIBUTES, "resource-stickiness", "+INFINITY"),
        (FENCING_DEVICE, "pcmk_list-status_timeout", "30"),
    ],
)
def test_what_is_right_or_of_others_is_left_alone(vocabulary, name, value):
    assert vocabulary.problems({name: value}, "here") == []


def test_renamed_options_are_one():
    assert canonical_name("fencing-timeout") == canonical_name("stonith-timeout")
    assert PROPERTIES.option("fencing-enabled") is PROPERTIES.option("stonith-enabled")
    assert canonical_name("no-quorum-policy") == "no-quorum-policy"
