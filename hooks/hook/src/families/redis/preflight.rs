//! Pre-upgrade checks of the new values against the running servers and a standby's primary.

use midships_client_redis::{CallError, Client, Connection, InfoFields};
use midships_engine::step::Problem;
use midships_model::redis::replication::Role;
use midships_model::redis::version::Version;
use midships_operations_redis::{DesiredRelease, Server};

use crate::output::log;

/// Refuses a version that could lose the release's streams. The operations report servers that do not respond.
pub(crate) async fn unsafe_streams(client: &Client, desired: &DesiredRelease) -> Option<Problem> {
    if desired.version.has_stream_bug() && !desired.requirements.allows_unsafe_streams {
        for shard in &desired.shards {
            if let Some(why) = streams(client, &shard.servers).await {
                return Some(Problem::new(
                    "version",
                    format!(
                        "{why}. After XDEL and XTRIM, {} can write files that it cannot load again (redis/redis#15808)",
                        desired.version.name()
                    ),
                    "choose Redis 8.6 or earlier, or set allowUnsafeStreams to true",
                ));
            }
        }
    }
    None
}

/// Refuses values with which a standby would silently lose writes.
pub(crate) async fn refusal(
    client: &Client,
    desired: &DesiredRelease,
    disabled_commands: &[String],
) -> Option<Problem> {
    let replication = &desired.requirements.replication;
    if replication.role == Role::Standby && !replication.primary_host.is_empty() {
        let primary = format!("{}:{}", replication.primary_host, replication.primary_port);
        return rejected_writes(client, &primary, disabled_commands).await;
    }
    None
}

/// Describes why a group of servers may have streams, unless it already runs a version with the bug. One complete search is enough.
async fn streams(client: &Client, servers: &[Server]) -> Option<String> {
    let mut doubt = None;
    for server in servers {
        let Ok(mut connection) = client.connect(&server.address).await else {
            continue;
        };
        let Ok(report) = connection
            .text(&["INFO"])
            .await
            .as_deref()
            .map(InfoFields::of)
        else {
            continue;
        };
        let runs = report.text("redis_version").unwrap_or_default();
        if Version::SUPPORTED
            .iter()
            .any(|it| it.has_stream_bug() && runs.starts_with(&format!("{}.", it.tag())))
        {
            continue;
        }
        log::note(&format!("searching pod {} for streams", server.pod));
        match has_stream(&mut connection, &report).await {
            Ok(false) if report.text("master_link_status") == Some("down") => {}
            Ok(has) => return has.then(|| format!("pod {} has streams", server.pod)),
            Err(error) => {
                doubt = Some(format!(
                    "pod {} cannot be searched for streams ({error})",
                    server.pod
                ));
            }
        }
    }
    doubt
}

async fn has_stream(server: &mut Connection, report: &InfoFields) -> Result<bool, CallError> {
    let databases = report
        .all()
        .filter_map(|(name, _)| name.strip_prefix("db")?.parse::<u32>().ok());
    for database in databases {
        if database > 0 {
            server.ask(&["SELECT", &database.to_string()]).await?;
        }
        if server.has_key_of_type("stream").await? {
            return Ok(true);
        }
    }
    Ok(false)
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
