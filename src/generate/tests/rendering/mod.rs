//! Every chart passes the linter, renders alike with both Helm versions, and quotes its strings.

use std::collections::BTreeSet;

use midships_generate::models;

use super::{checkout, helm_on, helms, least, made, text};

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn lint_is_strict_and_both_majors_render_the_same() {
    let root = checkout();
    for model in models() {
        let (chart, values) = (model.chart, least(model));
        let mut rendered = BTreeSet::new();
        for program in helms() {
            let output = helm_on(chart, &program, root.path(), &["lint", "--strict"], values);
            assert!(
                output.status.success(),
                "{}{}",
                text(&output.stdout),
                text(&output.stderr)
            );
            // Helm 4 leaves an empty line between objects where Helm 3 does not.
            let text = made(chart, &program, root.path(), values, &[]);
            let lines = text.lines().filter(|line| !line.is_empty());
            rendered.insert(lines.collect::<Vec<_>>().join("\n"));
        }
        assert_eq!(rendered.len(), 1, "{chart}");
    }
}

/// Values of each chart that look like something else than text, and the words that have to stay text.
const WORDS: [(&str, &str, &[&str]); 4] = [
    (
        "rocketmq",
        "
imagePullSecrets: ['0123']
platform: {legacyDefaults: Enabled}
nameServers:
  image: {repository: '12', tag: '34'}
  storage: {className: '1e5'}
  pod: {priorityClassName: '0775'}
brokers:
  clusterName: '2024'
  image: {repository: '56', tag: '08'}
  pod:
    labels: {year: '1999'}
    env: [{name: YEAR, value: '2001'}]
    topologySpread: [{topologyKey: '777', maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}]
hook: {image: {repository: '78', tag: '09'}}
",
        &[
            "0123",
            "docker.io/library/12:34",
            "1e5",
            "0775",
            "2024",
            "docker.io/library/56:08",
            "1999",
            "2001",
            "777",
            "docker.io/library/78:09",
            "12345",
            "true",
        ],
    ),
    (
        "nfs-storage",
        "
imageRegistry: ''
imagePullSecrets: ['0123']
nfs: {server: '1e9', path: /exports, mountOptions: ['true']}
storageClass: {name: '1e5'}
provisioner:
  image: {repository: '12', tag: '34'}
  pod:
    labels: {year: '1999'}
    priorityClassName: '0775'
    topologySpread: [{topologyKey: '777', maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}]
",
        &[
            "0123",
            "1e9",
            "1e5",
            "docker.io/library/12:34",
            "1999",
            "0775",
            "777",
            "12345",
            "true",
        ],
    ),
    (
        "redis",
        "
imagePullSecrets: ['0123']
server:
  image: {repository: '12', tag: '34'}
  pod:
    labels: {year: '1999'}
    env: [{name: YEAR, value: '2001'}]
    priorityClassName: '0775'
persistence: {storage: {className: '1e5'}}
authentication: {source: Secret, secretName: '0777', secretKey: '1e3'}
tls: {secretName: '0666'}
metrics: {enabled: true, image: {repository: '56', tag: '08'}}
hook: {image: {repository: '78', tag: '09'}}
",
        &[
            "0123",
            "docker.io/library/12:34",
            "1999",
            "2001",
            "0775",
            "1e5",
            "0777",
            "1e3",
            "0666",
            "docker.io/library/56:08",
            "docker.io/library/78:09",
            "12345",
            "true",
        ],
    ),
    (
        "redis-cluster",
        "
clusterDomain: '123'
imagePullSecrets: ['0123']
shards: {topologySpread: [{topologyKey: '777', maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]}
server: {pod: {labels: {year: '1999'}, env: [{name: YEAR, value: '2001'}]}}
persistence: {storage: {className: '1e5'}}
authentication: {source: Secret, secretName: '0777', secretKey: '1e3'}
tls: {secretName: '0666'}
",
        &[
            "0123", "777", "1999", "2001", "1e5", "0777", "1e3", "0666", "12345", "true",
        ],
    ),
];

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn words_that_yaml_would_take_for_numbers_stay_words() {
    let root = checkout();
    for (chart, values, words) in WORDS {
        for program in helms() {
            let arguments = ["template", "true", "--namespace", "12345"];
            let output = helm_on(chart, &program, root.path(), &arguments, values);
            assert!(output.status.success(), "{}", text(&output.stderr));
            let rendered = text(&output.stdout);
            for word in words {
                let quoted = format!("\"{word}\"");
                assert!(rendered.contains(&quoted), "{word}");
            }
            let is_bare = |line: &&str| {
                let (key, value) = line
                    .split_once(": ")
                    .unwrap_or(("", line.trim_start_matches("- ")));
                let is_release = key.ends_with("/instance");
                words.contains(&value.trim()) && (is_release || value != "true")
            };
            let bare: Vec<&str> = rendered.lines().map(str::trim).filter(is_bare).collect();
            assert!(bare.is_empty(), "{bare:#?}");
        }
    }
}
