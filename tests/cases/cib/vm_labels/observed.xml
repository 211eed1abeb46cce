<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="82s"/>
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
          <op id="fencing-sbd-op-start" name="start" interval="0s" timeout="60s"/>
          <op id="fencing-sbd-op-monitor" name="monitor" interval="120s" timeout="60s"/>
          <op id="fencing-sbd-op-stop" name="stop" interval="0s" timeout="120s"/>
        </operations>
      </primitive>
      <clone id="dlm-clone">
        <meta_attributes id="dlm-clone-meta_attributes">
          <nvpair id="dlm-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="dlm" class="ocf" provider="kvmha" type="controld">
          <operations>
            <op id="dlm-op-start" name="start" interval="0s" timeout="90s"/>
            <op id="dlm-op-stop" name="stop" interval="0s" timeout="100s"/>
            <op id="dlm-op-monitor" name="monitor" interval="10s" timeout="60s"/>
          </operations>
        </primitive>
      </clone>
      <clone id="fs-vmstore-clone">
        <meta_attributes id="fs-vmstore-clone-meta_attributes">
          <nvpair id="fs-vmstore-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="fs-vmstore" class="ocf" provider="kvmha" type="Filesystem">
          <instance_attributes id="fs-vmstore-instance_attributes">
            <nvpair id="fs-vmstore-instance_attributes-device" name="device" value="/dev/disk/by-id/scsi-lab-vmstore"/>
            <nvpair id="fs-vmstore-instance_attributes-directory" name="directory" value="/srv/vmstore"/>
            <nvpair id="fs-vmstore-instance_attributes-fstype" name="fstype" value="ocfs2"/>
            <nvpair id="fs-vmstore-instance_attributes-options" name="options" value="noatime"/>
          </instance_attributes>
          <operations>
            <op id="fs-vmstore-op-start" name="start" interval="0s" timeout="180s"/>
            <op id="fs-vmstore-op-stop" name="stop" interval="0s" timeout="180s" on-fail="fence"/>
            <op id="fs-vmstore-op-monitor" name="monitor" interval="20s" timeout="60s"/>
          </operations>
        </primitive>
      </clone>
      <primitive id="vm-web1" class="ocf" provider="kvmha" type="VirtualDomain">
        <instance_attributes id="vm-web1-instance_attributes">
          <nvpair id="vm-web1-instance_attributes-config" name="config" value="/srv/vmstore/web1/web1.xml"/>
          <nvpair id="vm-web1-instance_attributes-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="vm-web1-instance_attributes-autoset_utilization_cpu" name="autoset_utilization_cpu" value="false"/>
          <nvpair id="vm-web1-instance_attributes-autoset_utilization_host_memory" name="autoset_utilization_host_memory" value="false"/>
          <nvpair id="vm-web1-instance_attributes-autoset_utilization_hv_memory" name="autoset_utilization_hv_memory" value="false"/>
          <nvpair id="vm-web1-instance_attributes-storage" name="storage" value="fs-vmstore"/>
          <nvpair id="vm-web1-instance_attributes-shutdown_timeout" name="shutdown_timeout" value="180"/>
        </instance_attributes>
        <meta_attributes id="vm-web1-meta_attributes">
          <nvpair id="vm-web1-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
          <nvpair id="vm-web1-default-threshold" name="migration-threshold" value="3"/>
        </meta_attributes>
        <operations>
          <op id="vm-web1-op-start" name="start" interval="0s" timeout="120s"/>
          <op id="vm-web1-op-stop" name="stop" interval="0s" timeout="240s" on-fail="fence"/>
          <op id="vm-web1-op-monitor" name="monitor" interval="20s" timeout="60s"/>
        </operations>
      </primitive>
      <clone id="storage-watch-clone">
        <meta_attributes id="storage-watch-clone-meta_attributes">
          <nvpair id="storage-watch-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="storage-watch" class="ocf" provider="kvmha" type="StorageWatch">
          <instance_attributes id="storage-watch-instance_attributes">
            <nvpair id="storage-watch-instance_attributes-disks" name="disks" value="fs-vmstore=/dev/disk/by-id/scsi-lab-vmstore"/>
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
      <rsc_order id="order-storage-vm-web1" first="fs-vmstore-clone" then="vm-web1"/>
      <rsc_colocation id="colocation-storage-vm-web1" rsc="vm-web1" with-rsc="fs-vmstore-clone" score="INFINITY"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc-options">
        <nvpair id="rsc-options-resource-stickiness" name="resource-stickiness" value="200"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
