//! Container images of the hook and the console: static binaries in an otherwise minimal scratch
//! image.

use std::collections::BTreeMap;

use flate2::Compression;
use serde_json::{Value, json};
use snafu::{OptionExt, ResultExt, Snafu, ensure};

use crate::archive::{self, Entry, EntryContent};
use crate::artifact::digest;
use crate::{Artifact, Blob, Timestamp};

/// An error while building an image from a binary.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The file is not a 64-bit little-endian ELF executable.
    #[snafu(display(
        "binary: {problem}; pass the path of a Linux midships-hook or midships-console executable"
    ))]
    NotAProgram {
        /// The reason why the file was rejected.
        problem: &'static str,
    },
    /// The binary is for an unsupported CPU architecture.
    #[snafu(display(
        "binary: unsupported CPU architecture, ELF machine number {machine}; expected 62 (amd64) and 183 (arm64)"
    ))]
    Machine {
        /// `e_machine` of the ELF header.
        machine: u16,
    },
    /// The binary needs a dynamic loader, which a scratch image does not have.
    #[snafu(display(
        "binary: linked dynamically, which cannot run in a scratch image; use the binary from the release archive, or rebuild with `-C \
         target-feature=+crt-static`"
    ))]
    Dynamic,
    /// The two binaries of the hook image are for different CPUs.
    #[snafu(display(
        "binary: {POD_PROGRAM} is for {}, but midships-hook for {}; keep the binaries of each architecture in a directory of their own",
        pod.name(),
        hook.name()
    ))]
    MixedArchitectures {
        /// The architecture of `midships-hook`.
        hook: Architecture,
        /// The architecture of `midships-pod`.
        pod: Architecture,
    },
    /// The unpacked image reaches the size limit.
    #[snafu(display(
        "image: {bytes} bytes unpacked, but the limit is {allowed}; use a release build, or pass --allow-large-images"
    ))]
    TooLarge {
        /// Size of the uncompressed layer.
        bytes: usize,
        /// The size limit, in bytes.
        allowed: usize,
    },
    /// The layer or the archive cannot be written.
    #[snafu(display("image: unable to write the archive: {source}"))]
    Archive {
        /// The error from the tar or gzip writer.
        source: std::io::Error,
    },
}

/// The UID and GID of the container. They are numeric so that the kubelet can check `runAsNonRoot`,
/// and 65532 is the convention of distroless images.
const USER: &str = "65532:65532";

/// The name of the hook image's second binary, which an init container copies into each Redis pod.
pub const POD_PROGRAM: &str = "midships-pod";

/// The binaries of one image.
#[derive(Clone, Copy, Debug)]
pub enum Binaries<'a> {
    /// Those of the hook image.
    Hook {
        /// `midships-hook`.
        hook: &'a [u8],
        /// [`POD_PROGRAM`].
        pod: &'a [u8],
    },
    /// `midships-console`.
    Console(&'a [u8]),
}

/// A midships program that is published as a container image.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PublishedProgram {
    /// `midships-hook`, which runs in the charts' hook Jobs.
    Hook,
    /// `midships-console`, the web console. It has a separate image to keep the hook image small,
    /// because nodes pull the hook image in the middle of an upgrade.
    Console,
}

impl PublishedProgram {
    /// The last segment of the image's repository, which is a sibling of the chart repositories.
    #[must_use]
    pub fn repository(self) -> &'static str {
        match self {
            Self::Hook => "hook",
            Self::Console => "console",
        }
    }

    /// The default limit on the image's unpacked size, in bytes.
    #[must_use]
    pub fn largest(self) -> usize {
        match self {
            Self::Hook => 55_000_000,
            Self::Console => 50_000_000,
        }
    }

    /// The binary's name.
    fn name(self) -> &'static str {
        match self {
            Self::Hook => "midships-hook",
            Self::Console => "midships-console",
        }
    }

    /// The value of the `org.opencontainers.image.description` annotation.
    fn description(self) -> &'static str {
        match self {
            Self::Hook => "Runs the hook Jobs of midships charts",
            Self::Console => "Web console for midships releases",
        }
    }
}

