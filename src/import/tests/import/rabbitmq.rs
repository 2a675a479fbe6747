use midships_import::KeyImportStatus::Changed;

use crate::{imported, try_import, yaml};

#[test]
fn bitnami_values() {
    let outcome = imported(
        r#"
        image: {tag: 3.12.4-debian-11-r0}
        replicaCount: 2
        clustering: {forceBoot: true}
        extraPlugins: rabbitmq_mqtt rabbitmq_homemade
        serviceAccount: {create: false, name: mq}
        readinessProbe: {periodSeconds: 7}
        extraConfiguration: "heartbeat = 20 # seconds\ndisk_free_limit.absolute = 1GiB"
        ingress: {enabled: true, hostname: mq.example.org}"#,
    );
    outcome
        .has("{version: '3.13', replicas: 3, plugins: [rabbitmq_mqtt], authentication.username: user, ingress: null}")
        .has("{tuning.diskFreeLimit: 1Gi, tuning.configuration.heartbeat: '20', serviceAccount.name: mq}")
        .has("server.pod.readinessProbe: {periodSeconds: 7}")
        .reports("image.tag", Changed)
        .reports("replicaCount", Changed)
        .unsupported(&["clustering.forceBoot", "extraPlugins[rabbitmq_homemade]"]);
    assert_eq!(
        outcome.cutover["ingress"],
        yaml("{enabled: true, host: mq.example.org, allowPlaintext: true}")
    );
}

#[test]
fn operator_defaults_and_definitions_are_combined() {
    let cluster = "{kind: RabbitmqCluster, metadata: {name: rabbitmq}, spec: {}}";
    try_import(&[cluster, "queues: [{name: jobs, vhost: /}]"], |_| {})
        .unwrap()
        .unsupported(&[])
        .has(
            "
        replicas: 1
        nameLabel: midships-rabbitmq
        metrics.enabled: true
        server.resources.limits.memory: 2Gi
        persistence.storage.size: 10Gi
        authentication.secretName: rabbitmq-default-user-imported
        topology.vhosts: [{name: /, defaultQueueType: classic}]
        topology.queues: [{name: jobs, vhost: /, type: classic}]",
        );
}

#[test]
fn queues_keep_their_type() {
    imported("
        rabbit_version: 4.0.5
        vhosts: [{name: new, metadata: {default_queue_type: quorum}}]
        queues:
        - {name: a, vhost: new}
        - {name: b, vhost: old}
        - {name: c, vhost: old, arguments: {x-queue-type: stream}}
        - {name: d, vhost: old, durable: false}
        bindings: [{vhost: old, source: amq.topic, destination: d}]
        policies: [{name: p, vhost: old, pattern: b, definition: {ha-mode: all, max-length: 5}}]")
    .has("
        version: '4.0'
        topology.vhosts: [{name: new, defaultQueueType: quorum}, {name: old, defaultQueueType: classic}]
        topology.policies: [{name: p, vhost: old, pattern: b, definition: {max-length: 5}}]
        topology.queues:
        - {name: a, vhost: new, type: quorum}
        - {name: b, vhost: old, type: classic}
        - {name: c, vhost: old, type: stream, arguments: {x-queue-type: stream}}")
    .unsupported(&["queues[3]", "bindings", "policies[0].definition.ha-mode"]);
}

#[test]
fn hashes_and_uris_become_secret_references() {
    imported("
        users: [{name: admin, password_hash: s3cr3t, tags: 'monitoring,management'}]
        parameters: [{component: federation-upstream, vhost: /, name: far, value: {uri: 'amqp://u:s3cr3t@far', expires: 9000}}]")
    .unsupported(&[])
    .has("
        plugins: [rabbitmq_federation]
        topology.users: [{name: admin, tags: [monitoring, management], secretName: rabbitmq-users, secretKey: admin}]
        topology.federationUpstreams: [{name: far, vhost: /, expiresSeconds: 9, secretName: rabbitmq-uris, secretKey: far-uri}]");
}
