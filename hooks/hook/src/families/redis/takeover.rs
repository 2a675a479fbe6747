//! Checks the source of a takeover, which is an external Redis that this release replicates from
//! and then replaces. It looks for state that replication does not copy, and for clients that still
//! use the source.

use std::collections::BTreeSet;

use midships_client_redis::{Client, Connection, InfoFields};
use midships_engine::step::Problem;
use midships_model::redis::replication::{Replication, Role};
use midships_model::redis::takeover::{SourceWritePolicy, TakeoverSettings};
use midships_model::view::ReleaseValues;
use midships_operations_redis::DesiredRelease;
use midships_operations_redis::standby::{CONFIG_FILE, CUTOVER_FENCE};
use serde_json::Value;

use super::counts::successful_calls;
use super::{credentials, source};
use crate::input::arguments::SecretMounts;

/// The ACL user that a midships server has while it waits for a restore.
const RESTORE_USER: &str = "midships-restore";

/// The external Redis that a takeover replicates from, as the values describe it.
pub(crate) struct TakeoverSource {
    settings: TakeoverSettings,
    address: String,
    is_standby: bool,
    client: Client,
    /// The addresses of this release's servers, and its client for them.
    own: (Vec<String>, Option<Client>),
}

/// The client activity on a takeover's source after the cutover.
#[derive(Debug, Default, PartialEq)]
struct SourceActivity {
    /// The servers that accept writes again.
    open: Vec<String>,
    /// The write commands that they have run since they restarted.
    writes: u64,
    subscribers: usize,
}

impl TakeoverSource {
    pub(crate) fn of(values: &Value) -> Option<Self> {
        // Parse the values as the user set them, because the effective replication settings of a
        // primary omit the source's host.
        let values = ReleaseValues::of(values);
        let replication: Replication = values.replication().parse()?;
        let settings: TakeoverSettings = values.takeover().parse()?;
        let is_standby = replication.role == Role::Standby;
        let has_ended =
            replication.role == Role::Primary && settings.source_writes == SourceWritePolicy::Stop;
        let client = source::client("takeover", &settings.authentication).ok()?;
        ((settings.enabled || has_ended) && !replication.primary_host.is_empty()).then(|| Self {
            address: format!("{}:{}", replication.primary_host, replication.primary_port),
            settings,
            is_standby,
            client,
            own: (Vec::new(), None),
        })
    }

    /// Records the servers of the release that takes over, because the source's address may resolve
    /// to them later.
    pub(crate) fn replaced_by(mut self, release: &DesiredRelease, access: &SecretMounts) -> Self {
        let addresses = release.servers().map(|server| server.address.clone());
        self.own = (addresses.collect(), credentials::client(access).ok());
        self
    }

    /// Refuses a source that does not allow replication. Also refuses turning off
    /// `takeover.enabled` if clients have written to the source since the cutover.
    pub(crate) async fn refusal(&self) -> Option<Problem> {
        if self.is_standby {
            let mut server = self.client.connect(&self.address).await.ok()?;
            return (!allows_replication(&mut server, &self.settings.authentication.username).await).then(|| {
                Problem::new(
                    "takeover",
                    format!("{} does not allow PSYNC, so nothing can replicate from it", self.address),
                    "allow PSYNC and REPLCONF for this user. Managed services usually do not: export a dump.rdb there, and restore it \
                     with restore.enabled instead",
                )
            });
        }
        if self.settings.enabled {
            return None;
        }
        let activity = self.activity().await;
        (activity.writes > 0).then(|| {
            Problem::new(
                "takeover.enabled",
                reopened(&activity),
                "move the remaining clients and copy what you need from the source. Then stop the source, or set \
                 takeover.sourceWrites to AlreadyStopped",
            )
        })
    }