impl Binaries<'_> {
    fn program(self) -> PublishedProgram {
        match self {
            Self::Hook { .. } => PublishedProgram::Hook,
            Self::Console(_) => PublishedProgram::Console,
        }
    }
}

/// A supported CPU architecture. As in OCI, the names are Go's `GOARCH` values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Architecture {
    /// 64-bit x86.
    Amd64,
    /// 64-bit ARM.
    Arm64,
}

impl Architecture {
    /// The name in an image's configuration (OCI image specification, "Image Configuration").
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Amd64 => "amd64",
            Self::Arm64 => "arm64",
        }
    }

    /// Detects the CPU architecture of a static ELF binary (System V ABI, "ELF Header" and "Program
    /// Header").
    ///
    /// # Errors
    /// When the bytes are not a 64-bit little-endian ELF executable, the architecture is
    /// unsupported, or the binary is linked dynamically.
    pub fn of_static_program(binary: &[u8]) -> Result<Self, Error> {
        fn number<const WIDTH: usize>(bytes: &[u8], at: usize) -> Option<[u8; WIDTH]> {
            bytes.get(at..)?.first_chunk().copied()
        }
        const CUT: NotAProgramSnafu<&str> = NotAProgramSnafu {
            problem: "truncated ELF headers",
        };
        const LOADER: u32 = 3;

        ensure!(
            !binary.starts_with(b"\xcf\xfa\xed\xfe"),
            NotAProgramSnafu {
                problem: "built for macOS, but nodes need the binary from the Linux release archive"
            }
        );
        ensure!(
            binary.starts_with(b"\x7fELF"),
            NotAProgramSnafu {
                problem: "not an ELF file"
            }
        );
        ensure!(
            binary.get(4..6) == Some(&[2, 1]),
            NotAProgramSnafu {
                problem: "not a 64-bit little-endian ELF file"
            }
        );
        let kind = u16::from_le_bytes(number(binary, 16).context(CUT)?);
        ensure!(
            matches!(kind, 2 | 3),
            NotAProgramSnafu {
                problem: "not an ELF executable"
            }
        );
        let architecture = match u16::from_le_bytes(number(binary, 18).context(CUT)?) {
            62 => Self::Amd64,
            183 => Self::Arm64,
            machine => return MachineSnafu { machine }.fail(),
        };
        let start = u64::from_le_bytes(number(binary, 32).context(CUT)?);
        let start = usize::try_from(start).ok().context(CUT)?;
        let width = usize::from(u16::from_le_bytes(number(binary, 54).context(CUT)?));
        let count = usize::from(u16::from_le_bytes(number(binary, 56).context(CUT)?));
        for index in 0..count {
            let at = start.checked_add(index * width).context(CUT)?;
            let kind = u32::from_le_bytes(number(binary, at).context(CUT)?);
            ensure!(kind != LOADER, DynamicSnafu);
        }
        Ok(architecture)
    }
}

/// A single-architecture container image of a [`PublishedProgram`].
#[derive(Clone, Debug)]
pub struct Image {
    architecture: Architecture,
    unpacked_bytes: usize,
    artifact: Artifact,
}

impl Image {
    /// Builds a single-layer image from static binaries. `version` becomes the tag.
    ///
    /// # Errors
    /// When a binary is not static, the architectures are unsupported or differ, or the image reaches
    /// [`PublishedProgram::largest`].
    pub fn new(binaries: Binaries<'_>, version: &str, created: Timestamp) -> Result<Self, Error> {
        let limit = binaries.program().largest();
        Self::with_size_limit(binaries, version, created, Some(limit))
    }

