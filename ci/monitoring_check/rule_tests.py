"""Turns the cases into unit tests for `promtool test rules`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from .cases import Document, Rising, State, Topology

NAMESPACE, RELEASE = "shop", "orders"
# States, each with the number of minutes that it lasts.
Timeline = list[tuple[State, int]]


def samples(series: str, timeline: Timeline) -> str:
    """One series in promtool's notation."""
    words, total = [], 0
    for state, minutes in timeline:
        value = state.get(series)
        if value is None:
            words.append(f"stale _x{minutes - 1}")
        elif isinstance(value, Rising):
            words.append(f"{total}+{value.step}x{minutes - 1}")
            total += value.step * minutes
        else:
            words.append(f"{value}+0x{minutes - 1}")
    return " ".join(words)


def inputs(timeline: Timeline, full_name: str, namespace: str = NAMESPACE) -> list[Document]:
    """The series of one release. Two jobs scrape each, as when pod annotations and a ServiceMonitor overlap."""
    return [
        {
            "series": series.replace("F-", f"{full_name}-").replace("{", f'{{namespace="{namespace}",job="{job}",'),
            "values": samples(series, timeline),
        }
        for series in sorted({series for state, _ in timeline for series in state})
        for job in ("a", "b")
    ]


def expect(query: str, minute: int, names: list[str]) -> Document:
    """Asserts which alerts a query over ALERTS returns."""
    expected = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in names]
    return {"expr": f"group by (alertname) ({query})", "eval_time": f"{minute}m", "exp_samples": expected}


def fault_test(topology: Topology, rule: Document, change: State) -> Document:
    """The alert is silent, fires and resolves. Two neighboring releases do the opposite, which must make no difference."""
    name, healthy, faulty = f"{RELEASE}-{topology.chart}", topology.healthy, topology.healthy | change
    opposite = [(faulty, 20), (healthy, 20), (faulty, 30)]
    series = inputs([(healthy, 20), (faulty, 20), (healthy, 30)], name) + inputs(opposite, f"{name}-2") + inputs(opposite, name, "other")
    cited = "".join(f',{label}!=""' for label in re.findall(r"\$labels\.(\w+)", rule["annotations"]["description"]))
    firing = f'ALERTS{{alertstate="firing",namespace="{NAMESPACE}",release="{RELEASE}"{cited}}}'
    return {
        "name": f"{topology.chart}: {rule['alert']}",
        "input_series": [one for one in series if one["series"].partition("{")[0] in rule["expr"]],
        "promql_expr_test": [expect("ALERTS", 19, []), expect(firing, 39, [rule["alert"]]), expect("ALERTS", 69, [])],
    }


def release_tests(topology: Topology) -> Iterator[Document]:
    """Tests of all rules together."""
    name, healthy = f"{RELEASE}-{topology.chart}", topology.healthy
    yield {
        "name": f"{topology.chart}: a slow install is not critical, and healthy states are silent",
        "input_series": inputs([({}, 10), (healthy, 7), (healthy | topology.harmless, 4)], name),
        "promql_expr_test": [
            expect('count_over_time(ALERTS{severity="critical",alertstate="firing"}[1h])', 20, []),
            expect("ALERTS", 16, []),
            expect("ALERTS", 20, []),
        ],
    }
    outage = "RocketMQNoWritableBroker" if topology.product == "RocketMQ" else f"{topology.product}Down"
    yield {
        "name": f"{topology.chart}: a release that never starts is critical",
        "promql_expr_test": [expect(f'ALERTS{{alertname="{outage}",alertstate="firing"}}', 18, [outage])],
    }


def scale_out_test(topology: Topology) -> Document:
    """For the rules of a larger size: the new pods take ten minutes to appear, and no critical alert fires."""
    return {
        "name": f"{topology.chart}: scale-out",
        "input_series": inputs([(topology.healthy, 11)], f"{RELEASE}-{topology.chart}"),
        "promql_expr_test": [expect('ALERTS{severity="critical"}', 10, [])],
    }
