//! A protected source stays protected, no credential becomes valid, and the report names those that clients need.

use midships_import::KeyImportStatus::{Changed, Unsupported};
use midships_import::SourceFormat;
use serde_json::{Value, json};

use crate::seeded::{cases, pick, random, respell};
use crate::{Outcome, import_files, imported, samples, try_import, yaml};

/// Each Redis source without a password. `CONF` stands for its configuration text.
const OPEN: &[(SourceFormat, &str)] = &[
    (SourceFormat::RedisConf, "protected-mode no\nCONF"),
    (
        SourceFormat::BitnamiRedis,
        "{auth: {enabled: false}, architecture: standalone, commonConfiguration: CONF}",
    ),
    (
        SourceFormat::BitnamiValkey,
        "{auth: {enabled: false}, sentinel: {enabled: true}, replica: {configuration: CONF}}",
    ),
    (
        SourceFormat::BitnamiRedisCluster,
        "{usePassword: false, redis: {configmap: CONF}}",
    ),
    (
        SourceFormat::BitnamiValkeyCluster,
        "{usePassword: false, valkey: {configmap: CONF}}",
    ),
    (SourceFormat::ValkeyHelm, "{valkeyConfig: CONF}"),
    (SourceFormat::RedisHa, "{redis: {customConfig: CONF}}"),
    (
        SourceFormat::CloudPiratesRedis,
        "{auth: {enabled: false}, config: {content: CONF}}",
    ),
    (
        SourceFormat::CloudPiratesValkey,
        "{auth: {enabled: false}, config: {extraConfig: CONF}}",
    ),
    (
        SourceFormat::OtRedisOperator,
        "{kind: Redis, metadata: {name: a}, spec: {redisConfig: {dynamicConfig: [CONF]}}}",
    ),
    (
        SourceFormat::Spotahome,
        "{kind: RedisFailover, metadata: {name: a}, spec: {redis: {customConfig: [CONF]}}}",
    ),
];

/// Directives, and the password source that keeps their protection.
const DIRECTIVES: &[(&str, &str)] = &[
    ("hz 20", "None"),
    ("requirepass s3cr3t\nrequirepass \"\"", "None"),
    ("user default on nopass ~* &* +@all", "None"),
    ("requirepass s3cr3t", "Secret"),
    ("user default on >s3cr3t ~* &* +@all", "Secret"),
    ("user default off", "Generated"),
    ("user default on ~* +@all", "Generated"),
    ("user default on nopass -@all", "Generated"),
    ("user default on >s3cr3t ~* +@all off", "Generated"),
    ("user default on >s3cr3t <s3cr3t ~* +@all", "Generated"),
    ("user default off\nrequirepass s3cr3t", "Generated"),
    ("requirepass s3cr3t\naclfile /etc/users.acl", "Generated"),
];

/// A value of the result, or else the chart's default. Fails if the chart has no such field.
fn effective(outcome: &Outcome, pointer: &str) -> Value {
    outcome.values.pointer(pointer).cloned().unwrap_or_else(|| {
        let description = midships_model::charts::description(outcome.report.chart).unwrap();
        description.defaults().pointer(pointer).unwrap().clone()
    })
}

fn source_of(outcome: &Outcome) -> Value {
    effective(outcome, "/authentication/source")
}

fn is_protected(outcome: &Outcome) -> bool {
    if outcome.report.chart == "rocketmq" {
        effective(outcome, "/accessControl/enforced") == true
    } else {
        source_of(outcome) != "None"
    }
}

/// A result without a password comes from an input that sets none, and the report warns of an open Redis server.
#[track_caller]
fn assert_rightly_open(text: &str, outcome: &Outcome) {
    for line in text.to_lowercase().lines() {
        let words: Vec<_> = line
            .split([' ', '\t', '=', ':', '"', '\''])
            .filter(|word| !word.is_empty())
            .collect();
        let protects = matches!(
            words[..],
            ["requirepass" | "aclfile", _, ..] | ["aclenable" | "authenticationenabled", "true"]
        );
        assert!(!protects, "{line}\n{}", outcome.report);
    }
    outcome.advises(
        "every pod has full access",
        outcome.report.chart != "rocketmq",
    );
}

