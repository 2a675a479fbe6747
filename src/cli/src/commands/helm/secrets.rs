//! Keeps the secrets in the user's values out of the Helm commands and errors that are printed.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;

use midships_generate::{Masker, has_secret};
use serde_json::Value;

use super::tools::{add_values, documents, shell_command_line};
use crate::arguments::SetFlags;
use crate::commands::Error;
use crate::set_values::{self, SetFlagAssignment, ValueSyntax};

/// Refuses a malformed flag, because Helm's error would quote it.
pub(crate) fn require_well_formed(flags: &SetFlags) -> Result<(), Error> {
    for (flag, arguments, syntax) in flags.in_order() {
        for argument in arguments {
            set_values::parse(argument, syntax).map_err(|problem| Error::Set { flag, problem })?;
        }
    }
    Ok(())
}

/// The settings whose values are on the command line.
fn literal_settings(flags: &SetFlags) -> Vec<SetFlagAssignment> {
    let flags = flags
        .in_order()
        .into_iter()
        .filter(|(.., syntax)| *syntax != ValueSyntax::File);
    let parsed = flags.flat_map(|(_, arguments, syntax)| {
        arguments
            .iter()
            .flat_map(move |it| set_values::parse(it, syntax))
    });
    parsed.flatten().collect()
}

/// A masker that knows the secrets in values files and flags.
pub(crate) fn masker(files: &[PathBuf], flags: &SetFlags) -> Masker {
    let documents = documents(files);
    let mut masker = Masker::default();
    for values in documents.chain([set_values::layer(&literal_settings(flags), &Value::Null)]) {
        drop(masker.value("", &values));
    }
    masker
}

/// A Helm command with its values, as it is typed in a shell. If a flag holds a secret, a variable names a file in place of the flags.
/// The shell refuses the command until that is set.
pub(crate) fn command_line(mut helm: Command, files: &[PathBuf], flags: &SetFlags) -> String {
    let settings = literal_settings(flags);
    if !has_secret("", &set_values::layer(&settings, &Value::Null)) {
        add_values(&mut helm, files, flags);
        return shell_command_line(&helm);
    }
    add_values(
        &mut helm,
        files,
        &SetFlags {
            set_file: flags.set_file.clone(),
            ..SetFlags::default()
        },
    );
    let fields: BTreeSet<_> = settings.iter().map(SetFlagAssignment::field).collect();
    let fields = Vec::from_iter(fields).join(" ").replace(
        |it: char| !it.is_alphanumeric() && !" ./_-".contains(it),
        "",
    );
    format!(
        "{} --values \"${{SECRET_VALUES:?name a values file that sets {fields}}}\"",
        shell_command_line(&helm)
    )
}
