//! Key patterns, with the syntax of the `KEYS` command.

/// The start of a key's name, quoted for a message.
pub(crate) fn quoted_key_name(name: &[u8]) -> String {
    format!("\"{}\"", name[..name.len().min(80)].escape_ascii())
}

/// Whether a key matches one of the patterns.
pub(crate) fn matches_any(patterns: &[String], key: &[u8]) -> bool {
    patterns
        .iter()
        .any(|pattern| matches(pattern.as_bytes(), key))
}

/// Only the last `*` is ever retried, so no pattern takes more than quadratic time.
fn matches(mut pattern: &[u8], mut key: &[u8]) -> bool {
    let mut retry: Option<(&[u8], &[u8])> = None;
    loop {
        if let [b'*', rest @ ..] = pattern {
            (pattern, retry) = (rest, Some((rest, key)));
            continue;
        }
        let Some((&byte, others)) = key.split_first() else {
            return pattern.is_empty();
        };
        if let Some(rest) = step(pattern, byte) {
            (pattern, key) = (rest, others);
        } else if let Some((after_star, [_, later @ ..])) = retry {
            (pattern, key, retry) = (after_star, later, Some((after_star, later)));
        } else {
            return false;
        }
    }
}

/// The rest of the pattern, if its first element matches the byte.
fn step(pattern: &[u8], byte: u8) -> Option<&[u8]> {
    match pattern {
        [] => None,
        [b'?', rest @ ..] => Some(rest),
        [b'[', b'^', class @ ..] => Some(in_class(class, byte))
            .filter(|it| !it.0)
            .map(|it| it.1),
        [b'[', class @ ..] => Some(in_class(class, byte)).filter(|it| it.0).map(|it| it.1),
        [b'\\', literal, rest @ ..] | [literal, rest @ ..] => (*literal == byte).then_some(rest),
    }
}

/// Returns whether a character class contains the byte, and the rest of the pattern after the class.
fn in_class(mut class: &[u8], byte: u8) -> (bool, &[u8]) {
    let mut is_member = false;
    loop {
        let (first, last, rest) = match class {
            [] => return (is_member, class),
            [b']', rest @ ..] => return (is_member, rest),
            [b'\\', one, rest @ ..] => (one, one, rest),
            [first, b'-', last, rest @ ..] => (first, last, rest),
            [one, rest @ ..] => (one, one, rest),
        };
        is_member |= (first.min(last)..=first.max(last)).contains(&&byte);
        class = rest;
    }
}
