//! Asks all servers of a Sentinel release, and their pods.

use futures::future::join_all;
use midships_client_redis::InfoFields;
use midships_pod_decisions::redis::election::{Member, Role, SentinelReport};
use midships_pod_decisions::redis::history::{Age, Origin};

use crate::redis::facts::Facts;
use crate::redis::sentinels::{self, Release};
use crate::redis::session::{self, Call, Local, Replication, Session};
use crate::redis::standby;
use crate::status::{self, Told};
use crate::{environment, files};

/// The name of the PID file ends with this and the time of the data. Pods of chart 0.7 and older have no other way to tell or to read it.
pub(super) const BEFORE_TIME: &str = "/history-";
/// A hook Job sets the bit of each ordinal whose volume is new, in a setting that has no effect outside a Redis Cluster.
pub(super) const BLANK_ORDINALS: &str = "cluster-announce-port";

/// What a server says about itself.
pub(super) struct Response {
    pub info: InfoFields,
    time: u64,
    is_standby: bool,
    blank: u64,
}

impl Response {
    async fn of(server: &Session) -> Call<Self> {
        let get = |name| ["CONFIG", "GET", name];
        let replies = server
            .all(&[
                &["INFO"],
                &get("pidfile"),
                &get("replica-announce-ip"),
                &get(BLANK_ORDINALS),
            ])
            .await?;
        let [info, file, announced, blank] = &replies[..] else {
            return Err(server.connection.malformed("four replies"));
        };
        Ok(Self {
            info: InfoFields::of(&session::text(info)),
            time: session::setting(file)
                .rsplit_once(BEFORE_TIME)
                .and_then(|(_, time)| time.parse().ok())
                .unwrap_or(0),
            is_standby: session::setting(announced) == standby::ANNOUNCED,
            blank: session::setting(blank).parse().unwrap_or(0),
        })
    }
}

/// One server and its pod.
pub(super) struct Peer {
    pub response: Option<Response>,
    pub told: Told<Facts>,
}

impl Peer {
    async fn ask(pod: &str, local: Option<&Local>) -> Self {
        if pod == environment::pod() {
            let response = async { Response::of(&*local?.get().await.ok()?).await.ok() };
            return Self {
                response: response.await,
                told: Told::Facts(Facts::own()),
            };
        }
        let (host, response) = (sentinels::pod_host(pod), async {
            Response::of(&sentinels::connect_to_server(pod).await.ok()?)
                .await
                .ok()
        });
        let (response, mut told) = tokio::join!(response, status::ask(&host));
        // The container may have started in between.
        if response.is_some() && matches!(told, Told::Refused) {
            told = status::ask(&host).await;
        }
        Self { response, told }
    }

    /// Whether the server responds, but its pod's status port cannot be reached.
    pub(super) fn hides_facts(&self) -> bool {
        self.response.is_some() && matches!(self.told, Told::Nothing)
    }

    pub(super) fn member(&self) -> Member {
        let silent = Member {
            role: Role::Silent,
            age: Age::default(),
            led: None,
            origin: Origin::default(),
            has_lost_writes: false,
            is_blank: false,
        };
        let Some(Response {
            info,
            time,
            is_standby,
            ..
        }) = &self.response
        else {
            return silent;
        };
        let facts = self.told.facts();
        let has_joined =
            info.text("slave_priority") != Some("0") || facts.is_some_and(|facts| facts.has_joined);
        let down = if info.is_linked() {
            0
        } else {
            info.value("master_link_down_since_seconds")
                .unwrap_or(u64::MAX)
        };
        let silence = facts
            .filter(|facts| facts.has_joined)
            .map_or(down, |facts| facts.silence);
        let (role, time) = match () {
            () if info.is_master() => (Role::Master, files::now()),
            () if *is_standby => (Role::Standby, *time),
            // Without its position, only a server with an empty volume can be judged.
            () if self.hides_facts() && !info.is_linked() && (has_joined || *time > 0) => {
                return silent;
            }
            () if has_joined => (
                Role::Live {
                    is_linked: info.is_linked(),
                    offset: info.offset(),
                    silence,
                },
                files::now().saturating_sub(silence).max(*time),
            ),
            () => (
                Role::Isolated,
                facts.map_or(*time, |facts| facts.history.age.time),
            ),
        };
        let history = facts.map(|facts| facts.history).unwrap_or_default();
        Member {
            role,
            age: history.live_age(info.id("master_replid"), info.offset(), time),
            led: history.led(),
            origin: history.origin(),
            has_lost_writes: role == Role::Isolated && history.unsaved.is_some(),
            is_blank: false,
        }
    }
}

/// Asks all servers at once. `local` is the connection to this pod's server, if it has one.
pub(super) async fn peers(release: &Release, local: Option<&Local>) -> Vec<Peer> {
    join_all(release.servers.iter().map(|pod| Peer::ask(pod, local))).await
}

pub(super) fn members(peers: &[Peer]) -> Vec<Member> {
    let mut members: Vec<_> = peers.iter().map(Peer::member).collect();
    // The mark is outdated on a server that has had a master.
    let isolated = peers
        .iter()
        .zip(&members)
        .filter(|(_, member)| member.role == Role::Isolated);
    let blank = isolated
        .filter_map(|(peer, _)| peer.response.as_ref())
        .fold(0, |bits, response| bits | response.blank);
    for (ordinal, member) in members.iter_mut().enumerate().take(64) {
        member.is_blank = member.role == Role::Silent && blank >> ordinal & 1 == 1;
    }
    members
}

/// The Sentinels' responses, with what their pods remember of the master's progress.
pub(super) async fn reports(release: &Release) -> Vec<Option<SentinelReport>> {
    let reports = release
        .sentinels
        .iter()
        .zip(release.reports())
        .map(async |(pod, report)| {
            let (report, told) = (
                report?,
                status::ask_sentinel::<Facts>(&sentinels::pod_host(pod)).await,
            );
            Some(SentinelReport {
                seen: told.facts().and_then(|facts| facts.sighting),
                ..report
            })
        });
    join_all(reports).await
}