/// A result with a password names the credentials that clients need.
#[track_caller]
fn assert_protected(outcome: &Outcome) {
    assert!(is_protected(outcome), "it is open: {}", outcome.report);
    if outcome.report.chart.starts_with("redis") {
        outcome
            .advises(
                "password that the chart generates",
                source_of(outcome) == "Generated",
            )
            .advises(
                "Sentinel password",
                outcome.report.chart == "redis-sentinel",
            );
    }
}

#[test]
fn directives_protect_a_server_in_every_source() {
    let mut random = random();
    for &(source, template) in OPEN {
        let mut directives = DIRECTIVES.to_vec();
        random.shuffle(&mut directives);
        for (lines, expected) in directives.into_iter().take(cases(3)) {
            let lines = ["timeout 9"].into_iter().chain(lines.lines());
            let lines: Vec<_> = lines.map(|line| respell(&mut random, line)).collect();
            let conf = lines.join(pick(&mut random, &["\n", "\r\n", "\r", "\n# comment\r\n"]));
            let text = match source {
                SourceFormat::RedisConf => template.replace("CONF", &conf),
                _ => template.replace("CONF", &json!(conf).to_string()),
            };
            let outcome = try_import(&[&text], |options| options.from = Some(source)).unwrap();
            assert_eq!(source_of(&outcome), expected, "{text}\n{}", outcome.report);
            if expected == "None" {
                outcome.advises("every pod has full access", true);
            } else {
                assert_protected(&outcome);
            }
        }
    }
}

fn leaves(value: &Value, pointer: &str) -> Vec<String> {
    match value {
        Value::Object(fields) => fields
            .iter()
            .flat_map(|(name, field)| {
                leaves(field, &format!("{pointer}/{}", name.replace('/', "~1")))
            })
            .collect(),
        Value::Array(items) => (items.iter().enumerate())
            .flat_map(|(index, item)| leaves(item, &format!("{pointer}/{index}")))
            .collect(),
        _ => vec![pointer.to_owned()],
    }
}

#[test]
fn an_unreadable_value_does_not_remove_the_password() {
    let mut random = random();
    for (source, text) in samples::all() {
        let outcome = imported(&text);
        // Only a sample from elsewhere can be open.
        if !is_protected(&outcome) && samples::own().iter().all(|own| own.1 != text) {
            assert_rightly_open(&text, &outcome);
            continue;
        }
        assert_protected(&outcome);
        // The rest edits one YAML document.
        if source == SourceFormat::RedisConf || text.contains("\n---") {
            continue;
        }
        let mut pointers = leaves(&yaml(&text), "");
        pointers.retain(|pointer| {
            ["auth", "ecret", "assword", "configMap/name"]
                .iter()
                .any(|word| pointer.contains(word))
        });
        random.shuffle(&mut pointers);
        for pointer in pointers.iter().take(cases(1)) {
            let mut values = yaml(&text);
            *values.pointer_mut(pointer).unwrap() = yaml(pick(
                &mut random,
                &["'${A}'", "'{{ .a }}'", "{enabled: true}", "Not A Name"],
            ));
            assert_protected(
                &try_import(&[&values.to_string()], |options| {
                    options.from = Some(source);
                })
                .unwrap(),
            );
        }
    }
}

#[test]
fn other_protection_and_missing_input_give_a_password() {
    for text in [
        "protected-mode no\ninclude /etc/redis/secret.conf",
        "protected-mode no\nrequirepass \"s3cr3t",
        "protected-mode no\nreplicaof 192.0.2.1 6379\nmasterauth s3cr3t",
        "protected-mode no\ntls-port 6380\nport 0",
        "sentinel monitor a 192.0.2.1 6379 2\nSENTINEL AUTH-PASS a s3cr3t",
        "sentinel monitor a 192.0.2.1 6379 2\nrequirepass s3cr3t",
        "sentinel monitor a 192.0.2.1 6379 2\nuser default on >s3cr3t ~* +@all",
        "{auth: {enabled: false}, commonConfiguration: 'requirepass {{ .Values.a }}'}",
        "{auth: {enabled: false}, commonConfiguration: 'requirepass {{ .Values.a }}', tls: {enabled: true, authClients: false}}",
        "{auth: {enabled: false}, master: {count: 1}, tls: {enabled: true, existingSecret: a}}",
        "{auth: {enabled: false}, master: {extraEnvVars: [{name: REDIS_PASSWORD, value: s3cr3t}]}}",
        "{auth: {enabled: false, acl: {enabled: true}}, config: {content: hz 20}}",
        "{hardAntiAffinity: true, sentinel: {auth: true}}",
        "{hardAntiAffinity: true, redis: {customArgs: [--requirepass, s3cr3t]}}",
        "valkey: {dataStorage: {enabled: false}}",
        "{kind: Redis, metadata: {name: a}, spec: {acl: {secret: {secretName: users}}}}",
        "{kind: Redis, metadata: {name: a}, spec: {global: {password: s3cr3t}}}",
        "{kind: Redis, metadata: {name: a}, spec: {redisConfig: {additionalRedisConfig: more}}}",
        "{kind: HelmRelease, metadata: {name: a}, spec: {chart: {spec: {chart: redis-ha}}, valuesFrom: [{kind: Secret, name: more}]}}",
    ] {
        assert_protected(&imported(text));
    }
    imported("redis-ha: {enabled: true, auth: false}").has("authentication.source: None");
}

