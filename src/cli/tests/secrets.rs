//! No command prints a secret of the user's values, and Helm gets the values of the preview. Scripts stand in for Helm and kubectl.

#![cfg(test)]

use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use base64::prelude::{BASE64_STANDARD, Engine};
use flate2::{Compression, write::GzEncoder};
use serde_json::{Value, json};

const HELM: &str = r#"case "$*" in
  version*) echo v4.2.0 ;;
  env*) echo shop ;;
  history\ new*) echo 'Error: release: not found' >&2; exit 1 ;;
  history*) echo '[{"revision": 1, "status": "deployed"}]' ;;
  *applied.json*) cat 1.json ;;
  *--dry-run*) if [ -e error ]; then cat error >&2; exit 1; else cat 2.json; fi ;;
  *) for word; do [ "${word##*/}" != planned.json ] || cp "$word" given; done ;;
esac"#;
const KUBECTL: &str = r#"case "$*" in
  *current-context) echo lab ;;
  *.v1\ *) cat 1.secret ;;
  *.v2\ *) cat 2.secret ;;
  *configmaps*) cat maps ;;
  *) echo '{"items": []}' ;;
esac"#;

/// Values that hold a secret which ends with `word`, in each way that the masking knows. Some are invalid.
fn planted(word: &str) -> Vec<Value> {
    let secret = format!("hunter2-{word}");
    let pod = |pod: Value| json!({"server": {"pod": pod}});
    let manifest = |kind: &str| json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}, kind: {"x": secret}});
    let text =
        format!("apiVersion: v1\nkind: Secret\nmetadata:\n  name: a\ndata:\n  x: {secret}\n");
    vec![
        json!({"extraManifests": [manifest("stringData")]}),
        json!({"extraManifests": [manifest("data")]}),
        json!({"extraManifests": [text]}),
        json!({"extraManifests": manifest("stringData")}),
        pod(json!({"env": [{"name": "X", "value": secret}]})),
        pod(json!({"env": {"value": secret, "name": "X"}})),
        pod(json!({"sidecars": [{"name": "a", "image": "b", "args": ["--password", secret]}]})),
        pod(
            json!({"sidecars": [{"name": "a", "image": "b", "args": [format!("--api-key={secret}")]}]}),
        ),
        pod(json!({"env": {"DB_KEY": secret}})),
        pod(json!({"env": [format!("DB_KEY={secret}")]})),
        pod(
            json!({"sidecars": [{"name": "a", "image": "b", "args": ["redis-cli", "-a", secret, "-redis.password", secret]}]}),
        ),
        pod(json!({"annotations": {"hook": format!("https://hooks.slack.com/services/{secret}")}})),
        json!({"tuning": {"configuration": {"requirepass": secret}}}),
        json!({"authentication": {"password": secret}}),
        json!({"authentication": {"users": [{"name": "a", "secretName": "a", "rules": format!("on >{secret} +get")}]}}),
        json!({"authentication": {"source": "Secret", "secretName": format!("redis://shop:{secret}{}@cache", "x".repeat(60))}}),
    ]
}

fn write(home: &Path, name: &str, content: impl AsRef<[u8]>) {
    fs::write(home.join(name), content).unwrap();
}

fn record(number: u8, values: &Value) -> Value {
    let chart = json!({"metadata": {"name": "redis", "version": env!("CARGO_PKG_VERSION")}, "values": {"hook": {"image": {}}}});
    json!({"version": number, "chart": chart, "config": values, "manifest": ""})
}

fn store(home: &Path, number: u8, values: &Value) {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed
        .write_all(record(number, values).to_string().as_bytes())
        .unwrap();
    let encoded = BASE64_STANDARD.encode(BASE64_STANDARD.encode(packed.finish().unwrap()));
    write(
        home,
        &format!("{number}.secret"),
        json!({"data": {"release": encoded}}).to_string(),
    );
}

fn run(home: &Path, arguments: &str, flags: &[String]) -> (Option<i32>, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_midships"))
        .args(arguments.split(' '))
        .args(flags)
        .current_dir(home)
        .env_clear()
        .env("PATH", format!("{}:/usr/bin:/bin", home.display()))
        .output()
        .unwrap();
    (
        output.status.code(),
        String::from_utf8([output.stderr, output.stdout].concat()).unwrap(),
    )
}

