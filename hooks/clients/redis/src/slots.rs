//! Hash slots: the slot of a key, and sets of slots.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;
use std::sync::{Arc, LazyLock};

use serde::{Deserialize, Serialize};
use snafu::{OptionExt, Snafu, ensure};

/// How many slots a cluster has. Source: `CLUSTER_SLOTS` in `cluster.h`, the same in every version of Redis and Valkey.
pub const SLOTS: u16 = 16_384;
/// The number of slots per word of the bitmap.
const WORD: u16 = 64;
/// The number of words in the bitmap.
const WORDS: usize = (SLOTS / WORD) as usize;

/// A hash slot, from 0 to 16383.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(try_from = "u16", into = "u16")]
pub struct Slot(u16);

/// The error for text or a number that is not a valid slot or set of slots.
#[derive(Clone, Debug, Eq, PartialEq, Snafu)]
#[snafu(display(
    "`{text}` is not a slot or slot range; expected numbers from 0 to 16383, such as 5 or 0-5460"
))]
pub struct SlotError {
    /// The invalid input.
    text: String,
}

impl TryFrom<u16> for Slot {
    type Error = SlotError;

    fn try_from(number: u16) -> Result<Self, SlotError> {
        let text = number.to_string();
        ensure!(number < SLOTS, SlotSnafu { text });
        Ok(Self(number))
    }
}

impl From<Slot> for u16 {
    fn from(slot: Slot) -> Self {
        slot.0
    }
}

impl FromStr for Slot {
    type Err = SlotError;

    fn from_str(text: &str) -> Result<Self, SlotError> {
        // `parse` would accept a leading sign, which no server writes.
        let number = text
            .bytes()
            .all(|byte| byte.is_ascii_digit())
            .then(|| text.parse().ok());
        let number: u16 = number.flatten().context(SlotSnafu { text })?;
        Self::try_from(number)
    }
}

impl fmt::Display for Slot {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// The hash slot of a key. Source: `keyHashSlot` in `cluster.c`.
///
/// If the key has a hash tag (non-empty text between the first `{` and the next `}`), only the tag
/// is hashed.
#[must_use]
pub fn slot_of(key: &[u8]) -> Slot {
    let tag = || {
        let open = key.iter().position(|byte| *byte == b'{')?;
        let rest = key.get(open + 1..)?;
        let close = rest.iter().position(|byte| *byte == b'}')?;
        rest.get(..close).filter(|tag| !tag.is_empty())
    };
    Slot(checksum(tag().unwrap_or(key)) % SLOTS)
}

/// CRC-16/XMODEM: polynomial 0x1021, initial value 0, no reflection. Source: `crc16.c`.
fn checksum(bytes: &[u8]) -> u16 {
    bytes.iter().fold(0, |before: u16, byte| {
        (0..8).fold(before ^ (u16::from(*byte) << 8), |sum, _| {
            if sum & 0x8000 == 0 {
                sum << 1
            } else {
                (sum << 1) ^ 0x1021
            }
        })
    })
}

thread_local! {
    /// The sets that [`Slots::interned`] has seen recently.
    static KNOWN: RefCell<BTreeSet<Slots>> = const { RefCell::new(BTreeSet::new()) };
}

/// A set of hash slots, stored as a copy-on-write bitmap so that clones are cheap.
#[derive(Clone, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct Slots(Arc<[u64; WORDS]>);

impl Default for Slots {
    fn default() -> Self {
        static EMPTY: LazyLock<Slots> = LazyLock::new(|| Slots(Arc::new([0; WORDS])));
        EMPTY.clone()
    }
}

impl Slots {
    /// All slots of a cluster.
    #[must_use]
    pub fn all() -> Self {
        Self(Arc::new([u64::MAX; WORDS]))
    }

    /// The number of slots in the set.
    #[must_use]
    pub fn len(&self) -> u16 {
        let slots: u32 = self.0.iter().map(|word| word.count_ones()).sum();
        // The bitmap has only `SLOTS` bits, so the count always fits.
        u16::try_from(slots).unwrap_or(SLOTS)
    }

    /// Whether the set has no slots.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(|word| *word == 0)
    }

    /// Whether the set contains `slot`.
    #[must_use]
    pub fn contains(&self, slot: Slot) -> bool {
        let (word, bit) = bit_position(slot);
        self.0.get(word).is_some_and(|word| word & bit != 0)
    }

