//! Builds strings at compile time, because rule tables are constants.

/// A string under construction. Exceeding its capacity is a compile error.
pub(crate) struct ConstStringBuilder {
    bytes: [u8; 8192],
    length: usize,
}

impl ConstStringBuilder {
    pub(super) const EMPTY: Self = Self {
        bytes: [0; _],
        length: 0,
    };

    /// Builds `prefix` followed by a comma-separated list of `words`. `last` replaces the comma before the final word.
    pub(crate) const fn listing(prefix: &str, mut words: &[&str], last: &str) -> Self {
        let (mut buffer, mut separator) = (Self::EMPTY, prefix);
        while let [word, rest @ ..] = words {
            buffer.push(separator.as_bytes());
            buffer.push(word.as_bytes());
            (words, separator) = (rest, if rest.len() == 1 { last } else { ", " });
        }
        buffer
    }

    pub(super) const fn push(&mut self, mut bytes: &[u8]) {
        while let [byte, rest @ ..] = bytes {
            self.bytes[self.length] = *byte;
            self.length += 1;
            bytes = rest;
        }
    }

    pub(crate) const fn as_bytes(&self) -> &[u8] {
        self.bytes.split_at(self.length).0
    }
}

/// The content of a constant [`ConstStringBuilder`] as a `&'static str`. The unused capacity is not kept in the binary.
macro_rules! static_str {
    ($buffer:expr) => {{
        const CONTENT: &[u8] = $buffer.as_bytes();
        const TRIMMED: [u8; CONTENT.len()] = {
            let mut bytes = [0; _];
            bytes.copy_from_slice(CONTENT);
            bytes
        };
        const {
            match str::from_utf8(&TRIMMED) {
                Ok(text) => text,
                Err(_) => unreachable!(),
            }
        }
    }};
}
pub(crate) use static_str;
