"""The files of VMs on shared storage, and the locks that guard them."""
