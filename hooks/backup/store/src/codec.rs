//! Compression and encryption, in the formats of the `zstd`, `gzip` and `age` programs.

#![allow(deprecated, reason = "X25519 is what every version of `age` reads")]

use std::io::{self, Read, Write};

use age::x25519::{Identity, Recipient};
use midships_engine::step::Problem;

use crate::Result;
use crate::upload::Upload;

const PROVIDE_KEY: &str =
    "provide the matching age private key in identitySecretName or --identity";

/// Whether a problem was caused by a missing or wrong age private key.
#[must_use]
pub fn lacks_key(problem: &Problem) -> bool {
    problem.remedy == PROVIDE_KEY
}

/// Limits the zstd window to 32 MiB, so that a file cannot demand more memory.
const MAX_WINDOW_LOG: u32 = 25;

/// A compression format.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Compression {
    /// Zstandard, as the `zstd` program writes it.
    #[default]
    Zstd,
    /// Deflate in the format of the `gzip` program.
    Gzip,
    /// No compression.
    None,
}

/// The compression and encryption with which objects are written.
#[derive(Clone, Default)]
pub struct Encoding {
    compression: Compression,
    recipients: Vec<Recipient>,
}

impl Encoding {
    /// Creates an encoding that compresses, and then encrypts if there are recipients.
    ///
    /// # Errors
    /// When a recipient is not an age public key.
    pub fn new(compression: Compression, recipients: &[String]) -> Result<Self> {
        // The message omits the value, in case a private key was passed by mistake.
        let invalid = |why| {
            Problem::new(
                "age recipient",
                why,
                "use the public key that `age-keygen -y` prints",
            )
        };
        let recipients = recipients
            .iter()
            .map(|text| text.parse::<Recipient>().map_err(invalid));
        Ok(Self {
            compression,
            recipients: recipients.collect::<Result<_>>()?,
        })
    }

    pub(crate) fn is_encrypted(&self) -> bool {
        !self.recipients.is_empty()
    }

    pub(crate) fn file_name(&self, name: &str) -> String {
        let compression = match self.compression {
            Compression::Zstd => ".zst",
            Compression::Gzip => ".gz",
            Compression::None => "",
        };
        let encryption = if self.is_encrypted() { ".age" } else { "" };
        format!("{name}{compression}{encryption}")
    }

    pub(crate) fn encoder(&self, upload: Upload) -> io::Result<Box<dyn EncoderStage>> {
        let mut stage: Box<dyn EncoderStage> = Box::new(upload);
        if self.is_encrypted() {
            let encryptor =
                age::Encryptor::with_recipients(self.recipients.iter().map(|key| key as _));
            stage = Box::new(encryptor.map_err(io::Error::other)?.wrap_output(stage)?);
        }
        // Use fast compression levels, so that the server's snapshot process (its fork) ends
        // sooner.
        Ok(match self.compression {
            Compression::Zstd => Box::new(zstd::Encoder::new(stage, 1)?),
            Compression::Gzip => Box::new(flate2::write::GzEncoder::new(
                stage,
                flate2::Compression::new(3),
            )),
            Compression::None => stage,
        })
    }
}

/// One writer in the pipeline of compression and encryption that ends in an upload.
pub(crate) trait EncoderStage: Write {
    /// Finishes this stage and those after it, except the upload, which it returns.
    fn close(self: Box<Self>) -> io::Result<Upload>;
}

impl EncoderStage for Upload {
    fn close(self: Box<Self>) -> io::Result<Upload> {
        Ok(*self)
    }
}

impl EncoderStage for age::stream::StreamWriter<Box<dyn EncoderStage>> {
    fn close(self: Box<Self>) -> io::Result<Upload> {
        self.finish()?.close()
    }
}

impl EncoderStage for zstd::Encoder<'static, Box<dyn EncoderStage>> {
    fn close(self: Box<Self>) -> io::Result<Upload> {
        self.finish()?.close()
    }
}

impl EncoderStage for flate2::write::GzEncoder<Box<dyn EncoderStage>> {
    fn close(self: Box<Self>) -> io::Result<Upload> {
        self.finish()?.close()
    }
}

/// The age private keys that are available for reading.
#[derive(Clone, Default)]
pub struct DecryptionKeys(Vec<Identity>);

impl DecryptionKeys {
    /// Parses the output of `age-keygen`, with one or more keys.
    ///
    /// # Errors
    /// When there is no key, or an invalid one. `origin` names the file or Secret in the message.
    pub fn parse(text: &str, origin: &str) -> Result<Self> {
        let lines = text
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty() && !line.starts_with('#'));
        match lines
            .map(|line| line.parse().ok())
            .collect::<Option<Vec<_>>>()
        {
            Some(keys) if !keys.is_empty() => Ok(Self(keys)),
            _ => Err(Problem::new(
                origin,
                "no valid age private key found",
                "provide the file that age-keygen wrote",
            )),
        }
    }

    /// Whether there is no key.
    #[must_use]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Wraps `stored` in the decryption and decompression that its magic bytes call for.
    pub(crate) fn decoder<'a>(
        &self,
        stored: &'a mut dyn Read,
        name: &str,
    ) -> Result<Box<dyn Read + 'a>> {
        let (mut magic, mut reader) = peek(Box::new(stored), name)?;
        if magic == b"age-" {
            let decrypted = age::Decryptor::new(reader)
                .and_then(|it| it.decrypt(self.0.iter().map(|key| key as _)));
            let decrypted = decrypted.map_err(|error| match error {
                age::DecryptError::NoMatchingKeys => self.mismatch(name),
                _ => damaged(name, "invalid age header"),
            })?;
            (magic, reader) = peek(Box::new(decrypted), name)?;
        }
        Ok(match magic[..] {
            [0x28, 0xb5, 0x2f, 0xfd] => {
                let mut decoder =
                    zstd::Decoder::new(reader).map_err(|error| damaged(name, error))?;
                decoder
                    .window_log_max(MAX_WINDOW_LOG)
                    .map_err(|error| damaged(name, error))?;
                Box::new(decoder)
            }
            [0x1f, 0x8b, ..] => Box::new(flate2::read::MultiGzDecoder::new(reader)),
            _ => reader,
        })
    }

    fn mismatch(&self, name: &str) -> Problem {
        let why = if self.is_empty() {
            "encrypted, but no private key was given"
        } else {
            "encrypted for a different key"
        };
        Problem::new(name, why, PROVIDE_KEY)
    }
}

fn peek<'a>(mut reader: Box<dyn Read + 'a>, name: &str) -> Result<(Vec<u8>, Box<dyn Read + 'a>)> {
    let mut magic = Vec::new();
    (&mut reader)
        .take(4)
        .read_to_end(&mut magic)
        .map_err(|error| damaged(name, error))?;
    Ok((
        magic.clone(),
        Box::new(io::Cursor::new(magic).chain(reader)),
    ))
}

/// Builds the problem that reports a damaged file.
#[must_use]
pub fn damaged(name: impl std::fmt::Display, why: impl std::fmt::Display) -> Problem {
    Problem::new(
        name,
        why,
        "use an intact copy, or another backup from `midships backup list`",
    )
}
