//! The archive of a bug report. Everything that is added passes through the redactor.

use std::fmt::Display;
use std::fs::File;
use std::io;

use flate2::Compression;
use flate2::write::GzEncoder;
use jiff::Timestamp;
use midships_questions_releases::logs::Redactor;
use serde::Serialize;
use tar::{Builder, Header};

pub(super) struct Archive {
    builder: Builder<GzEncoder<File>>,
    directory: String,
    redactor: Redactor,
    missing: Vec<String>,
}

impl Archive {
    pub(super) fn new(file: File, directory: String, redactor: Redactor) -> Self {
        Self {
            builder: Builder::new(GzEncoder::new(file, Compression::default())),
            directory,
            redactor,
            missing: Vec::new(),
        }
    }

    pub(super) fn text(&mut self, name: &str, text: &str) -> io::Result<()> {
        self.append(name, self.redactor.document(text).as_bytes())
    }

    pub(super) fn json(&mut self, name: &str, content: &impl Serialize) -> io::Result<()> {
        let mut value = serde_json::to_value(content)?;
        self.redactor.json(&mut value);
        self.append(name, format!("{value:#}\n").as_bytes())
    }

    /// Returns the content of a part that was read. Otherwise, records the part as missing.
    pub(super) fn known<T>(&mut self, part: &str, read: Result<T, impl Display>) -> Option<T> {
        read.inspect_err(|why| self.missing(part, why)).ok()
    }

    pub(super) fn missing(&mut self, part: &str, why: &impl Display) {
        let why = self.redactor.text(&why.to_string());
        self.missing
            .push(format!("{part} could not be read. {why}\n"));
    }

    /// Completes the archive, and returns the number of missing parts.
    pub(super) fn finish(mut self) -> io::Result<usize> {
        if !self.missing.is_empty() {
            self.append("missing.txt", self.missing.concat().as_bytes())?;
        }
        self.builder.into_inner()?.finish()?;
        Ok(self.missing.len())
    }

    fn append(&mut self, name: &str, content: &[u8]) -> io::Result<()> {
        let mut header = Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        header.set_mtime(u64::try_from(Timestamp::now().as_second()).unwrap_or(0));
        let path = format!("{}/{name}", self.directory);
        self.builder.append_data(&mut header, path, content)
    }
}
