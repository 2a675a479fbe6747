//! The application as callers meet it: who is refused before anything is asked of a cluster, and what those who watch share.

#![cfg(test)]

mod features;

use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use axum::Json;
use axum::body::Body;
use axum::extract::{ConnectInfo, Request as Received};
use axum::http::{HeaderMap, Request, StatusCode, header};
use http_body_util::BodyExt;
use midships_console::charts::Catalogue;
use midships_console::cluster::KubernetesConnection;
use midships_console::configuration::Configuration;
use midships_console::policies::Policies;
use midships_console::server::{SharedState, application, description, serve};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tower::ServiceExt;

/// An application whose API server nobody is.
fn shared(configuration: Configuration) -> SharedState {
    // Port 1 refuses connections.
    shared_at("https://127.0.0.1:1", configuration)
}

/// An application whose API server is at an address.
fn shared_at(address: &str, configuration: Configuration) -> SharedState {
    let authority = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("ca.crt");
    std::fs::write(&path, authority.cert.pem()).unwrap();
    let cluster = KubernetesConnection::new(address, &path).unwrap();
    SharedState::new(
        cluster,
        configuration,
        Catalogue::new(Vec::new()).unwrap(),
        Policies::new(),
    )
    .unwrap()
}

/// An application whose API server answers so.
async fn shared_with(router: axum::Router) -> SharedState {
    configured_with(router, Configuration::default()).await
}

async fn configured_with(router: axum::Router, configuration: Configuration) -> SharedState {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, router).await });
    shared_at(&address, configuration)
}

async fn answer(shared: &SharedState, request: Request<Body>) -> (StatusCode, HeaderMap, Vec<u8>) {
    let answer = application(shared.clone()).oneshot(request).await.unwrap();
    let (parts, body) = answer.into_parts();
    let body = body.collect().await.unwrap().to_bytes().to_vec();
    (parts.status, parts.headers, body)
}

fn get(path: &str) -> Request<Body> {
    Request::get(path).body(Body::empty()).unwrap()
}

#[tokio::test]
async fn every_endpoint_asks_who_calls_before_anything_else() {
    let shared = shared(Configuration::default());
    let described: Value = serde_json::from_slice(&description().unwrap()).unwrap();
    let mut asked = 0;
    for (path, operations) in described["paths"].as_object().unwrap() {
        for method in operations.as_object().unwrap().keys() {
            let path = path
                .replace(['{', '}'], "")
                .replace("/file", "/redis.model.json");
            let request = Request::builder()
                .method(method.to_uppercase().as_str())
                .uri(&path);
            let (status, headers, body) =
                answer(&shared, request.body(Body::empty()).unwrap()).await;
            let body = String::from_utf8(body).unwrap();
            assert_eq!(status, StatusCode::UNAUTHORIZED, "{method} {path}: {body}");
            assert_eq!(headers[header::CONTENT_TYPE], "application/problem+json");
            assert_eq!(headers[header::WWW_AUTHENTICATE], "Bearer");
            assert_eq!(headers[header::CACHE_CONTROL], "no-store");
            asked += 1;
        }
    }
    assert!(asked > 10, "{asked}");
}

#[tokio::test]
async fn a_flood_is_turned_away_while_others_and_probes_are_served() {
    let mut configuration = Configuration::default();
    configuration.limits.requests_per_second = NonZeroU32::MIN;
    let application = application(shared(configuration));
    let status = async |host: u8, port: u16, path: &str| {
        let mut request = get(path);
        let peer = SocketAddr::from(([192, 0, 2, host], port));
        request.extensions_mut().insert(ConnectInfo(peer));
        application.clone().oneshot(request).await.unwrap().status()
    };
    let mut statuses = Vec::new();
    for port in 0..200 {
        statuses.push(status(1, port, "/api/v1/releases").await);
    }
    assert_eq!(statuses[..10], [StatusCode::UNAUTHORIZED; 10]);
    assert!(statuses.contains(&StatusCode::TOO_MANY_REQUESTS));
    assert_eq!(status(1, 0, "/healthz").await, StatusCode::OK);
    assert_eq!(
        status(2, 0, "/api/v1/releases").await,
        StatusCode::UNAUTHORIZED
    );
}

