//! The commands that turn a Redis Cluster into a standby and back.

use redis::Pipeline;

use crate::connection::{CallError, Connection, add};
use crate::information::Information;
use crate::role::{self, ANNOUNCED_IP};
use crate::slots::Slots;

/// A step of a site role change, for one server.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum RoleChangeCommand {
    /// Write an RDB file in the background.
    Save,
    /// Restart with its data as a standby.
    Demote,
    /// Restart from its RDB file as a cluster master.
    Promote,
    /// Restart without its data as a new cluster node, because only an empty node can become a
    /// replica.
    Join,
    /// Unassign these slots (`CLUSTER DELSLOTS`).
    DropSlots(Slots),
    /// Cancel a pending restart order, and announce this address to its master again.
    Withdraw(String),
}

/// The former name of [`RoleChangeCommand`].
pub use self::RoleChangeCommand as Order;

/// The prefix of an [`ANNOUNCED_IP`] value that the start script interprets as an order.
const ORDER: &str = "midships-order-";

/// Whether a server's [`Request::RoleStatus`](crate::Request::RoleStatus) shows an order that its next restart would carry out.
#[must_use]
pub fn has_order(status: &Information) -> bool {
    status
        .text(ANNOUNCED_IP)
        .is_some_and(|it| it.starts_with(ORDER))
}

fn store_address(commands: &mut Pipeline, address: &str) {
    add(commands, &["CONFIG", "SET", ANNOUNCED_IP, address]);
    add(commands, &["CONFIG", "REWRITE"]);
}

/// Carries out an order, unless the server has restarted since it reported `run_id`. That makes a repeated order harmless.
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
    // The start script of the next container reads the order from the configuration file, so that must be writable.
    server.ask(&["CONFIG", "REWRITE"]).await?;
    // Send the order, the shutdown and the order's withdrawal in one pipeline. If the shutdown
    // fails, the server then withdraws the order even if this process has died.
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
