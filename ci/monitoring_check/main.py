"""Renders the charts, and checks the result with promtool, Alertmanager, the Prometheus Operator's CRDs and @grafana/schema."""

from __future__ import annotations

import functools
import hashlib
import json
import re
import shutil
import sys
import tempfile
from pathlib import Path

import yaml

from scenarios.bed import CACHE, ROOT, TESTBED, WITHOUT_GC, command_result, merged, output
from scenarios.definitions import PROMETHEUS_DEFINITIONS
from scenarios.trial import Failed

from . import cases, forecast, robots
from .cases import Document
from .rule_tests import NAMESPACE, RELEASE, fault_test, inputs, release_tests, scale_out_test

HERE = Path(__file__).resolve().parent
ENABLED = {
    "imageRegistry": "registry.example",
    "metrics": {"enabled": True, "serviceMonitor": {"enabled": True}},
    "alerts": {"enabled": True, "webhook": {"enabled": True, "secretName": "pager"}},
    "grafanaDashboard": {"enabled": True},
}
AWKWARD_TEXT = 'a "b" \'c\' {{ $value }} {{{ end }}} @namespace@ \\n `d`: #e\n- 名'
# PyYAML gives the plain scalar `=`, which the AlertmanagerConfig CRD uses, a tag that it cannot load.
yaml.CSafeLoader.add_constructor("tag:yaml.org,2002:value", lambda _, node: node.value)


def require(truth: object, problem: str) -> None:
    """Fails the check unless the condition holds."""
    if not truth:
        raise Failed(problem)


@functools.cache
def tool(name: str) -> str:
    """The path of a test bed program."""
    return output([TESTBED, "program", name]).strip()


def helm_template(chart: str) -> list[object]:
    """The command that renders a chart with values from standard input."""
    return [*WITHOUT_GC, tool("helm4"), "template", RELEASE, ROOT / "charts" / chart, "--namespace", NAMESPACE, "--values", "-"]


def render(chart: str, values: Document) -> dict[str, Document]:
    """The monitoring objects of a release, by the last word of their names."""
    only = [f"--show-only=templates/{name}.yaml" for name in ("metrics", "monitoring", "receivers")]
    text = output([*helm_template(chart), *only], input=json.dumps(merged(ENABLED, values)))
    objects = [item for item in yaml.load_all(text, yaml.CSafeLoader) if item and item["kind"] != "Service"]
    return {item["metadata"]["name"].rpartition("-")[2]: item for item in objects}


def only_file(config_map: Document) -> str:
    """The content of a ConfigMap with one key."""
    [content] = config_map["data"].values()
    return str(content)


