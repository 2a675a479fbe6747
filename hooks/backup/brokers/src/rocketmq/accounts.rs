//! Users and ACLs of RocketMQ 5 (ACL 2.0). They hold passwords, so they are not part of the client's `Request` type, which is logged.

use std::collections::BTreeMap;

use midships_backup::Result;
use midships_client_rocketmq::answer::DONE;
use midships_client_rocketmq::{Client, Credentials, Frame};
use midships_engine::step::Problem;
use midships_operations_rocketmq::accounts::{AccountTable, UserCopy, policies};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// The request codes for users or for ACLs, and the JSON field that identifies a record.
struct AccountRecordKind {
    list: i32,
    create: i32,
    key: &'static str,
}

const USERS: AccountRecordKind = AccountRecordKind {
    list: 3005,
    create: 3001,
    key: "username",
};
const ACLS: AccountRecordKind = AccountRecordKind {
    list: 3010,
    create: 3006,
    key: "subject",
};

/// The request code that creates an ACL if necessary, and replaces only the entries in the request.
pub(super) const UPDATE_ACL: i32 = 3007;

/// Users by name and ACLs by subject, in the JSON form that brokers report.
#[derive(Default, Deserialize, Serialize)]
pub(super) struct Accounts {
    pub users: BTreeMap<String, Value>,
    pub acls: BTreeMap<String, Value>,
}

impl Accounts {
    pub(crate) fn count(&self) -> usize {
        self.users.len() + self.acls.len()
    }
}

/// Reads and writes the users and ACLs of one broker, with an administrator's credentials.
pub struct AccountStore<'a> {
    /// The client that reaches the broker.
    pub client: &'a Client,
    /// The administrator's credentials.
    pub credentials: &'a Credentials,
    /// The broker's address.
    pub address: &'a str,
}

impl AccountStore<'_> {
    /// Lists the users with their rights, without their secret keys.
    ///
    /// # Errors
    /// When the broker does not respond, or rejects the request.
    pub async fn table(&self) -> Result<AccountTable> {
        Ok(AccountTable::of(
            &self.list(&USERS).await?,
            &self.list(&ACLS).await?,
        ))
    }

    /// Copies a user from `source` to this broker.
    ///
    /// # Errors
    /// When a broker does not respond, or rejects a request.
    pub async fn receive(&self, source: &AccountStore<'_>, copy: &UserCopy) -> Result<()> {
        let Some(mut user) = source.list(&USERS).await?.remove(&copy.user) else {
            return Ok(());
        };
        if !self.list(&USERS).await?.contains_key(&copy.user) {
            user["userType"] = if copy.is_super { "Super" } else { "Normal" }.into();
            self.send(USERS.create, &[(USERS.key, &copy.user)], &user)
                .await?;
        }
        if copy.acl.is_empty() {
            return Ok(());
        }
        let subject = format!("User:{}", copy.user);
        let acl = json!({"subject": subject, "policies": policies(&copy.acl)});
        self.send(UPDATE_ACL, &[(ACLS.key, &subject)], &acl).await
    }

    /// Adds the broker's records that `accounts` lacks.
    pub(super) async fn export(&self, accounts: &mut Accounts) -> Result<()> {
        for (kind, records) in [(USERS, &mut accounts.users), (ACLS, &mut accounts.acls)] {
            for (name, record) in self.list(&kind).await? {
                records.entry(name).or_insert(record);
            }
        }
        Ok(())
    }

    /// Creates the records that the broker lacks, and returns their user names and subjects.
    pub(super) async fn import(&self, accounts: &Accounts) -> Result<Vec<String>> {
        let mut created = Vec::new();
        for (kind, records) in [(USERS, &accounts.users), (ACLS, &accounts.acls)] {
            let existing = self.list(&kind).await?;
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

    /// Sends a request with the given header fields. `record` is the body, unless it is null.
    pub(super) async fn send(
        &self,
        code: i32,
        fields: &[(&str, &str)],
        record: &Value,
    ) -> Result<()> {
        let mut frame = Frame::request(code, 1);
        for (key, value) in fields {
            frame.fields.insert((*key).to_owned(), (*value).to_owned());
        }
        if !record.is_null() {
            frame.body = record.to_string().into_bytes();
        }
        self.call(frame).await.map(drop)
    }

    async fn list(&self, kind: &AccountRecordKind) -> Result<BTreeMap<String, Value>> {
        let body = self.call(Frame::request(kind.list, 1)).await?;
        if body.is_empty() {
            return Ok(BTreeMap::new());
        }
        let named = |record: Value| Some((record[kind.key].as_str()?.to_owned(), record));
        let records = serde_json::from_slice::<Vec<Value>>(&body).ok();
        records
            .and_then(|records| records.into_iter().map(named).collect())
            .ok_or_else(|| self.failure("the response is malformed"))
    }

    async fn call(&self, mut frame: Frame) -> Result<Vec<u8>> {
        self.credentials.sign(&mut frame);
        match self
            .client
            .exchange(self.address, &frame, "users and ACLs")
            .await
        {
            Ok(response) if response.code == DONE => Ok(response.body),
            Ok(response) => Err(self.failure(&response.remark.unwrap_or_default())),
            Err(error) => Err(self.failure(&error.after_address(self.address))),
        }
    }

    fn failure(&self, why: &str) -> Problem {
        Problem::new(
            format!("users and ACLs of broker {}", self.address),
            why,
            "check that the broker is ready and accessControl.secretName holds a Super user",
        )
    }
}
