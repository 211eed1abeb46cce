"""The released name of the timer for backups."""

import runpy

if __name__ == "__main__":
    runpy.run_module("kvmha.unattended.backup_schedule", run_name="__main__", alter_sys=True)
