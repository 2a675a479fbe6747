//! `midships post-render`: manifests from standard input, changed by a policy, to standard output.

use std::io::ErrorKind;
use std::path::Path;

use midships_post_render::{Lock, Policy, PostRenderer};
use snafu::ResultExt;

use super::{
    Error, LockSnafu, OutputSnafu, PolicySnafu, PostRenderSnafu, ReadSnafu, Verdict, read_text,
};
use crate::printer::Printer;
use crate::{arguments, input};

/// Writes the manifests when all of them are good, and otherwise nothing.
///
/// # Errors
/// When a file cannot be read or has a mistake, and when the manifests are no YAML or break a rule.
pub fn run(options: &arguments::PostRender, printer: &mut Printer<'_>) -> Result<Verdict, Error> {
    let path = &options.policy;
    let policy = Policy::read(&read_text(path)?).context(PolicySnafu { path })?;
    let lock = match &options.lock {
        Some(path) => Some(Lock::read(&read_text(path)?).context(LockSnafu { path })?),
        None => None,
    };
    let namespace = options.namespace.clone();
    let renderer = PostRenderer::new(policy, lock, namespace);
    let (path, limit) = (Path::new("-"), options.max_input_mib);
    let stream = match input::read(path, limit) {
        Err(error) if error.kind() == ErrorKind::FileTooLarge => Err(Error::TooLarge { limit }),
        other => other.context(ReadSnafu { path }),
    }?;
    for warning in renderer.warnings(&stream) {
        printer.note(format_args!(
            "warning: `{}`: {warning}",
            options.policy.display()
        ));
    }
    let manifests = renderer.render(stream).context(PostRenderSnafu)?;
    printer.bytes(&manifests).context(OutputSnafu)?;
    Ok(Verdict::Done)
}
