"""dlm_stonith finds Pacemaker's library, whatever Pacemaker it was built with."""

from __future__ import annotations

import pytest

from kvmha.stack.storage import dlm

FOLDER = "usr/lib/x86_64-linux-gnu"


@pytest.fixture
def host(tmp_path):
    """Return a function that makes a host: the library its dlm_stonith names, and those it has."""

    def make(named: str, *there: str):
        (tmp_path / "usr/sbin").mkdir(parents=True)
        (tmp_path / FOLDER).mkdir(parents=True)
        if named:
            (tmp_path / dlm.PROGRAM).write_bytes(b"\x7fELF\0" + named.encode() + b"\0stonith_api\0")
        for name in there:
            (tmp_path / FOLDER / name).touch()
        return tmp_path

    return make


def test_library_of_pacemaker_3_gets_the_name_that_dlm_of_debian_13_asks_for(host):
    root = host("libstonithd.so.26", "libstonithd.so.56", "libstonithd.so.56.0.0")
    todo = dlm.plan(root)
    assert [change.text() for change in todo.changes] == [
        f"+ link:/{FOLDER}/libstonithd.so.26 = libstonithd.so.56"
    ]
    dlm.apply(todo, root)
    link = root / FOLDER / "libstonithd.so.26"
    assert link.resolve() == root / FOLDER / "libstonithd.so.56"
    assert not dlm.plan(root)


@pytest.mark.parametrize(
    ("named", "there"),
    [
        ("", ("libstonithd.so.56",)),
        ("libstonithd.so.26", ("libstonithd.so.26",)),
        ("libstonithd.so.56", ("libstonithd.so.56",)),
        ("libstonithd.so.26", ("libstonithd.so.57",)),
    ],
    ids=["no DLM", "Debian 12", "mended package", "unknown Pacemaker"],
)
def test_other_hosts_are_left_alone(host, named, there):
    assert not dlm.plan(host(named, *there))
