//! Serializes, hashes and truncates the text stored in a journal.

use serde::Serialize;
use sha2::{Digest, Sha256};

use super::limits::TEXT_BYTES;
use crate::step::Problem;

/// Serializes a journal type to JSON. These types contain only data that always serializes.
pub(super) fn text_of<T: Serialize>(value: &T) -> String {
    // If serialization does fail, the empty result is rejected when the journal is verified.
    serde_json::to_string(value).unwrap_or_default()
}

pub(super) fn seal_of(plan: &str, entries: &str, history: &str) -> String {
    // Hash a JSON list, so that moving text from one key to another changes the hash.
    hash(&text_of(&[plan, entries, history]))
}

/// The SHA-256 of a text, in hexadecimal.
#[must_use]
pub fn hash(text: &str) -> String {
    hex::encode(Sha256::digest(text.as_bytes()))
}

/// Truncates a text so that its JSON encoding fits in `TEXT_BYTES`.
pub(super) fn shortened(text: &str) -> String {
    if text_of(&text).len() <= TEXT_BYTES {
        return text.to_owned();
    }
    let mut short = String::new();
    let mut bytes = "\"…\"".len();
    for character in text.chars() {
        bytes += text_of(&character).len() - 2;
        if bytes > TEXT_BYTES {
            break;
        }
        short.push(character);
    }
    short.push('…');
    short
}

pub(super) fn bounded_problem(problem: &Problem) -> Problem {
    Problem {
        object: shortened(&problem.object),
        why: shortened(&problem.why),
        remedy: shortened(&problem.remedy),
    }
}
