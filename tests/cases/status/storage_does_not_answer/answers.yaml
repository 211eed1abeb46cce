# Link 0 is lost, and DLM speaks over nothing else: who needs a lock of ha-host1 waits for it.
all: {locks_over: tcp}
ha-host2:
  errors:
    storage at /srv/vmstore: "no response since 2026-11-27 17:58:12 UTC"
    heartbeats: "no response since 2026-11-27 17:58:12 UTC"
ha-host3:
  errors:
    storage at /srv/vmstore: "no response since 2026-11-27 17:58:13 UTC"
