"""Rebuilds the input of the pillar hash that release 6571236 stored with a failover test.

A failover proof is the record of a passed test. That release identified the tested cluster by a
hash of its pillar, including all defaults. So the hash matches only if it is computed from the keys
that the release had.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

# The keys of each section in that release. This list never changes.
_KEYS = {
    "cluster": "name",
    "nodes": "name id links minion capacity",
    "nodes.capacity": "memory cpus",
    "corosync": """
        transport token consensus crypto_cipher crypto_hash totem interfaces nodelist quorum logging
        system resources nozzle uidgid services more
    """,
    "corosync.totem": """
        version cluster_name cluster_uuid config_version nodeid clear_node_high_bit ip_version
        link_mode netmtu block_unlisted_ips secauth crypto_model crypto_type crypto_compat keyfile
        token_warning token_coefficient token_retransmit token_retransmits_before_loss_const hold
        join send_join merge downcheck fail_recv_const seqno_unchanged_const
        heartbeat_failures_allowed max_network_delay window_size max_messages miss_count_const
        cancel_token_hold_on_retransmit knet_pmtud_interval knet_mtu knet_compression_model
        knet_compression_threshold knet_compression_level rrp_mode rrp_problem_count_timeout
        rrp_problem_count_threshold rrp_problem_count_mcast_threshold rrp_token_expired_timeout
        rrp_autorecovery_check_timeout threads vsftype more
    """,
    "corosync.interfaces": """
        linknumber ringnumber knet_link_priority knet_ping_interval knet_ping_timeout
        knet_ping_precision knet_pong_count knet_transport bindnetaddr broadcast mcastaddr mcastport
        ttl members more
    """,
    "corosync.interfaces.members": "memberaddr more",
    "corosync.nodelist": """
        name nodeid ring0_addr ring1_addr ring2_addr ring3_addr ring4_addr ring5_addr ring6_addr
        ring7_addr quorum_votes more
    """,
    "corosync.quorum": """
        provider expected_votes votes two_node wait_for_all last_man_standing
        last_man_standing_window auto_tie_breaker auto_tie_breaker_node allow_downscale
        expected_votes_tracking leaving_timeout cancel_wait_for_all device more
    """,
    "corosync.quorum.device": """
        model votes timeout sync_timeout master_wins net disk heuristics more
    """,
    "corosync.quorum.device.net": """
        host port algorithm tie_breaker tls connect_timeout force_ip_version
        keep_active_partition_tie_breaker more
    """,
    "corosync.quorum.device.heuristics": "mode interval timeout sync_timeout exec more",
    "corosync.logging": """
        to_stderr to_logfile to_syslog logfile logfile_priority syslog_facility syslog_priority
        debug timestamp fileline function_name blackbox logger_subsys logging_daemon logger more
    """,
    "corosync.logging.logger_subsys": """
        to_stderr to_logfile to_syslog logfile logfile_priority syslog_facility syslog_priority
        debug subsys more
    """,
    "corosync.logging.logging_daemon": """
        to_stderr to_logfile to_syslog logfile logfile_priority syslog_facility syslog_priority
        debug name subsys more
    """,
    "corosync.logging.logger": "ident more",
    "corosync.system": """
        qb_ipc_type sched_rr priority move_to_root_cgroup allow_knet_handle_fallback state_dir more
    """,
    "corosync.resources": "watchdog_device watchdog_timeout system more",
    "corosync.resources.system": "load_15min memory_used more",
    "corosync.resources.system.load_15min": "max poll_period recovery more",
    "corosync.resources.system.memory_used": "max poll_period recovery more",
    "corosync.nozzle": "name ipaddr ipprefix macaddr more",
    "corosync.uidgid": "uid gid more",
    "corosync.services": "name ver use_mgmtd use_logd clustername more",
    "fencing": "sbd devices levels priority_delay",
    "fencing.sbd": "devices watchdog_timeout watchdog_device watchdog_module delay_max",
    "fencing.devices": "name agent params secrets nodes ports delay delay_max",
    "fencing.levels": "nodes level devices",
    "storage": "filesystems iscsi multipath volume_groups lvm ocfs2",
    "storage.filesystems": "name type device mount options max_nodes",
    "storage.iscsi": "initiator_prefix targets",
    "storage.iscsi.targets": """
        iqn portals user secret mutual_user mutual_secret startup replacement_timeout noop_interval
        noop_timeout
    """,
    "storage.multipath": "defaults blacklist aliases",
    "storage.multipath.blacklist": "devnodes wwids",
    "storage.multipath.aliases": "name wwid options",
    "storage.volume_groups": "name devices access volumes",
    "storage.volume_groups.volumes": "name size access state",
    "storage.lvm": "backend filter",
    "storage.ocfs2": "stack port heartbeat_threshold idle_timeout keepalive_delay reconnect_delay",
}


def hashed_sections(sections: Mapping[str, Any], configured: Mapping[str, Any]) -> list[Any]:
    """Return the pillar's ``sections`` in the form in which release 6571236 hashed them.

    ``sections`` includes all defaults, and ``configured`` has the same sections without them. A key
    that was introduced after that release is dropped, unless the user has set it. It then changes
    the hash, so that a failover test recorded by that release no longer counts.
    """
    old = {name: _old_keys(value, configured[name], name) for name, value in sections.items()}
    if old["corosync"]["transport"] == "auto":
        old["corosync"]["transport"] = "knet"
    return list(old.values())


def _old_keys(value: Any, configured: Any, section: str) -> Any:
    if section not in _KEYS or not value:
        return value
    if isinstance(value, (list, tuple)):
        return [_old_keys(item, configured[index], section) for index, item in enumerate(value)]
    return {
        key: _old_keys(item, configured.get(key, {}), f"{section}.{key}")
        for key, item in value.items()
        if key in configured or key in _KEYS[section].split()
    }
