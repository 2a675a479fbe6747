//! Notices a missing shard among plain RDB files. They do not record their slots, so the evidence is a range of slots without keys.

use std::collections::BTreeSet;

use midships_backup::Result;
use midships_engine::step::Problem;

const SLOTS: usize = midships_client_redis::SLOTS as usize;

/// Refuses files whose keys leave a range of hash slots empty that chance does not explain. Each item has the used slots of one file.
pub(super) fn require_all_shards<'a>(
    files: impl ExactSizeIterator<Item = &'a BTreeSet<u16>>,
) -> Result<()> {
    // How many used slots an even spread would put into the range. CRC16 can crowd a few hundred numbered keys into half of the slots,
    // so a single file, which rarely comes from a cluster, needs more evidence.
    let expected = if files.len() > 1 { 40 } else { 1000 };
    let used: BTreeSet<usize> = files.flatten().map(|slot| usize::from(*slot)).collect();
    let starts = [0].into_iter().chain(used.iter().map(|slot| slot + 1));
    let gaps = starts.zip(used.iter().copied().chain([SLOTS]));
    match gaps.max_by_key(|(start, end)| end - start) {
        Some((start, end)) if (end - start) * used.len() >= expected * SLOTS => Err(Problem::new(
            "files",
            format!(
                "no key is in the hash slots {start} to {}, so the file of a shard seems to be missing",
                end - 1
            ),
            "list one file for each shard; if these are all, set allowMissingSlots beside `files`, or pass --allow-missing-slots",
        )),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use midships_client_redis::slot_of;

    use super::*;

    fn shards(count: u16, keys: u32, name: fn(u32) -> String) -> Vec<BTreeSet<u16>> {
        let mut files = vec![BTreeSet::new(); count.into()];
        for slot in (0..keys).map(|number| u16::from(slot_of(name(number).as_bytes()))) {
            files[usize::from(slot) * usize::from(count) / SLOTS].insert(slot);
        }
        files
    }

    #[test]
    fn any_missing_shard_is_noticed() {
        for (count, keys) in [(2, 10_000), (3, 300), (64, 10_000)] {
            let files = shards(count, keys, |number| format!("key:{number}"));
            assert_eq!(require_all_shards(files.iter()), Ok(()));
            for missing in 0..files.len() {
                let mut rest = files.clone();
                rest.remove(missing);
                assert!(
                    require_all_shards(rest.iter()).is_err(),
                    "{missing} of {count}"
                );
            }
        }
    }

    #[test]
    fn few_keys_and_hash_tags_are_no_evidence() {
        for files in [
            shards(1, 0, |_| String::new()),
            shards(3, 20, |number| format!("key:{number}")),
            shards(3, 10_000, |number| {
                format!("{{tenant-{}}}:{number}", number % 5)
            }),
            shards(1, 300, |number| format!("user:{number}:cart:items")),
        ] {
            assert_eq!(require_all_shards(files.iter()), Ok(()));
        }
    }
}