    /// Warns about ACL users that are not copied, and about clients that still use the source.
    /// `values` are those of the release.
    pub(crate) async fn warnings(&self, values: &Value) -> Vec<String> {
        let mut warnings = Vec::new();
        let declared = ReleaseValues::of(values).authentication().users();
        let mut missing = self.users().await;
        missing.retain(|name| {
            !["default", RESTORE_USER].contains(&name.as_str())
                && declared.iter().all(|user| user.name() != name)
        });
        if self.settings.enabled && !missing.is_empty() {
            warnings.push(format!(
                "these ACL users of the source are not copied: {}. Declare them in authentication.users before you move their clients",
                Vec::from_iter(missing).join(", ")
            ));
        }
        if !self.is_standby {
            let activity = self.activity().await;
            warnings.extend((!activity.open.is_empty()).then(|| reopened(&activity)));
            warnings.extend((activity.subscribers > 0).then(|| {
                format!(
                    "{} subscribers are still connected to the source, and get nothing that is published here. Point them at this \
                     release, then run CLIENT KILL TYPE pubsub on each server of the source",
                    activity.subscribers
                )
            }));
        }
        warnings
    }

    /// Collects the ACL users from every server of the source, because replication does not copy
    /// users even between the source's own servers.
    async fn users(&self) -> BTreeSet<String> {
        let mut users = BTreeSet::new();
        for (_, mut server, _) in self.servers().await {
            let list = server.ask(&["ACL", "USERS"]).await.ok();
            users.extend(
                list.and_then(|list| redis::from_redis_value::<Vec<String>>(list).ok())
                    .unwrap_or_default(),
            );
        }
        users
    }

    /// Connects to the source's servers that respond. Returns none if the source's address now
    /// resolves to this release.
    async fn servers(&self) -> Vec<(String, Connection, InfoFields)> {
        let (mut found, mut pending) =
            (Vec::<(_, _, InfoFields)>::new(), vec![self.address.clone()]);
        while let Some(address) = pending.pop() {
            let Ok(mut server) = self.client.connect(&address).await else {
                continue;
            };
            let info = InfoFields::of(&server.text(&["INFO", "all"]).await.unwrap_or_default());
            let is_known = found
                .iter()
                .any(|known| known.2.text("run_id") == info.text("run_id"));
            if !is_known {
                if self.is_own(&info).await {
                    return Vec::new();
                }
                pending.extend(info.replication_peers());
                found.push((address, server, info));
            }
        }
        found
    }

    /// Whether a server belongs to this release. The source's credentials are tried too, because an
    /// upgrade may be changing the release's own.
    async fn is_own(&self, server: &InfoFields) -> bool {
        if server.text("config_file") != Some(CONFIG_FILE) {
            return false;
        }
        for address in &self.own.0 {
            for client in self.own.1.iter().chain([&self.client]) {
                if let Ok(mut own) = client.connect(address).await
                    && let Ok(info) = own.text(&["INFO", "server"]).await
                    && InfoFields::of(&info).text("run_id") == server.text("run_id")
                {
                    return true;
                }
            }
        }
        false
    }

    async fn activity(&self) -> SourceActivity {
        let mut activity = SourceActivity::default();
        for (address, mut server, info) in self.servers().await {
            let clients = server
                .text(&["CLIENT", "LIST", "TYPE", "pubsub"])
                .await
                .unwrap_or_default();
            activity.subscribers += clients
                .lines()
                .filter(|line| !line.contains(" name=sentinel-"))
                .count();
            if self.settings.source_writes == SourceWritePolicy::Stop
                && info.text("role") == Some("master")
                && !is_fenced(&mut server).await
            {
                activity.writes += writes(&mut server, &info).await;
                activity.open.push(address);
            }
        }
        activity
    }
}

fn reopened(activity: &SourceActivity) -> String {
    format!(
        "the source at {} accepts writes again, probably after a restart, and has received {} that this release lacks",
        activity.open.join(", "),
        activity.writes
    )
}

async fn is_fenced(server: &mut Connection) -> bool {
    let setting = server
        .ask(&["CONFIG", "GET", "min-replicas-to-write"])
        .await
        .ok();
    let setting = setting.and_then(|pair| redis::from_redis_value::<(String, u64)>(pair).ok());
    setting.is_none_or(|(_, minimum)| minimum >= CUTOVER_FENCE)
}

