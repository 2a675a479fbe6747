use crate::{imported, try_import};

const BROKER: &str = "
    kind: Broker
    metadata: {name: mq}
    spec:
      size: 3
      replicaPerGroup: 1
      nameServers: ns-a:9876;ns-b
      brokerImage: example/broker:4.9.4-alpine-operator-0.3.0
      scalePodName: mq-2-master-0
      storageMode: StorageClass
      volumeClaimTemplates: [{spec: {resources: {requests: {storage: 2Gi}}}}]
      env: [{name: BROKER_MEM, value: -Xms1g -Xmx1g}]
      volumes: [{name: settings, configMap: {name: settings}}]";

#[test]
fn a_broker_is_combined_with_its_config_map() {
    let settings = r#"{kind: ConfigMap, metadata: {name: settings}, data: {broker-common.conf: "brokerRole=SYNC_MASTER\ndeleteWhen=02\nmadeUp=1"}}"#;
    try_import(&[BROKER, settings], |_| {}).unwrap().unsupported(&["data.broker-common.conf[madeUp]"]).has("
        nameServers: {source: Addresses, addresses: ['ns-a:9876', 'ns-b:9876']}
        brokers.groups: 3
        brokers.newGroupsFrom: 2
        brokers.image: {tag: 4.9.4}
        brokers.replication: Synchronous
        brokers.heapMegabytes: 1024
        brokers.commitLogFileMegabytes: 256
        brokers.configuration: {autoCreateTopicEnable: true, cleanFileForciblyEnable: true, slaveReadEnable: false, deleteWhen: '02'}");
    imported(BROKER).unsupported(&["spec.volumes[0].configMap.name"]);
}

#[test]
fn a_name_service_alone_has_no_brokers() {
    imported("{kind: NameService, metadata: {name: ns}, spec: {size: 3}}")
        .has("{nameServers.count: 3, brokers: {enabled: false}}");
}

#[test]
fn transfers_between_the_same_clusters_are_one_release() {
    let transfer = |topic| {
        format!(
            "{{kind: TopicTransfer, metadata: {{name: t{topic}}}, spec: {{topic: '{topic}', sourceCluster: old, targetCluster: new}}}}"
        )
    };
    imported(&transfer("a")).has("{topic: a, source.cluster: old, target.cluster: new}");
    assert!(try_import(&[&transfer("")], |_| {}).is_err());
    try_import(&[&transfer("a"), &transfer("b")], |_| {})
        .unwrap()
        .unsupported(&[])
        .has("topics: [a, b]");
}

#[test]
fn a_space_separates_a_property_from_its_value() {
    let settings = r#"{kind: ConfigMap, metadata: {name: settings}, data: {broker-common.conf: "aclEnable true\nbrokerRole : SYNC_MASTER"}}"#;
    try_import(&[BROKER, settings], |_| {})
        .unwrap()
        .has("{accessControl.enforced: true, brokers.replication: Synchronous}");
}
