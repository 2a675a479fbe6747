//! Reads the RocketMQ credentials, and checks that the brokers accept them.

use std::path::Path;

use futures::future::join_all;
use midships_client_rocketmq::answer::NO_PERMISSION;
use midships_client_rocketmq::credentials::ACL_EXCEPTION;
use midships_client_rocketmq::{CallError, Client, Credentials, Reply, Request};
use midships_engine::step::Problem;
use midships_model::rocketmq::Values;
use midships_model::rocketmq::access_control::{
    ACCESS_KEY, ACCESS_KEY_MARKS, ACCOUNTS_HOME, ACCOUNTS_KEY, LONGEST_CREDENTIAL, SECRET_KEY,
    SECRET_KEY_MARKS, SHORTEST_OF_ACCOUNTS, is_credential,
};
use midships_model::rocketmq_topic_transfer::AccessControl;
use midships_operations_rocketmq::Broker;
use midships_operations_rocketmq::transfer_topic::wish::{BrokerGroupFilter, TransferRequest};

use super::wanted::DesiredRelease;

/// The field that names the Secret, in every chart that has one.
const FIELD: &str = "accessControl.secretName";
/// The broker setting that is present if the broker signs its requests to other brokers.
const INNER_CREDENTIALS: &str = "innerClientAuthenticationCredentials";

/// The broker setting that equals `ACCOUNTS_HOME` if the broker started with the Secret's accounts.
const HOME: &str = "rocketmqHome";

/// Reads the credentials from a mounted Secret. Returns `None` if no directory is given.
///
/// # Errors
///
/// Fails if a key is missing or contains invalid characters.
pub(crate) fn read(directory: Option<&Path>) -> Result<Option<Credentials>, Problem> {
    let Some(directory) = directory else {
        return Ok(None);
    };
    let read = |key: &str, marks: &str| {
        let content = std::fs::read_to_string(directory.join(key)).unwrap_or_default();
        let content = content.trim_end_matches('\n');
        if is_credential(content, marks) {
            return Ok(content.to_owned());
        }
        let why = if content.is_empty() {
            format!(
                "the Secret does not exist, or its key `{key}` is missing or empty ({})",
                directory.display()
            )
        } else {
            format!(
                "key `{key}` of the Secret must have at most {LONGEST_CREDENTIAL} characters, and \
                 only letters, digits and {marks}"
            )
        };
        Err(Problem {
            object: FIELD.to_owned(),
            why,
            remedy: format!(
                "create a Secret with valid keys `{ACCESS_KEY}` and `{SECRET_KEY}` in the \
                 release's namespace, or set {FIELD} to another Secret"
            ),
        })
    };
    let access_key = read(ACCESS_KEY, ACCESS_KEY_MARKS)?;
    let secret_key = read(SECRET_KEY, SECRET_KEY_MARKS)?;
    Ok(Some(Credentials::new(access_key, secret_key.into())))
}

/// Reads the keys of a transfer's source and target. A side may have none, unless the values name its Secret.
///
/// # Errors
///
/// As [`read`].
pub(crate) fn read_sides(
    directory: Option<&Path>,
    named: &AccessControl,
) -> Result<[Option<Credentials>; 2], Problem> {
    let side = |subdirectory: &str, secret: &str| {
        let directory = directory.map(|directory| directory.join(subdirectory));
        read(
            directory
                .filter(|it| !secret.is_empty() || it.join(ACCESS_KEY).exists())
                .as_deref(),
        )
    };
    Ok(
        match (
            side("", &named.secret_name)?,
            side("target", &named.target_secret_name)?,
        ) {
            (None, target) => [target, None],
            (source, target) => [source, target],
        },
    )
}

