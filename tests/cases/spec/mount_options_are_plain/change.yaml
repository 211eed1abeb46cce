storage.filesystems[0].options: "noatime, acl"