#[tokio::test]
async fn a_body_that_is_too_slow_or_too_large_is_a_problem_that_names_the_limit() {
    let mut configuration = Configuration::default();
    configuration.limits.request_seconds = 1;
    configuration.limits.body_mebibytes = 1;
    let somebody = json!({"status": {"userInfo": {"username": "somebody"}}});
    let router = axum::Router::new().fallback(async move || Json(somebody));
    let shared = configured_with(router, configuration).await;
    let never = futures::stream::pending::<std::io::Result<Vec<u8>>>();
    for (body, expected, limit) in [
        (Body::from_stream(never), 504, "requestSeconds"),
        (Body::from(vec![b'a'; 2 << 20]), 413, "bodyMebibytes"),
    ] {
        let request = Request::post("/api/v1/post-render/strict");
        let request = request.header(header::AUTHORIZATION, "Bearer a");
        let (status, headers, body) = answer(&shared, request.body(body).unwrap()).await;
        let told: Value = serde_json::from_slice(&body).unwrap();
        assert_eq!(status, expected, "{told}");
        assert_eq!(headers[header::CONTENT_TYPE], "application/problem+json");
        assert!(told["detail"].as_str().unwrap().contains(limit), "{told}");
    }
}

#[tokio::test]
async fn a_connection_beyond_the_limit_waits_for_a_place() {
    let mut configuration = Configuration::default();
    configuration.limits.connections = 1;
    let free = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = free.local_addr().unwrap();
    drop(free);
    let asking = async || {
        let mut stream = TcpStream::connect(address).await.unwrap();
        let head = b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n";
        stream.write_all(head).await.unwrap();
        stream
    };
    let callers = async {
        let mut first = asking().await;
        assert_eq!(first.read_u8().await.unwrap(), b'H');
        let mut second = asking().await;
        let early = tokio::time::timeout(Duration::from_millis(300), second.read_u8()).await;
        assert!(early.is_err(), "{early:?}");
        drop(first);
        assert_eq!(second.read_u8().await.unwrap(), b'H');
    };
    // The server is polled first, and so listens before anybody calls.
    tokio::select! {
        biased;
        ended = serve(address, None, shared(configuration), std::future::pending()) => panic!("{ended:?}"),
        () = callers => {}
    }
}

#[tokio::test]
async fn an_api_server_that_is_gone_is_a_problem_with_a_name() {
    let shared = shared(Configuration::default());
    let mut request = get("/api/v1/releases");
    request
        .headers_mut()
        .insert(header::AUTHORIZATION, "Bearer a".parse().unwrap());
    let (status, _, body) = answer(&shared, request).await;
    let told: Value = serde_json::from_slice(&body).unwrap();
    assert_eq!(status, StatusCode::BAD_GATEWAY, "{told}");
    assert!(
        told["detail"]
            .as_str()
            .unwrap()
            .contains("Kubernetes API request failed"),
        "{told}"
    );
}

#[tokio::test]
async fn everything_stands_behind_the_prefix_but_what_kubernetes_asks() {
    let configuration = Configuration {
        path_prefix: "/tools/console".to_owned(),
        ..Configuration::default()
    };
    let shared = shared(configuration);
    for (path, expected) in [
        ("/healthz", StatusCode::OK),
        ("/metrics", StatusCode::OK),
        ("/tools/console/api/v1/openapi.json", StatusCode::OK),
        ("/tools/console/api/v1/releases", StatusCode::UNAUTHORIZED),
        ("/api/v1/releases", StatusCode::NOT_FOUND),
    ] {
        let (status, _, body) = answer(&shared, get(path)).await;
        assert_eq!(
            status,
            expected,
            "{path}: {}",
            String::from_utf8_lossy(&body)
        );
    }
    // The page, or how it is built, is at both.
    let (with, _, _) = answer(&shared, get("/tools/console/")).await;
    let (without, _, _) = answer(&shared, get("/tools/console")).await;
    assert_eq!(with, without);
}

