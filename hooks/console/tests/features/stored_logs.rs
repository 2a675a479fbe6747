use axum::body::Body;
use axum::extract::{RawQuery, Request, WebSocketUpgrade};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use midships_console::configuration::Configuration;
use midships_console::server::SharedState;
use serde_json::json;

use super::{RELEASE, call, console};

/// `saved hunter2`, compressed.
const SAVED: &str = "H4sIAAAAAAAAAytOLEtNUcgozStJLTICAP2wNtgNAAAA";

async fn exec(
    headers: HeaderMap,
    RawQuery(query): RawQuery,
    upgrade: WebSocketUpgrade,
) -> Response {
    if headers[header::AUTHORIZATION] != "Bearer editor" {
        return StatusCode::FORBIDDEN.into_response();
    }
    let output = if query.unwrap().contains("command=sh") {
        "\x01-rw-r--r-- 1 999 999 42 Jan 31 12:00 server.log\n"
    } else {
        "\x011:M 31 Jan 2026 12:00:00.000 # hunter2\n"
    };
    upgrade
        .protocols(["v5.channel.k8s.io"])
        .on_upgrade(async move |mut socket| {
            for frame in [output, "\x03{\"status\":\"Success\"}"] {
                socket.send(frame.as_bytes().into()).await.unwrap();
            }
        })
}

async fn with_logs() -> SharedState {
    let pod = |release: &str| {
        json!({
            "metadata": {"name": "own", "namespace": "shop", "labels": {"midships/cluster": release}},
            "spec": {"containers": [{"name": "server"}], "volumes": [{"name": "a", "secret": {"secretName": "password"}}]},
            "status": {"containerStatuses": [{"name": "server", "state": {"running": {}}}]}
        })
    };
    let saved = json!({"metadata": {}, "binaryData": {"gone-0_20260131T120000Z_server.gz": SAVED}});
    let routes = [
        ("pods", json!({"items": [pod("carts-redis")]})),
        ("pods/own", pod("carts-redis")),
        ("pods/other", pod("other")),
        (
            "secrets/password",
            json!({"data": {"password": "aHVudGVyMg=="}}),
        ),
        ("configmaps/carts-redis-logs", saved),
    ];
    let routes = routes
        .into_iter()
        .fold(Router::new(), |routes, (path, body)| {
            routes.route(&format!("/api/v1/namespaces/shop/{path}"), get(Json(body)))
        });
    let routes = routes.route("/api/v1/namespaces/shop/pods/own/exec", get(exec));
    console(routes, Configuration::default()).await
}

async fn text(shared: &SharedState, path: &str) -> String {
    let request =
        Request::get(format!("{RELEASE}/{path}")).header(header::AUTHORIZATION, "Bearer editor");
    let (_, _, body) = crate::answer(shared, request.body(Body::empty()).unwrap()).await;
    String::from_utf8(body).unwrap()
}

#[tokio::test]
async fn saved_logs_and_log_files_are_listed_and_read_without_the_password() {
    let shared = with_logs().await;
    let (_, saved) = call(&shared, "reader", "saved-logs", None).await;
    let id = saved["logs"][0]["id"].as_str().unwrap();
    assert_eq!(
        text(&shared, &format!("saved-logs/{id}")).await,
        "saved [masked]"
    );
    let (_, files) = call(&shared, "editor", "pods/own/log-files", None).await;
    assert_eq!(
        files,
        json!({"files": [{"container": "server", "name": "server.log", "bytes": 42}]})
    );
    assert_eq!(
        text(&shared, "pods/own/log-file?name=server.log&lines=5").await,
        "1:M 31 Jan 2026 12:00:00.000 # [masked]\n"
    );
}

#[tokio::test]
async fn only_listed_files_of_the_release_are_read_and_only_with_exec() {
    let shared = with_logs().await;
    for (token, path, expected, detail) in [
        ("reader", "pods/own/log-files", 403, "`pods/exec`"),
        ("editor", "pods/other/log-files", 404, "does not belong"),
        (
            "editor",
            "pods/own/log-file?name=../dump.rdb",
            404,
            "use one of: server.log",
        ),
        ("editor", "saved-logs/other", 404, "saved log not found"),
    ] {
        let (status, problem) = call(&shared, token, path, None).await;
        assert_eq!(status, expected, "{problem}");
        assert!(
            problem["detail"].as_str().unwrap().contains(detail),
            "{problem}"
        );
    }
}
