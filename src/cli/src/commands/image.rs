//! `midships image`: packs the hook or console binary into a container image archive.

use midships_publish::PublishedProgram;
use snafu::ResultExt;

use super::{CommandOutcome, Error, ImageSnafu, OutputSnafu, own_images, write};
use crate::arguments;
use crate::printer::Printer;

/// Packs the program and writes `REFERENCE DIGEST` to standard output.
///
/// # Errors
/// When a file cannot be read or written, or the program cannot run in an image made from scratch.
pub(crate) fn run(
    options: &arguments::ImageOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let created = options.created.timestamp;
    let program = match options.program {
        arguments::Program::Hook => PublishedProgram::Hook,
        arguments::Program::Console => PublishedProgram::Console,
    };
    let limit = (!options.allow_large_images).then_some(program.largest());
    let image = own_images::build_one(program, &options.binary, created, limit)?;
    let archive = image.archive(&options.name, created).context(ImageSnafu)?;
    write(&options.out, &archive)?;
    printer
        .data(format_args!(
            "{} {}",
            options.name,
            image.artifact().manifest().digest()
        ))
        .context(OutputSnafu)?;
    printer.note(format_args!(
        "wrote {}: {} for {}, {} bytes unpacked",
        options.out.display(),
        options.name,
        image.architecture().name(),
        image.unpacked_bytes()
    ));
    Ok(CommandOutcome::Done)
}
