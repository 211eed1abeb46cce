"""Filesystems and physical volumes that grow into their enlarged devices.

A host keeps the size of a LUN until it rescans, and would get I/O errors beyond the old end. So
each node rescans, and the master grows a layer, since only it hears all hosts; a highstate does
not. Waiting for a host is a note, so that other changes stay possible. A plan asks the array with
READ CAPACITY, which leaves the kernel's size unchanged. Sizes are measured and never recorded, so
the next deployment continues an interrupted one.
"""
