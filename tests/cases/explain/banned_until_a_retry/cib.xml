<cib have-quorum="1" dc-uuid="1" crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="33" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="82s"/>
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="freeze"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="ha-host1"/>
      <node id="2" uname="ha-host2"/>
      <node id="3" uname="ha-host3"/>
    </nodes>
    <resources>
      <primitive id="fencing-sbd" class="stonith" type="external/sbd"/>
      <clone id="dlm-clone">
        <meta_attributes id="dlm-clone-meta_attributes">
          <nvpair id="dlm-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/>
      </clone>
      <clone id="fs-vmstore-clone">
        <meta_attributes id="fs-vmstore-clone-meta_attributes">
          <nvpair id="fs-vmstore-clone-meta_attributes-interleave" name="interleave" value="true"/>
        </meta_attributes>
        <primitive id="fs-vmstore" class="ocf" provider="heartbeat" type="Filesystem"/>
      </clone>
      <primitive id="vm-web1" class="ocf" provider="heartbeat" type="VirtualDomain">
        <meta_attributes id="vm-web1-meta_attributes">
          <nvpair id="vm-web1-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
          <nvpair id="vm-web1-meta_attributes-migration-threshold" name="migration-threshold" value="3"/>
        </meta_attributes>
      </primitive>
      <primitive id="vm-web2" class="ocf" provider="heartbeat" type="VirtualDomain">
        <meta_attributes id="vm-web2-meta_attributes">
          <nvpair id="vm-web2-meta_attributes-allow-migrate" name="allow-migrate" value="false"/>
        </meta_attributes>
      </primitive>
      <clone id="kvmha-retry-clone">
        <primitive id="kvmha-retry" class="ocf" provider="kvmha" type="Retry"/>
      </clone>
    </resources>
    <constraints>
      <rsc_order id="order-locking-fs-vmstore-clone" first="dlm-clone" then="fs-vmstore-clone"/>
      <rsc_colocation id="colocation-locking-fs-vmstore-clone" rsc="fs-vmstore-clone" with-rsc="dlm-clone" score="INFINITY"/>
      <rsc_order id="order-storage-vm-web1" first="fs-vmstore-clone" then="vm-web1"/>
      <rsc_colocation id="colocation-storage-vm-web1" rsc="vm-web1" with-rsc="fs-vmstore-clone" score="INFINITY"/>
      <rsc_order id="order-storage-vm-web2" first="fs-vmstore-clone" then="vm-web2"/>
      <rsc_colocation id="colocation-storage-vm-web2" rsc="vm-web2" with-rsc="fs-vmstore-clone" score="INFINITY"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc-options">
        <nvpair id="rsc-options-resource-stickiness" name="resource-stickiness" value="200"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state expected="member" id="1" uname="ha-host1" in_ccm="true" crmd="online" join="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="fencing-sbd" class="stonith" type="external/sbd">
            <lrm_rsc_op id="fencing-sbd_last_0" operation_key="fencing-sbd_start_0" operation="start" transition-key="2:-1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;2:-1:0:00000000-0000-0000-0000-000000000000" call-id="2" rc-code="0" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="dlm" class="ocf" provider="pacemaker" type="controld">
            <lrm_rsc_op id="dlm_last_0" operation_key="dlm_start_0" operation="start" transition-key="2:-1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;2:-1:0:00000000-0000-0000-0000-000000000000" call-id="2" rc-code="0" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="fs-vmstore" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="fs-vmstore_last_0" operation_key="fs-vmstore_start_0" operation="start" transition-key="2:-1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;2:-1:0:00000000-0000-0000-0000-000000000000" call-id="2" rc-code="0" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="vm-web1" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="vm-web1_last_failure_0" operation_key="vm-web1_start_0" operation="start" transition-key="5:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:1;5:1:0:00000000-0000-0000-0000-000000000000" exit-reason="Failed to start virtual domain web1." call-id="9" rc-code="1" op-status="0" interval="0" crm_feature_set="3.16.1"/>
            <lrm_rsc_op id="vm-web1_last_0" operation_key="vm-web1_stop_0" operation="stop" transition-key="5:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;5:1:0:00000000-0000-0000-0000-000000000000" call-id="10" rc-code="0" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="vm-web2" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="vm-web2_last_0" operation_key="vm-web2_monitor_0" operation="monitor" transition-key="1:-1:7:00000000-0000-0000-0000-000000000000" transition-magic="0:7;1:-1:7:00000000-0000-0000-0000-000000000000" call-id="1" rc-code="7" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-fail-count-vm-web1.start" name="fail-count-vm-web1#start_0" value="INFINITY"/>
          <nvpair id="status-1-last-failure-vm-web1.start" name="last-failure-vm-web1#start_0" value="1795810000"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
    <node_state expected="member" id="2" uname="ha-host2" in_ccm="true" crmd="online" join="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="fencing-sbd" class="stonith" type="external/sbd">
            <lrm_rsc_op id="fencing-sbd_last_0" operation_key="fencing-sbd_monitor_0" operation="monitor" transition-key="1:-1:7:00000000-0000-0000-0000-000000000000" transition-magic="0:7;1:-1:7:00000000-0000-0000-0000-000000000000" call-id="1" rc-code="7" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="dlm" class="ocf" provider="pacemaker" type="controld">
            <lrm_rsc_op id="dlm_last_0" operation_key="dlm_start_0" operation="start" transition-key="2:-1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;2:-1:0:00000000-0000-0000-0000-000000000000" call-id="2" rc-code="0" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="fs-vmstore" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="fs-vmstore_last_0" operation_key="fs-vmstore_start_0" operation="start" transition-key="2:-1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;2:-1:0:00000000-0000-0000-0000-000000000000" call-id="2" rc-code="0" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="vm-web1" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="vm-web1_last_0" operation_key="vm-web1_start_0" operation="start" transition-key="2:-1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;2:-1:0:00000000-0000-0000-0000-000000000000" call-id="2" rc-code="0" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="vm-web2" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="vm-web2_last_0" operation_key="vm-web2_monitor_0" operation="monitor" transition-key="1:-1:7:00000000-0000-0000-0000-000000000000" transition-magic="0:7;1:-1:7:00000000-0000-0000-0000-000000000000" call-id="1" rc-code="7" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state expected="member" id="3" uname="ha-host3" in_ccm="true" crmd="online" join="member">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="fencing-sbd" class="stonith" type="external/sbd">
            <lrm_rsc_op id="fencing-sbd_last_0" operation_key="fencing-sbd_monitor_0" operation="monitor" transition-key="1:-1:7:00000000-0000-0000-0000-000000000000" transition-magic="0:7;1:-1:7:00000000-0000-0000-0000-000000000000" call-id="1" rc-code="7" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="dlm" class="ocf" provider="pacemaker" type="controld">
            <lrm_rsc_op id="dlm_last_0" operation_key="dlm_start_0" operation="start" transition-key="2:-1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;2:-1:0:00000000-0000-0000-0000-000000000000" call-id="2" rc-code="0" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="fs-vmstore" class="ocf" provider="heartbeat" type="Filesystem">
            <lrm_rsc_op id="fs-vmstore_last_0" operation_key="fs-vmstore_start_0" operation="start" transition-key="2:-1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;2:-1:0:00000000-0000-0000-0000-000000000000" call-id="2" rc-code="0" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="vm-web1" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="vm-web1_last_failure_0" operation_key="vm-web1_monitor_0" operation="monitor" transition-key="5:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:1;5:1:0:00000000-0000-0000-0000-000000000000" exit-reason="the guest does not answer" call-id="9" rc-code="1" op-status="0" interval="0" crm_feature_set="3.16.1"/>
            <lrm_rsc_op id="vm-web1_last_0" operation_key="vm-web1_stop_0" operation="stop" transition-key="5:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;5:1:0:00000000-0000-0000-0000-000000000000" call-id="10" rc-code="0" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
          <lrm_resource id="vm-web2" class="ocf" provider="heartbeat" type="VirtualDomain">
            <lrm_rsc_op id="vm-web2_last_0" operation_key="vm-web2_start_0" operation="start" transition-key="2:-1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;2:-1:0:00000000-0000-0000-0000-000000000000" call-id="2" rc-code="0" op-status="0" interval="0" crm_feature_set="3.16.1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
      <transient_attributes id="3">
        <instance_attributes id="status-3">
          <nvpair id="status-3-fail-count-vm-web1.monitor" name="fail-count-vm-web1#monitor_20000" value="3"/>
          <nvpair id="status-3-last-failure-vm-web1.monitor" name="last-failure-vm-web1#monitor_20000" value="1795810000"/>
        </instance_attributes>
      </transient_attributes>
    </node_state>
  </status>
</cib>
