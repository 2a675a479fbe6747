"""RocketMQ's message commands from a workstation, with TLS and ACLs, against RocketMQ's own Java clients."""

from __future__ import annotations

import json
import secrets
import signal
import subprocess
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from .console_messages import search_and_resend
from .java_program import JavaProgram, java_program
from .on_call_engineer import Engineer
from .release import OpenRelease, Release
from .rocketmq_proxy import GRPC
from .sabotage import pod_processes
from .trial import Failed, Trial, scenario, until
from .workstation import workstation

TOPIC, SMALL_TOPIC = "orders", "refunds"
BILLING, REPORTS, LEDGER, MOBILE = "billing", "reports", "ledger", "mobile"
# Enough that the Job is killed in the middle.
COUNT = 1500
BATCH = 32


def shopkeeper(release: Release, keys: dict[str, str], home: Path) -> AbstractContextManager[JavaProgram]:
    """Starts the Java program with TLS and the keys."""
    environment = {"ACCESS_KEY": keys["accessKey"], "SECRET_KEY": keys["secretKey"], "JDK_JAVA_OPTIONS": "-Dtls.enable=true"}
    return java_program(release.bed, home, ["Shopkeeper", release.name_server(0), release.proxy(GRPC)], environment)


@dataclass
class Commands:
    """`kubectl midships rocketmq` on the workstation."""

    engineer: Engineer

    def run(self, command: str, options: str) -> subprocess.CompletedProcess[str]:
        """Runs a command for the release."""
        return self.engineer.laptop.run(f"kubectl midships rocketmq {command} {self.engineer.release.name} {self.engineer.flags} {options}")

    def __call__(self, command: str, options: str, code: int = 0) -> Any:  # noqa: ANN401 (JSON)
        """The JSON output of a command, which must exit with this code."""
        result = self.run(command, f"{options} -o json")
        if result.returncode != code:
            raise Failed(f"`{command} {options}` exited with {result.returncode}: {result.stdout[-2000:]} {result.stderr[-2000:]}")
        return json.loads(result.stdout)

    def await_dead_letters(self, group: str, count: int) -> None:
        """Waits until so many dead letters wait."""
        until(f"{group} has {count} dead letters", lambda: self("dead-letters", f"--group {group} --limit 1")["waiting"] == count, 240, 3)


def names(topic: str, prefix: str, count: int) -> set[str]:
    """The messages of one `send`, as the Java program reports them."""
    return {f"{topic}:{prefix}-{number}" for number in range(count)}


def finds(trial: Trial, ask: Commands, ids: list[str]) -> None:
    """Searches by both kinds of ID, by key and by time."""
    message_id, offset_id = ids[7].split("/")
    for options in (f"--id {message_id}", f"--id {offset_id}", "--key early-7", f"--topic {TOPIC} --key early-7"):
        found = ask("message", options)["messages"]
        trial.equal([(one["id"], one["keys"], "body" in one) for one in found], [(message_id, "early-7 early", False)], options)
    groups = {BILLING: "dead-letter", REPORTS: "consumed"}
    until(f"the message shows as {groups}", lambda: ask("message", "--key early-7")["messages"][0]["groups"] == groups, 30, 2)
    many = ask("message", "--key early --limit 1000")
    trial.check(many["isCutOff"] and 0 < len(many["messages"]) < COUNT, "a result that the index has cut off says so")
    text = ask.run("message", "--key early-0 --body").stdout
    trial.check("\\u{1b}[2J<b>early-0early-0" in text and "\x1b" not in text, "a compressed body is printed, with its escape as text")


def resends(trial: Trial, ask: Commands, shop: JavaProgram) -> None:
    """Resends with the Job killed once."""
    release, early = ask.engineer.release, names(TOPIC, "early", COUNT)
    refusal = ask("resend", f"--group {BILLING}", 10)
    trial.equal((refusal["status"], refusal["preview"]["count"]), ("refused", COUNT), "a resend without --yes")
    shop("fail", BILLING, False)
    with ThreadPoolExecutor() as threads:
        resend = threads.submit(ask, "resend", f"--group {BILLING} --yes")
        until("the first dead letter arrives", lambda: shop("accepted", BILLING) or resend.done(), 180, 0.05)
        killed = [one for one in pod_processes(release, "midships/component=hook", "midships-hook") if one.signal(signal.SIGKILL)]
        at_kill = len(shop("accepted", BILLING))
        trial.equal(resend.result()["status"], "done", "the resend")
    trial.check(killed and at_kill < COUNT, f"the Job was killed while it resent, after {at_kill} messages")
    accepted = shop.receives(BILLING, early)
    trial.equal(set(accepted), early, "the messages that arrived")
    trial.check(accepted.total() <= COUNT + BATCH, f"at most one batch arrived twice: {accepted.total() - COUNT}")
    trial.figure(f"duplicates after a kill, {release.product}", accepted.total() - COUNT)
    trial.equal(Counter(shop("accepted", REPORTS)), Counter(early), "what the other group has received")
    trial.equal(ask("resend", f"--group {BILLING} --yes")["status"], "unchanged", "a second resend")
    trial.equal(ask("message", "--key early-7")["messages"][0]["groups"][BILLING], "resent", "the state of a resent message")


