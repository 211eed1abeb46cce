"""Measures the CPU, memory and I/O that running VMs use."""
