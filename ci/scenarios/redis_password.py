"""Passwords of Redis change, while real clients write: those that show the former one and those that show the new one."""

from __future__ import annotations

import base64
import dataclasses
import secrets

from .bed import output
from .kubernetes import lives
from .redis_cluster import check_slots
from .redis_load import LEAST_RATE, RedisLoad, Target
from .redis_release import CLUSTER, MASTER, PORT, SENTINEL, SENTINEL_PORT, RedisRelease
from .redis_sentinel import VALUES, Set, other
from .redis_standalone import METRICS_PORT
from .trial import Trial, scenario, until

# Of all clients of one password; for a while those of two write.
RATE = 6_000
# Asks the server of a pod with a password from the standard input.
ASK = """client="$(command -v redis-cli || command -v valkey-cli)"
IFS= read -r REDISCLI_AUTH
export REDISCLI_AUTH
said="$("$client" -p "$0" "$@" 2>&1 </dev/null)" && code=0 || code=$?
echo "$said"
case "$said" in
  *WRONGPASS*) ;; # an answer too, upon which the client of 6.2 ends with 1
  *) exit "$code" ;;
esac
"""


@scenario("redis-cluster-password", {"": "Redis 7.2", "6-2": "Redis 6.2", "valkey-9-1": "Valkey 9.1"})
def check_cluster(trial: Trial, version: str) -> None:
    """A new password is taken beside the former one, then alone; no write of clients of both fails, and none is lost."""
    with trial.bed.namespace("accept-redis-password") as namespace:
        release = RedisRelease(trial, namespace, version, chart_name=CLUSTER)
        trial.bed.images(release.image)
        release.install()
        former, new = change(release, release.target(), restarted=release.pod_names()[-1])
        # A server that starts anew, and one whose container does.
        first, last = release.pod_names()[0], release.pod_names()[-1]
        before = lives(release.pods())
        trial.bed.api.delete("pods", namespace, last)
        until(f"{last} is made anew", lambda: lives(release.pods()).get(last, before[last]) != before[last], 120)
        release.await_ready()
        restart(release, first)
        check_slots(release, 3)
        check_shown(release, {new: True, former: False})


@scenario("redis-sentinel-password")
def watched(trial: Trial) -> None:
    """7.2: the same of a set with Sentinels and HAProxy, which both go on to reach its servers; with the new one the master moves."""
    with trial.bed.namespace("accept-redis-sentinel-password") as namespace:
        trial.bed.images("haproxy:3.0")
        # Clients at two places and with two passwords all leave keys of their own.
        memory = {"server": {"resources": {"requests": {"cpu": "50m", "memory": "64Mi"}, "limits": {"memory": "512Mi"}}}}
        values = {**VALUES, **memory, "haproxy": {"enabled": True, "image": {"tag": "3.0"}}}
        release = Set(trial, namespace, "Redis 7.2", chart_name=SENTINEL, values=values)
        release.install()
        first = release.await_master()
        replica = next(pod for pod in release.pod_names() if pod != first)
        by_haproxy = Target(
            "standalone", [f"{release.host(f'{release.full_name}-haproxy')}:{PORT}"], password=release.password(), namespace=namespace
        )
        former, new = change(release, release.target(), by_haproxy, restarted=replica)
        check_sentinels(release, {new: True, former: False})

        load = RedisLoad(trial, release.target(), rate=RATE)
        trial.bed.api.delete("pods", namespace, first)
        second = str(until("another server is the master", lambda: other(release, first), 60))
        trial.note(f"with the new password the master moved from {first} to {second}")
        release.await_master()
        load.go_on()
        load.finish(failed=None, has_outages=True)


def check_sentinels(release: Set, expected: dict[str, bool]) -> None:
    """Which passwords every Sentinel takes, and that each knows the others and a master that answers it."""
    trial = release.trial
    for pod in release.pod_names("sentinel"):
        for number, (password, is_taken) in enumerate(expected.items(), 1):
            told = ask(release, pod, password, "PING", container="sentinel", port=SENTINEL_PORT)
            trial.equal("PONG" in told, is_taken, f"whether the Sentinel of {pod} takes password {number}")
        trial.check("OK 3 usable" in release.sentinel(pod, "SENTINEL", "CKQUORUM", MASTER), f"{pod} does not know all Sentinels")
        trial.equal(release.flags(pod), "master", f"what {pod} thinks of the master")


@scenario("redis-password-7-0")
def single(trial: Trial) -> None:
    """7.0: the same of one server, whose exporter of metrics follows, and shows the password to nobody else."""
    with trial.bed.namespace("accept-redis-password-single") as namespace:
        release = RedisRelease(trial, namespace, "Redis 7.0", values={"metrics": {"enabled": True, "image": {"tag": "1"}}})
        trial.bed.images("redis_exporter:1")
        release.install()
        former, new = change(release, release.target())
        exporter = f"http://{release.host(f'{release.full_name}-metrics')}:{METRICS_PORT}"

        def scraped(path: str) -> str:
            return output(trial.bed.net("curl", "-fsS", f"{exporter}/{path}"))

        until("the exporter shows the new password", lambda: "\nredis_up 1\n" in scraped("metrics"), 150, every=2)
        elsewhere = scraped(f"scrape?target=127.0.0.1:{PORT}")
        trial.check("NOAUTH" in elsewhere, f"the exporter shows its password at an address that a caller names: {elsewhere[:800]}")
        release.cli(release.pod_names()[0], "SET", "private", "nobody-may-see")
        key = scraped("scrape?target=unix:///run/redis/redis.sock&check-single-keys=private")
        trial.check("redis_key_size" in key and "nobody-may-see" not in key, "the exporter tells what a key holds, or did not look at it")
        restart(release, release.pod_names()[0])
        check_shown(release, {new: True, former: False})