def resets(trial: Trial, ask: Commands, shop: JavaProgram) -> None:
    """Resets to a time between two batches, and undoes a reset to the start."""
    time.sleep(0.01)
    moment = datetime.now(UTC).isoformat(timespec="milliseconds")
    late = names(TOPIC, "late", 41)
    shop("send", TOPIC, "late", len(late))
    shop.receives(REPORTS, late)
    found = ask("message", f"--topic {TOPIC} --since {moment}")["messages"]
    trial.equal({f"{TOPIC}:{one['keys'].split()[0]}" for one in found}, late, "a search by time")
    options = f"--group {REPORTS} --to {moment} --yes"
    trial.check("stop them first" in ask("reset-offset", options, 10)["message"], "a reset is refused while the group runs")
    shop("stop", REPORTS)
    until("the group has left", lambda: ask.run("reset-offset", f"--group {REPORTS} --to end --dry-run").returncode == 0, 60, 1)
    trial.equal(ask("reset-offset", options)["preview"]["details"]["readAgain"], len(late), "the count in the preview")
    undo = ask("reset-offset", f"--group {REPORTS} --to start --yes")["preview"]["details"]["undo"]
    undone = ask.engineer.laptop.run(f"{undo} --yes")
    trial.equal((undone.returncode, undone.stderr), (0, ""), "the printed undo command")
    shop("start", REPORTS, TOPIC, "concurrent")
    shop.receives(REPORTS, late)
    until("the group has no lag", lambda: not any(one["lag"] for one in ask("offsets", f"--group {REPORTS}")["queues"]), 60, 2)
    trial.equal(Counter(shop("accepted", REPORTS)), Counter(late), "what the group reads after the reset")


def pops(trial: Trial, ask: Commands, shop: JavaProgram) -> None:
    """A gRPC consumer has a retry topic of its own."""
    ask.await_dead_letters(MOBILE, 3)
    listed = ask("dead-letters", f"--group {MOBILE}")["messages"]
    trial.equal({one["topic"] for one in listed}, {SMALL_TOPIC}, "the topic of a pop consumer's dead letters")
    before = [group["group"] for group in ask("groups", "")["groups"]]
    shop("fail", MOBILE, False)
    ask("resend", f"--group {MOBILE} --yes")
    expected = names(SMALL_TOPIC, "refund", 3)
    trial.equal(shop.receives(MOBILE, expected), Counter(expected), "what the pop consumer has received")
    trial.equal([group["group"] for group in ask("groups", "")["groups"]], before, "the groups after the resend")


def in_the_console(trial: Trial, ask: Commands, shop: JavaProgram) -> None:
    """One search and one resend in Chromium."""
    release = ask.engineer.release
    assert isinstance(release, Release)
    shop("fail", BILLING, True)
    shop("send", TOPIC, "web", 4)
    ask.await_dead_letters(BILLING, 4)
    shop("fail", BILLING, False)
    trial.equal(search_and_resend(trial, release, TOPIC, "web-0", BILLING), 4, "dead letters resent from the console")
    shop.receives(BILLING, names(TOPIC, "web", 4))


@scenario("message-operations", {"": "5.4.0", "4-9": "4.9.7"})
def operate(trial: Trial, version: str) -> None:
    """Messages are found, dead letters are resent to their group with the Job killed once, and a reset is exact."""
    bed, has_proxy = trial.bed, version.startswith("5.")
    keys = {"accessKey": "administrator", "secretKey": secrets.token_hex(24)}
    values = {
        "brokers": {"groups": 2 if has_proxy else 1, "replicasPerGroup": 0},
        "proxy": {"enabled": has_proxy, "replicas": 1},
        "accessControl": {"secretName": "administrator", "enforced": True},
        "topics": [{"name": TOPIC, "queues": 2}, {"name": SMALL_TOPIC, "queues": 1}],
        "consumerGroups": [{"name": BILLING}, {"name": REPORTS}, {"name": LEDGER}, {"name": MOBILE, "maxRetries": 1}],
    }
    with bed.namespace(f"accept-messages-{version[0]}") as namespace, workstation(bed) as laptop:
        release = OpenRelease(trial, namespace, version, values=values)
        engineer = Engineer(release, laptop)
        engineer.create_secret("administrator", keys)
        release.install()
        ask = Commands(engineer)
        with shopkeeper(release, keys, laptop.home) as shop:
            for group in (BILLING, LEDGER, MOBILE):
                shop("fail", group, True)
            shop("start", BILLING, TOPIC, "concurrent")
            shop("start", REPORTS, TOPIC, "concurrent")
            shop("start", LEDGER, SMALL_TOPIC, "ordered")
            if has_proxy:
                shop("start", MOBILE, SMALL_TOPIC, "pop")
            ids = shop("send", TOPIC, "early", COUNT)
            shop("send", SMALL_TOPIC, "refund", 3)
            shop.receives(REPORTS, names(TOPIC, "early", COUNT))
            ask.await_dead_letters(BILLING, COUNT)
            finds(trial, ask, ids)
            resends(trial, ask, shop)
            resets(trial, ask, shop)
            ask.await_dead_letters(LEDGER, 3)
            trial.check("consumes in order" in ask("resend", f"--group {LEDGER} --yes", 10)["message"], "an ordered group is refused")
            if has_proxy:
                pops(trial, ask, shop)
                in_the_console(trial, ask, shop)
        reasons = {event.get("reason") for event in bed.api.list("events", namespace)}
        trial.check({"ResendDeadLetters", "ResetOffsets"} <= reasons, "each write has left an Event")