#[tokio::test]
async fn the_page_is_served_or_the_error_explains_how_to_get_it() {
    let shared = shared(Configuration::default());
    let (_, _, script) = answer(&shared, get("/page.js")).await;
    let (status, _, body) = answer(&shared, get("/")).await;
    let body = String::from_utf8(body).unwrap();
    let (expected, text) = if script.is_empty() {
        (
            StatusCode::NOT_FOUND,
            "install Node.js 20+ and rebuild, or use a release archive",
        )
    } else {
        (StatusCode::OK, r#"<script src="page.js""#)
    };
    assert_eq!(status, expected, "{body}");
    assert!(body.contains(text), "{body}");
}

#[test]
fn completions_cover_the_flags_and_reject_unknown_shells() {
    let run = |shell| {
        let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_midships-console"));
        command.args(["completions", shell]).output().unwrap()
    };
    for shell in ["bash", "zsh", "fish"] {
        let output = run(shell);
        assert!(output.status.success(), "{output:?}");
        let script = String::from_utf8(output.stdout).unwrap();
        assert!(script.contains("api-server-ca"), "{shell}: {script}");
    }
    let output = run("csh");
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8(output.stderr).unwrap().contains("bash"));
}

#[tokio::test]
async fn a_preview_reports_downtime_and_data_loss_in_both_languages() {
    let user = json!({"status": {"userInfo": {"username": "operator"}}});
    let shared = shared_with(axum::Router::new().fallback(async move || Json(user))).await;
    for (storage, expected) in [
        (json!({}), vec!["downtime", "irreversible"]),
        (
            json!({"mode": "EmptyDir"}),
            vec!["data-loss", "downtime", "irreversible"],
        ),
    ] {
        let values = |memory| {
            let server = json!({"resources": {"limits": {"memory": memory}}});
            json!({"persistence": {"storage": storage}, "server": server}).to_string()
        };
        let body = json!({"old": values("1Gi"), "new": values("2Gi")});
        let request = Request::post("/api/v1/charts/redis/changes")
            .header(header::AUTHORIZATION, "Bearer a")
            .header(header::CONTENT_TYPE, "application/json");
        let (status, _, body) =
            answer(&shared, request.body(body.to_string().into()).unwrap()).await;
        let preview: Value = serde_json::from_slice(&body).unwrap();
        assert_eq!(status, StatusCode::OK, "{preview}");
        let risks = preview["changes"]["risks"].as_array().unwrap();
        let kinds: Vec<_> = risks.iter().map(|risk| &risk["kind"]).collect();
        assert_eq!(kinds, expected, "{preview}");
        for risk in risks {
            assert_eq!(risk["paths"], json!(["server.resources.limits.memory"]));
            assert_ne!(risk["text"].as_str().unwrap(), "");
            assert!(!risk["textZh"].as_str().unwrap().is_ascii());
        }
    }
}

/// An API server with one release. Callers with the token `narrow` may not see its pods.
#[derive(Debug, Default)]
struct Fake {
    looks: AtomicUsize,
    revision: AtomicUsize,
}

impl Fake {
    fn answer(&self, request: &Received) -> (StatusCode, Json<Value>) {
        let path = request.uri().path();
        let is_narrow = request.headers()[header::AUTHORIZATION] == "Bearer narrow";
        if path.ends_with("/selfsubjectrulesreviews") {
            let resources = if is_narrow {
                json!(["configmaps"])
            } else {
                json!(["configmaps", "pods"])
            };
            let rules =
                json!([{"verbs": ["get", "list"], "apiGroups": [""], "resources": resources}]);
            let status =
                json!({"incomplete": false, "nonResourceRules": [], "resourceRules": rules});
            return (
                StatusCode::CREATED,
                Json(json!({"spec": {}, "status": status})),
            );
        }
        if path.ends_with("/pods") && is_narrow {
            let told = json!({"kind": "Status", "status": "Failure", "message": "pods is forbidden", "code": 403});
            return (StatusCode::FORBIDDEN, Json(told));
        }
        if !path.ends_with("/configmaps") {
            return (StatusCode::OK, Json(json!({"items": []})));
        }
        self.looks.fetch_add(1, Ordering::SeqCst);
        let desired = json!({
            "format": 1, "chart": "redis", "chartVersion": "0.1.0", "release": "carts", "namespace": "shop",
            "fullName": "carts-redis", "templates": {}, "values": {}
        });
        let revision = self.revision.load(Ordering::SeqCst).to_string();
        let data = json!({"desired.json": desired.to_string(), "revision": revision});
        let map =
            json!({"metadata": {"name": "carts-redis-after", "namespace": "shop"}, "data": data});
        (StatusCode::OK, Json(json!({"items": [map]})))
    }
}

/// The next event of a release that somebody watches.
async fn event(body: &mut Body) -> Value {
    loop {
        let frame = body.frame().await.unwrap().unwrap();
        let text = String::from_utf8(frame.into_data().unwrap().to_vec()).unwrap();
        if let Some((_, data)) = text.split_once("data: ") {
            assert!(text.contains("event: release"), "{text}");
            return serde_json::from_str(data.trim()).unwrap();
        }
    }
}

