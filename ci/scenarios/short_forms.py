"""The short install forms: filled in with Chromium, installed unmodified, and connected to."""

from __future__ import annotations

import base64
import json
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path
from typing import Any

from . import rabbitmq_clients
from .bed import CACHE, CI, ROOT, command_result, output, program, values_file
from .rabbitmq_release import RabbitMQ
from .release import Release
from .rocketmq_client import PUT_GROUP, PUT_TOPIC, Server
from .trial import Failed, Trial, scenario

NAMESPACE = "accept-short-forms"
CLUSTER_INFO = 106
UNITS = {"m": 0.001, "Mi": 2**20, "Gi": 2**30, " MiB": 2**20, " GiB": 2**30, "": 1}
# What tells a pinned default from the same value that a form has submitted.
PIN_STATE = re.compile(r'^  defaulted: .*|\\"defaulted\\":\[[^]]*\]|networking.k8s.io/v1 NetworkPolicy \S+-former-default\\n', re.MULTILINE)
Form = dict[str, Any]


def browse(trial: Trial, script: str, *arguments: object) -> list[Form]:
    """Run a browser script, and return the form outputs that it prints."""
    result = command_result(["node", CI / "forms" / script, *arguments])
    trial.equal(result.returncode, 0, f"exit code of {script} ({result.stdout[-4000:]}{result.stderr[-1500:]})")
    return [json.loads(line) for line in result.stdout.splitlines() if line.startswith("{")]


def browse_own(trial: Trial, script: str, screenshots: Path) -> list[Form]:
    """Run a browser script against `midships form` with an offering."""
    output([CI / "forms/check", "install"])
    shutil.rmtree(screenshots, ignore_errors=True)
    trial.note(f"screenshots: {screenshots}")
    command = [str(program("midships")), "form", "--offering", "docs/offerings/order-queue.yaml"]
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True) as server:
        try:
            return browse(trial, script, server.stdout and server.stdout.readline().strip(), screenshots)
        finally:
            server.terminate()


def fill_in(trial: Trial) -> tuple[list[Form], list[Form]]:
    """Return the outputs of `midships form` and of the unmodified form libraries."""
    screenshots = CACHE / "forms/short"
    own = browse_own(trial, "short-own.mjs", screenshots)
    output(["node", CI / "forms/build.mjs"])
    return own, browse(trial, "short-plain.mjs", screenshots)


def render(trial: Trial, chart: str, *arguments: str) -> dict[int, str]:
    """Return the lines of a published chart's manifests."""
    bed = trial.bed
    objects = output([*bed.helm(), "template", f"{bed.publish()}/{chart}", *bed.plain, *arguments]).split("\n---")
    return dict(enumerate(PIN_STATE.sub("", "\n---".join(it for it in objects if "-former-default\n" not in it)).splitlines()))


def compare_libraries(trial: Trial, own: Form, plain: list[Form]) -> None:
    """Short forms must render like the installed values, and untouched full forms like the published defaults."""
    chart = own["chart"]
    for name, count in ((f"{chart}.short", 6), (chart, 2)):
        outputs = [form["values"] for form in plain if form["form"] == name]
        trial.equal(len(outputs), count, f"outputs of {name}")
        preselected = ["--set-string", f"version={outputs[0]['version']}"] if "version" in outputs[0] else []
        expected = render(trial, chart, *(preselected if name == chart else ["--values", own["file"]]))
        for text in {json.dumps(values, sort_keys=True) for values in outputs}:
            with values_file(json.loads(text)) as file:
                trial.equal(render(trial, chart, "--values", file), expected, f"manifests from the form {name}")


def amount(text: str) -> float:
    """Parse a Kubernetes quantity or a total on the page."""
    unit = text.lstrip("0123456789.")
    return float(text.removesuffix(unit)) * UNITS[unit]


def compare_totals(trial: Trial, shown: list[str]) -> None:
    """The form's totals must match the pods and PVCs, up to the page's rounding."""
    api = trial.bed.api
    pods = [pod for pod in api.list("pods", NAMESPACE) if pod["spec"]["restartPolicy"] == "Always"]
    requests = [container["resources"]["requests"] for pod in pods for container in pod["spec"]["containers"]]
    requests += [claim["spec"]["resources"]["requests"] for claim in api.list("persistentvolumeclaims", NAMESPACE)]
    trial.equal(int(shown[0]), len(pods), "total pods")
    for name, text in zip(("cpu", "memory", "storage"), shown[1:], strict=True):
        actual = sum(amount(request.get(name, "0")) for request in requests)
        tolerance = 0.05 * 2**30 if text.endswith("GiB") else 1e-6
        trial.check(abs(amount(text) - actual) <= tolerance, f"the form showed {text} of {name}, but the release requests {actual}")


