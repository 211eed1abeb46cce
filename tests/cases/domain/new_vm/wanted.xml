<domain type="kvm">
  <name>db1</name>
  <uuid>038eeaa9-3330-54df-9034-8608018040bc</uuid>
  <memory unit="KiB">2097152</memory>
  <currentMemory unit="KiB">2097152</currentMemory>
  <vcpu>2</vcpu>
  <os>
    <type arch="x86_64" machine="q35">hvm</type>
    <boot dev="hd"/>
    <boot dev="cdrom"/>
  </os>
  <features>
    <acpi/>
    <apic/>
  </features>
  <clock offset="utc"/>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>preserve</on_crash>
  <devices>
    <disk type="file" device="disk">
      <driver name="qemu" type="qcow2" cache="none" error_policy="stop" rerror_policy="report" discard="unmap"/>
      <source file="/srv/vmstore/db1/disk0.qcow2"/>
      <target dev="vda" bus="virtio"/>
      <address type="pci" domain="0x0000" bus="0x05" slot="0x00" function="0x0"/>
    </disk>
    <disk type="file" device="disk">
      <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="report" discard="unmap"/>
      <source file="/srv/vmstore/db1/disk1.raw"/>
      <target dev="vdb" bus="virtio"/>
      <address type="pci" domain="0x0000" bus="0x06" slot="0x00" function="0x0"/>
    </disk>
    <interface type="bridge">
      <mac address="52:54:00:91:e1:36"/>
      <source bridge="br0"/>
      <model type="virtio"/>
      <address type="pci" domain="0x0000" bus="0x01" slot="0x00" function="0x0"/>
    </interface>
    <interface type="bridge">
      <mac address="52:54:00:84:37:06"/>
      <source bridge="br1"/>
      <model type="e1000"/>
      <address type="pci" domain="0x0000" bus="0x02" slot="0x00" function="0x0"/>
    </interface>
    <serial type="pty">
      <log file="/var/log/libvirt/qemu/db1-serial.log" append="on"/>
      <target port="0"/>
    </serial>
    <memballoon model="virtio">
      <address type="pci" domain="0x0000" bus="0x07" slot="0x00" function="0x0"/>
    </memballoon>
    <channel type="unix">
      <target type="virtio" name="org.qemu.guest_agent.0"/>
    </channel>
    <rng model="virtio">
      <backend model="random">/dev/urandom</backend>
      <address type="pci" domain="0x0000" bus="0x08" slot="0x00" function="0x0"/>
    </rng>
    <graphics type="vnc">
      <listen type="socket"/>
    </graphics>
    <video>
      <model type="vga"/>
      <address type="pci" domain="0x0000" bus="0x00" slot="0x01" function="0x0"/>
    </video>
    <panic model="isa"/>
    <disk type="file" device="cdrom">
      <driver name="qemu" type="raw"/>
      <target dev="sde" bus="sata"/>
      <readonly/>
      <alias name="ua-cdrom"/>
    </disk>
    <controller type="usb" index="0" model="qemu-xhci">
      <address type="pci" domain="0x0000" bus="0x03" slot="0x00" function="0x0"/>
    </controller>
    <controller type="virtio-serial" index="0">
      <address type="pci" domain="0x0000" bus="0x04" slot="0x00" function="0x0"/>
    </controller>
    <controller type="pci" index="1" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x02" function="0x0" multifunction="on"/>
    </controller>
    <controller type="pci" index="2" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x02" function="0x1"/>
    </controller>
    <controller type="pci" index="3" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x02" function="0x2"/>
    </controller>
    <controller type="pci" index="4" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x02" function="0x3"/>
    </controller>
    <controller type="pci" index="5" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x02" function="0x4"/>
    </controller>
    <controller type="pci" index="6" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x02" function="0x5"/>
    </controller>
    <controller type="pci" index="7" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x02" function="0x6"/>
    </controller>
    <controller type="pci" index="8" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x02" function="0x7"/>
    </controller>
    <controller type="pci" index="9" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x03" function="0x0" multifunction="on"/>
    </controller>
    <controller type="pci" index="10" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x03" function="0x1"/>
    </controller>
    <controller type="pci" index="11" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x03" function="0x2"/>
    </controller>
    <controller type="pci" index="12" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x03" function="0x3"/>
    </controller>
    <controller type="pci" index="13" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x03" function="0x4"/>
    </controller>
    <controller type="pci" index="14" model="pcie-root-port">
      <address type="pci" domain="0x0000" bus="0x00" slot="0x03" function="0x5"/>
    </controller>
  </devices>
  <cpu mode="custom" match="exact" check="none">
    <model fallback="forbid">Westmere</model>
  </cpu>
  <pm>
    <suspend-to-mem enabled="no"/>
    <suspend-to-disk enabled="no"/>
  </pm>
  <metadata>
    <created:hardware xmlns:created="urn:kvmha:hardware:1" os="linux" type="kvm" cpu="Westmere" machine="q35" panic="isa" cdrom="yes"/>
    <kvmha:owned xmlns:kvmha="urn:kvmha:domain:1">disk[vda] disk[vdb] interface[52:54:00:91:e1:36] interface[52:54:00:84:37:06] serial memballoon channel[org.qemu.guest_agent.0] rng graphics[vnc] video panic disk[sde] @type name memory currentMemory vcpu os.type@arch os.type@machine os.type os.boot@dev os.boot[2]@dev features.acpi features.apic clock@offset on_poweroff on_reboot on_crash disk[vda]@type disk[vda]@device disk[vda].driver@name disk[vda].driver@type disk[vda].driver@cache disk[vda].driver@error_policy disk[vda].driver@rerror_policy disk[vda].driver@discard disk[vda].source@file disk[vda].target@dev disk[vda].target@bus disk[vdb]@type disk[vdb]@device disk[vdb].driver@name disk[vdb].driver@type disk[vdb].driver@cache disk[vdb].driver@error_policy disk[vdb].driver@rerror_policy disk[vdb].driver@discard disk[vdb].source@file disk[vdb].target@dev disk[vdb].target@bus interface[52:54:00:91:e1:36]@type interface[52:54:00:91:e1:36].mac@address interface[52:54:00:91:e1:36].source@bridge interface[52:54:00:91:e1:36].model@type interface[52:54:00:84:37:06]@type interface[52:54:00:84:37:06].mac@address interface[52:54:00:84:37:06].source@bridge interface[52:54:00:84:37:06].model@type serial@type serial.log@file serial.log@append serial.target@port memballoon@model channel[org.qemu.guest_agent.0]@type channel[org.qemu.guest_agent.0].target@type channel[org.qemu.guest_agent.0].target@name rng@model rng.backend@model rng.backend graphics[vnc]@type graphics[vnc].listen@type video.model@type panic@model disk[sde]@type disk[sde]@device disk[sde].driver@name disk[sde].driver@type disk[sde].target@dev disk[sde].target@bus disk[sde].readonly disk[sde].alias@name cpu@mode cpu@match cpu@check cpu.model@fallback cpu.model pm.suspend-to-mem@enabled pm.suspend-to-disk@enabled metadata.hardware@os metadata.hardware@type metadata.hardware@cpu metadata.hardware@machine metadata.hardware@panic metadata.hardware@cdrom</kvmha:owned>
  </metadata>
</domain>
