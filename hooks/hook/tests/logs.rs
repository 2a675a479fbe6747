//! `logs` and `report` against a mock Kubernetes API in which secrets and user data are planted everywhere.

#![cfg(test)]

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};

use axum::extract::{Path as Segments, Query, RawQuery, Request, State, WebSocketUpgrade};
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};
use tokio::process::Command;

/// Everything that must be masked by its form is spelled `PLANTED`.
const PLANTED: &str = include_str!("../../questions/releases/src/logs/planted.log");
/// Only the release's Secret tells that this is a password.
const PASSWORD: &str = "correct horse";
const POD: &str = "shop-rocketmq-broker-0-master-0";

fn log() -> String {
    format!("2026-01-31 12:00:00 INFO main - said {PASSWORD}\n{PLANTED}")
}

fn gzip(text: &str) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap()
}

fn objects(kind: &str) -> Vec<Value> {
    let object = |name: &str, mut fields: Value| {
        fields["metadata"] = json!({
            "name": name, "namespace": "shop", "labels": {"midships/cluster": "shop-rocketmq"},
            "annotations": {"kubectl.kubernetes.io/last-applied-configuration": "PLANTED"},
        });
        fields
    };
    let env = json!([{"name": "PLAIN", "value": "PLANTED"}]);
    let pod = json!({
        "containers": [{"name": "broker", "env": env, "args": ["--password", "PLANTED"]}],
        "volumes": [{"name": "keys", "secret": {"secretName": "shop-keys"}}],
    });
    let desired = json!({
        "format": 1, "chart": "rocketmq", "chartVersion": "0.3.0", "release": "shop", "namespace": "shop",
        "fullName": "shop-rocketmq", "templates": {},
        "values": {"pod": {"env": env}, "configuration": {"tlsPassword": "PLANTED"}, "endpoint": "https://me:PLANTED@s3"},
    });
    let status = json!({
        "name": "broker", "state": {"running": {}}, "lastState": {"terminated": {"exitCode": 1, "message": log()}},
    });
    let saved = BASE64_STANDARD.encode(gzip(&log()));
    let event = |name: &str, message: &str| json!({"metadata": {}, "involvedObject": {"name": name}, "message": message});
    match kind {
        "pods" => vec![object(
            POD,
            json!({"spec": pod, "status": {"containerStatuses": [status]}}),
        )],
        "statefulsets" => vec![object(
            "shop-rocketmq-broker-0-master",
            json!({"spec": {"template": {"spec": pod}}}),
        )],
        "configmaps" => vec![
            object("shop-rocketmq-journal", json!({})),
            object(
                "shop-rocketmq-after",
                json!({"data": {"desired.json": desired.to_string()}}),
            ),
            object(
                "shop-rocketmq-brokers",
                json!({"data": {"broker.conf": "listenPort=10911\nsecretKey=PLANTED\n"}}),
            ),
            object(
                "shop-rocketmq-logs",
                json!({"binaryData": {"gone-0_20260131T120000Z_broker.gz": saved}}),
            ),
        ],
        "secrets" => vec![object(
            "shop-keys",
            json!({"data": {"secretKey": BASE64_STANDARD.encode(PASSWORD)}}),
        )],
        "events" => vec![
            event(POD, &format!("Readiness probe failed: {PASSWORD}")),
            event("bank-0", "PLANTED"),
        ],
        _ => Vec::new(),
    }
}

thread_local! {
    /// Whether another Application of Argo CD has the release's name.
    static HAS_NAMESAKE: Cell<bool> = const { Cell::new(false) };
}

/// No object of the release has its name in its labels, as under Argo CD's label tracking.
async fn list(
    Segments(path): Segments<BTreeMap<String, String>>,
    Query(query): Query<BTreeMap<String, String>>,
) -> Json<Value> {
    assert_ne!(path["kind"], "secrets", "a list includes Helm's Secrets");
    let selector = query.get("labelSelector").map_or("", String::as_str);
    let mut items = objects(&path["kind"]);
    items.retain(|_| !selector.ends_with("=shop") && !selector.ends_with("=shop-2"));
    if HAS_NAMESAKE.get() && selector.ends_with("=shop") {
        items.push(json!({"metadata": {"name": "cache-redis-journal"}}));
    }
    Json(json!({"metadata": {}, "items": items}))
}

async fn one(Segments((kind, name)): Segments<(String, String)>) -> Response {
    let mut objects = objects(&kind).into_iter();
    let found = objects.find(|object| object["metadata"]["name"] == name);
    found.map(Json).ok_or(StatusCode::NOT_FOUND).into_response()
}

