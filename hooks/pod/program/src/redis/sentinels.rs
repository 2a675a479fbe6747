//! The pods of a Sentinel release, and what its Sentinels report. A master is found by asking, never by its ordinal.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_client_redis::InfoFields;
use midships_pod_decisions::redis::election::{Named, SentinelReport};
use ring::digest;

use super::session::{self, Call, Session};
use super::settings::{Settings, listed};
use crate::environment::{self, split_ordinal, variable};
use crate::files;
use crate::outcome::Result;

/// Since 6.2, pods are known by their names. Older Sentinels take only addresses, so each pod then has a Service of its own.
pub(super) fn announces_names() -> bool {
    variable("ANNOUNCES") != "addresses"
}

pub(super) fn master_name() -> String {
    variable("MASTER_NAME")
}

/// The name of a pod in its headless Service.
pub(super) fn pod_host(pod: &str) -> String {
    format!("{pod}.{}-pods.{}", split_ordinal(pod).0, variable("DOMAIN"))
}

/// The name at which a server or Sentinel is reached. Since 6.2 it must not be that of a Service without endpoints, whose ICMP refusals
/// keep a Sentinel busy.
pub(super) fn host(pod: &str) -> String {
    if announces_names() {
        pod_host(pod)
    } else {
        service_host(pod)
    }
}

fn service_host(pod: &str) -> String {
    format!("{pod}.{}", variable("DOMAIN"))
}

/// The ID of a pod's Sentinel. The others count every ID that they have ever seen, so it must survive a restart.
pub(super) fn identity(pod: &str) -> String {
    hex::encode(digest::digest(
        &digest::SHA1_FOR_LEGACY_USE_ONLY,
        service_host(pod).as_bytes(),
    ))
}

pub(super) async fn connect_to_server(pod: &str) -> Call<Session> {
    Session::peer(&host(pod), Settings::declared().port()).await
}

pub(super) async fn connect(sentinel: &str) -> Call<Session> {
    // Not every network leads a pod to itself through its Service.
    if sentinel == environment::pod() {
        return Session::local().await;
    }
    Session::peer(&host(sentinel), Settings::sentinel_port()).await
}

async fn resolve(host: &str) -> Option<String> {
    let lookup = tokio::time::timeout(Duration::from_secs(2), tokio::net::lookup_host((host, 0)));
    Some(lookup.await.ok()?.ok()?.next()?.ip().to_string())
}

/// The addresses that pods announce, which outlive them.
#[derive(Default)]
pub(super) struct Addresses(RefCell<BTreeMap<String, String>>);

impl Addresses {
    pub(super) async fn of(&self, pod: &str) -> Option<String> {
        let known = self.0.borrow().get(pod).cloned();
        if announces_names() || known.is_some() {
            return known.or_else(|| Some(host(pod)));
        }
        let address = resolve(&host(pod)).await?;
        self.0.borrow_mut().insert(pod.to_owned(), address.clone());
        Some(address)
    }

    pub(super) async fn of_all(&self, pods: &[String]) -> Vec<Option<String>> {
        join_all(pods.iter().map(|pod| self.of(pod))).await
    }

    /// This pod's address, whose Service can be a minute late.
    pub(super) async fn own(&self) -> Result<String> {
        let (pod, began) = (environment::pod(), Instant::now());
        while began.elapsed() < Duration::from_mins(1) {
            match self.of(&pod).await {
                Some(address) => return Ok(address),
                None => tokio::time::sleep(Duration::from_millis(500)).await,
            }
        }
        Err(format!("cannot resolve {}, which this pod must announce: check clusterDomain and the cluster DNS", host(&pod)).into())
    }
}

/// What one Sentinel says about its master.
#[derive(Clone, Debug, Default)]
pub(super) struct View {
    /// During a failover, that of the promoted replica.
    pub address: Option<String>,
    pub fields: InfoFields,
}

impl View {
    pub(super) async fn of(sentinel: &Session) -> Call<Self> {
        let name = master_name();
        let replies = sentinel
            .send(&[
                &["SENTINEL", "GET-MASTER-ADDR-BY-NAME", &name],
                &["SENTINEL", "MASTER", &name],
            ])
            .await?;
        match &replies[..] {
            [Ok(address), Ok(fields)] => Ok(Self {
                address: address
                    .as_sequence()
                    .and_then(<[_]>::first)
                    .map(session::text),
                fields: session::fields(fields),
            }),
            [_, Err(refusal)] if refusal.text.contains("No such master") => Ok(Self::default()),
            [_, Err(refusal)] => Err(sentinel.connection.refused(refusal.clone())),
            _ => Err(sentinel.connection.malformed("a master")),
        }
    }

