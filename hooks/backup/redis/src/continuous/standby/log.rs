//! Downloads each log segment once for all standby servers, and finds a replication offset in the
//! log.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use midships_backup::Result;
use midships_backup::codec::DecryptionKeys;
use midships_backup::continuous::{LogChain, VerifiedSegment};

use crate::threads::locked;

/// The most segments in the on-disk cache. One download prefetches up to a quarter of this limit,
/// and of `MAX_BYTES`.
const MAX_SEGMENTS: usize = 64;
const MAX_BYTES: u64 = 64 << 20;
/// A search skips up to this many unreadable segments, because the offset may be in a later one.
const MAX_SKIPPED: usize = 3;

pub(super) struct SegmentCache {
    directory: PathBuf,
    cache: Mutex<VecDeque<(String, u64, Arc<VerifiedSegment>)>>,
    /// Held during a download, so that only one runs at a time. That bounds the memory use.
    download: Mutex<()>,
}

impl SegmentCache {
    pub(crate) fn new(directory: PathBuf) -> Self {
        Self {
            directory,
            cache: Mutex::default(),
            download: Mutex::default(),
        }
    }

    /// Returns a segment, and prefetches the following ones for a sequential reader.
    pub(crate) fn segment(
        &self,
        chain: &LogChain,
        identities: &DecryptionKeys,
        number: u64,
    ) -> Result<Arc<VerifiedSegment>> {
        self.fetch(chain, identities, number, MAX_SEGMENTS as u64 / 4)
    }

    fn fetch(
        &self,
        chain: &LogChain,
        identities: &DecryptionKeys,
        number: u64,
        count: u64,
    ) -> Result<Arc<VerifiedSegment>> {
        let cached = || {
            let cache = locked(&self.cache);
            let entry = cache
                .iter()
                .find(|(id, known, _)| *known == number && *id == chain.id);
            entry.map(|(.., segment)| segment.clone())
        };
        if let Some(segment) = cached() {
            return Ok(segment);
        }
        let _turn = locked(&self.download);
        if let Some(segment) = cached() {
            return Ok(segment);
        }
        let end = chain.head.segments.clamp(number + 1, number + count);
        let (mut first, mut bytes) = (None, 0);
        for (next, segment) in
            (number..).zip(chain.download(identities, number..end, &self.directory))
        {
            let segment = match (segment, &first) {
                (Ok(segment), _) => Arc::new(segment),
                (Err(problem), None) => return Err(problem),
                (Err(_), Some(_)) => break,
            };
            bytes += segment.bytes();
            first.get_or_insert_with(|| segment.clone());
            let mut cache = locked(&self.cache);
            cache.push_back((chain.id.clone(), next, segment));
            while cache.len() > MAX_SEGMENTS
                || cache.iter().map(|(.., it)| it.bytes()).sum::<u64>() > MAX_BYTES
            {
                cache.pop_front();
            }
            if bytes > MAX_BYTES / 4 {
                break;
            }
        }
        first.ok_or_else(|| midships_backup::codec::damaged(&chain.id, "a segment is missing"))
    }

    /// Finds the last segment, from `first` on, in which a shard has a frame that starts before `offset`.
    ///
    /// Returns the segment's number and the time of the last such frame, or `first` without a time if there is none.
    pub(crate) fn locate(
        &self,
        chain: &LogChain,
        identities: &DecryptionKeys,
        shard: usize,
        offset: u64,
        first: u64,
    ) -> Result<(u64, Option<i64>)> {
        let (mut low, mut high, mut found, mut skipped) =
            (first, chain.head.segments, (first, None), 0);
        while low < high {
            let middle = low.midpoint(high);
            let mut hit = None;
            // Scan forward from the middle to a segment that has data of this shard. Most segments
            // have none if the shard is idle.
            for number in middle..high {
                let segment = match self.fetch(chain, identities, number, 1) {
                    Ok(segment) => segment,
                    Err(problem) if skipped >= MAX_SKIPPED => return Err(problem),
                    Err(_) => {
                        skipped += 1;
                        continue;
                    }
                };
                let mut own = segment
                    .frames()
                    .iter()
                    .filter(|frame| frame.shard == shard)
                    .peekable();
                if own.peek().is_some() {
                    hit = own
                        .rfind(|frame| frame.offset < offset)
                        .map(|frame| (number, Some(frame.time)));
                    break;
                }
            }
            match hit {
                Some(hit) => (low, found) = (hit.0 + 1, hit),
                None => high = middle,
            }
        }
        Ok(found)
    }
}