    /// Adds a slot. Returns whether it was absent.
    pub fn insert(&mut self, slot: Slot) -> bool {
        let (word, bit) = bit_position(slot);
        Arc::make_mut(&mut self.0)
            .get_mut(word)
            .is_some_and(|word| {
                let is_new = *word & bit == 0;
                *word |= bit;
                is_new
            })
    }

    /// Removes a slot. Returns whether it was present.
    pub fn remove(&mut self, slot: Slot) -> bool {
        let (word, bit) = bit_position(slot);
        Arc::make_mut(&mut self.0)
            .get_mut(word)
            .is_some_and(|word| {
                let was_there = *word & bit != 0;
                *word &= !bit;
                was_there
            })
    }

    /// The intersection of both sets.
    #[must_use]
    pub fn and(&self, other: &Self) -> Self {
        self.combined(other, |mine, theirs| mine & theirs)
    }

    /// The union of both sets.
    #[must_use]
    pub fn or(&self, other: &Self) -> Self {
        self.combined(other, |mine, theirs| mine | theirs)
    }

    /// The slots in this set that are not in `other`.
    #[must_use]
    pub fn without(&self, other: &Self) -> Self {
        self.combined(other, |mine, theirs| mine & !theirs)
    }

    /// Interns the set, so that equal sets share memory. Every server reports the slots of every
    /// master, so most parsed sets are duplicates.
    pub(crate) fn interned(self) -> Self {
        const MOST_SETS: usize = 256;
        KNOWN.with_borrow_mut(|known| {
            if let Some(equal) = known.get(&self) {
                return equal.clone();
            }
            if known.len() >= MOST_SETS {
                known.clear();
            }
            known.insert(self.clone());
            self
        })
    }

    fn combined(&self, other: &Self, combine: fn(u64, u64) -> u64) -> Self {
        let mut words = *self.0;
        for (mine, theirs) in words.iter_mut().zip(other.0.iter()) {
            *mine = combine(*mine, *theirs);
        }
        Self(Arc::new(words))
    }

    /// Iterates over the slots in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = Slot> {
        let words = (0..).zip(self.0.iter());
        words
            .filter(|(_, word)| **word != 0)
            .flat_map(|(place, word)| {
                let bits = (0..WORD).filter(move |bit| word & (1 << bit) != 0);
                bits.map(move |bit| Slot(place * WORD + bit))
            })
    }

    /// The set as ascending ranges, with adjacent ranges merged.
    #[must_use]
    pub(crate) fn ranges(&self) -> Vec<RangeInclusive<Slot>> {
        let mut ranges: Vec<RangeInclusive<Slot>> = Vec::new();
        let mut add = |first: u16, last: u16| match ranges.last_mut() {
            Some(range) if range.end().0 + 1 == first => *range = *range.start()..=Slot(last),
            _ => ranges.push(Slot(first)..=Slot(last)),
        };
        for (first, word) in (0..SLOTS).step_by(WORD.into()).zip(self.0.iter()) {
            match word {
                0 => {}
                &u64::MAX => add(first, first + WORD - 1),
                _ => (0..WORD)
                    .filter(|bit| word & (1 << bit) != 0)
                    .for_each(|bit| add(first + bit, first + bit)),
            }
        }
        ranges
    }

    /// Adds the slots from `first` to `last`, setting one 64-bit word of the bitmap at a time.
    fn insert_range(&mut self, Slot(first): Slot, Slot(last): Slot) {
        let words = (0..=last)
            .step_by(WORD.into())
            .zip(Arc::make_mut(&mut self.0));
        for (start, word) in words.skip((first / WORD).into()) {
            let (below, above) = (
                first.saturating_sub(start),
                (start + WORD - 1).saturating_sub(last),
            );
            *word |= (u64::MAX << below) & (u64::MAX >> above);
        }
    }
}

/// The position of a slot in the bitmap: the index of its word, and its bit mask.
fn bit_position(slot: Slot) -> (usize, u64) {
    (usize::from(slot.0 / WORD), 1 << (slot.0 % WORD))
}

impl FromIterator<Slot> for Slots {
    fn from_iter<I: IntoIterator<Item = Slot>>(slots: I) -> Self {
        let mut set = Self::default();
        set.extend(slots);
        set
    }
}

impl<'a> FromIterator<&'a Slots> for Slots {
    /// The union of all sets.
    fn from_iter<I: IntoIterator<Item = &'a Slots>>(sets: I) -> Self {
        let sets = sets.into_iter();
        sets.fold(Self::default(), |all, some| all.or(some))
    }
}