def use_redis(trial: Trial, details: dict[str, str]) -> str:
    """Write a key and read it back."""

    def ask(host: str, port: str, *command: str) -> str:
        client = trial.bed.net("redis-cli", "-c", "-h", host, "-p", port, "--user", details["username"], *command)
        return output(client, env={**os.environ, "REDISCLI_AUTH": details["password"]})

    # Unlike a pod, this client has no DNS search path.
    host, port = details["host"].removesuffix(".cluster.local") + ".cluster.local", details["port"]
    if "masterName" in details:
        host, port = ask(host, port, "sentinel", "get-master-addr-by-name", details["masterName"]).split()
    trial.equal(ask(host, port, "set", "greeting", "hello").strip(), "OK", "response to SET")
    return ask(host, port, "get", "greeting")


def use_rabbitmq(trial: Trial, details: dict[str, str]) -> str:
    """Publish a message and consume it."""
    code = "queue = connection.SimpleQueue('orders'); queue.put('hello'); print(queue.get(timeout=60).payload)"
    client = rabbitmq_clients.start(RabbitMQ(trial, NAMESPACE, "4.3"), code, details["uri"])
    text = client.communicate(timeout=120)[0]
    trial.equal(client.returncode, 0, f"exit code of the AMQP client ({text})")
    return text


def use_rocketmq(trial: Trial, details: dict[str, str]) -> str:
    """Find the broker through a name server, then send a message and read it."""
    name_server = Server(f"{details['host']}:{details['port']}")
    # Each broker group registers a topic with its own name.
    group = name_server.call(CLUSTER_INFO).split('"brokerName":"')[1].split('"')[0]
    broker = Server(name_server.masters(group)[group], keys=f"{details['username']} {details['password']}")
    queues = {"readQueueNums": 1, "writeQueueNums": 1}
    release = Release(trial, NAMESPACE, "5.4.0", details["host"].partition("-name-server")[0])
    administrator = Server(broker.address, keys=release.administrator)
    administrator.call(PUT_TOPIC, topic="orders", defaultTopic="TBW102", perm=6, topicFilterType="SINGLE_TAG", order="false", **queues)
    administrator.call(PUT_GROUP, json.dumps({"groupName": "shop"}))
    broker.send("orders", 0, "hello")
    return broker.read("orders", 0, "shop")


def install_and_connect(trial: Trial, form: Form) -> None:
    """Run the form's Helm command on its downloaded file, and connect with the Secret that the form names."""
    bed, chart = trial.bed, form["chart"]
    _, *arguments = shlex.split(form["command"].replace("\\\n", "").replace("$CHARTS", bed.publish()))
    arguments[arguments.index("values.yaml")] = form["file"]
    with bed.namespace(NAMESPACE):
        output([*bed.helm(), *arguments, *bed.plain])
        compare_totals(trial, form["totals"])
        secret = bed.api.get("secrets", NAMESPACE, form["secret"])
        if secret is None:
            raise Failed(f"the Secret {form['secret']} does not exist")
        details = {key: base64.b64decode(value).decode() for key, value in secret["data"].items()}
        received = {"rabbitmq": use_rabbitmq, "rocketmq": use_rocketmq}.get(chart, use_redis)(trial, details)
        trial.check("hello" in received, f"{chart} returned {received!r}")
        trial.note(f"{chart}: installed and connected")
        output([*bed.helm(), "uninstall", arguments[1], "--namespace", NAMESPACE])


@scenario("short-forms")
def short_forms(trial: Trial) -> None:
    """Each short form is filled in with Chromium. Its unmodified output installs, and clients connect with the details given."""
    own, plain = fill_in(trial)
    english, chinese = ([form for form in own if form["language"] == language] for language in ("en", "zh-CN"))
    trial.equal(len(english), len(list(ROOT.glob("schemas/*.short.model.json"))), "short forms filled in")
    trial.bed.images("redis:8.8", "rabbitmq:4.3", "rocketmq:5.4.0")
    for form, translated in zip(english, chinese, strict=True):
        trial.equal(Path(translated["file"]).read_bytes(), Path(form["file"]).read_bytes(), "values.yaml from the Chinese form")
        compare_libraries(trial, form, plain)
        install_and_connect(trial, form)
