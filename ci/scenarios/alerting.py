"""Assertions that the alert scenarios of all families share."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable
from dataclasses import dataclass

from .chart_release import ChartRelease
from .prometheus import Monitoring
from .trial import until

PRODUCT_METRIC = re.compile(r"\b((?:redis|rocketmq|rabbitmq|kubelet|container|midships)_\w+)\{")
TIMEOUT = 300


def alert_values(product: str, quick: str, **thresholds: int) -> dict:
    """Enables monitoring, with a short pending period for the space-separated alerts."""
    alerts = {
        "enabled": True,
        "format": "ConfigMap",
        "labels": {"team": "{{ payments }}"},
        "durations": {product + name: "25s" for name in quick.split()},
        "thresholds": thresholds,
        "webhook": {"enabled": True, "secretName": "pager"},
    }
    return {"metrics": {"enabled": True}, "alerts": alerts, "grafanaDashboard": {"enabled": True}}


@dataclass
class Alerting:
    """The alerts of one release."""

    release: ChartRelease
    monitoring: Monitoring
    product: str

    @property
    def scope(self) -> str:
        """The label matcher for the release's alerts."""
        return f'midships_cluster="{self.release.full_name}"'

    def planned(self, action: str, change: dict | None = None) -> None:
        """Runs Helm while loading the rules as soon as it applies them. No critical alert may fire, and all others must end."""
        trial, start = self.release.trial, time.monotonic()
        self.release.bed.images(self.release.image)
        # Hook logs could fill the pipe, which is read only after Helm exits.
        self.release.change({"hook": {"outputLogs": "Never"}})
        helm = self.release.begin(action, change)
        while helm.running():
            time.sleep(2)
            self.monitoring.load(self.release.full_name)
        result = helm.finish()
        trial.equal(result.returncode, 0, f"exit code of helm {action} ({result.stderr[-2000:]})")
        self.release.await_ready(TIMEOUT)
        self.await_silence()
        window = int(time.monotonic() - start)
        critical = f'count_over_time(ALERTS{{{self.scope},severity="critical",alertstate="firing"}}[{window}s])'
        trial.equal(self.monitoring.query(critical), [], f"critical alerts during helm {action}")
        trial.note(f"helm {action} of {self.release.chart_name} fired no critical alert")

    def await_silence(self) -> None:
        """Waits until the rules are evaluated and no alert has been pending or firing for 15 seconds."""
        quiet = f"midships:desired_pods{{{self.scope}}} offset 15s unless on () count_over_time(ALERTS{{{self.scope}}}[15s])"
        self._await("no alert is pending or firing", lambda: self.monitoring.query(quiet))

    def _await(self, what: str, condition: Callable[[], object]) -> None:
        try:
            until(what, condition, TIMEOUT, 2)
        except Exception:
            self.release.trial.note(f"active alerts: {[series['metric'] for series in self.monitoring.query('ALERTS')]}")
            raise

    def _latest(self, name: str) -> list[dict]:
        """The last notification of each instance of an alert."""
        wanted = {"alertname": self.product + name, "midships_cluster": self.release.full_name}.items()
        return list({alert["fingerprint"]: alert for alert in self.monitoring.received if wanted <= alert["labels"].items()}.values())

    def fires(self, *names: str, traffic: Callable[[], object] = lambda: None) -> None:
        """Waits until the webhook has the alerts as firing. `traffic` is called at each poll."""

        def delivered() -> bool:
            traffic()
            return all(any(alert["status"] == "firing" for alert in self._latest(name)) for name in names)

        self._await(f"the webhook receives {names}", delivered)
        trial = self.release.trial
        for name in names:
            alert = self._latest(name)[-1]
            trial.equal(alert["labels"]["team"], "{{ payments }}", "the user's label")
            trial.check("<error" not in alert["annotations"]["description"], f"a template failed: {alert}")
            trial.note(f"firing {name}: {alert['annotations']['description']}")

    def resolves(self, *names: str, traffic: Callable[[], object] = lambda: None) -> None:
        """Waits until the webhook has every instance of the alerts as resolved."""

        def delivered() -> bool:
            traffic()
            return all({alert["status"] for alert in self._latest(name)} == {"resolved"} for name in names)

        self._await(f"the webhook receives the resolution of {names}", delivered)
        self.release.trial.note(f"resolved {', '.join(names)}")

    def scale(self, suffix: str, replicas: int) -> None:
        """Stops or starts the pods of a StatefulSet without Helm."""
        self.release.scale_stateful_sets(f"{self.release.full_name}-{suffix}", replicas)

    def check_queries(self, empty_panels: tuple[str, ...] = (), absent_metrics: tuple[str, ...] = ()) -> None:
        """Every rule evaluates, every metric in a rule or a panel was scraped, and every panel has shown data, except those named."""
        release, trial, query = self.release, self.release.trial, self.monitoring.query
        groups = self.monitoring.get("rules")["groups"]
        [rules] = [group["rules"] for group in groups if group["name"] == f"{release.namespace}/{release.full_name}"]
        trial.equal({rule["name"]: rule.get("lastError") for rule in rules if rule["health"] != "ok"}, {}, "rules that fail")
        [text] = (release.bed.api.get("configmaps", release.namespace, f"{release.full_name}-grafana") or {})["data"].values()
        text = text.replace("$namespace", release.namespace).replace("${release}", release.full_name).replace("$__rate_interval", "1m")
        dashboard = json.loads(text)
        panels = {panel["title"]: panel["targets"][0]["expr"] for panel in dashboard["panels"] if "targets" in panel}
        expressions = [rule["query"] for rule in rules] + [panel for title, panel in panels.items() if title not in empty_panels]
        metrics = set(PRODUCT_METRIC.findall(" ".join(expressions))) - set(absent_metrics)
        trial.equal(sorted(name for name in metrics if not query(f"last_over_time({name}[1h])")), [], "metrics that were never scraped")
        span = {"start": time.time() - 1800, "end": time.time(), "step": 10}
        empty = [title for title, panel in panels.items() if not self.monitoring.get("query_range", query=panel, **span)["result"]]
        trial.equal(empty, list(empty_panels), "panels without data")
        variable = dashboard["templating"]["list"][-1]
        pods = query(variable["query"].removeprefix("label_values(").removesuffix(", pod)"))
        offered = {name for series in pods for name in re.findall(variable["regex"].strip("/"), series["metric"]["pod"])}
        trial.equal(offered, {release.full_name}, "choices of the release variable")
        trial.figure(release.chart_name, f"{len(rules)} rules, {len(panels)} panels, {len(metrics)} metrics")