#[test]
fn a_file_that_admits_only_its_own_host_gets_a_password() {
    for (text, version, expected) in [
        ("port 6379", None, "Generated"),
        ("protected-mode yes", None, "Generated"),
        ("protected-mode no\nprotected-mode YES", None, "Generated"),
        ("protected-mode ${MODE}", None, "Generated"),
        ("user default on nopass ~* &* +@all", None, "Generated"),
        ("bind 0.0.0.0", None, "Generated"),
        ("bind 0.0.0.0", Some("7.0"), "Generated"),
        ("port 6379", Some("6.2"), "Generated"),
        ("bind 127.0.0.1", Some("6.2"), "Generated"),
        ("protected-mode no\nbind 127.0.0.1 -::1", None, "Generated"),
        (
            "protected-mode no\nport 0\nunixsocket /s",
            None,
            "Generated",
        ),
        ("bind 0.0.0.0", Some("6.2"), "None"),
        ("protected-mode no\nbind 127.0.0.1 192.0.2.1", None, "None"),
        ("protected-mode yes\nprotected-mode \"no\"", None, "None"),
        ("protected-mode yes\nrequirepass s3cr3t", None, "Secret"),
    ] {
        let outcome = try_import(&[text], |options| {
            options.from = Some(SourceFormat::RedisConf);
            options.source_version = version.map(str::to_owned);
        })
        .unwrap();
        assert_eq!(source_of(&outcome), expected, "{text} {version:?}");
        if expected != "None" {
            assert_protected(&outcome);
        }
    }
    imported("port 6379\nprotected-mode yes")
        .reports("conf[protected-mode]", Changed)
        .advises("relies on protected mode", true);
}

#[test]
#[should_panic(expected = "it is open")]
fn a_rocketmq_result_without_acl_fails_the_assertion() {
    let mut outcome = imported("{kind: NameService, metadata: {name: a}, spec: {size: 2}}");
    outcome.values["accessControl"]["enforced"] = false.into();
    assert_protected(&outcome);
}

#[test]
fn a_user_that_cannot_log_in_is_not_imported() {
    for rules in [
        ">s3cr3t",
        "on >s3cr3t off",
        "on >s3cr3t resetpass",
        "on >s3cr3t <s3cr3t",
        "on >s3cr3t reset",
    ] {
        imported(&format!("requirepass s3cr3t\nuser shop {rules} ~* +get"))
            .has("authentication.users: null");
    }
}

#[test]
fn a_password_beside_a_hash_stays_invalid() {
    for (data, user) in [
        (
            "stringData: {username: a, password: s3cr3t, passwordHash: ''}",
            "{name: a, passwordless: true}",
        ),
        (
            "data: {username: YQ==, password: s3cr3t, passwordHash: s3cr3t}",
            "{name: a, secretName: bus-users, secretKey: a}",
        ),
        (
            "stringData: {username: a, password: s3cr3t}",
            "{name: a, secretName: login}",
        ),
    ] {
        let secret = format!("{{kind: Secret, metadata: {{name: login}}, {data}}}");
        let resource = "{kind: User, metadata: {name: a}, spec: {importCredentialsSecret: {name: login}, rabbitmqClusterReference: {name: bus}}}";
        try_import(&[&secret, resource], |_| {})
            .unwrap()
            .unsupported(&[])
            .has(&format!("topology.users: [{user}]"));
    }
}

