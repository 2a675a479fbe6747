//! Quotes the words of suggested commands.

/// Quotes a word for a POSIX shell if it needs that. Unlike `shlex`, it leaves `--set=a=1,b=2` readable.
#[must_use]
pub fn quote(word: &str) -> String {
    let is_plain = |it: char| it.is_alphanumeric() || "-_./:=@,".contains(it);
    if !word.is_empty() && word.chars().all(is_plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}
