"""Finds a message by key and resets a group's offsets, with midships-hook and with mqadmin, on the same broker."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Callable
from pathlib import Path

from .measure import built, given_inside, measure_apart
from .rocketmq_admin import ADMIN, BROKER, NAME_SERVER, Program, inside, jars, version

TOPIC, GROUP, MESSAGES = "orders", "billing", 200_000
KEY = f"order-{MESSAGES // 3}"
# The quickest start of a short JVM program: one compiler, the smallest collector, and classes shared from the previous run.
QUICK = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto"]


def message_id(text: str) -> int:
    """The message ID in an output."""
    return int(re.findall(r"\b[0-9A-F]{32,}\b", text)[0], 16)


def offset_sum(text: str) -> int:
    """The sum of the new offsets, which both programs print in the last column."""
    return sum(map(int, re.findall(r"^.*\b\d+ +(\d+) *$", text, re.MULTILINE)))


def works(hook: Path, directory: Path) -> dict[str, list[Program]]:
    """Fills the broker, and returns what is measured, ours first."""
    libraries = f"{directory / version()}/*"
    sender = ["java", "-cp", f"{libraries}:{directory / 'classes'}", "SendMessages", NAME_SERVER, BROKER, TOPIC, GROUP, str(MESSAGES)]
    middle = re.findall(r"middle (\d+)", subprocess.check_output(sender, text=True))[0]
    lookup = ["-cp", libraries, ADMIN, "queryMsgByKey", "-n", NAME_SERVER, "-t", TOPIC, "-k", KEY]
    archive = directory / "mqadmin.jsa"
    subprocess.run(["java", *QUICK, f"-XX:ArchiveClassesAtExit={archive}", *lookup], check=True, capture_output=True)
    java = ["java", *QUICK, f"-XX:SharedArchiveFile={archive}"]
    own = ["--name-servers", NAME_SERVER, "--topic", TOPIC]
    reset = [str(hook), "rocketmq", "reset-offset", *own, "--group", GROUP, "--yes", "--to"]
    theirs = [*java, "-cp", libraries, ADMIN, "resetOffsetByTime", "-n", NAME_SERVER, "-t", TOPIC, "-g", GROUP, "-s"]

    def to_end(*command: str) -> Callable[[], None]:
        """Each program prepares its own runs: after a reset by mqadmin, the broker ignores commits until a consumer reads."""

        def prepare() -> None:
            subprocess.run(command, check=True, stdout=subprocess.DEVNULL)

        return prepare

    return {
        f"one key among {MESSAGES:,} messages": [
            Program("midships-hook rocketmq message", [hook, "rocketmq", "message", *own, "--key", KEY], figure=message_id),
            Program("mqadmin queryMsgByKey", [*java, *lookup], figure=message_id),
        ],
        "8 queues reset to a time": [
            Program("midships-hook rocketmq reset-offset", [*reset, middle], to_end(*reset, "end"), figure=offset_sum),
            Program("mqadmin resetOffsetByTime", [*theirs, middle], to_end(*theirs, "now"), figure=offset_sum),
        ],
    }


def run(runs: int) -> None:
    """Measures in a network of its own. Needs root, and a JDK 17 with Maven."""
    if given := given_inside():
        hook, directory = given
        inside(runs, hook, directory, lambda: works(hook, directory))
    else:
        measure_apart("rocketmq-messages", runs, built("--bin", "midships-hook"), jars())