/// Checks that brokers which read an accounts file can start with the Secret. Otherwise, they would
/// fail only after they were stopped.
///
/// # Errors
///
/// Fails if a name or key is too short for these versions, or the administrator cannot be inserted
/// into the accounts file.
pub(crate) fn check_accounts(directory: Option<&Path>, values: &Values) -> Result<(), Problem> {
    let Some(directory) = directory.filter(|_| {
        values.brokers.enabled
            && values
                .access_control
                .reads_accounts(&values.brokers.image.tag)
    }) else {
        return Ok(());
    };
    let text = |key: &str| std::fs::read_to_string(directory.join(key)).unwrap_or_default();
    let administrator = [ACCESS_KEY, SECRET_KEY].map(|key| (key, text(key).trim_end().len()));
    let problem = |why: String| Problem {
        object: FIELD.to_owned(),
        why,
        remedy: format!(
            "correct the Secret: `{ACCOUNTS_KEY}` needs an `accounts:` line followed by a YAML \
             block list, and each accessKey and secretKey needs at least {SHORTEST_OF_ACCOUNTS} \
             characters"
        ),
    };
    for (key, length) in administrator {
        if length < SHORTEST_OF_ACCOUNTS {
            return Err(problem(format!(
                "key `{key}` of the Secret has {length} characters, which is too short for \
                 RocketMQ {}",
                values.brokers.image.tag
            )));
        }
    }
    let accounts = text(ACCOUNTS_KEY);
    if accounts.is_empty() {
        return Ok(());
    }
    let name = text(ACCESS_KEY);
    accounts_defect(&accounts, name.trim_end()).map_or(Ok(()), |why| {
        Err(problem(format!("key `{ACCOUNTS_KEY}` of the Secret {why}")))
    })
}

/// Returns why the administrator cannot be inserted into the accounts file. The file is read line
/// by line, because the pod's script has no YAML parser either.
fn accounts_defect(accounts: &str, administrator: &str) -> Option<String> {
    let lines: Vec<_> = accounts.lines().map(str::trim_end).collect();
    let mut heads = lines
        .iter()
        .enumerate()
        .filter(|(_, line)| line.starts_with("accounts:"));
    let (Some((head, &"accounts:")), None) = (heads.next(), heads.next()) else {
        return Some("must have exactly one line that contains only `accounts:`".to_owned());
    };
    let mut below = lines[head + 1..].iter().map(|line| line.trim_start());
    let first = below.find(|line| !line.is_empty() && !line.starts_with('#'));
    if !first.is_some_and(|line| line.starts_with("- ")) {
        return Some("lists no account under `accounts:`".to_owned());
    }
    for (number, line) in (1..).zip(&lines) {
        let entry = line.trim_start().trim_start_matches("- ").trim_start();
        let Some((key, value)) = entry.split_once(':') else {
            continue;
        };
        let value = value
            .split(" #")
            .next()
            .unwrap_or_default()
            .trim()
            .trim_matches(['"', '\'']);
        if [ACCESS_KEY, SECRET_KEY].contains(&key) && value.len() < SHORTEST_OF_ACCOUNTS {
            return Some(format!(
                "has a `{key}` in line {number} that is too short for this RocketMQ version"
            ));
        }
        if key == ACCESS_KEY && value == administrator {
            return Some(format!(
                "lists the administrator in line {number}; remove that entry, because the chart \
                 adds it"
            ));
        }
    }
    None
}

/// Returns a problem if a broker rejects the credentials. Each broker stores its own users, so all
/// are queried. Brokers that do not respond are ignored.
pub(crate) async fn refusal(
    client: &Client,
    credentials: Option<&Credentials>,
    wanted: &DesiredRelease,
    is_before: bool,
) -> Option<Problem> {
    let (brokers, must_sign) = match wanted {
        DesiredRelease::Rocketmq { file } => (
            file.desired().brokers,
            is_before && file.values.access_control.enforced,
        ),
        DesiredRelease::TopicTransfer(file) => (
            masters_of(client, &TransferRequest::of(file, false)).await,
            false,
        ),
    };
    let asked = brokers.iter().map(|broker| async move {
        let answer = client
            .call(&broker.address, &Request::BrokerConfiguration)
            .await;
        credentials_problem(
            broker,
            answer.map(|answer| answer.reply),
            credentials,
            must_sign,
        )
    });
    join_all(asked).await.into_iter().flatten().next()
}

