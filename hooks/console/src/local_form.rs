//! Serves the install forms on loopback, without a cluster or sign-in.

use std::net::Ipv4Addr;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::routing::{get, post};
use axum::{Json, Router, middleware};
use tokio::net::TcpListener;

use crate::catalogue::Catalogue;
use crate::charts::{FormFilePath, list_settings};
use crate::problem::{ProblemDetails, Result};
use crate::request::{JsonBody, PathParameters};
use crate::{form_input, listener, page, review, server};

const MAX_CONNECTIONS: usize = 64;

type CatalogueState = State<Arc<Catalogue>>;

/// Serves the forms until the process ends. Calls `ready` with the URL of the form of `chart`, or of the chart list. Port 0 selects
/// a free port.
///
/// # Errors
/// If the chart is unknown, the port is unavailable, or the binary was built without its web page.
pub async fn serve(
    catalogue: Catalogue,
    chart: Option<&str>,
    port: u16,
    ready: impl FnOnce(&str),
) -> Result<(), String> {
    if let Some(chart) = chart.filter(|chart| catalogue.find(chart).is_err()) {
        let names: Vec<&str> = catalogue
            .charts
            .iter()
            .map(|one| one.name.as_str())
            .collect();
        return Err(format!(
            "unknown chart `{chart}`; available charts: {}",
            names.join(", ")
        ));
    }
    // Report a missing page here rather than in the browser.
    page::render("", page::FORMS_ONLY).map_err(|problem| problem.detail)?;
    let unavailable = |error| format!("--port {port}: {error}; omit --port to use a free port");
    let socket = TcpListener::bind((Ipv4Addr::LOCALHOST, port))
        .await
        .map_err(unavailable)?;
    let address = socket.local_addr().map_err(unavailable)?;
    catalogue.list().await.map_err(|problem| problem.detail)?;
    ready(&format!(
        "http://{address}/#/_new/{}",
        chart.unwrap_or_default()
    ));
    listener::accept(
        socket,
        None,
        application(catalogue),
        MAX_CONNECTIONS,
        std::future::pending(),
    )
    .await;
    Ok(())
}

fn application(catalogue: Catalogue) -> Router {
    let list = async |State(charts): CatalogueState| charts.list().await.map(Json);
    let file =
        async |State(charts): CatalogueState,
               PathParameters(FormFilePath { file }): PathParameters<FormFilePath>| {
            charts.file(&file).await
        };
    let check = async |State(charts): CatalogueState, PathParameters(which), JsonBody(request)| {
        review::run(&charts, which, request).await
    };
    let load = async |State(charts): CatalogueState, PathParameters(which), JsonBody(file)| {
        form_input::read_file(&charts, which, file).await
    };
    let settings = async |State(charts): CatalogueState, PathParameters(which)| {
        list_settings(&charts, which).await
    };
    let router = Router::new()
        .route("/", get(async || page::render("", page::FORMS_ONLY)))
        .route("/page.js", get(page::script))
        .route("/api/v1/charts", get(list))
        .route("/api/v1/forms/{file}", get(file))
        .route("/api/v1/charts/{chart}/check", post(check))
        .route("/api/v1/charts/{chart}/load", post(load))
        .route("/api/v1/charts/{chart}/settings", get(settings))
        .route("/api/v1/yaml", post(form_input::read_field))
        .layer(middleware::map_request(async |request| {
            require_loopback_host(request)
        }));
    server::with_security_headers(router.with_state(Arc::new(catalogue)))
}

/// Without sign-in, only the Host header keeps a web site from reading offerings through DNS rebinding.
fn require_loopback_host(request: Request) -> Result<Request> {
    let host = request.headers().get(header::HOST);
    let name = host.and_then(|host| host.to_str().ok()?.split(':').next());
    if matches!(name, Some("127.0.0.1" | "localhost")) {
        Ok(request)
    } else {
        Err(ProblemDetails::new(
            StatusCode::FORBIDDEN,
            "open the form at 127.0.0.1 or localhost",
        ))
    }
}
