"""The serial console and the screen of a VM."""