/// Runs the command on this machine, with a temporary log directory.
async fn exec(
    State(logs): State<PathBuf>,
    RawQuery(query): RawQuery,
    upgrade: WebSocketUpgrade,
) -> Response {
    let query = query.unwrap().replace('+', " ");
    let mut words = query.split('&').filter_map(|pair| {
        let word = percent_encoding::percent_decode_str(pair.strip_prefix("command=")?);
        Some(
            word.decode_utf8_lossy()
                .replace("/var/rocketmq/logs/rocketmqlogs", logs.to_str().unwrap()),
        )
    });
    let output = Command::new(words.next().unwrap())
        .args(words)
        .output()
        .await
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    upgrade
        .protocols(["v5.channel.k8s.io"])
        .on_upgrade(async move |mut socket| {
            let frames = output
                .stdout
                .chunks(100)
                .map(|piece| [&[1], piece].concat());
            for frame in frames.chain([b"\x03{\"status\":\"Success\"}".to_vec()]) {
                socket.send(frame.into()).await.unwrap();
            }
        })
}

/// A working directory with a kubeconfig for the mock.
struct Workstation(tempfile::TempDir);

impl Workstation {
    /// Requests whose path contains one of `forbidden` are refused.
    async fn new(forbidden: &'static [&str]) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let logs = directory.path().join("pod");
        fs::create_dir_all(logs.join("otherdays")).unwrap();
        fs::write(logs.join("broker.log"), log()).unwrap();
        fs::write(logs.join("empty.log"), "").unwrap();
        fs::write(logs.join("otherdays/broker.1.log.gz"), gzip(&log())).unwrap();
        let core = "/api/v1/namespaces/shop";
        let routes = Router::new()
            .route(&format!("{core}/{{kind}}"), get(list))
            .route("/apis/{group}/v1/namespaces/shop/{kind}", get(list))
            .route(&format!("{core}/{{kind}}/{{name}}"), get(one))
            .route(&format!("{core}/pods/{POD}/log"), get(log()))
            .route(&format!("{core}/pods/{POD}/exec"), get(exec))
            .route("/version", get(Json(json!({"gitVersion": "v1.34.0"}))))
            .with_state(logs)
            .layer(from_fn(move |request: Request, next: Next| async move {
                let Some(resource) = forbidden.iter().find(|part| request.uri().path().contains(*part)) else {
                    return next.run(request).await;
                };
                let status = json!({"kind": "Status", "status": "Failure", "code": 403, "message": format!("cannot get {resource}")});
                (StatusCode::FORBIDDEN, Json(status)).into_response()
            }));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let kubeconfig = json!({
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "namespace": "shop"}}],
            "clusters": [{"name": "test", "cluster": {"server": format!("http://{}", listener.local_addr().unwrap())}}],
        });
        fs::write(directory.path().join("kubeconfig"), kubeconfig.to_string()).unwrap();
        tokio::spawn(async { axum::serve(listener, routes).await });
        Self(directory)
    }

    /// Checks the exit code, and returns standard output followed by standard error.
    async fn run(&self, arguments: &str, code: i32) -> String {
        let output = Command::new(env!("CARGO_BIN_EXE_midships-hook"))
            .args(arguments.split(' '))
            .current_dir(self.0.path())
            .env_clear()
            .env("KUBECONFIG", "kubeconfig")
            .output()
            .await
            .unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(code), "{arguments}: {text}");
        text
    }

    async fn report(&self) -> BTreeMap<String, String> {
        self.run("report shop --to report.tar.gz", 0).await;
        let file = File::open(self.0.path().join("report.tar.gz")).unwrap();
        let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(file));
        let entries = archive.entries().unwrap().map(|entry| {
            let entry = entry.unwrap();
            let path: PathBuf = Path::iter(&entry.path().unwrap()).skip(1).collect();
            (
                path.display().to_string(),
                std::io::read_to_string(entry).unwrap(),
            )
        });
        entries.collect()
    }
}

fn assert_clean(name: &str, text: &str) {
    for planted in [
        "PLANTED",
        PASSWORD,
        &BASE64_STANDARD.encode(PASSWORD),
        "H4sI",
    ] {
        assert!(!text.contains(planted), "{name} contains {planted}: {text}");
    }
}

#[tokio::test]
async fn a_release_is_found_only_by_its_recorded_name() {
    let workstation = Workstation::new(&[]).await;
    workstation.report().await;
    let text = workstation.run("report shop-2 --to other.tar.gz", 10).await;
    assert!(text.contains("no journal found"), "{text}");
}

