"""Draws the release that a campaign starts with, and says which accidents its values survive."""

from __future__ import annotations

from random import Random

from scenarios.bed import merged
from scenarios.judging import JUDGED_BROKERS, JUDGED_ELECTED, RABBITMQ_PLUGINS, UNREPLICATED
from scenarios.rabbitmq_release import declared
from scenarios.release import OPEN

from .access import ADMINISTRATOR, other_tls
from .steps import Shape, Values

REDIS_VERSIONS = ["Redis 7.2", "Redis 8.8"]
VERSIONS = {
    "redis": REDIS_VERSIONS,
    "redis-sentinel": REDIS_VERSIONS,
    "redis-cluster": REDIS_VERSIONS,
    "rabbitmq": ["4.2", "4.3"],
    "rocketmq": ["4.9.7", "5.4.0"],
}
QUEUES = ["orders", "payments"]
# The topic and consumer group of the stock client.
SHOP = "shop-go"
SHOP_QUEUES = 2
# The largest are what two cores can serve beside the test bed.
SIZES = {"redis": [0, 5_000, 50_000], "rabbitmq": [0, 0, 20, 200], "4.9.7": [0, 0, 300], "5.4.0": [0, 0, 400, 3_000]}


def draw_shape(chart: str, versions: list[str], deployers: list[str], random: Random, *, has_tls: bool = True) -> Shape:
    """A version, a size, a number of copies, persistence, controllers, ACL, TLS and backups."""
    version, values = random.choice(versions), Values()
    if chart == "rabbitmq":
        values = {**declared(QUEUES), "plugins": RABBITMQ_PLUGINS, "replicas": random.choice([1, 3, 3])}
    elif chart == "rocketmq" and version.startswith("4."):
        values = merged(OPEN, {"brokers": {"groups": 1, "replication": random.choice(["Asynchronous", "Synchronous"])}})
    elif chart == "rocketmq":
        values = merged({}, random.choice([JUDGED_BROKERS, JUDGED_ELECTED]))
        # Enabling them later keeps this number.
        values = merged(values, {"controllers": {"count": 1}})
        if random.random() < 0.5:
            values = merged(merged(OPEN, values), {"accessControl": random.choice([{}, {"secretName": ADMINISTRATOR}])})
    else:
        # A single server without persistence has no volume, and may lose everything in any step.
        modes = ["AppendOnly", "AppendOnly", "Both", "Snapshots", "Snapshots" if chart == "redis" else "None"]
        values = {"persistence": {"mode": random.choice(modes)}}
        if chart == "redis-sentinel":
            values["servers"] = {"replicas": 2}
        if chart == "redis-cluster":
            values["shards"] = {"count": random.choice([3, 3, 3, 6]), "replicasPerShard": random.choice([0, 1, 1])}
            values["shards"] |= {"nodeTimeoutMilliseconds": random.choice([5_000, 5_000, 15_000])}
    if random.random() < 0.5:
        values["backup"] = {"enabled": True, "schedule": ""} | ({} if chart == "rabbitmq" else {"continuous": {"enabled": True}})
    if random.random() < 0.2 and has_tls:
        values = merged(values, other_tls(chart, values, random))
    deployer = random.choice(deployers)
    unreplicated: list[str] = [part for part in UNREPLICATED if chart == "rabbitmq" and random.random() < 0.4]
    size = random.choice(SIZES.get(version) or SIZES[chart.partition("-")[0]])
    return Shape(chart, version, values, deployer, unreplicated, size)


def for_stock_client(chart: str) -> Values:
    """The values that the stock client needs."""
    declarations = {"topics": [{"name": SHOP, "queues": SHOP_QUEUES}], "consumerGroups": [{"name": SHOP}]} if chart == "rocketmq" else {}
    return {"connectionSecret": {"enabled": True}, **declarations}


def has_copies(chart: str, values: Values) -> bool:
    """Whether another server has all the data of each server."""
    copies = {
        "redis-sentinel": values.get("servers", {}).get("replicas", 2),
        "redis-cluster": values.get("shards", {}).get("replicasPerShard", 1),
        "rabbitmq": min(values.get("replicas", 3), values.get("queues", {}).get("replicas") or 3) - 2,
        "rocketmq": values.get("brokers", {}).get("replicasPerGroup", 1),
    }
    return bool(copies.get(chart, 0) > 0)


def persistence(values: Values) -> str:
    """Redis's persistence mode. The other families keep a log, as the default does."""
    return str(values.get("persistence", {}).get("mode", "AppendOnly"))


def applies(kind: str, chart: str, values: Values) -> bool:
    """Whether a release has what a kind of step needs."""
    needs = {
        # Kubernetes rejects the expansion of these volumes.
        "change:grow_volumes": "host-directory" not in str(values),
        "restore": "backup" in values,
        "users": "secretName" in values.get("accessControl", {}),
        "switchover": values.get("controllers", {}).get("enabled") or (chart.startswith("redis") and has_copies(chart, values)),
        # The second release has neither Secret.
        "takeover": not values.get("tls", {}).get("secretName"),
        "transfer": values.get("accessControl") == OPEN["accessControl"] and not values.get("tls", {}).get("secretName"),
    }
    return bool(needs.get(kind, True))
