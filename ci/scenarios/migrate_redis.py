"""Moves Redis data from plain servers that are configured like Bitnami's and the operators'."""

from __future__ import annotations

import json
import re
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from .application import Application
from .authority import Authority
from .bed import ROOT, command_result, output, values_file
from .chart_release import journal_entries
from .guide import Guide
from .kubernetes import lives
from .plain_server import PlainServer
from .redis_backup import CLIENT, check_restored, restorer
from .redis_backup_faults import kill
from .redis_release import SENTINEL, STANDALONE, RedisRelease
from .redis_standby import PASSWORD, Site, Writer
from .redis_standby_loss import hook, replace_pod
from .trial import Trial, scenario, until

OLD_PASSWORD = "password-of-the-source"
LOGIN = {"secretName": "old-redis", "secretKey": "redis-password"}
BITNAMI = f"""requirepass {OLD_PASSWORD}
masterauth {OLD_PASSWORD}
appendonly yes
save ""
rename-command FLUSHDB ""
rename-command FLUSHALL ""
"""
TLS = """port 0
tls-cert-file tls.crt
tls-key-file tls.key
tls-ca-cert-file ca.crt
tls-auth-clients no
tls-replication yes
"""
LABELS = {"app.kubernetes.io/name": "redis"}
SOURCE_PORT, TARGET_PORT = 30_063, 30_064
STANDBY = {"replication": {"role": "Standby", "primaryHost": "old-redis"}}
CUTOVER = {"replication": {"role": "Primary"}, "takeover": {"sourceWrites": "Stop"}}
FILL = "for n = 1, 2000 do redis.call('set', 'kept:' .. n, string.rep('x', 16384)); redis.call('setex', 'brief:' .. n, n, n) end"


def server(trial: Trial, namespace: str, name: str, settings: str, version: str = "7.0") -> PlainServer:
    """Starts a server of the source."""
    trial.bed.images(f"redis:{version}")
    script = f"printf '%s' 'protected-mode no\n{settings}' >redis.conf; exec redis-server redis.conf"
    return PlainServer(trial, namespace, name).start(f"library/redis:{version}", script, 6379, LABELS)


def ask(source: PlainServer, *words: object) -> str:
    """Runs redis-cli at a server of the source."""
    return source.run("env", f"REDISCLI_AUTH={OLD_PASSWORD}", "redis-cli", *words)


def expose(trial: Trial, namespace: str) -> None:
    """Creates the source's Secret, and a Service that leads to any of its servers."""
    metadata = {"name": "old-redis"}
    trial.bed.api.create("secrets", namespace, {"metadata": metadata, "stringData": {"redis-password": OLD_PASSWORD, "other": "wrong"}})
    service = {"type": "NodePort", "selector": LABELS, "ports": [{"port": 6379, "nodePort": SOURCE_PORT}]}
    trial.bed.api.create("services", namespace, {"metadata": metadata, "spec": service})


def check_fails(release: RedisRelease, action: str, change: dict[str, Any], phrase: str) -> None:
    """Checks that Helm fails for a reason, even after it has applied the values."""
    result = release.apply(action, change)
    said = result.stdout + result.stderr
    release.trial.check(result.returncode != 0 and phrase in said and OLD_PASSWORD not in said, f"expected {phrase!r}: {said[-3000:]}")


def writer_of(site: Site) -> Writer:
    """A client that tries the source and the release in turn."""
    return Writer(Site(site.trial, site.namespace, site.version, port=SOURCE_PORT), site, passwords=f"{OLD_PASSWORD} {PASSWORD}")


@scenario("migrate-redis", needs_power=True, product="redis")
def migrate(trial: Trial) -> None:
    """A standalone and a Sentinel release take over masters under load, after mistakes and a killed Job, and lose nothing."""
    for part in (by_the_guide, to_standalone, to_sentinel):
        with trial.bed.namespace("accept-migrate-redis") as namespace:
            expose(trial, namespace)
            part(trial, namespace)


