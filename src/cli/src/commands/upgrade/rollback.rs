//! Previews and runs `helm rollback`.

use std::process::Command;

use midships_generate::Masker;
use serde_json::{Value, json};

use super::preview::UpgradePreview;
use super::release::{StoredRelease, helm_error};
use crate::arguments::RollbackOptions;
use crate::commands::Error;
use crate::commands::helm::history::differing_paths;
use crate::commands::helm::revision::Revision;
use crate::commands::helm::tools::{problem, shell_command_line};
use crate::printer::Printer;

/// The revision to return to. Helm's own choice, the previous one, may have failed too, or may change nothing.
fn target(options: &RollbackOptions, release: &StoredRelease<'_>) -> Result<Revision, Error> {
    let (name, history, applied) = (&options.apply.release, &release.history, &release.applied);
    let stored = |number: &Value| Revision::stored(release.tools, name, number);
    if let Some(number) = options.revision {
        let numbers = history
            .revisions
            .iter()
            .map(|entry| entry["revision"].to_string())
            .collect::<Vec<_>>();
        if !numbers.contains(&number.to_string()) {
            return Err(problem(format!(
                "release {name} has no revision {number}; name one of {}",
                numbers.join(", ")
            )));
        }
        return stored(&json!(number));
    }
    if let Some(successful) = history.failed().and(history.successful()) {
        return stored(&successful["revision"]);
    }
    for entry in history
        .revisions
        .iter()
        .rev()
        .filter(|entry| entry["status"] == "superseded")
    {
        let earlier = stored(&entry["revision"])?;
        if earlier.version() != applied.version()
            || !differing_paths(earlier.supplied(), applied.supplied()).is_empty()
        {
            return Ok(earlier);
        }
    }
    Err(problem(format!(
        "no earlier revision of {name} has worked with other values; name a revision, or correct the values with `midships upgrade`"
    )))
}

fn helm(options: &RollbackOptions, release: &StoredRelease<'_>, target: &Revision) -> Command {
    let mut helm = release.tools.helm(&[
        "rollback",
        &options.apply.release,
        &target.number().to_string(),
    ]);
    helm.args(options.no_hooks.then_some("--no-hooks"));
    helm
}

/// Returns the preview and the revision to return to. An error is a reason to refuse the rollback.
pub(crate) fn preview(
    options: &RollbackOptions,
    release: &StoredRelease<'_>,
    printer: &mut Printer<'_>,
) -> Result<(UpgradePreview, Revision), Error> {
    let target = target(options, release)?;
    printer.note(format_args!("Returning to revision {}", target.number()));
    // Without the hook's ConfigMap, nothing shows that a failed revision was applied.
    let applied = release
        .reused
        .as_ref()
        .filter(|_| release.live.is_empty())
        .unwrap_or(&release.applied);
    if options.no_hooks && target.record["manifest"] != applied.record["manifest"] {
        return Err(problem(format!(
            "--no-hooks: only the Jobs make a change safely; omit the flag, or name revision {}, which is applied",
            applied.number()
        )));
    }
    let mut preview = release.preview(&target, &release.workloads()?)?;
    // A rollback keeps what it cannot undo, such as a larger volume, so only the Job knows what it refuses.
    preview.is_uncertain = true;
    let mut command = helm(options, release, &target);
    release.add_flags(&mut command, &target);
    preview.helm_command = Some(shell_command_line(&command));
    if !options.no_hooks {
        release.describe_plan(&target, &mut preview, printer);
    }
    Ok((preview, target))
}

/// Runs Helm.
pub(crate) fn apply(
    options: &RollbackOptions,
    release: &StoredRelease<'_>,
    target: &Revision,
    printer: &mut Printer<'_>,
) -> Result<(), Error> {
    let masked = |errors: &str| {
        let mut masker = Masker::default();
        for revision in [&release.applied, target] {
            drop(masker.value("", revision.supplied()));
        }
        masker.message(helm_error(errors))
    };
    release.run_helm(
        &mut helm(options, release, target),
        ("rollback", target),
        &masked,
        printer,
    )?;
    printer.note(format_args!(
        "Release {} is rolled back to revision {}.",
        options.apply.release,
        target.number()
    ));
    Ok(())
}
