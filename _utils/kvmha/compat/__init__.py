"""What serves only programs and files of earlier releases. It stays; tests/compat checks it."""
