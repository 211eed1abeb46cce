"""Gives each test the lab of its piece, checks the promises after it, and renews a failed lab."""

from __future__ import annotations

import pytest

from lab import control
from lab.api import Lab
from tests.cluster.promises import Disruptions
from tests.cluster.watch import Watch
from tests.pieces import catalog
from tests.pieces.piece import Part, Piece
from tests.pieces.recorder import Recorder

PART = pytest.StashKey[Part]()  # of a test with a lab; of the session, that of the running test
_LABS = pytest.StashKey[dict[str, tuple[Piece, Part]]]()  # of the configuration; by node ID
_FAILED = pytest.StashKey[bool]()
_GIVEN_UP = pytest.StashKey[str]()  # of a file: why its other tests cannot run


def pytest_addoption(parser):
    names = [piece.name for piece in catalog.ALL]
    parser.addoption("--piece", choices=names, metavar="NAME", help="only its tests, in its labs")
    parser.addoption("--record", metavar="FILE", help="the piece's passes: run the other tests")
    parser.addoption("--again", action="store_true", help="also run the tests that have a pass")
    parser.addoption("--commit", help="the commit to record, where git cannot tell")


def pytest_configure(config):
    config.pluginmanager.register(Recorder(config, config.stash.setdefault(_LABS, {})))


def pytest_collection_modifyitems(config, items):
    chosen = config.getoption("piece")
    pieces = [piece for piece in catalog.ALL if chosen in (None, piece.name)]
    if chosen:
        items[:] = [item for item in items if pieces[0].takes(item.nodeid, catalog.ALL)]
        items.sort(key=lambda item: _place(item, pieces[0]))
    for item in items:
        if "watched" in item.fixturenames:
            own = [it for it in pieces if it.site and it.takes(item.nodeid, catalog.ALL)]
            if not own:
                _refuse(item, "is in no piece with a lab: add it in tests/pieces/catalog.py")
            if not item.get_closest_marker("lab"):
                _refuse(item, "uses a lab: add pytestmark = pytest.mark.lab to its file")
            _announced(item)
            item.stash[PART] = own[0].parts_with(item.nodeid, catalog.ALL)[0]
            config.stash[_LABS][item.nodeid] = own[0], item.stash[PART]


def _place(item, piece):
    return piece.parts.index(piece.parts_with(item.nodeid, catalog.ALL)[0])


def _refuse(item, reason):
    raise pytest.UsageError(f"{item.nodeid} {reason}")


def _announced(item):
    mark = item.get_closest_marker("disrupts", pytest.mark.disrupts.mark)
    try:
        return Disruptions(*mark.args, **mark.kwargs)
    except TypeError:
        return _refuse(item, "has a wrong mark: disrupts takes hosts, vms, reverts and twice")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    if reason := item.parent.stash.get(_GIVEN_UP, ""):
        pytest.skip(reason)
    if PART in item.stash:
        item.session.stash[PART] = item.stash[PART]


@pytest.fixture(scope="session")
def watched(request):
    """Yield the cluster of the running part, and its watch."""
    site = request.session.stash[PART].site
    with site.opened("tests") as story, Watch(story.lab).running() as watch:
        if site.installed:
            # Imported late: it needs tests/conftest.py, which pytest loads after this plugin.
            from tests.pieces import installations  # noqa: PLC0415

            installations.use(story.lab, site.installed)
        yield story, watch


@pytest.fixture(scope="session")
def story(watched):
    return watched[0]


@pytest.fixture(autouse=True)
def promises(request):
    """Fail a lab test that broke a promise; see ``Disruptions`` for what it may announce."""
    if PART not in request.node.stash:
        yield
        return
    story, watch = request.getfixturevalue("watched")
    yield
    if request.session.exitstatus == pytest.ExitCode.INTERRUPTED:
        return
    has_failed = _FAILED in request.node.stash  # then a guest may hang for ever
    incidents = watch.take(wait=not has_failed)
    if broken := list(incidents.beyond(_announced(request.node))):
        if not has_failed and story.lab.is_up():
            print(f"evidence: {story.lab.evidence()}")
        pytest.fail(f"broken promises: {'; '.join(broken)}", pytrace=False)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    """Keep the journals of the lab in which a test has failed: they end with the lab."""
    report = yield
    if report.skipped and PART in item.stash and item.config.getoption("piece"):
        item.session.testsfailed += 1  # the table must not claim more than has run
    if report.failed and item.get_closest_marker("lab"):
        item.stash[_FAILED] = True
        if report.when == "setup" or item.get_closest_marker("sequence"):
            item.parent.stash[_GIVEN_UP] = f"not run, because {item.name} has failed"
        if report.when != "teardown":
            for lab in filter(Lab.is_up, map(Lab, control.names())):
                report.sections.append(("evidence", str(lab.evidence())))
    return report


@pytest.hookimpl(wrapper=True, trylast=True)
def pytest_runtest_teardown(item, nextitem):
    """End the lab after a failure, and before another part; the next test builds a new one."""
    stays = False
    try:
        yield
        is_same = nextitem and nextitem.stash.get(PART, None) == item.stash.get(PART, None)
        stays = is_same and _FAILED not in item.stash
    finally:
        if PART in item.stash and not stays:
            # pytest has no public way to end all fixtures, such as those that prepared the lab.
            item.session._setupstate.teardown_exact(None)
