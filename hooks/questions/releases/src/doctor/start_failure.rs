//! Determines from a container's log why its server cannot use its volume.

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

/// The command that a start script names when it waits for an operator to accept the remaining files.
pub(super) const SALVAGE: &str = "sh /scripts/salvage.sh";

/// The lowercase log phrases of the start scripts, Redis, Erlang and Java that indicate each cause.
const PHRASES: [(StartFailureCause, &[&str]); 5] = [
    (
        StartFailureCause::Full,
        &[
            "no space left on device",
            "disk quota exceeded",
            "enospc",
            "edquot",
            " kib free, but ",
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
            "aof.manifest is damaged",
            "nodes.conf is damaged",
            " is a damaged consume queue",
            "invalid aof manifest",
            "cannot use the data volume",
            "corrupt_or_missing_cluster_files",
            "not_a_dets_file",
            "names.dets is missing",
            "cannot_read_file",
            "feature_flags_file_read_error",
        ],
    ),
    (
        StartFailureCause::Data,
        &[
            SALVAGE,
            " is corrupt at byte ",
            " is missing from the aof",
            ".rdb is truncated",
            " is truncated to ",
            "the commit log file before ",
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
/// Log phrases that show a successful start or repair. Errors logged before them no longer apply.
const STARTED: [&str; 4] = [
    " is valid now",
    "ready to accept connections",
    "boot success",
    "server startup complete",
];
const WRITABLE: &str = "the data volume is writable";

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
        if STARTED.iter().any(|phrase| text.contains(phrase)) {
            found.clear();
        } else if text.ends_with(WRITABLE) {
            // The volume is writable again, so discard the earlier write errors, and keep only the
            // reports of damaged files. A script that logs this line also checks the files again.
            found.retain(|(cause, _)| *cause >= StartFailureCause::Metadata);
        } else {
            found.extend(cause_of(&text).map(|cause| (cause, line)));
        }
    }
    let (cause, line) = found.into_iter().rev().min_by_key(|(cause, _)| *cause)?;
    Some((cause, line.trim().to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_is_called_damaged_only_when_nothing_else_explains_the_failure() {
        let corrupt =
            "/data/appendonlydir/a.aof is corrupt at byte 0 of 99, and valid writes follow.";
        for (line, expected) in [
            (
                "cannot write to the data volume: cat: write error: No space left on device",
                StartFailureCause::Full,
            ),
            ("{error,enospc}", StartFailureCause::Full),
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
        assert_eq!(cause(&["Segmentation fault"]), None);
    }
}
