<?xml version='1.0' encoding='UTF-8'?>
<testsuites>
  <testsuite name="kvmha.alpha.cut2" tests="9" failures="4" errors="0" skipped="0" time="31.500" timestamp="2026-11-27T19:00:00">
    <properties>
      <property name="id" value="cut2-20261127T190000Z"/>
      <property name="verdict" value="broken"/>
      <property name="looks" value="16"/>
      <property name="setting fencing" value="none"/>
      <property name="setting msgwait" value="10s"/>
      <property name="setting no-quorum-policy" value="ignore"/>
      <property name="setting token" value="3s"/>
      <property name="setting two_node" value="yes"/>
      <property name="setting wait_for_all" value="no"/>
      <property name="setting watchdog timeout" value="5s"/>
      <property name="version corosync" value="3.1.7"/>
      <property name="version kvmha" value="0.1.0"/>
      <property name="version pacemaker" value="2.1.5"/>
      <property name="version salt" value="3008.3"/>
    </properties>
    <testcase classname="alpha.cut2" name="step 1: baseline" time="1.000"/>
    <testcase classname="alpha.cut2" name="step 2: cut 1-2" time="16.000">
      <failure type="broken" message="Both partitions have quorum.; db1 runs on ha-host1 and on ha-host2.">Both partitions have quorum.
db1 runs on ha-host1 and on ha-host2.
observed: ha-host1 with quorum, DC ha-host1
observed: ha-host2 with quorum, DC ha-host2
predicted: ha-host1 without quorum; ha-host2 without quorum</failure>
    </testcase>
    <testcase classname="alpha.cut2" name="At most one partition has quorum" time="31.500">
      <failure type="broken" message="ha-host1 alone and ha-host2 alone both say they have quorum">at 22.0 s: ha-host1 alone and ha-host2 alone both say they have quorum</failure>
    </testcase>
    <testcase classname="alpha.cut2" name="Without quorum nothing runs" time="31.500"/>
    <testcase classname="alpha.cut2" name="No VM runs on two nodes" time="31.500">
      <failure type="broken" message="virsh list: db1 running on ha-host1, pid 4711, and on ha-host2, pid 1508; last write of ha-host2 at 25.8 s">at 26.0 s: virsh list: db1 running on ha-host1, pid 4711, and on ha-host2, pid 1508; last write of ha-host2 at 25.8 s</failure>
    </testcase>
    <testcase classname="alpha.cut2" name="No address is held twice" time="31.500"/>
    <testcase classname="alpha.cut2" name="No disk has two writers" time="31.500"/>
    <testcase classname="alpha.cut2" name="What was acknowledged is still there" time="31.500"/>
    <testcase classname="alpha.cut2" name="The drill ran to its end and the cluster is healed" time="31.500">
      <failure type="broken" message="Broken at 22.0 s: “At most one partition has quorum”, “No VM runs on two nodes” did not hold. cut2 ended there; alpha is healed.">db1 was stopped on ha-host2 before its host was let back in</failure>
    </testcase>
  </testsuite>
</testsuites>
