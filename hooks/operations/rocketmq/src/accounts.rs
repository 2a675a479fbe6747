//! Decides which users and rights a broker needs before it gets a topic. RocketMQ replicates neither.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;

use serde_json::{Value, json};

/// The prefix of the ACL resource that marks a user as declared by a release.
pub const DECLARED_MARK: &str = "Topic:midships-declared-by-";
const CLIENT_ACTIONS: [&str; 3] = ["Pub", "Sub", "Get"];

/// One entry of a user's ACL.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct AclEntry {
    /// Whether it applies only if no custom entry does.
    is_default: bool,
    resource: String,
    actions: Vec<String>,
    source_ips: Vec<String>,
    allows: bool,
}

/// The entries as the policies of a request, of which there is at most one for each type.
#[must_use]
pub fn policies(acl: &[AclEntry]) -> Vec<Value> {
    let policy = |(kind, is_default)| {
        let entries = acl.iter().filter(|it| it.is_default == is_default).map(|it| {
            let decision = if it.allows { "Allow" } else { "Deny" };
            json!({"resource": it.resource, "actions": it.actions, "sourceIps": it.source_ips, "decision": decision})
        });
        let entries: Vec<_> = entries.collect();
        (!entries.is_empty()).then(|| json!({"policyType": kind, "entries": entries}))
    };
    [("Custom", false), ("Default", true)]
        .into_iter()
        .filter_map(policy)
        .collect()
}

impl AclEntry {
    /// How specific the entry is, if it applies. A literal name wins over any prefix.
    fn rank(&self, resource: &str, action: &str) -> Option<usize> {
        let rank = match self.resource.strip_suffix('*') {
            Some(prefix) => resource.starts_with(prefix).then_some(prefix.len()),
            None => (self.resource == resource).then_some(usize::MAX),
        };
        rank.filter(|_| self.actions.iter().any(|it| it == action || it == "All"))
    }
}

#[derive(Clone, Debug, Default)]
struct Account {
    /// A digest of the secret key, which means nothing outside this process.
    key: u64,
    is_super: bool,
    is_disabled: bool,
    acl: Vec<AclEntry>,
}

impl Account {
    /// The entry that decides a request, as in RocketMQ's `AclAuthorizationHandler`.
    fn deciding(&self, resource: &str, action: &str) -> Option<&AclEntry> {
        let ranked = self
            .acl
            .iter()
            .filter_map(|it| Some(((!it.is_default, it.rank(resource, action)?, !it.allows), it)));
        ranked.max_by_key(|(rank, _)| *rank).map(|(_, entry)| entry)
    }

    fn may(&self, resource: &str, action: &str) -> bool {
        self.is_super
            || self
                .deciding(resource, action)
                .is_some_and(|entry| entry.allows)
    }

    /// The user's rights on one topic and on consumer groups. They give no access to another topic.
    fn narrowed(&self, topic: &str) -> Vec<AclEntry> {
        let actions = CLIENT_ACTIONS
            .into_iter()
            .filter(|action| self.may(topic, action));
        let source_ips = actions
            .clone()
            .find_map(|action| self.deciding(topic, action));
        let own = AclEntry {
            is_default: false,
            resource: topic.to_owned(),
            actions: actions.map(str::to_owned).collect(),
            source_ips: source_ips
                .map(|it| it.source_ips.clone())
                .unwrap_or_default(),
            allows: true,
        };
        let everything = [AclEntry {
            resource: "*".to_owned(),
            ..own.clone()
        }];
        let entries = if self.is_super {
            &everything[..]
        } else {
            &self.acl
        };
        let groups = entries
            .iter()
            .filter_map(|entry| match entry.resource.as_str() {
                "*" => Some(AclEntry {
                    resource: "Group:*".to_owned(),
                    ..entry.clone()
                }),
                resource => resource.starts_with("Group:").then(|| entry.clone()),
            });
        groups.chain([own]).collect()
    }
}

/// The users of one broker, without their secret keys.
#[derive(Clone, Debug, Default)]
pub struct AccountTable(BTreeMap<String, Account>);