class Check:
    """Collects tests and objects, so that each tool runs once."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.tests: list[Path] = []
        self.resources: list[Document] = []
        self.dashboards: list[Document] = []

    def write(self, name: str, content: object) -> Path:
        """Writes a temporary JSON file."""
        path = self.directory / name
        path.write_text(json.dumps(content, ensure_ascii=False), encoding="utf-8")
        return path

    def add_tests(self, rules: list[Document], *tests: Document) -> None:
        """Queues promtool tests of some rules."""
        number = len(self.tests)
        file = self.write(f"rules-{number}.json", {"groups": [{"name": "test", "rules": rules}]})
        timed = [{"interval": "1m", **test} for test in tests]
        self.tests.append(self.write(f"test-{number}.json", {"rule_files": [file.name], "tests": timed}))

    def add_topology(self, topology: cases.Topology) -> None:
        """Queues everything about one release."""
        objects = render(topology.chart, topology.values)
        self.resources += [objects["alerts"], objects["webhook"], objects["metrics"]]
        self.dashboards.append(json.loads(only_file(objects["grafana"])))
        require(objects["grafana"]["metadata"]["labels"]["grafana_dashboard"] == "1", "the dashboard lacks the sidecar's label")
        record, *alerts = rules = objects["alerts"]["spec"]["groups"][0]["rules"]
        left = re.findall(r"@\w+@", json.dumps(objects))
        require(not left, f"{topology.chart}: placeholders without a value: {left}")
        by_name = {rule["alert"]: rule for rule in alerts}
        for name, change in topology.faults:
            rule = by_name[topology.product + name]
            self.add_tests([record, rule], fault_test(topology, rule, change))
        self.add_tests(rules, *release_tests(topology))
        self.add_tests([record], *forecast.tests(topology, by_name[topology.product + forecast.ALERT]))

    def add_scale_out(self, topology: cases.Topology, larger: Document) -> None:
        """Queues a test of the rules of a larger size against the pods of the current one."""
        objects = render(topology.chart, merged(topology.values, larger))
        self.add_tests(objects["alerts"]["spec"]["groups"][0]["rules"], scale_out_test(topology))

    def customized(self) -> None:
        """Overrides take effect, user text stays text, and both formats hold the same rules."""
        alerts = {
            "labels": {"team": AWKWARD_TEXT, "on": "1"},
            "annotations": {"note": AWKWARD_TEXT},
            "runbookUrl": "https://wiki.example/{{x}}",
            "disabled": ["RedisDown"],
            "severities": {"RedisMemoryHigh": "info"},
            "durations": {"RedisMemoryHigh": "1m"},
            "thresholds": {"memoryPercent": 50},
        }
        operator, plain = (render("redis", {"alerts": {**alerts, "format": kind}}) for kind in ("PrometheusRule", "ConfigMap"))
        self.resources.append(operator["alerts"])
        require(yaml.safe_load(only_file(plain["alerts"])) == operator["alerts"]["spec"], "the two formats hold different rules")
        rules = operator["alerts"]["spec"]["groups"][0]["rules"]
        require(all(rule.get("alert") != "RedisDown" for rule in rules), "a disabled alert was rendered")
        scope = {"namespace": NAMESPACE, "release": RELEASE, "chart": "redis", "midships_cluster": "orders-redis"}
        expected = {
            "exp_labels": {**scope, "severity": "info", "pod": "orders-redis-server-0", "team": AWKWARD_TEXT, "on": "1"},
            "exp_annotations": {
                "summary": "Redis is running out of memory",
                "description": "shop/orders-redis: orders-redis-server-0 uses 89% of maxmemory.",
                "runbook_url": "https://wiki.example/{{x}}#redismemoryhigh",
                "note": AWKWARD_TEXT,
            },
        }
        firing = {"eval_time": "1m", "alertname": "RedisMemoryHigh", "exp_alerts": [expected]}
        self.add_tests(rules, {"input_series": inputs([(cases.standalone().healthy, 2)], "orders-redis"), "alert_rule_test": [firing]})
        self.routes(yaml.safe_load(only_file(plain["webhook"])), scope)

    def routes(self, snippet: Document, scope: dict[str, str]) -> None:
        """The plain Alertmanager route takes only this release's alerts, from the minimum severity up."""
        snippet["route"]["receiver"] = "other"
        snippet["receivers"].append({"name": "other"})
        command = [tool("amtool"), "config", "routes", "test", f"--config.file={self.write('alertmanager.json', snippet)}"]
        for change in ({}, {"severity": "info"}, {"namespace": "x"}, {"midships_cluster": "x"}):
            labels = [f"{name}={value}" for name, value in {**scope, "severity": "warning", **change}.items()]
            receiver = output([*command, *labels]).strip()
            require(receiver == ("other" if change else "shop/orders-redis"), f"{labels} is routed to {receiver}")

    def robots(self) -> int:
        """Both formats hold the same payloads, and a real Alertmanager delivers them. Returns the number of messages."""
        operator, plain = (render("redis", {"alerts": {**robots.VALUES, "format": kind}}) for kind in ("PrometheusRule", "ConfigMap"))
        snippets = [yaml.safe_load(only_file(plain[kind])) for kind in robots.ROBOTS]
        for kind, snippet in zip(robots.ROBOTS, snippets, strict=True):
            self.resources.append(operator[kind])
            [webhook] = operator[kind]["spec"]["receivers"][0]["webhookConfigs"]
            require(webhook["payload"] == snippet["receivers"][0]["webhook_configs"][0]["payload"], f"{kind}: the formats differ")
            require(webhook["urlSecret"] == {"name": "robots", "key": kind}, f"{kind}: the URL is not read from its Secret")
        return robots.check_delivery(Path(tool("alertmanager")), self.directory, snippets)

    def add_dashboard(self, chart: str) -> None:
        """Checks the conventions of an importable dashboard, and queues its queries for evaluation."""
        dashboard = json.loads((ROOT / "charts" / chart / "monitoring/dashboard.json").read_text())
        self.dashboards.append(dashboard)
        variables = [variable["name"] for variable in dashboard["templating"]["list"]]
        require(variables == ["datasource", "namespace", "release"], f"{chart}: the dashboard's variables are {variables}")
        queries = []
        for panel in (panel for panel in dashboard["panels"] if panel["type"] != "row"):
            query, where = panel["targets"][0]["expr"], f"{chart}: panel {panel['title']}"
            require(panel["description"] and panel["fieldConfig"]["defaults"]["unit"], f"{where} lacks a description or a unit")
            require(panel["datasource"]["uid"] == "${datasource}", f"{where} ignores the data source variable")
            require("$namespace" in query and "${release}" in query, f"{where} is not scoped to a release")
            require(query.count("rate(") == query.count("[$__rate_interval]"), f"{where} has a fixed rate window")
            queries.append({"expr": query.replace("$__rate_interval", "5m"), "eval_time": "0m", "exp_samples": []})
        self.add_tests([], {"promql_expr_test": queries})

    def run(self) -> None:
        """Runs promtool and the schema validators."""
        output([tool("promtool"), "test", "rules", *self.tests])
        schemas = {}
        for definition in PROMETHEUS_DEFINITIONS:
            spec = yaml.load(definition.file.read_text(), yaml.CSafeLoader)["spec"]
            for version in spec["versions"]:
                schemas[f"{spec['group']}/{version['name']}/{spec['names']['kind']}"] = version["schema"]["openAPIV3Schema"]
        documents = {"schemas": schemas, "resources": self.resources, "dashboards": self.dashboards}
        output(["node", HERE / "validate.mjs", node_packages(), self.write("documents.json", documents)])


