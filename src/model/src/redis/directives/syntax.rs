//! The quoting rules and the units of `redis.conf`.

use std::iter::Peekable;
use std::str::Chars;

/// Splits a line into arguments as the server does. Returns `None` for quotes that the server rejects.
#[must_use]
pub fn split(line: &str) -> Option<Vec<String>> {
    let mut rest = line.chars().peekable();
    let mut words = Vec::new();
    loop {
        while rest.next_if(char::is_ascii_whitespace).is_some() {}
        if rest.peek().is_none() {
            return Some(words);
        }
        let mut word = String::new();
        while let Some(next) = rest.next_if(|next| !next.is_ascii_whitespace()) {
            if matches!(next, '"' | '\'') {
                word += &quoted(&mut rest, next)?;
            } else {
                word.push(next);
            }
        }
        words.push(word);
    }
}

/// Reads up to a closing quote, which must end the argument.
fn quoted(rest: &mut Peekable<Chars<'_>>, quote: char) -> Option<String> {
    let mut bytes = Vec::new();
    loop {
        let character = match rest.next()? {
            end if end == quote => break,
            '\\' if quote == '\'' => rest.next_if_eq(&quote).unwrap_or('\\'),
            '\\' => match rest.next()? {
                'x' if let Some(byte) = hexadecimal(rest) => {
                    bytes.push(byte);
                    continue;
                }
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                'b' => '\u{8}',
                'a' => '\u{7}',
                other => other,
            },
            other => other,
        };
        bytes.extend(character.encode_utf8(&mut [0; 4]).bytes());
    }
    rest.peek()
        .is_none_or(char::is_ascii_whitespace)
        .then(|| String::from_utf8_lossy(&bytes).into_owned())
}

/// Consumes two hexadecimal digits, or nothing.
fn hexadecimal(rest: &mut Peekable<Chars<'_>>) -> Option<u8> {
    let mut ahead = rest.clone();
    let number = ahead.next()?.to_digit(16)? * 16 + ahead.next()?.to_digit(16)?;
    *rest = ahead;
    u8::try_from(number).ok()
}

/// The line that [`split`] reads as these arguments, with quotes only where they are needed.
#[must_use]
pub fn join(words: &[String]) -> String {
    let written = words.iter().map(|word| {
        let needs_quotes = |c: char| c.is_whitespace() || c.is_control() || "\"'".contains(c);
        if !word.is_empty() && !word.contains(needs_quotes) {
            return word.clone();
        }
        let escaped = word.chars().map(|c| match c {
            '"' | '\\' => format!("\\{c}"),
            _ if c.is_ascii_control() => format!("\\x{:02x}", u32::from(c)),
            _ => c.to_string(),
        });
        format!("\"{}\"", escaped.collect::<String>())
    });
    written.collect::<Vec<_>>().join(" ")
}

/// A number with an optional unit, in which `k` is 1000 and `kb` is 1024.
#[must_use]
pub fn amount(text: &str) -> Option<i128> {
    let digits = text.trim_end_matches(|letter: char| letter.is_ascii_alphabetic());
    let unit = match text[digits.len()..].to_ascii_lowercase().as_str() {
        "" | "b" => 1,
        "k" => 1_000,
        "kb" => 1 << 10,
        "m" => 1_000_000,
        "mb" => 1 << 20,
        "g" => 1_000_000_000,
        "gb" => 1 << 30,
        _ => return None,
    };
    digits.parse::<i128>().ok()?.checked_mul(unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_and_escapes_are_resolved_and_written_back() {
        for (line, words) in [
            (" a\t\"b c\"  ''", &["a", "b c", ""][..]),
            (r#"a"\x41\n\"\xZ" 'b\'\n'"#, &["aA\n\"xZ", "b'\\n"]),
            ("a\\b #c", &["a\\b", "#c"]),
        ] {
            let found = split(line).unwrap();
            assert_eq!(found, words);
            assert_eq!(split(&join(&found)).unwrap(), words);
        }
        for line in ["\"a", "'a'b", "\"a\\"] {
            assert_eq!(split(line), None, "{line}");
        }
    }
}
