//! Findings about Redis settings, roles and users that differ from the values.

use std::collections::BTreeMap;

use midships_client_kubernetes::nodes::data_claim;
use midships_engine::journal::hash;
use midships_model::redis::authentication::{PASSWORD_KEY, PasswordSource};
use midships_model::redis::replication::Role;
use midships_model::redis::settings::field;
use midships_model::view::User;
use midships_model::{redis, redis_cluster};
use midships_operations_redis::live_settings::{enforced_settings, protects_data};
use midships_operations_redis::standby::CUTOVER_FENCE;
use midships_operations_redis::{DesiredRelease, readiness, spelling};

use super::catalog::FindingKind;
use super::cluster_standby;
use super::finding::{Diagnosis, KEPT, Remedy, UNDO};
use super::observation::ReleaseSnapshot;
use super::redis::{ServerReports, is_standby};
use super::redis_inspection::ServerInspection;
use crate::api::Result;
use crate::memory_limits::LoweredLimit;

/// The Redis setting that operations also use to block writes on purpose. No Job resets it
/// automatically, because the reason for a changed value is unknown.
const MIN_REPLICAS: &str = "min-replicas-to-write";
const PRIORITY: &str = "replica-priority";

/// The settings that servers should have.
pub(super) struct WantedSettings {
    desired: DesiredRelease,
    /// The settings that `reconcile` restores.
    enforced: BTreeMap<String, String>,
    /// The settings that are applied only at server start, or by hand.
    others: BTreeMap<String, String>,
}

impl WantedSettings {
    pub(crate) fn of(seen: &ReleaseSnapshot) -> Result<Self> {
        let mut desired = match seen.desired.chart.as_str() {
            redis::CHART => DesiredRelease::of_single(&seen.typed()?, None),
            redis_cluster::CHART => DesiredRelease::of(&seen.typed()?, None),
            _ => DesiredRelease::of_watched(&seen.typed()?, None),
        };
        if let Some(limit) = LoweredLimit::lowest(&seen.desired.values, seen.current_pods()) {
            desired.reduce_memory(limit.real, limit.declared);
        }
        let configured = seen.values().tuning().configuration();
        // Compare only sizes and booleans, because servers rewrite other values. Skip
        // `repl-backlog-size`, which the continuous backup process (the recorder) sets itself.
        let named = desired
            .named
            .iter()
            .filter(|name| *name != "repl-backlog-size")
            .filter_map(|name| {
                let value = serde_json::from_value(configured[name].clone()).ok()?;
                let word = redis::settings::word(&value);
                (spelling::bytes(&word).is_some() || ["yes", "no"].contains(&word.as_str()))
                    .then(|| (name.clone(), word))
            });
        let mut others: BTreeMap<_, _> = named.collect();
        let enforced = enforced_settings(&desired);
        if !enforced.contains_key(MIN_REPLICAS)
            && !seen.values().replication().role().is_other_than(Role::None)
        {
            others
                .entry(MIN_REPLICAS.to_owned())
                .or_insert_with(|| "0".to_owned());
        }
        Ok(Self {
            desired,
            enforced,
            others,
        })
    }

    pub(crate) fn names(&self) -> Vec<String> {
        self.enforced
            .keys()
            .chain(self.others.keys())
            .cloned()
            .chain([PRIORITY, MIN_REPLICAS].map(str::to_owned))
            .collect()
    }
}

/// Finds the settings that keep a server from being ready.
fn unready(
    seen: &ReleaseSnapshot,
    wanted: &WantedSettings,
    reports: &ServerReports,
    found: &mut Diagnosis,
) {
    for (pod, inspection) in &reports.servers {
        let is_leaving = data_claim(pod, &seen.claims)
            .is_some_and(|it| it.metadata.deletion_timestamp.is_some());
        let Some(inspection) = inspection
            .as_ref()
            .ok()
            .filter(|_| !seen.is_ready(pod) && !is_leaving)
        else {
            continue;
        };
        for (name, value) in readiness::settings(&wanted.desired, &inspection.information) {
            if let Some(live) = inspection.settings.get(&name)
                && readiness::is_obstacle(&name, &value, live)
            {
                let evidence = format!(
                    "pod {pod} is not ready, because it has {name} {live:?} instead of {value:?}"
                );
                found.add_fix(FindingKind::ServerDrift, evidence, seen.reconcile(UNDO));
            }
        }
    }
}