    /// Like [`Self::new`], with a custom limit on the unpacked size in bytes. `None` allows any size.
    ///
    /// # Errors
    /// When a binary is not static, the architectures are unsupported or differ, or the image reaches `limit`.
    pub fn with_size_limit(
        binaries: Binaries<'_>,
        version: &str,
        created: Timestamp,
        limit: Option<usize>,
    ) -> Result<Self, Error> {
        let program = binaries.program();
        let (Binaries::Hook { hook: binary, .. } | Binaries::Console(binary)) = binaries;
        let architecture = Architecture::of_static_program(binary)?;
        let entrypoint = format!("/{}", program.name());
        let mut entries = vec![
            Entry {
                path: "etc",
                content: EntryContent::Directory,
            },
            // The C library reads this file to resolve hostnames.
            Entry {
                path: "etc/nsswitch.conf",
                content: EntryContent::File(b"hosts: files dns\n"),
            },
            Entry {
                path: program.name(),
                content: EntryContent::Executable(binary),
            },
        ];
        if let Binaries::Hook { pod: bytes, .. } = binaries {
            let (hook, pod) = (architecture, Architecture::of_static_program(bytes)?);
            ensure!(hook == pod, MixedArchitecturesSnafu { hook, pod });
            entries.push(Entry {
                path: POD_PROGRAM,
                content: EntryContent::Executable(bytes),
            });
        }
        let layer = archive::tar(&entries, created).context(ArchiveSnafu)?;
        let unpacked_bytes = layer.len();
        if let Some(allowed) = limit {
            let bytes = unpacked_bytes;
            ensure!(bytes < allowed, TooLargeSnafu { bytes, allowed });
        }
        let config = json!({
            "architecture": architecture.name(),
            "config": { "Entrypoint": [entrypoint], "User": USER, "WorkingDir": "/" },
            "created": created.rfc3339(),
            "history": [{ "created": created.rfc3339(), "created_by": "midships image" }],
            "os": "linux",
            "rootfs": { "diff_ids": [digest(&layer)], "type": "layers" },
        });
        let annotations: BTreeMap<String, String> = [
            ("created", created.rfc3339()),
            ("description", program.description().to_owned()),
            ("licenses", "Apache-2.0".to_owned()),
            ("title", program.name().to_owned()),
            ("version", version.to_owned()),
        ]
        .map(|(key, value)| (format!("org.opencontainers.image.{key}"), value))
        .into();
        // Compress faster if the image exceeds the default size limit. Only development builds do,
        // and the best compression level takes half a minute for each of them.
        let level = if unpacked_bytes > program.largest() {
            Compression::fast()
        } else {
            Compression::best()
        };
        let artifact = Artifact::new(
            program.repository().to_owned(),
            version.replace('+', "_"),
            Blob::new(
                "application/vnd.oci.image.config.v1+json",
                config.to_string().into_bytes(),
            ),
            vec![Blob::new(
                "application/vnd.oci.image.layer.v1.tar+gzip",
                archive::gzip_at(&layer, level).context(ArchiveSnafu)?,
            )],
            &annotations,
        );
        Ok(Self {
            architecture,
            unpacked_bytes,
            artifact,
        })
    }

    /// The CPU architecture that the binary was built for.
    #[must_use]
    pub fn architecture(&self) -> Architecture {
        self.architecture
    }

    /// The size of the image on a node, in bytes.
    #[must_use]
    pub fn unpacked_bytes(&self) -> usize {
        self.unpacked_bytes
    }

    /// The OCI artifact to push to a registry.
    #[must_use]
    pub fn artifact(&self) -> &Artifact {
        &self.artifact
    }

    /// The entry for this image in an image index.
    pub(crate) fn descriptor(&self) -> Value {
        let mut descriptor = self.artifact.manifest().descriptor();
        descriptor["platform"] = json!({ "architecture": self.architecture.name(), "os": "linux" });
        descriptor
    }

