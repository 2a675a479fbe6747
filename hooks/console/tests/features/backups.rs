use std::sync::{Arc, Mutex};

use axum::extract::State;
use axum::routing::get;
use axum::{Json, Router};
use midships_console::configuration::Configuration;
use midships_console::server::SharedState;
use serde_json::{Value, json};

use super::{call, console_at};

type Jobs = Arc<Mutex<Vec<Value>>>;

async fn with_backups(version: &str) -> (SharedState, Jobs) {
    let pod = json!({"spec": {"containers": [{"name": "hook", "args": ["backup", "create"]}]}});
    let templates = json!({"items": [{
        "metadata": {"name": "carts-redis-backup"},
        "spec": {"schedule": "0 2 * * *", "jobTemplate": {"spec": {"template": pod}}}
    }]});
    let list = async |State(jobs): State<Jobs>| Json(json!({"items": *jobs.lock().unwrap()}));
    let create = async |State(jobs): State<Jobs>, Json(job): Json<Value>| {
        jobs.lock().unwrap().push(job.clone());
        Json(job)
    };
    let jobs = Jobs::default();
    let routes = Router::new()
        .route(
            "/apis/batch/v1/namespaces/shop/cronjobs",
            get(Json(templates)),
        )
        .route(
            "/apis/batch/v1/namespaces/shop/jobs",
            get(list).post(create),
        )
        .route(
            "/api/v1/namespaces/shop/pods",
            get(Json(json!({"items": [{"metadata": {"name": "p"}}]}))),
        )
        .route(
            "/api/v1/namespaces/shop/pods/p/log",
            get("reading\n{\"ok\":true}\n"),
        )
        .with_state(jobs.clone());
    (
        console_at(version, routes, Configuration::default()).await,
        jobs,
    )
}

#[tokio::test]
async fn a_verification_runs_once_and_does_not_count_as_a_backup() {
    let (shared, jobs) = with_backups("0.1.0").await;
    let verify = json!({"action": "Verify", "backup": "20260101T020000Z-3fa9c1"});
    for (request, status) in [
        (verify.clone(), 200),
        (verify, 409),
        (json!({"action": "Create"}), 200),
    ] {
        assert_eq!(
            call(&shared, "editor", "backups", Some(request)).await.0,
            status
        );
    }
    let jobs = jobs.lock().unwrap().clone();
    assert_eq!(
        jobs[0]["spec"]["template"]["spec"]["containers"][0]["args"],
        json!([
            "backup",
            "verify",
            "--output=json",
            "--backup=20260101T020000Z-3fa9c1"
        ])
    );
    let controlled: Vec<_> = jobs
        .iter()
        .map(|job| &job["metadata"]["ownerReferences"][0]["controller"])
        .collect();
    assert_eq!(controlled, [false, true]);
    let (_, status) = call(&shared, "reader", "backups", None).await;
    assert_eq!(status["actions"], json!(["Create", "List", "Verify"]));
    assert_eq!(status["runs"][1]["result"], json!({"ok": true}));
    assert_eq!(status["runs"][1]["log"], "reading");
}

#[tokio::test]
async fn a_refused_request_creates_no_job() {
    let (shared, jobs) = with_backups("0.1.0").await;
    for (token, request, status) in [
        ("reader", json!({"action": "Create"}), 403),
        ("editor", json!({"action": "Drill"}), 404),
        ("editor", json!({"action": "Create", "backup": "a"}), 400),
        ("editor", json!({"action": "Verify", "backup": "../a"}), 400),
        ("editor", json!({"action": "Verify", "backup": ""}), 400),
    ] {
        assert_eq!(
            call(&shared, token, "backups", Some(request)).await.0,
            status
        );
    }
    assert!(jobs.lock().unwrap().is_empty());
}

#[tokio::test]
async fn a_key_report_needs_a_current_hook_and_is_not_shown_as_a_backup() {
    let (old, jobs) = with_backups("0.6.0").await;
    assert_eq!(
        call(&old, "editor", "key-report", Some(json!({}))).await.0,
        409
    );
    assert!(jobs.lock().unwrap().is_empty());
    let (shared, jobs) = with_backups("0.7.0").await;
    assert_eq!(
        call(&shared, "reader", "key-report", None).await.1,
        json!({"hasBackups": true, "run": null})
    );
    for (token, depth, status) in [
        ("reader", 2, 403),
        ("editor", 9, 422),
        ("editor", 2, 200),
        ("editor", 2, 409),
    ] {
        assert_eq!(
            call(&shared, token, "key-report", Some(json!({"depth": depth})))
                .await
                .0,
            status
        );
    }
    let [job] = &jobs.lock().unwrap().clone()[..] else {
        panic!("one Job is expected")
    };
    assert_eq!(
        job["spec"]["template"]["spec"]["containers"][0]["args"],
        json!(["backup", "keys", "--output=json", "--limit=50", "--depth=2"])
    );
    assert_eq!(job["metadata"]["ownerReferences"][0]["controller"], false);
    assert_eq!(
        call(&shared, "reader", "key-report", None).await.1["run"]["result"],
        json!({"ok": true})
    );
    assert_eq!(
        call(&shared, "reader", "backups", None).await.1["runs"],
        json!([])
    );
}
