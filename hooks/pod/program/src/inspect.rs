//! `inspect`: what `doctor`, `logs` and the hook Jobs read in a container whose image has no tools.
//!
//! In other pods they run `df`, `du`, `ls` and `tail`. The output here has the same columns, so that one parser reads both. Newer
//! versions of those programs read it too, so it must not change.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Seek, SeekFrom, Write};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use midships_pod_store::Volume;

use crate::environment::rocketmq_part;
use crate::outcome::Result;
use crate::{files, volume};

const USAGE: &str =
    "usage: midships-pod inspect deleted | disk | size | logs | file PATH [LAST_LINES]";

pub(crate) fn run(question: &[&str]) -> Result {
    let mut out = io::stdout().lock();
    match question {
        ["deleted"] => deleted_files(&mut out)?,
        ["disk"] => {
            let (used, available) = volume::space()?;
            let total = used + available;
            writeln!(
                out,
                "data {total} {used} {available} {}% /data",
                used * 100 / total.max(1)
            )?;
            write!(
                out,
                "{}\n{}",
                files::now(),
                files::read(&volume::usage_file())
            )?;
            deleted_files(&mut out)?;
        }
        ["size"] => {
            let device = files::about("", fs::metadata(files::path("")))?.dev();
            writeln!(
                out,
                "{}\t/data",
                blocks(&files::path(""), device).div_ceil(2)
            )?;
        }
        ["logs"] => list_logs(&mut out)?,
        ["file", name] => files::about(name, copy(&files::path(name), None, &mut out))?,
        ["file", name, lines] => files::about(
            name,
            copy(&files::path(name), Some(lines.parse()?), &mut out),
        )?,
        _ => return Err(USAGE.into()),
    }
    Ok(out.flush()?)
}

/// Lists the log files, also in the subdirectories into which RocketMQ rotates them.
fn list_logs(out: &mut impl Write) -> io::Result<()> {
    let logs = Volume::new(files::path(
        rocketmq_part().map_or("logs", |_| "/var/rocketmq/logs/rocketmqlogs"),
    ));
    // A link could lead to a password.
    let unlinked = |name: &str| {
        logs.path(name)
            .symlink_metadata()
            .ok()
            .filter(|it| !it.is_symlink())
    };
    for entry in logs
        .names("")
        .into_iter()
        .filter(|entry| unlinked(entry).is_some())
    {
        for name in logs.children(&entry).into_iter().chain([entry]) {
            if let Some(file) = unlinked(&name).filter(|it| it.is_file() && name.contains(".log")) {
                writeln!(out, "- - - - {} - - - {name}", file.len())?;
            }
        }
    }
    Ok(())
}

/// Prints the files that a process of this container has open although they were deleted.
fn deleted_files(out: &mut impl Write) -> io::Result<()> {
    // A process can end, or close a file, at any time.
    let descriptors = fs::read_dir("/proc")?
        .flatten()
        .filter_map(|process| fs::read_dir(process.path().join("fd")).ok());
    for link in descriptors.flatten().flatten().map(|it| it.path()) {
        let target = fs::read_link(&link).unwrap_or_default();
        if target.to_string_lossy().ends_with(" (deleted)") {
            writeln!(out, "{} -> {}", link.display(), target.display())?;
        }
    }
    Ok(())
}

/// The blocks of 512 bytes that a file or directory takes, without other volumes and without what cannot be read, such as `lost+found`.
fn blocks(path: &Path, device: u64) -> u64 {
    let Some(found) = fs::symlink_metadata(path)
        .ok()
        .filter(|it| it.dev() == device)
    else {
        return 0;
    };
    let entries = found.is_dir().then(|| fs::read_dir(path).ok()).flatten();
    found.blocks()
        + entries
            .into_iter()
            .flatten()
            .flatten()
            .map(|it| blocks(&it.path(), device))
            .sum::<u64>()
}

/// Copies a file or its last lines. It is read twice instead of being held, because this process counts against the server's memory.
fn copy(path: &Path, last_lines: Option<u64>, out: &mut impl Write) -> io::Result<()> {
    let mut file = BufReader::new(File::open(path)?);
    if let Some(wanted) = last_lines {
        let mut lines = 0_u64;
        while file.skip_until(b'\n')? > 0 {
            lines += 1;
        }
        file.seek(SeekFrom::Start(0))?;
        for _ in wanted..lines {
            file.skip_until(b'\n')?;
        }
    }
    io::copy(&mut file, out).map(drop)
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    fn printed_by(program: &str, words: &[&str], path: &Path) -> Vec<u8> {
        Command::new(program)
            .args(words)
            .arg(path)
            .output()
            .unwrap()
            .stdout
    }

    #[test]
    fn the_last_lines_are_those_of_tail() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for text in ["", "a\n", "a\n\nb\nc\n", "a\nb\ncut"] {
            fs::write(&file, text).unwrap();
            for lines in 0..6 {
                let mut copied = Vec::new();
                copy(file.path(), Some(lines), &mut copied).unwrap();
                assert_eq!(
                    copied,
                    printed_by("tail", &["-n", &lines.to_string()], file.path()),
                    "{lines} of {text:?}"
                );
            }
        }
    }

    #[test]
    fn the_size_is_that_of_du() {
        let volume = tempfile::tempdir().unwrap();
        fs::create_dir(volume.path().join("appendonlydir")).unwrap();
        fs::write(volume.path().join("appendonlydir/a.aof"), vec![1; 300_000]).unwrap();
        File::open(volume.path().join("appendonlydir/a.aof"))
            .unwrap()
            .sync_all()
            .unwrap();
        File::create(volume.path().join("sparse"))
            .unwrap()
            .set_len(1 << 30)
            .unwrap();
        std::os::unix::fs::symlink("/usr", volume.path().join("link")).unwrap();
        let size = blocks(volume.path(), fs::metadata(&volume).unwrap().dev()).div_ceil(2);
        let expected = format!("{size}\t{}\n", volume.path().display());
        assert_eq!(
            String::from_utf8(printed_by("du", &["-sk"], volume.path())).unwrap(),
            expected
        );
    }

    #[test]
    fn a_deleted_file_is_listed_while_it_is_open() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let line = format!(
            " -> {} (deleted)\n",
            fs::canonicalize(&file).unwrap().display()
        );
        let is_listed = || {
            let mut listing = Vec::new();
            deleted_files(&mut listing).unwrap();
            String::from_utf8_lossy(&listing).contains(&line)
        };
        assert!(!is_listed());
        let _open = file.into_file();
        assert!(is_listed());
    }
}
