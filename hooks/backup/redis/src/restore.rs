//! Restores RDB files in two passes. The first validates everything and changes no data; the second writes and can be resumed.

mod aof;
mod coverage;
mod dry_run;
mod inspection;
mod large;
mod memory;
mod pieces;
mod pipeline;
mod replay;
mod tally;
mod target;

use std::sync::Mutex;
use std::time::Duration;

use jiff::Timestamp;
use midships_backup::Result;
use midships_backup::source::RestoreSource;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use serde::{Deserialize, Serialize};

use self::inspection::SourceInspection;
use self::memory::{MaxmemoryOverride, MemoryBudget};
pub(crate) use self::pieces::TEMPORARY_PREFIX;
pub(crate) use self::tally::MemoryOverhead;
pub use self::target::KEEP_DATA;
use self::target::{MORE_MEMORY, RestoreTarget};
use crate::threads::{self, STREAMS, locked};
use crate::{PRODUCTS, ServerEndpoints};

const ATTEMPTS: u32 = 3;

/// The policy for data that already exists in the target.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum OverwritePolicy {
    /// Refuse a target that has keys.
    Never,
    /// Replace the keys and functions that are in the source.
    MatchingKeys,
    /// Delete all keys and functions first.
    Everything,
}

impl OverwritePolicy {
    /// Checks that this policy is compatible with restoring only the keys that match the patterns in `keys`.
    ///
    /// # Errors
    /// When the policy would also delete the keys that do not match.
    pub fn check(self, keys: &[String]) -> Result<()> {
        if self == Self::Everything && !keys.is_empty() {
            let why = "`everything` would also delete the keys that --keys does not match";
            return Err(Problem::new(
                "--overwrite",
                why,
                "use --overwrite matching-keys",
            ));
        }
        Ok(())
    }
}

/// The checkpoint from which an interrupted restore resumes. If one exists, the target may hold keys from that restore.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct RestoreCheckpoint {
    /// Whether the target was emptied, which must not be repeated.
    flushed: bool,
    /// A digest of the files.
    files: String,
    /// A digest of the masters' run IDs and slots. After a restart or a failover, acknowledged keys may be gone.
    masters: String,
    /// The number of finished keys in each file.
    keys: Vec<u64>,
    /// Whether overwriting has begun, so that a backup taken now would no longer contain the earlier data.
    overwrites: bool,
    /// The `maxmemory` limits that the restore has raised and may not have reset yet.
    raised: Vec<MaxmemoryOverride>,
    /// The checksum of each file, which is part of the temporary key names of its unfinished large values.
    checksums: Vec<u64>,
}

impl RestoreCheckpoint {
    /// Resets the `maxmemory` limits that a killed restore left raised. A run that resumes the restore does this itself when it
    /// ends.
    ///
    /// # Errors
    /// When a server rejects the change.
    pub fn reset_limits(&self, control: &TaskHandle, servers: &ServerEndpoints) -> Result<()> {
        memory::reset_all(control, servers, &self.raised)
    }
}

/// Optional settings for a restore.
#[derive(Clone, Copy, Default)]
pub struct RestoreOptions<'a> {
    /// Write even if the source does not seem to fit.
    pub skip_memory_check: bool,
    /// Write even if plain files seem to lack a shard.
    pub allow_missing_slots: bool,
    /// Whether the files are newer snapshots of the same source as in an interrupted restore. If
    /// so, the keys that the interrupted restore wrote do not count as existing data.
    pub is_retaken: bool,
    /// Called after all checks, if data is about to be overwritten. An error refuses the restore.
    pub before_overwrite: Option<&'a dyn Fn() -> Result<()>>,
    /// Restore only the keys that match one of these patterns, and no functions. The target may then have data, and
    /// [`OverwritePolicy::Never`] keeps the keys that exist.
    pub keys: &'a [String],
}

/// The result of a restore.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct RestoreCounts {
    /// The number of keys in the source that had not expired.
    pub keys: u64,
    /// The number of keys that were skipped because they had expired.
    pub expired: u64,
    /// The number of function libraries that were loaded.
    pub functions: usize,
    /// The number of keys that the target reports afterwards.
    pub found: u64,
}

/// The result of a restore, with the age of its source.
#[derive(Clone, Copy, Debug)]
pub struct RestoreReport {
    /// The numbers of keys and function libraries.
    pub restored: RestoreCounts,
    /// When the oldest file was saved, if the files record that.
    pub created: Option<Timestamp>,
    /// The number of keys that full servers evicted, under their eviction policy, when their `maxmemory` was reset.
    pub evicted: u64,
}

