//! The commands that only read the store: `list`, `verify`, `drill` and `download`.

use std::fs::{self, OpenOptions};
use std::io::Read;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use indicatif::HumanBytes;
use midships_answers::{Column, or_nothing, table};
use midships_backup::catalog::BackupCatalog;
use midships_backup::codec::DecryptionKeys;
use midships_backup::continuous::RecordingDirectory;
use midships_backup::manifest::Manifest;
use midships_backup::source::RestoreSource;
use midships_backup::store::Store;
use midships_backup_redis::continuous::ContinuousBackup;
use midships_backup_redis::continuous::point::RecoveryTarget;
use midships_backup_redis::{self as redis, PRODUCTS};
use midships_engine::step::Problem;
use midships_engine::task::{TaskHandle, TaskOptions};
use serde_json::{Value, json};

use super::arguments::{BackupSelection, SourceRelease, StoreArguments};
use super::restore_request::check_latest_backup;
use super::workshop::TemporaryServerSetup;
use super::{messages, windows};
use crate::output::context::OutputFormat;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log::{self, format_problem};
use crate::tasks::job::{ReleaseSettings, note, succeeded};
use crate::tasks::storage;

pub(crate) const TASK: TaskOptions = TaskOptions {
    name: "read_backup",
    yields: false,
    log: note,
};

/// Returns the task settings for a command that only reads backups. For JSON output, progress
/// messages are off, so that only the document is printed.
pub(crate) fn task(output: OutputFormat) -> TaskOptions {
    match output {
        OutputFormat::Text | OutputFormat::Wide => TASK,
        OutputFormat::Json => TaskOptions {
            log: |_| (),
            ..TASK
        },
    }
}

/// Opens the backup directory of the release, or of the other release that `from` names.
pub(crate) fn store(place: &StoreArguments, from: Option<&str>) -> Result<Store, Failure> {
    let Some(path) = &place.desired else {
        return Ok(super::local_store::open(place, None)?);
    };
    let settings = ReleaseSettings::read(path)?;
    Ok(match from {
        Some(directory) => {
            storage::mounted(&settings.backup()?.common.destination)?.child(directory)
        }
        None => settings.store()?,
    })
}

/// The private keys of the release, or those in a local file.
pub(crate) fn identities(
    place: &StoreArguments,
    file: Option<&Path>,
) -> Result<DecryptionKeys, Failure> {
    Ok(match &place.desired {
        Some(path) => storage::mounted_identities(
            &ReleaseSettings::read(path)?
                .backup()?
                .common
                .encryption
                .identity_secret_name,
        )?,
        None => storage::local_identities(file)?,
    })
}

pub(crate) fn source(selection: &BackupSelection) -> Result<RestoreSource, Failure> {
    let identities = identities(&selection.place, selection.identity.as_deref())?;
    Ok(RestoreSource::backup(
        &store(&selection.place, None)?,
        &selection.backup,
        identities,
    )?)
}

/// Prints the JSON document on one line, or the problems as text.
pub(crate) fn conclude(output: OutputFormat, mut document: Value, problems: &[&Problem]) -> Exit {
    let problems: Vec<_> = problems.iter().copied().map(format_problem).collect();
    document["problems"] = json!(problems);
    match output {
        OutputFormat::Json => log::say(&document.to_string()),
        OutputFormat::Text | OutputFormat::Wide => {
            for problem in &problems {
                log::say(&format!("problem: {problem}"));
            }
        }
    }
    if problems.is_empty() {
        Exit::Done
    } else {
        Exit::Failed
    }
}

