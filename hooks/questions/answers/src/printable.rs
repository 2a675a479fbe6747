//! Makes data from applications safe to print.

use std::fmt::Write;

/// The bytes as one line of text. Invalid UTF-8, control characters and those that reorder text are escaped, so that a terminal
/// interprets nothing.
#[must_use]
pub fn printable(bytes: impl AsRef<[u8]>) -> String {
    let mut text = String::new();
    for chunk in bytes.as_ref().utf8_chunks() {
        for character in chunk.valid().chars() {
            let reorders = matches!(character, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
            if character.is_control() || reorders {
                text.extend(character.escape_default());
            } else {
                text.push(character);
            }
        }
        for byte in chunk.invalid() {
            let _ = write!(text, "\\x{byte:02x}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_character_can_control_a_terminal() {
        let all: String = (char::MIN..=char::MAX).collect();
        assert!(
            !printable(all)
                .contains(|character: char| character.is_control() || character == '\u{202e}')
        );
        assert_eq!(
            printable(b"\xe8\xae\xa2\x1b[2J\n\xff"),
            r"订\u{1b}[2J\n\xff"
        );
    }
}
