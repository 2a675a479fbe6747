//! Users and ACLs of RocketMQ 5 (ACL 2.0). They hold passwords, so they are not part of [`crate::Request`], which is logged.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::answer::DONE;
use crate::client::Client;
use crate::credentials::Credentials;
use crate::frame::Frame;

/// The request codes for users or for ACLs, and the JSON field that identifies a record.
#[derive(Clone, Copy, Debug)]
pub struct RecordKind {
    list: i32,
    /// The request code that creates a record.
    pub create: i32,
    /// The field that identifies a record.
    pub key: &'static str,
}

/// The records of users.
pub const USERS: RecordKind = RecordKind {
    list: 3005,
    create: 3001,
    key: "username",
};
/// The records of ACLs.
pub const ACLS: RecordKind = RecordKind {
    list: 3010,
    create: 3006,
    key: "subject",
};

/// Users and ACLs, in the JSON form that brokers report.
#[derive(Default, Deserialize, Serialize)]
pub struct Accounts {
    /// The users by name.
    pub users: BTreeMap<String, Value>,
    /// The ACLs by subject.
    pub acls: BTreeMap<String, Value>,
}

impl Accounts {
    /// The number of records.
    #[must_use]
    pub fn count(&self) -> usize {
        self.users.len() + self.acls.len()
    }
}

/// Reads and writes the records of one broker. An error is the reason, without the broker's address.
#[derive(Clone, Copy)]
pub struct Records<'a> {
    /// The client that reaches the broker.
    pub client: &'a Client,
    /// An administrator's credentials.
    pub credentials: &'a Credentials,
    /// The broker's address.
    pub address: &'a str,
}

impl Records<'_> {
    /// Adds the broker's records that `accounts` lacks.
    ///
    /// # Errors
    /// When the broker does not respond, or rejects a request.
    pub async fn export(self, accounts: &mut Accounts) -> Result<(), String> {
        for (kind, records) in [(USERS, &mut accounts.users), (ACLS, &mut accounts.acls)] {
            for (name, record) in self.list(kind).await? {
                records.entry(name).or_insert(record);
            }
        }
        Ok(())
    }

    /// Creates the records that the broker lacks, and returns their user names and subjects.
    ///
    /// # Errors
    /// As [`Self::export`].
    pub async fn import(self, accounts: &Accounts) -> Result<Vec<String>, String> {
        let mut created = Vec::new();
        for (kind, records) in [(USERS, &accounts.users), (ACLS, &accounts.acls)] {
            let existing = self.list(kind).await?;
            for (name, record) in records
                .iter()
                .filter(|(name, _)| !existing.contains_key(*name))
            {
                self.send(kind.create, &[(kind.key, name)], record).await?;
                created.push(name.clone());
            }
        }
        Ok(created)
    }

    /// Sends a request with the given header fields, and returns the response's body. `record` is the body, unless it is null.
    ///
    /// # Errors
    /// As [`Self::export`].
    pub async fn send(
        self,
        code: i32,
        fields: &[(&str, &str)],
        record: &Value,
    ) -> Result<Vec<u8>, String> {
        let mut frame = Frame::request(code, 1);
        for (key, value) in fields {
            frame.fields.insert((*key).to_owned(), (*value).to_owned());
        }
        if !record.is_null() {
            frame.body = record.to_string().into_bytes();
        }
        self.credentials.sign(&mut frame);
        match self
            .client
            .exchange(self.address, &frame, "users and ACLs")
            .await
        {
            Ok(response) if response.code == DONE => Ok(response.body),
            Ok(response) => Err(response.remark.unwrap_or_default()),
            Err(error) => Err(error.after_address(self.address)),
        }
    }

    /// The records of one kind, by name.
    ///
    /// # Errors
    /// As [`Self::export`].
    pub async fn list(self, kind: RecordKind) -> Result<BTreeMap<String, Value>, String> {
        let body = self.send(kind.list, &[], &Value::Null).await?;
        if body.is_empty() {
            return Ok(BTreeMap::new());
        }
        let named = |record: Value| Some((record[kind.key].as_str()?.to_owned(), record));
        let records = serde_json::from_slice::<Vec<Value>>(&body).ok();
        records
            .and_then(|records| records.into_iter().map(named).collect())
            .ok_or_else(|| "the response is malformed".to_owned())
    }
}