pub(super) fn examine(
    seen: &ReleaseSnapshot,
    wanted: &WantedSettings,
    reports: &ServerReports,
    found: &mut Diagnosis,
) {
    for (pod, inspection) in reports
        .servers
        .iter()
        .filter(|(pod, _)| seen.is_current(pod))
    {
        let Ok(inspection) = inspection else { continue };
        // The server still has the settings of its old role, which another finding reports.
        if cluster_standby::awaits_role(seen, &inspection.information) {
            continue;
        }
        users(seen, pod, inspection, found);
        role(seen, pod, inspection, found);
        let is_fenced = fence(seen, pod, inspection, found);
        let settings = wanted.enforced.iter().chain(&wanted.others);
        for (name, value) in settings.filter(|(name, _)| !is_fenced || *name != MIN_REPLICAS) {
            let live = inspection.settings.get(name);
            let Some(live) = live.filter(|live| !spelling::is_same(name, value, live)) else {
                continue;
            };
            let (source, remedy) = if protects_data(&wanted.desired, name, live) {
                let command =
                    seen.client(pod, "server", &["--local", "CONFIG", "SET", name, value]);
                (
                    format!(" ({})", field(name)),
                    Remedy::inspect(KEPT, command),
                )
            } else if wanted.enforced.contains_key(name) {
                (format!(" ({})", field(name)), seen.reconcile(UNDO))
            } else {
                (
                    String::new(),
                    command(seen, pod, &["CONFIG", "SET", name, value]),
                )
            };
            let evidence = format!("pod {pod} has {name} {live:?} instead of {value:?}{source}");
            found.add_fix(FindingKind::ServerDrift, evidence, remedy);
        }
    }
    unready(seen, wanted, reports, found);
    quorum(seen, reports, found);
}

fn command(seen: &ReleaseSnapshot, pod: &str, words: &[&str]) -> Remedy {
    Remedy::fix(
        UNDO,
        seen.client(pod, "server", &[&["--local"], words].concat()),
    )
}

/// Reports a server whose writes were blocked so that another release could take over its data.
/// Returns `true` for such a server.
fn fence(
    seen: &ReleaseSnapshot,
    pod: &str,
    inspection: &ServerInspection,
    found: &mut Diagnosis,
) -> bool {
    let live = inspection.settings.get(MIN_REPLICAS);
    let original = live.and_then(|live| live.parse::<u64>().ok()?.checked_sub(CUTOVER_FENCE));
    let Some(original) = original.filter(|original| *original < 10_000) else {
        return false;
    };
    let original = original.to_string();
    let words = ["--local", "CONFIG", "SET", MIN_REPLICAS, &original];
    let advice = "Move the clients to the release that took over. Run this command only to go back, without the writes since the cutover.";
    let remedy = Remedy::fix(advice, seen.client(pod, "server", &words));
    let evidence = format!("pod {pod} rejects writes, because a takeover has stopped them");
    found.add_fix(FindingKind::ServerDrift, evidence, remedy);
    true
}

/// Reports a standalone server that was made a replica. Sentinel and Redis Cluster correct a wrong
/// role themselves.
fn role(seen: &ReleaseSnapshot, pod: &str, inspection: &ServerInspection, found: &mut Diagnosis) {
    if let Some(master) = inspection.information.text("master_host")
        && seen.desired.chart == redis::CHART
        && !is_standby(seen)
        && !seen.values().takeover().enabled()
    {
        let evidence =
            format!("pod {pod} is a replica of {master}, but the values make it a master");
        found.add_fix(
            FindingKind::ServerDrift,
            evidence,
            command(seen, pod, &["REPLICAOF", "NO", "ONE"]),
        );
    }
}

