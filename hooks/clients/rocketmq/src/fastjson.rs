//! Parses and writes the JSON dialect of RocketMQ's fastjson library, which allows integers and
//! objects as keys. Standard JSON parsers reject those.
//!
//! Maps by broker ID or queue ID produce `{0:"a"}`, and maps by message queue produce
//! `{{"queueId":0}:{…}}`. The parser never panics: any input yields a value or an error, within the
//! limits below.

use std::fmt;

use snafu::{Snafu, ensure};

/// The maximum input size in bytes, which equals that of a frame.
pub(crate) const LARGEST_TEXT: usize = 16 * 1024 * 1024;
/// The maximum nesting depth of arrays and objects. Real bodies stay below ten.
pub(crate) const DEEPEST: usize = 64;
/// The maximum number of values and keys in one input, which bounds memory use. A frame full of
/// topics holds about 1,800,000.
pub(crate) const MOST_VALUES: usize = 2_000_000;

/// A parsed value. Objects keep their entries in input order.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub enum Value {
    /// `null`.
    Null,
    /// `true` or `false`.
    Boolean(bool),
    /// An integer that fits in 64 bits.
    Integer(i64),
    /// Any other number, as it was written.
    Decimal(String),
    /// A JSON string, with its escape sequences resolved.
    Text(String),
    /// A JSON array, with its items in input order.
    Array(Vec<Value>),
    /// An object's entries in input order. If a key repeats, the last entry wins.
    Object(Vec<(ObjectKey, Value)>),
}

/// A key of an object.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub enum ObjectKey {
    /// A quoted string.
    Text(String),
    /// An unquoted integer.
    Integer(i64),
    /// An object used as a key, such as a message queue.
    Object(Vec<(ObjectKey, Value)>),
}

/// Why the input cannot be parsed.
#[derive(Debug, Clone, Eq, PartialEq, Snafu)]
pub enum Error {
    /// The bytes are not UTF-8.
    #[snafu(display("invalid UTF-8 at byte {position}"))]
    NotText {
        /// The offset of the first invalid byte.
        position: usize,
    },
    /// The input has a syntax error.
    #[snafu(display("expected {expected} at byte {position}"))]
    Unexpected {
        /// A description of the expected token.
        expected: &'static str,
        /// The byte offset of the error.
        position: usize,
    },
    /// The input exceeds a limit.
    #[snafu(display("more than {limit} {what} at byte {position}"))]
    Limit {
        /// The unit of the limit: bytes, values or levels.
        what: &'static str,
        /// The maximum that is allowed.
        limit: usize,
        /// The byte offset at which the limit was exceeded.
        position: usize,
    },
}

impl Value {
    /// Builds an object with string keys.
    #[must_use]
    pub fn object<'a>(entries: impl IntoIterator<Item = (&'a str, Value)>) -> Self {
        let entry = |(key, value): (&str, Value)| (ObjectKey::Text(key.to_owned()), value);
        Self::Object(entries.into_iter().map(entry).collect())
    }

    /// Looks up a string key in an object. If the key repeats, the last entry wins, as in RocketMQ.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&Self> {
        let Self::Object(entries) = self else {
            return None;
        };
        entries
            .iter()
            .rev()
            .find(|(key, _)| matches!(key, ObjectKey::Text(text) if text == name))
            .map(|(_, value)| value)
    }

    /// The same value with the entries of all objects sorted by their keys.
    #[must_use]
    pub fn sorted(self) -> Self {
        match self {
            Self::Array(values) => Self::Array(values.into_iter().map(Self::sorted).collect()),
            Self::Object(entries) => {
                let sorted = |(key, value): (ObjectKey, Self)| (key, value.sorted());
                let mut entries: Vec<_> = entries.into_iter().map(sorted).collect();
                entries.sort();
                Self::Object(entries)
            }
            other => other,
        }
    }

    /// Serializes as fastjson does, with unquoted integer and object keys.
    #[must_use]
    pub fn to_fastjson(&self) -> String {
        let mut text = String::new();
        self.write(&mut text, KeyQuoting::AsTheyAre);
        text
    }

    /// Serializes as standard JSON, with every key quoted.
    #[must_use]
    pub fn to_standard(&self) -> String {
        let mut text = String::new();
        self.write(&mut text, KeyQuoting::Quoted);
        text
    }

    fn write(&self, text: &mut String, keys: KeyQuoting) {
        match self {
            Self::Null => text.push_str("null"),
            Self::Boolean(true) => text.push_str("true"),
            Self::Boolean(false) => text.push_str("false"),
            Self::Integer(number) => text.push_str(&number.to_string()),
            Self::Decimal(number) => text.push_str(number),
            Self::Text(value) => quote(text, value),
            Self::Array(values) => {
                text.push('[');
                for (index, value) in values.iter().enumerate() {
                    if index > 0 {
                        text.push(',');
                    }
                    value.write(text, keys);
                }
                text.push(']');
            }
            Self::Object(entries) => write_object(entries, text, keys),
        }
    }

    /// Converts to standard JSON, with every key as a string. Returns `None` if a number is invalid
    /// in standard JSON, such as `007`, or is too large.
    #[must_use]
    pub fn to_json(&self) -> Option<serde_json::Value> {
        use serde_json::Value as Json;
        Some(match self {
            Self::Null => Json::Null,
            Self::Boolean(value) => Json::Bool(*value),
            Self::Integer(number) => Json::from(*number),
            Self::Decimal(number) => Json::Number(serde_json::from_str(number).ok()?),
            Self::Text(text) => Json::String(text.clone()),
            Self::Array(values) => {
                Json::Array(values.iter().map(Self::to_json).collect::<Option<_>>()?)
            }
            Self::Object(entries) => Json::Object(
                entries
                    .iter()
                    .map(|(key, value)| Some((key.to_string(), value.to_json()?)))
                    .collect::<Option<_>>()?,
            ),
        })
    }
}

