//! The notes that Helm prints after an install.

use super::{checkout_with_notes, made, sampled_helms};

/// Charts with values, and two parts of what their notes say then.
const NOTES: [(&str, &str, &str, &str); 18] = [
    (
        "redis",
        "version: Redis 7.0",
        "WARNING: this release runs Redis 7.0",
        "gets no security fixes",
    ),
    (
        "redis",
        "",
        "  midships watch orders -n shop",
        "is a placeholder and is never pulled",
    ),
    (
        "rocketmq",
        "",
        "2 groups with 2 replicas each",
        "allow an upgrade 34 minutes",
    ),
    (
        "rocketmq",
        "brokers: {enabled: false}",
        "before the releases that use its name servers",
        "allow an upgrade 10 minutes",
    ),
    (
        "rocketmq",
        "brokers: {drainMinutes: 90}",
        "for at most 90 minutes",
        "allow that 124 minutes",
    ),
    (
        "rocketmq",
        "nameServers: {source: Release, release: {name: base}}",
        "the name servers of release base",
        "--set nameServers.release.count=3",
    ),
    (
        "rocketmq",
        "nameServers: {source: Addresses, addresses: ['a:9876']}\nbrokers: {groups: 1, replicasPerGroup: 0}",
        "1 group with 0 replicas each",
        "--set 'nameServers.addresses=",
    ),
    (
        "nfs-storage",
        "nfs: {server: nfs.example, path: /exports}",
        "StorageClass orders-nfs-storage provisions volumes in nfs.example:/exports.",
        "--set brokers.storage.className=orders-nfs-storage",
    ),
    (
        "nfs-storage",
        "nfs: {server: nfs.example, path: /exports}\nstorageClass: {reclaimPolicy: Delete, onDelete: Delete}",
        "permanently deletes its data",
        "Existing volumes keep their data",
    ),
    (
        "rocketmq-topic-transfer",
        "{topic: orders, source: {release: old}, target: {release: new}}",
        "Topic orders was transferred",
        "helm uninstall orders",
    ),
    (
        "redis",
        "",
        "orders-redis.shop:6379",
        "{{ index .data \"password\" | base64decode }}",
    ),
    (
        "redis",
        "{authentication: {source: None}, tls: {secretName: a, enforced: true}}",
        "orders-redis.shop:6380 with TLS",
        "authentication is disabled",
    ),
    (
        "redis",
        "{persistence: {mode: None, storage: {mode: EmptyDir}}, outside: {type: NodePort}}",
        "Every restart loses all data",
        "orders-redis-outside",
    ),
    (
        "redis",
        "haproxy: {enabled: true, service: {type: LoadBalancer}}",
        "HAProxy endpoint:\n",
        "orders-redis-haproxy.shop:6379",
    ),
    (
        "redis-cluster",
        "outside: {loadBalancers: true}",
        "your DNS must resolve each server's host name",
        "orders-redis-cluster-shard-0-0-outside.shop.svc.cluster.local is the first host name",
    ),
    (
        "redis-cluster",
        "outside: {nodePorts: true}",
        "Redirects use node IPs",
        "midships/cluster=orders-redis-cluster | grep -e NAME -e -outside",
    ),
    (
        "redis-cluster",
        "",
        "a cluster of 3 shards, each with a master and 1 replica\n",
        "orders-redis-cluster.shop:6379",
    ),
    (
        "redis-cluster",
        "{shards: {replicasPerShard: 0}, persistence: {mode: None}}",
        "persistence is disabled",
        "shards have no replicas",
    ),
];

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn notes_say_what_the_release_can_do() {
    let root = checkout_with_notes();
    for program in sampled_helms() {
        for (chart, values, first, second) in NOTES {
            let rendered = made(chart, &program, root.path(), values, &[]);
            let (_, notes) = rendered.split_once("notes: |").unwrap();
            assert!(
                notes.contains(first) && notes.contains(second),
                "{values}\n{notes}"
            );
        }
    }
}
