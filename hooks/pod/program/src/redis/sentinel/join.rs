//! Brings a server into its group: it finds the master and copies it, or becomes the master if no other has newer data.

use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_pod_decisions::redis::election::{
    Decision, Member, Named, Role, SentinelReport, Sentinels, Survey,
};
use midships_pod_decisions::redis::history::History;
use tokio::sync::Mutex;
use tokio::time::sleep;

use super::survey::{self, BEFORE_TIME, BLANK_ORDINALS};
use crate::environment::variable;
use crate::log::{self, Complaint};
use crate::outcome::Result;
use crate::redis::image::{self, Version};
use crate::redis::keeper::Keeper;
use crate::redis::sentinels::{self, Addresses, Release};
use crate::redis::session::{Local, Replication, Session};
use crate::redis::settings::{CLOSED, Keeps, NOBODY, Settings};
use crate::redis::standby;
use crate::{absence, files, pins, status};

const SECOND: Duration = Duration::from_secs(1);
/// How often a replica with a link checks that the Sentinels name its master.
const RECHECK: Duration = Duration::from_secs(30);

/// A survey as of a start.
fn survey_of<'a>(
    release: &Release,
    members: &'a [Member],
    reports: &'a [Option<SentinelReport>],
) -> Survey<'a> {
    let settings = Settings::declared();
    Survey {
        me: release.me(),
        members,
        sentinels: Sentinels(reports),
        follows: None,
        min_replicas: settings
            .value("min-replicas-to-write")
            .and_then(|it| it.parse().ok())
            .unwrap_or(0),
        is_cache: settings.keeps() == Keeps::Nothing,
        masterless: 0,
        patience: variable("PATIENCE_SECONDS").parse().unwrap_or(60),
        given_up: &[],
    }
}

/// An empty volume shows no version. If a newer server joined and were promoted, the others could not sync from it.
async fn peer_version_fault(version: &Version, addresses: &Addresses) -> Option<String> {
    let pins = pins::read();
    if pins.is_compared
        || !pins
            .defaulted
            .lines()
            .any(|line| line.starts_with("version="))
    {
        return None;
    }
    let release = Release::listed(addresses).await;
    let (major, minor) = version.series;
    release.servers.iter().zip(survey::peers(&release, None).await).find_map(|(pod, peer)| {
        let info = peer.response?.info;
        let running = info.text("valkey_version").or(info.text("redis_version"))?;
        let fix = "Set version, and delete this pod.";
        (image::series(running)? != version.series)
            .then(|| format!("[default-changed] not starting: {pod} runs {running}, but the default of this chart is {major}.{minor}. {fix}"))
    })
}

/// Waits while the Sentinels may promote a replica that has the writes which this server's disk lacks, and then configures the server
/// to start isolated.
pub(in crate::redis) async fn prepare(
    settings: &mut Settings,
    history: &History,
    version: &Version,
) -> Result {
    let addresses = Addresses::default();
    let own = addresses.own().await?;
    if history.age.time == 0 {
        status::await_no_fault(async || peer_version_fault(version, &addresses).await).await;
    }
    let (began, mut notice) = (Instant::now(), Complaint::default());
    loop {
        let release = Release::look(&addresses).await;
        let reports = release.reports();
        if Sentinels(&reports).named().and_then(|named| named.member) != Some(release.me()) {
            break;
        }
        let mut members = survey::members(&survey::peers(&release, None).await);
        if let Some(me) = members.get_mut(release.me()) {
            *me = Member {
                role: Role::Isolated,
                age: history.age,
                led: history.led(),
                origin: history.origin(),
                ..*me
            };
        }
        let survey = survey_of(&release, &members, &reports);
        if !survey.stands_back() || began.elapsed().as_secs() >= survey.patience {
            break;
        }
        notice.note(Err(
            "this server was the master; waiting for the Sentinels to fail over to a replica"
                .into(),
        ));
        sleep(SECOND / 2).await;
    }
    // The Sentinels may still name this server, and most clients do not check its role.
    settings.add(&format!(
        "replica-announce-ip {own}\nreplicaof {NOBODY}\nreplica-priority 0\nmin-replicas-to-write {CLOSED}\nreplica-serve-stale-data no\n\
         pidfile {}{BEFORE_TIME}{}",
        files::spelled("/run/redis"),
        history.age.time
    ));
    Ok(())
}