impl From<&serde_json::Value> for Value {
    fn from(json: &serde_json::Value) -> Self {
        use serde_json::Value as Json;
        match json {
            Json::Null => Self::Null,
            Json::Bool(value) => Self::Boolean(*value),
            Json::Number(number) => number
                .as_i64()
                .map_or_else(|| Self::Decimal(number.to_string()), Self::Integer),
            Json::String(text) => Self::Text(text.clone()),
            Json::Array(values) => Self::Array(values.iter().map(Self::from).collect()),
            Json::Object(entries) => Self::Object(
                entries
                    .iter()
                    .map(|(key, value)| (ObjectKey::Text(key.clone()), Self::from(value)))
                    .collect(),
            ),
        }
    }
}

impl fmt::Display for ObjectKey {
    /// Writes a string key without quotes, an integer in decimal, and an object in fastjson syntax.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => formatter.write_str(text),
            Self::Integer(number) => write!(formatter, "{number}"),
            Self::Object(entries) => {
                let mut text = String::new();
                write_object(entries, &mut text, KeyQuoting::AsTheyAre);
                formatter.write_str(&text)
            }
        }
    }
}

/// Whether integer and object keys are quoted on output.
#[derive(Clone, Copy, Eq, PartialEq)]
enum KeyQuoting {
    AsTheyAre,
    Quoted,
}

fn write_object(entries: &[(ObjectKey, Value)], text: &mut String, keys: KeyQuoting) {
    text.push('{');
    for (index, (key, value)) in entries.iter().enumerate() {
        if index > 0 {
            text.push(',');
        }
        match key {
            ObjectKey::Text(key) => quote(text, key),
            _ if keys == KeyQuoting::Quoted => quote(text, &key.to_string()),
            ObjectKey::Integer(number) => text.push_str(&number.to_string()),
            ObjectKey::Object(entries) => write_object(entries, text, keys),
        }
        text.push(':');
        value.write(text, keys);
    }
    text.push('}');
}

fn quote(text: &mut String, value: &str) {
    text.push('"');
    for character in value.chars() {
        match character {
            '"' => text.push_str("\\\""),
            '\\' => text.push_str("\\\\"),
            '\n' => text.push_str("\\n"),
            '\r' => text.push_str("\\r"),
            '\t' => text.push_str("\\t"),
            '\u{8}' => text.push_str("\\b"),
            '\u{c}' => text.push_str("\\f"),
            control if control < ' ' => {
                text.push_str("\\u00");
                for shift in [4, 0] {
                    let digit = (u32::from(control) >> shift) & 0xf;
                    text.push(char::from_digit(digit, 16).unwrap_or('0'));
                }
            }
            other => text.push(other),
        }
    }
    text.push('"');
}

