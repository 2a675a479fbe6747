//! The Prometheus endpoint of the commands that run as Deployments.

use std::io;

use axum::Router;
use axum::http::header::CONTENT_TYPE;
use axum::routing::get;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};

use super::listening::any_address;

/// A gauge without labels in the text format.
pub(crate) fn gauge(name: &str, help: &str, value: i64) -> String {
    format!("# HELP {name} {help}\n# TYPE {name} gauge\n{name} {value}\n")
}

/// Serves the text that `scrape` returns at `/metrics`, until the process gets SIGTERM.
pub(crate) async fn serve(
    port: u16,
    scrape: impl Fn() -> String + Clone + Send + Sync + 'static,
) -> io::Result<()> {
    let scrape = async move || ([(CONTENT_TYPE, "text/plain; version=0.0.4")], scrape());
    let routes = Router::new().route("/metrics", get(scrape));
    let listener = TcpListener::bind(any_address(port).as_slice()).await?;
    let mut termination = signal(SignalKind::terminate())?;
    tokio::select! {
        served = axum::serve(listener, routes).into_future() => served,
        _ = termination.recv() => Ok(()),
    }
}