struct Joiner<'a> {
    local: &'a Local,
    keeper: &'a Mutex<Keeper>,
    addresses: Addresses,
    masterless_since: Option<Instant>,
    /// When the Sentinels last named the master of this replica.
    checked: Option<Instant>,
    wait: absence::Wait,
    hidden: Complaint,
}

pub(in crate::redis) async fn run(local: &Local, keeper: &Mutex<Keeper>) {
    let mut joiner = Joiner {
        local,
        keeper,
        addresses: Addresses::default(),
        masterless_since: None,
        checked: None,
        wait: absence::Wait::default(),
        hidden: Complaint::default(),
    };
    local.await_loaded().await;
    let (began, mut complaint) = (Instant::now(), Complaint::default());
    loop {
        complaint.note(joiner.round().await);
        let is_starting = began.elapsed() < RECHECK && !keeper.lock().await.facts.has_joined;
        sleep(if is_starting { SECOND / 4 } else { SECOND }).await;
    }
}

impl Joiner<'_> {
    async fn round(&mut self) -> Result {
        let (has_joined, is_steady) = {
            let facts = &self.keeper.lock().await.facts;
            (facts.has_joined, facts.silence < 3)
        };
        if has_joined && is_steady && self.checked.is_some_and(|then| then.elapsed() < RECHECK) {
            self.masterless_since = None;
            return Ok(());
        }
        let server = self.local.get().await?;
        let (release, info) = (
            Release::listed(&self.addresses).await,
            server.info(&["INFO", "replication"]).await?,
        );
        let upstream = info
            .text("master_host")
            .and_then(|host| release.member(host));
        let is_standby = server.setting("replica-announce-ip").await? == standby::ANNOUNCED;
        if is_standby && !has_joined {
            serve_reads(&server).await?;
            self.keeper.lock().await.facts.has_joined = true;
            log::say("this server is now a standby");
        }
        // Only a hook Job gives a server that has joined a master outside the release, and only a Job takes it away.
        if is_standby || (has_joined && upstream.is_none()) {
            (self.checked, self.masterless_since) = (Some(Instant::now()), None);
            return absence::end();
        }
        self.decide(&server, has_joined).await
    }

    async fn decide(&mut self, server: &Session, has_joined: bool) -> Result {
        let sentinels = async {
            let release = Release::look(&self.addresses).await;
            (survey::reports(&release).await, release)
        };
        let (reports, release) = sentinels.await;
        let peers = survey::peers(&release, Some(self.local)).await;
        let hidden = release
            .servers
            .iter()
            .zip(&peers)
            .find(|(_, peer)| peer.hides_facts());
        let advice = |(pod, _)| {
            format!(
                "cannot reach port {} of {pod}: NetworkPolicies must allow it among the release's pods",
                status::port()
            )
        };
        self.hidden.note(
            hidden
                .map(advice)
                .map_or(Ok(()), |advice| Err(advice.into())),
        );
        let Some(own) = peers
            .get(release.me())
            .and_then(|peer| peer.response.as_ref())
            .map(|it| &it.info)
        else {
            return Ok(());
        };
        let (members, consent) = (survey::members(&peers), absence::given_up());
        let given_up: Vec<_> = (0..members.len())
            .filter(|member| consent.contains(&release.servers[*member]))
            .collect();
        let upstream = own
            .text("master_host")
            .and_then(|host| release.member(host));
        let mut survey = Survey {
            follows: upstream.filter(|_| own.is_linked()),
            given_up: &given_up,
            ..survey_of(&release, &members, &reports)
        };
        self.masterless_since = survey
            .is_masterless()
            .then(|| self.masterless_since.unwrap_or_else(Instant::now));
        survey.masterless = self
            .masterless_since
            .map_or(0, |since| since.elapsed().as_secs());
        let decision = survey.decide();
        // Consent outlasts a moment without a majority of the Sentinels.
        let has_master = self.masterless_since.is_none() && survey.sentinels.has_quorum();
        if has_master || (decision == Decision::Wait && survey.newest() != survey.me) {
            absence::end()?;
        }
        match decision {
            Decision::Await(absent) => {
                let pods: Vec<_> = absent
                    .iter()
                    .map(|member| release.servers[*member].as_str())
                    .collect();
                self.wait.announce(
                    &pods,
                    "they may have newer data than any server that responds",
                );
            }
            Decision::Follow(master) if upstream != Some(master) => {
                let address = release.monitored_address(master)?;
                log::say(&format!("the master is {address}"));
                server
                    .tell(&[
                        "REPLICAOF",
                        address,
                        &Settings::declared().port().to_string(),
                    ])
                    .await?;
            }
            Decision::Promote(named) => self.promote(server, &release, named).await?,
            Decision::Open if !has_joined => {
                self.open(server, own.text("role").unwrap_or_default())
                    .await?;
            }
            Decision::Open | Decision::Wait | Decision::Follow(_) => {
                self.checked = Some(Instant::now());
            }
        }
        Ok(())
    }

    /// Has a majority of the Sentinels name a server, and then makes it the master.
    async fn promote(
        &self,
        server: &Session,
        release: &Release,
        Named { member, epoch }: Named,
    ) -> Result {
        let member = member.ok_or("no server was chosen")?;
        let (pod, address) = (&release.servers[member], release.monitored_address(member)?);
        let responding = release
            .sentinels
            .iter()
            .zip(&release.views)
            .filter(|(_, view)| view.is_some());
        let outcomes = join_all(
            responding
                .map(|(sentinel, _)| release.announce(sentinel, address, epoch, &self.addresses)),
        )
        .await;
        if Sentinels(&Release::look(&self.addresses).await.reports()).epoch_of(member)
            != Some(epoch)
        {
            return outcomes.into_iter().collect();
        }
        log::say(&format!("promoting {pod}, which has the newest data"));
        let promotion = ["REPLICAOF", "NO", "ONE"];
        // Its priority tells pods of chart 0.7 that it has data, until it has joined.
        if member == release.me() && server.setting("replica-priority").await? == "0" {
            server
                .all(&[&["CONFIG", "SET", "replica-priority", "1"], &promotion])
                .await?;
        } else if member == release.me() {
            server.tell(&promotion).await?;
        } else {
            sentinels::connect_to_server(pod)
                .await?
                .tell(&promotion)
                .await?;
        }
        absence::end()
    }

    /// Lets the server take part, as its configuration says.
    async fn open(&self, server: &Session, role: &str) -> Result {
        let mut keeper = self.keeper.lock().await;
        // A full volume must not keep the server from serving.
        Complaint::default().note(keeper.round(self.local, true).await);
        serve_reads(server).await?;
        server.set(BLANK_ORDINALS, "0").await?;
        server
            .set(
                "replica-priority",
                Settings::declared()
                    .value("replica-priority")
                    .unwrap_or("100"),
            )
            .await?;
        server
            .set(
                "min-replicas-to-write",
                &standby::min_replicas().to_string(),
            )
            .await?;
        keeper.facts.has_joined = true;
        log::say(&format!("joined with role {role}"));
        keeper.round(self.local, false).await
    }
}

async fn serve_reads(server: &Session) -> Result {
    let settings = Settings::declared();
    let value = settings
        .value("replica-serve-stale-data")
        .or(settings.value("slave-serve-stale-data"));
    Ok(server
        .set("replica-serve-stale-data", value.unwrap_or("yes"))
        .await?)
}
