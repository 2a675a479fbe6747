//! Copies and changes the users and ACLs of a broker, and explains a failure.

use std::collections::BTreeMap;

use midships_backup::Result;
pub(super) use midships_client_rocketmq::accounts::Accounts;
use midships_client_rocketmq::accounts::{ACLS, RecordKind, Records, USERS};
use midships_client_rocketmq::{Client, Credentials};
use midships_engine::step::Problem;
use midships_operations_rocketmq::accounts::{AccountTable, UserCopy, policies};
use serde_json::{Value, json};

/// The request code that creates an ACL if necessary, and replaces only the entries in the request.
pub(super) const UPDATE_ACL: i32 = 3007;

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
            &self.list(USERS).await?,
            &self.list(ACLS).await?,
        ))
    }

    /// Copies a user from `source` to this broker.
    ///
    /// # Errors
    /// When a broker does not respond, or rejects a request.
    pub async fn receive(&self, source: &AccountStore<'_>, copy: &UserCopy) -> Result<()> {
        let Some(mut user) = source.list(USERS).await?.remove(&copy.user) else {
            return Ok(());
        };
        if !self.list(USERS).await?.contains_key(&copy.user) {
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

    fn records(&self) -> Records<'_> {
        Records {
            client: self.client,
            credentials: self.credentials,
            address: self.address,
        }
    }

    pub(super) async fn export(&self, accounts: &mut Accounts) -> Result<()> {
        self.records()
            .export(accounts)
            .await
            .map_err(|why| self.failure(&why))
    }

    pub(super) async fn import(&self, accounts: &Accounts) -> Result<Vec<String>> {
        self.records()
            .import(accounts)
            .await
            .map_err(|why| self.failure(&why))
    }

    pub(super) async fn send(
        &self,
        code: i32,
        fields: &[(&str, &str)],
        record: &Value,
    ) -> Result<()> {
        self.records()
            .send(code, fields, record)
            .await
            .map(drop)
            .map_err(|why| self.failure(&why))
    }

    async fn list(&self, kind: RecordKind) -> Result<BTreeMap<String, Value>> {
        self.records()
            .list(kind)
            .await
            .map_err(|why| self.failure(&why))
    }

    fn failure(&self, why: &str) -> Problem {
        Problem::new(
            format!("users and ACLs of broker {}", self.address),
            why,
            "check that the broker is ready and accessControl.secretName holds a Super user",
        )
    }
}
