//! The file operations of restores, seeds and the recovery of controllers.
//!
//! A pod keeps its program until it is recreated, so the Jobs of later charts send these commands too. They must not change.

mod archive;
mod input;
mod queues;
mod report;
mod stages;

use std::io::{self, Read, Write};

pub use self::input::Pod;
use self::input::number;
use crate::Volume;
use crate::markers::{CHECKPOINT, EPOCHS, FAR, FIRST_EPOCH};

/// What the pod must do after a command.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Next {
    /// Nothing.
    Continue,
    /// The next start acts on what the command has left on the volume.
    Restart,
}

/// Runs a command.
pub fn run(
    volume: &Volume,
    pod: Pod<'_>,
    words: &[&str],
    input: &mut dyn Read,
    out: &mut dyn Write,
) -> io::Result<Next> {
    if let Some(lines) = report::lines(volume, pod, words)? {
        lines.iter().try_for_each(|line| writeln!(out, "{line}"))?;
        return Ok(Next::Continue);
    }
    match *words {
        ["send", ref parts @ ..] => archive::pack(volume, parts, out)?,
        ["send-metadata"] => archive::pack_metadata(volume, pod, out)?,
        [verb @ ("send-state" | "send-other-queues")] => {
            archive::pack_rest(volume, verb == "send-state", out)?;
        }
        ["receive", name, stage] => stages::receive(volume, name, stage, input)?,
        ["stage", name, stage] => stages::add(volume, name, stage)?,
        ["set-timer", name, bytes] => {
            let file = format!("{}/config/timercheck", stages::received(volume, name)?);
            volume.patch(&file, 0, &hex::decode(bytes).map_err(io::Error::other)?)?;
        }
        ["activate", name, stage, topics, ref expired @ ..] => {
            stages::activate(volume, name, stage, topics, expired)?;
        }
        ["set-ends", directory, ref ends @ ..] => {
            if let Some(name) = directory.strip_prefix(stages::INCOMING) {
                stages::received(volume, name)?;
            }
            queues::set_ends(volume, directory, ends)?;
        }
        ["seal", name, stage, first_file, epoch] => {
            stages::seal(volume, name, stage, first_file, epoch)?;
        }
        ["open-stage", stage, digest] => stages::open(volume, stage, digest, out)?,
        ["write", file, block, length] => {
            stages::write(volume, file, number(block)?, number(length)?, input)?;
        }
        ["offer", stage, file_size] => stages::offer(volume, stage, number(file_size)?, out)?,
        ["prune", length] => {
            let mut list = vec![0; number(length)?];
            input.read_exact(&mut list)?;
            volume.write("prune", &String::from_utf8_lossy(&list))?;
        }
        _ => {
            let next = order(volume, pod, words)?;
            // An order must outlast a power loss.
            return volume.sync().map(|()| next);
        }
    }
    Ok(Next::Continue)
}

/// Leaves or withdraws an order for the next start.
fn order(volume: &Volume, pod: Pod<'_>, words: &[&str]) -> io::Result<Next> {
    let remove = |names: [&str; 2]| names.into_iter().try_for_each(|name| volume.remove(name));
    let restart_for = |file| {
        Ok(if volume.has(file) {
            Next::Restart
        } else {
            Next::Continue
        })
    };
    match *words {
        ["load-replacement"] => return restart_for("replacement"),
        ["load-seed"] => return restart_for("seed"),
        ["load-prune"] => return restart_for("prune"),
        ["hold", note] => {
            return volume
                .write("hold", &format!("{note}\n"))
                .map(|()| Next::Restart);
        }
        ["clear"] => return volume.write("discard-store", "").map(|()| Next::Restart),
        ["settle"] => remove(["restore", "new-replica"])?,
        ["mark-stale"] => {
            // Staged queues are those of the lost master.
            remove(["restore", "seed"])?;
            volume.write("stale-queues", "")?;
        }
        ["cancel-hold"] if pod.has_fixed_role(volume) => remove(["hold", "held"])?,
        ["register"] if volume.is_held() => {
            for name in volume.children("store") {
                if name.starts_with("store/brokerIdentity") || name.starts_with(EPOCHS) {
                    volume.remove(&name)?;
                }
            }
            if !volume.names("store/commitlog").is_empty() {
                volume.write(EPOCHS, FIRST_EPOCH)?;
            }
            end_hold(volume, pod)?;
        }
        ["register-empty"] if volume.is_held() => {
            volume.write("discard-store", "")?;
            end_hold(volume, pod)?;
        }
        ["cancel-hold" | "register" | "register-empty"] => {}
        ["release"] => {
            volume.remove("restore")?;
            volume.make_directory("store/commitlog")?;
        }
        _ => {
            return Err(io::Error::other(format!(
                "unknown command: {}",
                words.join(" ")
            )));
        }
    }
    Ok(Next::Continue)
}

/// Lets a held broker start with controllers.
fn end_hold(volume: &Volume, pod: Pod<'_>) -> io::Result<()> {
    /// With fixed roles, the confirmed offset is that of the last start. Controller mode would index the log again from there, which
    /// revives deleted topics. Recovery lowers an offset beyond the log to its end.
    const CONFIRMED_OFFSET: u64 = 32;
    if pod.has_fixed_role(volume) {
        if !volume.names("store/commitlog").is_empty() {
            volume.patch(CHECKPOINT, CONFIRMED_OFFSET, FAR)?;
        }
        volume.write("elected", "")?;
    }
    volume.sync()?;
    volume.remove("held")
}
