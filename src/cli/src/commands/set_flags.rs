//! The values of `--set`, `--set-string` and `--set-json` as one more values file.

use midships_generate::{ValuesFiles, read_yaml, write_yaml};

use super::Error;
use crate::arguments::SetFlags;
use crate::set_values::{self, SetFlagAssignment, ValueSyntax};

/// Parses the `--set` flags and their variants, in the order in which Helm applies them.
///
/// # Errors
/// When an argument is malformed.
pub(super) fn settings(flags: &SetFlags) -> Result<Vec<SetFlagAssignment>, Error> {
    let mut settings = Vec::new();
    for (flag, arguments, syntax) in [
        ("--set-json", &flags.set_json, ValueSyntax::Json),
        ("--set", &flags.set, ValueSyntax::Typed),
        ("--set-string", &flags.set_string, ValueSyntax::Text),
    ] {
        for argument in arguments {
            let parsed = set_values::parse(argument, syntax);
            settings.extend(parsed.map_err(|problem| Error::Set { flag, problem })?);
        }
    }
    Ok(settings)
}

/// Builds a YAML values file that has the effect of the `--set` flags when it is merged over `files`. Errors in `files` are
/// ignored here, because the caller reports them.
pub(super) fn file(settings: &[SetFlagAssignment], files: &[&str]) -> String {
    let merged = ValuesFiles::merge(files).unwrap_or_default();
    let values = read_yaml(merged.text())
        .ok()
        .and_then(|(mut documents, _)| documents.pop());
    write_yaml(&set_values::layer(settings, &values.unwrap_or_default()))
}
