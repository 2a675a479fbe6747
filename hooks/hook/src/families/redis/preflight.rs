//! Pre-upgrade checks of the new values against the running servers and a standby's primary.

use midships_client_redis::{Client, Information};
use midships_engine::step::Problem;
use midships_model::redis::replication::Role;
use midships_operations_redis::Desired;

/// Refuses values that would silently lose writes or indexes. The operations report servers that do not respond.
pub async fn refusal(
    client: &Client,
    desired: &Desired,
    disabled_commands: &[String],
) -> Option<Problem> {
    let replication = &desired.requirements.replication;
    if replication.role == Role::Standby && !replication.primary_host.is_empty() {
        let primary = format!("{}:{}", replication.primary_host, replication.primary_port);
        return rejected_writes(client, &primary, disabled_commands).await;
    }
    for server in &desired
        .shards
        .first()
        .filter(|_| desired.is_cluster())?
        .servers
    {
        if let Some(problem) = missing_indexes(client, &server.address, desired.shards.len()).await
        {
            return Some(problem);
        }
    }
    None
}

/// Refuses to disable commands on a standby that its primary replicates. A replica skips a disabled
/// command, and still advances its offset.
async fn rejected_writes(client: &Client, primary: &str, disabled: &[String]) -> Option<Problem> {
    if disabled.is_empty() {
        return None;
    }
    let mut server = client.connect(primary).await.ok()?;
    let mut rejected = Vec::new();
    for command in disabled {
        if server.replicates(command).await.ok()? {
            rejected.push(command.as_str());
        }
    }
    (!rejected.is_empty()).then(|| {
        Problem::new(
            "tuning.disabledCommands",
            format!(
                "the primary at {primary} accepts {}, which this standby would not apply",
                rejected.join(", ")
            ),
            "disable the same commands at the primary first, or remove them here",
        )
    })
}

/// Refuses a scale-out of a cluster with search indexes before Redis 8.4. Those versions migrate
/// slots key by key, which creates no indexes on a new shard.
async fn missing_indexes(client: &Client, address: &str, shards: usize) -> Option<Problem> {
    let mut server = client.connect(address).await.ok()?;
    let indexes = server.ask(&["FT._LIST"]).await.ok()?.as_sequence()?.len();
    let text = server.text(&["INFO", "server"]).await.ok()?
        + &server.text(&["CLUSTER", "INFO"]).await.ok()?;
    index_refusal(&Information::of(&text), indexes, shards)
}

fn index_refusal(server: &Information, indexes: usize, shards: usize) -> Option<Problem> {
    let version = server
        .text("redis_version")
        .filter(|_| server.text("valkey_version").is_none())?;
    let is_key_by_key = version.split('.').flat_map(str::parse::<u32>).lt([8, 4]);
    (is_key_by_key && indexes > 0 && shards > server.value("cluster_size")?).then(|| Problem::new(
        "shards.count",
        format!("on Redis {version}, new shards would lack the cluster's {indexes} search indexes, and FT.SEARCH would fail"),
        "upgrade to Redis 8.4 or later first, or drop the indexes and create them again after the scale-out",
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_key_by_key_scale_out_with_indexes_is_refused() {
        for (version, indexes, shards, is_refused) in [
            ("8.2.3", 1, 4, true),
            ("8.2.3", 0, 4, false),
            ("8.2.3", 1, 3, false),
            ("8.4.0", 1, 4, false),
            ("8.10.1", 1, 4, false),
        ] {
            let server = Information::of(&format!("redis_version:{version}\ncluster_size:3"));
            assert_eq!(
                index_refusal(&server, indexes, shards).is_some(),
                is_refused,
                "{version}"
            );
        }
    }
}
