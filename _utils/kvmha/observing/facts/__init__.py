"""The facts that nodes report."""
