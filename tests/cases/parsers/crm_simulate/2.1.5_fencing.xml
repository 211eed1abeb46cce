<pacemaker-result api-version="2.25" request="crm_simulate --xml-pipe --output-as=xml --simulate --show-scores --show-utilization">
  <cluster_status>
    <nodes>
      <node name="ha-host1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="true" resources_running="3" type="member"/>
      <node name="ha-host2" id="2" online="false" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="true" health="green" shutdown="false" expected_up="true" is_dc="false" resources_running="3" type="member"/>
      <node name="ha-host3" id="3" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="3" type="member"/>
    </nodes>
    <resources>
      <resource id="fencing-sbd" resource_agent="stonith:external/sbd" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host1" id="1" cached="true"/>
      </resource>
      <clone id="dlm-clone" multi_state="false" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
        <resource id="dlm" resource_agent="ocf:pacemaker:controld" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="ha-host1" id="1" cached="true"/>
        </resource>
        <resource id="dlm" resource_agent="ocf:pacemaker:controld" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="ha-host2" id="2" cached="false"/>
        </resource>
        <resource id="dlm" resource_agent="ocf:pacemaker:controld" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="ha-host3" id="3" cached="true"/>
        </resource>
      </clone>
      <clone id="fs-vmstore-clone" multi_state="false" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
        <resource id="fs-vmstore" resource_agent="ocf:heartbeat:Filesystem" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="ha-host1" id="1" cached="true"/>
        </resource>
        <resource id="fs-vmstore" resource_agent="ocf:heartbeat:Filesystem" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="ha-host2" id="2" cached="false"/>
        </resource>
        <resource id="fs-vmstore" resource_agent="ocf:heartbeat:Filesystem" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="ha-host3" id="3" cached="true"/>
        </resource>
      </clone>
      <resource id="vm-web1" resource_agent="ocf:heartbeat:VirtualDomain" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host2" id="2" cached="false"/>
      </resource>
      <resource id="vm-web2" resource_agent="ocf:heartbeat:VirtualDomain" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host3" id="3" cached="true"/>
      </resource>
    </resources>
  </cluster_status>
  <allocations_utilizations>
    <capacity node="ha-host1" comment="Original"/>
    <capacity node="ha-host2" comment="Original"/>
    <capacity node="ha-host3" comment="Original"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="200" id="fencing-sbd"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="0" id="fencing-sbd"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="0" id="fencing-sbd"/>
    <utilization resource="fencing-sbd" node="ha-host1" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host1" score="0" id="dlm-clone"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host2" score="0" id="dlm-clone"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host3" score="200" id="dlm-clone"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host1" score="200" id="dlm:0"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host2" score="0" id="dlm:0"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host3" score="0" id="dlm:0"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host1" score="0" id="dlm:1"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host2" score="200" id="dlm:1"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host3" score="0" id="dlm:1"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host1" score="0" id="dlm:2"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host2" score="0" id="dlm:2"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host3" score="200" id="dlm:2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="0" id="dlm:2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="-INFINITY" id="dlm:2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="200" id="dlm:2"/>
    <utilization resource="dlm:2" node="ha-host3" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="200" id="dlm:0"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="-INFINITY" id="dlm:0"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="-INFINITY" id="dlm:0"/>
    <utilization resource="dlm:0" node="ha-host1" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="-INFINITY" id="dlm:1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="-INFINITY" id="dlm:1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="-INFINITY" id="dlm:1"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host1" score="0" id="fs-vmstore-clone"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host2" score="0" id="fs-vmstore-clone"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host3" score="200" id="fs-vmstore-clone"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host1" score="200" id="fs-vmstore:0"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host2" score="0" id="fs-vmstore:0"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host3" score="0" id="fs-vmstore:0"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host1" score="0" id="fs-vmstore:1"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host2" score="200" id="fs-vmstore:1"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host3" score="0" id="fs-vmstore:1"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host1" score="0" id="fs-vmstore:2"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host2" score="0" id="fs-vmstore:2"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host3" score="200" id="fs-vmstore:2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="-INFINITY" id="fs-vmstore:2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="-INFINITY" id="fs-vmstore:2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="200" id="fs-vmstore:2"/>
    <utilization resource="fs-vmstore:2" node="ha-host3" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="200" id="fs-vmstore:0"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="-INFINITY" id="fs-vmstore:0"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="-INFINITY" id="fs-vmstore:0"/>
    <utilization resource="fs-vmstore:0" node="ha-host1" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="-INFINITY" id="fs-vmstore:1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="-INFINITY" id="fs-vmstore:1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="-INFINITY" id="fs-vmstore:1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="0" id="vm-web1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="-INFINITY" id="vm-web1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="0" id="vm-web1"/>
    <utilization resource="vm-web1" node="ha-host3" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="0" id="vm-web2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="-INFINITY" id="vm-web2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="200" id="vm-web2"/>
    <utilization resource="vm-web2" node="ha-host3" function="pcmk__finalize_assignment"/>
    <capacity node="ha-host1" comment="Remaining"/>
    <capacity node="ha-host2" comment="Remaining"/>
    <capacity node="ha-host3" comment="Remaining"/>
  </allocations_utilizations>
  <actions>
    <node_action task="Fence (reboot)" node="ha-host2" reason="peer is no longer part of the cluster"/>
    <rsc_action action="restart" resource="fencing-sbd" source="ha-host1" reason="resource definition change"/>
    <rsc_action action="restart" resource="dlm:0" source="ha-host1" reason="resource definition change"/>
    <rsc_action action="stop" resource="dlm:1" node="ha-host2" reason="node availability"/>
    <rsc_action action="restart" resource="dlm:2" source="ha-host3" reason="resource definition change"/>
    <rsc_action action="restart" resource="fs-vmstore:0" source="ha-host1" reason="resource definition change"/>
    <rsc_action action="stop" resource="fs-vmstore:1" node="ha-host2" reason="node availability"/>
    <rsc_action action="restart" resource="fs-vmstore:2" source="ha-host3" reason="resource definition change"/>
    <rsc_action action="move" resource="vm-web1" source="ha-host2" dest="ha-host3"/>
    <rsc_action action="restart" resource="vm-web2" source="ha-host3" reason="resource definition change"/>
  </actions>
  <transition>
    <rsc_action resource="fencing-sbd" op="stop" node="ha-host1"/>
    <rsc_action resource="fencing-sbd" op="start" node="ha-host1"/>
    <rsc_action resource="vm-web2" op="stop" node="ha-host3"/>
    <fencing_action target="ha-host2" op="reboot"/>
    <pseudo_action task="vm-web1_stop_0"/>
    <pseudo_action task="fs-vmstore-clone_stop_0"/>
    <rsc_action resource="fs-vmstore" op="stop" node="ha-host1"/>
    <pseudo_action task="fs-vmstore_stop_0"/>
    <rsc_action resource="fs-vmstore" op="stop" node="ha-host3"/>
    <pseudo_action task="fs-vmstore-clone_stopped_0"/>
    <pseudo_action task="dlm-clone_stop_0"/>
    <rsc_action resource="dlm" op="stop" node="ha-host1"/>
    <pseudo_action task="dlm_stop_0"/>
    <rsc_action resource="dlm" op="stop" node="ha-host3"/>
    <pseudo_action task="dlm-clone_stopped_0"/>
    <pseudo_action task="dlm-clone_start_0"/>
    <rsc_action resource="dlm" op="start" node="ha-host1"/>
    <rsc_action resource="dlm" op="start" node="ha-host3"/>
    <pseudo_action task="dlm-clone_running_0"/>
    <pseudo_action task="fs-vmstore-clone_start_0"/>
    <rsc_action resource="fs-vmstore" op="start" node="ha-host1"/>
    <rsc_action resource="fs-vmstore" op="start" node="ha-host3"/>
    <pseudo_action task="fs-vmstore-clone_running_0"/>
    <rsc_action resource="vm-web1" op="start" node="ha-host3"/>
    <rsc_action resource="vm-web2" op="start" node="ha-host3"/>
  </transition>
  <revised_cluster_status>
    <nodes>
      <node name="ha-host1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="true" resources_running="3" type="member"/>
      <node name="ha-host2" id="2" online="false" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" shutdown="false" expected_up="false" is_dc="false" resources_running="0" type="member"/>
      <node name="ha-host3" id="3" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="4" type="member"/>
    </nodes>
    <resources>
      <resource id="fencing-sbd" resource_agent="stonith:external/sbd" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host1" id="1" cached="true"/>
      </resource>
      <clone id="dlm-clone" multi_state="false" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
        <resource id="dlm" resource_agent="ocf:pacemaker:controld" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="ha-host1" id="1" cached="true"/>
        </resource>
        <resource id="dlm" resource_agent="ocf:pacemaker:controld" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="ha-host3" id="3" cached="true"/>
        </resource>
        <resource id="dlm" resource_agent="ocf:pacemaker:controld" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
      </clone>
      <clone id="fs-vmstore-clone" multi_state="false" unique="false" managed="true" disabled="false" failed="false" failure_ignored="false">
        <resource id="fs-vmstore" resource_agent="ocf:heartbeat:Filesystem" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="ha-host1" id="1" cached="true"/>
        </resource>
        <resource id="fs-vmstore" resource_agent="ocf:heartbeat:Filesystem" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="ha-host3" id="3" cached="true"/>
        </resource>
        <resource id="fs-vmstore" resource_agent="ocf:heartbeat:Filesystem" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
      </clone>
      <resource id="vm-web1" resource_agent="ocf:heartbeat:VirtualDomain" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host3" id="3" cached="true"/>
      </resource>
      <resource id="vm-web2" resource_agent="ocf:heartbeat:VirtualDomain" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host3" id="3" cached="true"/>
      </resource>
    </resources>
  </revised_cluster_status>
  <status code="0" message="OK"/>
</pacemaker-result>
