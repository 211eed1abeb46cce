"""The facts that nodes report, and their readers."""
