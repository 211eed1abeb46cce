<?xml version='1.0' encoding='UTF-8'?>
<testsuites>
  <testsuite name="kvmha.alpha.lose_link" tests="9" failures="1" errors="0" skipped="0" time="14.400" timestamp="2026-11-27T19:00:00">
    <properties>
      <property name="id" value="lose_link-20261127T190000Z"/>
      <property name="verdict" value="interrupted"/>
      <property name="looks" value="8"/>
      <property name="setting fencing" value="sbd, 1 disk"/>
      <property name="setting msgwait" value="10s"/>
      <property name="setting no-quorum-policy" value="stop"/>
      <property name="setting token" value="3s"/>
      <property name="setting wait_for_all" value="no"/>
      <property name="setting watchdog timeout" value="5s"/>
      <property name="version corosync" value="3.1.7"/>
      <property name="version kvmha" value="0.1.0"/>
      <property name="version pacemaker" value="2.1.5"/>
      <property name="version salt" value="3008.3"/>
    </properties>
    <testcase classname="alpha.lose_link" name="step 1: baseline" time="1.000"/>
    <testcase classname="alpha.lose_link" name="step 2: link 1 down" time="3.000"/>
    <testcase classname="alpha.lose_link" name="At most one partition has quorum" time="14.400"/>
    <testcase classname="alpha.lose_link" name="Without quorum nothing runs" time="14.400"/>
    <testcase classname="alpha.lose_link" name="No VM runs on two nodes" time="14.400"/>
    <testcase classname="alpha.lose_link" name="No address is held twice" time="14.400"/>
    <testcase classname="alpha.lose_link" name="No disk has two writers" time="14.400"/>
    <testcase classname="alpha.lose_link" name="What was acknowledged is still there" time="14.400"/>
    <testcase classname="alpha.lose_link" name="The drill ran to its end and the cluster is healed" time="14.400">
      <failure type="interrupted" message="Interrupted after 14 s and 2 steps of lose_link; alpha is NOT healed.">ha-host2 does not respond: its dead-man timer ends by itself within 120 s</failure>
    </testcase>
  </testsuite>
</testsuites>
