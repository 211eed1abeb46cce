"""The part of kvmha-network-wait that fences a dead host by SCSI reservations: ADR 111."""
