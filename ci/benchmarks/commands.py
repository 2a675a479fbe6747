"""The time of the everyday commands, beside Helm's own dry run, on usual releases and on ones with thousands of declarations."""

from __future__ import annotations

import statistics
import time
from collections.abc import Iterable
from contextlib import closing

from scenarios.bed import Bed
from scenarios.default_installs import IMAGES, Default
from scenarios.trial import Trial
from scenarios.workstation import Workstation, workstation

from .measure import Failed
from .safe_defaults import SIZES

NAME = "bench-commands"
MOST_RUNS = 3
MANY = 3_000
CHANGE = "--set commonLabels.team=shop"
COMMANDS = {
    "Helm's dry run": f"helm upgrade {{name}} $CHARTS/{{chart}} --dry-run=server --reset-then-reuse-values {CHANGE}",
    "Preview with `--skip-plan`": f"midships upgrade {{name}} --dry-run --skip-plan {CHANGE}",
    "Preview": f"midships upgrade {{name}} --dry-run {CHANGE}",
    "`doctor`": "midships doctor {name} || [ $? = 1 ]",
    "`topology`": "midships topology {name}",
    "`status`": "midships status {name}",
}
LARGE: dict[str, dict[str, object]] = {
    "rabbitmq": {"topology": {"queues": [{"name": f"queue-{number}", "type": "classic"} for number in range(MANY)]}},
    # The chart accepts up to 2,000 topics.
    "rocketmq": {
        "topics": [{"name": f"topic-{number}", "queues": 1} for number in range(MANY * 2 // 3)],
        "consumerGroups": [{"name": f"group-{number}"} for number in range(MANY // 3)],
    },
}


def seconds(laptop: Workstation, command: str, runs: int) -> float:
    """The median time of a shell command."""
    times = []
    for _ in range(runs):
        began = time.monotonic()
        result = laptop.run(command)
        times.append(time.monotonic() - began)
        if result.returncode != 0 or ("not compared" in result.stdout and "--skip-plan" not in command):
            raise Failed(f"`{command}` failed or was incomplete: {(result.stdout + result.stderr)[-1500:]}")
    return statistics.median(times)


def print_row(title: str, release: Default, laptop: Workstation, flags: str, runs: int) -> None:
    """Times each command, without the time that entering the workstation takes."""
    entering, name = seconds(laptop, "true", runs), f"{release.name} {flags.replace('--context', '--kube-context')}"
    times = [seconds(laptop, command.format(name=name, chart=release.chart_name), runs) - entering for command in COMMANDS.values()]
    print(f"| {title} | {' | '.join(f'{one:.1f} s' for one in times)} | {times[1] / times[0]:.1f} |", flush=True)


def run(runs: int, charts: Iterable[str] = tuple(IMAGES)) -> None:
    """Measures on the running test bed, and prints a table."""
    print(f"| Release | {' | '.join(COMMANDS)} | `--skip-plan` to Helm |", "| --- " * (len(COMMANDS) + 2) + "|", sep="\n", flush=True)
    with closing(Bed()) as bed, workstation(bed) as laptop:
        for chart in charts:
            bed.images(IMAGES[chart])
            laptop.pull(chart)
            with bed.namespace(f"{NAME}-{chart}") as namespace:
                values = {"imageRegistry": bed.registry, **SIZES.get(chart, {})}
                release = Default(Trial(bed, NAME), namespace, "", values=values, chart_name=chart)
                release.succeed("install")
                flags = laptop.log_in(namespace)
                print_row(f"`{chart}`", release, laptop, flags, min(runs, MOST_RUNS))
                if chart in LARGE:
                    release.succeed("upgrade", LARGE[chart])
                    print_row(f"`{chart}`, {MANY:,} declared", release, laptop, flags, min(runs, MOST_RUNS))