def by_the_guide(trial: Trial, namespace: str) -> None:
    """The source has Sentinel, TLS and ACL users. It restarts after the cutover, and takes a write."""
    api = trial.bed.api
    api.delete("services", namespace, "old-redis")
    with tempfile.TemporaryDirectory() as directory:
        certificates = Authority(Path(directory) / "authority").secret()
    trial.bed.images("redis:7.0")

    def start(name: str, settings: str, port: int = 6379, flag: str = "") -> PlainServer:
        files = "".join(f"printf '%s' '{text}' >{file}; " for file, text in {**certificates, "own.conf": settings}.items())
        labels = {"app": "sentinel" if flag else "old"}
        return PlainServer(trial, namespace, name).start("library/redis:7.0", f"{files}exec redis-server own.conf {flag}", port, labels)

    def secured(server: PlainServer, *words: object) -> str:
        return ask(server, "--tls", "--cacert", "ca.crt", *words)

    settings = f"{BITNAMI}{TLS}tls-port 6379\nuser shop on >shop-password ~shop:* +@all\n"
    master = start("old-0", settings)
    start("old-1", f"{settings}replicaof {master.address} 6379\n")
    watching = f"sentinel monitor carts {master.address} 6379 2\nsentinel auth-pass carts {OLD_PASSWORD}\n"
    start("old-sentinel", f"{TLS}tls-port 26379\n{watching}", 26379, "--sentinel")
    secured(master, "EVAL", FILL, 0)
    secured(master, "ACL", "SETUSER", "reports", "on", ">other")
    headless = {"clusterIP": "None", "selector": {"app": "old"}}
    api.create("services", namespace, {"metadata": {"name": "old-redis-headless"}, "spec": headless})

    release = RedisRelease(trial, namespace, "Redis 7.0", "orders", chart_name=SENTINEL, values={"servers": {"replicas": 1}})
    guide = Guide(release, "redis/migrate.md", {"$CHARTS/redis ": "$CHARTS/redis-sentinel "})
    report = guide.import_values({"redis.conf": settings, "sentinel.conf": watching}, "--source-version", "7.0")
    secrets = {"tls": certificates, "password": {"password": OLD_PASSWORD}, "users": {"shop": "shop-password"}}
    for name, data in secrets.items():
        trial.check(f"redis-sentinel-{name}" in report + json.dumps(release.values), f"the import does not name the {name} Secret")
        api.create("secrets", namespace, {"metadata": {"name": f"redis-sentinel-{name}"}, "stringData": data})
    api.create("secrets", namespace, {"metadata": {"name": "old-password"}, "stringData": {"redis-password": OLD_PASSWORD}})
    guide.save("takeover.yaml", "takeover:")

    trial.check("not copied: reports." in guide.run("helm install orders"), "no warning names the missing user")
    subscribe = f"REDISCLI_AUTH={OLD_PASSWORD} redis-cli --tls --cacert ca.crt SUBSCRIBE news >/dev/null 2>&1 </dev/null &"
    master.run("sh", "-c", subscribe)
    until("the source has a subscriber", lambda: secured(master, "PUBSUB", "NUMSUB", "news").split()[-1] == "1", 30)
    trial.check("1 subscribers are still connected" in guide.run("replication.role=Primary"), "no warning mentions the subscriber")
    for command in re.findall(r"`(CLIENT KILL [^`]+)`", (ROOT / "docs/redis/migrate.md").read_text()):
        secured(master, *command.split())
    trial.equal(secured(master, "PUBSUB", "NUMSUB", "news").split()[-1], "0", "subscribers of the source after the guide's commands")
    trial.check("NOREPLICAS" in secured(master, "SET", "early", 1), "the source accepts writes")
    for pod in release.pod_names():
        trial.equal(len(release.cli(pod, "KEYS", "kept:*").split()), 2000, f"keys on {pod}")
        trial.equal(release.cli(pod, "AUTH", "shop", "shop-password").strip(), "OK", f"login of the imported user on {pod}")
    master.run("sh", "-c", "(sleep 1; kill 1) >/dev/null 2>&1 &")
    late = f"REDISCLI_AUTH={OLD_PASSWORD} redis-cli --tls --cacert ca.crt SET late 1"
    restarted = [*trial.bed.kubectl, "exec", "--namespace", namespace, master.name, "--", "sh", "-c", late]
    until("the restarted source takes a write", lambda: "OK" in command_result(restarted).stdout, 120, every=2)
    trial.check("has received 1 that" in guide.run("takeover.enabled=false", succeeds=False), "the write on the source is not reported")
    for name in ("old-0", "old-1"):
        api.delete("pods", namespace, name, 0)
    guide.run("takeover.enabled=false")


