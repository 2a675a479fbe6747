//! `nodes.conf`, which holds a cluster node's identity and slots, and its copy.

use midships_client_redis::ClusterNodes;

use super::session::Session;
use crate::outcome::Result;
use crate::{files, log};

pub(super) const FILE: &str = "nodes.conf";
/// Its last complete version.
pub(super) const COPY: &str = "midships-nodes.conf";
/// Exists if the others had forgotten the server when it stopped.
pub(super) const FORGOTTEN: &str = "midships-forgotten";

fn is_complete(text: &str) -> bool {
    let is_end = |line: &str| match line.split(' ').collect::<Vec<_>>()[..] {
        ["vars", "currentEpoch", current, "lastVoteEpoch", vote] => {
            [current, vote].iter().all(|it| it.parse::<u64>().is_ok())
        }
        _ => false,
    };
    text.contains("myself") && text.lines().any(is_end) && text.ends_with(['\n', '\0'])
}

/// The nodes in the file, unless it is empty.
pub(super) fn read() -> Result<Option<ClusterNodes>> {
    let text = files::read(FILE);
    let lines = text
        .lines()
        .map(|line| line.trim_matches('\0'))
        .filter(|line| !line.starts_with("vars "));
    let listed =
        Some(lines.collect::<Vec<_>>().join("\n")).filter(|listed| !listed.trim().is_empty());
    Ok(listed
        .map(|listed| {
            listed
                .parse()
                .map_err(|error| format!("/data/{FILE} is damaged: {error}"))
        })
        .transpose()?)
}

/// Replaces the address of each other node for which a function returns one.
pub(super) fn readdress(address_of: impl Fn(&str) -> Option<String>) -> Result {
    let edit = |line: &str| match line.splitn(4, ' ').collect::<Vec<_>>()[..] {
        [id, address, flags, rest] if id.len() == 40 && !flags.contains("myself") => {
            let names = address.find(',').map_or("", |comma| &address[comma..]);
            Some(format!("{id} {}{names} {flags} {rest}", address_of(id)?))
        }
        _ => None,
    };
    let text: String = files::read(FILE)
        .split_inclusive('\n')
        .map(|line| edit(line).unwrap_or_else(|| line.to_owned()))
        .collect();
    // On a full volume, only the file's own blocks are available.
    files::write(FILE, &text)
        .or_else(|_| files::about(FILE, std::fs::write(files::path(FILE), &text)))
}

/// Updates the copy. A running server writes a damaged file again.
pub(super) async fn keep_copy(server: &Session) -> Result {
    let text = files::read(FILE);
    if is_complete(&text) {
        files::update(COPY, &text)
    } else {
        Ok(server.tell(&["CLUSTER", "SAVECONFIG"]).await?)
    }
}

pub(super) fn is_lost() -> bool {
    let is_readable = !files::exists(FILE) || std::fs::File::open(files::path(FILE)).is_ok();
    !files::exists(FORGOTTEN)
        && is_complete(&files::read(COPY))
        && !is_complete(&files::read(FILE))
        && is_readable
}

/// Only an operator restores the copy. It may predate a failover or a slot migration, and the server would then drop its keys.
pub(super) fn restore() -> Result {
    files::set_aside(FILE)?;
    files::copy(COPY, FILE)?;
    log::say(&format!(
        "starting with the role and the slots in /data/{COPY}"
    ));
    Ok(())
}

pub(super) fn remove() -> Result {
    [COPY, FILE].into_iter().try_for_each(files::remove)
}
