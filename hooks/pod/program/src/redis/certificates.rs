//! Notices a renewed TLS certificate. Open connections keep the one that they began with, and no server restarts.

use std::path::PathBuf;

use super::session::Session;
use super::settings::Settings;
use crate::outcome::Result;
use crate::{files, log};

/// The target of [`current`] when the server last read its certificate.
const LOADED: &str = "/run/redis/certificate";

/// The link that the kubelet replaces once all files of the Secret are there.
pub(super) fn current() -> Option<PathBuf> {
    std::fs::read_link(files::path("/config/tls/..data")).ok()
}

pub(super) fn at_start() -> Option<PathBuf> {
    Some(files::read(LOADED))
        .filter(|link| !link.is_empty())
        .map(PathBuf::from)
}

pub(super) fn record(link: Option<PathBuf>) -> Result {
    files::update(LOADED, &link.unwrap_or_default().to_string_lossy())
}

/// Has a server read its certificate again if it was renewed. Setting the name of a file does that.
pub(super) async fn reload(server: &Session) -> Result {
    let link = current();
    if link.is_none() || link == at_start() {
        return Ok(());
    }
    let running = Settings::running();
    for name in ["tls-cert-file", "tls-ca-cert-file"] {
        let Some(file) = running.value(name) else {
            return Ok(());
        };
        server.set(name, file).await.map_err(|error| {
            format!("cannot load the new TLS certificate; still using the previous one: {error}")
        })?;
    }
    log::say("reloaded the TLS certificate");
    record(link)
}
