//! The gate: an ACL configuration that keeps clients out of a new release until its restore has finished.
//!
//! The pod program starts a server with no key permissions for clients, and with one extra ACL user. A restore writes as that
//! user. Once the user is deleted, the pod program grants clients their permissions.

use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_engine::task::TaskHandle;
use ring::digest::{SHA256, digest};

use crate::connection::{Connection, random_word};
use crate::{ServerEndpoints, threads};

const USER: &str = "midships-restore";
const PROBE_PATIENCE: Duration = Duration::from_mins(2);

pub(crate) fn is_closed(connection: &mut Connection) -> Result<bool> {
    Ok(connection
        .try_call(&["ACL", "GETUSER", USER])?
        .is_ok_and(|reply| reply.len() > 1))
}

/// If the server's ACL still keeps clients out until a restore finishes, authenticates the
/// connection as the restore user, with a one-time password.
pub(crate) fn pass(connection: &mut Connection) -> Result<()> {
    if is_closed(connection)? {
        let password = random_word().map_err(|error| connection.problem(error))?;
        let hash = hex::encode(digest(&SHA256, password.as_bytes()).as_ref());
        connection.call(&["ACL", "SETUSER", USER, &format!("#{hash}")])?;
        connection.call(&["AUTH", USER, &password])?;
        connection.call(&["ACL", "SETUSER", USER, &format!("!{hash}")])?;
    }
    Ok(())
}

/// Lifts the ACL restriction that keeps clients out during a restore, on every running server, and
/// waits until clients have access.
///
/// # Errors
/// When a server keeps rejecting them.
pub fn open(control: &TaskHandle, servers: &ServerEndpoints) -> Result<()> {
    let mut waiting = Vec::new();
    for address in &servers.addresses {
        // A server that is down or loading is skipped. It later reads from its ConfigMap whether
        // clients may have access.
        if let Ok(mut connection) = Connection::open(&servers.client, address)
            && is_closed(&mut connection) == Ok(true)
        {
            control.begin("admitting clients", 0);
            connection.call(&["ACL", "DELUSER", USER])?;
            waiting.push(address);
        }
    }
    let deadline = Instant::now() + PROBE_PATIENCE;
    for address in waiting {
        let mut connection = Connection::open(&servers.client, address)?;
        let mut has_access = || {
            Ok(!connection
                .try_call(&["EXISTS", USER])?
                .is_err_and(|error| error.starts_with("NOPERM")))
        };
        if !threads::poll(control, deadline, &mut has_access)? {
            return Err(connection.problem("the pod has not admitted clients"));
        }
    }
    Ok(())
}
