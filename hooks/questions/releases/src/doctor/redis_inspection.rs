//! Reads the state of one Redis server, and finds out whether it would accept a write.

use std::collections::BTreeMap;
use std::time::Duration;

use midships_client_redis::connection::{Answer, add};
use midships_client_redis::{
    CallError, ClusterNodes, Connection, ErrorReply, InfoFields, SLOTS, slot_of,
};
use midships_questions_redis::{Query, QueryTransport};
use redis::{Pipeline, Value};
use tokio::time::timeout;

use crate::families::redis::RedisPodClient;

/// How long a test write may block before writes count as paused. A switchover pauses writes for
/// less than this.
const PATIENCE: Duration = Duration::from_secs(1);

/// The state that one Redis server reported, and the result of a test write.
#[derive(Debug, Default)]
pub(super) struct ServerInspection {
    pub information: InfoFields,
    /// The requested configuration parameters that the server supports.
    pub settings: BTreeMap<String, String>,
    /// The rules of each ACL user; `None` before version 6.
    pub users: Option<BTreeMap<String, String>>,
    pub write: WriteOutcome,
}

/// The result of a test write.
#[derive(Debug, Default)]
pub(super) enum WriteOutcome {
    /// The write is accepted, or the server is not meant to accept writes.
    #[default]
    Fine,
    Refused(ErrorReply),
    /// The write blocks, although the server responds to other commands.
    Paused,
}

pub(super) async fn query(
    pods: &RedisPodClient,
    address: &str,
    settings: &[String],
) -> Result<ServerInspection, CallError> {
    let mut commands = Pipeline::new();
    for words in [&["INFO"][..], &["CLUSTER", "NODES"], &["ACL", "LIST"]] {
        add(&mut commands, words);
    }
    for name in settings {
        add(&mut commands, &["CONFIG", "GET", name]);
    }
    let inspect = async |connection: &Connection| {
        let mut answers = connection.send(&commands).await?.into_iter();
        let mut next = || answers.next().unwrap_or(Ok(Value::Nil));
        let information = next().map_err(|refusal| CallError::Refused {
            address: address.to_owned(),
            refusal,
        })?;
        let information = InfoFields::of(&texts(Ok(information)).concat());
        let nodes = texts(next()).concat().parse::<ClusterNodes>().ok();
        let users = next().ok().map(|list| {
            let lines = texts(Ok(list));
            let users = lines
                .iter()
                .filter_map(|line| line.strip_prefix("user ")?.split_once(' '));
            users
                .map(|(name, rules)| (name.to_owned(), rules.to_owned()))
                .collect()
        });
        let found = settings
            .iter()
            .filter_map(|name| Some((name.clone(), texts(next()).into_iter().nth(1)?)));
        let settings = found.collect();
        let key = own_key(nodes.as_ref()).filter(|_| information.text("role") == Some("master"));
        let write = match key {
            Some(key) => try_write(pods, address, connection, &key).await?,
            None => WriteOutcome::Fine,
        };
        Ok(ServerInspection {
            information,
            settings,
            users,
            write,
        })
    };
    pods.on_connection(address, inspect).await
}

fn texts(answer: Answer) -> Vec<String> {
    match answer {
        Ok(Value::Array(values)) => values
            .into_iter()
            .flat_map(|value| texts(Ok(value)))
            .collect(),
        Ok(Value::BulkString(text)) => vec![String::from_utf8_lossy(&text).into_owned()],
        _ => Vec::new(),
    }
}

/// Returns a test key in a slot that this server owns, or `None` for a master without slots.
fn own_key(nodes: Option<&ClusterNodes>) -> Option<String> {
    if nodes.is_some_and(|nodes| nodes.myself.slots.is_empty()) {
        return None;
    }
    let mut keys = (0..16 * u32::from(SLOTS)).map(|number| format!("midships:doctor:{number}"));
    keys.find(|key| nodes.is_none_or(|nodes| nodes.myself.slots.contains(slot_of(key.as_bytes()))))
}

/// Tests whether the server accepts a write, by queuing one in a transaction and discarding it. A
/// server applies all its checks when it queues a command.
///
/// If `MULTI` is not permitted, the `SET` runs, but its `XX` option creates no key. `PFCOUNT`
/// detects a pause on a server that also refuses writes: Redis delays it during a pause because it
/// may be replicated, but does not refuse it as a write.
async fn try_write(
    pods: &RedisPodClient,
    address: &str,
    connection: &Connection,
    key: &str,
) -> Result<WriteOutcome, CallError> {
    let mut commands = Pipeline::new();
    for words in [
        &["MULTI"][..],
        &["SET", key, "", "XX"],
        &["PFCOUNT", key],
        &["DISCARD"],
    ] {
        add(&mut commands, words);
    }
    let mut pending = Box::pin(connection.send(&commands));
    let answers = if let Ok(answers) = timeout(PATIENCE, &mut pending).await {
        answers?
    } else {
        // The test write is blocked. Send a read on a second connection: if another client's slow
        // command is the cause, and not a write pause, the read blocks too.
        pods.ask(address, &[Query::Keys]).await?;
        match timeout(PATIENCE / 4, pending).await {
            Ok(answers) => answers?,
            Err(_) => return Ok(WriteOutcome::Paused),
        }
    };
    Ok(match answers.into_iter().nth(1) {
        Some(Err(refusal)) if !["MOVED", "ASK", "TRYAGAIN"].contains(&refusal.code.as_str()) => {
            WriteOutcome::Refused(refusal)
        }
        _ => WriteOutcome::Fine,
    })
}