pub(crate) fn list(
    place: &StoreArguments,
    origin: &SourceRelease,
    output: OutputFormat,
) -> Result<Exit, Failure> {
    let read = |store: Store| {
        let found: Vec<_> = BackupCatalog::read(&store)?.backups().collect();
        // Do not fail yet if the continuous backup cannot be read, because the credentials may be
        // limited to the release's backup directory.
        Ok((
            found,
            RecordingDirectory::beside(&store).and_then(|archive| archive.timeline()),
            store,
        ))
    };
    let (found, timeline, store) = match store(place, origin.from.as_deref()).and_then(read) {
        Err(Failure::Refused(problem)) => return Ok(conclude(output, json!({}), &[&problem])),
        found => found?,
    };
    let timeline = if records(place)? {
        timeline?
    } else {
        timeline.unwrap_or_default()
    };
    let backups = || found.iter().flatten();
    if let OutputFormat::Text | OutputFormat::Wide = output {
        let rows: Vec<_> = backups().map(row).collect();
        let text = table(COLUMNS, &rows);
        log::say(if rows.is_empty() {
            "no backups"
        } else {
            text.trim_end()
        });
        if let Some(text) = windows::text(&timeline) {
            log::say(&format!("\n{}", text.trim_end()));
        } else if found.is_empty() {
            log::say(&format!(
                "{store} has nothing to restore; if you expected backups, check the prefix and the release (NAMESPACE/FULLNAME)"
            ));
        }
    }
    let problems = found.iter().filter_map(|it| it.as_ref().err());
    let problems: Vec<_> = problems.chain(&timeline.problems).collect();
    let mut document = json!({ "backups": backups().map(summary).collect::<Vec<_>>() });
    windows::add_to(&mut document, &timeline);
    Ok(conclude(output, document, &problems))
}

/// Whether the command runs for a release with `backup.continuous.enabled`.
fn records(place: &StoreArguments) -> Result<bool, Failure> {
    let settings = place
        .desired
        .as_deref()
        .map(ReleaseSettings::read)
        .transpose()?;
    Ok(settings
        .is_some_and(|settings| settings.file.desired.view().backup().continuous().enabled()))
}

const COLUMNS: [Column; 8] = [
    Column::Text("ID"),
    Column::Text("TRIGGER"),
    Column::Text("VERSION"),
    Column::Number("FILES"),
    Column::Number("ITEMS"),
    Column::Number("SIZE"),
    Column::Text("ENCRYPTED"),
    Column::Text("CONSISTENT"),
];

fn row(backup: &Manifest) -> [String; 8] {
    let yes_or_no = |truth| if truth { "yes" } else { "no" }.to_owned();
    let contents = &backup.contents;
    [
        backup.id.clone(),
        backup.trigger.clone(),
        format!("{} {}", contents.product, contents.version),
        contents.objects.len().to_string(),
        or_nothing(backup.items()),
        HumanBytes(backup.size_bytes()).to_string(),
        yes_or_no(backup.encrypted),
        yes_or_no(contents.consistent),
    ]
}

fn summary(backup: &Manifest) -> Value {
    json!({
        "id": backup.id,
        "createdAt": backup.created_at,
        "product": backup.contents.product,
        "version": backup.contents.version,
        "trigger": backup.trigger,
        "objects": backup.contents.objects.len(),
        "items": backup.items(),
        "sizeBytes": backup.size_bytes(),
        "encrypted": backup.encrypted,
        "consistent": backup.contents.consistent,
    })
}

pub(crate) fn verify(selection: &BackupSelection, output: OutputFormat) -> Result<Exit, Failure> {
    let report = |id: &str, is_checked: bool, problem: Option<&Problem>| {
        let document = json!({ "id": id, "ok": problem.is_none(), "contentChecked": is_checked });
        conclude(output, document, problem.as_slice())
    };
    let source = match source(selection) {
        Err(Failure::Refused(problem)) => {
            return Ok(report(&selection.backup, false, Some(&problem)));
        }
        source => source?,
    };
    let outcome = task(output).run_detached(&|control| verify_objects(control, &source));
    Ok(report(
        &source.name(),
        !source.is_locked(),
        outcome.problem(),
    ))
}

fn verify_objects(control: &TaskHandle, source: &RestoreSource) -> Result<String, Problem> {
    let (id, is_redis) = (source.name(), source.require_product(&PRODUCTS).is_ok());
    control.begin(&format!("verifying {id}"), source.size_bytes());
    let mut objects = source.objects.iter();
    if source.is_locked() {
        objects.try_for_each(|object| source.verify_checksum(control, object))?;
        return Ok(format!(
            "the checksums of backup {id} match; checking its content needs the private key"
        ));
    }
    for object in objects {
        source.read(control, object, |content| {
            if is_redis {
                redis::backup::verify(object, content)
            } else {
                Ok(())
            }
        })?;
    }
    Ok(format!("backup {id} is intact"))
}

/// Whether the backups belong to a RocketMQ release, or include a RocketMQ recording.
fn has_messages(place: &StoreArguments, store: &Store) -> Result<bool, Failure> {
    if let Some(path) = &place.desired {
        return Ok(!ReleaseSettings::read(path)?.is_redis());
    }
    let timeline = RecordingDirectory::beside(store).and_then(|archive| archive.timeline());
    Ok(timeline.is_ok_and(|it| it.chains.iter().any(|chain| !chain.head.logs.is_empty())))
}

