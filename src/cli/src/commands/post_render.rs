//! `midships post-render`: a Helm post-renderer that applies a policy to the manifests on standard input.

use std::io::ErrorKind;
use std::path::Path;

use midships_post_render::{ImageLockFile, Policy, PostRenderer};
use snafu::ResultExt;

use super::{
    CommandOutcome, Error, LockSnafu, OutputSnafu, PolicySnafu, PostRenderSnafu, ReadSnafu,
    read_text,
};
use crate::printer::Printer;
use crate::{arguments, input};

/// Writes the transformed manifests to standard output, or nothing if any of them is rejected.
///
/// # Errors
/// When the policy or lock file is unreadable or invalid, or the manifests are not valid YAML or violate the policy.
pub(crate) fn run(
    options: &arguments::PostRenderOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let path = &options.policy;
    let policy = Policy::read(&read_text(path)?).context(PolicySnafu { path })?;
    let lock = match &options.lock {
        Some(path) => Some(ImageLockFile::read(&read_text(path)?).context(LockSnafu { path })?),
        None => None,
    };
    let namespace = options.namespace.clone();
    let renderer = PostRenderer::new(policy, lock, namespace);
    let (path, limit) = (Path::new("-"), options.max_input_mib);
    let stream = match input::read(path, limit) {
        Err(error) if error.kind() == ErrorKind::FileTooLarge => Err(Error::TooLarge { limit }),
        other => other.context(ReadSnafu { path }),
    }?;
    let mut errors = Vec::new();
    for mistake in renderer.mistakes(&stream) {
        let text = format!("`{}`: {}", options.policy.display(), mistake.message);
        if mistake.is_fatal {
            errors.push(text);
        } else {
            printer.note(format_args!("warning: {text}"));
        }
    }
    if !errors.is_empty() {
        return Err(Error::BrokenDenyRules { errors });
    }
    let manifests = renderer.render(stream).context(PostRenderSnafu)?;
    printer.bytes(&manifests).context(OutputSnafu)?;
    Ok(CommandOutcome::Done)
}
