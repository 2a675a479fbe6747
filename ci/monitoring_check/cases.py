"""The series of healthy releases, and the faults that must trigger each alert. F stands for the release's full name."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

# A parsed YAML or JSON object.
Document = dict[str, Any]


@dataclass(frozen=True)
class Rising:
    """A counter that grows by this much each minute."""

    step: int = 60


# The value of each series. None means that the series is absent.
State = dict[str, float | Rising | None]


@dataclass(frozen=True)
class Topology:
    """A release, and the states that it is tested in. Faults and harmless states are changes to the healthy one."""

    chart: str
    product: str
    values: Document
    healthy: State
    faults: list[tuple[str, State]]
    harmless: State


def on(pods: str, metric: str, value: float | Rising | None, labels: str = "") -> State:
    """A series for each of the space-separated pods."""
    return {f'{metric}{{pod="F-{pod}"{"," + labels if labels else ""}}}': value for pod in pods.split()}


def each(pods: str, **metrics: float) -> State:
    """Several metrics for each pod."""
    return {series: value for metric, value in metrics.items() for series in on(pods, metric, value)}


APPLIED = 'kube_configmap_metadata_resource_version{configmap="F-after"}'
LAST_BACKUP = 'kube_cronjob_status_last_successful_time{cronjob="F-backup"}'
BACKUP_CREATED = 'kube_cronjob_created{cronjob="F-backup"}'
BACKUP = {"backup": {"enabled": True, "destination": {"type": "PVC", "claimName": "backups"}}}
TLS = {"tls": {"secretName": "certificates"}}
HOUR = 3600


def expiry(key: str, hours: int | None) -> State:
    """When a key of the TLS Secret expires, in hours after the start of the test."""
    return on("expiry-5d8f7c9b6d-x2x4k", "midships_certificate_expiry_timestamp_seconds", hours and hours * HOUR, f'key="{key}"')


def lifetime(key: str, hours: int) -> State:
    """The lifetime of the certificate in a key of the TLS Secret."""
    return on("expiry-5d8f7c9b6d-x2x4k", "midships_certificate_lifetime_seconds", hours * HOUR, f'key="{key}"')


def failed_job(name: str, started: int) -> State:
    """A failed Job."""
    return {f'kube_job_failed{{job_name="F-{name}",condition="true"}}': 1, f'kube_job_status_start_time{{job_name="F-{name}"}}': started}


def with_common(pod: str, own: Topology) -> Topology:
    """Adds the series of kube-state-metrics, the kubelet and the certificate exporter, and the faults that they reveal."""
    claim = f'{{persistentvolumeclaim="data-F-{pod}"}}'
    healthy: State = {
        f"kubelet_volume_stats_capacity_bytes{claim}": 100,
        f"kubelet_volume_stats_available_bytes{claim}": 21,
        APPLIED: 7,
        'kube_configmap_metadata_resource_version{configmap="F-synced"}': 8,
        LAST_BACKUP: -24 * HOUR,
        BACKUP_CREATED: -100 * HOUR,
        **failed_job("backup-1", -48 * HOUR),
        **on(pod, "container_memory_rss", 2**26, 'container="server"'),
        **on(pod, "kube_pod_container_status_restarts_total", Rising(0)),
        **expiry("tls.crt", 14 * 24 + 2),
        **expiry("ca.crt", 9000),
        **lifetime("tls.crt", 90 * 24),
    }
    faults: list[tuple[str, State]] = [
        ("VolumeFillingUp", {f"kubelet_volume_stats_available_bytes{claim}": 19}),
        ("ContainerMemoryHigh", on(pod, "container_memory_rss", 2**34, 'container="server"')),
        ("PodRestarting", on(pod, "kube_pod_container_status_restarts_total", Rising(1))),
        ("BackupTooOld", {LAST_BACKUP: -26 * HOUR}),
        ("BackupNeverSucceeded", {LAST_BACKUP: None}),
        ("HooksSkipped", {APPLIED: 9}),
        ("OperationFailed", failed_job("after", 0)),
        ("OperationFailed", failed_job("backup-2", 0)),
        ("OperationFailed", failed_job("backup-now", 0)),
        ("OperationFailed", failed_job("drill-x7k2p", 0)),
        ("CertificateExpiring", expiry("tls.crt", 14 * 24)),
        ("CertificateExpiring", expiry("ca.crt", 14 * 24)),
        ("CertificateExpiryImminent", expiry("tls.crt", 24)),
        ("CertificateExpiryImminent", expiry("tls.crt", -1)),
        ("CertificateExpiring", expiry("tls.crt", 6) | lifetime("tls.crt", 24)),
        ("CertificateExpiryImminent", expiry("tls.crt", 2) | lifetime("tls.crt", 24)),
        ("CertificateUnmonitored", expiry("tls.crt", None) | expiry("ca.crt", None)),
    ]
    first_day: State = {LAST_BACKUP: None, BACKUP_CREATED: 0, **dict.fromkeys(failed_job("backup-1", 0))}
    upgrading: State = {APPLIED: 9, 'kube_job_status_active{job_name="F-after"}': 1}
    backup = {"backup": BACKUP["backup"] | own.values.get("backup", {})}
    harmless = own.harmless | first_day | upgrading | expiry("tls.crt", 8) | lifetime("tls.crt", 24)
    return Topology(own.chart, own.product, own.values | backup | TLS, own.healthy | healthy, own.faults + faults, harmless)


def with_recorder(own: Topology) -> Topology:
    """Adds the continuous backup and its alerts."""
    recorder, recoverable = "recorder-5d8f7c9b6d-x2x4k", "midships_recorder_recoverable_timestamp_seconds"
    healthy = each(recorder, midships_recorder_gap_timestamp_seconds=-HOUR - 1) | on(recorder, recoverable, 100 * HOUR)
    faults = [
        ("RecordingBehind", on(recorder, recoverable, -121)),
        ("RecordingBehind", on(recorder, recoverable, None)),
        ("RecordingGap", each(recorder, midships_recorder_gap_timestamp_seconds=1)),
    ]
    values = own.values | {"backup": {"continuous": {"enabled": True}}}
    return replace(own, values=values, healthy=own.healthy | healthy, faults=own.faults + faults)


def role(pods: str, name: str, value: int | None = 1, policy: str = "noeviction") -> State:
    """The role of Redis servers."""
    return on(pods, "redis_instance_info", value, f'role="{name}",maxmemory_policy="{policy}"')


def replica(masters: str, host: int, value: int | None = 1, port: int = 6379) -> State:
    """A replica as its master reports it."""
    return on(masters, "redis_connected_slave_offset_bytes", value, f'slave_ip="192.0.2.{host}",slave_port="{port}"')


def redis_servers(masters: str, replicas: str, replicas_per_master: int) -> State:
    """Healthy Redis servers, just below the default thresholds."""
    pods = f"{masters} {replicas}"
    return (
        each(pods, redis_up=1, redis_memory_used_bytes=89, redis_memory_max_bytes=100)
        | each(pods, redis_connected_clients=79, redis_config_maxclients=100)
        | each(pods, redis_rdb_last_bgsave_status=1, redis_aof_last_write_status=1, redis_aof_last_bgrewrite_status=1)
        | on(pods, "redis_errors_total", Rising(0), 'err="OOM"')
        | role(masters, "master")
        | role(replicas, "slave")
        | each(masters, redis_connected_slaves=replicas_per_master)
        | {series: 1 for host in range(replicas_per_master) for series in replica(masters, host)}
        | each(replicas, redis_connected_slaves=0, redis_master_link_up=1)
    )


def standalone() -> Topology:
    """One Redis server."""
    pod = "server-0"
    faults = [
        ("Down", each(pod, redis_up=0)),
        ("Down", on(pod, "redis_up", None)),
        ("MemoryHigh", each(pod, redis_memory_used_bytes=91)),
        ("ConnectionsHigh", each(pod, redis_connected_clients=81)),
        ("PersistenceFailing", each(pod, redis_rdb_last_bgsave_status=0)),
        ("PersistenceFailing", each(pod, redis_aof_last_write_status=0)),
        ("PersistenceFailing", each(pod, redis_aof_last_bgrewrite_status=0)),
        ("WritesRejected", on(pod, "redis_errors_total", Rising(), 'err="OOM"')),
    ]
    full_cache = each(pod, redis_memory_used_bytes=100) | role(pod, "master", None) | role(pod, "master", policy="allkeys-lru")
    topology = Topology("redis", "Redis", {"version": "Redis 8.8"}, redis_servers(pod, "", 0), faults, full_cache)
    return with_common(pod, with_recorder(topology))


SENTINELS = "sentinel-0 sentinel-1 sentinel-2"


def sentinel() -> Topology:
    """A master, two replicas and three Sentinels."""
    lag, status = "redis_connected_slave_lag_seconds", "redis_sentinel_master_status"
    healthy = (
        redis_servers("server-0", "server-1 server-2", 2)
        | each(SENTINELS, redis_up=1, redis_sentinel_master_ckquorum_status=1)
        | on(SENTINELS, status, 1, 'master_address="a"')
        | on("server-0", lag, 1, 'slave_state="online",slave_port="6379"')
    )
    faults = [
        ("Down", each("server-0 server-1 server-2", redis_up=0)),
        ("ServersMissing", on("server-2", "redis_up", None)),
        ("NoMaster", role("server-0", "master", None)),
        ("MultipleMasters", role("server-1", "slave", None) | role("server-1", "master")),
        ("ReplicationBroken", each("server-1", redis_master_link_up=0)),
        ("ReplicasMissing", replica("server-0", 0, None) | replica("server-0", 1, None)),
        ("ReplicasMissing", replica("server-0", 0, None) | replica("server-0", 2, port=1)),
        ("ReplicationLag", on("server-0", lag, 11, 'slave_state="online",slave_port="6379"')),
        ("SentinelsMissing", each("sentinel-1", redis_up=0)),
        ("SentinelQuorumLost", each(SENTINELS, redis_sentinel_master_ckquorum_status=0)),
        ("SentinelsDisagree", on("sentinel-2", status, None, 'master_address="a"') | on("sentinel-2", status, 1, 'master_address="b"')),
    ]
    backup_reader = on("server-1", lag, 600, 'slave_state="online",slave_port="0"')
    backup_reader |= on("server-2", lag, 600, 'slave_state="online",slave_port="-1"')
    return Topology("redis-sentinel", "Redis", {"servers": {"replicas": 2}}, healthy, faults, backup_reader)


def standby() -> Topology:
    """A standby site, which has no master and whose Sentinels monitor nothing."""
    healthy = redis_servers("", "server-0 server-1 server-2", 0) | each(SENTINELS, redis_up=1)
    replication = {"role": "Standby", "primaryHost": "primary.example"}
    values = {"version": "Redis 7.2", "replication": replication, "authentication": {"source": "Secret", "secretName": "a"}}
    faults = [
        ("ReplicationBroken", each("server-0", redis_master_link_up=0)),
        ("StandbyDisconnected", each("server-0 server-1 server-2", redis_master_link_up=0)),
    ]
    return Topology("redis-sentinel", "Redis", values, healthy, faults, {})


def cluster() -> Topology:
    """Three shards with one replica each."""
    masters, replicas = "shard-0-0 shard-1-0 shard-2-0", "shard-0-1 shard-1-1 shard-2-1"
    pods = f"{masters} {replicas}"
    state = each(pods, redis_cluster_state=1, redis_cluster_slots_ok=16384, redis_cluster_known_nodes=6)
    faults = [
        ("ServersMissing", each("shard-2-1", redis_up=0)),
        ("ClusterSlotsUnavailable", each(pods, redis_cluster_slots_ok=10923)),
        ("ClusterSlotsUnavailable", each(pods, redis_cluster_state=0)),
        ("ClusterSplit", each("shard-1-1", redis_cluster_known_nodes=1)),
        ("ClusterSplit", each("shard-1-1", redis_cluster_state=0)),
    ]
    values = {"shards": {"count": 3, "replicasPerShard": 1}}
    unlimited_memory = each(pods, redis_memory_max_bytes=0)
    return Topology("redis-cluster", "Redis", values, redis_servers(masters, replicas, 1) | state, faults, unlimited_memory)


def cluster_standby() -> Topology:
    """The standby of a cluster, whose servers are plain replicas of its feeder."""
    pods, feeder = "shard-0-0 shard-1-0 shard-2-0", "standby-5d8f7c9b6d-x2x4k"
    healthy = redis_servers("", pods, 0) | each(feeder, midships_standby_degraded=0, midships_standby_lag_seconds=5)
    faults = [
        ("ClusterStandbyInterrupted", each(feeder, midships_standby_degraded=1)),
        ("ClusterStandbyInterrupted", on(feeder, "midships_standby_degraded", None)),
        ("ClusterStandbyBehind", each(feeder, midships_standby_lag_seconds=61)),
    ]
    source = {"prefix": "east", "s3": {"bucket": "backups", "secretName": "keys"}}
    values = {"version": "Redis 7.2", "shards": {"count": 3, "replicasPerShard": 0}, "replication": {"role": "Standby", "source": source}}
    spare_shard = each("shard-2-0", redis_master_link_up=0)
    return Topology("redis-cluster", "Redis", values, healthy, faults, spare_shard)


NAME_SERVERS = 'kube_statefulset_status_replicas_ready{statefulset="F-name-server"}'


def permission(group: int, members: str, value: int | None) -> State:
    """The permission of members of a broker group."""
    pods = " ".join(f"broker-{group}-{member}-0" for member in members.split())
    return on(pods, "rocketmq_broker_permission", value, f'node_id="group-{group}"')


def rocketmq() -> Topology:
    """Two broker groups with fixed masters."""
    master, consumer = "broker-0-master-0", 'consumer_group="billing",topic="orders",is_system="false",node_id="group-0"'

    def lag(messages: int | None) -> State:
        return on(f"{master} broker-0-replica-1-0", "rocketmq_consumer_lag_messages", messages, consumer)

    def delay(seconds: int) -> State:
        return on(master, "rocketmq_consumer_lag_latency_milliseconds", seconds * 1000, consumer)

    def sends(code: str) -> State:
        return on(master, "rocketmq_rpc_latency_milliseconds_count", Rising(), f'request_code="send_message_v2",response_code="{code}"')

    healthy = permission(0, "master replica-1", 6) | permission(1, "master replica-1", 6) | lag(9999) | delay(599) | sends("success")
    healthy |= each(master, rocketmq_storage_flush_behind_bytes=2**27) | {NAME_SERVERS: 2}
    faults: list[tuple[str, State]] = [
        ("NoWritableBroker", permission(0, "master", 4) | permission(1, "master", None)),
        ("MasterDown", permission(1, "master", None)),
        ("BrokersMissing", permission(1, "replica-1", None)),
        ("BrokerReadOnly", permission(0, "master", 4)),
        ("ReplicaAwaited", permission(0, "master", 5)),
        ("ReplicationFailing", sends("slave_not_available")),
        ("SendsFailing", sends("service_not_available")),
        ("FlushBehind", each(master, rocketmq_storage_flush_behind_bytes=2**29)),
        ("NameServersDown", {NAME_SERVERS: 0}),
        ("NameServersMissing", {NAME_SERVERS: 1}),
        ("ConsumerLag", lag(10001)),
        ("ConsumerDelay", delay(601)),
        ("ConsumerGroupOffline", lag(None)),
        ("DeadLetters", on(master, "rocketmq_send_to_dlq_messages_total", Rising(1), consumer)),
    ]
    values = {"nameServers": {"count": 2}, "brokers": {"groups": 2, "replicasPerGroup": 1}}
    # An idle topic, in a cluster without kube-state-metrics.
    harmless = lag(0) | delay(9999) | {NAME_SERVERS: None}
    return with_common(master, with_recorder(Topology("rocketmq", "RocketMQ", values, healthy, faults, harmless)))


def rocketmq_with_controllers() -> Topology:
    """One broker group with controllers and proxies."""
    proxies = ["proxy-5d8f7c9b6d-x2x4k", "proxy-5d8f7c9b6d-q7wzn"]

    def stores(member: int, step: int) -> State:
        return on(f"broker-0-{member}-0", "rocketmq_messages_in_total", Rising(step), 'node_id="group-0",is_system="false"')

    healthy = permission(0, "0 1", 6) | stores(0, 60) | stores(1, 0)
    healthy |= each(" ".join(["controller-0 controller-1 controller-2", *proxies]), up=1)
    faults = [
        ("MasterDown", permission(0, "0 1", None)),
        ("MultipleMasters", stores(1, 60)),
        ("ControllersMissing", each("controller-1", up=0)),
        ("ControllerQuorumLost", each("controller-1 controller-2", up=0)),
        ("ProxiesMissing", each(proxies[0], up=0)),
        ("ProxiesDown", on(" ".join(proxies), "up", None)),
    ]
    values = {"brokers": {"groups": 1, "replicasPerGroup": 1}, "controllers": {"enabled": True}, "proxy": {"enabled": True, "replicas": 2}}
    failover = stores(0, 0) | stores(1, 60)
    return Topology("rocketmq", "RocketMQ", values, healthy, faults, failover)


def rabbitmq() -> Topology:
    """Three RabbitMQ nodes."""
    pod, pods = "server-0", "server-0 server-1 server-2"
    confirmed, dropped = "rabbitmq_global_messages_confirmed_total", "rabbitmq_global_messages_unroutable_dropped_total"
    limited = "rabbitmq_global_messages_dead_lettered_delivery_limit_total"
    acknowledged, redelivered = "rabbitmq_global_messages_acknowledged_total", "rabbitmq_global_messages_redelivered_total"
    overflowed = "rabbitmq_global_messages_dead_lettered_maxlen_total"

    def members(names: str, value: int | None, identity: str = "a") -> State:
        return on(names, "rabbitmq_identity_info", value, f'rabbitmq_cluster_permanent_id="{identity}"')

    healthy = (
        members(pods, 1)
        | each(pods, rabbitmq_unreachable_cluster_peers_count=0, rabbitmq_queue_messages_ready=33000, rabbitmq_consumers=1)
        | each(pods, rabbitmq_alarms_memory_used_watermark=0, rabbitmq_alarms_free_disk_space_watermark=0)
        | each(pods, rabbitmq_process_resident_memory_bytes=89, rabbitmq_resident_memory_limit_bytes=100)
        | each(pods, rabbitmq_process_open_fds=79, rabbitmq_process_max_fds=100, rabbitmq_channel_messages_unconfirmed=5)
        | on(pods, confirmed, Rising())
        | on(pods, dropped, Rising(0))
        | on(pods, limited, Rising(0), 'dead_letter_strategy="disabled"')
        | on(pods, limited, Rising(1), 'dead_letter_strategy="at_most_once"')
        | each(pods, rabbitmq_queue_messages_unacked=34)
        | on(pods, acknowledged, Rising())
        | on(pods, redelivered, Rising(100))
        | on(pods, overflowed, Rising(0), 'dead_letter_strategy="disabled"')
        | on(pods, overflowed, Rising(1), 'dead_letter_strategy="at_most_once"')
        | on(pod, "rabbitmq_shovel_dynamic", 1, 'status="running"')
    )
    faults = [
        ("Down", members(pods, None)),
        ("NodesMissing", members(pod, None)),
        ("QuorumLost", members("server-1 server-2", None)),
        ("NetworkPartition", each(pod, rabbitmq_unreachable_cluster_peers_count=1)),
        ("ClusterSplit", members(pod, None) | members(pod, 1, "b")),
        ("MemoryAlarm", each(pod, rabbitmq_alarms_memory_used_watermark=1)),
        ("DiskAlarm", each(pod, rabbitmq_alarms_free_disk_space_watermark=1)),
        ("MemoryHigh", each(pod, rabbitmq_process_resident_memory_bytes=91)),
        ("FileDescriptorsHigh", each(pod, rabbitmq_process_open_fds=81)),
        ("ConfirmsStalled", on(pod, confirmed, Rising(0))),
        ("Backlog", each(pods, rabbitmq_queue_messages_ready=34000)),
        ("NoConsumers", each(pods, rabbitmq_consumers=0)),
        ("ConsumersStuck", on(pods, acknowledged, Rising(0))),
        ("RedeliveryLoop", on(pod, redelivered, Rising(600))),
        ("QueueFull", on(pod, overflowed, Rising(1), 'dead_letter_strategy="disabled"')),
        ("ShovelStopped", on(pod, "rabbitmq_shovel_dynamic", 1, 'status="terminated"')),
        ("UnroutableMessages", on(pod, dropped, Rising(1))),
        ("DeliveryLimitDrops", on(pod, limited, Rising(1), 'dead_letter_strategy="disabled"')),
    ]
    idle = each(pods, rabbitmq_queue_messages_ready=0, rabbitmq_consumers=0, rabbitmq_channel_messages_unconfirmed=0)
    values = {"replicas": 3, "plugins": ["rabbitmq_shovel", "rabbitmq_shovel_prometheus"]}
    return with_common(pod, Topology("rabbitmq", "RabbitMQ", values, healthy, faults, idle | on(pods, confirmed, Rising(0))))


TOPOLOGIES = [standalone(), sentinel(), standby(), cluster(), cluster_standby(), rocketmq(), rocketmq_with_controllers(), rabbitmq()]
