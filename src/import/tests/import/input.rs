use midships_import::KeyImportStatus::{Mapped, NotNeeded};
use midships_import::{SourceFormat, recognize};

use crate::{imported, try_import};

#[test]
fn later_files_win() {
    let files = [
        "COMPUTED VALUES:\nmaster: {persistence: {size: 5Gi, storageClass: a}}",
        "{architecture: standalone, master: {persistence: {size: 6Gi}}}",
    ];
    let outcome = try_import(&files, |_| {}).unwrap();
    outcome.has("{persistence.storage.size: 6Gi, persistence.storage.className: a}");
    let statuses: Vec<_> = outcome
        .report
        .keys
        .iter()
        .map(|entry| entry.status)
        .collect();
    assert_eq!(statuses, [NotNeeded, Mapped, Mapped, Mapped]);
}

#[test]
fn flux_references_are_resolved_or_reported() {
    let release = "
        kind: HelmRelease
        metadata: {name: kv}
        spec:
          chart: {spec: {chart: redis, version: 20.x}}
          valuesFrom: [{kind: ConfigMap, name: more}, {kind: Secret, name: login, targetPath: auth.password}]";
    imported(release)
        .has("version: Redis 7.4")
        .unsupported(&["spec.valuesFrom[0]", "replica.replicaCount (default)"]);
    let more = "{kind: ConfigMap, metadata: {name: more}, data: {values.yaml: '{architecture: standalone, metrics: {enabled: true}}'}}";
    try_import(&[release, more], |_| {})
        .unwrap()
        .unsupported(&[])
        .has("metrics.enabled: true");
}

#[test]
fn argo_parameters_override_values() {
    imported(
        "
        kind: Application
        metadata: {name: mq}
        spec:
          sources:
          - ref: files
          - chart: rabbitmq
            targetRevision: 15.1.0
            helm:
              valueFiles: [$files/mq.yaml]
              values: 'replicaCount: 3'
              parameters: [{name: replicaCount, value: '5'}, {name: auth.password, value: s3cr3t}]",
    )
    .has("{version: '4.0', replicas: 5}")
    .unsupported(&["spec.sources[1].helm.valueFiles"]);
}

#[test]
fn a_second_deployment_is_not_dropped_silently() {
    let text = "{replicaCount: 9, global: {storageClass: ssd}, redis: {architecture: standalone}, rabbitmq: {replicaCount: 3}}";
    imported(text).unsupported(&["rabbitmq.replicaCount"]);
    try_import(&[text], |options| options.key = Some("rabbitmq".into()))
        .unwrap()
        .unsupported(&[])
        .has("{replicas: 3, persistence.storage.className: ssd}");
    assert!(try_import(&[text], |options| options.key = Some("kafka".into())).is_err());
}

#[test]
fn a_section_with_an_image_is_no_subchart() {
    imported("{auth: {enabled: false}, master: {image: {repository: bitnami/redis}}}")
        .has("authentication.source: None");
}

#[test]
fn content_outweighs_names() {
    assert_eq!(
        recognize(b"redis: {image: {repository: bitnami/valkey}}"),
        Some(SourceFormat::BitnamiValkey)
    );
    let wide: Vec<_> = "\u{feff}architecture: standalone"
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    assert_eq!(recognize(&wide), Some(SourceFormat::BitnamiRedis));
    for other in [
        "",
        "redis: {host: kv}",
        "{primary: {}, auth: {database: shop}}",
        "server: {image: {repository: redis}}",
        "{apiVersion: eventing.knative.dev/v1, kind: Broker}",
    ] {
        assert_eq!(recognize(other.as_bytes()), None, "{other}");
    }
}
