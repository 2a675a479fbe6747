//! Reconciles a broker's users and permissions with those declared in `accessControl.users`.
//!
//! The ACL of a declared user has a marker entry that names its release. Only users with that entry
//! are ever deleted. Because the marker is part of the ACL, it stays with the users when a store is
//! copied or restored.

use std::collections::{BTreeMap, BTreeSet};

use midships_backup::Result;
use midships_client_rocketmq::{Client, Credentials};
use midships_engine::step::Problem;
use midships_model::rocketmq::access_control::DeclaredUser;
use secrecy::{ExposeSecret, SecretString};
use serde_json::{Value, json};

use super::accounts::{AccountStore, Accounts, UPDATE_ACL};
use midships_operations_rocketmq::accounts::DECLARED_MARK;

const CREATE_USER: i32 = 3001;
const UPDATE_USER: i32 = 3002;
const DELETE_USER: i32 = 3003;
const DELETE_ACL: i32 = 3008;
const POLICY: &str = "Custom";

/// A user from `accessControl.users`, with its secret key and permissions.
pub struct User {
    name: String,
    secret_key: SecretString,
    /// The allowed actions, by resource.
    grants: BTreeMap<String, BTreeSet<&'static str>>,
}

impl User {
    /// Combines an entry of `accessControl.users` with the key from its Secret.
    #[must_use]
    pub fn new(declared: &DeclaredUser, secret_key: SecretString) -> Self {
        let mut grants = BTreeMap::<_, BTreeSet<_>>::new();
        for (kind, names, action) in [
            ("Topic", &declared.publish, "Pub"),
            ("Topic", &declared.subscribe, "Sub"),
            ("Group", &declared.groups, "Sub"),
            // Grant `Get`, because a consumer without a stored offset queries the offsets of the
            // topic and of the retry topic. Access to the retry topic is checked against the
            // consumer group.
            ("Topic", &declared.subscribe, "Get"),
            ("Group", &declared.groups, "Get"),
        ] {
            for name in names {
                grants
                    .entry(format!("{kind}:{name}"))
                    .or_default()
                    .insert(action);
            }
        }
        Self {
            name: declared.name.clone(),
            secret_key,
            grants,
        }
    }
}

/// One request that changes a broker's users or ACLs. It can hold a secret key, so it is never
/// logged.
struct AccountRequest {
    code: i32,
    fields: Vec<(&'static str, String)>,
    record: Value,
    summary: String,
}

/// The entries of an ACL, each with the type of its policy.
fn entries(acl: Option<&Value>) -> impl Iterator<Item = (&str, &Value)> {
    let list = |value| Value::as_array(value).into_iter().flatten();
    acl.into_iter()
        .flat_map(move |acl| list(&acl["policies"]))
        .flat_map(move |policy| {
            let kind = policy["policyType"].as_str().unwrap_or(POLICY);
            list(&policy["entries"]).map(move |entry| (kind, entry))
        })
}

/// Whether the user `name` is managed through `accessControl.users` of any release, as a marker
/// entry in its ACL shows.
fn is_declared(accounts: &Accounts, name: &str) -> bool {
    entries(accounts.acls.get(&format!("User:{name}")))
        .filter_map(|(_, entry)| entry["resource"].as_str())
        .any(|resource| resource.starts_with(DECLARED_MARK))
}

/// Returns a warning for the restore summary, or an empty string. It lists those `created` users
/// that came from `accessControl.users` of the backed-up release, because their ACLs may still name
/// that release, not this one, as their manager.
pub(super) fn restore_warning(accounts: &Accounts, created: &BTreeSet<String>) -> String {
    let declared = created.iter().filter(|name| is_declared(accounts, name));
    let names: Vec<_> = declared.map(String::as_str).collect();
    if names.is_empty() {
        return String::new();
    }
    format!(
        "; WARNING: restored users that the source declares: {}. Add them to accessControl.users, or delete them with `mqadmin deleteUser`",
        names.join(", ")
    )
}

/// Whether an ACL entry on the broker has the same effect as the desired entry.
fn is_same(found: &Value, wanted: &Value) -> bool {
    ["resource", "actions", "decision"]
        .iter()
        .all(|key| found[key] == wanted[key])
        && found["sourceIps"].as_array().is_none_or(Vec::is_empty)
}

/// The declared users of one release.
pub struct DeclaredUsers {
    /// The ACL resource that marks a user as declared by this release.
    mark: String,
    users: Vec<User>,
    /// The declared users that are neither changed nor deleted.
    kept: Vec<String>,
}

impl DeclaredUsers {
    /// `owner` identifies the release, and consists of letters and digits.
    #[must_use]
    pub fn new(owner: &str, users: Vec<User>) -> Self {
        Self {
            mark: format!("{DECLARED_MARK}{owner}"),
            users,
            kept: Vec::new(),
        }
    }