#[test]
fn rocketmq_keeps_its_acl_on_every_version() {
    let mut random = random();
    for version in ["4.5.0", "4.9.7", "5.1.4", "5.3.2", "5.4.0"] {
        let replicas = random.u8(..2);
        let property = pick(
            &mut random,
            &[
                "aclEnable=true",
                "aclEnable = TRUE",
                "aclEnable true",
                "authenticationEnabled={{ .a }}",
            ],
        );
        let text = format!(
            "{{kind: List, items: [
              {{kind: NameService, metadata: {{name: a}}, spec: {{nameServiceImage: 'a:{version}'}}}},
              {{kind: Broker, metadata: {{name: a}}, spec: {{brokerImage: 'a:{version}', replicaPerGroup: {replicas}, volumes: [{{configMap: {{name: a}}}}]}}}},
              {{kind: ConfigMap, metadata: {{name: a}}, data: {{broker-common.conf: '{property}'}}}}]}}"
        );
        let outcome = imported(&text);
        assert_protected(&outcome);
        outcome
            .has("accessControl: {secretName: a-administrator, enforced: true}")
            .has(&format!("brokers.replicasPerGroup: {replicas}"))
            .advises("plain_acl.yml", true);
    }
}

#[test]
fn a_credential_in_a_sidecar_or_variable_is_withheld() {
    let mut random = random();
    let places = [
        "{architecture: standalone, master: {extraEnvVars: [{name: TARGET, value: TEXT}]}}",
        "{architecture: standalone, master: {sidecars: [{name: a, image: b, env: [{name: TARGET, value: TEXT}]}]}}",
        "{hardAntiAffinity: true, extraContainers: [{name: a, image: b, args: [TEXT]}]}",
        "{dataStorage: {enabled: false}, env: {TARGET: TEXT}}",
        "{installPlugins: [], customScripts: {initContainers: [{name: a, image: b, command: [sh, -c, TEXT]}]}}",
        "{kind: RedisFailover, metadata: {name: a}, spec: {redis: {extraContainers: [{name: a, image: b, args: [TEXT]}]}}}",
    ];
    for text in [
        "DefaultEndpointsProtocol=https;AccountName=a;AccountKey=s3cr3t",
        "AccountName=a;AccountKey=/s3cr3t==",
        "Endpoint=sb://a/;SharedAccessSignature=s3cr3t",
        "ghp_s3cr3ts3cr3ts3cr3ts3cr3t",
        "https://hooks.slack.com/services/T0/B0/s3cr3t",
        "upload Qm9vs3cr3tZXhhbXBsZUtFWTEyM0FCQ0RFRg",
    ] {
        for _ in 0..cases(1) {
            // `imported` asserts that the output lacks the credential.
            let outcome =
                imported(&pick(&mut random, &places).replace("TEXT", &json!(text).to_string()));
            assert!(
                outcome
                    .report
                    .keys
                    .iter()
                    .any(|key| key.note.contains("may hold a credential")),
                "{}",
                outcome.report
            );
        }
    }
    let harmless = "-XX:+UseG1GC /opt/OpenJDK17/lib/HeapDumpOnOutOfMemoryError sha256:0123456789abcdef0123456789abcdef";
    imported(&places[0].replace("TEXT", &json!(harmless).to_string())).unsupported(&[]);
}

#[test]
fn default_certificate_names_are_pointed_out() {
    for (text, names) in [
        (
            "{dataStorage: {}, tls: {enabled: true, existingSecret: a}}",
            "server.crt and server.key",
        ),
        (
            "{redis: {tlsPort: 6385}, tls: {secretName: a}}",
            "redis.crt and redis.key",
        ),
    ] {
        imported(text).advises(names, true);
    }
    imported("{redis: {tlsPort: 6385}, tls: {secretName: a, certFile: tls.crt, keyFile: tls.key}}")
        .advises("redis.crt", false);
}

#[test]
fn a_file_with_comments_in_another_encoding_keeps_its_password() {
    let files = [(
        "redis.conf".to_owned(),
        b"# \xc3\xdc\xc2\xeb\nrequirepass s3cr3t\n".to_vec(),
    )];
    import_files(&files, |_| {})
        .unwrap()
        .reports("conf[requirepass]", Changed);
}

