"""Selects cases, prepares their charts, images and volumes, and runs each in namespaces of its own."""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from random import Random

from scenarios.bed import CACHE, CI, ROOT, commit_seed, output, program

from .cases import Case
from .families import FAMILIES
from .pods import POD_PROGRAM, pod_program

sys.path.insert(0, str(CI / "testbed-parts"))
import images  # noqa: E402 (the test bed's parts are no package)
from places import STATE  # noqa: E402

KEPT = CACHE / "start-matrix"
# How many cases of each family a sample has. They share one ending, and so one set of volumes.
SAMPLE = {"sentinel": 6, "sentinel-cache": 1, "standalone-cache": 1, "cluster": 3, "cluster-cache": 1}
# It also has these of one family with slower servers.
BROKER_SAMPLE = {"rocketmq": 1, "rocketmq-controllers": 1, "rabbitmq": 1}
TO_JSON = "import json, sys, yaml; json.dump([it for it in yaml.safe_load_all(sys.stdin) if it], sys.stdout)"


def parse(usage: str | None) -> argparse.Namespace:
    """The command line."""
    parser = argparse.ArgumentParser(description=usage, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="FAMILY|CASE", help=", ".join(FAMILIES))
    parser.add_argument("--sample", action="store_true")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--against", metavar="COMMIT", help="run the charts of a commit, with today's RabbitMQ agent and pod program")
    options = parser.parse_args()
    if unknown := [name for name in options.names if name.partition(":")[0] not in FAMILIES]:
        parser.error(f"unknown family or case: {', '.join(unknown)}")
    if not (options.names or options.sample or options.list):
        parser.error("name a family or a case, or use --sample")
    return options


def sample() -> list[Case]:
    """The cases of this commit."""
    random = Random(os.environ.get("MIDSHIPS_SAMPLE") or commit_seed())
    counts, cases = dict([*SAMPLE.items(), random.choice(sorted(BROKER_SAMPLE.items()))]), []
    for name, count in counts.items():
        ending = random.choice(FAMILIES[name].cases()).ending
        cases += random.sample([case for case in FAMILIES[name].cases() if case.ending == ending], count)
    return cases


def prepare(work: Path, names: set[str], against: str | None, stack: ExitStack) -> None:
    """Renders the charts of these families, and unpacks their images."""
    charts = ROOT / "charts"
    if against:
        archive = subprocess.run(["git", "archive", against, "charts"], cwd=ROOT, stdout=subprocess.PIPE, check=True).stdout
        subprocess.run(["tar", "-x", "-C", work], input=archive, check=True)
        charts = work / "charts"
    output([CI / "testbed", "build", "helm4"])
    helm = output([CI / "testbed", "program", "helm4"]).strip()
    for family in (FAMILIES[name] for name in names):
        rendered = output([helm, "template", "r", charts / family.chart, "-n", "matrix", *(f"--set={it}" for it in family.values)])
        with (work / f"{family.name}.json").open("w") as file:
            subprocess.run([CI / "lint", "run", "-c", TO_JSON], input=rendered, text=True, stdout=file, check=True)
    if any(f'"{POD_PROGRAM}"' in (work / f"{name}.json").read_text() for name in names):
        # A build may replace it during the run.
        os.environ["MIDSHIPS_POD_PROGRAM"] = str(shutil.copy(pod_program(), work / "midships-pod"))
    for name in {FAMILIES[name].image for name in names}:
        root = stack.enter_context(images.unpacked(name, work))
        configuration = json.loads(output(["skopeo", "inspect", "--config", f"oci:{images.built(name)}"]))
        (root / "environment").write_text("\n".join(configuration["config"]["Env"]))
        (root / "etc/hosts").touch()
        if name.startswith("rabbitmq"):
            shutil.copy(program("midships-hook"), root / "midships-hook")
        (work / name.partition(":")[0]).symlink_to(root)


def isolated(work: Path, home: str, *words: str) -> tuple[bool, str]:
    """Runs `trial.py`, and returns whether it has passed and what it printed. Keeps the logs of a failure, or with MIDSHIPS_KEEP."""
    namespaces = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    command = [*namespaces, sys.executable, "-B", "-m", "start_matrix.trial", str(work), *words]
    result = subprocess.run(command, cwd=CI, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    text = result.stdout.strip()
    if result.returncode != 0 or os.environ.get("MIDSHIPS_KEEP"):
        shutil.rmtree(KEPT / home, ignore_errors=True)
        (KEPT / home).mkdir(parents=True)
        for log in (work / home).rglob("*.log"):
            shutil.copy(log, KEPT / home / "-".join(log.relative_to(work / home).parts))
        text += f"; logs in {KEPT / home}"
    shutil.rmtree(work / home, ignore_errors=True)
    return result.returncode == 0, text


def run_all(work: Path, cases: list[Case], jobs: int) -> Counter[str]:
    """Returns how often each outcome has occurred."""
    with ThreadPoolExecutor(jobs) as pool:
        needed = sorted({(case.family, case.ending) for case in cases})
        volumes = {key: pool.submit(isolated, work, f"seed-{'-'.join(key)}", *key) for key in needed}

        def run(case: Case) -> str:
            has_volumes, text = volumes[case.family, case.ending].result()
            began = time.monotonic()
            home = f"case-{str(case).replace(':', '_')}"
            has_passed, text = isolated(work, home, str(case)) if has_volumes else (False, f"set-up: {text}")
            print(f"{'ok    ' if has_passed else 'FAILED'} {case} ({time.monotonic() - began:.0f} s): {text}", flush=True)
            return text.partition(";")[0] if has_passed else "FAILED"

        return Counter(pool.map(run, cases))


def main(usage: str | None) -> int:
    """Returns the exit code."""
    options = parse(usage)
    cases = sample() if options.sample else []
    for name in options.names or ([] if options.sample else FAMILIES):
        cases += FAMILIES[name].cases() if name in FAMILIES else [Case.parse(name)]
    if options.list:
        print(*cases, sep="\n")
        return 0
    if os.geteuid() != 0:
        sys.exit("start-matrix: the pods' namespaces need root")
    names = {case.family for case in cases}
    jobs = len(names) if options.sample else min(FAMILIES[name].jobs for name in names)
    # Servers sync their files often, which would make a disk the bottleneck.
    with tempfile.TemporaryDirectory(prefix="midships-matrix-", dir=STATE.parent) as work, ExitStack() as stack:
        prepare(Path(work), names, options.against, stack)
        outcomes = run_all(Path(work), cases, jobs)
    failed = outcomes.pop("FAILED", 0)
    for outcome, count in outcomes.most_common():
        print(f"{count:4} {outcome}")
    print(f"start matrix: {outcomes.total()} passed, {failed} failed")
    return int(failed > 0)
