<domain type="kvm">
  <name>win1</name>
  <uuid>229d3329-2254-59d7-9ad6-5712b15d3653</uuid>
  <memory unit="KiB">8388608</memory>
  <currentMemory unit="KiB">8388608</currentMemory>
  <vcpu>1</vcpu>
  <os firmware="efi">
    <type arch="x86_64" machine="pc-q35-7.2">hvm</type>
    <firmware>
      <feature enabled="yes" name="enrolled-keys"/>
      <feature enabled="yes" name="secure-boot"/>
    </firmware>
    <loader secure="yes"/>
    <boot dev="hd"/>
    <boot dev="cdrom"/>
    <nvram>/srv/vmstore/win1/win1_VARS.fd</nvram>
  </os>
  <features>
    <acpi/>
    <apic/>
    <smm state="on"/>
    <hyperv>
      <relaxed state="on"/>
      <vapic state="on"/>
      <spinlocks state="on" retries="8191"/>
      <vpindex state="on"/>
      <runtime state="on"/>
      <synic state="on"/>
      <stimer state="on"/>
      <frequencies state="on"/>
      <tlbflush state="on"/>
      <ipi state="on"/>
    </hyperv>
  </features>
  <clock offset="localtime">
    <timer name="rtc" tickpolicy="catchup"/>
    <timer name="pit" tickpolicy="delay"/>
    <timer name="hpet" present="no"/>
    <timer name="hypervclock" present="yes"/>
  </clock>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>restart</on_reboot>
  <on_crash>preserve</on_crash>
  <devices>
    <disk type="file" device="disk">
      <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="report" discard="unmap"/>
      <source file="/srv/vmstore/win1/system.raw"/>
      <target dev="vda" bus="virtio"/>
      <address type="pci" domain="0x0000" bus="0x03" slot="0x00" function="0x0"/>
    </disk>
    <disk type="file" device="cdrom">
      <driver name="qemu" type="raw"/>
      <source file="/srv/vmstore/iso/virtio-win.iso" startupPolicy="optional"/>
      <target dev="sdf" bus="sata"/>
      <readonly/>
    </disk>
    <serial type="pty">
      <log file="/var/log/libvirt/qemu/win1-serial.log" append="on"/>
      <target port="0"/>
    </serial>
    <memballoon model="virtio">
      <address type="pci" domain="0x0000" bus="0x04" slot="0x00" function="0x0"/>
    </memballoon>
    <channel type="unix">
      <target type="virtio" name="org.qemu.guest_agent.0"/>
    </channel>
    <rng model="virtio">
      <backend model="random">/dev/urandom</backend>
      <address type="pci" domain="0x0000" bus="0x05" slot="0x00" function="0x0"/>
    </rng>
    <graphics type="vnc">
      <listen type="socket"/>
    </graphics>
    <video>
      <model type="vga"/>
      <address type="pci" domain="0x0000" bus="0x00" slot="0x01" function="0x0"/>
    </video>
    <panic model="isa"/>
    <tpm model="tpm-crb">
      <backend type="emulator" version="2.0" persistent_state="yes"/>
    </tpm>
    <input type="tablet" bus="usb"/>
    <disk type="file" device="cdrom">
      <driver name="qemu" type="raw"/>
      <target dev="sde" bus="sata"/>
      <readonly/>
      <alias name="ua-cdrom"/>
      <source file="/srv/vmstore/iso/windows.iso" startupPolicy="optional"/>
    </disk>
    <controller type="usb" index="0" model="qemu-xhci">
      <address type="pci" domain="0x0000" bus="0x01" slot="0x00" function="0x0"/>
    </controller>
    <controller type="virtio-serial" index="0">
      <address type="pci" domain="0x0000" bus="0x02" slot="0x00" function="0x0"/>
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
  </devices>
  <cpu mode="custom" match="exact" check="none">
    <model fallback="forbid">Skylake-Server-noTSX-IBRS</model>
    <topology sockets="1" cores="1" threads="1"/>
  </cpu>
  <pm>
    <suspend-to-mem enabled="no"/>
    <suspend-to-disk enabled="no"/>
  </pm>
  <genid>43dc0cf8-809b-4adb-9bea-a9abb5f3d90e</genid>
  <metadata>
    <created:hardware xmlns:created="urn:kvmha:hardware:1" os="windows" type="kvm" cpu="Skylake-Server-noTSX-IBRS" machine="pc-q35-7.2" panic="isa" version="2" cdrom="yes"/>
    <kvmha:owned xmlns:kvmha="urn:kvmha:domain:1">disk[vda] disk[sdf] serial memballoon channel[org.qemu.guest_agent.0] rng graphics[vnc] video panic tpm input[tablet.usb] disk[sde] @type name memory currentMemory vcpu os@firmware os.type@arch os.type@machine os.type os.firmware.feature[enrolled-keys]@enabled os.firmware.feature[enrolled-keys]@name os.firmware.feature[secure-boot]@enabled os.firmware.feature[secure-boot]@name os.loader@secure os.boot@dev os.boot[2]@dev features.acpi features.apic features.smm@state features.hyperv.relaxed@state features.hyperv.vapic@state features.hyperv.spinlocks@state features.hyperv.spinlocks@retries features.hyperv.vpindex@state features.hyperv.runtime@state features.hyperv.synic@state features.hyperv.stimer@state features.hyperv.frequencies@state features.hyperv.tlbflush@state features.hyperv.ipi@state clock@offset clock.timer[rtc]@name clock.timer[rtc]@tickpolicy clock.timer[pit]@name clock.timer[pit]@tickpolicy clock.timer[hpet]@name clock.timer[hpet]@present clock.timer[hypervclock]@name clock.timer[hypervclock]@present on_poweroff on_reboot on_crash disk[vda]@type disk[vda]@device disk[vda].driver@name disk[vda].driver@type disk[vda].driver@cache disk[vda].driver@error_policy disk[vda].driver@rerror_policy disk[vda].driver@discard disk[vda].source@file disk[vda].target@dev disk[vda].target@bus disk[sdf]@type disk[sdf]@device disk[sdf].driver@name disk[sdf].driver@type disk[sdf].source@file disk[sdf].source@startupPolicy disk[sdf].target@dev disk[sdf].target@bus disk[sdf].readonly serial@type serial.log@file serial.log@append serial.target@port memballoon@model channel[org.qemu.guest_agent.0]@type channel[org.qemu.guest_agent.0].target@type channel[org.qemu.guest_agent.0].target@name rng@model rng.backend@model rng.backend graphics[vnc]@type graphics[vnc].listen@type video.model@type panic@model tpm@model tpm.backend@type tpm.backend@version input[tablet.usb]@type input[tablet.usb]@bus disk[sde]@type disk[sde]@device disk[sde].driver@name disk[sde].driver@type disk[sde].target@dev disk[sde].target@bus disk[sde].readonly disk[sde].alias@name cpu@mode cpu@match cpu@check cpu.model@fallback cpu.model cpu.topology@sockets cpu.topology@cores cpu.topology@threads pm.suspend-to-mem@enabled pm.suspend-to-disk@enabled genid metadata.hardware@os metadata.hardware@type metadata.hardware@cpu metadata.hardware@machine metadata.hardware@panic metadata.hardware@version metadata.hardware@cdrom</kvmha:owned>
  </metadata>
</domain>
