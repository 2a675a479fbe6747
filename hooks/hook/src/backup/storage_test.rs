//! `backup create --test-storage`: fails an install or upgrade whose new destination cannot store a backup.

use midships_engine::journal::{TaskRecord, hash};
use midships_engine::task::TaskOptions;
use serde_json::json;

use crate::output::failure::Failure;
use crate::output::log::format_problem;
use crate::tasks::job::{ReleaseSettings, note};

const TASK: TaskOptions = TaskOptions {
    name: "test_backup_storage",
    yields: false,
    log: note,
};

/// Tests each destination once. Argo CD runs the Job at every sync, which must not depend on the storage.
pub(super) fn run(settings: &ReleaseSettings) -> Result<(), Failure> {
    let destination = hash(&json!(settings.backup()?.common.destination).to_string());
    if TaskRecord::checkpoint(&settings.release.journal()?, TASK.name).as_ref()
        == Some(&destination)
    {
        note("this destination was already tested; nothing to do");
        return Ok(());
    }
    settings.release.run(&TASK, &|control| {
        let store = settings.store()?;
        if let Some(problem) = store.probe()? {
            control.log(&format!(
                "WARNING: old backups cannot be deleted: {}",
                format_problem(&problem)
            ));
        }
        control.save(&destination)?;
        Ok(format!("backups can be stored in {store}"))
    })
}