/// Parses one value, which only whitespace may follow.
///
/// # Errors
/// When the input is invalid or exceeds a limit.
pub fn parse(bytes: &[u8]) -> Result<Value, Error> {
    ensure!(
        bytes.len() <= LARGEST_TEXT,
        LimitSnafu {
            what: "bytes",
            limit: LARGEST_TEXT,
            position: LARGEST_TEXT
        }
    );
    let text = std::str::from_utf8(bytes).map_err(|source| Error::NotText {
        position: source.valid_up_to(),
    })?;
    let mut parser = Parser {
        text,
        position: 0,
        values: 0,
        depth: 0,
    };
    let value = parser.value()?;
    parser.skip_blank();
    ensure!(
        parser.position == bytes.len(),
        UnexpectedSnafu {
            expected: "end of input",
            position: parser.position
        }
    );
    Ok(value)
}

struct Parser<'a> {
    text: &'a str,
    position: usize,
    values: usize,
    depth: usize,
}

impl<'a> Parser<'a> {
    fn peek(&self) -> Option<u8> {
        self.text.as_bytes().get(self.position).copied()
    }

    fn skip_blank(&mut self) {
        while matches!(self.peek(), Some(b' ' | b'\t' | b'\n' | b'\r')) {
            self.position += 1;
        }
    }

    fn unexpected<T>(&self, expected: &'static str) -> Result<T, Error> {
        UnexpectedSnafu {
            expected,
            position: self.position,
        }
        .fail()
    }

    /// Skips whitespace, then consumes `byte` if it is next. Returns whether it was.
    fn consume_if(&mut self, byte: u8) -> bool {
        self.skip_blank();
        let next = self.peek() == Some(byte);
        if next {
            self.position += 1;
        }
        next
    }

    fn count(&mut self) -> Result<(), Error> {
        self.values += 1;
        ensure!(
            self.values <= MOST_VALUES,
            LimitSnafu {
                what: "values",
                limit: MOST_VALUES,
                position: self.position
            }
        );
        Ok(())
    }

    fn value(&mut self) -> Result<Value, Error> {
        self.count()?;
        self.skip_blank();
        match self.peek() {
            Some(b'{') => Ok(Value::Object(self.object()?)),
            Some(b'[') => self.array(),
            Some(quote @ (b'"' | b'\'')) => Ok(Value::Text(self.quoted(quote)?)),
            Some(b'-' | b'0'..=b'9') => self.number(),
            _ => {
                let words = [
                    ("null", Value::Null),
                    ("true", Value::Boolean(true)),
                    ("false", Value::Boolean(false)),
                ];
                for (word, value) in words {
                    if self.rest().starts_with(word) {
                        self.position += word.len();
                        return Ok(value);
                    }
                }
                self.unexpected("a value")
            }
        }
    }