/// One test, because a script cannot be run while another thread's child still has it open for writing.
#[test]
fn no_output_has_a_secret_and_helm_gets_what_was_previewed() {
    let directory = tempfile::tempdir().unwrap();
    let home = directory.path();
    for (name, script) in [("helm", HELM), ("kubectl", KUBECTL)] {
        write(home, name, format!("#!/bin/sh\n{script}\n"));
        fs::set_permissions(home.join(name), fs::Permissions::from_mode(0o700)).unwrap();
    }
    let desired = json!({
        "format": 1, "chart": "redis", "chartVersion": env!("CARGO_PKG_VERSION"), "release": "synced", "namespace": "shop",
        "fullName": "synced-redis", "templates": {}, "values": {}
    });
    let metadata = json!({"name": "synced-redis-after", "annotations": {"argocd.argoproj.io/tracking-id": "a"}});
    write(
        home,
        "maps",
        json!({"items": [{"metadata": metadata, "data": {"desired.json": desired.to_string()}}]})
            .to_string(),
    );
    for (old, new) in planted("old").iter().zip(&planted("new")) {
        write(home, "old.yaml", midships_generate::write_yaml(old));
        write(home, "new.yaml", midships_generate::write_yaml(new));
        write(home, "new.json", format!("{new:#}"));
        for (number, values) in [(1, old), (2, new)] {
            write(
                home,
                &format!("{number}.json"),
                record(number, values).to_string(),
            );
            store(home, number, values);
        }
        let flags = ["--set-json".to_owned(), new.to_string()];
        for (arguments, flags) in [
            ("check new.yaml --chart redis", &[][..]),
            ("check new.json --chart redis --before old.yaml", &[]),
            ("check --chart redis", &flags),
            ("change old.yaml new.yaml --chart redis", &[]),
            ("upgrade r --dry-run", &flags),
            ("upgrade synced --dry-run -f new.yaml", &[]),
        ] {
            for format in ["text", "json"] {
                let (_, said) = run(home, &format!("{arguments} --output {format}"), flags);
                assert!(
                    !said.contains("hunter2") && !said.contains("Usage"),
                    "{arguments}: {said}"
                );
                let to_use = said
                    .lines()
                    .filter(|line| line.contains("helm upgrade r"))
                    .chain(said.split("Commit these").nth(1));
                to_use.for_each(|text| {
                    assert!(!text.contains("[secret") && !text.contains("**"), "{said}");
                });
            }
        }
        let (_, said) = run(
            home,
            "install new redis --dry-run --registry oci://charts.example.org/a",
            &flags,
        );
        assert!(
            said.contains("SECRET_VALUES") && !said.contains("hunter2"),
            "{said}"
        );
        write(
            home,
            "error",
            format!("Error: {old} and {new} do not match the pattern"),
        );
        let (_, said) = run(home, "upgrade r -f new.yaml", &[]);
        assert!(
            said.contains("do not match") && !said.contains("hunter2"),
            "{said}"
        );
        fs::remove_file(home.join("error")).unwrap();
    }
    masks_flags_and_compares_the_applied_values(home);
}

fn masks_flags_and_compares_the_applied_values(home: &Path) {
    for command in ["upgrade r", "install new redis"] {
        let (_, said) = run(home, &format!("{command} --set a=b,hunter2"), &[]);
        assert!(
            said.contains("--set") && !said.contains("hunter2"),
            "{said}"
        );
    }

    let (old, new) = (json!({}), json!({"tuning": {"maxClients": 99}}));
    for (number, values) in [(1, &old), (2, &new)] {
        write(
            home,
            &format!("{number}.json"),
            record(number, values).to_string(),
        );
        store(home, number, values);
    }
    assert_eq!(run(home, "upgrade r --yes", &[]).0, Some(0));
    assert_eq!(
        fs::read_to_string(home.join("given")).unwrap(),
        format!("{new}\n")
    );
    let (_, said) = run(
        home,
        "upgrade r --dry-run --post-renderer cat --post-renderer-args=--token=hunter2",
        &[],
    );
    assert!(
        said.contains("RENDERER_ARGUMENT_1") && !said.contains("hunter2"),
        "{said}"
    );
    store(home, 2, &old);
    let (code, said) = run(home, "upgrade r --yes", &[]);
    assert!(
        code == Some(1) && said.contains("differs from the preview in tuning.maxClients"),
        "{said}"
    );
}
