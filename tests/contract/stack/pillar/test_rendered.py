"""Salt's error about a pillar that it cannot render."""

from __future__ import annotations

import pytest

from kvmha.stack.pillar.rendered import unread


@pytest.mark.parametrize("name", ["kvmha_secrets.sls", "kvmha_secrets/init.sls"])
def test_the_file_that_salt_cannot_read_is_named_wherever_salt_says_so(tmp_path, name):
    path = tmp_path / name
    path.parent.mkdir(exist_ok=True)
    path.write_text("a: 1\nb: ]")
    roots = {"base": [str(tmp_path / "other"), str(tmp_path)]}
    message = "Rendering SLS 'kvmha_secrets' failed"
    for end in (". Please see master log for details.", ", render error:\npassword: hunter2"):
        assert unread(f"ha-host1: {message}{end}", roots) == (
            f"ha-host1: Salt cannot read {path}:2:4 (hint: salt-run kvmha.validate_pillar {path})"
        )
    assert unread("ha-host1: is away", roots) == "ha-host1: is away"
