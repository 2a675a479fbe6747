"""The entries that a campaign adds to the model's lists, and removes again. The judge ignores names that begin with `load-`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from .access import USER_KEYS, USERS

VHOSTS = "topology.vhosts"
LOGINS = [{"name": name, "secretName": USER_KEYS, "secretKey": key} for name, key in zip(USERS, "ab", strict=True)]
# An entry replaces any other of the same name.
ENTRIES: dict[str, list[Any]] = {
    "persistence.savePoints": [{"seconds": 5, "changes": 1}, {"seconds": 60, "changes": 10_000}],
    "tuning.disabledCommands": ["KEYS", "SORT"],
    "authentication.users": [{**login, "rules": rules} for login in LOGINS for rules in ("~load:* +@read", "~load:* +@all -@dangerous")],
    "extraServices": [{"name": "load-alias", "role": role} for role in ("Client", "Master", "NameServer")],
    "plugins": ["rabbitmq_shovel", "rabbitmq_consistent_hash_exchange"],
    VHOSTS: [{"name": "/", "defaultQueueType": kind} for kind in ("quorum", "classic")],
    "topology.users": [*LOGINS, {**LOGINS[0], "tags": ["monitoring"]}],
    "topology.policies": [{"name": "load-limit", "pattern": "^load-", "definition": {"max-length": length}} for length in (10, 1_000)],
    "topology.exchanges": [{"name": "load-events", "type": "topic"}, {"name": "load-all", "type": "fanout"}],
    "topology.queues": [{"name": "load-quorum"}, {"name": "load-classic", "type": "classic"}, {"name": "load-stream", "type": "stream"}],
    "topics": [*({"name": "load-declared", "queues": queues} for queues in (2, 4)), {"name": "load-fifo", "queues": 2, "ordered": True}],
    "consumerGroups": [{"name": "load-declared", "maxRetries": 3}, {"name": "load-declared", "paused": True}],
}


def other_lists(path: str, now: list[Any]) -> Iterator[list[Any]]:
    """The list with one entry more, less or changed."""
    for entry in ENTRIES[path]:
        name = entry.get("name") if isinstance(entry, dict) else None
        others = [it for it in now if it != entry and not (name and it["name"] == name)]
        if entry not in now:
            yield [*others, entry]
        # A removed virtual host keeps its default queue type, and no later rollback can know that.
        elif path != VHOSTS:
            yield others
