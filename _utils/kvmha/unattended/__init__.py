"""The programs that run on each host without Salt: watcher, timers, and the command ``kvmha``."""