/// The masters on the source and target side of a topic transfer, as the name servers list them.
pub(crate) async fn masters_of(client: &Client, wish: &TransferRequest) -> Vec<Broker> {
    let asked = wish
        .name_servers
        .iter()
        .map(|server| client.call(server, &Request::ClusterInfo));
    let lists: Vec<_> = join_all(asked)
        .await
        .into_iter()
        .filter_map(|answer| match answer.map(|answer| answer.reply) {
            Ok(Reply::ClusterInfo(list)) => Some(list),
            _ => None,
        })
        .collect();
    let lists: Vec<_> = lists.iter().collect();
    let of = |side: &BrokerGroupFilter| side.masters(&lists);
    [of(&wish.source), of(&wish.target)].concat()
}

/// Returns the credentials problem that a broker's response shows, if any.
fn credentials_problem(
    broker: &Broker,
    answer: Result<Reply, CallError>,
    credentials: Option<&Credentials>,
    must_sign: bool,
) -> Option<Problem> {
    match answer {
        Err(CallError::Declined { code, remark, .. })
            if code == NO_PERMISSION || remark.contains(ACL_EXCEPTION) =>
        {
            Some(match credentials {
                Some(credentials) => Problem {
                    object: FIELD.to_owned(),
                    why: format!(
                        "broker {} rejects the Secret's user `{}`: {remark}",
                        broker.address,
                        credentials.access_key()
                    ),
                    remedy: "if the keys were changed in the Secret, put the old ones back. \
                             For another administrator, create the user first: with `mqadmin createUser` on RocketMQ 5, or \
                             in the accounts of the current Secret on RocketMQ 4. A transfer between two \
                             administrators also needs accessControl.targetSecretName"
                        .to_owned(),
                },
                None => Problem {
                    object: FIELD.to_owned(),
                    why: format!(
                        "broker {} requires authentication, but no Secret is set: {remark}",
                        broker.address
                    ),
                    remedy: "set accessControl.secretName to an administrator's Secret, which is \
                             FULLNAME-keys for generated keys. To disable access control, keep \
                             that name in the upgrade that sets accessControl.enforced=false"
                        .to_owned(),
                },
            })
        }
        Ok(Reply::Configuration(configuration))
            if must_sign
                && !configuration.contains_key(INNER_CREDENTIALS)
                && configuration
                    .get(HOME)
                    .is_none_or(|home| home != ACCOUNTS_HOME) =>
        {
            Some(Problem {
                object: "accessControl.enforced".to_owned(),
                why: format!(
                    "broker {} has no users yet; enforcing ACLs before it restarts with the \
                     Secret would cause authentication failures",
                    broker.address
                ),
                remedy: format!(
                    "first upgrade with only {FIELD}, configure credentials in all clients, then \
                     set accessControl.enforced to true"
                ),
            })
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use midships_client_rocketmq::{DecodeError, ProductVersion};

    use super::*;

    fn directory(keys: &[(&str, &str)]) -> tempfile::TempDir {
        let directory = tempfile::tempdir().unwrap();
        for (key, content) in keys {
            std::fs::write(directory.path().join(key), content).unwrap();
        }
        directory
    }

    #[test]
    fn a_secret_is_read_with_or_without_the_end_of_a_line() {
        let secret = directory(&[("accessKey", "admin\n"), ("secretKey", "s3cret!")]);
        let read = read(Some(secret.path())).unwrap().unwrap();
        assert_eq!(read.access_key(), "admin");
        assert!(super::read(None).unwrap().is_none());
    }

    #[test]
    fn a_secret_that_cannot_be_used_is_refused_with_its_key() {
        for (keys, told) in [
            (&[][..], "`accessKey`"),
            (&[("accessKey", "admin")][..], "`secretKey`"),
            (
                &[("accessKey", "ad min"), ("secretKey", "x")][..],
                "`accessKey`",
            ),
            (
                &[("accessKey", "admin"), ("secretKey", "a\"b")][..],
                "`secretKey`",
            ),
        ] {
            let secret = directory(keys);
            let problem = read(Some(secret.path())).unwrap_err();
            assert!(problem.why.contains(told), "{problem:?}");
            assert!(!problem.why.contains("a\"b"), "{problem:?}");
            assert_eq!(problem.object, FIELD);
        }
    }

    #[test]
    fn accounts_are_judged_as_the_pod_will_write_them() {
        let fit = "globalWhiteRemoteAddresses:\naccounts:\n\n# shop\n  - accessKey: shop-orders\n    \
             secretKey: \"s3cret!\" # new\n";
        assert_eq!(accounts_defect(fit, "administrator"), None);
        for (accounts, told) in [
            ("{\"accounts\": []}", "one line"),
            ("accounts: []\n", "one line"),
            ("accounts:\naccounts:\n", "one line"),
            ("accounts:\nother: 1\n", "no account"),
            ("accounts:\n- accessKey: shop\n", "line 2"),
            ("accounts:\n- secretKey: 's3cret'\n", "line 2"),
            (
                "accounts:\n- admin: true\n  accessKey: administrator\n",
                "line 3",
            ),
        ] {
            let why = accounts_defect(accounts, "administrator").unwrap();
            assert!(
                why.contains(told) && !why.contains("s3cret"),
                "{accounts}: {why}"
            );
        }
    }

    #[test]
    fn accounts_are_judged_for_brokers_that_read_them() {
        let secret = directory(&[
            (ACCESS_KEY, "administrator"),
            (SECRET_KEY, "a-long-secret"),
            (ACCOUNTS_KEY, "{}"),
        ]);
        let mut values = Values::default();
        "administrator".clone_into(&mut values.access_control.secret_name);
        for (tag, is_fit) in [("5.4.0", true), ("4.9.7", false)] {
            tag.clone_into(&mut values.brokers.image.tag);
            assert_eq!(
                check_accounts(Some(secret.path()), &values).is_ok(),
                is_fit,
                "{tag}"
            );
            assert!(check_accounts(None, &values).is_ok());
        }
        let short = directory(&[(ACCESS_KEY, "admin\n"), (SECRET_KEY, "a-long-secret")]);
        let problem = check_accounts(Some(short.path()), &values).unwrap_err();
        assert!(problem.why.contains("`accessKey`"), "{problem:?}");
    }

    #[test]
    fn a_broker_that_refuses_or_has_no_users_is_named() {
        let master = Broker {
            pod: "pod".to_owned(),
            address: "orders-broker-0-master:10911".to_owned(),
            cluster: "orders".to_owned(),
            name: "orders-0".to_owned(),
            id: Some(0),
        };
        let declined = || {
            let (version, code, remark) = (
                ProductVersion(0),
                NO_PERMISSION,
                "check signature failed.".to_owned(),
            );
            let source = DecodeError::Declined {
                version,
                code,
                remark: remark.clone(),
            };
            CallError::Declined {
                address: master.address.clone(),
                request: "broker configuration".to_owned(),
                version,
                code,
                remark,
                source,
            }
        };
        let credentials = Credentials::new("admin".to_owned(), "s3cret".to_owned().into());
        let signed =
            credentials_problem(&master, Err(declined()), Some(&credentials), false).unwrap();
        assert!(signed.why.contains("`admin`") && signed.why.contains("check signature failed."));
        assert!(!format!("{signed:?}").contains("s3cret"));
        let unsigned = credentials_problem(&master, Err(declined()), None, false).unwrap();
        assert!(
            unsigned.why.contains("requires authentication"),
            "{unsigned:?}"
        );

        let configuration = |keys: &[&str]| {
            let pairs = keys.iter().map(|key| ((*key).to_owned(), "x".to_owned()));
            Reply::Configuration(pairs.collect::<BTreeMap<_, _>>())
        };
        let lacking = || configuration(&["brokerPermission"]);
        let early = credentials_problem(&master, Ok(lacking()), Some(&credentials), true).unwrap();
        assert_eq!(early.object, "accessControl.enforced");
        assert_eq!(
            credentials_problem(&master, Ok(lacking()), Some(&credentials), false),
            None
        );
        let pairs = [(HOME.to_owned(), ACCOUNTS_HOME.to_owned())];
        for prepared in [
            configuration(&["brokerPermission", INNER_CREDENTIALS]),
            Reply::Configuration(BTreeMap::from(pairs)),
        ] {
            assert_eq!(
                credentials_problem(&master, Ok(prepared), Some(&credentials), true),
                None
            );
        }
    }
}
