//! Has a running server write its files again if one was deleted or cut off. Until then, its data is only in memory.

use std::time::{Duration, Instant};

use midships_client_redis::InfoFields;
use midships_pod_decisions::redis::files::{HAD_AOF, HAD_RDB, SNAPSHOT};

use crate::files;
use crate::outcome::Result;
use crate::redis::session::Session;
use crate::redis::settings::Keeps;

const MINUTE: Duration = Duration::from_mins(1);

pub(in crate::redis) fn is_rewriting(info: &InfoFields) -> bool {
    ["aof_rewrite_in_progress", "aof_rewrite_scheduled"]
        .iter()
        .any(|field| info.truth(field) == Some(true))
}

#[derive(Default)]
pub(in crate::redis) struct FileUpkeep {
    last_save: Option<Instant>,
}

impl FileUpkeep {
    pub(in crate::redis) async fn round(&mut self, server: &Session, keeps: Keeps) -> Result {
        let info = server.info(&["INFO", "persistence"]).await?;
        let has_aof = info.truth("aof_enabled") == Some(true);
        let command = match keeps {
            _ if info.truth("loading") != Some(false) => None,
            Keeps::AppendOnly => (!record_aof(&info)? && has_aof).then_some("BGREWRITEAOF"),
            // The first keys are saved early too, so that the loss of that file can be noticed.
            Keeps::Snapshots if files::size(SNAPSHOT) == 0 => server
                .info(&["INFO", "keyspace"])
                .await?
                .all()
                .next()
                .map(|_| "BGSAVE"),
            Keeps::Snapshots => {
                files::mark(HAD_RDB)?;
                // An older chart does not remove this marker when it converts the AOF.
                if !super::store::scan().has_aof() {
                    files::remove(HAD_AOF)?;
                }
                None
            }
            Keeps::Nothing => {
                // A full sync leaves an RDB file, which a later start with persistence would load.
                let is_old = files::modified(SNAPSHOT)
                    .is_some_and(|then| (then + MINUTE).as_secs() < files::now());
                if is_old
                    && !has_aof
                    && !files::exists(HAD_RDB)
                    && server.setting("save").await?.is_empty()
                {
                    files::remove(SNAPSHOT)?;
                }
                None
            }
        };
        let is_saving = is_rewriting(&info) || info.truth("rdb_bgsave_in_progress") == Some(true);
        if let Some(command) = command
            .filter(|_| !is_saving && self.last_save.is_none_or(|then| then.elapsed() >= MINUTE))
        {
            self.last_save = Some(Instant::now());
            server.tell(&[command]).await?;
        }
        Ok(())
    }
}

/// Records the size of the AOF, and returns whether its files have all that the server has written to them.
fn record_aof(info: &InfoFields) -> Result<bool> {
    let found = super::store::scan();
    let manifest = found.manifest();
    let (last, has_base) = (
        manifest.last(),
        manifest
            .base
            .as_ref()
            .is_none_or(|base| found.size(base) > 0),
    );
    if found.damage().is_some() || !has_base || !found.has(last) {
        return Ok(false);
    }
    super::store::mark_files(&found)?;
    if found.size(last) == found.recorded_size(last) {
        return Ok(true);
    }
    // A file that was cut off under load soon has its former size again.
    if info
        .value::<u64>("aof_current_size")
        .is_none_or(|written| written > found.aof_end().0.bytes)
    {
        return Ok(false);
    }
    files::write(
        HAD_AOF,
        &format!("{last} {} {}\n", found.size(last), found.boot_id),
    )?;
    Ok(true)
}
