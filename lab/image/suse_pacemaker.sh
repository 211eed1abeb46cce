#!/bin/bash
# STAND-IN for crm_mon and crm_simulate of SLES 15: runs the program of its own name plus `.debian`.
# SUSE builds Pacemaker with --enable-compat-2.0, so its XML has two colons after an agent's class
# (lib/pengine/native.c) and the roles Master and Slave (lib/pengine/common.c).
set -o pipefail
if [[ " $* " != *' --output-as'[=\ ]'xml '* ]]; then exec "$0.debian" "$@"; fi
"$0.debian" "$@" | sed -E '
    s/( resource_agent="ocf):/\1::/
    s/([ -]role=")Promoted"/\1Master"/g
    s/([ -]role=")Unpromoted"/\1Slave"/g'
