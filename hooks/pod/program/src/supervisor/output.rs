//! Starts the server, and copies its output to rotated files (`logFiles.enabled`).

use std::fs::{self, OpenOptions};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use crate::environment::{Role, variable};
use crate::files;
use crate::outcome::Result;

const FILE: &str = "logs/server.log";
/// A longer line is cut off in the file.
const LONGEST_LINE: usize = 16384;
/// Sentinels before 6.2 log their password after this.
const BEFORE_PASSWORD: &[u8] = b" auth-pass ";

/// Disconnects when the server's output has ended.
pub(super) struct Copying(mpsc::Receiver<()>);

impl Copying {
    /// Waits for the last lines, which say why the server stopped. A forked child of a crashed server can keep the pipe open.
    pub(super) fn finish(&self) {
        let _ = self.0.recv_timeout(Duration::from_secs(3));
    }
}

pub(super) fn start(words: &[String], role: Role) -> Result<(Child, Copying)> {
    let (program, arguments) = words.split_first().ok_or("no command was prepared")?;
    let limit = variable("LOG_FILE_BYTES").parse::<u64>().ok();
    let (ended, copying) = mpsc::channel();
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null());
    if limit.is_some() || role == Role::Sentinel {
        let (reader, writer) = io::pipe()?;
        command.stdout(writer.try_clone()?).stderr(writer);
        std::thread::Builder::new().spawn(move || {
            copy(reader, limit, role == Role::Sentinel);
            drop(ended);
        })?;
    }
    let server = command
        .spawn()
        .map_err(|error| format!("cannot run {program}: {error}"))?;
    Ok((server, Copying(copying)))
}

/// Standard output comes first and write errors are ignored, so a full volume affects neither the server nor `kubectl logs`.
fn copy(source: impl Read, limit: Option<u64>, hides_password: bool) {
    for line in BufReader::new(source).split(b'\n') {
        let Ok(mut line) = line else { break };
        let password = line
            .windows(BEFORE_PASSWORD.len())
            .position(|part| part == BEFORE_PASSWORD);
        line.truncate(password.filter(|_| hides_password).unwrap_or(usize::MAX));
        drop(io::stdout().write_all(&[&line, &b"\n"[..]].concat()));
        if let Some(limit) = limit {
            line.truncate(LONGEST_LINE);
            line.push(b'\n');
            drop(append(&line, limit));
        }
    }
}

fn append(line: &[u8], limit: u64) -> io::Result<()> {
    let numbered = |suffix: &str| files::path(&format!("{FILE}{suffix}"));
    match files::size(FILE) {
        0 => fs::create_dir_all(files::path("logs"))?,
        size if size + line.len() as u64 > limit => {
            for (from, to) in [(".2", ".3"), (".1", ".2"), ("", ".1")] {
                drop(fs::rename(numbered(from), numbered(to)));
            }
        }
        _ => {}
    }
    OpenOptions::new()
        .create(true)
        .append(true)
        .open(numbered(""))?
        .write_all(line)
}
