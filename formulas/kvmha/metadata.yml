description:
  Highly available virtual machines on KVM hosts - corosync, SBD fencing, Pacemaker, OCFS2 and
  libvirt. Assign it to a system group that contains exactly the hosts of one cluster.
group: virtualization
after: []
