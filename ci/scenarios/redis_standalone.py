"""One server of Redis or Valkey: what is refused at the installation, damaged files, ways to it, and what becomes of its data."""

from __future__ import annotations

import re
import secrets
from pathlib import Path
from tempfile import TemporaryDirectory

from .bed import command_result, output, program
from .redis_cluster import check_kept_over_uninstall
from .redis_haproxy import NODE, reached
from .redis_load import Filling, RedisLoad
from .redis_release import PORT, RedisRelease
from .rocketmq_outside import ingress_of, node_address
from .rocketmq_variants import replace
from .trial import Trial, scenario, until

NODE_PORT = 30_385  # beside those of HAProxy's scenarios
METRICS_PORT = 9121
# Begins a script: finds the file at whose end the server writes.
LAST_FILE = """cd /data && file=appendonly.aof && manifest=appendonlydir/appendonly.aof.manifest &&
if [ -e $manifest ]; then file="appendonlydir/$(grep ' type i' $manifest | tail -n 1 | cut -d ' ' -f 2)"; fi && """


@scenario(
    "redis-standalone",
    {"5-0-6": "Redis 5.0.6", "6-2": "Redis 6.2", "7-0": "Redis 7.0", "8-0": "Redis 8.0", "valkey-9-1": "Valkey 9.1"},
)
def installed_and_damaged(trial: Trial, version: str) -> None:
    """Bad settings are refused; three more runs change nothing; a damaged end is cut off and kept, a damaged middle refused."""
    with trial.bed.namespace(f"accept-{trial.scenario}") as namespace:
        trial.bed.api.create("secrets", namespace, {"metadata": {"name": "own"}, "stringData": {"word": secrets.token_urlsafe(24)}})
        authentication = {"source": "Secret", "secretName": "own", "secretKey": "word"}
        values = {"authentication": authentication, "tuning": {"configuration": {"maxmemory-samples": 7}}}
        release = RedisRelease(trial, namespace, version, values=values)
        check_install_refused(release)
        release.install()
        filling = Filling(trial, release.target(), 5, (100, 16_384))
        load = RedisLoad(trial, release.target())
        for _ in range(3):
            release.check_nothing_changes()
        load.finish(repeated=0)
        [pod] = release.pod_names()
        check_end_repaired(release, pod)
        check_middle_refused(release, pod)
        filling.check()


def check_install_refused(release: RedisRelease) -> None:
    """A key that the Secret lacks, a setting that there is not and a value that it cannot have are all named, and nothing is made."""
    trial = release.trial
    trial.bed.images(release.image)
    wrong = {"authentication": {"secretKey": "other"}, "tuning": {"configuration": {"no-such-setting": 1, "loglevel": "loud"}}}
    said = release.refused("install", wrong)
    named = sorted(set(re.findall(r"^(authentication\.\w+|tuning\.configuration\.[\w-]+): ", said, re.M)))
    trial.equal(named, ["authentication.secretKey", "tuning.configuration.loglevel", "tuning.configuration.no-such-setting"], f"fields in {said}")
    trial.equal(trial.bed.api.list("statefulsets", release.namespace), [], "StatefulSets after the refusal")
    trial.equal(release.helm("uninstall").returncode, 0, "exit code of helm uninstall")


def check_end_repaired(release: RedisRelease, pod: str) -> None:
    """Half a write at the end of the append-only file is cut off at the next start, and the file is kept as it was."""
    trial = release.trial
    until("no file is being written anew", lambda: release.information(pod, "persistence")["aof_rewrite_in_progress"] == "0", 60)
    keys = release.cli(pod, "DBSIZE")
    # A crash tears a write at a block boundary. The pod would then record no further size, so its record is kept as it is.
    torn = r"""printf '*3\r\n$3\r\nSET\r\n$999\r\n' >>"$file" && printf "%0$((512 - $(wc -c <"$file") % 512))d" 0 >>"$file" """
    damaged = release.run(pod, f'{LAST_FILE}mkdir midships-has-aof.part && {torn} && sha256sum <"$file"')
    replace(trial, release, pod)
    release.run(pod, "rmdir /data/midships-has-aof.part")
    trial.equal(release.cli(pod, "DBSIZE"), keys, "keys after the end was cut off")
    trial.equal(release.run(pod, LAST_FILE + 'sha256sum <"$file.damaged-1"'), damaged, "digest of the file that is kept")


