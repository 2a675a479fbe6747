//! Manual interventions during an incident, such as closing connections and purging queues.

use reqwest::Method;
use serde_json::json;

use crate::client::{send, send_if_present};
use crate::definitions::DefinitionId;
use crate::{Client, Error, INTERNAL_USER};

impl Client {
    /// Closes a connection if it is still open. The client receives `reason`.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn close_connection(
        &self,
        address: &str,
        name: &str,
        reason: &str,
    ) -> Result<(), Error> {
        let request = self.request(Method::DELETE, address, &["connections", name])?;
        send_if_present(request.header("X-Reason", reason)).await
    }

    /// Deletes the ready messages of a queue.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn purge(&self, address: &str, vhost: &str, queue: &str) -> Result<(), Error> {
        let path = ["queues", vhost, queue, "contents"];
        send(self.request(Method::DELETE, address, &path)?)
            .await
            .map(drop)
    }

    /// Gives midships' own RabbitMQ user access to a virtual host. That user has no access to
    /// virtual hosts that were created after the last upgrade.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn admit_internal_user(&self, address: &str, vhost: &str) -> Result<(), Error> {
        let id = DefinitionId::Permission(vhost.to_owned(), INTERNAL_USER.to_owned());
        let everything = json!({"configure": ".*", "write": ".*", "read": ".*"});
        self.declare(address, &id, &everything).await
    }
}
