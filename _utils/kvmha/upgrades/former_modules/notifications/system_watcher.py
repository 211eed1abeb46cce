"""The released name of the watcher."""

import runpy

if __name__ == "__main__":
    runpy.run_module("kvmha.unattended.watcher.watcher", run_name="__main__", alter_sys=True)