#[tokio::test]
async fn an_application_with_the_name_of_another_release_is_not_chosen_silently() {
    HAS_NAMESAKE.set(true);
    let workstation = Workstation::new(&[]).await;
    let text = workstation.run("restart shop", 64).await;
    assert!(
        text.contains("shop/cache-redis, shop/shop-rocketmq"),
        "{text}"
    );
    workstation.run("logs shop/shop-rocketmq", 0).await;
}

#[tokio::test]
async fn a_report_has_every_part_and_nothing_that_was_planted() {
    let workstation = Workstation::new(&[]).await;
    let report = workstation.report().await;
    for (name, text) in &report {
        assert_clean(name, text);
    }
    for (name, expected) in [
        ("report.json", "v1.34.0"),
        ("events.json", "Readiness probe failed: [masked]"),
        ("findings.json", "\"findings\""),
        ("findings.txt", "shop"),
        ("journal.txt", ""),
        ("objects/pods.json", "shop-keys"),
        ("objects/statefulsets.json", "PLAIN"),
        (
            "configuration/shop-rocketmq-brokers/broker.conf",
            "listenPort=10911",
        ),
        (
            "configuration/shop-rocketmq-after/desired.json",
            "https://[masked]@s3",
        ),
        (&format!("logs/{POD}/broker.log"), "said [masked]"),
        (&format!("logs/{POD}/broker.previous.log"), "said [masked]"),
        (
            "saved-logs/gone-0_20260131T120000Z_broker.log",
            "said [masked]",
        ),
    ] {
        assert!(
            report.get(name).is_some_and(|text| text.contains(expected)),
            "{name}: {report:#?}"
        );
    }
    assert_eq!(report.get("missing.txt"), None);
    let refusal = workstation.run("report shop --to report.tar.gz", 64).await;
    assert!(refusal.starts_with("--to: cannot create report.tar.gz"));
}

#[tokio::test]
async fn a_report_lists_what_the_caller_may_not_read() {
    let report = Workstation::new(&["secrets", "events", "/log"])
        .await
        .report()
        .await;
    for part in ["Secret shop-keys", "events.json", "broker.previous.log"] {
        assert!(
            report["missing.txt"].contains(&format!("{part} could not be read")),
            "{report:#?}"
        );
    }
    assert!(report.contains_key("objects/pods.json"));
    assert!(report.values().all(|text| !text.contains("PLANTED")));
}

#[tokio::test]
async fn every_kind_of_log_is_printed_redacted() {
    let workstation = Workstation::new(&[]).await;
    for arguments in [
        "shop".to_owned(),
        format!("shop {POD} --previous -c broker"),
        "shop gone-0 --saved".to_owned(),
        format!("shop {POD} --file broker.log"),
        format!("shop {POD} --file otherdays/broker.1.log.gz"),
    ] {
        let text = workstation.run(&format!("logs {arguments}"), 0).await;
        assert_clean(&arguments, &text);
        assert_eq!(
            text.matches("KEPT").count(),
            PLANTED.matches("KEPT").count(),
            "{text}"
        );
    }
    let end = workstation
        .run(&format!("logs shop {POD} --file broker.log --tail 2"), 0)
        .await;
    assert_eq!(end, "[masked]\n[masked]\n");
    let saved = workstation.run("logs shop --saved", 0).await;
    assert!(
        saved.contains("gone-0  2026-01-31T12:00:00Z  broker"),
        "{saved}"
    );
    let files = workstation.run("logs shop --files", 0).await;
    assert_eq!(files.lines().count(), 3, "{files}");
}

#[tokio::test]
async fn a_wrong_name_or_a_missing_right_is_named() {
    let workstation = Workstation::new(&[]).await;
    for (arguments, expected) in [
        ("shop other-0".to_owned(), POD),
        (format!("shop {POD} -c other"), "no container named other"),
        (format!("shop {POD} --saved"), "no matching saved log"),
        (
            format!("shop {POD} --file ../kubeconfig"),
            "use one of: broker.log, otherdays/broker.1.log.gz",
        ),
    ] {
        let text = workstation.run(&format!("logs {arguments}"), 1).await;
        assert!(text.contains(expected), "{text}");
    }
    let workstation = Workstation::new(&["/exec", "secrets"]).await;
    let text = workstation.run("logs shop --files", 1).await;
    assert!(
        text.contains("`create` and `get` permission on `pods/exec`"),
        "{text}"
    );
    let text = workstation.run("logs shop", 0).await;
    assert!(
        text.contains("warning: Secret shop-keys could not be read"),
        "{text}"
    );
}
