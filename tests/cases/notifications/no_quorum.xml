<pacemaker-result api-version="2.25" request="crm_mon -1 --inactive --output-as=xml">
  <pacemakerd sys_from="pacemakerd" state="running" last_updated="2026-12-27 00:39:58Z"/>
  <summary>
    <stack type="corosync"/>
    <current_dc present="true" version="2.1.5-a3f44794f94" name="ha-host3" id="3" with_quorum="false" mixed_version="false"/>
    <last_update time="Sun Dec 27 00:39:58 2026"/>
    <last_change time="Sun Dec 27 00:36:06 2026" user="root" client="crm_resource" origin="ha-host1"/>
    <nodes_configured number="3"/>
    <resources_configured number="6" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="freeze" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  </summary>
  <nodes>
    <node name="ha-host1" id="1" online="false" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="true" health="green" shutdown="false" expected_up="true" is_dc="false" resources_running="1" type="member"/>
    <node name="ha-host2" id="2" online="false" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="true" health="green" shutdown="false" expected_up="true" is_dc="false" resources_running="3" type="member"/>
    <node name="ha-host3" id="3" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.16.1" shutdown="false" expected_up="true" is_dc="true" resources_running="2" type="member"/>
  </nodes>
  <resources>
    <resource id="fencer" resource_agent="stonith:external/ssh" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="ha-host2" id="2" cached="false"/>
    </resource>
    <clone id="watch" multi_state="false" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="storage-watch" resource_agent="ocf:kvmha:StorageWatch" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host2" id="2" cached="false"/>
      </resource>
      <resource id="storage-watch" resource_agent="ocf:kvmha:StorageWatch" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host1" id="1" cached="false"/>
      </resource>
      <resource id="storage-watch" resource_agent="ocf:kvmha:StorageWatch" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host3" id="3" cached="true"/>
      </resource>
    </clone>
    <resource id="vm-db1" resource_agent="ocf:kvmha:VirtualDomain" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="ha-host3" id="3" cached="true"/>
    </resource>
    <resource id="vm-web1" resource_agent="ocf:kvmha:VirtualDomain" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="ha-host2" id="2" cached="false"/>
    </resource>
  </resources>
  <node_history>
    <node name="ha-host3">
      <resource_history id="storage-watch" orphan="false" migration-threshold="1000000">
        <operation_history call="27" task="start" rc="0" rc_text="ok" last-rc-change="Sun Dec 27 00:36:06 2026" exec-time="29ms" queue-time="0ms"/>
        <operation_history call="28" task="monitor" rc="0" rc_text="ok" interval="4000ms" last-rc-change="Sun Dec 27 00:36:06 2026" exec-time="70ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="vm-db1" orphan="false" migration-threshold="1000000">
        <operation_history call="29" task="start" rc="0" rc_text="ok" last-rc-change="Sun Dec 27 00:38:36 2026" exec-time="14ms" queue-time="0ms"/>
        <operation_history call="30" task="monitor" rc="0" rc_text="ok" interval="4000ms" last-rc-change="Sun Dec 27 00:38:36 2026" exec-time="12ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="vm-web1" orphan="false" migration-threshold="1000000">
        <operation_history call="24" task="stop" rc="0" rc_text="ok" last-rc-change="Sun Dec 27 00:36:05 2026" exec-time="43ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <fence_history>
    <fence_event action="reboot" target="ha-host1" client="stonith_admin.382" origin="ha-host2" status="success" delegate="ha-host3" completed="2026-12-27 00:38:36Z"/>
    <fence_event action="reboot" target="ha-host1" client="pacemaker-controld.55" origin="ha-host3" status="success" delegate="ha-host3" completed="2026-12-27 00:38:35Z"/>
    <fence_event action="reboot" target="ha-host1" client="pacemaker-controld.55" origin="ha-host3" status="failed" delegate="ha-host3" completed="2026-12-27 00:38:31Z"/>
    <fence_event action="reboot" target="ha-host1" client="pacemaker-controld.55" origin="ha-host3" status="failed" delegate="ha-host3" completed="2026-12-27 00:38:22Z"/>
    <fence_event action="reboot" target="ha-host1" client="pacemaker-controld.55" origin="ha-host3" status="failed" delegate="ha-host3" completed="2026-12-27 00:38:15Z"/>
    <fence_event action="reboot" target="ha-host1" client="pacemaker-controld.55" origin="ha-host3" status="failed" delegate="ha-host3" completed="2026-12-27 00:38:07Z"/>
  </fence_history>
  <status code="0" message="OK"/>
</pacemaker-result>