fn from(source: SourceFormat, text: &str) -> Outcome {
    try_import(&[text], |options| options.from = Some(source)).unwrap()
}

#[test]
fn empty_input_is_not_taken_for_default_values() {
    for source in [SourceFormat::RedisHa, SourceFormat::ValkeyHelm] {
        assert_protected(from(source, "\n").advises("0.yaml is empty", true));
        for text in [
            "null\n",
            "{}",
            "USER-SUPPLIED VALUES:\nnull\n",
            "USER-SUPPLIED VALUES:\n",
        ] {
            from(source, text).has("authentication.source: None");
        }
    }
}

#[test]
fn an_old_switch_does_not_open_a_later_server() {
    for (tag, expected) in [
        ("6.0.9", "None"),
        ("6.2.7", "Generated"),
        ("7.2.4", "Secret"),
    ] {
        let outcome = imported(&format!(
            "{{image: {{repository: bitnami/redis, tag: {tag}}}, usePassword: false}}"
        ));
        assert_eq!(source_of(&outcome), expected, "{tag}");
        outcome.advises("with the chart version", expected != "None");
    }
    try_import(&["usePassword: false"], |options| {
        options.source_version = Some("7.2".into());
    })
    .unwrap()
    .has("authentication.source: Secret");
}

#[test]
fn the_layer_that_wins_in_the_source_decides_the_password() {
    let flux = "{kind: HelmRelease, metadata: {name: a}, spec: {chart: {spec: {chart: redis-ha}}, values: {auth: OLD},
        valuesFrom: [{kind: ConfigMap, name: b, valuesKey: c, targetPath: auth}]}}\n---\n{kind: ConfigMap, metadata: {name: b}, data: {c: 'NEW'}}";
    let k3s = "{kind: HelmChart, metadata: {name: a}, spec: {chart: redis-ha, valuesContent: 'auth: OLD'}}\n---\n\
        {kind: HelmChartConfig, metadata: {name: a}, spec: {valuesContent: 'auth: NEW'}}";
    let argo = "{kind: Application, metadata: {name: a}, spec: {source: {chart: redis-ha,
        helm: {values: 'auth: OLD', parameters: [{name: auth, value: 'NEW'}]}}}}";
    for text in [flux, k3s, argo] {
        for (is_on, expected) in [(true, "Secret"), (false, "None")] {
            let text = text
                .replace("NEW", &is_on.to_string())
                .replace("OLD", &(!is_on).to_string());
            assert_eq!(source_of(&imported(&text)), expected, "{text}");
        }
    }
}

#[test]
fn a_quoted_false_turns_the_password_on() {
    for text in [
        "{hardAntiAffinity: true, auth: 'false'}",
        "{architecture: standalone, auth: {enabled: 'false'}}",
        "{kind: Application, metadata: {name: a}, spec: {source: {chart: redis-ha, helm: {parameters: [{name: auth, value: 'false', forceString: true}]}}}}",
        "releases: [{name: a, chart: a/redis-ha, setString: [{name: auth, value: false}]}]",
    ] {
        imported(text).has("authentication.source: Secret");
    }
    imported("{hardAntiAffinity: true, auth: no}").has("authentication.source: None");
}

#[test]
fn one_file_does_not_stand_for_two_includes() {
    for name in ["a/c.conf", "c.conf"] {
        let files = [
            (
                "redis.conf",
                "protected-mode no\ninclude a/c.conf\ninclude b/c.conf",
            ),
            (name, "timeout 1"),
        ];
        let files = files.map(|(name, text)| (name.to_owned(), text.as_bytes().to_vec()));
        assert_protected(
            import_files(&files, |_| {})
                .unwrap()
                .has("tuning.timeoutSeconds: 1"),
        );
    }
}

