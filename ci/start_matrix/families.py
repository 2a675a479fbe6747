"""The families of the matrix, by name."""

from .family import Family
from .rabbitmq import RabbitMQ
from .redis import Cluster, ClusterCache, ClusterSnapshots, Sentinel, SentinelCache, StandaloneCache
from .rocketmq import Controllers, FixedRoles, Refill, ThreeBrokers

REDIS: list[type[Family]] = [Sentinel, SentinelCache, StandaloneCache, Cluster, ClusterSnapshots, ClusterCache]
ALL: list[type[Family]] = [*REDIS, FixedRoles, Controllers, ThreeBrokers, Refill, RabbitMQ]
FAMILIES = {family.name: family for family in ALL}
