"""``ocf:kvmha:lvmlockd``: the distribution's agent, whose stop first releases all volumes."""

from __future__ import annotations

AGENT = "ocf:kvmha:lvmlockd"
STOCK = "ocf:heartbeat:lvmlockd"

SCRIPT = r"""#!/bin/bash
# Runs lvmlockd with ocf:heartbeat:lvmlockd, whose stop fails while a volume is locked here: the
# host would be fenced. A restore or a deployment activates volumes that have no resource yet, and
# leaves them active if it is killed. So the stop ends their users and deactivates them.
# Installed by kvmha, which overwrites changes.
export LC_ALL=C OCF_ROOT=${OCF_ROOT:-/usr/lib/ocf}
readonly NOT_RUNNING=7

# Unlike fuser, this does not touch the open files, so it does not hang at one on a dead NAS.
end_users() {
    find /proc/[0-9]*/fd -lname "$(readlink -f -- "$1")" 2> /dev/null | cut -d/ -f3 | sort -u |
        xargs --no-run-if-empty kill -KILL
}

# lvs reads the disks, which may be gone; lvmlockctl does not.
release_volumes() {
    local path
    while [[ $(timeout 10 lvmlockctl --info 2> /dev/null) =~ LK\ LV\ (ex|sh) ]]; do
        ((SECONDS < ${OCF_RESKEY_CRM_meta_timeout:-90000} * 2 / 3000)) || return
        for path in $(lvs --noheadings -o lv_path -S 'vg_lock_type=dlm && lv_active_locally=1'); do
            echo "deactivating $path, which has no started resource" >&2
            end_users "$path"
            lvchange --activate n "$path"
        done
        sleep 0.5
    done
}

case $1:$OCF_RESOURCE_INSTANCE in
    # This resource only shows that the agent is installed; the daemon belongs to another.
    monitor:kvmha-switch-check-*) exit $NOT_RUNNING ;;
    stop:kvmha-switch-check-*) exit 0 ;;
    stop:*) release_volumes ;;
esac
exec "$OCF_ROOT/resource.d/heartbeat/lvmlockd" "$@"
"""
