"""The released name of the timer for metrics."""

import runpy

if __name__ == "__main__":
    runpy.run_module("kvmha.unattended.metrics", run_name="__main__", alter_sys=True)
