//! Resolves a requested moment to a place in a chain.

use midships_backup::Result;
use midships_backup::continuous::{Base, Chain, shown};
use midships_engine::step::Problem;
use midships_engine::task::Control;

use super::history::{Effect, Search};
use super::point::{Moment, Point};
use super::{Recording, is_stale};

impl Recording {
    /// Finds the point of a moment.
    ///
    /// # Errors
    /// When it cannot be restored. The message names the nearest times that can.
    pub fn resolve(&self, control: &Control, moment: &Moment) -> Result<Point> {
        let point = match moment {
            Moment::Latest => Point::after(self.latest(control)?.head.until),
            Moment::EndOf(id) => {
                let found = self.timeline.windows().find(|(chain, _)| chain.id == *id);
                let (chain, _) = found.ok_or_else(|| {
                    self.refuse(
                        format!("there is no window {id}"),
                        "choose one from `backup list`",
                    )
                })?;
                Point::after(chain.head.until)
            }
            Moment::At(time) => {
                let time = time.as_microsecond();
                if !self
                    .timeline
                    .windows()
                    .any(|(_, (from, to))| (from..=to).contains(&time))
                {
                    return Err(self.outside(time));
                }
                Point::after(time)
            }
            Moment::Before(point) => *point,
            Moment::BeforeDeletion(keys) => {
                let mut search = Search::new(keys, 1);
                search.ignores = Some(Effect::Written);
                let event = self.history(control, &search)?.pop().ok_or_else(|| {
                    let why = format!("no window has a deletion of {}", keys.join(" or "));
                    self.refuse(why, "see `backup history` for the last writes, and restore to one of them with --before")
                })?;
                event.point
            }
        };
        let (chain, _) = self.origin(point)?;
        let mut late = chain
            .head
            .late
            .iter()
            .copied()
            .chain([(chain.head.through, i64::MAX)]);
        if let Some((from, _)) = late.find(|(from, to)| (from + 1..*to).contains(&point.time)) {
            control.log(&format!(
                "WARNING: the recorder was behind at that time, so a shard may lack writes after {}",
                shown(from)
            ));
        }
        Ok(point)
    }

    /// The chain and the newest base from which a point can be reached.
    pub(super) fn origin(&self, point: Point) -> Result<(&Chain, &Base)> {
        let chains = self.timeline.windows().rev().map(|(chain, _)| chain);
        let mut origins = chains
            .filter(|chain| point.time <= chain.head.until)
            .filter_map(|chain| {
                Some((
                    chain,
                    chain.bases.iter().rfind(|base| base.ready <= point.time)?,
                ))
            });
        origins.next().ok_or_else(|| self.outside(point.time))
    }

    fn latest(&self, control: &Control) -> Result<&Chain> {
        let newest = self
            .timeline
            .latest(&self.release)?
            .ok_or_else(|| self.outside(0))?;
        let why = match newest.head.ended.as_str() {
            "" if is_stale(newest) => "the recorder has stored nothing since",
            ended => ended,
        };
        if !why.is_empty() {
            control.log(&format!(
                "WARNING: nothing after {} can be restored: {why}",
                shown(newest.head.until)
            ));
        }
        Ok(newest)
    }

    fn outside(&self, time: i64) -> Problem {
        let ends = || {
            self.timeline
                .windows()
                .flat_map(|(_, (from, to))| [from, to])
        };
        let nearest = [
            ends().filter(|end| *end < time).max(),
            ends().filter(|end| *end > time).min(),
        ];
        let nearest: Vec<_> = nearest.into_iter().flatten().map(shown).collect();
        if nearest.is_empty() {
            return self.refuse(
                "nothing has been recorded here".to_owned(),
                "name the release that had backup.continuous.enabled with --from NAMESPACE/FULLNAME, or restore a backup with --backup",
            );
        }
        self.refuse(
            format!("{} is outside the recoverable windows", shown(time)),
            &format!(
                "choose the nearest valid time, {}, or see `backup list`",
                nearest.join(" or ")
            ),
        )
    }

    fn refuse(&self, why: String, remedy: &str) -> Problem {
        Problem::new(&self.release, why, remedy)
    }
}
