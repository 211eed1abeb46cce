"""Can this VM run there? See ADR 79. Also the SSH keys for live migration."""
