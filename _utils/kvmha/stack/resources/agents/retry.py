"""``ocf:kvmha:Retry``: lifts the bans that failures leave, so that Pacemaker tries again.

See docs/adr/0066-no-failure-is-final.md.
"""

from __future__ import annotations

from kvmha.stack.agents.scripts import script

AGENT = "ocf:kvmha:Retry"

SCRIPT = script("Retry")
# XPath of the resources that the agent retries.
RETRIED = " ".join(SCRIPT.split('RETRIED="')[1].partition('"')[0].split())