    /// Excludes the named users from changes and from deletion. A name can end in `*`.
    #[must_use]
    pub fn keeping(self, kept: Vec<String>) -> Self {
        Self { kept, ..self }
    }

    /// Returns the error that [`Self::apply`] would return because a declared user already exists
    /// and was created outside midships. Returns `None` if there is no conflict, or the broker does
    /// not respond.
    pub async fn conflict_at(
        &self,
        client: &Client,
        credentials: &Credentials,
        address: &str,
    ) -> Option<Problem> {
        let store = AccountStore {
            client,
            credentials,
            address,
        };
        let mut accounts = Accounts::default();
        store.export(&mut accounts).await.ok()?;
        self.conflict(&accounts)
    }

    /// Refuses to take over an existing, undeclared user, unless the declaration has that user's
    /// password. Only the password shows that the equal name is not a coincidence.
    fn conflict(&self, accounts: &Accounts) -> Option<Problem> {
        let is_foreign = |user: &&User| {
            let found = accounts.users.get(&user.name);
            found.is_some()
                && user_request(user, found).is_some()
                && !is_declared(accounts, &user.name)
        };
        let user = self.users.iter().find(is_foreign)?;
        Some(Problem::new(
            format!("accessControl.users: {}", user.name),
            "a user of that name exists but was never declared, and it has another secret key or is an administrator",
            "choose another name. To take that user over, declare it with its current key first, or delete it with `mqadmin deleteUser`",
        ))
    }

    /// Whether no users are declared.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.users.is_empty()
    }

    /// Reconciles the users and ACLs of the broker at `address`, and returns a description of each
    /// change.
    ///
    /// # Errors
    /// When the broker does not respond, or rejects a request. Repeating the call continues from there.
    pub async fn apply(
        &self,
        client: &Client,
        credentials: &Credentials,
        address: &str,
    ) -> Result<Vec<String>> {
        let store = AccountStore {
            client,
            credentials,
            address,
        };
        let (mut accounts, mut summaries) = (Accounts::default(), Vec::new());
        store.export(&mut accounts).await?;
        self.conflict(&accounts).map_or(Ok(()), Err)?;
        for edit in self.edits(&accounts, credentials.access_key()) {
            let fields: Vec<_> = edit
                .fields
                .iter()
                .map(|(key, value)| (*key, value.as_str()))
                .collect();
            store.send(edit.code, &fields, &edit.record).await?;
            summaries.push(edit.summary);
        }
        Ok(summaries)
    }

    fn edits(&self, accounts: &Accounts, administrator: &str) -> Vec<AccountRequest> {
        let acl = |name: &str| accounts.acls.get(&format!("User:{name}"));
        let is_removed = |name: &&String| {
            *name != administrator
                && !self.kept.iter().any(|kept| {
                    kept == *name
                        || kept
                            .strip_suffix('*')
                            .is_some_and(|start| name.starts_with(start))
                })
                && self.users.iter().all(|user| user.name != **name)
                && entries(acl(name)).any(|(_, entry)| entry["resource"] == self.mark)
        };
        let deletions = accounts
            .users
            .keys()
            .filter(is_removed)
            .map(|name| AccountRequest {
                code: DELETE_USER,
                fields: vec![("username", name.clone())],
                record: Value::Null,
                summary: format!("deleted user {name}"),
            });
        let mut edits: Vec<_> = deletions.collect();
        for user in &self.users {
            edits.extend(user_request(user, accounts.users.get(&user.name)));
            edits.extend(self.permissions(user, acl(&user.name)));
        }
        edits
    }

