//! The commands that only read the store: `list`, `verify`, `drill` and `download`.

use std::fs::{self, OpenOptions};
use std::io::Read;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use indicatif::HumanBytes;
use midships_answers::{Column, or_nothing, table};
use midships_backup::catalog::Catalog;
use midships_backup::manifest::Manifest;
use midships_backup::source::Source;
use midships_backup::store::Store;
use midships_backup_redis::{self as redis, PRODUCTS};
use midships_engine::step::Problem;
use midships_engine::task::{Control, Task};
use serde_json::{Value, json};

use super::arguments::{Place, Selection};
use super::job::{Settings, note, succeeded};
use super::storage;
use crate::input::arguments::Output;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log::{self, told};

/// Where the drill's pod has the configuration of the release's servers.
const SERVER_CONFIGURATION: &str = "/backup/server/redis.conf";
const TASK: Task = Task {
    name: "read_backup",
    yields: false,
    log: note,
};

fn store(place: &Place) -> Result<Store, Failure> {
    Ok(match &place.desired {
        Some(path) => Settings::read(path)?.store()?,
        None => storage::local(place, None)?,
    })
}

fn source(selection: &Selection) -> Result<Source, Failure> {
    let identities = match &selection.place.desired {
        Some(path) => storage::mounted_identities(
            &Settings::read(path)?
                .backup()?
                .common
                .encryption
                .identity_secret_name,
        )?,
        None => storage::local_identities(selection.identity.as_deref())?,
    };
    Ok(Source::backup(
        &store(&selection.place)?,
        &selection.backup,
        identities,
    )?)
}

/// Prints the JSON document on one line, or the problems as text.
fn conclude(output: Output, mut document: Value, problems: &[&Problem]) -> Exit {
    let problems: Vec<_> = problems.iter().copied().map(told).collect();
    document["problems"] = json!(problems);
    match output {
        Output::Json => log::say(&document.to_string()),
        Output::Text => {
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

pub fn list(place: &Place, output: Output) -> Result<Exit, Failure> {
    let found: Vec<_> =
        match store(place).and_then(|store| Ok(Catalog::read(&store)?.backups().collect())) {
            Err(Failure::Refused(problem)) => return Ok(conclude(output, json!({}), &[&problem])),
            found => found?,
        };
    let backups = || found.iter().flatten();
    if let Output::Text = output {
        let rows: Vec<_> = backups().map(row).collect();
        let text = table(COLUMNS, &rows);
        log::say(if rows.is_empty() {
            "no backups"
        } else {
            text.trim_end()
        });
    }
    let problems: Vec<_> = found.iter().filter_map(|it| it.as_ref().err()).collect();
    Ok(conclude(
        output,
        json!({ "backups": backups().map(summary).collect::<Vec<_>>() }),
        &problems,
    ))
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

pub fn verify(selection: &Selection, output: Output) -> Result<Exit, Failure> {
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
    let task = match output {
        Output::Text => TASK,
        Output::Json => Task {
            log: |_| (),
            ..TASK
        },
    };
    let outcome = task.run_detached(&|control| verify_objects(control, &source));
    Ok(report(
        &source.name(),
        !source.is_locked(),
        outcome.problem(),
    ))
}

fn verify_objects(control: &Control, source: &Source) -> Result<String, Problem> {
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

pub fn drill(selection: &Selection, program: Option<&Path>) -> Result<(), Failure> {
    let source = source(selection)?;
    source.require_product(&PRODUCTS)?;
    let path = std::env::var_os("PATH").unwrap_or_default();
    let has_redis =
        std::env::split_paths(&path).any(|directory| directory.join("redis-server").exists());
    let program = program.unwrap_or(Path::new(if has_redis {
        "redis-server"
    } else {
        "valkey-server"
    }));
    let limits = selection
        .place
        .desired
        .as_deref()
        .map(release_limits)
        .transpose()?
        .flatten();
    let release = limits
        .as_ref()
        .map(|(configuration, shards)| redis::drill::Release::new(configuration, *shards));
    if selection.backup == "latest"
        && let Err(problem) = Catalog::read(&store(&selection.place)?)?.check_latest()
    {
        note(&format!(
            "WARNING: a restore would ask for a backup ID: {}",
            problem.why
        ));
    }
    succeeded(TASK.run_detached(&|control| {
        let keys = redis::drill::run_for(control, &source, program, release)?;
        Ok(format!(
            "drill passed: backup {} restores {keys} keys",
            source.name()
        ))
    }))
}

/// The servers' configuration and the number of shards. Older charts do not mount the configuration.
fn release_limits(desired: &Path) -> Result<Option<(String, u64)>, Failure> {
    let shards = Settings::read(desired)?.section::<Value>("shards")?["count"]
        .as_u64()
        .unwrap_or(1);
    Ok(fs::read_to_string(SERVER_CONFIGURATION)
        .ok()
        .map(|text| (text, shards)))
}

pub fn download(selection: &Selection, directory: &Path) -> Result<(), Failure> {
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
