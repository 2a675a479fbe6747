//! Opens the server's own client, logged in as the default user. Commands go to the master that serves them or, with `--local`, to this
//! pod's server.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::process::Command;

use super::session::{AUTHORITIES, Replication, Session};
use super::settings::Settings;
use super::{image, passwords, standby};
use crate::environment::Role;
use crate::outcome::Result;
use crate::{files, log, status};

pub(crate) async fn open(role: Role, arguments: &[OsString]) -> Result {
    let rest = arguments.strip_prefix(&["--local".into()]);
    let (settings, mut client) = (Settings::declared(), Command::new(image::program("cli")?));
    // If the server does not respond, the client says so.
    let server = Session::local().await.ok();
    if let Some(password) = server
        .as_ref()
        .map_or_else(passwords::used, |server| server.password.clone())
    {
        client.env("REDISCLI_AUTH", password);
    }
    let target = match (role, server) {
        (Role::Sentinel, _) => Some(("127.0.0.1".to_owned(), Settings::sentinel_port())),
        _ if rest.is_some() => None,
        (Role::Cluster, _) => {
            client.arg("-c");
            Some(("127.0.0.1".to_owned(), settings.port()))
        }
        // The master of a standby belongs to another release, which must not get these commands.
        (_, Some(server)) if standby::primary(&Settings::running()).is_none() => {
            let info = server
                .info(&["INFO", "replication"])
                .await
                .unwrap_or_default();
            info.text("master_host").filter(|_| info.is_linked()).map(|master| {
                log::say(&format!("This pod is a replica. Connecting to the master {master}; use --local to stay here."));
                (master.to_owned(), settings.port())
            })
        }
        _ => None,
    };
    match &target {
        Some((host, port)) => client.args(["-h", host, "-p", &port.to_string()]),
        None => client.arg("-s").arg(files::path(status::SOCKET)),
    };
    if target.is_some() && settings.has_tls() {
        client
            .args(["--tls", "--cacert"])
            .arg(files::path(AUTHORITIES));
    }
    Err(client.args(rest.unwrap_or(arguments)).exec().into())
}
