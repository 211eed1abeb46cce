"""Keeps the UEFI variables and the TPM state of each VM in the VM's folder. See ADR 43."""
