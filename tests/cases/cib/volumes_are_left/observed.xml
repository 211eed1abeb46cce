<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="71s"/>
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="freeze"/>
        <nvpair id="cib-bootstrap-options-cluster-recheck-interval" name="cluster-recheck-interval" value="2min"/>
        <nvpair id="cib-bootstrap-options-priority-fencing-delay" name="priority-fencing-delay" value="60s"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <primitive id="fencing-sbd" class="stonith" type="external/sbd">
        <instance_attributes id="fencing-sbd-instance_attributes">
          <nvpair id="fencing-sbd-instance_attributes-pcmk_delay_max" name="pcmk_delay_max" value="30s"/>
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
      <clone id="lvmlockd-clone">
        <meta_attributes id="lvmlockd-clone-meta_attributes">
          <nvpair id="lvmlockd-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="lvmlockd" class="ocf" provider="kvmha" type="lvmlockd">
          <operations>
            <op id="lvmlockd-start-0s" name="start" interval="0s" timeout="90s"/>
            <op id="lvmlockd-stop-0s" name="stop" interval="0s" timeout="90s"/>
            <op id="lvmlockd-monitor-60s" name="monitor" interval="60s" timeout="90s"/>
          </operations>
        </primitive>
      </clone>
      <clone id="lv-vg--vms-images-clone">
        <meta_attributes id="lv-vg--vms-images-clone-meta_attributes">
          <nvpair id="lv-vg--vms-images-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="lv-vg--vms-images" class="ocf" provider="heartbeat" type="LVM-activate">
          <instance_attributes id="lv-vg--vms-images-instance_attributes">
            <nvpair id="lv-vg--vms-images-instance_attributes-vgname" name="vgname" value="vg-vms"/>
            <nvpair id="lv-vg--vms-images-instance_attributes-lvname" name="lvname" value="images"/>
            <nvpair id="lv-vg--vms-images-instance_attributes-vg_access_mode" name="vg_access_mode" value="lvmlockd"/>
            <nvpair id="lv-vg--vms-images-instance_attributes-activation_mode" name="activation_mode" value="shared"/>
          </instance_attributes>
          <operations>
            <op id="lv-vg--vms-images-start-0s" name="start" interval="0s" timeout="90s"/>
            <op id="lv-vg--vms-images-stop-0s" name="stop" interval="0s" timeout="90s" on-fail="fence"/>
            <op id="lv-vg--vms-images-monitor-30s" name="monitor" interval="30s" timeout="90s"/>
          </operations>
        </primitive>
      </clone>
      <clone id="lv-vg-vms--db1-clone">
        <meta_attributes id="lv-vg-vms--db1-clone-meta_attributes">
          <nvpair id="lv-vg-vms--db1-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="lv-vg-vms--db1" class="ocf" provider="heartbeat" type="LVM-activate">
          <instance_attributes id="lv-vg-vms--db1-instance_attributes">
            <nvpair id="lv-vg-vms--db1-instance_attributes-vgname" name="vgname" value="vg"/>
            <nvpair id="lv-vg-vms--db1-instance_attributes-lvname" name="lvname" value="vms-db1"/>
            <nvpair id="lv-vg-vms--db1-instance_attributes-vg_access_mode" name="vg_access_mode" value="lvmlockd"/>
            <nvpair id="lv-vg-vms--db1-instance_attributes-activation_mode" name="activation_mode" value="shared"/>
          </instance_attributes>
          <operations>
            <op id="lv-vg-vms--db1-start-0s" name="start" interval="0s" timeout="90s"/>
            <op id="lv-vg-vms--db1-stop-0s" name="stop" interval="0s" timeout="90s" on-fail="fence"/>
            <op id="lv-vg-vms--db1-monitor-30s" name="monitor" interval="30s" timeout="90s"/>
          </operations>
        </primitive>
      </clone>
      <clone id="fs-vmstore-clone">
        <meta_attributes id="fs-vmstore-clone-meta_attributes">
          <nvpair id="fs-vmstore-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="fs-vmstore" class="ocf" provider="kvmha" type="Filesystem">
          <instance_attributes id="fs-vmstore-instance_attributes">
            <nvpair id="fs-vmstore-instance_attributes-device" name="device" value="/dev/vg-vms/images"/>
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
      <clone id="fs-leases-clone">
        <meta_attributes id="fs-leases-clone-meta_attributes">
          <nvpair id="fs-leases-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="fs-leases" class="ocf" provider="kvmha" type="Filesystem">
          <instance_attributes id="fs-leases-instance_attributes">
            <nvpair id="fs-leases-instance_attributes-device" name="device" value="/dev/disk/by-id/scsi-leases"/>
            <nvpair id="fs-leases-instance_attributes-directory" name="directory" value="/srv/leases"/>
            <nvpair id="fs-leases-instance_attributes-fstype" name="fstype" value="ocfs2"/>
            <nvpair id="fs-leases-instance_attributes-options" name="options" value="noatime"/>
          </instance_attributes>
          <operations>
            <op id="fs-leases-start-0s" name="start" interval="0s" timeout="180s"/>
            <op id="fs-leases-stop-0s" name="stop" interval="0s" timeout="180s" on-fail="fence"/>
            <op id="fs-leases-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
          </operations>
        </primitive>
      </clone>
      <primitive id="lv-vg--vms-db1" class="ocf" provider="heartbeat" type="LVM-activate">
        <instance_attributes id="lv-vg--vms-db1-instance_attributes">
          <nvpair id="lv-vg--vms-db1-instance_attributes-vgname" name="vgname" value="vg-vms"/>
          <nvpair id="lv-vg--vms-db1-instance_attributes-lvname" name="lvname" value="db1"/>
          <nvpair id="lv-vg--vms-db1-instance_attributes-vg_access_mode" name="vg_access_mode" value="lvmlockd"/>
          <nvpair id="lv-vg--vms-db1-instance_attributes-activation_mode" name="activation_mode" value="exclusive"/>
        </instance_attributes>
        <meta_attributes id="lv-vg--vms-db1-meta_attributes">
          <nvpair id="lv-vg--vms-db1-meta_attributes-resource-stickiness" name="resource-stickiness" value="0"/>
        </meta_attributes>
        <operations>
          <op id="lv-vg--vms-db1-start-0s" name="start" interval="0s" timeout="90s"/>
          <op id="lv-vg--vms-db1-stop-0s" name="stop" interval="0s" timeout="90s" on-fail="fence"/>
          <op id="lv-vg--vms-db1-monitor-30s" name="monitor" interval="30s" timeout="90s"/>
        </operations>
      </primitive>
      <primitive id="vm-db1" class="ocf" provider="kvmha" type="VirtualDomain">
        <instance_attributes id="vm-db1-instance_attributes">
          <nvpair id="vm-db1-instance_attributes-config" name="config" value="/srv/vmstore/db1/db1.xml"/>
          <nvpair id="vm-db1-instance_attributes-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="vm-db1-instance_attributes-autoset_utilization_cpu" name="autoset_utilization_cpu" value="false"/>
          <nvpair id="vm-db1-instance_attributes-autoset_utilization_host_memory" name="autoset_utilization_host_memory" value="false"/>
          <nvpair id="vm-db1-instance_attributes-autoset_utilization_hv_memory" name="autoset_utilization_hv_memory" value="false"/>
          <nvpair id="vm-db1-instance_attributes-storage" name="storage" value="fs-vmstore"/>
          <nvpair id="vm-db1-instance_attributes-shutdown_timeout" name="shutdown_timeout" value="180"/>
        </instance_attributes>
        <meta_attributes id="vm-db1-meta_attributes">
          <nvpair id="vm-db1-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
          <nvpair id="vm-db1-default-threshold" name="migration-threshold" value="3"/>
        </meta_attributes>
        <operations>
          <op id="vm-db1-start-0s" name="start" interval="0s" timeout="120s"/>
          <op id="vm-db1-stop-0s" name="stop" interval="0s" timeout="240s" on-fail="fence"/>
          <op id="vm-db1-monitor-20s" name="monitor" interval="20s" timeout="60s"/>
        </operations>
      </primitive>
      <clone id="storage-watch-clone">
        <meta_attributes id="storage-watch-clone-meta_attributes">
          <nvpair id="storage-watch-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="storage-watch" class="ocf" provider="kvmha" type="StorageWatch">
          <instance_attributes id="storage-watch-instance_attributes">
            <nvpair id="storage-watch-instance_attributes-disks" name="disks" value="fs-vmstore=/dev/disk/by-id/scsi-vmstore fs-leases=/dev/disk/by-id/scsi-leases vg-vg-vms=/dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff662;/dev/disk/by-id/dm-uuid-mpath-36001405aa11bb22cc33dd44ee55ff663 vg-vg=/dev/disk/by-id/scsi-lvm3"/>
            <nvpair id="storage-watch-instance_attributes-holds" name="holds" value="fs-vmstore=/srv/vmstore fs-leases=/srv/leases vg-vg-vms=/dev/vg-vms/db1"/>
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
      <rsc_order id="order-locking-lvmlockd-clone" first="dlm-clone" then="lvmlockd-clone"/>
      <rsc_colocation id="colocation-locking-lvmlockd-clone" rsc="lvmlockd-clone" with-rsc="dlm-clone" score="INFINITY"/>
      <rsc_order id="order-locking-lv-vg--vms-images-clone" first="lvmlockd-clone" then="lv-vg--vms-images-clone"/>
      <rsc_colocation id="colocation-locking-lv-vg--vms-images-clone" rsc="lv-vg--vms-images-clone" with-rsc="lvmlockd-clone" score="INFINITY"/>
      <rsc_order id="order-locking-lv-vg-vms--db1-clone" first="lvmlockd-clone" then="lv-vg-vms--db1-clone"/>
      <rsc_colocation id="colocation-locking-lv-vg-vms--db1-clone" rsc="lv-vg-vms--db1-clone" with-rsc="lvmlockd-clone" score="INFINITY"/>
      <rsc_order id="order-locking-fs-vmstore-clone" first="dlm-clone" then="fs-vmstore-clone"/>
      <rsc_colocation id="colocation-locking-fs-vmstore-clone" rsc="fs-vmstore-clone" with-rsc="dlm-clone" score="INFINITY"/>
      <rsc_order id="order-device-fs-vmstore-clone" first="lv-vg--vms-images-clone" then="fs-vmstore-clone"/>
      <rsc_colocation id="colocation-device-fs-vmstore-clone" rsc="fs-vmstore-clone" with-rsc="lv-vg--vms-images-clone" score="INFINITY"/>
      <rsc_order id="order-locking-fs-leases-clone" first="dlm-clone" then="fs-leases-clone"/>
      <rsc_colocation id="colocation-locking-fs-leases-clone" rsc="fs-leases-clone" with-rsc="dlm-clone" score="INFINITY"/>
      <rsc_order id="order-locking-lv-vg--vms-db1" first="lvmlockd-clone" then="lv-vg--vms-db1"/>
      <rsc_colocation id="colocation-locking-lv-vg--vms-db1" rsc="lv-vg--vms-db1" with-rsc="lvmlockd-clone" score="INFINITY"/>
      <rsc_order id="order-storage-vm-db1" first="fs-vmstore-clone" then="vm-db1"/>
      <rsc_colocation id="colocation-storage-vm-db1" rsc="vm-db1" with-rsc="fs-vmstore-clone" score="INFINITY"/>
      <rsc_order id="order-lockspace-vm-db1" first="fs-leases-clone" then="vm-db1"/>
      <rsc_colocation id="colocation-lockspace-vm-db1" rsc="vm-db1" with-rsc="fs-leases-clone" score="INFINITY"/>
      <rsc_order id="order-volume-vg--vms-db1-vm-db1" first="lv-vg--vms-db1" then="vm-db1"/>
      <rsc_colocation id="colocation-volume-vg--vms-db1-vm-db1" rsc="vm-db1" with-rsc="lv-vg--vms-db1" score="INFINITY"/>
      <rsc_order id="order-volume-vg-vms--db1-vm-db1" first="lv-vg-vms--db1-clone" then="vm-db1"/>
      <rsc_colocation id="colocation-volume-vg-vms--db1-vm-db1" rsc="vm-db1" with-rsc="lv-vg-vms--db1-clone" score="INFINITY"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc-options">
        <nvpair id="rsc-options-resource-stickiness" name="resource-stickiness" value="200"/>
        <nvpair id="rsc-options-priority" name="priority" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
