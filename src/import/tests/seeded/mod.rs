//! Random choices that `MIDSHIPS_SAMPLE` determines. Without it, the Git commit does, and the tests run more cases.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::process::Command;

use fastrand::Rng;

const VARIABLE: &str = "MIDSHIPS_SAMPLE";

pub(crate) fn random() -> Rng {
    let seed = std::env::var(VARIABLE).unwrap_or_else(|_| {
        let commit = Command::new("git")
            .args(["rev-parse", "--short=12", "HEAD"])
            .output();
        let commit = commit.map(|output| output.stdout).unwrap_or_default();
        String::from_utf8_lossy(&commit).trim().to_owned()
    });
    // The test harness shows this line only if the test fails.
    println!("replay this sample with {VARIABLE}='{seed}'");
    let mut hasher = DefaultHasher::new();
    seed.hash(&mut hasher);
    Rng::with_seed(hasher.finish())
}

/// How many cases to run: `sampled` in a sample, and otherwise four times as many.
pub(crate) fn cases(sampled: usize) -> usize {
    if std::env::var_os(VARIABLE).is_some() {
        sampled
    } else {
        sampled * 4
    }
}

pub(crate) fn pick<T: Copy>(random: &mut Rng, choices: &[T]) -> T {
    choices[random.usize(..choices.len())]
}

/// Writes a line of `redis.conf`, whose arguments have no spaces or quotes, in one of the ways that mean the same to the server.
/// `""` stands for an empty argument.
pub(crate) fn respell(random: &mut Rng, line: &str) -> String {
    let mut text = pick(random, &["", "", " ", "\t"]).to_owned();
    for (index, word) in line.split(' ').enumerate() {
        let is_keyword = index == 0
            || [
                "yes", "no", "on", "off", "nopass", "always", "everysec", "warning", "replica",
                "pubsub",
            ]
            .contains(&word)
            || word.contains("-lru")
            || word.ends_with("mb");
        let word = match word {
            "\"\"" => String::new(),
            _ if is_keyword && random.u8(..3) == 0 => word.to_ascii_uppercase(),
            _ => word.to_owned(),
        };
        let written = match random.u8(..6) {
            0 => format!("'{word}'"),
            1 if index > 0 && !word.is_empty() => {
                format!("\"\\x{:02x}{}\"", word.as_bytes()[0], &word[1..])
            }
            style if style == 2 || word.is_empty() => format!("\"{word}\""),
            _ => word,
        };
        text += &written;
        text += pick(random, &[" ", " ", "  ", "\t"]);
    }
    text
}
