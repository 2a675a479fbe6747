"""Tests of the alert that predicts a full volume, over days of usage."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from .cases import Document, Topology
from .rule_tests import NAMESPACE, RELEASE

ALERT = "VolumeFullSoon"
CAPACITY_METRIC = "kubelet_volume_stats_capacity_bytes"
GIBIBYTE = 2**30
CAPACITY = 100 * GIBIBYTE
# The used share of a volume in each minute.
Usage = Callable[[int], float]


def test(topology: Topology, rule: Document, usage: Usage, hours_left: dict[int, int | None]) -> Document:
    """Asserts the prediction in whole hours, or its absence, at some hours after the start."""
    claim = next(series for series in topology.healthy if series.startswith(CAPACITY_METRIC)).partition("{")[2]
    labels = f'{{namespace="{NAMESPACE}",' + claim.replace("F-", f"{RELEASE}-{topology.chart}-")
    used = [int(CAPACITY * usage(minute)) for minute in range(60 * max(hours_left) + 1)]
    values = {"used": used, "available": [CAPACITY - one for one in used]}
    return {
        "name": f"{topology.chart}: {ALERT} at {hours_left}",
        "input_series": [
            {"series": f"kubelet_volume_stats_{name}_bytes{labels}", "values": " ".join(map(str, values[name]))} for name in values
        ],
        "promql_expr_test": [
            {
                "expr": f"round(max({rule['expr']}) / 3600)",
                "eval_time": f"{hour}h",
                "exp_samples": [] if left is None else [{"labels": "{}", "value": left}],
            }
            for hour, left in hours_left.items()
        ],
    }


def tests(topology: Topology, rule: Document) -> Iterator[Document]:
    """Steady growth is predicted against the product's own limit. Periodic growth and clean-up is not."""
    if not any(series.startswith(CAPACITY_METRIC) for series in topology.healthy):
        return
    if topology.product == "RocketMQ":
        yield test(topology, rule, lambda minute: minute / 60 / 200, {90: None, 120: 60})
        yield test(topology, rule, lambda minute: 0.55 + 0.25 * (minute % 1440) / 1440, dict.fromkeys(range(1, 120, 3)))
    elif topology.product == "Redis":
        yield test(topology, rule, lambda minute: minute / 60 / 100, {60: None, 90: 10})
        yield test(topology, rule, lambda minute: 0.3 + (minute % 100) / 300 + 0.3 * (minute % 100 == 99), dict.fromkeys(range(1, 24)))
    else:
        # The default free disk limit is half a GiB, which takes 5 hours at this rate.
        yield test(topology, rule, lambda minute: 0.97 + minute / 60 / 1000, {3: 22})
