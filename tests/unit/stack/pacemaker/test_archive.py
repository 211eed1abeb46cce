"""Who changed a value of the CIB, as Pacemaker's archive tells."""

import pytest

from kvmha.stack.pacemaker import archive

VERSION = """<cib epoch="{epoch}" update-user="root" update-client="{client}" update-origin="a">
<configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="limit" name="batch-limit" value="{epoch}"/>
</cluster_property_set></crm_config></configuration></cib>"""


@pytest.mark.parametrize(
    ("client", "author"), [("cibadmin", "root with cibadmin on a"), ("root", "root on a")]
)
def test_the_user_is_not_named_as_the_program(client, author, tmp_path):
    (tmp_path / "cib.last").write_text("1")
    for epoch, name in enumerate(("cib-0.raw", "cib.xml")):
        (tmp_path / name).write_text(VERSION.format(epoch=epoch, client=client))
    ((_, told),) = archive.authors(["cib:property/batch-limit"], tmp_path).values()
    assert told == author
