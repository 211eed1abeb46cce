storage.filesystems[0].options: noatime,acl,context="system_u:object_r:virt_image_t:s0"
