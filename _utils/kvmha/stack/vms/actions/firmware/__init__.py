"""The UEFI variables and the TPM state of a VM, kept in its folder: ADR 43."""
