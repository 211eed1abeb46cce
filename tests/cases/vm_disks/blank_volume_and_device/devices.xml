<disk type="block" device="disk">
  <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="report"/>
  <source dev="/dev/vg-vms/db1"/>
  <target dev="vda" bus="virtio"/>
</disk>
<disk type="block" device="disk">
  <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="report"/>
  <source dev="/dev/disk/by-id/scsi-db1"/>
  <target dev="sda" bus="scsi"/>
</disk>
