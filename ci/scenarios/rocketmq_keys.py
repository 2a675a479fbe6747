"""RocketMQ: the key-value configuration of name servers that have no volumes."""

from __future__ import annotations

from .kubernetes import lives
from .load import ORDER_NAMESPACE
from .release import Release
from .rocketmq_transfer import KEY_VALUE, PUT_KEY_VALUE
from .trial import Trial, scenario


@scenario("rocketmq-name-servers-last-copy")
def last_copy(trial: Trial) -> None:
    """5.5.0: each of two name servers without volumes has a key that the other one has lost; after their restart both have both."""
    with trial.bed.namespace("accept-last-copy") as namespace:
        values = {"nameServers": {"count": 2, "storage": {"mode": "EmptyDir"}}, "brokers": {"groups": 1, "replicasPerGroup": 0}}
        release = Release(trial, namespace, "5.5.0", values=values)
        release.install()
        keys = {f"name-server-{number}": {"namespace": ORDER_NAMESPACE, "key": f"topic-{number}"} for number in range(2)}
        (group,) = release.brokers()
        for pod, key in keys.items():
            trial.equal(release.tell(pod, 9876, PUT_KEY_VALUE, {**key, "value": f"{group}:8"}), 0, f"code with which {pod} takes a key")
        before = lives(release.pods("name-server"))
        release.succeed("upgrade", {"nameServers": {"heapMegabytes": 112}})
        trial.equal(lives(release.pods("name-server")).items() & before.items(), set(), "name servers that were not renewed")
        for pod in keys:
            for key in keys.values():
                trial.equal(release.tell(pod, 9876, KEY_VALUE, key), 0, f"code with which {pod} answers for {key['key']}")