/// The successful write commands in a server's statistics. A restart resets them, and loading the data does not count.
async fn writes(server: &mut Connection, info: &InfoFields) -> u64 {
    let mut total = 0;
    for (name, line) in info
        .all()
        .filter_map(|(name, line)| Some((name.strip_prefix("cmdstat_")?, line)))
    {
        if server.replicates(name).await.unwrap_or(false) {
            total += successful_calls(line);
        }
    }
    total
}

/// Whether `user` may run `PSYNC`. Without arguments the command has no effect, and its error shows
/// whether it exists.
async fn allows_replication(server: &mut Connection, user: &str) -> bool {
    let error = server
        .ask(&["PSYNC"])
        .await
        .err()
        .map(|error| error.to_string())
        .unwrap_or_default();
    let user = if user.is_empty() { "default" } else { user };
    let permission = server
        .text(&["ACL", "DRYRUN", user, "PSYNC", "?", "-1"])
        .await
        .unwrap_or_default();
    !["unknown command", "NOPERM", "not allowed"]
        .iter()
        .any(|word| error.contains(word))
        && !permission.contains("no permissions")
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::{TcpListener, TcpStream};

    use serde_json::json;

    use super::*;
    use crate::kubernetes::connection::block_on;

    /// Responds as a midships master without a fence that has run three writes.
    fn respond(stream: &TcpStream, run_id: &str) -> Option<()> {
        let bulk = |text: &str| format!("${}\r\n{text}\r\n", text.len());
        let list = |items: &[&str]| {
            let items: Vec<_> = items.iter().map(|item| bulk(item)).collect();
            format!("*{}\r\n{}", items.len(), items.concat())
        };
        let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
        loop {
            let count: usize = lines.next()?.strip_prefix('*')?.parse().ok()?;
            let words: Vec<_> = lines.by_ref().take(2 * count).collect();
            let response = match words[1].as_str() {
                "INFO" => bulk(&format!(
                    "run_id:{run_id}\r\nconfig_file:{CONFIG_FILE}\r\nrole:master\r\ncmdstat_set:calls=3\r\n"
                )),
                "CONFIG" => list(&["min-replicas-to-write", "0"]),
                "ACL" => list(&["default", "midships-restore", "shop"]),
                "COMMAND" => "*1\r\n*3\r\n+set\r\n:-3\r\n*1\r\n+write\r\n".to_owned(),
                "CLIENT" => bulk(""),
                _ => "+OK\r\n".to_owned(),
            };
            let mut writer = stream;
            writer.write_all(response.as_bytes()).ok()?;
        }
    }

    /// The port of such a server.
    fn server(run_id: &'static str) -> u16 {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                std::thread::spawn(move || respond(&stream, run_id));
            }
        });
        port
    }

    /// The source of a release whose server has the run ID `new`.
    fn source_with(run_id: &'static str, is_enabled: bool) -> TakeoverSource {
        let values = json!({
            "replication": {"role": "Primary", "primaryHost": "127.0.0.1", "primaryPort": server(run_id)},
            "takeover": {"enabled": is_enabled, "sourceWrites": "Stop"},
        });
        let mut source = TakeoverSource::of(&values).unwrap();
        source.own.0 = vec![format!("127.0.0.1:{}", server("new"))];
        source
    }

    #[test]
    fn late_writes_to_another_midships_release_are_refused() {
        let refusal = |run_id| block_on(source_with(run_id, false).refusal()).unwrap();
        assert!(refusal("old").unwrap().why.contains("has received 3"));
        assert!(refusal("new").is_none(), "the address has moved");
    }

    #[test]
    fn only_the_users_of_applications_are_reported_as_missing() {
        let warnings = block_on(source_with("old", true).warnings(&json!({}))).unwrap();
        assert!(warnings[0].contains("not copied: shop."), "{warnings:?}");
    }

    #[test]
    fn the_source_is_still_checked_after_the_cutover() {
        let address = |writes: &str| {
            let replication = json!({"role": "Primary", "primaryHost": "old"});
            TakeoverSource::of(
                &json!({"replication": replication, "takeover": {"sourceWrites": writes}}),
            )
            .map(|source| source.address)
        };
        assert_eq!(address("Stop").as_deref(), Some("old:6379"));
        assert_eq!(address("AlreadyStopped"), None);
    }
}