#[test]
fn a_password_of_the_replicas_is_reported() {
    let with = |replica: &str| {
        imported(&format!(
            "{{auth: {{enabled: false}}, replica: {{replicaCount: 1, {replica}}}}}"
        ))
    };
    assert_protected(
        with(r#"configuration: "hz 20\nrequirepass s3cr3t""#)
            .reports("replica.configuration[requirepass]", Unsupported),
    );
    assert_protected(&with("extraFlags: [--requirepass, s3cr3t]"));
    with(r#"configuration: "hz 20\n# requirepass s3cr3t""#).has("authentication.source: None");
}

#[test]
fn a_missing_part_outweighs_a_switch_that_is_off() {
    for text in [
        "{architecture: standalone, auth: {enabled: false}, existingConfigmap: more}",
        "{auth: {enabled: false}, commonConfiguration: include /etc/more.conf}",
        "{auth: {enabled: false}, commonConfiguration: '{{ .Values.more }}'}",
        "{dataStorage: {}, auth: {enabled: false}, extraSecretValkeyConfigs: true}",
        "releases: [{name: a, chart: a/redis-ha, values: [{auth: false}], secrets: [more.yaml]}]",
        "{kind: HelmRelease, metadata: {name: a}, spec: {chart: {spec: {chart: redis-ha}}, values: {auth: false}, valuesFrom: [{kind: Secret, name: more}]}}",
    ] {
        assert_protected(&imported(text));
    }
    imported("{kind: Broker, metadata: {name: a}, spec: {volumes: [{configMap: {name: more}}]}}")
        .has("accessControl.enforced: true")
        .advises("missing properties", true);
}

#[test]
fn the_password_that_the_source_reads_last_is_kept() {
    let (own, login) = (
        "auth: true, existingSecret: login",
        "auth: {existingSecret: login}",
    );
    for (source, auth, rest, is_kept) in [
        (
            SourceFormat::RedisHa,
            own,
            "redis: {customConfig: requirepass replace-default-auth}",
            true,
        ),
        (
            SourceFormat::RedisHa,
            own,
            "redis: {config: {requirepass: s3cr3t}}",
            true,
        ),
        (
            SourceFormat::RedisHa,
            own,
            "redis: {customConfig: requirepass s3cr3t}",
            false,
        ),
        (
            SourceFormat::CloudPiratesRedis,
            login,
            "extraConfig: requirepass s3cr3t",
            true,
        ),
        (
            SourceFormat::CloudPiratesRedis,
            login,
            "extraFlags: [--requirepass s3cr3t]",
            false,
        ),
        (
            SourceFormat::CloudPiratesValkey,
            login,
            "config: {extraConfig: [requirepass s3cr3t]}",
            true,
        ),
        (
            SourceFormat::BitnamiRedis,
            login,
            "commonConfiguration: requirepass s3cr3t",
            false,
        ),
    ] {
        let outcome = from(source, &format!("{{{auth}, {rest}}}"));
        outcome.has("authentication.source: Secret");
        assert_eq!(
            outcome.values["authentication"]["secretName"] == "login",
            is_kept,
            "{rest}"
        );
    }
}

#[test]
fn a_password_gains_no_rights() {
    for text in [
        "user default on >s3cr3t ~cache:* +get",
        "requirepass s3cr3t\nuser default on nopass ~cache:* +get",
        "{auth: {enabled: true, aclUsers: {default: {permissions: '~cache:* +get', password: s3cr3t}}}}",
        "{auth: {existingSecret: login}, commonConfiguration: aclfile /etc/users.acl}",
        "{auth: {existingSecret: login, acl: {enabled: true, existingSecret: users}}, config: {content: hz 20}}",
        "{kind: Redis, metadata: {name: a}, spec: {kubernetesConfig: {redisSecret: {name: login, key: a}}, acl: {secret: {secretName: users}}}}",
    ] {
        let outcome = imported(text);
        assert_eq!(source_of(&outcome), "Generated", "{text}");
        assert_protected(&outcome);
    }
    imported("requirepass s3cr3t\nuser default on nopass ~* +@all")
        .advises("Give every client the password", true);
}

#[test]
fn a_carriage_return_does_not_end_a_comment() {
    imported("requirepass s3cr3t\n# old\rrequirepass \"\"\n").has("authentication.source: Secret");
    imported("# old\rrequirepass s3cr3t\r\n").has("authentication.source: Secret");
}

#[test]
fn headers_and_licenses_in_variables_are_withheld() {
    for name in ["OTEL_EXPORTER_OTLP_HEADERS", "NEW_RELIC_LICENSE"] {
        imported(&format!(
            "master: {{extraEnvVars: [{{name: {name}, value: team=s3cr3t}}]}}"
        ))
        .has("server.pod.env: null");
    }
}
