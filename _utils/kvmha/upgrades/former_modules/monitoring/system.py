"""Entry point of the metrics timer for systemd units from release 1.0 or 1.1."""

import runpy

if __name__ == "__main__":
    runpy.run_module("kvmha.unattended.metrics", run_name="__main__", alter_sys=True)