    pub(super) fn has_flag(&self, flag: &str) -> bool {
        self.fields
            .text("flags")
            .is_some_and(|flags| flags.split(',').any(|it| it == flag))
    }

    pub(super) fn is_failing_over(&self) -> bool {
        self.has_flag("failover_in_progress")
    }

    /// Whether a failover has chosen a replica. Attempts that find none repeat for as long as the master is down.
    fn is_promoting(&self) -> bool {
        self.fields
            .text("failover-state")
            .is_some_and(|state| !["none", "wait_start", "select_slave"].contains(&state))
    }

    /// Whether the master responds, and no other server is taking its place.
    pub(super) fn is_at_rest(&self) -> bool {
        self.fields.text("flags") == Some("master")
    }

    /// Whether that server also acts as a master.
    pub(super) fn sees_master(&self) -> bool {
        let field = |name| self.fields.text(name).unwrap_or_default();
        self.is_at_rest() && !field("runid").is_empty() && field("role-reported") == "master"
    }
}

/// The release at one moment. Its lists follow the ConfigMap.
#[derive(Clone)]
pub(super) struct Release {
    pub servers: Vec<String>,
    pub server_addresses: Vec<Option<String>>,
    /// Other addresses by which Sentinels know servers, during an upgrade to 6.2 or later.
    aliases: BTreeMap<String, usize>,
    pub sentinels: Vec<String>,
    /// For each Sentinel that responds.
    pub views: Vec<Option<View>>,
}

impl Release {
    /// The pods, without asking any.
    pub(super) async fn listed(addresses: &Addresses) -> Self {
        let (mut servers, sentinels, own) =
            (listed("servers"), listed("sentinels"), environment::pod());
        // A scale-in removes a server from the list before its pod.
        if !servers.contains(&own) && split_ordinal(&own).0.ends_with("-server") {
            servers.push(own);
        }
        Self {
            server_addresses: addresses.of_all(&servers).await,
            aliases: BTreeMap::new(),
            servers,
            views: vec![None; sentinels.len()],
            sentinels,
        }
    }

    pub(super) async fn look(addresses: &Addresses) -> Self {
        let release = Self::listed(addresses).await;
        let views = release
            .sentinels
            .iter()
            .map(async |pod| View::of(&connect(pod).await.ok()?).await.ok());
        let mut release = Self {
            views: join_all(views).await,
            ..release
        };
        if release
            .named_addresses()
            .any(|address| release.member(address).is_none())
        {
            let aliases = release
                .servers
                .iter()
                .enumerate()
                .map(async |(member, pod)| {
                    let (service, name) = (service_host(pod), pod_host(pod));
                    let (of_service, of_pod) = tokio::join!(resolve(&service), resolve(&name));
                    [of_service, of_pod, Some(name)]
                        .into_iter()
                        .flatten()
                        .map(move |alias| (alias, member))
                });
            release.aliases = join_all(aliases).await.into_iter().flatten().collect();
            // A Service that was created again has another address.
            addresses.0.borrow_mut().clear();
        }
        release
    }

    fn named_addresses(&self) -> impl Iterator<Item = &str> {
        self.views
            .iter()
            .flatten()
            .filter_map(|view| view.address.as_deref())
    }

    /// The same, where a server has only the address that it announces now.
    pub(super) fn without_aliases(&self) -> Self {
        Self {
            aliases: BTreeMap::new(),
            ..self.clone()
        }
    }

    /// The address at which the Sentinels monitor a server, or else its own. They would correct a replica that used another.
    pub(super) fn monitored_address(&self, member: usize) -> Result<&str> {
        let named = self
            .named_addresses()
            .find(|address| self.member(address) == Some(member));
        named.map_or_else(|| self.address(member), Ok)
    }

    /// The index of the server at an address.
    pub(super) fn member(&self, address: &str) -> Option<usize> {
        self.server_addresses
            .iter()
            .position(|it| it.as_deref() == Some(address))
            .or(self.aliases.get(address).copied())
    }

    /// The index of this pod's server.
    pub(super) fn me(&self) -> usize {
        let own = environment::pod();
        self.servers
            .iter()
            .position(|pod| *pod == own)
            .unwrap_or(self.servers.len())
    }

