"""Suspending the guest checks of VMs for a while."""