impl Extend<Slot> for Slots {
    fn extend<I: IntoIterator<Item = Slot>>(&mut self, slots: I) {
        for slot in slots {
            self.insert(slot);
        }
    }
}

impl FromStr for Slots {
    type Err = SlotError;

    /// Parses slots and ranges that are separated by commas or spaces, such as `0-5460,5462`.
    fn from_str(text: &str) -> Result<Self, SlotError> {
        let mut slots = Self::default();
        for part in text.split([',', ' ']).filter(|part| !part.is_empty()) {
            let (first, last) = part.split_once('-').unwrap_or((part, part));
            let (first, last): (Slot, Slot) = (first.parse()?, last.parse()?);
            ensure!(first <= last, SlotSnafu { text: part });
            slots.insert_range(first, last);
        }
        Ok(slots)
    }
}

impl TryFrom<String> for Slots {
    type Error = SlotError;

    fn try_from(text: String) -> Result<Self, SlotError> {
        text.parse()
    }
}

impl From<Slots> for String {
    fn from(slots: Slots) -> Self {
        slots.to_string()
    }
}

impl fmt::Display for Slots {
    /// Writes comma-separated ranges, such as `0-5460,5462`. An empty set writes nothing.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut comma = "";
        for range in self.ranges() {
            let (first, last) = (range.start(), range.end());
            if first == last {
                write!(formatter, "{comma}{first}")?;
            } else {
                write!(formatter, "{comma}{first}-{last}")?;
            }
            comma = ",";
        }
        Ok(())
    }
}

impl fmt::Debug for Slots {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Slots({self})")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_in_the_slot_that_servers_say() {
        // The expected values come from `CLUSTER KEYSLOT` on Redis 7.0.15.
        for (key, slot) in [
            ("", 0),
            ("123456789", 12739),
            ("foo", 12182),
            ("{foo}.bar", 12182),
            ("a{foo}{bar}", 12182),
            ("foo{}{bar}", 8363),
            ("foo{bar", 15278),
            ("foo{{bar}}zap", 4015),
        ] {
            assert_eq!(u16::from(slot_of(key.as_bytes())), slot, "{key}");
        }
    }

    #[test]
    fn a_set_is_written_as_it_is_read() {
        for text in [
            "",
            "0",
            "16383",
            "0-16383",
            "0-5460,5462,10923-16383",
            "63-64,127-129",
        ] {
            let slots: Slots = text.parse().unwrap();
            assert_eq!(slots.to_string(), text);
            assert_eq!(usize::from(slots.len()), slots.iter().count());
            assert_eq!(slots.is_empty(), text.is_empty());
        }
        assert_eq!("5 0-3 4".parse::<Slots>().unwrap().to_string(), "0-5");
        assert_eq!(Slots::all().to_string(), "0-16383");
        for wrong in ["16384", "-1", "5-3", "a", "1-", "+1", "1-2-3"] {
            let error = wrong.parse::<Slots>().unwrap_err();
            assert!(error.to_string().contains("from 0 to 16383"), "{wrong}");
        }
    }

    #[test]
    fn a_range_is_its_slots_at_every_word_boundary() {
        let edges = [0, 1, 62, 63, 64, 65, 127, 128, 200, 16_319, 16_320, 16_383];
        for (index, first) in edges.into_iter().enumerate() {
            for last in edges.into_iter().skip(index) {
                let one_by_one: Slots = (first..=last).map(Slot).collect();
                assert_eq!(format!("{first}-{last}").parse(), Ok(one_by_one.clone()));
                assert_eq!(one_by_one.ranges(), [Slot(first)..=Slot(last)]);
            }
        }
    }

    #[test]
    fn sets_are_combined() {
        let one: Slots = "0-99".parse().unwrap();
        let other: Slots = "50-149".parse().unwrap();
        assert_eq!(one.and(&other).to_string(), "50-99");
        assert_eq!(one.or(&other).to_string(), "0-149");
        assert_eq!(one.without(&other).to_string(), "0-49");
        let mut set = one.clone();
        let slot = Slot::try_from(7).unwrap();
        assert!(set.remove(slot) && !set.remove(slot) && !set.contains(slot));
        assert!(set.insert(slot) && !set.insert(slot) && set.contains(slot));
        assert_eq!(set, one);
    }
}
