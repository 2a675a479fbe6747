use std::net::SocketAddr;

use axum::extract::ws::{self, WebSocketUpgrade};
use axum::http::HeaderMap;
use axum::response::Response;
use axum::routing::{get, post};
use axum::{Json, Router};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use futures::{SinkExt, StreamExt};
use midships_console::configuration::Configuration;
use midships_console::server::{SharedState, application};
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio_tungstenite::tungstenite::{ClientRequestBuilder, Error, Message};
use tokio_tungstenite::{WebSocketStream, client_async};

use super::{RELEASE, call, console, spawn};

/// Prints each frame that it receives, including the channel byte, until the input is `exit`.
async fn exec(upgrade: WebSocketUpgrade) -> Response {
    upgrade
        .protocols(["v5.channel.k8s.io"])
        .on_upgrade(|mut socket| async move {
            while let Some(Ok(ws::Message::Binary(frame))) = socket.recv().await {
                let reply = match &frame[..] {
                    b"\0exit" => b"\x03{\"status\":\"Success\"}".to_vec(),
                    frame => [&[1], frame].concat(),
                };
                let _ = socket.send(reply.into()).await;
            }
        })
}

/// The reader has `get` on every resource, which is all that an older API server requires for exec.
async fn review(headers: HeaderMap, Json(mut review): Json<Value>) -> Json<Value> {
    let attributes = &review["spec"]["resourceAttributes"];
    assert_eq!(attributes["subresource"], "exec");
    let allowed = headers["authorization"] == "Bearer editor" || attributes["verb"] == "get";
    review["status"] = json!({"allowed": allowed});
    Json(review)
}

async fn with_terminal(settings: Value) -> SharedState {
    let pod = |release: &str| {
        get(Json(json!({
            "metadata": {"labels": {"midships/cluster": release}},
            "spec": {"containers": [{"name": "server"}]},
            "status": {"containerStatuses": [{"name": "server", "state": {"running": {}}}]}
        })))
    };
    let routes = Router::new()
        .route("/api/v1/namespaces/shop/pods/own", pod("carts-redis"))
        .route("/api/v1/namespaces/shop/pods/other", pod("other"))
        .route("/api/v1/namespaces/shop/pods/{pod}/exec", get(exec))
        .route(
            "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
            post(review),
        );
    let configuration: Configuration =
        serde_json::from_value(json!({"terminal": settings})).unwrap();
    console(routes, configuration).await
}

/// Connects as a browser does, or returns the HTTP status of the refusal.
async fn connect(
    address: SocketAddr,
    token: &str,
    pod: &str,
    origin: Option<&str>,
) -> Result<WebSocketStream<TcpStream>, u16> {
    let token = BASE64_URL_SAFE_NO_PAD.encode(token);
    let url = format!("ws://{address}{RELEASE}/pods/{pod}/terminal");
    let request = ClientRequestBuilder::new(url.parse().unwrap())
        .with_header("Origin", origin.unwrap_or(&format!("http://{address}")))
        .with_sub_protocol("terminal.midships.v1")
        .with_sub_protocol(format!("base64url.bearer.authorization.k8s.io.{token}"));
    match client_async(request, TcpStream::connect(address).await.unwrap()).await {
        Ok((socket, _)) => Ok(socket),
        Err(Error::Http(response)) => Err(response.status().as_u16()),
        Err(error) => panic!("{error}"),
    }
}

#[tokio::test]
async fn input_size_and_exit_are_relayed() {
    let address = spawn(application(with_terminal(json!({"enabled": true})).await)).await;
    let mut socket = connect(address, "editor", "own", None).await.unwrap();
    for (sent, expected) in [
        (Message::binary("ls"), Message::binary("\0ls")),
        (
            Message::text(r#"{"columns":90,"rows":30}"#),
            Message::binary("\x04{\"Width\":90,\"Height\":30}"),
        ),
        (
            Message::binary("exit"),
            Message::text(r#"{"reason":"exited"}"#),
        ),
    ] {
        socket.send(sent).await.unwrap();
        assert_eq!(socket.next().await.unwrap().unwrap(), expected);
    }
}

#[tokio::test]
async fn an_idle_session_is_closed() {
    let shared = with_terminal(json!({"enabled": true, "idleTimeoutSeconds": 1})).await;
    let mut socket = connect(spawn(application(shared)).await, "editor", "own", None)
        .await
        .unwrap();
    assert_eq!(
        socket.next().await.unwrap().unwrap(),
        Message::text(r#"{"reason":"idle"}"#)
    );
    assert!(socket.next().await.unwrap().unwrap().is_close());
}

#[tokio::test]
async fn read_only_tokens_other_pods_and_other_origins_are_refused() {
    let shared = with_terminal(json!({"enabled": true})).await;
    let address = spawn(application(shared.clone())).await;
    for (token, pod, origin) in [
        ("reader", "own", None),
        ("stranger", "own", None),
        ("editor", "other", None),
        ("editor", "own", Some("https://other.example")),
    ] {
        assert_eq!(
            connect(address, token, pod, origin).await.err(),
            Some(403),
            "{token} {pod}"
        );
    }
    let (status, problem) = call(&shared, "editor", "pods/own/terminal?container=typo", None).await;
    assert_eq!(status, 409, "{problem}");
}

#[tokio::test]
async fn the_terminal_is_off_by_default() {
    let address = spawn(application(with_terminal(json!({})).await)).await;
    assert_eq!(
        connect(address, "editor", "own", None).await.err(),
        Some(404)
    );
}
