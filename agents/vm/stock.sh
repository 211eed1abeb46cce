# -- The stock agent's part ----------------------------------------------------------------------
# It migrates, and does the work of parameters such as `snapshot`.

readonly stock=$OCF_ROOT/resource.d/heartbeat/VirtualDomain
readonly shutdown_order=/etc/systemd/system/resource-agents-deps.target.d/kvmha-libvirt.conf
export -n OCF_RESKEY_monitor_scripts # `check_guest` runs them

meta_data() {
    local text own='<parameter name="shutdown_timeout">
<longdesc lang="en">Seconds for the guest to shut down. It is then powered off, within the rest
of the timeout of the stop.</longdesc>
<shortdesc lang="en">Time to shut down</shortdesc><content type="integer"/></parameter>
<parameter name="reboot_timeout">
<longdesc lang="en">Seconds for which a guest that reboots, or writes much, may fail its
monitor_scripts.</longdesc>
<shortdesc lang="en">Time to reboot</shortdesc><content type="integer"/></parameter>
<parameter name="storage">
<longdesc lang="en">The storage that the VM needs, as names that ocf:kvmha:StorageWatch knows,
separated by spaces.</longdesc>
<shortdesc lang="en">Storage of the VM</shortdesc><content type="string"/></parameter>'
    text=$(run_stock meta-data) || fail "the stock agent gives no metadata"
    [[ $text =~ (.*)(\</parameters\>.*) ]] || fail "the stock agent's metadata has no parameters"
    printf '%s\n' "${BASH_REMATCH[1]}$own" "${BASH_REMATCH[2]}"
}

saves_config() { is_true "$OCF_RESKEY_save_config_on_stop" "$OCF_RESKEY_sync_config_on_stop"; }

# Succeeds if a parameter gives the stock agent work of its own at a start or a monitor.
needs_stock() {
    if [[ $uri != qemu:///system* || $OCF_RESKEY_snapshot$OCF_RESKEY_backingfile ]]; then return 0; fi
    if saves_config; then return 0; fi
    is_true "${OCF_RESKEY_autoset_utilization_cpu-1}" "$OCF_RESKEY_unset_utilization_cpu" \
        "${OCF_RESKEY_autoset_utilization_host_memory-1}" \
        "${OCF_RESKEY_autoset_utilization_hv_memory-1}" \
        "$OCF_RESKEY_unset_utilization_host_memory" "$OCF_RESKEY_unset_utilization_hv_memory" \
        "$OCF_RESKEY_start_resources" "$OCF_RESKEY_stateless"
}

# The stock agent reloads systemd twice for an order at shutdown. That is needed only without
# kvmha's own: while libvirt is in as_found.
has_shutdown_order() { [[ -e $shutdown_order || ! -d /run/systemd/system ]]; }

if has_shutdown_order; then
    readonly stock_starter=(sh -c "systemctl() { :; }; . '$stock'" "$stock")
else
    readonly stock_starter=("$stock")
fi

# That order holds only while this target is active, and a stop of libvirt may have ended it.
keep_shutdown_order() {
    if [[ -d /run/systemd/system ]]; then
        call systemctl start --no-block virt-guest-shutdown.target
    fi
}

# All that the stock agent reads from the XML to stop or monitor a VM is in this local file.
use_local_config() {
    local config=$markers.xml text="<name>$name</name>"$'\n<emulator>qemu-kvm</emulator>'
    if saves_config; then return; fi
    if [[ -s $config ]] || write_file "$config" "$text"; then export OCF_RESKEY_config=$config; fi
}
