//! Closes a RabbitMQ connection, or purges a queue.

use futures::future::LocalBoxFuture;
use midships_answers::printable;
use midships_client_kubernetes::UserFacingError;
use midships_client_kubernetes::caller::Result;
use midships_client_rabbitmq::{Client, Error, Queue, QueueType};
use midships_questions_rabbitmq::TargetNodes;
use midships_questions_rabbitmq::queues::responsive;
use serde_json::{Value, json};

use crate::write::Preview;

/// A change to RabbitMQ that takes a single management API request.
#[derive(Clone, Copy, Debug)]
pub enum Intervention<'a> {
    /// Close the connection with this name.
    Close(&'a str),
    /// Delete the ready messages of a queue, given its virtual host and its name.
    Purge(&'a str, &'a str),
}

impl<'a> Intervention<'a> {
    /// Describes the effect without changing anything. Fails if the connection or queue does not
    /// exist or cannot be changed.
    #[must_use]
    pub fn preview(
        self,
        client: &'a Client,
        scope: &'a TargetNodes,
    ) -> LocalBoxFuture<'a, Result<Preview>> {
        Box::pin(async move {
            let address = address(client, scope).await?;
            match self {
                Self::Close(name) => preview_close(client, address, name).await,
                Self::Purge(vhost, name) => {
                    // List all queues with live counts, because statistics lag, and reading a
                    // single queue needs access to its virtual host.
                    let query = [("disable_stats", "true"), ("enable_queue_totals", "true")];
                    let mut found = None;
                    let visit = |queue: Value| {
                        if queue["vhost"] == vhost && queue["name"] == name {
                            found = Some(Queue::from(queue));
                        }
                    };
                    let response = client.for_each(address, &["queues"], &query, visit);
                    response.await.map_err(|error| failed(&error))?;
                    preview_purge(vhost, name, found)
                }
            }
        })
    }

    /// Closes the connection or purges the queue, and returns a message for the user.
    #[must_use]
    pub fn apply(
        self,
        client: &'a Client,
        scope: &'a TargetNodes,
    ) -> LocalBoxFuture<'a, Result<String>> {
        Box::pin(async move {
            let address = address(client, scope).await?;
            let write = async {
                match self {
                    Self::Close(name) => {
                        client
                            .close_connection(address, name, "closed by an operator with midships")
                            .await?;
                        Ok("The connection is closed. Its client may reconnect.")
                    }
                    Self::Purge(vhost, name) => {
                        client.admit_internal_user(address, vhost).await?;
                        client.purge(address, vhost, name).await?;
                        Ok("The queue is purged.")
                    }
                }
            };
            write
                .await
                .map(str::to_owned)
                .map_err(|error| failed(&error))
        })
    }
}

async fn address<'a>(client: &Client, scope: &'a TargetNodes) -> Result<&'a str> {
    let found = responsive(client, &scope.endpoints).await;
    Ok(&found
        .map_err(|problem| UserFacingError::unusable(problem.to_string()))?
        .0
        .address)
}

fn failed(error: &Error) -> UserFacingError {
    UserFacingError::unusable(printable(format!("RabbitMQ: {error}")))
}

async fn preview_close(client: &Client, address: &str, name: &str) -> Result<Preview> {
    let response = client
        .get::<Value>(address, &["connections", name], &[])
        .await;
    let connection = match response {
        Ok(connection) if connection["name"] == name => connection,
        Err(error) if error.status() != Some(404) => return Err(failed(&error)),
        _ => {
            return Err(UserFacingError::absent(format!(
                "--name: connection \"{}\" was not found; pass a name from `rabbitmq connections`, in quotes",
                printable(name)
            )));
        }
    };
    let channels: Vec<Value> = client
        .get(address, &["connections", name, "channels"], &[])
        .await
        .map_err(|error| failed(&error))?;
    let [consumers, unacknowledged] = ["consumer_count", "messages_unacknowledged"].map(|key| {
        channels
            .iter()
            .filter_map(|it| it[key].as_u64())
            .sum::<u64>()
    });
    let (user, vhost) = (&connection["user"], &connection["vhost"]);
    let summary = format!(
        "Close connection \"{name}\" of user {user} in vhost {vhost}, with {consumers} consumers and {unacknowledged} unacknowledged messages."
    );
    let text = "Those messages are requeued. Its exclusive queues are deleted, and so are auto-delete queues that lose their last consumer.";
    let details = json!({"name": name, "user": user, "vhost": vhost, "consumers": consumers, "messagesUnacknowledged": unacknowledged});
    Ok(Preview::new("CloseConnection", 1, printable(summary)).with(text.to_owned(), details))
}

fn preview_purge(vhost: &str, name: &str, found: Option<Queue>) -> Result<Preview> {
    let object = printable(format!("queue \"{name}\" in vhost \"{vhost}\""));
    let refuse = |why: &str| UserFacingError::conflict(format!("--queue: {object} {why}"));
    let queue = found.ok_or_else(|| {
        refuse("was not found or does not respond; check it with `rabbitmq queues`")
    })?;
    if queue.kind == QueueType::Stream {
        return Err(refuse(
            "is a stream, which cannot be purged; shorten its retention with a policy",
        ));
    }
    if queue.exclusive {
        return Err(refuse(
            "is exclusive; delete it with `rabbitmq close-connection`",
        ));
    }
    // Use the count only if the queue is up, because a quorum queue without a leader reports 0
    // messages.
    let ready = queue
        .messages_ready
        .filter(|_| Queue::is_up_in(&queue.state));
    let ready =
        ready.ok_or_else(|| refuse("is unavailable; check its nodes with `rabbitmq status`"))?;
    let unacknowledged = queue.messages_unacknowledged.unwrap_or(0);
    let text = format!(
        "This cannot be undone, and includes messages of the last seconds that are not counted yet. {unacknowledged} unacknowledged messages stay."
    );
    let details = json!({"vhost": vhost, "queue": name, "messagesUnacknowledged": unacknowledged});
    // Mark the count as possibly stale, because the statistics of a quorum queue are several
    // seconds old.
    Ok(Preview {
        may_be_stale: true,
        ..Preview::new(
            "PurgeQueue",
            ready,
            format!("Delete {ready} ready messages of {object}."),
        )
        .with(text, details)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_available_queue_is_purged_and_only_its_ready_messages_count() {
        let preview = |key: &str, value: Value| {
            let mut queue =
                json!({"type": "quorum", "state": "running", "messages": 9, "messages_ready": 7});
            queue[key] = value;
            preview_purge("/", "q\u{1b}", Some(queue.into()))
        };
        let summary = preview("durable", json!(true)).unwrap().summary;
        assert_eq!(
            summary,
            r#"Delete 7 ready messages of queue "q\u{1b}" in vhost "/"."#
        );
        for (key, value, why) in [
            ("type", json!("stream"), "is a stream"),
            ("exclusive", json!(true), "is exclusive"),
            ("state", json!("minority"), "is unavailable"),
            ("messages_ready", Value::Null, "is unavailable"),
        ] {
            assert!(
                preview(key, value).unwrap_err().detail.contains(why),
                "{why}"
            );
        }
    }
}
