<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="71s"/>
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="freeze"/>
        <nvpair id="cib-bootstrap-options-cluster-recheck-interval" name="cluster-recheck-interval" value="2min"/>
        <nvpair id="cib-bootstrap-options-placement-strategy" name="placement-strategy" value="balanced"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node uname="ha-host1" id="1">
        <utilization id="nodes-1-utilization">
          <nvpair id="nodes-1-utilization-memory" name="memory" value="57344"/>
          <nvpair id="nodes-1-utilization-cpu" name="cpu" value="32"/>
        </utilization>
      </node>
      <node uname="ha-host2" id="2">
        <utilization id="nodes-2-utilization">
          <nvpair id="nodes-2-utilization-memory" name="memory" value="57344"/>
          <nvpair id="nodes-2-utilization-cpu" name="cpu" value="32"/>
        </utilization>
      </node>
      <node uname="ha-host3" id="3">
        <utilization id="nodes-3-utilization">
          <nvpair id="nodes-3-utilization-memory" name="memory" value="24576"/>
          <nvpair id="nodes-3-utilization-cpu" name="cpu" value="16"/>
        </utilization>
      </node>
    </nodes>
    <resources>
      <primitive id="fencing-sbd" class="stonith" type="external/sbd">
        <instance_attributes id="fencing-sbd-instance_attributes">
          <nvpair id="fencing-sbd-instance_attributes-pcmk_monitor_action" name="pcmk_monitor_action" value="list"/>
          <nvpair id="fencing-sbd-instance_attributes-pcmk_host_check" name="pcmk_host_check" value="dynamic-list"/>
        </instance_attributes>
        <meta_attributes id="fencing-sbd-meta_attributes">
          <nvpair id="fencing-sbd-meta_attributes-migration-threshold" name="migration-threshold" value="1"/>
          <nvpair id="fencing-sbd-meta_attributes-failure-timeout" name="failure-timeout" value="60s"/>
        </meta_attributes>
        <operations>
          <op id="fencing-sbd-start-0s" name="start" interval="0s" timeout="60s"/>
          <op id="fencing-sbd-monitor-120s" name="monitor" interval="120s" timeout="60s"/>
          <op id="fencing-sbd-op-stop" name="stop" interval="0s" timeout="120s"/>
        </operations>
      </primitive>
      <clone id="dlm-clone">
        <meta_attributes id="dlm-clone-meta_attributes">
          <nvpair id="dlm-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="dlm" class="ocf" provider="kvmha" type="controld">
          <operations>
            <op id="dlm-start-0s" name="start" interval="0s" timeout="90s"/>
            <op id="dlm-stop-0s" name="stop" interval="0s" timeout="100s"/>
            <op id="dlm-monitor-10s" name="monitor" interval="10s" timeout="60s"/>
          </operations>
        </primitive>
      </clone>
      <clone id="fs-vmstore-clone">
        <meta_attributes id="fs-vmstore-clone-meta_attributes">
          <nvpair id="fs-vmstore-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="fs-vmstore" class="ocf" provider="kvmha" type="Filesystem">
          <instance_attributes id="fs-vmstore-instance_attributes">
            <nvpair id="fs-vmstore-instance_attributes-device" name="device" value="/dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff664"/>
            <nvpair id="fs-vmstore-instance_attributes-directory" name="directory" value="/srv/vmstore"/>
            <nvpair id="fs-vmstore-instance_attributes-fstype" name="fstype" value="ocfs2"/>
            <nvpair id="fs-vmstore-instance_attributes-options" name="options" value="noatime"/>
          </instance_attributes>
          <operations>
            <op id="fs-vmstore-start-0s" name="start" interval="0s" timeout="180s"/>
            <op id="fs-vmstore-stop-0s" name="stop" interval="0s" timeout="180s" on-fail="fence"/>
            <op id="fs-vmstore-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
          </operations>
        </primitive>
      </clone>
      <primitive id="vm-erp" class="ocf" provider="kvmha" type="VirtualDomain">
        <instance_attributes id="vm-erp-instance_attributes">
          <nvpair id="vm-erp-instance_attributes-config" name="config" value="/srv/vmstore/erp/erp.xml"/>
          <nvpair id="vm-erp-instance_attributes-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="vm-erp-instance_attributes-autoset_utilization_cpu" name="autoset_utilization_cpu" value="false"/>
          <nvpair id="vm-erp-instance_attributes-autoset_utilization_host_memory" name="autoset_utilization_host_memory" value="false"/>
          <nvpair id="vm-erp-instance_attributes-autoset_utilization_hv_memory" name="autoset_utilization_hv_memory" value="false"/>
          <nvpair id="vm-erp-instance_attributes-storage" name="storage" value="fs-vmstore"/>
          <nvpair id="vm-erp-instance_attributes-shutdown_timeout" name="shutdown_timeout" value="180"/>
        </instance_attributes>
        <meta_attributes id="vm-erp-meta_attributes">
          <nvpair id="vm-erp-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
          <nvpair id="vm-erp-meta_attributes-priority" name="priority" value="100"/>
        </meta_attributes>
        <utilization id="vm-erp-utilization">
          <nvpair id="vm-erp-utilization-memory" name="memory" value="32768"/>
          <nvpair id="vm-erp-utilization-cpu" name="cpu" value="8"/>
        </utilization>
        <operations>
          <op id="vm-erp-start-0s" name="start" interval="0s" timeout="120s"/>
          <op id="vm-erp-stop-0s" name="stop" interval="0s" timeout="240s" on-fail="fence"/>
          <op id="vm-erp-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
        </operations>
      </primitive>
      <primitive id="vm-erp-cache" class="ocf" provider="kvmha" type="VirtualDomain">
        <instance_attributes id="vm-erp-cache-instance_attributes">
          <nvpair id="vm-erp-cache-instance_attributes-config" name="config" value="/srv/vmstore/erp-cache/erp-cache.xml"/>
          <nvpair id="vm-erp-cache-instance_attributes-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="vm-erp-cache-instance_attributes-autoset_utilization_cpu" name="autoset_utilization_cpu" value="false"/>
          <nvpair id="vm-erp-cache-instance_attributes-autoset_utilization_host_memory" name="autoset_utilization_host_memory" value="false"/>
          <nvpair id="vm-erp-cache-instance_attributes-autoset_utilization_hv_memory" name="autoset_utilization_hv_memory" value="false"/>
          <nvpair id="vm-erp-cache-instance_attributes-storage" name="storage" value="fs-vmstore"/>
          <nvpair id="vm-erp-cache-instance_attributes-shutdown_timeout" name="shutdown_timeout" value="180"/>
        </instance_attributes>
        <meta_attributes id="vm-erp-cache-meta_attributes">
          <nvpair id="vm-erp-cache-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
          <nvpair id="vm-erp-cache-meta_attributes-priority" name="priority" value="100"/>
        </meta_attributes>
        <utilization id="vm-erp-cache-utilization">
          <nvpair id="vm-erp-cache-utilization-memory" name="memory" value="8192"/>
          <nvpair id="vm-erp-cache-utilization-cpu" name="cpu" value="2"/>
        </utilization>
        <operations>
          <op id="vm-erp-cache-start-0s" name="start" interval="0s" timeout="120s"/>
          <op id="vm-erp-cache-stop-0s" name="stop" interval="0s" timeout="240s" on-fail="fence"/>
          <op id="vm-erp-cache-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
        </operations>
      </primitive>
      <primitive id="vm-dns1" class="ocf" provider="kvmha" type="VirtualDomain">
        <instance_attributes id="vm-dns1-instance_attributes">
          <nvpair id="vm-dns1-instance_attributes-config" name="config" value="/srv/vmstore/dns1/dns1.xml"/>
          <nvpair id="vm-dns1-instance_attributes-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="vm-dns1-instance_attributes-autoset_utilization_cpu" name="autoset_utilization_cpu" value="false"/>
          <nvpair id="vm-dns1-instance_attributes-autoset_utilization_host_memory" name="autoset_utilization_host_memory" value="false"/>
          <nvpair id="vm-dns1-instance_attributes-autoset_utilization_hv_memory" name="autoset_utilization_hv_memory" value="false"/>
          <nvpair id="vm-dns1-instance_attributes-storage" name="storage" value="fs-vmstore"/>
          <nvpair id="vm-dns1-instance_attributes-shutdown_timeout" name="shutdown_timeout" value="180"/>
        </instance_attributes>
        <meta_attributes id="vm-dns1-meta_attributes">
          <nvpair id="vm-dns1-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
          <nvpair id="vm-dns1-meta_attributes-priority" name="priority" value="50"/>
        </meta_attributes>
        <utilization id="vm-dns1-utilization">
          <nvpair id="vm-dns1-utilization-memory" name="memory" value="1024"/>
          <nvpair id="vm-dns1-utilization-cpu" name="cpu" value="1"/>
        </utilization>
        <operations>
          <op id="vm-dns1-start-0s" name="start" interval="0s" timeout="120s"/>
          <op id="vm-dns1-stop-0s" name="stop" interval="0s" timeout="240s" on-fail="fence"/>
          <op id="vm-dns1-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
        </operations>
      </primitive>
      <primitive id="vm-dns2" class="ocf" provider="kvmha" type="VirtualDomain">
        <instance_attributes id="vm-dns2-instance_attributes">
          <nvpair id="vm-dns2-instance_attributes-config" name="config" value="/srv/vmstore/dns2/dns2.xml"/>
          <nvpair id="vm-dns2-instance_attributes-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="vm-dns2-instance_attributes-autoset_utilization_cpu" name="autoset_utilization_cpu" value="false"/>
          <nvpair id="vm-dns2-instance_attributes-autoset_utilization_host_memory" name="autoset_utilization_host_memory" value="false"/>
          <nvpair id="vm-dns2-instance_attributes-autoset_utilization_hv_memory" name="autoset_utilization_hv_memory" value="false"/>
          <nvpair id="vm-dns2-instance_attributes-storage" name="storage" value="fs-vmstore"/>
          <nvpair id="vm-dns2-instance_attributes-shutdown_timeout" name="shutdown_timeout" value="180"/>
        </instance_attributes>
        <meta_attributes id="vm-dns2-meta_attributes">
          <nvpair id="vm-dns2-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
          <nvpair id="vm-dns2-meta_attributes-priority" name="priority" value="50"/>
        </meta_attributes>
        <utilization id="vm-dns2-utilization">
          <nvpair id="vm-dns2-utilization-memory" name="memory" value="1024"/>
          <nvpair id="vm-dns2-utilization-cpu" name="cpu" value="1"/>
        </utilization>
        <operations>
          <op id="vm-dns2-start-0s" name="start" interval="0s" timeout="120s"/>
          <op id="vm-dns2-stop-0s" name="stop" interval="0s" timeout="240s" on-fail="fence"/>
          <op id="vm-dns2-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
        </operations>
      </primitive>
      <primitive id="vm-build" class="ocf" provider="kvmha" type="VirtualDomain">
        <instance_attributes id="vm-build-instance_attributes">
          <nvpair id="vm-build-instance_attributes-config" name="config" value="/srv/vmstore/build/build.xml"/>
          <nvpair id="vm-build-instance_attributes-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="vm-build-instance_attributes-autoset_utilization_cpu" name="autoset_utilization_cpu" value="false"/>
          <nvpair id="vm-build-instance_attributes-autoset_utilization_host_memory" name="autoset_utilization_host_memory" value="false"/>
          <nvpair id="vm-build-instance_attributes-autoset_utilization_hv_memory" name="autoset_utilization_hv_memory" value="false"/>
          <nvpair id="vm-build-instance_attributes-storage" name="storage" value="fs-vmstore"/>
          <nvpair id="vm-build-instance_attributes-shutdown_timeout" name="shutdown_timeout" value="180"/>
        </instance_attributes>
        <meta_attributes id="vm-build-meta_attributes">
          <nvpair id="vm-build-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
          <nvpair id="vm-build-meta_attributes-priority" name="priority" value="1"/>
        </meta_attributes>
        <utilization id="vm-build-utilization">
          <nvpair id="vm-build-utilization-memory" name="memory" value="16384"/>
          <nvpair id="vm-build-utilization-cpu" name="cpu" value="8"/>
        </utilization>
        <operations>
          <op id="vm-build-start-0s" name="start" interval="0s" timeout="120s"/>
          <op id="vm-build-stop-0s" name="stop" interval="0s" timeout="240s" on-fail="fence"/>
          <op id="vm-build-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
        </operations>
      </primitive>
      <clone id="storage-watch-clone">
        <meta_attributes id="storage-watch-clone-meta_attributes">
          <nvpair id="storage-watch-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="storage-watch" class="ocf" provider="kvmha" type="StorageWatch">
          <instance_attributes id="storage-watch-instance_attributes">
            <nvpair id="storage-watch-instance_attributes-disks" name="disks" value="fs-vmstore=/dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff664"/>
            <nvpair id="storage-watch-instance_attributes-holds" name="holds" value="fs-vmstore=/srv/vmstore"/>
            <nvpair id="storage-watch-instance_attributes-timeout" name="timeout" value="30"/>
          </instance_attributes>
          <operations>
            <op id="storage-watch-start-0s" name="start" interval="0s" timeout="60s"/>
            <op id="storage-watch-stop-0s" name="stop" interval="0s" timeout="60s"/>
            <op id="storage-watch-monitor-5s" name="monitor" interval="5s" timeout="60s"/>
          </operations>
        </primitive>
      </clone>
      <clone id="kvmha-retry-clone">
        <meta_attributes id="kvmha-retry-clone-meta_attributes">
          <nvpair id="kvmha-retry-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="kvmha-retry" class="ocf" provider="kvmha" type="Retry">
          <meta_attributes id="kvmha-retry-meta_attributes">
            <nvpair id="kvmha-retry-meta_attributes-failure-timeout" name="failure-timeout" value="120s"/>
          </meta_attributes>
          <operations>
            <op id="kvmha-retry-start-0s" name="start" interval="0s" timeout="60s"/>
            <op id="kvmha-retry-stop-0s" name="stop" interval="0s" timeout="60s"/>
            <op id="kvmha-retry-monitor-15s" name="monitor" interval="15s" timeout="60s"/>
          </operations>
        </primitive>
      </clone>
    </resources>
    <constraints>
      <rsc_order id="order-locking-fs-vmstore-clone" first="dlm-clone" then="fs-vmstore-clone"/>
      <rsc_colocation id="colocation-locking-fs-vmstore-clone" rsc="fs-vmstore-clone" with-rsc="dlm-clone" score="INFINITY"/>
      <rsc_order id="order-storage-vm-erp" first="fs-vmstore-clone" then="vm-erp"/>
      <rsc_colocation id="colocation-storage-vm-erp" rsc="vm-erp" with-rsc="fs-vmstore-clone" score="INFINITY"/>
      <rsc_location id="location-vm-erp-prefer-ha-host1" rsc="vm-erp" node="ha-host1" score="100"/>
      <rsc_location id="location-vm-erp-avoid-ha-host3" rsc="vm-erp" node="ha-host3" score="-INFINITY"/>
      <rsc_order id="order-storage-vm-erp-cache" first="fs-vmstore-clone" then="vm-erp-cache"/>
      <rsc_colocation id="colocation-storage-vm-erp-cache" rsc="vm-erp-cache" with-rsc="fs-vmstore-clone" score="INFINITY"/>
      <rsc_order id="order-storage-vm-dns1" first="fs-vmstore-clone" then="vm-dns1"/>
      <rsc_colocation id="colocation-storage-vm-dns1" rsc="vm-dns1" with-rsc="fs-vmstore-clone" score="INFINITY"/>
      <rsc_order id="order-storage-vm-dns2" first="fs-vmstore-clone" then="vm-dns2"/>
      <rsc_colocation id="colocation-storage-vm-dns2" rsc="vm-dns2" with-rsc="fs-vmstore-clone" score="INFINITY"/>
      <rsc_order id="order-storage-vm-build" first="fs-vmstore-clone" then="vm-build"/>
      <rsc_colocation id="colocation-storage-vm-build" rsc="vm-build" with-rsc="fs-vmstore-clone" score="INFINITY"/>
      <rsc_colocation id="colocation-together-vm-erp-cache-vm-erp" rsc="vm-erp-cache" with-rsc="vm-erp" score="1000"/>
      <rsc_colocation id="colocation-apart-vm-dns2-vm-dns1" rsc="vm-dns2" with-rsc="vm-dns1" score="-INFINITY"/>
      <rsc_colocation id="colocation-apart-vm-build-vm-erp" rsc="vm-build" with-rsc="vm-erp" score="-1000"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc-options">
        <nvpair id="rsc-options-resource-stickiness" name="resource-stickiness" value="200"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