#[tokio::test]
async fn who_sees_the_same_of_a_release_shares_one_look() {
    const WATCHERS: usize = 40;
    let fake = Arc::new(Fake::default());
    let answering = Arc::clone(&fake);
    let router =
        axum::Router::new().fallback(async move |request: Received| answering.answer(&request));
    let shared = shared_with(router).await;
    let mut watchers = Vec::new();
    for number in 0..WATCHERS {
        let token = if number == 0 { "narrow" } else { "wide" };
        let mut request = get("/api/v1/namespaces/shop/releases/carts-redis/events");
        let header = format!("Bearer {token}").parse().unwrap();
        request.headers_mut().insert(header::AUTHORIZATION, header);
        let answer = application(shared.clone()).oneshot(request).await.unwrap();
        assert_eq!(answer.status(), StatusCode::OK);
        watchers.push(answer.into_body());
    }
    for body in &mut watchers {
        assert_eq!(event(body).await["revision"], 0);
    }
    fake.revision.store(1, Ordering::SeqCst);
    let changed = futures::future::join_all(watchers.iter_mut().map(event)).await;
    for (number, told) in changed.iter().enumerate() {
        assert_eq!(told["revision"], 1);
        // What one may see is not shown to who may not.
        assert_eq!(told["pods"].is_null(), number == 0, "{told}");
    }
    let looks = fake.looks.load(Ordering::SeqCst);
    assert!(
        looks < WATCHERS / 2,
        "{looks} looks for two kinds of callers"
    );
}

#[tokio::test]
async fn rotated_logs_are_read_from_the_node_of_the_pod() {
    const FILE: &str = "0.log.20261223-130251.gz";
    let router = axum::Router::new().fallback(async |request: Received| {
        let path = request.uri().path().trim_start_matches("/api/v1/");
        let directory = "nodes/one/proxy/logs/pods/shop_carts-0_u1/redis/";
        if path == "namespaces/shop/pods/carts-0" {
            let pod =
                json!({"metadata": {"uid": "u1"}, "spec": {"nodeName": "one", "containers": []}});
            (StatusCode::OK, pod.to_string())
        } else if path == directory {
            let links = format!("<a href=\"0.log\">0.log</a>\n<a href=\"{FILE}\">{FILE}</a>");
            (StatusCode::OK, links)
        } else if path == format!("{directory}{FILE}") {
            (StatusCode::OK, "compressed".to_owned())
        } else {
            (StatusCode::NOT_FOUND, String::new())
        }
    });
    let shared = shared_with(router).await;
    let ask = async |path: &str| {
        let path = format!("/api/v1/namespaces/shop/pods/carts-0/rotated-logs/{path}");
        let mut request = get(&path);
        let header = "Bearer a".parse().unwrap();
        request.headers_mut().insert(header::AUTHORIZATION, header);
        answer(&shared, request).await
    };
    let (_, _, listed) = ask("redis").await;
    let listed: Value = serde_json::from_slice(&listed).unwrap();
    assert_eq!(listed, json!({"files": [FILE]}));
    let (_, _, other) = ask("exporter").await;
    assert_eq!(other, br#"{"files":[]}"#);
    let (status, headers, body) = ask(&format!("redis/{FILE}")).await;
    assert_eq!(
        (status, body.as_slice()),
        (StatusCode::OK, &b"compressed"[..])
    );
    assert_eq!(headers[header::CONTENT_ENCODING], "gzip");
    let (status, _, _) = ask("redis/0.log.20261223-130252").await;
    assert_eq!(status, StatusCode::NOT_FOUND);
    let (status, _, _) = ask("redis/0.log").await;
    assert_eq!(status, StatusCode::BAD_REQUEST);
}

/// The description that the checkout has is the one of this program.
#[test]
fn the_description_in_the_checkout_is_current() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/console-api.json");
    let current = description().unwrap();
    if std::env::var_os("MIDSHIPS_UPDATE").is_some() {
        std::fs::write(path, &current).unwrap();
    }
    let kept = std::fs::read(path).unwrap_or_default();
    assert!(
        kept == current,
        "docs/console-api.json is not current: run this test with MIDSHIPS_UPDATE=1"
    );
}
