"""The guard that keeps an image's header from choosing the files that root opens. See ADR 96."""
