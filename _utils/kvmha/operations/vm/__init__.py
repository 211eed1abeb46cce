"""Operations on VMs."""
