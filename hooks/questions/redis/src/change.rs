//! The only writes that a user can request: deleting an existing key, or setting its expiry.

use midships_answers::{Problem, QueryResult, with_problems};
use midships_client_redis::CallError;
use midships_client_redis::connection::Answer;
use redis::{Pipeline, Value};
use serde::Serialize;

use crate::TargetServers;
use crate::ask::{NetworkClient, QuerySession, QueryTransport};
use crate::bytes::Bytes;
use crate::figures;
use crate::owner::owner;
use crate::query::Query;
use crate::reading::{number, read, text};

/// A change to one key.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum KeyChange {
    /// Deletes the key with `UNLINK`, which frees memory in the background, so that a big value
    /// does not block the server.
    Delete(Bytes),
    /// Makes the key expire after this many seconds.
    Expire(Bytes, u64),
}

impl KeyChange {
    fn key(&self) -> &Bytes {
        match self {
            Self::Delete(key) | Self::Expire(key, _) => key,
        }
    }

    /// Appends the command to a pipeline.
    fn add_to(&self, commands: &mut Pipeline) {
        match self {
            Self::Delete(key) => commands.cmd("UNLINK").arg(&key.0),
            Self::Expire(key, seconds) => commands.cmd("EXPIRE").arg(&key.0).arg(*seconds),
        };
    }
}

/// Extends [`QueryTransport`] with writes.
pub trait WritableServers: QueryTransport {
    /// Sends a change to one server, without retrying.
    ///
    /// # Errors
    /// When there is no response. The call has its own timeout.
    fn change(
        &self,
        address: &str,
        change: &KeyChange,
    ) -> impl Future<Output = Result<Answer, CallError>>;
}

impl WritableServers for NetworkClient {
    async fn change(&self, address: &str, change: &KeyChange) -> Result<Answer, CallError> {
        let mut commands = Pipeline::new();
        change.add_to(&mut commands);
        let answer = self.send(address, &commands).await?.pop();
        Ok(answer.unwrap_or(Ok(Value::Nil)))
    }
}

/// The outcome of a [`KeyChange`].
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ChangeOutcome {
    /// The key to change.
    pub key: Bytes,
    /// The server that received the command.
    pub server: Option<String>,
    /// The type of the key's value before the change.
    #[serde(rename = "type")]
    pub kind: Option<String>,
    /// The TTL before the change, or `None` if the key had no expiry.
    pub time_left_milliseconds: Option<u64>,
    /// A description of the change, or `None` if nothing was changed or the outcome is unknown.
    pub done: Option<String>,
    /// The reasons why the change failed.
    pub problems: Vec<Problem>,
}

impl ChangeOutcome {
    /// Checks that the key exists, and then changes it.
    pub async fn make<S: WritableServers>(
        servers: &S,
        scope: &TargetServers,
        change: &KeyChange,
    ) -> Self {
        let mut changed = Self {
            key: change.key().clone(),
            ..Self::default()
        };
        if let Err(problem) = changed.execute(servers, scope, change).await {
            changed.problems.push(problem);
        }
        changed
    }

    async fn execute<S: WritableServers>(
        &mut self,
        servers: &S,
        scope: &TargetServers,
        change: &KeyChange,
    ) -> Result<(), Problem> {
        let asking = QuerySession::new(servers);
        let key = change.key();
        let mut owner = owner(&asking, scope, key).await?;
        let queries = [Query::Type(key.clone()), Query::TimeLeft(key.clone())];
        let mut answers = owner.ask(&asking, &queries).await?.into_iter();
        let reached = owner.reached.clone();
        let kind = read(&reached, answers.next(), "a key type", text)?;
        let left = read(&reached, answers.next(), "a TTL", number)?;
        if kind == "none" {
            let why = "does not exist; nothing was changed";
            return Err(Problem::new(key.to_string(), why));
        }
        if owner.is_asking {
            let why = "is migrating to another master; nothing was changed; try again after the slot migration";
            return Err(Problem::new(key.to_string(), why));
        }
        self.server = Some(reached.clone());
        self.kind = Some(kind);
        self.time_left_milliseconds = u64::try_from(left).ok();
        let answer = servers.change(&reached, change).await.map_err(|error| {
            let may = if error.may_have_taken_effect() {
                "; the change may still have been applied"
            } else {
                ""
            };
            Problem::new(&reached, format!("{}{may}", error.after_address(&reached)))
        })?;
        let number = read(&reached, Some(answer), "the number of changed keys", number)?;
        if number == 0 {
            let why = "expired or was deleted just before the command ran; nothing was changed";
            return Err(Problem::new(key.to_string(), why));
        }
        self.done = Some(match change {
            KeyChange::Delete(_) => "deleted".to_owned(),
            KeyChange::Expire(_, seconds) => format!("expires in {seconds} s"),
        });
        Ok(())
    }
}

impl QueryResult for ChangeOutcome {
    fn text(&self) -> String {
        let mut text = String::new();
        if let (Some(done), Some(kind), Some(server)) = (&self.done, &self.kind, &self.server) {
            let before = match self.time_left_milliseconds {
                Some(left) => format!("previous TTL: {}", figures::time(left.div_ceil(1_000))),
                None => "previous TTL: none".to_owned(),
            };
            text = format!("{} {done} on {server} (type: {kind}, {before})\n", self.key);
        }
        with_problems(text, &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