    fn rest(&self) -> &'a str {
        self.text.get(self.position..).unwrap_or_default()
    }

    fn enter(&mut self) -> Result<(), Error> {
        self.depth += 1;
        ensure!(
            self.depth <= DEEPEST,
            LimitSnafu {
                what: "levels",
                limit: DEEPEST,
                position: self.position
            }
        );
        self.position += 1;
        Ok(())
    }

    fn array(&mut self) -> Result<Value, Error> {
        self.enter()?;
        let mut values = Vec::new();
        if !self.consume_if(b']') {
            loop {
                values.push(self.value()?);
                if self.consume_if(b']') {
                    break;
                }
                if !self.consume_if(b',') {
                    return self.unexpected("`,` or `]`");
                }
            }
        }
        self.depth -= 1;
        Ok(Value::Array(values))
    }

    fn object(&mut self) -> Result<Vec<(ObjectKey, Value)>, Error> {
        self.enter()?;
        let mut entries = Vec::new();
        if !self.consume_if(b'}') {
            loop {
                let key = self.key()?;
                if !self.consume_if(b':') {
                    return self.unexpected("`:`");
                }
                entries.push((key, self.value()?));
                if self.consume_if(b'}') {
                    break;
                }
                if !self.consume_if(b',') {
                    return self.unexpected("`,` or `}`");
                }
            }
        }
        self.depth -= 1;
        Ok(entries)
    }

    fn key(&mut self) -> Result<ObjectKey, Error> {
        self.count()?;
        self.skip_blank();
        let expected = "a key (a quoted string, a 64-bit integer or an object)";
        match self.peek() {
            Some(quote @ (b'"' | b'\'')) => Ok(ObjectKey::Text(self.quoted(quote)?)),
            Some(b'{') => Ok(ObjectKey::Object(self.object()?)),
            Some(b'-' | b'0'..=b'9') => match self.number()? {
                Value::Integer(number) => Ok(ObjectKey::Integer(number)),
                _ => self.unexpected(expected),
            },
            _ => self.unexpected(expected),
        }
    }

    fn digits(&mut self) -> Result<(), Error> {
        let start = self.position;
        while self.peek().is_some_and(|byte| byte.is_ascii_digit()) {
            self.position += 1;
        }
        if self.position == start {
            self.unexpected("a digit")
        } else {
            Ok(())
        }
    }

    fn number(&mut self) -> Result<Value, Error> {
        let start = self.position;
        if self.peek() == Some(b'-') {
            self.position += 1;
        }
        self.digits()?;
        if self.peek() == Some(b'.') {
            self.position += 1;
            self.digits()?;
        }
        if matches!(self.peek(), Some(b'e' | b'E')) {
            self.position += 1;
            if matches!(self.peek(), Some(b'+' | b'-')) {
                self.position += 1;
            }
            self.digits()?;
        }
        let text = self.text.get(start..self.position).unwrap_or_default();
        // Treat a number as an integer only if it round-trips unchanged, which `-0` and `007` do
        // not.
        let integer = text
            .parse::<i64>()
            .ok()
            .filter(|number| number.to_string() == text);
        Ok(integer.map_or_else(|| Value::Decimal(text.to_owned()), Value::Integer))
    }

    fn quoted(&mut self, quote: u8) -> Result<String, Error> {
        self.position += 1;
        let mut value = String::new();
        loop {
            let rest = self.rest();
            let plain = rest
                .bytes()
                .position(|byte| byte == quote || byte == b'\\')
                .unwrap_or(rest.len());
            value.push_str(rest.get(..plain).unwrap_or_default());
            self.position += plain;
            match self.peek() {
                None => return self.unexpected("a closing quote"),
                Some(b'\\') => {
                    self.position += 1;
                    let character = self.escape()?;
                    value.push(character);
                }
                Some(_) => {
                    self.position += 1;
                    return Ok(value);
                }
            }
        }
    }

    /// Parses an escape sequence after its backslash. Accepts those of JSON and fastjson's
    /// extensions.
    fn escape(&mut self) -> Result<char, Error> {
        let Some(byte) = self.peek() else {
            return self.unexpected("an escape sequence");
        };
        let character = match byte {
            b'n' => '\n',
            b'r' => '\r',
            b't' => '\t',
            b'b' => '\u{8}',
            b'f' | b'F' => '\u{c}',
            b'v' => '\u{b}',
            b'0'..=b'7' => char::from(byte - b'0'),
            b'"' | b'\'' | b'/' | b'\\' => char::from(byte),
            b'x' => {
                self.position += 1;
                let code = self.hexadecimal(2)?;
                return Ok(char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER));
            }
            b'u' => {
                self.position += 1;
                return self.unicode();
            }
            _ => return self.unexpected("an escape sequence"),
        };
        self.position += 1;
        Ok(character)
    }

    /// Parses one UTF-16 code unit or a surrogate pair. An unpaired surrogate becomes U+FFFD.
    fn unicode(&mut self) -> Result<char, Error> {
        let first = self.hexadecimal(4)?;
        if (0xd800..0xdc00).contains(&first) && self.rest().starts_with("\\u") {
            let before = self.position;
            self.position += 2;
            let second = self.hexadecimal(4)?;
            if (0xdc00..0xe000).contains(&second) {
                let code = 0x1_0000 + ((first - 0xd800) << 10) + (second - 0xdc00);
                return Ok(char::from_u32(code).unwrap_or(char::REPLACEMENT_CHARACTER));
            }
            self.position = before;
        }
        Ok(char::from_u32(first).unwrap_or(char::REPLACEMENT_CHARACTER))
    }

    fn hexadecimal(&mut self, digits: usize) -> Result<u32, Error> {
        let mut code = 0;
        for _ in 0..digits {
            let digit = self.peek().and_then(|byte| char::from(byte).to_digit(16));
            let Some(digit) = digit else {
                return self.unexpected("a hexadecimal digit");
            };
            code = code * 16 + digit;
            self.position += 1;
        }
        Ok(code)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Value {
        parse(text.as_bytes()).unwrap()
    }

    #[test]
    fn keys_may_be_numbers_and_objects() {
        let text = r#"{0:"a",-1:"b","c":{{"queueId":0,"topic":"t"}:{"offset":12}}}"#;
        let value = read(text);
        assert_eq!(value.to_fastjson(), text);
        assert_eq!(
            value.to_standard(),
            r#"{"0":"a","-1":"b","c":{"{\"queueId\":0,\"topic\":\"t\"}":{"offset":12}}}"#
        );
        assert_eq!(read(&value.to_standard()).to_json(), value.to_json());
        let Value::Object(entries) = value else {
            panic!("an object")
        };
        assert_eq!(entries[0].0, ObjectKey::Integer(0));
    }

    #[test]
    fn texts_and_their_escapes_are_read() {
        let escapes = r#""\"\\\/\b\f\n\r\t\u4e2d\ud83d\ude00\v\0\7\x41""#;
        let expected = "\"\\/\u{8}\u{c}\n\r\t\u{4e2d}\u{1f600}\u{b}\0\u{7}A";
        assert_eq!(read(escapes), Value::Text(expected.to_owned()));
        assert_eq!(
            read("'it\\'s \"so\"'"),
            Value::Text("it's \"so\"".to_owned())
        );
        assert_eq!(
            read(r#""\ud83dx\ud83d\u0041\udc00""#),
            Value::Text("\u{fffd}x\u{fffd}A\u{fffd}".to_owned())
        );
        for code in 0..0x300_u32 {
            let value = Value::Text(char::from_u32(code).unwrap().to_string());
            assert_eq!(read(&value.to_fastjson()), value);
        }
    }

    #[test]
    fn numbers_are_kept_as_written() {
        for text in [
            "0",
            "-1",
            "9223372036854775807",
            "18446744073709551615",
            "0.0",
            "1.0E10",
            "-0",
        ] {
            assert_eq!(read(text).to_fastjson(), text);
        }
        assert_eq!(read("9223372036854775807"), Value::Integer(i64::MAX));
        assert_eq!(read("0.0"), Value::Decimal("0.0".to_owned()));
        assert_eq!(read("007").to_json(), None);
        assert_eq!(read("1e999").to_json(), None);
    }

    #[test]
    fn values_are_alike_once_their_entries_are_sorted() {
        let [one, other] = [
            r#"{"a":[{"b":1,"c":null}],"d":2}"#,
            r#"{"d":2,"a":[{"c":null,"b":1}]}"#,
        ];
        assert_ne!(read(one), read(other));
        assert_eq!(read(one).sorted(), read(other).sorted());
        assert_eq!(read(other).sorted().to_fastjson(), one);
    }

    #[test]
    fn of_equal_keys_the_last_counts() {
        assert_eq!(read(r#"{"a":1,"a":2}"#).get("a"), Some(&Value::Integer(2)));
        assert_eq!(
            read(r#"{"a":1,"a":2}"#).to_json(),
            Some(serde_json::json!({"a": 2}))
        );
    }

    #[test]
    fn what_is_no_value_is_refused_with_its_place() {
        for (text, position) in [
            ("", 0),
            ("{", 1),
            ("{\"a\"}", 4),
            ("{\"a\":1,}", 7),
            ("[1 2]", 3),
            ("nul", 0),
            ("\"a", 2),
            ("\"\\q\"", 2),
            ("\"\\u12g4\"", 5),
            ("1.", 2),
            ("-", 1),
            ("{1.5:0}", 4),
            ("{a:0}", 1),
            ("1 2", 2),
        ] {
            match parse(text.as_bytes()) {
                Err(Error::Unexpected {
                    position: found, ..
                }) => {
                    assert_eq!(found, position, "{text}");
                }
                other => panic!("{text}: {other:?}"),
            }
        }
        assert_eq!(parse(b"\"\xff\""), Err(Error::NotText { position: 1 }));
    }

    #[test]
    fn depth_and_number_of_values_are_limited() {
        let nested = |depth: usize| format!("{}{}", "[".repeat(depth), "]".repeat(depth));
        assert!(parse(nested(DEEPEST).as_bytes()).is_ok());
        assert!(matches!(
            parse(nested(DEEPEST + 1).as_bytes()),
            Err(Error::Limit { what: "levels", .. })
        ));
        let keys = format!("{}{}", "{".repeat(DEEPEST + 1), "}".repeat(DEEPEST + 1));
        assert!(matches!(
            parse(keys.as_bytes()),
            Err(Error::Limit { what: "levels", .. })
        ));
        let many = format!("[0{}]", ",0".repeat(MOST_VALUES));
        assert!(matches!(
            parse(many.as_bytes()),
            Err(Error::Limit { what: "values", .. })
        ));
        let large = vec![b' '; LARGEST_TEXT + 1];
        assert!(matches!(
            parse(&large),
            Err(Error::Limit { what: "bytes", .. })
        ));
    }
}
