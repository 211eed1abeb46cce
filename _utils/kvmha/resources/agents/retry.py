"""``ocf:kvmha:Retry``: lifts the bans that failures leave, so that Pacemaker tries again.

See docs/adr/0066-no-failure-is-final.md.
"""

from __future__ import annotations

from kvmha.agents.scripts import script

AGENT = "ocf:kvmha:Retry"

_HELPERS = ("fs-", "lv-", "vg-", "fencing-", "up-", "vip-")
_IS_OURS = " or ".join(
    [
        "@provider='kvmha'",
        *(f"@id='{name}'" for name in ("dlm", "lvmlockd", "clvmd")),
        *(f"starts-with(@id, '{prefix}')" for prefix in ("vm-", *_HELPERS)),
    ]
)
# XPath of kvmha's resources, except those for which somebody has chosen how long a failure lasts.
RETRIED = (
    f"/cib/configuration/resources//primitive[{_IS_OURS}]"
    "[not((ancestor-or-self::* | /cib/configuration/rsc_defaults)"
    "/meta_attributes/nvpair[@name='failure-timeout'])]"
    "[not(operations/op[@on-fail='stop' or @on-fail='standby'])]"
)

SCRIPT = script("Retry")
