//! Detection does not depend on ignored keys or on the place of an image, and takes nothing else for a server.

use midships_generate::read_yaml;
use midships_import::{SourceFormat, recognize};
use serde_json::{Value, json};

use crate::seeded::{cases, pick, random};
use crate::{import_files, samples, yaml};

/// Keys of each of the charts, and of charts that are not supported.
const KEYS: &str = "replica.replicas replica.enabled sentinel.auth sentinel.masterName sentinel.masterSet sentinel.primarySet dataStorage \
    hardAntiAffinity persistentVolume haproxy exporter redis.tlsPort config.content config.maxMemory config.save useDeployment \
    externalReplica additionalPlugins definitions.enabled extraPlugins auth.tls auth.database loadDefinition clustering cluster.replicas \
    cluster.init primary master master.disableCommands primary.disableCommands haMode redisConfig redisExporter architecture \
    resources persistence replicas host valkeyConfig commonConfiguration usePassword";

fn detected(documents: &[Value]) -> Option<SourceFormat> {
    let texts: Vec<_> = documents
        .iter()
        .map(|one| format!("---\n{one}\n"))
        .collect();
    recognize(texts.concat().as_bytes())
}

/// The JSON pointers of the mappings that hold a chart's values, or those of its parent.
fn blocks(value: &Value, pointer: &str) -> Vec<String> {
    let is_block = [
        "",
        "/values",
        "/valuesObject",
        "redis",
        "valkey",
        "rabbitmq",
        "cluster",
    ]
    .iter()
    .any(|end| {
        if end.is_empty() {
            pointer.is_empty()
        } else {
            pointer.ends_with(end)
        }
    });
    let fields = value.as_object().into_iter().flatten();
    let inner = fields
        .flat_map(|(name, field)| blocks(field, &format!("{pointer}/{}", name.replace('/', "~1"))));
    inner
        .chain((is_block && value.is_object()).then(|| pointer.to_owned()))
        .collect()
}

/// Adds a key, unless that would replace one.
fn add(block: &mut Value, path: &str) {
    let slot = path.split('.').try_fold(block, |parent, name| {
        (parent.is_object() || parent.is_null()).then(|| &mut parent[name])
    });
    if let Some(slot @ Value::Null) = slot {
        *slot = json!(2);
    }
}

#[test]
fn one_more_key_does_not_change_the_source() {
    let (mut random, mut changed) = (random(), Vec::new());
    let mut keys: Vec<_> = KEYS.split(' ').collect();
    for (source, text) in samples::all()
        .into_iter()
        .filter(|sample| sample.0 != SourceFormat::RedisConf)
    {
        let plain = read_yaml(&text).unwrap().0;
        let name = source.name().split_once('-').map_or("", |parts| parts.1);
        let mut forms = vec![plain.clone()];
        if samples::own().iter().any(|own| own.1 == text)
            && plain[0]["kind"].is_null()
            && source != SourceFormat::RabbitmqDefinitions
        {
            let alias = if source == SourceFormat::RedisHa {
                "redis-ha"
            } else if source == SourceFormat::ValkeyHelm {
                "valkey"
            } else {
                name
            };
            forms.push(vec![json!({"replicaCount": 2, alias: plain[0]})]);
        }
        for documents in forms {
            assert_eq!(detected(&documents), Some(source), "{documents:?}");
            for pointer in blocks(&documents[0], "") {
                random.shuffle(&mut keys);
                for &key in keys.iter().take(cases(12)) {
                    let mut documents = documents.clone();
                    add(documents[0].pointer_mut(&pointer).unwrap(), key);
                    let found = detected(&documents);
                    // With this key, values for Valkey are also typical values for Bitnami's PostgreSQL, so they are refused.
                    let is_undecidable = (source, key, found)
                        == (SourceFormat::BitnamiValkey, "auth.database", None);
                    if found != Some(source) && !is_undecidable {
                        changed.push(format!(
                            "{pointer} {key}: {source:?} became {found:?} in {text:?}"
                        ));
                    }
                }
            }
        }
    }
    assert!(changed.is_empty(), "{}", changed.join("\n"));
}