/// Creates a user as another broker has it, unless it exists, and adds entries to its ACL.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct UserCopy {
    /// The address of the broker that has the user.
    pub from: String,
    /// The address of the broker that gets it.
    pub to: String,
    /// The user's name.
    pub user: String,
    /// Whether a new user is an administrator.
    pub is_super: bool,
    /// The entries to add.
    pub acl: Vec<AclEntry>,
}

impl AccountTable {
    /// Reads the records that a broker lists: users by name, and ACLs by subject.
    #[must_use]
    pub fn of(users: &BTreeMap<String, Value>, acls: &BTreeMap<String, Value>) -> Self {
        static KEYS: LazyLock<RandomState> = LazyLock::new(RandomState::new);
        fn list(value: &Value) -> impl Iterator<Item = &Value> {
            value.as_array().into_iter().flatten()
        }
        let texts = |value| {
            list(value)
                .filter_map(Value::as_str)
                .map(str::to_owned)
                .collect()
        };
        let is = |value: &Value, word: &str| {
            value
                .as_str()
                .is_some_and(|it| it.eq_ignore_ascii_case(word))
        };
        let accounts = users.iter().map(|(name, user)| {
            let policies = acls
                .get(&format!("User:{name}"))
                .into_iter()
                .flat_map(|acl| list(&acl["policies"]));
            let acl = policies.flat_map(|policy| {
                list(&policy["entries"]).map(|entry| AclEntry {
                    is_default: is(&policy["policyType"], "Default"),
                    resource: entry["resource"].as_str().unwrap_or_default().to_owned(),
                    actions: texts(&entry["actions"]),
                    source_ips: texts(&entry["sourceIps"]),
                    allows: is(&entry["decision"], "Allow"),
                })
            });
            let account = Account {
                key: KEYS.hash_one(user["password"].as_str()),
                is_super: is(&user["userType"], "Super"),
                is_disabled: is(&user["userStatus"], "disable"),
                acl: acl.collect(),
            };
            (name.clone(), account)
        });
        Self(accounts.collect())
    }

    /// The copies that give a new broker of the same cluster the users that it lacks. A user without an ACL is left from an
    /// interrupted copy.
    pub(crate) fn copies(&self, target: &Self, [from, to]: [&str; 2]) -> Vec<UserCopy> {
        let lacking = self.0.iter().filter(|(name, account)| {
            target
                .0
                .get(*name)
                .is_none_or(|there| there.acl.is_empty() && !account.acl.is_empty())
        });
        lacking
            .map(|(name, account)| copy([from, to], name, account.is_super, account.acl.clone()))
            .collect()
    }

    /// The copies that let the users of a topic use it on another broker too. No key or ACL entry there is replaced. An error
    /// describes a user that the target has with another key, or with rights that cannot be extended.
    pub(crate) fn topic_copies(
        &self,
        target: &Self,
        addresses: [&str; 2],
        topic: &str,
        groups: &[&str],
    ) -> Vec<Result<UserCopy, String>> {
        let topic = format!("Topic:{topic}");
        let resources: Vec<_> = groups
            .iter()
            .map(|group| format!("Group:{group}"))
            .chain([topic.clone()])
            .collect();
        let mut commands = Vec::new();
        for (name, account) in &self.0 {
            if account.is_disabled || !(account.may(&topic, "Pub") || account.may(&topic, "Sub")) {
                continue;
            }
            let mut there = target.0.get(name).cloned().unwrap_or(Account {
                key: account.key,
                ..Account::default()
            });
            let lacks = |there: &Account| {
                let mut rights = resources
                    .iter()
                    .flat_map(|resource| ["Pub", "Sub"].map(|action| (resource, action)));
                rights.any(|(it, action)| {
                    (*it == topic || action == "Sub")
                        && account.may(it, action)
                        && !there.may(it, action)
                })
            };
            if there.key != account.key || there.is_disabled {
                commands.push(Err(format!(
                    "has the user {name} with another secret key, or disabled"
                )));
                continue;
            }
            if !lacks(&there) {
                continue;
            }
            // The target's next Job would revoke what a declared user gets here.
            let is_declared = there
                .acl
                .iter()
                .any(|entry| entry.resource.starts_with(DECLARED_MARK));
            let mut added = account.narrowed(&topic);
            added.retain(|entry| {
                !is_declared && there.acl.iter().all(|it| it.resource != entry.resource)
            });
            there.acl.extend(added.iter().cloned());
            // A copied denial could revoke what the target's user already has.
            let would_revoke =
                target.0.contains_key(name) && added.iter().any(|entry| !entry.allows);
            commands.push(if would_revoke || lacks(&there) {
                Err(format!(
                    "has the user {name} without its rights on the topic or its groups"
                ))
            } else {
                Ok(copy(addresses, name, false, added))
            });
        }
        commands
    }
}