def node_packages() -> Path:
    """Installs the pinned npm packages into the cache, once."""
    home = CACHE / "quality" / f"monitoring-{hashlib.sha256((HERE / 'package-lock.json').read_bytes()).hexdigest()[:16]}"
    if not (home / "ready").exists():
        home.mkdir(parents=True, exist_ok=True)
        for name in ("package.json", "package-lock.json"):
            shutil.copy(HERE / name, home)
        output([ROOT / "hooks/console/page/install-packages", home])
        (home / "ready").touch()
    return home


def check_catalogs() -> int:
    """Every alert has a fault case, and a complete runbook entry with its defaults and its source. Returns the number of alerts."""
    files = ROOT.glob("charts/*/monitoring/alert-templates.json")
    alerts = {alert["name"]: alert for file in files for alert in json.loads(file.read_text())["alerts"]}
    tested = {topology.product + name for topology in cases.TOPOLOGIES for name, _ in [*topology.faults, (forecast.ALERT, {})]}
    require(tested == set(alerts), f"alerts and fault cases differ: {sorted(tested ^ set(alerts))}")
    sections = re.findall(r"^### (\w+)\n\n(.*?)(?=^##|\Z)", (ROOT / "docs/runbook.md").read_text(), re.M | re.S)
    entries = {name.lower(): text for name, text in sections}
    for name, alert in alerts.items():
        source = ""
        if re.search(r"\bkube_", alert["expr"]):
            source = ", needs kube-state-metrics"
        elif re.search(r"\b(kubelet|container)_", alert["expr"]):
            source = ", needs kubelet metrics"
        expected = f"*{alert['severity'].capitalize()} after {alert['for']}{source}.*"
        require(entries.get(alert["anchor"], "").startswith(expected), f"docs/runbook.md: the entry for {name} must start with {expected}")
        for part in ("**Impact:**", "```sh", "**Fix:**"):
            require(part in entries[alert["anchor"]], f"docs/runbook.md: the entry for {name} lacks {part}")
    return len(alerts)


