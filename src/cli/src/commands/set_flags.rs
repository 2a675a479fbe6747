//! The values of `--set` and its variants as one more values file.

use midships_generate::{ValuesFiles, read_yaml, write_yaml};

use super::{Error, read_text};
use crate::arguments::SetFlags;
use crate::set_values::{self, SetFlagAssignment, ValueSyntax};

/// Parses the `--set` flags and their variants, in the order in which Helm applies them.
///
/// # Errors
/// When an argument is malformed, or its file cannot be read.
pub(super) fn settings(flags: &SetFlags) -> Result<Vec<SetFlagAssignment>, Error> {
    let mut settings = Vec::new();
    for (flag, arguments, syntax) in flags.in_order() {
        for argument in arguments {
            let parsed = set_values::parse(argument, syntax);
            for mut setting in parsed.map_err(|problem| Error::Set { flag, problem })? {
                if let (ValueSyntax::File, Some(path)) = (syntax, setting.value.as_str()) {
                    setting.value = read_text(path.as_ref())?.into();
                }
                settings.push(setting);
            }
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