fn copy([from, to]: [&str; 2], user: &str, is_super: bool, acl: Vec<AclEntry>) -> UserCopy {
    UserCopy {
        from: from.to_owned(),
        to: to.to_owned(),
        user: user.to_owned(),
        is_super,
        acl,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RESOURCES: [&str; 7] = [
        "*",
        "Topic:*",
        "Topic:or*",
        "Topic:orders",
        "Topic:other",
        "Group:bill*",
        DECLARED_MARK,
    ];

    fn drawn(random: &mut fastrand::Rng) -> AccountTable {
        let acl = (0..random.usize(..4)).map(|_| AclEntry {
            is_default: random.u8(..4) == 0,
            resource: RESOURCES[random.usize(..RESOURCES.len())].to_owned(),
            actions: vec![["Pub", "Sub", "All"][random.usize(..3)].to_owned()],
            allows: random.u8(..4) > 0,
            ..AclEntry::default()
        });
        let account = Account {
            acl: acl.collect(),
            key: random.u64(..8) / 7,
            is_super: random.u8(..8) == 0,
            is_disabled: false,
        };
        AccountTable(
            random
                .bool()
                .then(|| ("shop".to_owned(), account))
                .into_iter()
                .collect(),
        )
    }

    #[test]
    fn a_transfer_gives_a_user_its_rights_on_the_topic_and_on_no_other() {
        let mut made = 0;
        for seed in 0..20_000 {
            let mut random = fastrand::Rng::with_seed(seed);
            let (source, target) = (drawn(&mut random), drawn(&mut random));
            let copies = source.topic_copies(&target, ["a", "b"], "orders", &["billing"]);
            let (Some(user), Ok(copies)) = (
                source.0.get("shop"),
                copies.into_iter().collect::<Result<Vec<_>, _>>(),
            ) else {
                continue;
            };
            let before = target.0.get("shop").cloned().unwrap_or(Account {
                key: user.key,
                ..Account::default()
            });
            let mut after = before.clone();
            for copy in copies {
                assert!(
                    !copy.is_super
                        && copy
                            .acl
                            .iter()
                            .all(|new| before.acl.iter().all(|it| it.resource != new.resource)),
                    "{seed}"
                );
                after.acl.extend(copy.acl);
                made += 1;
            }
            for action in ["Pub", "Sub"] {
                let keeps = after.key == user.key && after.may("Topic:orders", action);
                assert!(!user.may("Topic:orders", action) || keeps, "{seed}");
                assert_eq!(
                    after.may("Topic:other", action),
                    before.may("Topic:other", action),
                    "{seed}"
                );
                assert!(
                    !before.may("Topic:orders", action) || after.may("Topic:orders", action),
                    "{seed}"
                );
            }
        }
        assert!(made > 1_000, "{made}");
    }

    #[test]
    fn a_copied_denial_never_revokes_a_right_on_the_target() {
        let entry = |resource: &str, allows| AclEntry {
            resource: resource.to_owned(),
            actions: vec!["All".to_owned()],
            allows,
            ..AclEntry::default()
        };
        let table = |acl| {
            AccountTable(
                [(
                    "shop".to_owned(),
                    Account {
                        acl,
                        ..Account::default()
                    },
                )]
                .into(),
            )
        };
        let source = table(vec![entry("Topic:a", true), entry("Group:pay*", false)]);
        let copies = |target| source.topic_copies(&target, ["old", "new"], "a", &[]);
        assert!(matches!(
            copies(table(vec![entry("Group:*", true)]))[..],
            [Err(_)]
        ));
        assert!(matches!(copies(AccountTable::default())[..], [Ok(_)]));
    }
}
