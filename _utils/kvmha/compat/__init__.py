"""Adapters for programs and files of earlier releases. They stay; tests/compat checks them."""
