//! Several clusters: where each token goes, and which addresses are contacted.

use std::sync::{Arc, Mutex};

use midships_console::fleet::FleetConfiguration;

use super::*;

/// The paths and `Authorization` headers that an API server has received.
type Log = Arc<Mutex<Vec<(String, String)>>>;

/// An API server that answers with the first of `lists` whose key ends the path, and otherwise with an empty list.
async fn api_server(lists: Value) -> (String, Log) {
    let log = Log::default();
    let own = log.clone();
    let router = Router::new().fallback(async move |request: Request| {
        let (path, token) = (
            request.uri().path().to_owned(),
            request.headers()[header::AUTHORIZATION].to_str().unwrap(),
        );
        own.lock().unwrap().push((path.clone(), token.to_owned()));
        if path.ends_with("portforward") {
            return StatusCode::FORBIDDEN.into_response();
        }
        let items = lists.get(path.rsplit('/').next().unwrap());
        Json(json!({"items": items, "columnDefinitions": []})).into_response()
    });
    (format!("http://{}", spawn(router).await), log)
}

fn fleet(own: &str, clusters: &Value) -> Result<SharedState, String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(
        &file,
        json!({"name": "control", "clusters": clusters}).to_string(),
    )
    .unwrap();
    let configuration = Configuration {
        token_header: "x-forwarded-access-token".to_owned(),
        ..Configuration::default()
    };
    crate::shared_at(own, configuration).with_fleet(&FleetConfiguration::read(file.path())?)
}

async fn ask(shared: &SharedState, path: &str, headers: &[(&str, &str)]) -> (u16, Value) {
    let request = headers
        .iter()
        .fold(Request::get(path), |request, (name, value)| {
            request.header(*name, *value)
        });
    let (status, _, body) = crate::answer(shared, request.body(Body::empty()).unwrap()).await;
    (status.as_u16(), serde_json::from_slice(&body).unwrap())
}

fn tokens(log: &Log) -> Vec<String> {
    let mut tokens: Vec<_> = log
        .lock()
        .unwrap()
        .drain(..)
        .map(|(_, token)| token)
        .collect();
    tokens.dedup();
    tokens
}

#[tokio::test]
async fn a_token_reaches_only_the_cluster_that_it_was_given_for() {
    let [(control, at_control), (east, at_east), (west, at_west)] = [
        api_server(json!({})).await,
        api_server(json!({})).await,
        api_server(json!({})).await,
    ];
    let clusters = json!([{"name": "east", "apiServer": east}, {"name": "west", "apiServer": west, "shareSignIn": true}]);
    let shared = fleet(&control, &clusters).unwrap();
    let (own, forwarded, of_east) = (
        ("authorization", "Bearer own"),
        ("x-forwarded-access-token", "own"),
        ("cluster-token", "east e"),
    );
    for (path, headers, status, expected) in [
        ("", &[own, of_east][..], 200, [Some("own"), None, None]),
        (
            "/clusters/control",
            &[forwarded],
            200,
            [Some("own"), None, None],
        ),
        (
            "/clusters/east",
            &[own, of_east],
            200,
            [None, Some("e"), None],
        ),
        (
            "/clusters/east",
            &[forwarded, of_east],
            200,
            [None, Some("e"), None],
        ),
        ("/clusters/east", &[own], 401, [None; 3]),
        ("/clusters/east", &[forwarded], 401, [None; 3]),
        (
            "/clusters/east",
            &[("cluster-token", "west w")],
            401,
            [None; 3],
        ),
        ("/clusters/east", &[("cluster-token", "e")], 401, [None; 3]),
        ("/clusters/west", &[of_east], 401, [None; 3]),
        (
            "/clusters/west",
            &[forwarded],
            200,
            [None, None, Some("own")],
        ),
        ("/clusters/127.0.0.1:1", &[own], 404, [None; 3]),
    ] {
        let found = ask(&shared, &format!("{path}/api/v1/releases"), headers)
            .await
            .0;
        let expected =
            expected.map(|token| Vec::from_iter(token.map(|token| format!("Bearer {token}"))));
        assert_eq!(
            (found, [&at_control, &at_east, &at_west].map(tokens)),
            (status, expected),
            "{path} {headers:?}"
        );
    }
}

#[tokio::test]
async fn the_members_of_one_karmada_control_plane_share_a_sign_in() {
    let (karmada, log) = api_server(json!({})).await;
    let member = |address: &str, name: &str| json!({"name": name, "apiServer": format!("{address}/apis/cluster.karmada.io/v1alpha1/clusters/{name}/proxy/")});
    let beside =
        json!({"name": "beside", "site": "s", "apiServer": format!("{karmada}/k8s/clusters/c-1")});
    let clusters = json!([
        member(&karmada, "east"),
        member(&karmada, "west"),
        member("https://other.example", "south"),
        beside
    ]);
    let shared = fleet("https://127.0.0.1:1", &clusters).unwrap();
    let listed = ask(&shared, "/clusters.json", &[]).await.1;
    let sign_ins: Vec<_> = listed
        .as_array()
        .unwrap()
        .iter()
        .map(|entry| &entry["signIn"])
        .collect();
    assert_eq!(sign_ins, ["control", "east", "east", "south", "beside"]);
    assert_eq!(
        listed[4],
        json!({"name": "beside", "site": "s", "signIn": "beside"})
    );
    assert_eq!(
        ask(
            &shared,
            "/clusters/west/api/v1/releases",
            &[("cluster-token", "east k")]
        )
        .await
        .0,
        200
    );
    let expected = (
        "/apis/cluster.karmada.io/v1alpha1/clusters/west/proxy/api/v1/configmaps".to_owned(),
        "Bearer k".to_owned(),
    );
    assert!(log.lock().unwrap().contains(&expected), "{log:?}");
}