    pub(super) fn address(&self, member: usize) -> Result<&str> {
        let address = self.server_addresses.get(member).and_then(Option::as_deref);
        address.ok_or_else(|| format!("cannot resolve the name of server {member}").into())
    }

    pub(super) fn named_by(&self, view: &View) -> Option<Named> {
        Some(Named {
            member: self.member(view.address.as_ref()?),
            epoch: view.fields.value("config-epoch").unwrap_or(0),
        })
    }

    /// The Sentinels' responses, without their pods' facts.
    pub(super) fn reports(&self) -> Vec<Option<SentinelReport>> {
        let report = |view: &View| SentinelReport {
            named: self.named_by(view),
            expects_master: view.sees_master() || view.is_promoting(),
            seen: None,
        };
        self.views
            .iter()
            .map(|view| view.as_ref().map(report))
            .collect()
    }

    /// Has a Sentinel monitor the master at an address, unless it has one, and then announces that master and its epoch in the message of
    /// a failover. Sentinels cannot fail over to a server that has restarted, and a late one would override epoch 0.
    pub(super) async fn announce(
        &self,
        sentinel: &str,
        master: &str,
        epoch: u64,
        addresses: &Addresses,
    ) -> Result {
        let (session, name) = (connect(sentinel).await?, master_name());
        let port = Settings::declared().port();
        if View::of(&session).await?.address.is_none() {
            let password = session.password.clone().or_else(super::passwords::used);
            let mut commands = monitoring(master, password.as_deref());
            // It may connect before it has the password, and would then keep that connection and flag the master as down for good.
            commands.extend(password.map(|_| words(&format!("SENTINEL RESET {name}"))));
            session.all_in_secret(&commands).await?;
        }
        // A Sentinel ignores its own messages and, in 6.2, those of a sender whose name it cannot resolve.
        let others = self
            .sentinels
            .iter()
            .zip(&self.views)
            .filter(|(other, _)| *other != sentinel);
        let (sender, _) = others
            .min_by_key(|(_, view)| view.is_none())
            .ok_or("the release has only one Sentinel")?;
        let origin = addresses
            .of(sender)
            .await
            .ok_or_else(|| format!("cannot resolve the name of {sender}"))?;
        let hello = format!(
            "{origin},{},{},{epoch},{name},{master},{port},{epoch}",
            Settings::sentinel_port(),
            identity(sender)
        );
        Ok(session
            .tell(&["PUBLISH", "__sentinel__:hello", &hello])
            .await?)
    }
}

fn words(command: &str) -> Vec<String> {
    command.split_whitespace().map(str::to_owned).collect()
}

/// The commands that give a Sentinel the password for its peers. A hook Job reads the last one, and then knows that both are set.
pub(super) fn password_commands(password: &str) -> Vec<Vec<String>> {
    let of_sentinels = announces_names().then(|| "SENTINEL CONFIG SET sentinel-pass".to_owned());
    let starts =
        std::iter::once(format!("SENTINEL SET {} auth-pass", master_name())).chain(of_sentinels);
    starts
        .map(|start| [words(&start), vec![password.to_owned()]].concat())
        .collect()
}

/// The commands that make a Sentinel monitor the master at an address.
pub(super) fn monitoring(master: &str, password: Option<&str>) -> Vec<Vec<String>> {
    let (name, quorum) = (master_name(), files::read("/config/server/quorum"));
    let mut commands = vec![words(&format!(
        "SENTINEL MONITOR {name} {master} {} {quorum}",
        Settings::declared().port()
    ))];
    commands.extend(
        listed("watching")
            .iter()
            .map(|setting| words(&format!("SENTINEL SET {name} {setting}"))),
    );
    commands.extend(password.into_iter().flat_map(password_commands));
    commands
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failover_is_a_sign_of_a_master_only_once_it_has_chosen_a_replica() {
        for (state, expects_master) in [
            ("wait_start", false),
            ("select_slave", false),
            ("send_slaveof_noone", true),
            ("wait_promotion", true),
            ("reconf_slaves", true),
        ] {
            let flags = "s_down,o_down,master,failover_in_progress";
            let view = View {
                address: None,
                fields: InfoFields::of(&format!("flags:{flags}\r\nfailover-state:{state}\r\n")),
            };
            let release = Release {
                servers: Vec::new(),
                server_addresses: Vec::new(),
                aliases: BTreeMap::new(),
                sentinels: Vec::new(),
                views: vec![Some(view)],
            };
            let report = release.reports()[0].unwrap();
            assert_eq!(report.expects_master, expects_master, "{state}");
        }
    }
}