def check_certificate_exporter() -> None:
    """The exporter and its alerts exist together, and only where they can work. It is scraped, and gets no private key."""
    tls = {"tls": {"secretName": "certificates"}}
    unwatched: list[Document] = [
        {},
        {**tls, "alerts": {"disabled": ["RedisCertificateExpiring", "RedisCertificateExpiryImminent"]}},
    ]
    for values in unwatched:
        text = output(helm_template("redis"), input=json.dumps(merged(ENABLED, values)))
        require("-expiry" not in text, f"the certificate exporter or one of its alerts is rendered for {values}")
    for chart in {topology.chart for topology in cases.TOPOLOGIES}:
        text = output([*helm_template(chart), "--show-only=templates/certificate-expiry.yaml"], input=json.dumps(merged(ENABLED, tls)))
        objects = {item["kind"]: item for item in yaml.load_all(text, yaml.CSafeLoader) if item}
        pod, service = objects["Deployment"]["spec"]["template"], objects["Service"]
        selects = objects["ServiceMonitor"]["spec"]["selector"]["matchLabels"].items() <= service["metadata"]["labels"].items()
        selects &= service["spec"]["selector"].items() <= pod["metadata"]["labels"].items()
        selects &= service["spec"]["ports"][0]["targetPort"] == int(pod["spec"]["containers"][0]["args"][-1])
        require(selects, f"{chart}: the ServiceMonitor does not reach the certificate exporter")
        keys = [item["key"] for volume in pod["spec"]["volumes"] for item in volume["secret"]["items"]]
        require(keys == ["ca.crt", "tls.crt"], f"{chart}: the certificate exporter mounts {keys}")


def check_refusals() -> None:
    """Helm refuses invalid alert values and names them."""
    invalid = {"thresholds": {"memoryPercent": 150, "volumePercent": "1 or vector(1)"}, "durations": {"RedisDown": "soon"}}
    values = merged(ENABLED, {"alerts": {**invalid, "disabled": ["RedisDwon"], "labels": {"my-team": "a"}}})
    result = command_result(helm_template("redis"), input=json.dumps(values))
    for field in ("memoryPercent", "volumePercent", "durations", "disabled", "my-team"):
        require(result.returncode != 0 and field in result.stderr, f"an invalid {field} is not refused by name: {result.stderr}")


def main() -> int:
    """Runs all checks and returns the exit code."""
    try:
        output([TESTBED, "build", "helm4", "promtool", "alertmanager"])
        count = check_catalogs()
        check_refusals()
        check_certificate_exporter()
        with tempfile.TemporaryDirectory(prefix="midships-monitoring-") as directory:
            check = Check(Path(directory))
            for topology in cases.TOPOLOGIES:
                check.add_topology(topology)
            for chart in {topology.product.lower() for topology in cases.TOPOLOGIES}:
                check.add_dashboard(chart)
            check.add_scale_out(cases.rocketmq(), {"brokers": {"groups": 4}})
            check.add_scale_out(cases.rabbitmq(), {"replicas": 7})
            check.add_scale_out(cases.cluster(), {"shards": {"count": 7}})
            check.customized()
            messages = check.robots()
            check.run()
    except Failed as failure:
        print(f"check-monitoring: {failure}", file=sys.stderr)
        return 1
    print(f"{count} alerts fire and resolve; {len(check.resources)} custom resources and {len(check.dashboards)} dashboards are valid")
    print(f"the chat robots received {messages} valid messages")
    return 0
