//! Reads the commands of a recorded replication log.

use midships_backup::Result;
use midships_backup::codec::{DecryptionKeys, damaged};
use midships_backup::continuous::{BaseBackup, LogChain};
use midships_engine::task::TaskHandle;

use super::parser::{Command, Parser};
use super::point::LogPosition;
use crate::usage::detail;

/// Receives the streams of all shards in the order of their arrival.
pub(super) trait CommandVisitor {
    /// Receives the next bytes of a shard's current command.
    fn bytes(&mut self, _shard: usize, _bytes: &[u8]) -> Result<()> {
        Ok(())
    }

    /// Called after the command's name and after each argument.
    fn word(&mut self, shard: usize, command: &Command);

    /// Called when the command is complete. `end` is its position in the log.
    fn command(&mut self, shard: usize, end: LogPosition, command: &Command) -> Result<()>;
}

/// Passes the commands that were recorded after a base backup to the visitor, up to the time
/// `until`.
pub(super) fn read(
    control: &TaskHandle,
    identities: &DecryptionKeys,
    (chain, base): (&LogChain, &BaseBackup),
    until: i64,
    visitor: &mut dyn CommandVisitor,
) -> Result<()> {
    let stream = |object| {
        let number = |key| detail(object, key).unwrap_or(0);
        (
            Parser::in_database(number("streamDatabase")),
            number("replicationOffset"),
        )
    };
    let mut streams: Vec<_> = base.manifest.contents.objects.iter().map(stream).collect();
    chain.read_log(control, identities, base, until, &mut |frame| {
        let shard = frame.shard as usize;
        let broken = |why: &str| {
            damaged(
                format!("chain {}", chain.id),
                format!("the log of shard {shard} {why}"),
            )
        };
        let (parser, offset) = streams
            .get_mut(shard)
            .ok_or_else(|| broken("has no full snapshot to start from"))?;
        let known = offset
            .checked_sub(frame.offset)
            .ok_or_else(|| broken("has a hole"))?;
        let mut rest = usize::try_from(known)
            .ok()
            .and_then(|known| frame.bytes.get(known..))
            .unwrap_or_default();
        let mut unvisited = rest;
        *offset += rest.len() as u64;
        while parser
            .advance(&mut rest)
            .map_err(|_| broken("has an invalid command"))?
        {
            visitor.word(shard, &parser.command);
            if parser.command.is_complete() {
                visitor.bytes(shard, &unvisited[..unvisited.len() - rest.len()])?;
                unvisited = rest;
                let end = LogPosition::new(frame.time, *offset - rest.len() as u64);
                visitor.command(shard, end, &parser.command)?;
            }
        }
        visitor.bytes(shard, unvisited)
    })
}
