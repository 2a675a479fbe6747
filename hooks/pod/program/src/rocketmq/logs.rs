//! Copies the warnings in a server's log files to the container's log, and limits those files.

use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

use midships_pod_store::Volume;

use super::java::package;
use crate::environment::Part;
use crate::files;

const DIRECTORY: &str = "/var/rocketmq/logs";
/// RocketMQ's own limits allow tens of GiB, and some clusters evict a pod at 1 GiB.
const MOST_BYTES: u64 = 512 << 20;
/// How much of a large file is kept.
const KEPT: u64 = 4 << 20;
/// How much of a file is read in a second.
const BATCH: u64 = 256 << 10;

/// Keeps warnings and errors, with the lines that belong to them. Other lines have the whole configuration, including credentials.
fn grave(line: &str, is_shown: &mut bool) -> Option<String> {
    if !line.starts_with(|it: char| it.is_ascii_digit()) {
        return is_shown.then(|| format!("{line}\n"));
    }
    let (time, rest) = line
        .split_at_checked("2000-01-01 00:00:00".len())
        .unwrap_or_default();
    // A broker that is too slow writes down the states of all its threads.
    *is_shown = (rest.starts_with(" WARN ") || rest.starts_with(" ERROR "))
        && !rest.contains(" - broker jstack");
    // RocketMQ logs the time of China, wherever it runs.
    is_shown.then(|| format!("{time}+08:00{rest}\n"))
}

struct Tail {
    name: String,
    offset: u64,
    is_shown: bool,
}

impl Tail {
    fn read(&mut self, logs: &Volume) -> String {
        let size = logs.size(&self.name);
        if size < self.offset {
            (self.offset, self.is_shown) = (0, false);
        }
        let bytes = if size > self.offset {
            logs.bytes(&self.name, self.offset, BATCH)
        } else {
            Vec::new()
        };
        let end = bytes
            .iter()
            .rposition(|byte| *byte == b'\n')
            .map(|last| last + 1);
        let end = end.unwrap_or(if bytes.len() as u64 == BATCH {
            bytes.len()
        } else {
            0
        });
        self.offset += end as u64;
        String::from_utf8_lossy(&bytes[..end])
            .lines()
            .filter_map(|line| grave(line, &mut self.is_shown))
            .collect()
    }
}

fn walk(logs: &Volume, name: String, found: &mut Vec<(String, u64)>) {
    match logs.path(&name).symlink_metadata() {
        Ok(it) if it.is_dir() => logs
            .children(&name)
            .into_iter()
            .for_each(|child| walk(logs, child, found)),
        Ok(it) if it.is_file() => found.push((name, it.blocks() * 512)),
        _ => {}
    }
}

/// Deletes the archived logs and keeps only the end of large ones, if all take more than `most` bytes.
fn trim(logs: &Volume, most: u64) -> io::Result<()> {
    let mut found = Vec::new();
    walk(logs, ".".to_owned(), &mut found);
    if found.iter().map(|(_, bytes)| bytes).sum::<u64>() <= most {
        return Ok(());
    }
    for (name, _) in found {
        let (extension, size) = (name.rsplit('.').next(), logs.size(&name));
        if extension == Some("gz") || name.contains("/otherdays/") {
            logs.remove(&name)?;
        } else if extension == Some("log") && size > 2 * KEPT {
            fs::write(
                logs.path(&format!("{name}.1")),
                logs.bytes(&name, size - KEPT, KEPT),
            )?;
            logs.resize(&name, 0)?;
        }
    }
    Ok(())
}

pub(super) async fn follow(part: Part) {
    let logs = Volume::new(files::path(DIRECTORY));
    let mut tails = [package(part), "store", "storeerror"].map(|name| {
        let name = format!("rocketmqlogs/{name}.log");
        Tail {
            offset: logs.size(&name),
            name,
            is_shown: false,
        }
    });
    // A volume that the user mounts for the logs is left alone.
    let is_own = !files::read("/proc/self/mountinfo").contains(&format!(" {DIRECTORY}"));
    for second in 1_u64.. {
        // A server that fails at its start should still show why.
        tokio::time::sleep(Duration::from_millis(if second < 100 { 200 } else { 1000 })).await;
        for tail in &mut tails {
            drop(io::stdout().write_all(tail.read(&logs).as_bytes()));
        }
        if is_own && second % 60 == 0 {
            drop(trim(&logs, MOST_BYTES));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_warnings_are_copied_once() {
        let directory = tempfile::tempdir().unwrap();
        let (logs, time) = (Volume::new(directory.path()), "2027-01-02 03:04:05");
        let text = format!(
            "{time} INFO main - secretKey=a\nmore=b\n{time} WARN x - late\n\tat frame\n{time} WARN y - broker jstack\nthread\n"
        );
        for cut in 0..text.len() {
            let mut tail = Tail {
                name: "a.log".to_owned(),
                offset: 0,
                is_shown: false,
            };
            let shown = [&text[..cut], &text, &text].map(|part| {
                fs::write(logs.path("a.log"), part).unwrap();
                tail.read(&logs)
            });
            assert_eq!(
                shown.concat(),
                format!("{time}+08:00 WARN x - late\n\tat frame\n")
            );
        }
    }

    #[test]
    fn logs_are_trimmed_only_above_their_bound() {
        for (most, expected) in [(20 << 20, [3, 9 << 20, 0]), (8 << 20, [0, 0, KEPT])] {
            let directory = tempfile::tempdir().unwrap();
            let logs = Volume::new(directory.path());
            logs.make_directory("otherdays").unwrap();
            logs.write("otherdays/broker.1.log", "old").unwrap();
            logs.write("broker.log", &"x".repeat(9 << 20)).unwrap();
            trim(&logs, most).unwrap();
            assert_eq!(
                ["otherdays/broker.1.log", "broker.log", "broker.log.1"].map(|it| logs.size(it)),
                expected
            );
        }
    }
}
