"""Moving a whole VM to another filesystem: ADR 82."""
