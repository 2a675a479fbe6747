//! Polls the primary's recording. It runs in its own thread, because an unreachable store blocks for minutes.

use std::sync::Arc;
use std::thread::sleep;
use std::time::Instant;

use midships_backup::Result;
use midships_backup::continuous::RecordingDirectory;

use super::shared::{RecordingState, SharedState};
use crate::threads::locked;

/// The ticks between two listings of all recordings and base backups. The first constant applies
/// while the newest recording grows, and the second while it does not.
const LISTING_WHILE_LIVE: u32 = 60;
const LISTING_OTHERWISE: u32 = 3;

pub(super) fn watch(shared: &SharedState) {
    let (tick, mut recording) = (shared.site.settings().tick, RecordingState::default());
    while !shared.site.is_stopping() {
        let is_live = recording.problem.is_none()
            && recording.chains.last().is_some_and(|chain| {
                chain.window().is_some() && chain.head.ended.is_empty() && !chain.is_stale()
            });
        let is_stuck = locked(&shared.links)
            .iter()
            .any(|link| link.failure.is_some());
        let interval = tick
            * if is_live && !is_stuck {
                LISTING_WHILE_LIVE
            } else {
                LISTING_OTHERWISE
            };
        let is_due = recording
            .listed
            .is_none_or(|time| time.elapsed() > interval);
        let read = if shared.take_listing_request() || is_due || recording.problem.is_some() {
            list(shared, &mut recording)
        } else {
            refresh(&mut recording)
        };
        recording.problem = read.err();
        *locked(&shared.recording) = Some(Arc::new(recording.clone()));
        sleep(if recording.problem.is_some() {
            tick
        } else {
            tick / 2
        });
    }
}

fn list(shared: &SharedState, recording: &mut RecordingState) -> Result<()> {
    let (began, (store, identities)) = (Instant::now(), shared.site.source()?);
    let archive = RecordingDirectory::beside(&store)?;
    // Read the other site's standby heartbeat (its presence) before listing its recordings. If that
    // site is promoted and demoted in between, the listing then shows its new recording.
    recording.presence = archive.presence()?;
    let mut timeline = archive.timeline()?;
    recording.damage = timeline.problems.pop();
    recording.chains = timeline.chains.into_iter().map(Arc::new).collect();
    (recording.identities, recording.listed) = (identities, Some(began));
    Ok(())
}

fn refresh(recording: &mut RecordingState) -> Result<()> {
    if let Some(chain) = recording.chains.last_mut()
        && let Some(head) = chain.read_head()?
    {
        Arc::make_mut(chain).head = head;
    }
    Ok(())
}
