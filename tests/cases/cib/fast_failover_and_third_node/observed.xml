<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="71s"/>
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="stop"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <primitive id="fencing-sbd" class="stonith" type="external/sbd">
        <instance_attributes id="fencing-sbd-instance_attributes">
          <nvpair id="fencing-sbd-instance_attributes-pcmk_delay_base" name="pcmk_delay_base" value="ha-host1:30s"/>
          <nvpair id="fencing-sbd-instance_attributes-pcmk_monitor_action" name="pcmk_monitor_action" value="list"/>
          <nvpair id="fencing-sbd-instance_attributes-pcmk_host_check" name="pcmk_host_check" value="none"/>
        </instance_attributes>
        <meta_attributes id="fencing-sbd-meta_attributes">
          <nvpair id="fencing-sbd-meta_attributes-migration-threshold" name="migration-threshold" value="1"/>
          <nvpair id="fencing-sbd-meta_attributes-failure-timeout" name="failure-timeout" value="60s"/>
        </meta_attributes>
        <operations>
          <op id="fencing-sbd-start-0s" name="start" interval="0s" timeout="60s"/>
          <op id="fencing-sbd-monitor-120s" name="monitor" interval="120s" timeout="60s"/>
          <op id="fencing-sbd-stop-0s" name="stop" interval="0s" timeout="120s"/>
        </operations>
      </primitive>
      <primitive id="fencing-reservation" class="stonith" type="fence_kvmha">
        <instance_attributes id="fencing-reservation-instance_attributes">
          <nvpair id="fencing-reservation-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="ha-host1 ha-host2"/>
          <nvpair id="fencing-reservation-instance_attributes-pcmk_host_check" name="pcmk_host_check" value="static-list"/>
          <nvpair id="fencing-reservation-instance_attributes-pcmk_reboot_retries" name="pcmk_reboot_retries" value="1"/>
          <nvpair id="fencing-reservation-instance_attributes-pcmk_off_retries" name="pcmk_off_retries" value="1"/>
        </instance_attributes>
        <operations>
          <op id="fencing-reservation-start-0s" name="start" interval="0s" timeout="60s"/>
          <op id="fencing-reservation-monitor-120s" name="monitor" interval="120s" timeout="60s"/>
        </operations>
      </primitive>
    </resources>
    <constraints/>
    <fencing-topology>
      <fencing-level id="fl-ha-host1-1" target="ha-host1" index="1" devices="fencing-reservation"/>
      <fencing-level id="fl-ha-host1-2" target="ha-host1" index="2" devices="fencing-sbd"/>
      <fencing-level id="fl-ha-host2-1" target="ha-host2" index="1" devices="fencing-reservation"/>
      <fencing-level id="fl-ha-host2-2" target="ha-host2" index="2" devices="fencing-sbd"/>
    </fencing-topology>
    <rsc_defaults>
      <meta_attributes id="rsc-options">
        <nvpair id="rsc-options-resource-stickiness" name="resource-stickiness" value="200"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
