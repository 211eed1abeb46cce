<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="71s"/>
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="freeze"/>
        <nvpair id="cib-bootstrap-options-cluster-recheck-interval" name="cluster-recheck-interval" value="2min"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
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
      <primitive id="vm-db1" class="ocf" provider="kvmha" type="VirtualDomain">
        <instance_attributes id="vm-db1-instance_attributes">
          <nvpair id="vm-db1-instance_attributes-config" name="config" value="/srv/vmstore/db1/db1.xml"/>
          <nvpair id="vm-db1-instance_attributes-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="vm-db1-instance_attributes-monitor_scripts" name="monitor_scripts" value="/srv/vmstore/db1/monitor"/>
          <nvpair id="vm-db1-instance_attributes-autoset_utilization_cpu" name="autoset_utilization_cpu" value="false"/>
          <nvpair id="vm-db1-instance_attributes-autoset_utilization_host_memory" name="autoset_utilization_host_memory" value="false"/>
          <nvpair id="vm-db1-instance_attributes-autoset_utilization_hv_memory" name="autoset_utilization_hv_memory" value="false"/>
          <nvpair id="vm-db1-instance_attributes-storage" name="storage" value="fs-vmstore"/>
          <nvpair id="vm-db1-instance_attributes-shutdown_timeout" name="shutdown_timeout" value="180"/>
        </instance_attributes>
        <meta_attributes id="vm-db1-meta_attributes">
          <nvpair id="vm-db1-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
        </meta_attributes>
        <operations>
          <op id="vm-db1-start-0s" name="start" interval="0s" timeout="300s"/>
          <op id="vm-db1-stop-0s" name="stop" interval="0s" timeout="240s" on-fail="fence"/>
          <op id="vm-db1-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
        </operations>
      </primitive>
      <primitive id="vm-db2" class="ocf" provider="kvmha" type="VirtualDomain">
        <instance_attributes id="vm-db2-instance_attributes">
          <nvpair id="vm-db2-instance_attributes-config" name="config" value="/srv/vmstore/db2/db2.xml"/>
          <nvpair id="vm-db2-instance_attributes-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="vm-db2-instance_attributes-monitor_scripts" name="monitor_scripts" value="/srv/vmstore/db2/monitor"/>
          <nvpair id="vm-db2-instance_attributes-autoset_utilization_cpu" name="autoset_utilization_cpu" value="false"/>
          <nvpair id="vm-db2-instance_attributes-autoset_utilization_host_memory" name="autoset_utilization_host_memory" value="false"/>
          <nvpair id="vm-db2-instance_attributes-autoset_utilization_hv_memory" name="autoset_utilization_hv_memory" value="false"/>
          <nvpair id="vm-db2-instance_attributes-storage" name="storage" value="fs-vmstore"/>
          <nvpair id="vm-db2-instance_attributes-shutdown_timeout" name="shutdown_timeout" value="180"/>
        </instance_attributes>
        <meta_attributes id="vm-db2-meta_attributes">
          <nvpair id="vm-db2-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
        </meta_attributes>
        <operations>
          <op id="vm-db2-start-0s" name="start" interval="0s" timeout="300s"/>
          <op id="vm-db2-stop-0s" name="stop" interval="0s" timeout="240s" on-fail="fence"/>
          <op id="vm-db2-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
        </operations>
      </primitive>
      <primitive id="vm-ap1" class="ocf" provider="kvmha" type="VirtualDomain">
        <instance_attributes id="vm-ap1-instance_attributes">
          <nvpair id="vm-ap1-instance_attributes-config" name="config" value="/srv/vmstore/ap1/ap1.xml"/>
          <nvpair id="vm-ap1-instance_attributes-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="vm-ap1-instance_attributes-monitor_scripts" name="monitor_scripts" value="/srv/vmstore/ap1/monitor"/>
          <nvpair id="vm-ap1-instance_attributes-autoset_utilization_cpu" name="autoset_utilization_cpu" value="false"/>
          <nvpair id="vm-ap1-instance_attributes-autoset_utilization_host_memory" name="autoset_utilization_host_memory" value="false"/>
          <nvpair id="vm-ap1-instance_attributes-autoset_utilization_hv_memory" name="autoset_utilization_hv_memory" value="false"/>
          <nvpair id="vm-ap1-instance_attributes-storage" name="storage" value="fs-vmstore"/>
          <nvpair id="vm-ap1-instance_attributes-shutdown_timeout" name="shutdown_timeout" value="180"/>
        </instance_attributes>
        <meta_attributes id="vm-ap1-meta_attributes">
          <nvpair id="vm-ap1-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
        </meta_attributes>
        <operations>
          <op id="vm-ap1-start-0s" name="start" interval="0s" timeout="300s"/>
          <op id="vm-ap1-stop-0s" name="stop" interval="0s" timeout="240s" on-fail="fence"/>
          <op id="vm-ap1-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
        </operations>
      </primitive>
      <primitive id="vm-ap2" class="ocf" provider="kvmha" type="VirtualDomain">
        <instance_attributes id="vm-ap2-instance_attributes">
          <nvpair id="vm-ap2-instance_attributes-config" name="config" value="/srv/vmstore/ap2/ap2.xml"/>
          <nvpair id="vm-ap2-instance_attributes-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="vm-ap2-instance_attributes-monitor_scripts" name="monitor_scripts" value="/srv/vmstore/ap2/monitor"/>
          <nvpair id="vm-ap2-instance_attributes-autoset_utilization_cpu" name="autoset_utilization_cpu" value="false"/>
          <nvpair id="vm-ap2-instance_attributes-autoset_utilization_host_memory" name="autoset_utilization_host_memory" value="false"/>
          <nvpair id="vm-ap2-instance_attributes-autoset_utilization_hv_memory" name="autoset_utilization_hv_memory" value="false"/>
          <nvpair id="vm-ap2-instance_attributes-storage" name="storage" value="fs-vmstore"/>
          <nvpair id="vm-ap2-instance_attributes-shutdown_timeout" name="shutdown_timeout" value="180"/>
        </instance_attributes>
        <meta_attributes id="vm-ap2-meta_attributes">
          <nvpair id="vm-ap2-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
        </meta_attributes>
        <operations>
          <op id="vm-ap2-start-0s" name="start" interval="0s" timeout="300s"/>
          <op id="vm-ap2-stop-0s" name="stop" interval="0s" timeout="240s" on-fail="fence"/>
          <op id="vm-ap2-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
        </operations>
      </primitive>
      <primitive id="up-ap1" class="ocf" provider="pacemaker" type="attribute">
        <instance_attributes id="up-ap1-instance_attributes">
          <nvpair id="up-ap1-instance_attributes-name" name="name" value="up-ap1"/>
          <nvpair id="up-ap1-instance_attributes-active_value" name="active_value" value="1"/>
          <nvpair id="up-ap1-instance_attributes-inactive_value" name="inactive_value" value="0"/>
        </instance_attributes>
        <operations>
          <op id="up-ap1-start-0s" name="start" interval="0s" timeout="60s"/>
          <op id="up-ap1-stop-0s" name="stop" interval="0s" timeout="60s"/>
          <op id="up-ap1-monitor-60s" name="monitor" interval="60s" timeout="60s"/>
        </operations>
      </primitive>
      <primitive id="up-ap2" class="ocf" provider="pacemaker" type="attribute">
        <instance_attributes id="up-ap2-instance_attributes">
          <nvpair id="up-ap2-instance_attributes-name" name="name" value="up-ap2"/>
          <nvpair id="up-ap2-instance_attributes-active_value" name="active_value" value="1"/>
          <nvpair id="up-ap2-instance_attributes-inactive_value" name="inactive_value" value="0"/>
        </instance_attributes>
        <operations>
          <op id="up-ap2-start-0s" name="start" interval="0s" timeout="60s"/>
          <op id="up-ap2-stop-0s" name="stop" interval="0s" timeout="60s"/>
          <op id="up-ap2-monitor-60s" name="monitor" interval="60s" timeout="60s"/>
        </operations>
      </primitive>
      <primitive id="vip-ap" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="vip-ap-instance_attributes">
          <nvpair id="vip-ap-instance_attributes-ip" name="ip" value="192.168.56.200"/>
          <nvpair id="vip-ap-instance_attributes-cidr_netmask" name="cidr_netmask" value="24"/>
          <nvpair id="vip-ap-instance_attributes-nic" name="nic" value="br0"/>
        </instance_attributes>
        <operations>
          <op id="vip-ap-start-0s" name="start" interval="0s" timeout="60s"/>
          <op id="vip-ap-stop-0s" name="stop" interval="0s" timeout="60s"/>
          <op id="vip-ap-monitor-10s" name="monitor" interval="10s" timeout="60s"/>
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
      <rsc_order id="order-storage-vm-db1" first="fs-vmstore-clone" then="vm-db1"/>
      <rsc_colocation id="colocation-storage-vm-db1" rsc="vm-db1" with-rsc="fs-vmstore-clone" score="INFINITY"/>
      <rsc_order id="order-storage-vm-db2" first="fs-vmstore-clone" then="vm-db2"/>
      <rsc_colocation id="colocation-storage-vm-db2" rsc="vm-db2" with-rsc="fs-vmstore-clone" score="INFINITY"/>
      <rsc_order id="order-storage-vm-ap1" first="fs-vmstore-clone" then="vm-ap1"/>
      <rsc_colocation id="colocation-storage-vm-ap1" rsc="vm-ap1" with-rsc="fs-vmstore-clone" score="INFINITY"/>
      <rsc_order id="order-storage-vm-ap2" first="fs-vmstore-clone" then="vm-ap2"/>
      <rsc_colocation id="colocation-storage-vm-ap2" rsc="vm-ap2" with-rsc="fs-vmstore-clone" score="INFINITY"/>
      <rsc_colocation id="colocation-tier-vm-db2-vm-db1" rsc="vm-db2" with-rsc="vm-db1" score="-1000"/>
      <rsc_colocation id="colocation-tier-vm-ap2-vm-ap1" rsc="vm-ap2" with-rsc="vm-ap1" score="-1000"/>
      <rsc_order id="order-tier-ap-start" kind="Mandatory" symmetrical="false">
        <resource_set id="order-tier-ap-start-resource_set" sequential="false" require-all="false" action="start">
          <resource_ref id="vm-db1"/>
          <resource_ref id="vm-db2"/>
        </resource_set>
        <resource_set id="order-tier-ap-start-resource_set.2" sequential="false" action="start">
          <resource_ref id="vm-ap1"/>
          <resource_ref id="vm-ap2"/>
        </resource_set>
      </rsc_order>
      <rsc_order id="order-tier-ap-stop" kind="Optional" symmetrical="false">
        <resource_set id="order-tier-ap-stop-resource_set" sequential="false" action="stop">
          <resource_ref id="vm-ap1"/>
          <resource_ref id="vm-ap2"/>
        </resource_set>
        <resource_set id="order-tier-ap-stop-resource_set.2" sequential="false" action="stop">
          <resource_ref id="vm-db1"/>
          <resource_ref id="vm-db2"/>
        </resource_set>
      </rsc_order>
      <rsc_order id="order-member-up-ap1" first="vm-ap1" then="up-ap1"/>
      <rsc_colocation id="colocation-member-up-ap1" rsc="up-ap1" with-rsc="vm-ap1" score="INFINITY"/>
      <rsc_order id="order-member-up-ap2" first="vm-ap2" then="up-ap2"/>
      <rsc_colocation id="colocation-member-up-ap2" rsc="up-ap2" with-rsc="vm-ap2" score="INFINITY"/>
      <rsc_location id="location-vip-ap" rsc="vip-ap">
        <rule id="location-vip-ap-rule" score="-INFINITY" boolean-op="and">
          <expression id="location-vip-ap-rule-expression" attribute="up-ap1" operation="ne" value="1"/>
          <expression id="location-vip-ap-rule-expression.2" attribute="up-ap2" operation="ne" value="1"/>
        </rule>
      </rsc_location>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc-options">
        <nvpair id="rsc-options-resource-stickiness" name="resource-stickiness" value="200"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
