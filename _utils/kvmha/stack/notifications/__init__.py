"""Which events are sent, and their outbox. The watcher sends them: see ADR 56."""
