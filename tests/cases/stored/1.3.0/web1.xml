<domain type="qemu">
  <name>web1</name>
  <uuid>5e6cbbdc-e092-5378-bdca-b0263df811b5</uuid>
  <memory unit="KiB">32768</memory>
  <currentMemory unit="KiB">32768</currentMemory>
  <vcpu>1</vcpu>
  <os>
    <type arch="x86_64">hvm</type>
  </os>
  <features>
    <acpi/>
    <apic/>
  </features>
  <clock offset="utc"/>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>destroy</on_crash>
  <devices>
    <disk type="file" device="disk">
      <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="report"/>
      <source file="/srv/vmstore/web1/disk0.raw"/>
      <target dev="hda" bus="ide"/>
    </disk>
    <serial type="file">
      <source path="/srv/vmstore/web1/serial.log" append="on"/>
      <target port="0"/>
    </serial>
    <memballoon model="virtio"/>
  </devices>
  <metadata>
    <kvmha:owned xmlns:kvmha="urn:kvmha:domain:1">disk[hda] serial memballoon @type name memory currentMemory vcpu os.type@arch os.type features.acpi features.apic clock@offset on_poweroff on_reboot on_crash disk[hda]@type disk[hda]@device disk[hda].driver@name disk[hda].driver@type disk[hda].driver@cache disk[hda].driver@error_policy disk[hda].driver@rerror_policy disk[hda].source@file disk[hda].target@dev disk[hda].target@bus serial@type serial.source@path serial.source@append serial.target@port memballoon@model</kvmha:owned>
  </metadata>
</domain>
