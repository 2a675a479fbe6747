//! A plain `redis.conf`, optionally with a `sentinel.conf`.

use midships_model::redis::directives::{exists, is_known};
use midships_model::redis::version::Version;

use super::conf::{self, RedisConfig};
use super::files::{self, CONFIGURATION};
use super::{accounts, security, sentinel};
use crate::prelude::*;
use crate::version::{Product, Series};

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let files = context
        .objects
        .iter()
        .map(|object| object.child(CONFIGURATION));
    let (sentinels, servers): (Vec<_>, Vec<_>) = files
        .filter(InputKey::is_given)
        .partition(files::is_for_sentinel);
    let mut conf = files::read(&servers);
    let clustered = conf.take_last("cluster-enabled");
    let chart = if clustered.switch(false) {
        "redis-cluster"
    } else {
        sentinel::chart(context, !sentinels.is_empty(), 1)
    };
    clustered.mark(
        crate::report::KeyImportStatus::Mapped,
        "",
        "selects the chart",
    );
    let mut draft = ValuesDraft::new(chart, None)?;
    let series = version(&mut draft, context, &servers, &conf);
    draft.assume(
        "authentication.source",
        "None",
        "the source has no password",
    );
    replication(&mut draft, &mut conf);
    tls(&mut draft, &mut conf);
    let protected_mode = conf.take_last("protected-mode");
    // If the input has only a `sentinel.conf`, the servers' configuration is unknown. They cannot
    // be limited to local clients, because the Sentinels connect to them.
    let isolation =
        local_only_reason(&conf, &protected_mode, series).filter(|_| !servers.is_empty());
    conf.apply(&mut draft);
    if isolation.is_some() && draft.get("authentication.source") == "None" {
        draft.protection = draft.protection.or(isolation);
        protected_mode.changed("the servers admit other hosts, and require a password instead");
    }
    protected_mode.not_needed(conf::MANAGED);
    for file in &sentinels {
        draft.assume("sentinels.downAfterMilliseconds", 30_000, "");
        draft.assume("sentinels.failoverTimeoutMilliseconds", 180_000, "");
        sentinel::configuration(&mut draft, file, "");
    }
    if chart != "redis" {
        let fields = if chart == "redis-cluster" {
            "shards.count and shards.replicasPerShard"
        } else {
            "servers.replicas"
        };
        draft.step(format!(
            "Set {fields}. A configuration file does not state the number of servers."
        ));
    }
    servers.iter().for_each(finish);
    Ok(draft)
}

/// The reason why the imported server accepts only local clients when it has no password, if that
/// is so. The chart's servers accept connections from other pods, so they then need a password.
fn local_only_reason(
    conf: &RedisConfig,
    protected_mode: &InputKey,
    series: Series,
) -> Option<&'static str> {
    let addresses = conf.last_words("bind");
    let is_loopback =
        |address: &String| is_one_of(address.trim_start_matches('-'), "127.* ::1 localhost");
    if addresses
        .as_ref()
        .is_some_and(|all| all.iter().all(is_loopback))
    {
        return Some("the source listens only on its loopback interface");
    }
    if conf.last_words("port").is_some_and(|port| port == ["0"])
        && conf.last_words("tls-port").is_none()
    {
        return Some("the source has no TCP port");
    }
    // Protected mode is on by default. Before version 7, any `bind` turned it off.
    let is_off =
        protected_mode.boolean() == Some(false) || (series < (7, 0) && addresses.is_some());
    (!is_off).then_some("the source relies on protected mode to refuse other hosts")
}

/// Sets `version` in the generated values, and returns the imported server's major and minor
/// version. Unless the user states it, this is the default or the earliest version, from Redis 8.2 or
/// Valkey 9.0 on, that recognizes the most directives in the file.
fn version(
    draft: &mut ValuesDraft,
    context: &ImportContext<'_>,
    servers: &[InputKey],
    conf: &RedisConfig,
) -> Series {
    let stated = context
        .options
        .source_version
        .clone()
        .unwrap_or_default()
        .to_lowercase();
    let is_named_valkey = stated.contains("valkey")
        || servers
            .iter()
            .any(|file| file.file().to_lowercase().contains("valkey"));
    let fits_number = |version: &Version| {
        let wanted = &context.server_version;
        let (major, minor) = version.number();
        if wanted.is_empty() {
            *version == Version::DEFAULT || (major, minor) >= (8, 2)
        } else {
            wanted.iter().zip([major, minor]).all(|(a, b)| *a == b)
        }
    };
    let fits_name = |version: &Version| {
        if version.is_valkey() {
            !stated.contains("redis")
        } else {
            !is_named_valkey
        }
    };
    let unknown = |version: &Version| {
        conf.names()
            .filter(|name| exists(name) && !is_known(*version, name))
            .count()
    };
    let candidates = Version::SUPPORTED
        .iter()
        .copied()
        .filter(fits_name)
        .filter(fits_number);
    let best = candidates.min_by_key(unknown);
    let product = if best.map_or(is_named_valkey, Version::is_valkey) {
        Product::Valkey
    } else {
        Product::Redis
    };
    let assumed = best.unwrap_or(Version::DEFAULT).number();
    let series = context.set_version(draft, product, &InputKey::default(), None, assumed);
    // Turn lazy freeing off to match the imported server's default. Only Valkey 8 and later free
    // memory in the background by default, as the chart does.
    if product == Product::Redis || series < (8, 0) {
        draft.assume("tuning.lazyFreeing", false, "");
    }
    series
}

/// Handles `replicaof` and `masterauth`, with which a replica's file refers to its master.
fn replication(draft: &mut ValuesDraft, conf: &mut RedisConfig) {
    let (master, password) = (conf.take_last("replicaof"), conf.take_last("masterauth"));
    if draft.chart != "redis" {
        master.changed("the chart connects its own replicas");
    } else if master.is_given() {
        conf::replica(draft, &master, "");
        if !master.losses().is_empty() {
            draft.step("The file is that of a replica. To get a master with replicas, import the master's file with --sentinel.");
        }
    }
    if !accounts::words(&password).concat().is_empty() {
        draft.protection = Some("the source uses a password for its master");
    }
    password.not_needed("the chart configures how replicas log in");
}

fn tls(draft: &mut ValuesDraft, conf: &mut RedisConfig) {
    let port = conf.take_last("tls-port");
    if !port.is_given() || port.is("0") {
        return port.not_needed("TLS is off");
    }
    security::tls(draft, &InputKey::default(), "");
    let plaintext = conf.take_last("port");
    draft.set("tls.enforced", plaintext.is("0"), &plaintext);
    port.changed("the chart serves TLS on port 6380");
    let clients = conf.take_last("tls-auth-clients");
    if !is_one_of(&clients.text(), "no optional") {
        security::client_certificates(draft, &clients, "tls-auth-clients");
    }
    for name in [
        "tls-cert-file",
        "tls-key-file",
        "tls-ca-cert-file",
        "tls-replication",
        "tls-cluster",
    ] {
        conf.take_last(name).changed("follows from tls.secretName");
    }
    clients.not_needed("client certificates are not verified");
}