def check_middle_refused(release: RedisRelease, pod: str) -> None:
    """Damage before sound writes ends the start, with the file untouched, until the command that the log tells has been run."""
    trial, api = release.trial, release.bed.api
    keys = release.cli(pod, "DBSIZE")
    release.run(pod, LAST_FILE + r"""printf 'damage\r\n' >>"$file" """)
    release.cli(pod, "SET", "after", "damage")
    digest = LAST_FILE + 'sha256sum <"$file"'
    damaged = release.run(pod, digest)
    api.delete("pods", release.namespace, pod)
    log = [*release.bed.kubectl, "logs", "--namespace", release.namespace, pod]
    advice = re.compile(r"valid writes follow.* -- (\S+ truncate-aof \S+)")
    remedy = until("the log tells what to do", lambda: advice.search(command_result(log).stdout), 120, every=1)
    trial.equal(release.run(pod, digest), damaged, "digest of the file while the start is refused")
    release.run(pod, remedy[1])
    release.await_ready()
    trial.equal(release.cli(pod, "DBSIZE"), keys, "keys after what follows the damage was given up")


@scenario("redis-everyday", needs_power=True)
def everyday(trial: Trial) -> None:
    """7.0: metrics, questions, both ways from outside, a refused downgrade; data outlive other ways to keep them, and an uninstall."""
    with trial.bed.namespace("accept-redis-everyday") as namespace:
        trial.bed.images("redis_exporter:1")
        values = {"metrics": {"enabled": True, "image": {"tag": "1"}}, "outside": {"type": "NodePort", "nodePort": NODE_PORT}}
        release = RedisRelease(trial, namespace, "Redis 7.0", values=values)
        release.install()
        filling = Filling(trial, release.target(), 5, (100, 16_384))
        metrics = output(trial.bed.net("curl", "-fsS", f"http://{release.host(f'{release.full_name}-metrics')}:{METRICS_PORT}/metrics"))
        trial.check("\nredis_up 1\n" in metrics, f"the exporter does not reach the server: {metrics[-500:]}")
        check_questions(release)
        load = RedisLoad(trial, release.target())
        Filling(trial, reached(release, f"{node_address(trial, NODE)}:{NODE_PORT}"), 1, (100,)).check()
        release.succeed("upgrade", {"outside": {"type": "LoadBalancer"}})
        address = until("the Service has an address", lambda: ingress_of(release, f"{release.full_name}-outside"), 30)[0]["ip"]
        Filling(trial, reached(release, f"{address}:{PORT}"), 1, (100,)).check()
        release.check_downgrade_refused("Redis 6.2")
        load.finish(repeated=0)
        for mode in ("Snapshots", "Both"):
            release.renew(f"persistence {mode}", {"persistence": {"mode": mode}})
            filling.check()
        check_kept_over_uninstall(release)


def check_questions(release: RedisRelease) -> None:
    """`midships-hook redis` finds a key, and deletes it only when told that it may write."""
    trial, [pod] = release.trial, release.pod_names()
    release.cli(pod, "SET", "cart:1", "three apples")
    with TemporaryDirectory() as directory:
        Path(directory, "password").write_text(release.password())
        where = ["--servers", *release.target().servers, "--credentials", directory]
        for words, code, told in (
            (["topology"], 0, "master"),
            (["keys", "--pattern", "cart:*"], 0, "cart:1"),
            (["big-keys"], 0, "string"),
            (["slow-log"], 0, ""),
            (["clients"], 0, ""),
            (["delete", "cart:1"], 10, ""),
            (["value", "cart:1"], 0, "three apples"),
            (["delete", "cart:1", "--write"], 0, ""),
            (["value", "cart:1"], 1, ""),
        ):
            result = command_result(trial.bed.net(program("midships-hook"), "redis", *words, *where))
            trial.check(result.returncode == code and told in result.stdout, f"{words} should end with {code} and tell {told!r}: {result}")
