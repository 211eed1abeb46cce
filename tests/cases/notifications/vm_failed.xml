<pacemaker-result api-version="2.25" request="crm_mon -1 --inactive --output-as=xml">
  <pacemakerd sys_from="pacemakerd" state="running" last_updated="2026-12-27 00:36:47Z"/>
  <summary>
    <stack type="corosync"/>
    <current_dc present="true" version="2.1.5-a3f44794f94" name="ha-host1" id="1" with_quorum="true" mixed_version="false"/>
    <last_update time="Sun Dec 27 00:36:48 2026"/>
    <last_change time="Sun Dec 27 00:36:06 2026" user="root" client="crm_resource" origin="ha-host1"/>
    <nodes_configured number="3"/>
    <resources_configured number="6" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="freeze" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="ha-host1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="true" resources_running="4" type="member"/>
    <node name="ha-host2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="false" resources_running="1" type="member"/>
    <node name="ha-host3" id="3" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="false" resources_running="1" type="member"/>
  </nodes>
  <resources>
    <resource id="fencer" resource_agent="stonith:external/ssh" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="ha-host1" id="1" cached="true"/>
    </resource>
    <clone id="watch" multi_state="false" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="storage-watch" resource_agent="ocf:kvmha:StorageWatch" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host2" id="2" cached="true"/>
      </resource>
      <resource id="storage-watch" resource_agent="ocf:kvmha:StorageWatch" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host1" id="1" cached="true"/>
      </resource>
      <resource id="storage-watch" resource_agent="ocf:kvmha:StorageWatch" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host3" id="3" cached="true"/>
      </resource>
    </clone>
    <resource id="vm-db1" resource_agent="ocf:kvmha:VirtualDomain" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="ha-host1" id="1" cached="true"/>
    </resource>
    <resource id="vm-web1" resource_agent="ocf:kvmha:VirtualDomain" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="ha-host1" id="1" cached="true"/>
    </resource>
  </resources>
  <node_history>
    <node name="ha-host2">
      <resource_history id="storage-watch" orphan="false" migration-threshold="1000000">
        <operation_history call="19" task="start" rc="0" rc_text="ok" last-rc-change="Sun Dec 27 00:36:04 2026" exec-time="102ms" queue-time="0ms"/>
        <operation_history call="20" task="monitor" rc="0" rc_text="ok" interval="4000ms" last-rc-change="Sun Dec 27 00:36:04 2026" exec-time="214ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="vm-db1" orphan="false" migration-threshold="1000000">
        <operation_history call="22" task="monitor" rc="0" rc_text="ok" interval="4000ms" last-rc-change="Sun Dec 27 00:36:04 2026" exec-time="18ms" queue-time="0ms"/>
        <operation_history call="24" task="stop" rc="0" rc_text="ok" last-rc-change="Sun Dec 27 00:36:05 2026" exec-time="117ms" queue-time="2ms"/>
      </resource_history>
    </node>
    <node name="ha-host1">
      <resource_history id="fencer" orphan="false" migration-threshold="1000000">
        <operation_history call="10" task="start" rc="0" rc_text="ok" last-rc-change="Sun Dec 27 00:36:03 2026" exec-time="1793ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="storage-watch" orphan="false" migration-threshold="1000000">
        <operation_history call="16" task="start" rc="0" rc_text="ok" last-rc-change="Sun Dec 27 00:36:04 2026" exec-time="44ms" queue-time="0ms"/>
        <operation_history call="17" task="monitor" rc="0" rc_text="ok" interval="4000ms" last-rc-change="Sun Dec 27 00:36:04 2026" exec-time="163ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="vm-db1" orphan="false" migration-threshold="1000000">
        <operation_history call="24" task="start" rc="0" rc_text="ok" last-rc-change="Sun Dec 27 00:36:06 2026" exec-time="22ms" queue-time="1ms"/>
        <operation_history call="25" task="monitor" rc="0" rc_text="ok" interval="4000ms" last-rc-change="Sun Dec 27 00:36:06 2026" exec-time="21ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="vm-web1" orphan="false" migration-threshold="1000000" fail-count="1" last-failure="Sun Dec 27 00:36:26 2026">
        <operation_history call="23" task="monitor" rc="7" rc_text="not running" interval="4000ms" last-rc-change="Sun Dec 27 00:36:26 2026" exec-time="0ms" queue-time="0ms"/>
        <operation_history call="28" task="start" rc="0" rc_text="ok" last-rc-change="Sun Dec 27 00:36:26 2026" exec-time="17ms" queue-time="1ms"/>
        <operation_history call="29" task="monitor" rc="0" rc_text="ok" interval="4000ms" last-rc-change="Sun Dec 27 00:36:26 2026" exec-time="24ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="ha-host3">
      <resource_history id="storage-watch" orphan="false" migration-threshold="1000000">
        <operation_history call="27" task="start" rc="0" rc_text="ok" last-rc-change="Sun Dec 27 00:36:06 2026" exec-time="29ms" queue-time="0ms"/>
        <operation_history call="28" task="monitor" rc="0" rc_text="ok" interval="4000ms" last-rc-change="Sun Dec 27 00:36:06 2026" exec-time="70ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="vm-web1" orphan="false" migration-threshold="1000000">
        <operation_history call="22" task="monitor" rc="0" rc_text="ok" interval="4000ms" last-rc-change="Sun Dec 27 00:36:04 2026" exec-time="22ms" queue-time="0ms"/>
        <operation_history call="24" task="stop" rc="0" rc_text="ok" last-rc-change="Sun Dec 27 00:36:05 2026" exec-time="43ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <failures>
    <failure op_key="vm-web1_monitor_4000" node="ha-host1" exitstatus="not running" exitreason="" exitcode="7" call="23" status="complete" last-rc-change="2026-12-27 00:36:26Z" queued="0" exec="0" interval="4000" task="monitor"/>
  </failures>
  <status code="0" message="OK"/>
</pacemaker-result>