def change(release: RedisRelease, *targets: Target, restarted: str = "") -> tuple[str, str]:
    """Has a new password taken beside the former one, then alone, while clients of both write at each target; returns both.

    The container of a pod that is named, of a server that others stand in for, starts again in between.
    """
    trial, before = release.trial, lives(release.pods())
    former, new = release.password(), secrets.token_urlsafe(24)
    old_clients = clients(trial, targets, former)

    write(release, {"password": new, "previous-password": former})
    seconds = release.succeed("upgrade")
    trial.figure("a new password beside the former one", f"{seconds:.1f} s")
    if restarted:
        # Its pod may not have heard of the new Secret yet.
        restart(release, restarted)
        before[restarted] = lives(release.pods())[restarted]
    check_shown(release, {new: True, former: True})
    new_clients = clients(trial, targets, new)
    for load in old_clients:
        load.go_on(RATE)
        load.finish(repeated=0, least_rate=LEAST_RATE / len(targets))

    write(release, {"previous-password": None})
    seconds = release.succeed("upgrade")
    trial.figure("the new password alone", f"{seconds:.1f} s")
    check_shown(release, {new: True, former: False})
    trial.equal(lives(release.pods()), before, "uid and restarts of each server")
    for load in new_clients:
        load.go_on(RATE)
    seconds = release.succeed("upgrade")
    trial.figure("upgrade without a change", f"{seconds:.1f} s")
    for load in new_clients:
        load.finish(repeated=0, least_rate=LEAST_RATE / len(targets))
    check_untold(release, (former, new))
    return former, new


def clients(trial: Trial, targets: tuple[Target, ...], password: str) -> list[RedisLoad]:
    """Clients that show a password at each target, with keys of their own."""
    loads = []
    for number, target in enumerate(targets):
        prefix = ("--prefix", f"{secrets.token_hex(4)}-{number}")
        of_sentinels = password if target.master else ""
        own = dataclasses.replace(target, password=password, sentinel_password=of_sentinels, more=prefix)
        loads.append(RedisLoad(trial, own, rate=RATE // len(targets)))
    return loads


def restart(release: RedisRelease, pod: str) -> None:
    """Has the container of a pod start again, and waits until all serve."""
    before = lives(release.pods())[pod]
    stop = ["exec", "--namespace", release.namespace, pod, "--container", "server", "--", "sh", "-c", "kill 1"]
    output([*release.bed.kubectl, *stop])
    until(f"{pod} has been started again", lambda: lives(release.pods())[pod] != before, 60)
    release.await_ready()


def write(release: RedisRelease, keys: dict[str, str | None]) -> None:
    """Writes keys of the Secret with the password, or removes them."""
    name, _ = release.password_secret or ("", "")
    data = {key: base64.b64encode(text.encode()).decode() if text else None for key, text in keys.items()}
    api = release.bed.api
    api.ask("PATCH", api.path("secrets", release.namespace, name), {"data": data}, "application/merge-patch+json")


def check_shown(release: RedisRelease, expected: dict[str, bool]) -> None:
    """Which passwords every server takes, and that replicas are connected to their masters."""
    trial = release.trial
    for pod in release.pod_names():
        for number, (password, is_taken) in enumerate(expected.items(), 1):
            told = ask(release, pod, password, "INFO", "replication")
            trial.equal("role:" in told, is_taken, f"whether {pod} takes password {number}")

    def is_connected(pod: str) -> bool:
        taken = next(password for password, is_taken in expected.items() if is_taken)
        return "master_link_status:down" not in ask(release, pod, taken, "INFO", "replication")

    for pod in release.pod_names():
        until(f"{pod} is connected to its master", lambda pod=pod: is_connected(pod), 60)


def ask(release: RedisRelease, pod: str, password: str, *words: str, container: str = "server", port: int = PORT) -> str:
    """What the server of a pod, or its Sentinel, answers to whoever shows a password."""
    where = ["exec", "--stdin", "--namespace", release.namespace, pod, "--container", container]
    return output([*release.bed.kubectl, *where, "--", "sh", "-c", ASK, str(port), *words], input=f"{password}\n")


def check_untold(release: RedisRelease, passwords: tuple[str, ...]) -> None:
    """No password stands in the journal, in an Event or in a log."""
    api, namespace = release.bed.api, release.namespace
    said = [str(api.list("configmaps", namespace)), str(api.list("events", namespace))]
    said += [api.log(namespace, pod, container="server") for pod in release.pod_names()]
    said += [api.log(namespace, pod, container="sentinel") for pod in release.pod_names("sentinel")]
    for password in passwords:
        release.trial.check(not any(password in text for text in said), "a password was told")
