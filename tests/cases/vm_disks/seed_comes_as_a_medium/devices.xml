<disk type="file" device="disk">
  <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="report"/>
  <source file="/srv/vmstore/web1/disk0.raw"/>
  <target dev="vda" bus="virtio"/>
</disk>
<disk type="file" device="disk">
  <driver name="qemu" type="raw" cache="none" error_policy="stop" rerror_policy="report"/>
  <source file="/srv/vmstore/web1/disk1.raw"/>
  <target dev="sda" bus="sata"/>
</disk>
<disk type="file" device="disk">
  <driver name="qemu" type="raw"/>
  <source file="/srv/vmstore/web1/seed.iso"/>
  <target dev="vdzz" bus="virtio"/>
  <readonly/>
</disk>