    /// Exports the image as a tar archive for `ctr images import`, `podman load` and `docker load`.
    ///
    /// The archive is an OCI image layout with Docker's `manifest.json` added. `reference` is the
    /// name of the imported image, such as `registry.example.org/midships/hook:0.1.0`.
    ///
    /// # Errors
    /// Never in practice: the `Result` comes from the tar writer, which writes to memory.
    pub fn archive(&self, reference: &str, created: Timestamp) -> Result<Vec<u8>, Error> {
        let path = |blob: &Blob| format!("blobs/{}", blob.digest().replace(':', "/"));
        let mut descriptor = self.descriptor();
        descriptor["annotations"] = json!({
            "io.containerd.image.name": reference,
            // Podman 3 reads the full image name from this annotation.
            "org.opencontainers.image.ref.name": reference,
        });
        let index = json!({
            "schemaVersion": 2,
            "mediaType": "application/vnd.oci.image.index.v1+json",
            "manifests": [descriptor],
        });
        let layers: Vec<String> = self.artifact.layers().iter().map(path).collect();
        let docker = json!([{
            "Config": path(self.artifact.config()),
            "RepoTags": [reference],
            "Layers": layers,
        }]);
        let text = |value: &Value| value.to_string().into_bytes();
        let mut files: BTreeMap<String, Vec<u8>> = [
            ("index.json", text(&index)),
            ("manifest.json", text(&docker)),
            (
                "oci-layout",
                text(&json!({ "imageLayoutVersion": "1.0.0" })),
            ),
        ]
        .map(|(path, bytes)| (path.to_owned(), bytes))
        .into();
        let described = [self.artifact.config(), self.artifact.manifest()];
        for blob in self.artifact.layers().iter().chain(described) {
            files.insert(path(blob), blob.bytes().to_vec());
        }
        let entries: Vec<Entry<'_>> = ["blobs", "blobs/sha256"]
            .into_iter()
            .map(|path| Entry {
                path,
                content: EntryContent::Directory,
            })
            .chain(files.iter().map(|(path, bytes)| Entry {
                path,
                content: EntryContent::File(bytes),
            }))
            .collect();
        archive::tar(&entries, created).context(ArchiveSnafu)
    }
}

impl From<&Image> for Artifact {
    fn from(image: &Image) -> Self {
        image.artifact().clone()
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    /// An ELF binary with the given machine number and program header types.
    fn program(machine: u16, headers: &[u32]) -> Vec<u8> {
        let mut bytes = vec![0; 64];
        bytes[..6].copy_from_slice(b"\x7fELF\x02\x01");
        bytes[16..18].copy_from_slice(&3_u16.to_le_bytes());
        bytes[18..20].copy_from_slice(&machine.to_le_bytes());
        bytes[32..40].copy_from_slice(&64_u64.to_le_bytes());
        bytes[54..56].copy_from_slice(&56_u16.to_le_bytes());
        bytes[56..58].copy_from_slice(&u16::try_from(headers.len()).unwrap().to_le_bytes());
        for kind in headers {
            bytes.extend(kind.to_le_bytes());
            bytes.extend([0; 52]);
        }
        bytes
    }

    fn hook_image(hook: &[u8], pod: &[u8], version: &str) -> Result<Image, Error> {
        Image::new(Binaries::Hook { hook, pod }, version, Timestamp::DEFAULT)
    }

    #[test]
    fn the_hook_image_has_both_programs_of_one_architecture() {
        let (hook, pod) = (program(62, &[1]), program(62, &[1, 1]));
        let image = hook_image(&hook, &pod, "0.1.0").unwrap();
        let layer = flate2::read::GzDecoder::new(image.artifact().layers()[0].bytes());
        let mut programs = BTreeMap::new();
        for entry in tar::Archive::new(layer).entries().unwrap() {
            let mut entry = entry.unwrap();
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes).unwrap();
            if entry.header().entry_type().is_file() && entry.header().mode().unwrap() & 0o001 == 1
            {
                programs.insert(entry.path().unwrap().display().to_string(), bytes);
            }
        }
        assert_eq!(
            programs.keys().collect::<Vec<_>>(),
            ["midships-hook", "midships-pod"]
        );
        assert_eq!(
            (&programs["midships-hook"], &programs["midships-pod"]),
            (&hook, &pod)
        );
        for (pod, expected) in [
            (
                program(183, &[1]),
                "midships-pod is for arm64, but midships-hook for amd64",
            ),
            (program(62, &[3]), "linked dynamically"),
        ] {
            let message = hook_image(&hook, &pod, "0.1.0").unwrap_err().to_string();
            assert!(message.contains(expected), "{message}");
        }
    }