def to_standalone(trial: Trial, namespace: str) -> None:
    """The source has its own password and a replica. The user makes every mistake once."""
    master = server(trial, namespace, "old-0", BITNAMI)
    replica = server(trial, namespace, "old-1", f"{BITNAMI}replicaof {master.address} 6379")
    ask(master, "EVAL", FILL, 0)
    site = Site(trial, namespace, "Redis 8.8", chart_name=STANDALONE, port=TARGET_PORT)
    site.expose()
    trial.bed.images(site.image)
    site.change({**STANDBY, "takeover": {"enabled": True, "authentication": {**LOGIN, "secretKey": "other"}}, "memory": {"percent": 10}})
    check_fails(site, "install", {}, "Service old-redis belongs to another system")
    Application(RedisRelease(trial, namespace, site.version, "synced")).refuse({}, "Service old-redis belongs to another system")
    check_fails(site, "install", {"nameLabel": "midships-redis"}, "takeover.authentication")
    site.succeed("upgrade", {"takeover": {"authentication": LOGIN}})
    writer = writer_of(site)
    site.check_refused({"replication": {"role": "Primary"}}, "takeover.sourceWrites")
    site.check_refused(CUTOVER, "would evict keys")

    trial.note("without hooks, not even a new pod becomes a master")
    with values_file(site.ask(CUTOVER)) as file:
        trial.equal(site.helm("upgrade", *site.chart, "--no-hooks", "--values", file).returncode, 0, "exit code without hooks")
    replace_pod(site, keeps_volume=True)
    trial.check("master" not in site.roles().values(), "a pod was promoted without verification")
    trial.equal(site.helm("uninstall", "--wait").returncode, 0, "exit code of the uninstall")
    until("the pods are gone", lambda: not site.pods(), 120)
    site.succeed("install", {**STANDBY, "memory": {"percent": 60}})

    trial.note("a copy with other keys is not promoted")
    [pod] = site.pod_names()
    site.cli(pod, "CONFIG", "SET", "replica-read-only", "no")
    site.cli(pod, "-n", 1, "SET", "stray", 1)
    site.cli(pod, "CONFIG", "SET", "replica-read-only", "yes")
    check_fails(site, "upgrade", CUTOVER, "keys in database 1")
    writer.await_progress()
    trial.equal(ask(master, "-n", 1, "SET", "stray", 1), "OK", "a write to the source after the rollback")

    helm = site.begin("upgrade", CUTOVER)
    until("the source is fenced", lambda: ("succeeded", "source_fenced") in journal_entries(site.journal()), 180, every=0.02)
    kill(site, f"{site.full_name}-after")
    result = helm.finish()
    trial.equal(result.returncode, 0, f"exit code of the cutover ({result.stderr[-2000:]})")
    trial.equal(writer.lost(site, "failed, then killed cutover"), [], "acknowledged writes that were lost")
    writer.stop()
    ask(replica, "REPLICAOF", "NO", "ONE")
    for old in (master, replica):
        trial.check("NOREPLICAS" in ask(old, "SET", "late", 1), f"{old.name} accepts writes")
        trial.equal(len(ask(old, "KEYS", "kept:*").split()), 2000, f"keys that {old.name} keeps")
    trial.equal(len(site.cli(pod, "KEYS", "kept:*").split()), 2000, "copied keys")
    trial.bed.api.delete("secrets", namespace, "old-redis")
    site.check_refused(STANDBY, "Secret old-redis does not exist")
    site.succeed("upgrade")


