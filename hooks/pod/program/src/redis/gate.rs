//! Keeps clients away from the keys until the restore at install has finished.
//!
//! The chart sets `await-restore`. The hook Jobs decide when the wait is over: they add `admit-clients` for servers that start later,
//! and delete the restore's ACL user on those that run.

use midships_client_redis::DECLARED;
use midships_pod_decisions::redis::files::{DIRECTORY, SINGLE, SNAPSHOT};
use redis::Value;

use super::image::Version;
use super::passwords::digest;
use super::session::Session;
use super::settings::{Keeps, RUNNING, Settings};
use super::users::Users;
use crate::outcome::Result;
use crate::{files, log};

const USER: &str = "midships-restore";
/// Exists while this volume has never served a client.
pub(super) const MARKER: &str = "midships-awaiting-restore";
const DEFAULT_USER: &str = "user default ";

fn awaits_restore() -> bool {
    files::exists("/config/server/await-restore") && !files::exists("/config/server/admit-clients")
}

/// The next container of this pod inherits the default user from the configuration.
fn admit(settings: &mut Settings) {
    settings.extend_lines(|line| {
        if line.starts_with(DEFAULT_USER) {
            " ~*"
        } else {
            ""
        }
    });
}

fn forget() -> Result {
    let mut running = Settings::running();
    if !running.0.is_empty() {
        admit(&mut running);
        files::write_private(RUNNING, &running.0)?;
    }
    files::remove(MARKER)
}

/// Edits the configuration of a server that is about to start.
pub(super) fn close(settings: &mut Settings, password: Option<&str>, version: &Version) -> Result {
    let has_data = settings.keeps() != Keeps::Nothing
        && [SNAPSHOT, SINGLE, DIRECTORY].into_iter().any(files::exists);
    if files::exists(MARKER) && !awaits_restore() {
        admit(settings);
        return forget();
    } else if !awaits_restore() || (has_data && !files::exists(MARKER)) {
        return Ok(());
    }
    files::mark(MARKER)?;
    if settings.value("user default").is_none() {
        let login = password.map_or("nopass".to_owned(), |password| {
            format!("#{}", digest(password.as_bytes()))
        });
        settings.add(&format!(
            "{DEFAULT_USER}on {login}{} +@all",
            version.all_channels()
        ));
    }
    settings.extend_lines(|line| match line.starts_with("user ") {
        true if line.starts_with(DEFAULT_USER) => " resetkeys",
        true => " off",
        false => "",
    });
    settings.add(&format!("user {USER} on {DECLARED} ~* +@all"));
    log::say("clients are rejected until the restore has finished, or restore.enabled is false");
    Ok(())
}

/// Admits clients once the wait is over.
pub(super) async fn follow(server: &Session) -> Result {
    if !files::exists(MARKER)
        || (awaits_restore() && server.ask(&["ACL", "GETUSER", USER]).await? != Value::Nil)
    {
        return Ok(());
    }
    server.tell(&["ACL", "DELUSER", USER]).await?;
    for name in Users::current().enabled() {
        server.tell(&["ACL", "SETUSER", name, "on"]).await?;
    }
    server
        .tell(&["ACL", "SETUSER", "default", "allkeys"])
        .await?;
    forget()
}