pub(crate) fn drill(selection: &BackupSelection, program: Option<&Path>) -> Result<(), Failure> {
    let (place, is_latest) = (&selection.place, selection.backup == "latest");
    let (store, tools) = (
        store(place, None)?,
        TemporaryServerSetup::of(place, program)?,
    );
    if is_latest && has_messages(place, &store)? {
        let keys = identities(place, selection.identity.as_deref())?;
        let program = place
            .desired
            .is_none()
            .then(|| program.unwrap_or(Path::new("mqbroker")));
        let scratch = tools.workshop().scratch;
        return succeeded(TASK.run_detached(&|control| {
            let summary =
                messages::drill::run(control, (store.clone(), keys.clone()), scratch, program)?;
            windows::require_recent(&store).map(|()| summary)
        }));
    }
    let recording =
        ContinuousBackup::read(&store, identities(place, selection.identity.as_deref())?);
    let recording = match place.desired {
        _ if !is_latest => None,
        Some(_) => records(place)?.then_some(recording).transpose()?,
        None => recording
            .ok()
            .filter(|it| it.timeline().windows().next().is_some()),
    };
    let (workshop, catalog) = (tools.workshop(), BackupCatalog::read(&store)?);
    if recording.is_none() || catalog.ids().next().is_some() {
        let source = source(selection)?;
        source.require_product(&PRODUCTS)?;
        if is_latest && let Err(problem) = check_latest_backup(&store) {
            note(&format!(
                "WARNING: a restore of `latest` would be refused; name a backup ID instead: {}",
                problem.why
            ));
        }
        succeeded(TASK.run_detached(&|control| {
            let keys = redis::drill::run_for(control, &source, workshop.program, workshop.release)?;
            Ok(format!(
                "drill passed: backup {} restores {keys} keys",
                source.name()
            ))
        }))?;
    }
    let Some(recording) = recording else {
        return Ok(());
    };
    succeeded(TASK.run_detached(&|control| {
        let newest = recording.timeline().windows().next_back();
        let point = recording.resolve(
            control,
            &newest.map_or(RecoveryTarget::Latest, |(chain, _)| {
                RecoveryTarget::EndOf(chain.id.clone())
            }),
        )?;
        let replayed = recording.replay(control, point, workshop)?;
        let keys = redis::drill::run_for(
            control,
            &replayed.source,
            workshop.program,
            workshop.release,
        )?;
        match windows::require_recent(&store) {
            // With --store, the continuous backup may be an archived copy that is old on purpose,
            // so its age is only a warning.
            Err(problem) if place.desired.is_none() => {
                control.log(&format!("WARNING: {}", problem.why));
            }
            checked => checked?,
        }
        Ok(format!(
            "drill passed: the data of {} restores {keys} keys",
            point.time()
        ))
    }))
}

pub(crate) fn download(
    selection: &BackupSelection,
    directory: &Path,
    moment: Option<&RecoveryTarget>,
) -> Result<(), Failure> {
    if let Some(moment) = moment {
        let place = &selection.place;
        let origin = (
            store(place, None)?,
            identities(place, selection.identity.as_deref())?,
        );
        return succeeded(TASK.run_detached(&|control| {
            messages::drill::download(control, origin.clone(), moment, directory)
        }));
    }
    let source = source(selection)?;
    succeeded(TASK.run_detached(&|control| {
        control.begin(
            &format!("downloading {}", source.name()),
            source.size_bytes(),
        );
        for object in &source.objects {
            let path = directory.join(&object.name);
            let failed = |error| {
                Problem::new(
                    path.display(),
                    error,
                    "choose an empty directory with enough space",
                )
            };
            let created = fs::create_dir_all(directory).and_then(|()| {
                OpenOptions::new()
                    .write(true)
                    .create_new(true)
                    .mode(0o600)
                    .open(&path)
            });
            let mut file = created.map_err(failed)?;
            let copy = |content: &mut dyn Read| std::io::copy(content, &mut file).map_err(failed);
            source
                .read(control, object, copy)
                .inspect_err(|_| drop(fs::remove_file(&path)))?;
        }
        Ok(format!(
            "saved {} files in {}",
            source.objects.len(),
            directory.display()
        ))
    }))
}
