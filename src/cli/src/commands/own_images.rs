//! Finds and builds the images of the hook and the console, for `publish` and `install`.

use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::{env, fs};

use flate2::read::GzDecoder;
use midships_generate::{CONSOLE_IMAGE, HOOK_IMAGE, MidshipsImage};
use midships_publish::{
    Architecture, Artifact, Binaries, Destination, Image, POD_PROGRAM, PublishedProgram, Timestamp,
    image_artifacts,
};
use serde_json::Value;
use snafu::{OptionExt, ResultExt};

use super::{
    ArchitectureSnafu, Error, ImageSnafu, NoImageSnafu, NoPodProgramSnafu, PushSnafu, ReadSnafu,
    read,
};

/// Finds the image archives of the hook or the console that came with `midships` in the release archive. Without them, it
/// falls back to that program's binary next to `midships`.
pub(super) fn find(program: PublishedProgram) -> Result<Vec<PathBuf>, Error> {
    let name = program.repository();
    let own = env::current_exe().and_then(fs::canonicalize).ok();
    let found = own.and_then(|own| {
        let images = own.parent()?.with_file_name("images");
        let mut found =
            Vec::from(["amd64", "arm64"].map(|cpu| images.join(format!("{name}-{cpu}.tar"))));
        found.retain(|path| path.is_file());
        let sibling = own.with_file_name(format!("midships-{name}"));
        if found.is_empty() && cfg!(target_os = "linux") && sibling.is_file() {
            found.push(sibling);
        }
        Some(found).filter(|found| !found.is_empty())
    });
    found.context(NoImageSnafu { program: name })
}

/// Builds one image from each binary, or from the binaries in each archive of `midships image`.
pub(super) fn build(
    program: PublishedProgram,
    paths: &[PathBuf],
    created: Timestamp,
    limit: Option<usize>,
) -> Result<Vec<Image>, Error> {
    let one = |path: &PathBuf| build_one(program, path, created, limit);
    paths.iter().map(one).collect()
}

/// Builds the image of one binary or archive.
pub(super) fn build_one(
    program: PublishedProgram,
    path: &Path,
    created: Timestamp,
    limit: Option<usize>,
) -> Result<Image, Error> {
    let (mut binary, mut archive) = (read(path)?, None);
    if binary.get(257..262) == Some(b"ustar") {
        let name = format!("midships-{}", program.repository());
        let unpacked = binary_in(&binary, &name).context(ReadSnafu { path })?;
        archive = Some(std::mem::replace(&mut binary, unpacked));
    }
    // A wrong file has no pod program beside it either, which would be the less useful error.
    Architecture::of_static_program(&binary).context(ImageSnafu)?;
    let binaries = match program {
        PublishedProgram::Hook => Binaries::Hook {
            hook: &binary,
            pod: &match archive {
                Some(archive) => binary_in(&archive, POD_PROGRAM).context(ReadSnafu { path })?,
                None => pod_program_beside(path)?,
            },
        },
        PublishedProgram::Console => Binaries::Console(&binary),
    };
    Image::with_size_limit(binaries, env!("CARGO_PKG_VERSION"), created, limit).context(ImageSnafu)
}

/// Reads the pod program from the directory of the hook's binary or, if that is a link, from the directory of its target.
fn pod_program_beside(hook: &Path) -> Result<Vec<u8>, Error> {
    let places = [Some(hook.to_owned()), fs::canonicalize(hook).ok()];
    let mut siblings = places
        .into_iter()
        .flatten()
        .map(|it| it.with_file_name(POD_PROGRAM));
    read(
        &siblings
            .find(|it| it.is_file())
            .context(NoPodProgramSnafu { hook })?,
    )
}

fn binary_in(archive: &[u8], name: &str) -> io::Result<Vec<u8>> {
    let manifest: Value = serde_json::from_slice(&file_in(archive, "manifest.json")?)?;
    let layer = manifest[0]["Layers"][0].as_str().unwrap_or("layer");
    let layer = file_in(archive, layer)?;
    file_in(GzDecoder::new(layer.as_slice()), name)
}

fn file_in(archive: impl Read, name: &str) -> io::Result<Vec<u8>> {
    for entry in tar::Archive::new(archive).entries()? {
        let mut entry = entry?;
        if *entry.path_bytes() == *name.as_bytes() {
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes)?;
            return Ok(bytes);
        }
    }
    Err(io::Error::other(format!(
        "the archive has no {name}; pass the program's binary, or its archive from `midships image` of this version"
    )))
}

/// The path of the values field that holds the image of the hook or the console.
pub(super) fn field(program: PublishedProgram) -> &'static str {
    match program {
        PublishedProgram::Hook => HOOK_IMAGE,
        PublishedProgram::Console => CONSOLE_IMAGE,
    }
}

/// Returns the OCI artifacts to push for the images of the hook or the console, and the image
/// reference to use as the default in the charts' values.
pub(super) fn in_registry(
    program: PublishedProgram,
    images: Vec<Image>,
    destination: &Destination,
    pull_registry: Option<&str>,
) -> Result<(Vec<Artifact>, Option<MidshipsImage>), Error> {
    let artifacts = image_artifacts(images).context(ArchitectureSnafu)?;
    let Some(tagged) = artifacts.last() else {
        return Ok((artifacts, None));
    };
    let seen = match pull_registry {
        Some(registry) => destination.seen_as(registry).context(PushSnafu)?,
        None => destination.clone(),
    };
    let name = seen.pull_name(tagged).context(PushSnafu)?;
    let default = MidshipsImage {
        field: field(program),
        repository: name.repository,
        tag: name.tag,
    };
    Ok((artifacts, Some(default)))
}