    /// Returns the requests that reconcile a user's ACL. Grants precede revocations, so that a
    /// client whose permission moves to another entry is never rejected.
    fn permissions(&self, user: &User, acl: Option<&Value>) -> Vec<AccountRequest> {
        let subject = format!("User:{}", user.name);
        let grant = |(resource, actions)| json!({"resource": resource, "actions": actions, "decision": "Allow"});
        let mut wanted: Vec<_> = user.grants.iter().map(grant).collect();
        wanted.push(json!({"resource": self.mark, "actions": ["Get"], "decision": "Deny"}));
        let has =
            |wanted| entries(acl).any(|(kind, found)| kind == POLICY && is_same(found, wanted));
        let mut edits = Vec::from_iter((!wanted.iter().all(has)).then(|| AccountRequest {
            code: UPDATE_ACL,
            fields: vec![("subject", subject.clone())],
            record: json!({"subject": subject, "policies": [{"policyType": POLICY, "entries": wanted}]}),
            summary: format!("set the permissions of user {}", user.name),
        }));
        for (kind, found) in entries(acl) {
            let resource = found["resource"].as_str().unwrap_or_default();
            // Delete each ACL entry that is not wanted. Skip an entry without a resource, because
            // that request would delete the whole ACL.
            if !resource.is_empty()
                && (kind != POLICY || wanted.iter().all(|it| it["resource"] != resource))
            {
                let fields = [
                    ("subject", &*subject),
                    ("policyType", kind),
                    ("resource", resource),
                ];
                edits.push(AccountRequest {
                    code: DELETE_ACL,
                    fields: fields.map(|(key, value)| (key, value.to_owned())).into(),
                    record: Value::Null,
                    summary: format!("revoked {resource} from user {}", user.name),
                });
            }
        }
        edits
    }
}