#[test]
fn a_mirrored_image_does_not_change_the_source() {
    let mut random = random();
    let weak = [
        (
            SourceFormat::BitnamiRedis,
            "{architecture: standalone, auth: {existingSecret: login}}".to_owned(),
        ),
        (
            SourceFormat::BitnamiValkey,
            "{auth: {enabled: true}}".to_owned(),
        ),
        (
            SourceFormat::BitnamiRabbitmq,
            "{auth: {username: shop}, replicaCount: 3}".to_owned(),
        ),
    ];
    for (source, text) in samples::own().into_iter().chain(weak) {
        let Some((publisher, name)) = source
            .name()
            .split_once('-')
            .filter(|_| text.contains("auth") && !text.contains("kind"))
        else {
            continue;
        };
        let name = match source {
            SourceFormat::RedisHa => "redis",
            SourceFormat::ValkeyHelm => "valkey",
            _ => name,
        };
        for _ in 0..cases(10) {
            let path = pick(
                &mut random,
                &[
                    "",
                    "mirror/",
                    "registry.example.com:5000/external/",
                    "docker-hub/apps/",
                ],
            );
            let suffix = pick(
                &mut random,
                &["-debian-12-r9", "-debian-11-r0@sha256:0", ""],
            );
            let (suffix, path) = match (publisher, path) {
                ("bitnami", "") => ("-ol-7-r3", ""),
                ("bitnami", _) => (suffix, path),
                _ => ("", path),
            };
            let mut values = yaml(&text);
            values["image"] = json!({"registry": "registry.example.com", "repository": format!("{path}{name}"), "tag": format!("7.2.4{suffix}")});
            assert_eq!(detected(&[values.clone()]), Some(source), "{values}");
        }
    }
}

#[test]
fn client_settings_and_other_products_are_no_servers() {
    let mut random = random();
    let clients = [
        "{host: kv, port: 6379, auth: {enabled: true, existingSecret: login}}",
        "{url: 'amqp://bus', auth: {username: shop, tls: true}}",
        "{enabled: true, sentinel: {enabled: true, masterSet: shop, hosts: [a, b]}}",
        "{clientType: sentinel, sentinel: {masterName: shop}}",
        "{cluster: {nodes: [a, b]}, auth: {password: a}}",
        "{master: {host: a}, replica: {host: b}}",
    ];
    for _ in 0..cases(50) {
        let name = pick(
            &mut random,
            &[
                "redis",
                "valkey",
                "rabbitmq",
                "sessionRedis",
                "redis-cluster",
            ],
        );
        let client = pick(
            &mut random,
            if name.contains("cluster") {
                &clients[..3]
            } else {
                &clients[..]
            },
        );
        let block = json!({name: yaml(client)});
        let values = json!({pick(&mut random, &["app", "sessions", "queue"]): block});
        for values in [block, values] {
            assert_eq!(detected(std::slice::from_ref(&values)), None, "{values}");
        }
    }
    for text in [
        "config: {redis: {sentinel: {enabled: true}, auth: {enabled: true}}}",
        "mariadb: {architecture: replication, master: {persistence: {size: 5Gi}}}",
        "kafka: {auth: {tls: {type: jks}}, replicaCount: 3}",
        "broker: {auth: {tls: {type: jks}}}",
        "{diagnosticMode: {enabled: false}, extraDeploy: []}",
        "redis: {enabled: true, pdb: {enabled: false}, resources: {}}",
        "init: {waitForRedis: {enabled: true, resourcesPreset: nano}}",
        "bus: {cluster: {replicas: 3}}",
        "{image: {repository: example/alerts}, service: {clusterPort: 9094}, replicaCount: 1}",
        "{image: {repository: example/planner}, dataStorage: 5Gi}",
        "{image: {name: documents}, cluster: {replicas: 3}}",
        "master: {image: example/builds, resources: {}}",
        "master: {image: {repository: example/training}}",
        "{global: {redis: {host: kv, auth: {enabled: true}}}, redis: {install: false}}",
        "dashboards: {extraPlugins: [clock]}",
        "{master: {replicaCount: 3}, data: {replicaCount: 2}}",
        "{architecture: standalone, primary: {}, image: {repository: mirror/postgresql, tag: 16.1.0-debian-11-r0}}",
    ] {
        assert_eq!(recognize(text.as_bytes()), None, "{text}");
    }
}

#[test]
fn a_file_name_does_not_hide_a_subchart() {
    let text = b"{redis-ha: {enabled: true}, server: {replicas: 2}}";
    import_files(&[("argo-redis-ha.yaml".to_owned(), text.to_vec())], |_| {})
        .unwrap()
        .unsupported(&[])
        .has("authentication.source: Generated")
        .advises("helm get values --all", true);
}

#[test]
fn valkey_is_confirmed_unless_something_names_it() {
    let text = b"{architecture: standalone, primary: {persistence: {size: 1Gi}}}";
    for (name, is_asked) in [("values.yaml", true), ("valkey.yaml", false)] {
        import_files(&[(name.to_owned(), text.to_vec())], |_| {})
            .unwrap()
            .advises("source runs Valkey", is_asked);
    }
}
