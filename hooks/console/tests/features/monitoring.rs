use std::collections::BTreeMap;

use axum::extract::Query;
use axum::http::HeaderMap;
use axum::routing::get;
use axum::{Json, Router};
use midships_console::configuration::Configuration;
use midships_console::server::SharedState;
use serde_json::{Value, json};

use super::{call, console, spawn};

async fn with_prometheus(routes: Router) -> SharedState {
    let mut configuration = Configuration::default();
    configuration.prometheus.url = format!("http://{}/prefix/", spawn(routes).await);
    console(Router::new(), configuration).await
}

#[tokio::test]
async fn only_firing_alerts_of_a_readable_release_are_listed() {
    let alerts = [
        ("A", "warning", "shop", "carts-redis", "firing"),
        ("B", "critical", "shop", "carts-redis", "firing"),
        ("Pending", "critical", "shop", "carts-redis", "pending"),
        ("OtherRelease", "critical", "shop", "orders", "firing"),
        ("OtherNamespace", "critical", "bank", "carts-redis", "firing"),
    ].map(|(name, severity, namespace, release, state)| json!({
        "labels": {"alertname": name, "severity": severity, "namespace": namespace, "midships_cluster": release},
        "annotations": {"runbook_url": "javascript:0"}, "state": state
    }));
    let response = Json(json!({"data": {"alerts": alerts}}));
    let shared = with_prometheus(Router::new().route("/prefix/api/v1/alerts", get(response))).await;
    let (_, listed) = call(&shared, "reader", "alerts", None).await;
    let names: Vec<_> = listed
        .as_array()
        .unwrap()
        .iter()
        .map(|alert| &alert["name"])
        .collect();
    assert_eq!(names, ["B", "A"]);
    assert_eq!(listed[0]["runbookUrl"], Value::Null);
    for path in ["alerts", "metrics"] {
        assert_eq!(call(&shared, "stranger", path, None).await.0, 403);
    }
    let (status, problem) = call(&shared, "reader", "metrics", None).await;
    assert_eq!(status, 502);
    assert!(problem.to_string().contains("console.prometheus"));
}

#[tokio::test]
async fn queries_are_fixed_and_prometheus_never_sees_the_token() {
    async fn range(
        headers: HeaderMap,
        Query(query): Query<BTreeMap<String, String>>,
    ) -> Json<Value> {
        assert!(!headers.contains_key("authorization"));
        assert!(query["query"].contains(r#"namespace="shop""#), "{query:?}");
        Json(json!({"data": {"result": [{"values": [[30, "1.5"], [60, "NaN"], [90, "+Inf"]]}]}}))
    }
    let shared =
        with_prometheus(Router::new().route("/prefix/api/v1/query_range", get(range))).await;
    let (_, history) = call(&shared, "reader", "metrics?query=up", None).await;
    assert_eq!(
        history["metrics"][0]["samples"],
        json!([[30.0, 1.5]]),
        "{history}"
    );
    assert_eq!(history["end"], history["start"].as_i64().unwrap() + 3600);
}