/// Returns the request that creates a user or updates its password and type, if needed. A user that
/// was disabled manually stays disabled.
fn user_request(user: &User, found: Option<&Value>) -> Option<AccountRequest> {
    let record = json!({"username": user.name, "password": user.secret_key.expose_secret(), "userType": "Normal"});
    let (code, verb) = match found {
        None => (CREATE_USER, "created"),
        Some(found)
            if ["password", "userType"]
                .iter()
                .any(|key| found[key] != record[key]) =>
        {
            (UPDATE_USER, "updated")
        }
        Some(_) => return None,
    };
    Some(AccountRequest {
        code,
        fields: vec![("username", user.name.clone())],
        record,
        summary: format!("{verb} user {}", user.name),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn declaration(owner: &str, users: &[(&str, &str, &[&str])]) -> DeclaredUsers {
        let user = |(name, key, topics): &(&str, &str, &[&str])| {
            let declared = json!({"name": name, "secretName": "s", "publish": topics});
            User::new(&serde_json::from_value(declared).unwrap(), (*key).into())
        };
        DeclaredUsers::new(owner, users.iter().map(user).collect())
    }

    /// The accounts after a first declaration.
    fn created(declaration: &DeclaredUsers) -> Accounts {
        let mut accounts = Accounts::default();
        for mut edit in declaration.edits(&Accounts::default(), "admin") {
            let table = if edit.code == CREATE_USER {
                &mut accounts.users
            } else {
                &mut accounts.acls
            };
            table.insert(edit.fields.remove(0).1, edit.record);
        }
        accounts
    }

    #[test]
    fn only_differences_are_sent_and_only_own_users_are_deleted() {
        let mut accounts = created(&declaration("a", &[("shop", "1", &["orders", "bills"])]));
        accounts.users.insert("manual".to_owned(), json!({}));
        let summaries = |declaration: DeclaredUsers, administrator| -> Vec<_> {
            let edits = declaration.edits(&accounts, administrator);
            edits.into_iter().map(|it| it.summary).collect()
        };
        assert!(
            summaries(
                declaration("a", &[("shop", "1", &["bills", "orders"])]),
                "admin"
            )
            .is_empty()
        );
        assert_eq!(
            summaries(
                declaration("a", &[("shop", "2", &["orders", "news"])]),
                "admin"
            ),
            [
                "updated user shop",
                "set the permissions of user shop",
                "revoked Topic:bills from user shop"
            ]
        );
        assert_eq!(
            summaries(declaration("a", &[]), "admin"),
            ["deleted user shop"]
        );
        assert!(
            summaries(declaration("a", &[]), "shop").is_empty(),
            "it has become the administrator"
        );
        assert!(
            summaries(declaration("b", &[]), "admin").is_empty(),
            "it was restored from another release"
        );
        let kept = declaration("a", &[]).keeping(vec!["shop".to_owned()]);
        assert!(summaries(kept, "admin").is_empty(), "its Secret is missing");
        let kept = declaration("a", &[]).keeping(vec!["sh*".to_owned()]);
        assert!(summaries(kept, "admin").is_empty(), "it was generated");
    }

    #[test]
    fn a_restore_names_the_declared_users_that_it_has_created() {
        let mut accounts = created(&declaration("a", &[("shop", "1", &[]), ("own", "1", &[])]));
        accounts.users.insert("manual".to_owned(), json!({}));
        let warning =
            |names: [&str; 2]| restore_warning(&accounts, &names.map(str::to_owned).into());
        assert!(warning(["manual", "shop"]).contains("declares: shop. "));
        assert_eq!(warning(["manual", "User:manual"]), "");
    }

    #[test]
    fn an_existing_subscriber_gets_the_right_to_read_offsets() {
        let declared = json!({"name": "shop", "secretName": "s", "publish": ["bills"], "subscribe": ["orders"], "groups": ["g"]});
        let user = User::new(&serde_json::from_value(declared).unwrap(), "1".into());
        let declaration = DeclaredUsers::new("a", vec![user]);
        let mut accounts = created(&declaration);
        let acl = accounts.acls.get_mut("User:shop").unwrap();
        let entries = &mut acl["policies"][0]["entries"];
        let wanted = entries.clone();
        for (index, resource, actions) in [
            (0, "Group:g", json!(["Get", "Sub"])),
            (1, "Topic:bills", json!(["Pub"])),
            (2, "Topic:orders", json!(["Get", "Sub"])),
        ] {
            assert_eq!(wanted[index]["resource"], resource);
            assert_eq!(wanted[index]["actions"], actions);
        }
        // What version 0.6.0 granted.
        entries[0]["actions"] = json!(["Sub"]);
        entries[2]["actions"] = json!(["Sub"]);
        let [edit] = &declaration.edits(&accounts, "admin")[..] else {
            panic!("expected one request");
        };
        assert_eq!(edit.code, UPDATE_ACL);
        assert_eq!(edit.record["policies"][0]["entries"], wanted);
    }

    #[test]
    fn a_user_that_others_made_is_taken_over_only_with_its_own_key() {
        let mut accounts = created(&declaration("other", &[("shop", "1", &[])]));
        for (name, kind) in [("manual", "Normal"), ("root", "Super")] {
            accounts
                .users
                .insert(name.to_owned(), json!({"password": "1", "userType": kind}));
        }
        for (name, key, is_refused) in [
            ("shop", "2", false),
            ("new", "2", false),
            ("manual", "1", false),
            ("manual", "2", true),
            ("root", "1", true),
        ] {
            let conflict = declaration("a", &[(name, key, &[])]).conflict(&accounts);
            assert_eq!(conflict.is_some(), is_refused, "{name} {key}");
        }
    }
}
