//! The commands that turn a Redis Cluster into a standby and back.

use redis::Pipeline;

use crate::connection::{CallError, Connection, add};
use crate::information::Information;
use crate::role::ANNOUNCED_IP;
use crate::slots::Slots;

/// What one server must do.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Order {
    /// Write an RDB file in the background.
    Save,
    /// Restart with its data as a standby.
    Demote,
    /// Restart from its RDB file as a cluster master.
    Promote,
    /// Restart without its data as a new cluster node.
    Join,
    /// Give up slots.
    DropSlots(Slots),
}

/// Carries out an order, unless the server has restarted since it reported `run_id`. That makes a repeated order harmless.
///
/// # Errors
/// When the server does not respond or rejects a command.
pub async fn give(server: &mut Connection, run_id: &str, order: &Order) -> Result<(), CallError> {
    if Information::of(&server.text(&["INFO", "server"]).await?).text("run_id") != Some(run_id) {
        return Ok(());
    }
    let (word, save) = match order {
        Order::Save => return server.ask(&["BGSAVE", "SCHEDULE"]).await.map(drop),
        Order::DropSlots(slots) => {
            let slots: Vec<String> = slots.iter().map(|slot| slot.to_string()).collect();
            let words: Vec<&str> = ["CLUSTER", "DELSLOTS"]
                .into_iter()
                .chain(slots.iter().map(String::as_str))
                .collect();
            return server.ask(&words).await.map(drop);
        }
        Order::Demote => ("demote", "SAVE"),
        Order::Promote => ("promote", "NOSAVE"),
        Order::Join => ("join", "NOSAVE"),
    };
    // The start script of the next container reads the order from the configuration file.
    let mut commands = Pipeline::new();
    add(
        &mut commands,
        &[
            "CONFIG",
            "SET",
            ANNOUNCED_IP,
            &format!("midships-order-{word}"),
        ],
    );
    add(&mut commands, &["CONFIG", "REWRITE"]);
    server.send_all(&commands).await?;
    match server.ask(&["SHUTDOWN", save, "NOW"]).await {
        // A server that shuts down does not reply.
        Err(error) if !error.may_have_taken_effect() => Err(error),
        _ => Ok(()),
    }
}