fn users(seen: &ReleaseSnapshot, pod: &str, inspection: &ServerInspection, found: &mut Diagnosis) {
    let Some(live) = &inspection.users else {
        return;
    };
    let is_open = live
        .get("default")
        .is_some_and(|rules| rules.split(' ').any(|rule| rule == "nopass"));
    let authentication = seen.values().authentication();
    if is_open && authentication.source().is_other_than(PasswordSource::None) {
        found.add_fix(
            FindingKind::ServerDrift,
            format!("pod {pod} requires no password"),
            seen.reconcile(UNDO),
        );
    }
    for user in authentication.users() {
        if let Some(own) = live.get(user.name()) {
            password(seen, pod, user, own, found);
        }
    }
    let declared = authentication
        .users()
        .into_iter()
        .map(|user| (user.name(), user.rules()));
    for (name, rules) in declared.chain([("default", "~* +@all")]) {
        let Some(own) = live.get(name) else {
            let remedy = Remedy::fix(
                "Restart the pod, which creates the declared users.",
                seen.cli("restart", pod),
            );
            found.add_fix(
                FindingKind::ServerDrift,
                format!("pod {pod} has no ACL user {name}"),
                remedy,
            );
            continue;
        };
        if let Some(lack) = lost_permissions(rules, own) {
            // Clear the user's permissions with `resetkeys` and `-@all`, which keep its passwords,
            // and then add the declared rules.
            let words = ["ACL", "SETUSER", name, "on", "resetkeys", "-@all"];
            let words: Vec<_> = words.into_iter().chain(rules.split_whitespace()).collect();
            found.add_fix(
                FindingKind::ServerDrift,
                format!("ACL user {name} on pod {pod} {lack}"),
                command(seen, pod, &words),
            );
        }
    }
}

/// Compares a declared user's password with its Secret. Pods mount that Secret as optional, so they start without it.
fn password(seen: &ReleaseSnapshot, pod: &str, user: User<'_>, live: &str, found: &mut Diagnosis) {
    let (name, secret) = (user.name(), user.secret_name());
    let key = user.secret_key().unwrap_or(PASSWORD_KEY);
    let has = |rules: &str, wanted: &str| rules.split_whitespace().any(|rule| rule == wanted);
    if !seen.secrets.contains_key(secret) || has(user.rules(), "off") || has(live, "nopass") {
        return;
    }
    match seen.secret(secret, key) {
        None => {
            found.add(
            FindingKind::SecretMissing,
            format!("Secret {secret} has no key {key}, which ACL user {name} needs to log in"),
            seen.list_pods("Create it again with the application's password, and restart no pod until then."),
        );
        }
        Some(password) if !has(live, &format!("#{}", hash(password))) => {
            found.add_fix(
            FindingKind::ServerDrift,
            format!("ACL user {name} on pod {pod} rejects the password in Secret {secret}"),
            Remedy::fix("A changed Secret reaches the pod within about a minute. Otherwise, restart the pod.", seen.cli("restart", pod)),
        );
        }
        Some(_) => {}
    }
}

/// Describes the declared permissions that a live ACL user has lost. Servers rewrite command rules,
/// so only clear cases are reported.
fn lost_permissions(declared: &str, live: &str) -> Option<String> {
    let [declared, live] =
        [declared, live].map(|rules| rules.split_whitespace().collect::<Vec<_>>());
    let has_any = |rules: &[&str], start| rules.iter().any(|rule| rule.starts_with(start));
    let is_plain = !declared
        .iter()
        .any(|rule| rule.starts_with("reset") || rule.contains('('));
    let lost_keys = declared
        .iter()
        .find(|rule| rule.starts_with('~') && !live.contains(rule) && !live.contains(&"~*"));
    let is_restricted = declared.contains(&"+@all")
        && !has_any(&declared, "-")
        && (has_any(&live, "-") || !live.contains(&"+@all"));
    let has_lost = |category| {
        declared.contains(&"+@all") && !declared.contains(&category) && live.contains(&category)
    };
    let is_restricted = is_restricted || has_lost("-@write") || has_lost("-@read");
    if live.contains(&"off") && !declared.contains(&"off") {
        Some("is off".to_owned())
    } else if let Some(pattern) = lost_keys.filter(|_| is_plain) {
        Some(format!("lacks the key pattern {pattern}"))
    } else if is_plain
        && (is_restricted
            || (declared.last().is_some_and(|rule| *rule != "-@all")
                && has_any(&declared, "+")
                && !has_any(&live, "+")))
    {
        Some("has lost commands".to_owned())
    } else {
        None
    }
}

