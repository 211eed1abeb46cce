"""The released name of the hosts' command."""

import runpy

if __name__ == "__main__":
    runpy.run_module("kvmha.unattended.command.main", run_name="__main__", alter_sys=True)
