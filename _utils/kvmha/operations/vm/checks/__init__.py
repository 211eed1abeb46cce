"""Suspending the guest checks of VMs for a while. See ADR 85."""
