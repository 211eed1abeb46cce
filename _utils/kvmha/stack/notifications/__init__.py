"""Mail and webhooks about failures, sent by the nodes themselves. See ADR 56."""