    #[test]
    fn knows_the_processor_of_a_static_program() {
        for (machine, name) in [(62, "amd64"), (183, "arm64")] {
            let binary = program(machine, &[1, 2]);
            let image = hook_image(&binary, &binary, "0.1.0").unwrap();
            assert_eq!(image.architecture().name(), name);
            let config: Value = serde_json::from_slice(image.artifact().config().bytes()).unwrap();
            assert_eq!(config["architecture"], name);
            assert_eq!(config["config"]["User"], "65532:65532");
        }
    }

    #[test]
    fn refuses_what_could_not_run_from_scratch() {
        let mut cut = program(62, &[1, 1]);
        cut.truncate(70 + 48);
        let mut object = program(62, &[]);
        object[16] = 1;
        let mut large = program(62, &[]);
        large.resize(PublishedProgram::Hook.largest(), 0);
        for (binary, expected) in [
            (b"#!/bin/sh\n".to_vec(), "binary: not an ELF file"),
            (
                b"\x7fELF\x01\x01".to_vec(),
                "binary: not a 64-bit little-endian ELF file",
            ),
            (b"\x7fELF\x02\x01".to_vec(), "binary: truncated ELF headers"),
            (b"\xcf\xfa\xed\xfe".to_vec(), "binary: built for macOS"),
            (cut, "binary: truncated ELF headers"),
            (object, "binary: not an ELF executable"),
            (
                program(40, &[]),
                "binary: unsupported CPU architecture, ELF machine number 40",
            ),
            (program(62, &[1, 3]), "binary: linked dynamically"),
            (
                large,
                "image: 55004160 bytes unpacked, but the limit is 55000000; use a release build, or pass --allow-large-images",
            ),
        ] {
            let message = hook_image(&binary, &program(62, &[]), "0.1.0")
                .unwrap_err()
                .to_string();
            assert!(message.starts_with(expected), "{message}");
        }
    }

    #[test]
    fn the_archive_names_every_blob_by_its_digest() {
        let image = hook_image(&program(62, &[1]), &program(62, &[]), "0.1.0+1").unwrap();
        assert_eq!(image.artifact().tag(), "0.1.0_1");
        let bytes = image
            .archive("example.org/hook:0.1.0_1", Timestamp::DEFAULT)
            .unwrap();
        assert_eq!(
            bytes,
            image
                .archive("example.org/hook:0.1.0_1", Timestamp::DEFAULT)
                .unwrap()
        );
        let mut files = BTreeMap::new();
        for entry in tar::Archive::new(bytes.as_slice()).entries().unwrap() {
            let mut entry = entry.unwrap();
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes).unwrap();
            files.insert(entry.path().unwrap().to_string_lossy().into_owned(), bytes);
        }
        let index: Value = serde_json::from_slice(&files["index.json"]).unwrap();
        let descriptor = &index["manifests"][0];
        assert_eq!(descriptor["digest"], image.artifact().manifest().digest());
        assert_eq!(
            descriptor["annotations"]["io.containerd.image.name"],
            "example.org/hook:0.1.0_1"
        );
        let blobs: Vec<_> = files.iter().filter(|(path, _)| path.len() > 60).collect();
        assert_eq!(blobs.len(), 3);
        for (path, bytes) in blobs {
            assert_eq!(path.replace("blobs/sha256/", "sha256:"), digest(bytes));
        }
    }
}
