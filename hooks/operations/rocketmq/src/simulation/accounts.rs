//! The users of the simulated brokers. No broker replicates them.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::accounts::{AccountTable, UserCopy, policies};

/// The users and the ACLs of each broker that stores any, by its address.
#[derive(Clone, Debug, Default)]
pub struct SimulatedAccounts(BTreeMap<String, [BTreeMap<String, Value>; 2]>);

impl SimulatedAccounts {
    /// Makes a broker enforce access control.
    #[must_use]
    pub fn enforcing(mut self, address: &str) -> Self {
        self.0.entry(address.to_owned()).or_default();
        self
    }

    /// Gives a broker a user that may publish to and subscribe to `resources`.
    #[must_use]
    pub fn with_user(mut self, address: &str, [name, key]: [&str; 2], resources: &[&str]) -> Self {
        let [users, acls] = self.0.entry(address.to_owned()).or_default();
        users.insert(
            name.to_owned(),
            json!({"password": key, "userType": "Normal"}),
        );
        let entry = |resource| json!({"resource": resource, "actions": ["Pub", "Sub"], "decision": "Allow"});
        let entries: Vec<_> = resources.iter().map(entry).collect();
        acls.insert(
            format!("User:{name}"),
            json!({"policies": [{"policyType": "Custom", "entries": entries}]}),
        );
        self
    }

    pub(super) fn settings(&self, address: &str) -> impl Iterator<Item = (String, String)> {
        let settings = [
            ("authenticationEnabled", "true"),
            ("authenticationMetadataProvider", "local"),
        ];
        let settings = settings.map(|(name, value)| (name.to_owned(), value.to_owned()));
        self.0
            .contains_key(address)
            .then_some(settings)
            .into_iter()
            .flatten()
    }

    pub(super) fn table(&self, address: &str) -> AccountTable {
        (self.0.get(address)).map_or_else(AccountTable::default, |[users, acls]| {
            AccountTable::of(users, acls)
        })
    }

    pub(super) fn copy(&mut self, copy: &UserCopy) {
        let user = self.0[&copy.from][0][&copy.user].clone();
        let [users, acls] = self.0.entry(copy.to.clone()).or_default();
        users.entry(copy.user.clone()).or_insert(user);
        let acl = acls
            .entry(format!("User:{}", copy.user))
            .or_insert_with(|| json!({"policies": []}));
        if let Some(all) = acl["policies"].as_array_mut() {
            all.extend(policies(&copy.acl));
        }
    }

    /// Whether a broker rejects the client of the user `shop`.
    pub(super) fn locks_out(&self, address: &str) -> bool {
        let has_shop = |[_, acls]: &[BTreeMap<String, Value>; 2]| acls.contains_key("User:shop");
        self.0.values().any(has_shop) && self.0.get(address).is_some_and(|it| !has_shop(it))
    }
}