def to_sentinel(trial: Trial, namespace: str) -> None:
    """The source has no password, as with the operators. This measures the write pause."""
    source = server(trial, namespace, "old-0", "")
    ask(source, "EVAL", FILL, 0)
    site = Site(trial, namespace, "Redis 8.8", chart_name=SENTINEL, port=TARGET_PORT)
    site.expose()
    site.change({**STANDBY, "takeover": {"enabled": True}})
    ask(source, "ACL", "SETUSER", "default", "-psync")
    check_fails(site, "install", {}, "export a dump.rdb")
    ask(source, "ACL", "SETUSER", "default", "+psync")
    site.succeed("upgrade")
    trial.note("the source changes its history and loses keys; the refusal names the way out, which works")
    failovers = r"replicaof 127.0.0.1 1\nreplicaof no one\n" * 2
    source.run("sh", "-c", rf"printf '{failovers}flushall\nset job 1\n' | redis-cli")
    until("the standby declines to sync", lambda: "declin" in hook(site, "status", "--release", site.name), 120, every=3)
    check_fails(site, "upgrade", CUTOVER, "replication.discardLocalData")
    site.succeed("upgrade", {"replication": {"role": "Standby", "discardLocalData": True}})
    site.succeed("upgrade", {"replication": {"discardLocalData": False}})
    writer, before = writer_of(site), lives(site.pods())
    site.succeed("upgrade", CUTOVER)
    trial.equal(writer.lost(site, "cutover"), [], "acknowledged writes that were lost")
    writer.stop()
    trial.equal(site.named(), {site.leader()}, "the master that the Sentinels name")
    site.check_refused(STANDBY, "replication.discardLocalData")
    site.succeed("upgrade", {"takeover": {"enabled": False}})
    trial.equal(lives(site.pods()), before, "UID and restarts of each pod")


@scenario("migrate-redis-cluster", needs_power=True, product="redis")
def copy_cluster(trial: Trial) -> None:
    """A live Redis 8.8 cluster is copied into Valkey: refused while clients write, and complete after a killed Job."""
    with trial.bed.namespace("accept-migrate-cluster") as namespace:
        expose(trial, namespace)
        nodes = [server(trial, namespace, f"old-{index}", f"{BITNAMI}cluster-enabled yes", "8.8") for index in range(3)]
        ask(nodes[0], "--cluster", "create", *(f"{node.address}:6379" for node in nodes), "--cluster-yes")
        target = RedisRelease(trial, namespace, "Valkey 9.1", values={"nameLabel": "valkey"})
        target.install()
        client = trial.bed.net(*CLIENT)

        def request(action: str) -> str:
            return json.dumps({"action": action, "hosts": [node.address for node in nodes], "password": OLD_PASSWORD, "count": 5000})

        output(client, input=request("fill"))
        copy = restorer(target, {"liveSource": {"enabled": True, "host": "old-redis"}})
        trial.check("password is missing or wrong" in copy.refused("install", {}), "a missing password was not reported")
        copy.change({"liveSource": {"authentication": LOGIN}})
        with subprocess.Popen(client, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) as writer:
            print(request("write"), file=writer.stdin, flush=True)
            trial.check("still being written to" in copy.refused("upgrade", {}), "a busy source was not refused")
        helm = copy.begin("upgrade")
        until("the copy writes", lambda: any("checksums" in text for text in target.journal().values()), 180, every=0.02)
        kill(target, f"{copy.full_name}-run")
        result = helm.finish()
        trial.equal(result.returncode, 0, f"exit code of the copy ({result.stderr[-2000:]})")
        expected = json.loads(output(client, input=request("read")))
        check_restored(target, expected, len(expected["sequence"]), "the copy")
        trial.check("received no writes" in hook(target, "status", "--release", target.name), "the status does not confirm the copy")
        copy.succeed("upgrade")
