"""A set of Redis that speaks TLS only: servers, Sentinels and what HAProxy passes on."""

from __future__ import annotations

import time
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

from .authority import Authority, presented
from .kubernetes import lives
from .redis_haproxy import LEAST_RATE, RATE
from .redis_load import RedisLoad, Target
from .redis_release import SENTINEL, TLS_PORT
from .redis_sentinel import VALUES, Set, other
from .trial import Trial, scenario, until

SENTINEL_TLS_PORT = 26380
# A Secret comes into pods within a minute and a half; then each Sentinel has its turn once in a minute and a half.
RENEWED = 400


@scenario("redis-sentinel-certificates")
def certificates(trial: Trial) -> None:
    """7.4, TLS only: the certificate is renewed while clients write by Sentinels and by HAProxy; servers go on, Sentinels restart in turn."""
    with trial.bed.namespace("accept-redis-sentinel-certificates") as namespace, TemporaryDirectory() as directory:
        trial.bed.images("haproxy:3.0")
        tls = {"tls": {"secretName": "certificates", "enforced": True}, "haproxy": {"enabled": True, "image": {"tag": "3.0"}}}
        release = Set(trial, namespace, "Redis 7.4", chart_name=SENTINEL, values={**VALUES, **tls})
        services = [f"{release.full_name}-{name}" for name in ("sentinel", "haproxy")]
        pods = [f"*.{release.full_name}-{name}-pods" for name in ("server", "sentinel")]
        authority = Authority(Path(directory, "own"), tuple(release.host(name) for name in (*services, *pods)))
        api, secret = trial.bed.api, {"metadata": {"name": "certificates"}}
        api.create("secrets", namespace, {**secret, "stringData": authority.secret()})
        release.install()
        first = release.await_master()

        asked = [f"{release.host(services[0])}:{SENTINEL_TLS_PORT}"]
        by_sentinels = replace(release.target(), servers=asked, authority=authority.certificate())
        passed_on = Target("standalone", [f"{release.host(services[1])}:{TLS_PORT}"], password=release.password(), namespace=namespace)
        by_haproxy = replace(passed_on, authority=authority.certificate(), more=("--prefix", "passed-on"))
        loads = [RedisLoad(trial, target, rate=RATE) for target in (by_sentinels, by_haproxy)]

        trial.equal(all_presented(release), {authority.serial()}, "certificates that servers and Sentinels present")
        before = lives(release.pods())
        authority.renew(new_key=True)
        api.ask("PUT", api.path("secrets", namespace, "certificates"), {**secret, "stringData": authority.secret()})
        begun = time.monotonic()
        until("all present the new certificate", lambda: all_presented(release) == {authority.serial()}, RENEWED, every=2)
        trial.figure("seconds until all present the new certificate", round(time.monotonic() - begun, 1))
        release.await_master()
        check_restarts(release, before)

        for load in loads:
            load.go_on(RATE)
        api.delete("pods", namespace, first)
        second = str(until("another server is the master", lambda: other(release, first), 60))
        trial.note(f"with the new certificate the master moved from {first} to {second}")
        release.await_master()
        for load in loads:
            load.go_on(RATE)
        for load in loads:
            load.finish(failed=None, least_rate=LEAST_RATE)


def check_restarts(release: Set, before: dict[str, tuple[str, int]]) -> None:
    """Every pod is the same; the containers of Sentinels were started again once, and no others."""
    after = lives(release.pods())
    sentinels = release.pod_names("sentinel")
    expected = {pod: (uid, restarts + (pod in sentinels)) for pod, (uid, restarts) in before.items()}
    release.trial.equal(after, expected, "uid and restarts of each pod")


def all_presented(release: Set) -> set[str]:
    """The numbers of the certificates that servers and Sentinels present; nothing for one that starts."""
    ports = {"server": TLS_PORT, "sentinel": SENTINEL_TLS_PORT}
    return {
        presented(release.bed, f"{pod['status']['podIP']}:{port}") for component, port in ports.items() for pod in release.pods(component)
    }
