//! Determines from a container's log why its server cannot use its volume.

use super::reason_code::CodedLine;

/// Why a server cannot use its volume. A server that cannot write may report its files as damaged,
/// so earlier variants take precedence over later ones.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum StartFailureCause {
    Full,
    ReadOnly,
    Permissions,
    /// A file that describes the server or its data is damaged, and the data itself may be intact.
    Metadata,
    Data,
}

/// The lowercase log phrases of the operating system, Redis, Erlang and Java that indicate each cause.
const PHRASES: [(StartFailureCause, &[&str]); 5] = [
    (
        StartFailureCause::Full,
        &[
            "no space left on device",
            "disk quota exceeded",
            "enospc",
            "edquot",
        ],
    ),
    (
        StartFailureCause::ReadOnly,
        &["read-only file system", "erofs"],
    ),
    (
        StartFailureCause::Permissions,
        &["permission denied", "accessdeniedexception", "eacces"],
    ),
    (
        StartFailureCause::Metadata,
        &[
            "corrupted cluster config file",
            "invalid aof manifest",
            "corrupt_or_missing_cluster_files",
            "not_a_dets_file",
            "cannot_read_file",
            "feature_flags_file_read_error",
        ],
    ),
    (
        StartFailureCause::Data,
        &[
            "bad file format reading the append only file",
            "short read or oom loading db",
            "wrong rdb checksum",
            "internal error in rdb reading",
            "rdb crc error",
            "length not matched message store config",
            "checkself error",
            "wal_checksum_validation_failure",
            "unknown_wal_file_format",
        ],
    ),
];

const DATA_DIRECTORIES: [&str; 2] = ["/data", "/var/lib/rabbitmq"];
/// An error about a file in these directories does not concern the data volume.
const OTHER_DIRECTORIES: [&str; 11] = [
    "/config/",
    "/etc/",
    "/home/",
    "/opt/",
    "/proc/",
    "/run/",
    "/scripts/",
    "/sys/",
    "/tmp",
    "/usr/",
    "/var/",
];
/// Log phrases that show a successful start. Errors logged before them no longer apply.
const STARTED: [&str; 3] = [
    "ready to accept connections",
    "boot success",
    "server startup complete",
];

fn cause_of_code(code: &str) -> Option<StartFailureCause> {
    match code {
        "volume-full" => Some(StartFailureCause::Full),
        "metadata-damaged" => Some(StartFailureCause::Metadata),
        "data-damaged" | "aof-corrupt" | "commit-log-gap" | "commit-log-truncated" => {
            Some(StartFailureCause::Data)
        }
        _ => None,
    }
}

fn cause_of(line: &str) -> Option<StartFailureCause> {
    let has = |phrases: &[&str]| phrases.iter().any(|phrase| line.contains(phrase));
    let is_elsewhere =
        !has(&DATA_DIRECTORIES) && (has(&OTHER_DIRECTORIES) || has(&["bind", "listen"]));
    let (cause, _) = PHRASES.iter().find(|(_, phrases)| has(phrases))?;
    (!is_elsewhere).then_some(*cause)
}

/// Scans log lines, oldest first, for the reason why the server still cannot use its volume.
/// Returns it with the last line that shows it.
pub(super) fn of_log<'a>(
    lines: impl Iterator<Item = &'a str>,
) -> Option<(StartFailureCause, String)> {
    let mut found: Vec<(StartFailureCause, &str)> = Vec::new();
    for line in lines {
        let text = line.to_ascii_lowercase();
        let code = CodedLine::parse(line).map_or("", |coded| coded.code);
        if code == "files-valid" || STARTED.iter().any(|phrase| text.contains(phrase)) {
            found.clear();
        } else if code == "volume-writable" {
            // The volume is writable again, so discard the earlier write errors, and keep only the
            // reports of damaged files. A pod that logs this line also checks the files again.
            found.retain(|(cause, _)| *cause >= StartFailureCause::Metadata);
        } else {
            // A message of ours can quote an error of the operating system, which is then the cause.
            let cause = cause_of(&text).into_iter().chain(cause_of_code(code)).min();
            found.extend(cause.map(|cause| (cause, line)));
        }
    }
    let (cause, line) = found.into_iter().rev().min_by_key(|(cause, _)| *cause)?;
    Some((cause, line.trim().to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const WRITABLE: &str = "[volume-writable] in any words";

    #[test]
    fn data_is_called_damaged_only_when_nothing_else_explains_the_failure() {
        let corrupt = "[aof-corrupt /data/appendonlydir/a.aof] in any words";
        for (line, expected) in [
            (
                "cannot write to the data volume: cat: write error: No space left on device",
                StartFailureCause::Full,
            ),
            ("{error,enospc}", StartFailureCause::Full),
            ("[volume-full] in any words", StartFailureCause::Full),
            (
                "[metadata-damaged] cannot use the data volume: Permission denied",
                StartFailureCause::Permissions,
            ),
            (
                "sh: cannot create /data/midships-starting: Read-only file system",
                StartFailureCause::ReadOnly,
            ),
            (
                "Can't open the append-only file appendonly.aof.1.incr.aof: Permission denied",
                StartFailureCause::Permissions,
            ),
            (
                "java.io.FileNotFoundException: /data/store/config/topics.json (Permission denied)",
                StartFailureCause::Permissions,
            ),
            (
                "Unrecoverable error: corrupted cluster config file.",
                StartFailureCause::Metadata,
            ),
            (
                "Failed to load private key: /config/tls/tls.key: Permission denied",
                StartFailureCause::Data,
            ),
            (
                "cannot create /tmp/a: Read-only file system",
                StartFailureCause::Data,
            ),
        ] {
            for lines in [[line, corrupt], [corrupt, line]] {
                assert_eq!(of_log(lines.into_iter()).unwrap().0, expected, "{line}");
            }
        }
    }

    #[test]
    fn a_cause_ends_when_a_later_start_disproves_it() {
        let cause = |lines: &[&str]| of_log(lines.iter().copied()).map(|(cause, _)| cause);
        assert_eq!(cause(&["No space left on device", WRITABLE]), None);
        assert_eq!(
            cause(&[WRITABLE, "No space left on device"]),
            Some(StartFailureCause::Full)
        );
        assert_eq!(
            cause(&["Wrong RDB checksum", WRITABLE]),
            Some(StartFailureCause::Data)
        );
        assert_eq!(
            cause(&["Wrong RDB checksum", "Ready to accept connections"]),
            None
        );
        assert_eq!(cause(&["[data-damaged] a", "[files-valid] b"]), None);
        assert_eq!(cause(&["Segmentation fault"]), None);
    }
}
