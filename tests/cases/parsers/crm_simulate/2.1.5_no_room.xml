<pacemaker-result api-version="2.25" request="crm_simulate --xml-pipe --output-as=xml --run --show-scores --show-utilization">
  <cluster_status>
    <nodes>
      <node name="ha-host1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="true" resources_running="4" type="member"/>
      <node name="ha-host2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="3" type="member"/>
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
          <node name="ha-host2" id="2" cached="true"/>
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
          <node name="ha-host2" id="2" cached="true"/>
        </resource>
        <resource id="fs-vmstore" resource_agent="ocf:heartbeat:Filesystem" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
          <node name="ha-host3" id="3" cached="true"/>
        </resource>
      </clone>
      <resource id="vm-web1" resource_agent="ocf:heartbeat:VirtualDomain" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
      <resource id="vm-web2" resource_agent="ocf:heartbeat:VirtualDomain" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host2" id="2" cached="true"/>
      </resource>
      <resource id="vm-web3" resource_agent="ocf:heartbeat:VirtualDomain" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host3" id="3" cached="true"/>
      </resource>
      <resource id="vm-web4" resource_agent="ocf:heartbeat:VirtualDomain" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="ha-host1" id="1" cached="true"/>
      </resource>
    </resources>
  </cluster_status>
  <allocations_utilizations>
    <capacity node="ha-host1" comment="Original">
      <cpu>4</cpu>
      <memory>4096</memory>
    </capacity>
    <capacity node="ha-host2" comment="Original">
      <cpu>4</cpu>
      <memory>4096</memory>
    </capacity>
    <capacity node="ha-host3" comment="Original">
      <cpu>4</cpu>
      <memory>4096</memory>
    </capacity>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="200" id="fencing-sbd"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="0" id="fencing-sbd"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="0" id="fencing-sbd"/>
    <utilization resource="fencing-sbd" node="ha-host1" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host1" score="200" id="dlm-clone"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host2" score="200" id="dlm-clone"/>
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
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="200" id="dlm:0"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="0" id="dlm:0"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="0" id="dlm:0"/>
    <utilization resource="dlm:0" node="ha-host1" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="-INFINITY" id="dlm:1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="200" id="dlm:1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="0" id="dlm:1"/>
    <utilization resource="dlm:1" node="ha-host2" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="-INFINITY" id="dlm:2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="-INFINITY" id="dlm:2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="200" id="dlm:2"/>
    <utilization resource="dlm:2" node="ha-host3" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host1" score="200" id="fs-vmstore-clone"/>
    <node_weight function="pcmk__clone_allocate" node="ha-host2" score="200" id="fs-vmstore-clone"/>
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
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="200" id="fs-vmstore:0"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="-INFINITY" id="fs-vmstore:0"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="-INFINITY" id="fs-vmstore:0"/>
    <utilization resource="fs-vmstore:0" node="ha-host1" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="-INFINITY" id="fs-vmstore:1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="200" id="fs-vmstore:1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="-INFINITY" id="fs-vmstore:1"/>
    <utilization resource="fs-vmstore:1" node="ha-host2" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="-INFINITY" id="fs-vmstore:2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="-INFINITY" id="fs-vmstore:2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="200" id="fs-vmstore:2"/>
    <utilization resource="fs-vmstore:2" node="ha-host3" function="pcmk__finalize_assignment"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="200" id="vm-web4"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="0" id="vm-web4"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="0" id="vm-web4"/>
    <utilization resource="vm-web4" node="ha-host1" function="pcmk__finalize_assignment">
      <cpu>1</cpu>
      <memory>2048</memory>
    </utilization>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="0" id="vm-web2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="200" id="vm-web2"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="0" id="vm-web2"/>
    <utilization resource="vm-web2" node="ha-host2" function="pcmk__finalize_assignment">
      <cpu>1</cpu>
      <memory>2048</memory>
    </utilization>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="0" id="vm-web3"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="0" id="vm-web3"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="200" id="vm-web3"/>
    <utilization resource="vm-web3" node="ha-host3" function="pcmk__finalize_assignment">
      <cpu>1</cpu>
      <memory>2048</memory>
    </utilization>
    <node_weight function="pcmk__primitive_assign" node="ha-host1" score="0" id="vm-web1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host2" score="0" id="vm-web1"/>
    <node_weight function="pcmk__primitive_assign" node="ha-host3" score="0" id="vm-web1"/>
    <capacity node="ha-host1" comment="Remaining">
      <cpu>3</cpu>
      <memory>2048</memory>
    </capacity>
    <capacity node="ha-host2" comment="Remaining">
      <cpu>3</cpu>
      <memory>2048</memory>
    </capacity>
    <capacity node="ha-host3" comment="Remaining">
      <cpu>3</cpu>
      <memory>2048</memory>
    </capacity>
  </allocations_utilizations>
  <actions>
    <rsc_action action="restart" resource="fencing-sbd" source="ha-host1" reason="resource definition change"/>
    <rsc_action action="restart" resource="vm-web4" source="ha-host1" reason="resource definition change"/>
    <rsc_action action="restart" resource="vm-web2" source="ha-host2" reason="resource definition change"/>
    <rsc_action action="restart" resource="vm-web3" source="ha-host3" reason="resource definition change"/>
    <rsc_action action="restart" resource="dlm:0" source="ha-host1" reason="resource definition change"/>
    <rsc_action action="restart" resource="dlm:1" source="ha-host2" reason="resource definition change"/>
    <rsc_action action="restart" resource="dlm:2" source="ha-host3" reason="resource definition change"/>
    <rsc_action action="restart" resource="fs-vmstore:0" source="ha-host1" reason="resource definition change"/>
    <rsc_action action="restart" resource="fs-vmstore:1" source="ha-host2" reason="resource definition change"/>
    <rsc_action action="restart" resource="fs-vmstore:2" source="ha-host3" reason="resource definition change"/>
  </actions>
  <status code="0" message="OK"/>
</pacemaker-result>
