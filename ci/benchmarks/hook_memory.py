"""The peak memory of the hook Jobs at the largest sizes. Jobs need an API server, so scenarios measure them on the test bed."""

from __future__ import annotations

import subprocess

from .measure import ROOT, Failed

SCENARIOS = ("redis-large", "rocketmq-large", "rabbitmq-large")
TARGET_MEGABYTES = 64


def run(_runs: int) -> None:
    """Runs each scenario once; they print their figures."""
    print(f"Peak memory of the Jobs (target: under {TARGET_MEGABYTES} MB allocated):", flush=True)
    if subprocess.run([ROOT / "ci/accept", *SCENARIOS], check=False).returncode:
        raise Failed("a scenario failed; the lines above say why")
