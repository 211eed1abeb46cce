"""Building, comparing and reading libvirt's domain XML. No I/O."""
