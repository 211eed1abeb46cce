"""Each ``format*.py`` is reached by a target of ``tests/fuzz/targets.py``, or parses nothing."""

from __future__ import annotations

import sys

from tests.conftest import ROOT
from tests.fuzz.campaign import attempt
from tests.fuzz.targets import TARGETS

LIBRARY = ROOT / "_utils/kvmha"
WITHOUT_PARSER = {
    "observing/views/format_prometheus.py",  # only writes
    "stack/notifications/format_message.py",  # only writes
    "stack/vm_backup/format_records.py",  # the classes of a JSON record
    "stack/vms/files/format_catalogue.py",  # the classes of a JSON record
    "stack/disks/format_written.py",  # the class of a JSON record
}


def test_each_parser_has_a_target():
    reached = set()
    for target in TARGETS.values():
        for data in target.samples()[: 1 if target.name == "pillar" else 8]:
            sys.setprofile(lambda frame, _event, _argument: reached.add(frame.f_code.co_filename))
            try:
                attempt(target, data)
            finally:
                sys.setprofile(None)
    missed = (path for path in LIBRARY.rglob("format*.py") if str(path) not in reached)
    assert not {str(path.relative_to(LIBRARY)) for path in missed} - WITHOUT_PARSER
