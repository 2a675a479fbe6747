//! Sums sizes by name in a table of bounded size, which keeps the heaviest names (the Space-Saving algorithm, with batched evictions).

use std::collections::HashMap;

use serde::Serialize;

/// The maximum number of names in the table. A sum is too low by at most the grand total divided by half of this number.
const CAPACITY: usize = 32_768;

/// The count and estimated memory of a group of keys.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KeyTotals {
    /// The number of keys.
    pub keys: u64,
    /// Their estimated memory in a server.
    pub memory_bytes: u64,
}

impl KeyTotals {
    pub(crate) fn add(&mut self, memory: u64) {
        self.keys += 1;
        self.memory_bytes = self.memory_bytes.saturating_add(memory);
    }
}

#[derive(Default)]
pub(crate) struct PrefixTotals {
    /// Each name's sum, and an upper bound for the bytes that it had before it entered the table.
    sums: HashMap<Box<[u8]>, (KeyTotals, u64)>,
    /// An upper bound for the bytes of any name that is not in the table.
    floor: u64,
}

impl PrefixTotals {
    pub(crate) fn add(&mut self, name: &[u8], memory: u64) {
        if let Some((sum, _)) = self.sums.get_mut(name) {
            return sum.add(memory);
        }
        if self.sums.len() == CAPACITY {
            let most = |(sum, missed): &(KeyTotals, u64)| sum.memory_bytes.saturating_add(*missed);
            let mut weights: Vec<_> = self.sums.values().map(most).collect();
            self.floor = *weights.select_nth_unstable(CAPACITY / 2).1;
            self.sums.retain(|_, entry| most(entry) > self.floor);
        }
        let sum = KeyTotals {
            keys: 1,
            memory_bytes: memory,
        };
        self.sums.insert(name.into(), (sum, self.floor));
    }

    /// The names with the most memory, each with its sum and an upper bound for the bytes that the sum omits.
    pub(crate) fn heaviest(
        self,
        limit: usize,
    ) -> impl Iterator<Item = (Box<[u8]>, (KeyTotals, u64))> {
        let mut all: Vec<_> = self.sums.into_iter().collect();
        all.sort_unstable_by(|(one, (first, _)), (other, (second, _))| {
            (second.memory_bytes, one).cmp(&(first.memory_bytes, other))
        });
        all.into_iter().take(limit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn heavy_names_survive_a_flood_of_unique_ones_within_the_stated_error() {
        let (mut table, mut random) = (PrefixTotals::default(), fastrand::Rng::with_seed(1));
        let (mut total, mut exact) = (0, HashMap::<_, u64>::new());
        for number in 0..8 * CAPACITY {
            let name = match number % 100 {
                0 => "steady".to_owned(),
                // It is evicted before it grows.
                1 if number == 1 || number > 6 * CAPACITY => "late".to_owned(),
                _ => number.to_string(),
            };
            let memory = random.u64(50..150);
            table.add(name.as_bytes(), memory);
            assert!(table.sums.len() <= CAPACITY);
            *exact.entry(name.into_bytes()).or_default() += memory;
            total += memory;
        }
        let found: Vec<_> = table.heaviest(1_000).collect();
        assert_eq!(
            [&found[0].0[..], &found[1].0[..]],
            [&b"steady"[..], b"late"]
        );
        assert_eq!(found[0].1.1, 0);
        assert!(found[1].1.0.memory_bytes < exact[&b"late"[..]]);
        for (name, (sum, missed)) in found {
            assert!((sum.memory_bytes..=sum.memory_bytes + missed).contains(&exact[&name[..]]));
            assert!(missed <= total / (CAPACITY as u64 / 2));
        }
    }
}
