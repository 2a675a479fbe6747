//! The optional features, against a mock Kubernetes API. The tokens are `editor`, `reader` and `stranger`.

mod backups;
mod fleet;
mod local_form;
mod monitoring;
mod stored_logs;
mod terminal;

use axum::body::Body;
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::middleware::{Next, from_fn};
use axum::response::IntoResponse;
use axum::routing::get;
use axum::{Json, Router};
use midships_console::configuration::Configuration;
use midships_console::server::SharedState;
use serde_json::{Value, json};

const RELEASE: &str = "/api/v1/namespaces/shop/releases/carts-redis";

/// A console whose API server has these routes and one release. Its `desired.json` claims another namespace.
async fn console(routes: Router, configuration: Configuration) -> SharedState {
    console_at("0.1.0", routes, configuration).await
}

/// The same, with the version of the release's chart.
async fn console_at(version: &str, routes: Router, configuration: Configuration) -> SharedState {
    let desired = json!({
        "format": 1, "chart": "redis", "chartVersion": version, "release": "carts", "namespace": "bank",
        "fullName": "carts-redis", "templates": {}, "values": {}
    });
    let maps = json!({"items": [{"metadata": {"name": "carts-redis-after"}, "data": {"desired.json": desired.to_string()}}]});
    let routes = routes
        .route("/api/v1/namespaces/shop/configmaps", get(Json(maps)))
        .layer(from_fn(|request: Request, next: Next| async {
            let token = &request.headers()[header::AUTHORIZATION];
            let is_read = request.method() == "GET" || request.uri().path().ends_with("reviews");
            if token == "Bearer editor" || (token == "Bearer reader" && is_read) {
                next.run(request).await
            } else {
                StatusCode::FORBIDDEN.into_response()
            }
        }));
    super::configured_with(routes, configuration).await
}

/// Sends a request below the release: a POST if it has a body.
async fn call(shared: &SharedState, token: &str, path: &str, body: Option<Value>) -> (u16, Value) {
    let request = Request::builder()
        .method(if body.is_some() { "POST" } else { "GET" })
        .uri(format!("{RELEASE}/{path}"))
        .header(header::AUTHORIZATION, format!("Bearer {token}"))
        .header(header::CONTENT_TYPE, "application/json")
        .body(body.map_or_else(Body::empty, |body| body.to_string().into()));
    let (status, _, body) = super::answer(shared, request.unwrap()).await;
    (status.as_u16(), serde_json::from_slice(&body).unwrap())
}

/// Serves on a loopback port.
async fn spawn(router: Router) -> std::net::SocketAddr {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async { axum::serve(listener, router).await });
    address
}
