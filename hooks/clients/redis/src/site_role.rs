//! The commands that turn a Redis Cluster into a standby, which replicates from a cluster at
//! another site, and back into a primary.

use redis::Pipeline;

use crate::connection::{CallError, Connection, add};
use crate::information::InfoFields;
use crate::role::{self, ANNOUNCED_IP};
use crate::slots::Slots;

/// A command for one server while its Redis Cluster switches between the primary and the standby
/// role.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum RoleChangeCommand {
    /// Write an RDB file in the background.
    Save,
    /// Restart the server with its data, as a standby that replicates from the primary cluster at
    /// the other site.
    Demote,
    /// Restart from its RDB file as a cluster master.
    Promote,
    /// Restart without its data as a new cluster node, because only an empty node can become a
    /// replica.
    Join,
    /// Unassign these slots (`CLUSTER DELSLOTS`).
    DropSlots(Slots),
    /// Cancel a role change that the server's next restart would carry out, and set
    /// `replica-announce-ip` back to this address.
    Withdraw(String),
}

/// The prefix of an [`ANNOUNCED_IP`] value that is not an address, but tells the pod
/// program which role to start the server in.
const ORDER: &str = "midships-order-";

/// Whether a server's [`Request::RoleStatus`](crate::Request::RoleStatus) shows a pending role
/// change, which its next restart would carry out.
#[must_use]
pub fn has_order(status: &InfoFields) -> bool {
    status
        .text(ANNOUNCED_IP)
        .is_some_and(|it| it.starts_with(ORDER))
}

fn store_address(commands: &mut Pipeline, address: &str) {
    add(commands, &["CONFIG", "SET", ANNOUNCED_IP, address]);
    add(commands, &["CONFIG", "REWRITE"]);
}

/// Runs a role change command on a server, unless the server has restarted since it reported
/// `run_id`. That check makes it harmless to repeat the command.
///
/// # Errors
/// When the server does not respond or rejects a command.
pub async fn give(
    server: &mut Connection,
    run_id: &str,
    order: &RoleChangeCommand,
) -> Result<(), CallError> {
    let status = role::status(server).await?;
    if status.text("run_id") != Some(run_id) {
        return Ok(());
    }
    let mut commands = Pipeline::new();
    let (word, save) = match order {
        RoleChangeCommand::Save => return server.ask(&["BGSAVE", "SCHEDULE"]).await.map(drop),
        RoleChangeCommand::DropSlots(slots) => {
            let slots: Vec<String> = slots.iter().map(|slot| slot.to_string()).collect();
            let words: Vec<&str> = ["CLUSTER", "DELSLOTS"]
                .into_iter()
                .chain(slots.iter().map(String::as_str))
                .collect();
            return server.ask(&words).await.map(drop);
        }
        RoleChangeCommand::Withdraw(address) => {
            store_address(&mut commands, address);
            return server.send_all(&commands).await.map(drop);
        }
        RoleChangeCommand::Demote => ("demote", "SAVE"),
        RoleChangeCommand::Promote => ("promote", "NOSAVE"),
        RoleChangeCommand::Join => ("join", "NOSAVE"),
    };
    // Check that the configuration file is writable, because the pod program reads the requested
    // role from it after the restart.
    server.ask(&["CONFIG", "REWRITE"]).await?;
    // In one pipeline: store the requested role, shut down, and remove the request again. The
    // removal runs only if the shutdown fails, and then runs even if this process has died.
    store_address(&mut commands, &format!("{ORDER}{word}"));
    add(&mut commands, &["SHUTDOWN", save, "NOW"]);
    let announced = status.text(ANNOUNCED_IP).filter(|_| !has_order(&status));
    store_address(&mut commands, announced.unwrap_or_default());
    match server.send_all(&commands).await {
        // A server that shuts down does not reply.
        Err(error) if !error.may_have_taken_effect() => Err(error),
        _ => Ok(()),
    }
}
