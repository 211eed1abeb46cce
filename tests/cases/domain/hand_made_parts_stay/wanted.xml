<domain type="kvm">
  <name>db1</name>
  <uuid>11111111-2222-3333-4444-555555555555</uuid>
  <memory unit="GiB">2</memory>
  <currentMemory unit="KiB">2097152</currentMemory>
  <vcpu>4</vcpu>
  <os>
    <type arch="x86_64" machine="pc-q35-7.2">hvm</type>
  </os>
  <features>
    <acpi/>
    <apic/>
  </features>
  <clock offset="utc"/>
  <!-- the vendor asked for this -->
  <cpu mode="host-passthrough"/>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>destroy</on_crash>
  <devices>
    <disk type="file" device="disk">
      <driver name="qemu" type="qcow2" cache="none" error_policy="stop" rerror_policy="report"/>
      <source file="/srv/vmstore/db1/disk0.qcow2"/>
      <target dev="vda" bus="virtio"/>
    </disk>
    <disk type="file" device="disk">
      <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="report"/>
      <source file="/srv/vmstore/db1/disk1.raw"/>
      <target dev="vdb" bus="virtio"/>
    </disk>
    <interface type="bridge">
      <mac address="52:54:00:91:e1:36"/>
      <source bridge="br0"/>
      <model type="virtio"/>
    </interface>
    <serial type="pty">
      <target port="0"/>
    </serial>
    <disk type="block" device="cdrom">
      <source dev="/dev/sr0"/>
      <target dev="sda" bus="sata"/>
    </disk>
    <interface type="network">
      <mac address="52:54:00:AA:BB:CC"/>
      <source network="default"/>
    </interface>
    <memballoon model="virtio"/>
  </devices>
  <metadata>
    <kvmha:owned xmlns:kvmha="urn:kvmha:domain:1">disk[vda] disk[vdb] interface[52:54:00:91:e1:36] serial memballoon @type name memory currentMemory vcpu os.type@arch os.type@machine os.type features.acpi features.apic clock@offset on_poweroff on_reboot on_crash disk[vda]@type disk[vda]@device disk[vda].driver@name disk[vda].driver@type disk[vda].driver@cache disk[vda].driver@error_policy disk[vda].driver@rerror_policy disk[vda].source@file disk[vda].target@dev disk[vda].target@bus disk[vdb]@type disk[vdb]@device disk[vdb].driver@name disk[vdb].driver@type disk[vdb].driver@cache disk[vdb].driver@error_policy disk[vdb].driver@rerror_policy disk[vdb].source@file disk[vdb].target@dev disk[vdb].target@bus interface[52:54:00:91:e1:36]@type interface[52:54:00:91:e1:36].mac@address interface[52:54:00:91:e1:36].source@bridge interface[52:54:00:91:e1:36].model@type serial@type serial.target@port memballoon@model</kvmha:owned>
  </metadata>
</domain>
