//! Completes a broker that has started without a store. RocketMQ would elect it as soon as it has the messages.

use std::time::{Duration, Instant};

use midships_client_rocketmq::accounts::{Accounts, Records};
use midships_pod_decisions::rocketmq::metadata::{Entries, Kind, Refill};

use super::configuration::LEARNER;
use super::state::INCOMPLETE;
use super::{controllers, entries};
use crate::environment::variable;
use crate::outcome::Result;
use crate::rocketmq::access::Keys;
use crate::rocketmq::calls::{self, Settings};
use crate::rocketmq::group::{self, Mode};
use crate::rocketmq::store;
use crate::{files, log};

/// After how many silent milliseconds a replica connects again.
const SILENCE: &str = "haHousekeepingInterval";
/// The replication thread looks at that every second.
const RECONNECTION: Duration = Duration::from_secs(2);
const RETRY: Duration = Duration::from_secs(30);
/// A broker that gets more bytes than this between two handshakes is still copying.
const BUSY: u64 = 256 << 20;

async fn accounts(address: &str, added: &Accounts) -> Result<Accounts> {
    let (client, mut found) = (calls::client()?, Accounts::default());
    let stores_users = !calls::settings(address)
        .await?
        .text("authenticationMetadataProvider")
        .is_empty();
    if let Some(credentials) = Keys::read()?
        .filter(|_| stores_users)
        .map(|keys| keys.credentials())
    {
        let (records, explain) = (
            Records {
                client: &client,
                credentials: &credentials,
                address,
            },
            |why| format!("cannot copy the users: {address}: {why}"),
        );
        let created = records.import(added).await.map_err(explain)?;
        if !created.is_empty() {
            log::say(&format!(
                "copied {} users and ACLs from the master",
                created.len()
            ));
        }
        records.export(&mut found).await.map_err(explain)?;
    }
    Ok(found)
}

fn names(accounts: Accounts) -> impl Iterator<Item = ((Kind, String), u64)> {
    accounts
        .users
        .into_keys()
        .chain(accounts.acls.into_keys())
        .map(|name| ((Kind::Account, name), 0))
}

/// Ends the broker's time as a learner, and gives it back its usual patience.
async fn admit() -> Result {
    let declared = Settings::declared();
    let silence = declared.number(SILENCE).unwrap_or(20_000).to_string();
    calls::update(
        &calls::own(),
        &[
            (LEARNER, &declared.is_on(LEARNER).to_string()),
            (SILENCE, &silence),
        ],
    )
    .await
}

#[derive(Default)]
pub(super) struct Refilling {
    refill: Refill,
    /// When it last connected or was seen to copy, and where its log ended then.
    reconnected: Option<(Instant, u64)>,
}

impl Refilling {
    /// Copies the users, which RocketMQ does not replicate, and returns an entry that is still missing.
    async fn lacks(
        &mut self,
        master: &str,
        mode: Mode,
        stores_users: bool,
    ) -> Result<Option<String>> {
        let (mut wanted, mut own) = (Entries::new(), Entries::new());
        if stores_users {
            let source = accounts(master, &Accounts::default()).await?;
            own.extend(names(accounts(&calls::own(), &source).await?));
            wanted.extend(names(source));
        }
        // A replica with a fixed role is never elected, and fetches the rest by itself.
        if mode == Mode::Elected {
            wanted.extend(entries::with_offsets(master).await?);
            own.extend(entries::with_offsets(&calls::own()).await?);
        }
        Ok(self.refill.lacks(&wanted, &own).map(entries::describe))
    }

    /// Whether the broker is in sync. The master learns only in the handshake whether a replica may be, so that is repeated, unless the
    /// broker is still copying the log.
    async fn has_joined(&mut self) -> Result<bool> {
        let Some((_, Some(election))) = controllers::find_leader(&variable("BROKER")).await else {
            return Ok(false);
        };
        let (id, end) = (
            store::volume().controller_id(),
            calls::log_end(&calls::own()).await?,
        );
        if election.in_sync.iter().any(|it| Some(it.id) == id)
            || Settings::declared().is_on(LEARNER)
        {
            return admit().await.map(|()| true);
        }
        match &mut self.reconnected {
            Some((then, _)) if then.elapsed() < RETRY => {}

            Some((then, had)) if end > *had + BUSY => (*then, *had) = (Instant::now(), end),
            _ => {
                calls::update(&calls::own(), &[(LEARNER, "false"), (SILENCE, "-1")]).await?;
                tokio::time::sleep(RECONNECTION).await;
                admit().await?;
                self.reconnected = Some((Instant::now(), end));
            }
        }
        Ok(false)
    }

    pub(super) async fn round(&mut self, mode: Mode) -> Result {
        if !files::exists(INCOMPLETE) {
            return Ok(());
        }
        // The pod's readiness reports a silent broker.
        let Ok(own) = calls::settings(&calls::own()).await else {
            return Ok(());
        };
        if own.id() == Some(0) {
            admit().await?;
            return files::remove(INCOMPLETE);
        }
        for peer in group::candidates() {
            if own.id().is_none() || !calls::is_master(&peer.address()).await {
                continue;
            }
            let stores_users = !own.text("authenticationMetadataProvider").is_empty();
            if self.reconnected.is_none()
                && let Some(entry) = self.lacks(&peer.address(), mode, stores_users).await?
            {
                return Err(format!(
                    "this broker cannot be elected yet: it has not fetched {entry}"
                )
                .into());
            }
            if mode != Mode::Elected || self.has_joined().await? {
                return files::remove(INCOMPLETE);
            }
        }
        Ok(())
    }
}