/// A restore of RDB files into running servers. Start it with [`Restore::run`].
pub struct Restore<'a> {
    /// The cancellation, progress and log of the task that runs the restore.
    pub control: &'a TaskHandle,
    /// The servers to restore into.
    pub servers: &'a ServerEndpoints,
    /// The RDB files to restore.
    pub source: &'a RestoreSource,
    /// The policy for data that already exists in the target.
    pub overwrite: OverwritePolicy,
    /// Stores a position durably. The first call precedes the first write.
    pub save: &'a (dyn Fn(&RestoreCheckpoint) -> Result<()> + Sync),
}

impl Restore<'_> {
    /// Runs the restore, from the position that an interrupted run saved.
    ///
    /// # Errors
    /// When a check refuses it, or repeated attempts to write fail.
    pub fn run(&self, resumed: Option<RestoreCheckpoint>) -> Result<RestoreCounts> {
        Ok(self.run_with(resumed, RestoreOptions::default())?.restored)
    }

    /// Like [`Restore::run`], with options.
    ///
    /// # Errors
    /// When a check refuses it, or repeated attempts to write fail.
    pub fn run_with(
        &self,
        resumed: Option<RestoreCheckpoint>,
        options: RestoreOptions,
    ) -> Result<RestoreReport> {
        self.source.require_product(&PRODUCTS)?;
        self.overwrite.check(options.keys)?;
        let (mut resumed, mut attempt) = (resumed, 1);
        loop {
            let (target, inspection, budget) = self.check(resumed.as_ref(), options)?;
            let position = Mutex::new(resumed.unwrap_or_default());
            let written = self.write(&target, &inspection, &budget, &position);
            if let Err(problem) = &written {
                // Ignore a failed cleanup, because the servers may be the reason why the restore
                // failed. The next run cleans up again.
                let _ = self.clean_up(&target, &inspection, problem, &mut locked(&position));
            }
            let reset = budget.reset(self.control, &target).and_then(|evicted| {
                if written.is_ok() || evicted == 0 {
                    return Ok(evicted);
                }
                // The servers evicted keys when their limits were reset. Clear the checkpoint's
                // progress, so that the next run writes those keys again.
                let mut position = locked(&position);
                position.keys.fill(0);
                (self.save)(&position).map(|()| evicted)
            });
            match written.and_then(|restored| reset.map(|evicted| (restored, evicted))) {
                // Retry unless a server ran out of memory, where another attempt would only evict
                // more keys.
                Err(Problem {
                    object,
                    why,
                    remedy,
                }) if attempt < ATTEMPTS && remedy != MORE_MEMORY => {
                    self.control.pause(Duration::from_secs(2))?;
                    self.control.log(&format!(
                        "attempt {attempt} of {ATTEMPTS} failed: {object}: {why}"
                    ));
                    resumed = Some(locked(&position).clone());
                    attempt += 1;
                }
                result => {
                    return result.map(|(restored, evicted)| RestoreReport {
                        evicted,
                        restored,
                        created: inspection.created,
                    });
                }
            }
        }
    }

    /// The first pass: validates the source against the target, without changing any data.
    fn check(
        &self,
        resumed: Option<&RestoreCheckpoint>,
        options: RestoreOptions,
    ) -> Result<(RestoreTarget<'_>, SourceInspection, MemoryBudget)> {
        let raised = resumed.map_or(&[][..], |position| &position.raised);
        let mut target = RestoreTarget::observe(self.control, self.servers)?;
        let is_protected = self.overwrite == OverwritePolicy::Never;
        let is_partial = !options.keys.is_empty();
        target.patterns = options.keys.to_vec();
        if is_protected && !is_partial && resumed.is_none() {
            target.require_empty()?;
        }
        let mut inspection = SourceInspection::of(self.control, self.source, &target)?;
        if is_partial {
            inspection.functions.clear();
            inspection.require_keys(options.keys)?;
        } else if !options.allow_missing_slots {
            coverage::require_all_shards(inspection.files.iter().map(|file| &file.used_slots))?;
        }
        dry_run::functions(&target, &inspection.functions)?;
        // Discard the checkpoint if the files differ from those of the interrupted run, unless they
        // are newer snapshots of the same source. An RDB file without a manifest may have been
        // replaced.
        let resumed =
            resumed.filter(|position| position.files == inspection.digest || options.is_retaken);
        if is_protected && !is_partial && resumed.is_none() {
            target.require_empty()?;
        }
        if is_protected {
            target.require_same_libraries(&inspection.functions)?;
        }
        // Clients may have written since the interruption, so keep existing keys unless the
        // overwrite policy allows replacing them.
        target.keeps_keys = is_protected && (is_partial || resumed.is_some());
        let written = resumed.map_or(0, |position| position.keys.iter().sum::<u64>());
        let merged =
            (is_partial || self.overwrite == OverwritePolicy::MatchingKeys).then_some(written);
        let budget = MemoryBudget::of(&target, &inspection, merged, raised);
        budget.require_room(self.control, &target, options.skip_memory_check)?;
        target.is_tight = budget.raises().next().is_some();
        let has_begun = resumed.is_some_and(|it| it.flushed || it.overwrites);
        if let Some(before_overwrite) = options.before_overwrite
            && !is_protected
            && !has_begun
            && target.has_data()?
        {
            before_overwrite()?;
        }
        Ok((target, inspection, budget))
    }

    /// Deletes the data of a failed attempt that the next attempt cannot reuse.
    fn clean_up(
        &self,
        target: &RestoreTarget,
        inspection: &SourceInspection,
        problem: &Problem,
        position: &mut RestoreCheckpoint,
    ) -> Result<()> {
        // Empty the target, so that the user can add shards to get more memory: keys cannot migrate
        // while the ACL keeps clients out. That loses nothing, because the target was empty before
        // and no client could write to it.
        if problem.remedy == MORE_MEMORY && !target.has_keys() && target.is_gated() {
            position.keys.fill(0);
            (self.save)(position)?;
            return target.flush();
        }
        self.discard_pieces(target, inspection)
    }

    fn discard_pieces(&self, target: &RestoreTarget, inspection: &SourceInspection) -> Result<()> {
        inspection.files.iter().try_for_each(|file| {
            replay::discard_pieces(self.control, target, file, file.checksum.unwrap_or(0))
        })
    }

    /// The second pass: writes the keys, and then verifies their counts.
    fn write(
        &self,
        target: &RestoreTarget,
        inspection: &SourceInspection,
        budget: &MemoryBudget,
        position: &Mutex<RestoreCheckpoint>,
    ) -> Result<RestoreCounts> {
        let skipped = self.prepare(target, inspection, budget, &mut locked(position))?;
        self.control.begin(
            &format!("restoring {}", self.source.name()),
            self.source.size_bytes(),
        );
        threads::map(&inspection.files, STREAMS, |index, file| {
            replay::file(
                self.control,
                self.source,
                target,
                file,
                skipped[index],
                &|keys| {
                    let mut position = locked(position);
                    position.keys[index] = keys;
                    (self.save)(&position)
                },
            )
        })?;
        self.control.begin("comparing key counts", 0);
        let found = target.confirm(&inspection.tally).or_else(|problem| {
            let mut position = locked(position);
            position.keys.fill(0);
            (self.save)(&position).and(Err(problem))
        })?;
        budget.confirm(self.control, target)?;
        target.persist()?;
        let tally = &inspection.tally;
        Ok(RestoreCounts {
            keys: tally.live,
            expired: tally.expired,
            functions: inspection.functions.len(),
            found,
        })
    }

    /// Saves a checkpoint that shows that writing has begun, empties the target if requested, and
    /// loads the functions. Returns the keys to skip in each file.
    fn prepare(
        &self,
        target: &RestoreTarget,
        inspection: &SourceInspection,
        budget: &MemoryBudget,
        position: &mut RestoreCheckpoint,
    ) -> Result<Vec<u64>> {
        let is_same_source =
            position.files == inspection.digest && position.keys.len() == inspection.files.len();
        position.flushed &= is_same_source;
        for (file, earlier) in inspection
            .files
            .iter()
            .zip(&position.checksums)
            .filter(|_| !is_same_source)
        {
            replay::discard_pieces(self.control, target, file, *earlier)?;
        }
        position.checksums = inspection
            .files
            .iter()
            .map(|file| file.checksum.unwrap_or(0))
            .collect();
        let must_flush = self.overwrite == OverwritePolicy::Everything && !position.flushed;
        if is_same_source && position.masters == target.digest() && !must_flush {
            self.control.log(&format!(
                "resuming after {} keys",
                position.keys.iter().sum::<u64>()
            ));
        } else {
            position.files.clone_from(&inspection.digest);
            position.masters = target.digest();
            position.keys = vec![0; inspection.files.len()];
        }
        position.overwrites = self.overwrite != OverwritePolicy::Never;
        for raise in budget.raises() {
            if !position.raised.contains(&raise) {
                position.raised.push(raise);
            }
        }
        (self.save)(position)?;
        budget.raise(self.control, target)?;
        if must_flush {
            // Only `OverwritePolicy::Everything` permits this. The flush is recorded, so that a resumed run keeps the restored keys.
            target.flush()?;
            position.flushed = true;
            (self.save)(position)?;
        } else if target.has_keys() {
            self.discard_pieces(target, inspection)?;
        }
        target.load_functions(&inspection.functions)?;
        Ok(position.keys.clone())
    }
}
