"""The kernel's table of mounts."""

from __future__ import annotations

from kvmha.stack.host.format_fstab import Mount, mountinfo


def test_mountinfo_has_any_number_of_optional_fields_and_escaped_or_empty_names():
    text = (
        "29 1 254:1 / / rw,relatime shared:1 master:2 - ext4 /dev/vda1 rw\n"
        "61 29 0:48 /@ /srv/my\\040vms\xa0a rw - btrfs /dev/sdb rw,subvol=/@\n"
        "62 29 0:49 / /mnt rw - tmpfs  rw\n"
    )
    assert mountinfo(text) == [
        Mount("29", "254:1", "/", "/dev/vda1"),
        Mount("61", "0:48", "/srv/my vms\xa0a", "/dev/sdb"),
        Mount("62", "0:49", "/mnt", ""),
    ]