fn quorum(seen: &ReleaseSnapshot, reports: &ServerReports, found: &mut Diagnosis) {
    let majority = seen.values().sentinels().count().unwrap_or(0) / 2 + 1;
    let wanted = seen
        .values()
        .sentinels()
        .quorum()
        .filter(|quorum| *quorum > 0)
        .unwrap_or(majority);
    let master = seen.values().master_name();
    for sentinel in reports
        .topology
        .sentinels
        .iter()
        .filter(|it| seen.is_current(&it.address))
    {
        let (pod, set) = (
            &sentinel.address,
            sentinel.sets.iter().find(|set| set.name == master),
        );
        if let Some(live) = set
            .and_then(|set| set.quorum)
            .filter(|live| *live != wanted)
        {
            let command = seen.client(
                pod,
                "sentinel",
                &["SENTINEL", "SET", master, "quorum", &wanted.to_string()],
            );
            let evidence =
                format!("Sentinel {pod} has quorum {live} instead of {wanted} (sentinels.quorum)");
            found.add_fix(
                FindingKind::ServerDrift,
                evidence,
                Remedy::fix(UNDO, command),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_user_differs_only_if_it_has_clearly_lost_something() {
        for (declared, live, expected) in [
            (
                "~a:* +@all -@dangerous",
                "on #1 ~a:* resetchannels +@all -@admin -keys",
                None,
            ),
            ("allkeys +get", "on #1 ~* -@all +get", None),
            ("off ~a +get", "off #1 ~a -@all +get", None),
            ("~a +get", "off #1 ~a -@all +get", Some("is off")),
            (
                "~a +get",
                "on #1 ~b -@all +get",
                Some("lacks the key pattern ~a"),
            ),
            ("~a +get", "on #1 ~a -@all", Some("has lost commands")),
            (
                "~* +@all",
                "on #1 ~* &* +@all -set",
                Some("has lost commands"),
            ),
        ] {
            assert_eq!(
                super::lost_permissions(declared, live).as_deref(),
                expected,
                "{declared}: {live}"
            );
        }
    }
}

#[cfg(test)]
mod user_tests {
    use serde_json::json;

    use super::super::fixtures::{ids, sentinel};
    use super::*;

    #[test]
    fn a_lost_category_counts_beside_declared_restrictions() {
        let declared = "~* +@all -@dangerous";
        assert_eq!(lost_permissions(declared, "on ~* +@all -@dangerous"), None);
        assert!(lost_permissions(declared, "on ~* +@all -@dangerous -@write").is_some());
    }

    #[test]
    fn a_declared_user_must_accept_the_password_of_its_secret() {
        for (declared, key, accepted, expected) in [
            (Some("shop"), "shop", "abc", None),
            (None, "password", "abc", None),
            (Some("shop"), "shop", "other", Some("server-drift")),
            (Some("shop"), "pass", "abc", Some("secret-missing")),
        ] {
            let user = json!({"name": "shop", "secretName": "users", "secretKey": declared, "rules": "+@all"});
            let mut seen = sentinel();
            let secret = serde_json::from_value(json!({"data": {key: "YWJjCg=="}})).unwrap();
            seen.secrets.insert("users".to_owned(), Some(secret));
            let live = format!("on #{} +@all", hash(accepted));
            let mut found = Diagnosis::default();
            let values = json!({"authentication": {"users": [user]}});
            let user = midships_model::view::ReleaseValues::of(&values)
                .authentication()
                .users()[0];
            password(&seen, "r-0", user, &live, &mut found);
            assert_eq!(ids(&found).first().copied(), expected);
        }
    }
}