fn release(values: &Value) -> Value {
    let labels = json!({"midships/cluster": "carts-redis", "app.kubernetes.io/name": "redis", "app.kubernetes.io/instance": "carts"});
    let desired = json!({
        "format": 1, "chart": "redis", "chartVersion": "0.3.0", "release": "carts", "namespace": "shop", "fullName": "carts-redis",
        "templates": {}, "values": values
    });
    json!({"metadata": {"name": "carts-redis-after", "namespace": "shop", "labels": labels}, "data": {"desired.json": desired.to_string()}})
}

#[tokio::test]
async fn the_ip_of_a_remote_pod_is_not_contacted_when_port_forwarding_is_forbidden() {
    // Another cluster's pod range overlaps with the console's, so something local listens at the pod's IP.
    let local = std::net::TcpListener::bind("127.73.0.1:6379").unwrap();
    local.set_nonblocking(true).unwrap();
    let pod = json!({"metadata": {"name": "s-0", "namespace": "shop", "labels": {"midships/component": "server"}}, "status": {"podIP": "127.73.0.1"}});
    let (east, _) = api_server(json!({"configmaps": [release(&json!({}))], "pods": [pod]})).await;
    let shared = fleet(
        "https://127.0.0.1:1",
        &json!([{"name": "east", "apiServer": east}]),
    )
    .unwrap();
    let (status, problem) = ask(
        &shared,
        &format!("/clusters/east{RELEASE}/keys"),
        &[("cluster-token", "east e")],
    )
    .await;
    assert_eq!(status, 403);
    assert!(
        problem["detail"]
            .as_str()
            .unwrap()
            .contains("pods/portforward"),
        "{problem}"
    );
    assert!(local.accept().is_err());
}

#[tokio::test]
async fn the_inventory_has_the_version_the_last_backup_and_the_certificate_state() {
    let release = release(
        &json!({"version": "Redis 8.8", "backup": {"enabled": true}, "tls": {"secretName": "unreadable"}}),
    );
    let metadata = |name| json!({"name": name, "namespace": "shop", "labels": {"midships/cluster": "carts-redis"}});
    let schedule = json!({"metadata": metadata("carts-redis-backup"), "status": {"lastSuccessfulTime": "2030-01-01T02:00:00Z"}});
    let status = json!({"completionTime": "2030-01-01T09:00:00Z", "conditions": [{"type": "Complete", "status": "True"}]});
    let jobs = json!([{"metadata": metadata("carts-redis-backup-now"), "status": status}]);
    let (own, _) =
        api_server(json!({"configmaps": [release], "cronjobs": [schedule], "jobs": jobs})).await;
    let (_, inventory) = ask(
        &fleet(&own, &json!([])).unwrap(),
        "/api/v1/inventory",
        &[("authorization", "Bearer a")],
    )
    .await;
    let expected = json!({
        "namespace": "shop", "fullName": "carts-redis", "version": "Redis 8.8", "hasBackups": true, "lastBackup": "2030-01-01T09:00:00Z",
        "hasTls": true, "certificateExpiry": null
    });
    assert_eq!(inventory, json!({"releases": [expected], "unknown": []}));
}

#[tokio::test]
async fn an_unusable_entry_stops_the_start_and_is_named() {
    use base64::prelude::{BASE64_STANDARD, Engine};

    let pem = rcgen::generate_simple_self_signed(["localhost".to_owned()])
        .unwrap()
        .cert
        .pem();
    let start = |name: &str, address: &str, ca: &str| {
        fleet(
            "https://127.0.0.1:1",
            &json!([{"name": name, "apiServer": address, "caCertificate": ca}]),
        )
        .err()
    };
    for ca in ["", &pem, &BASE64_STANDARD.encode(&pem)] {
        assert_eq!(start("admin@prod:1", "https://api.example", ca), None);
    }
    for (name, address, ca, expected) in [
        (
            "control",
            "https://api.example",
            "",
            "`control` is repeated",
        ),
        (
            "a/b",
            "https://api.example",
            "",
            "`a/b` is repeated or invalid",
        ),
        ("east", "http://api.example", "", "cluster east: apiServer"),
        (
            "east",
            "https://api.example",
            &pem[..100],
            "cluster east: caCertificate",
        ),
    ] {
        assert!(
            start(name, address, ca).is_some_and(|why| why.contains(expected)),
            "{expected}"
        );
    }
}
