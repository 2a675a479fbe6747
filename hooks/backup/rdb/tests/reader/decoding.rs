//! Decoding and conversion of values, and what surrounds the keys in a file.

use std::collections::BTreeMap;
use std::io::Read;

use midships_rdb::{DecodableType, Element, Error, Item, RdbVersion, Reader};

use crate::{SERVERS, read, recording};

const END: &[u8] = b"\xff\0\0\0\0\0\0\0\0";

/// The records of every decodable value as text, sorted.
pub(crate) fn words(source: &mut dyn Read) -> Result<BTreeMap<String, String>, Error> {
    let (mut reader, mut found) = (Reader::new(source)?, BTreeMap::new());
    while let Some(item) = reader.next_item()? {
        if !matches!(item, Item::Key(key) if DecodableType::of(key.kind).is_some()) {
            continue;
        }
        let mut text = String::new();
        reader.decode(reader.format(), &mut |element| {
            let part = match element {
                Element::Record(_) => "\n".to_owned(),
                Element::Word(word) => format!(" {}", word.escape_ascii()),
                Element::FieldExpiry(_, expiry) => format!(" @{expiry}"),
                _ => String::new(),
            };
            text += &part;
            Ok(())
        })?;
        let mut records: Vec<_> = text.trim().lines().map(str::trim).collect();
        records.sort_unstable();
        found.insert(reader.name().escape_ascii().to_string(), records.join(", "));
    }
    Ok(found)
}

/// The keys that need a conversion and have one, as they would appear in a file of the target.
pub(crate) fn converted(mut file: &[u8], target: RdbVersion) -> Result<Vec<u8>, Error> {
    let (mut reader, mut output) = (Reader::new(&mut file)?, Vec::new());
    while let Some(item) = reader.next_item()? {
        let Item::Key(key) = item else { continue };
        let mut value = Vec::new();
        reader.value(Some(&mut value))?;
        if !target.restores(reader.format(), key.kind)
            && let Ok(Some(new)) = reader.convert(key.kind, &value, target, 0)
        {
            output.extend([new.kind, reader.name().len().to_le_bytes()[0]]);
            output.extend([reader.name(), &new.value].concat());
        }
    }
    Ok(output)
}

#[test]
fn every_server_yields_the_same_elements() {
    let long = "ab".repeat(40);
    for server in SERVERS {
        let found = words(&mut &recording(server, "rdb")[..]).unwrap();
        let expiry = if server == "redis-7.0" {
            ""
        } else {
            " @4102444800000"
        };
        for (key, expected) in [
            ("12", "-70000"),
            ("list", &format!("2, a, {long}")),
            ("integers", "1, 2, 3"),
            ("small-set", "a, b"),
            ("small-sorted", "1 a, 2.5 b"),
            ("sorted", &format!("1e0 a, inf {long}")),
            ("small-fields", &format!("a 1{expiry}, b 2")),
            ("fields", &format!("a 1{expiry}, b {long}")),
            ("stream", "1-1 a b, 2-1 a c"),
        ] {
            assert_eq!(found[key], expected, "{server} {key}");
        }
    }
}

#[test]
fn values_are_converted_between_the_products() {
    for (server, header, target, keys) in [
        ("valkey-9.1", "REDIS0012", 12, "fields small-fields"),
        (
            "redis-8.6",
            "VALKEY080",
            80,
            "empty-stream fields idempotent small-fields stream",
        ),
    ] {
        let file = recording(server, "rdb");
        let new = [
            header.as_bytes(),
            &converted(&file, RdbVersion(target)).unwrap(),
            END,
        ]
        .concat();
        let (before, after) = (
            words(&mut &file[..]).unwrap(),
            words(&mut &new[..]).unwrap(),
        );
        assert!(after.keys().eq(keys.split(' ')), "{after:?}");
        assert!(after.iter().all(|(key, value)| before[key] == *value));
    }
}

#[test]
fn hash_templates_are_resolved() {
    let fields: &[u8] = b"\x02\x01a\x02bb";
    let listpack: &[u8] = b"\x0e\x0e\0\0\0\x03\0\x05\x01\x81x\x02\x07\x01\xff";
    let keys = [b"\x1e\x01p", listpack, b"\x20\x01q\x05\x01y\x01z", END].concat();
    let file = [b"REDIS0015\xf2\x05", fields, &keys].concat();
    assert_eq!(read(&file).unwrap(), 2);
    assert!(
        words(&mut &file[..])
            .unwrap()
            .values()
            .eq(["a x, bb 7", "a y, bb z"])
    );
    assert_eq!(
        converted(&file, RdbVersion(15)).unwrap(),
        [
            b"\x1d\x01p\x01",
            fields,
            listpack,
            b"\x1f\x01q\x01",
            fields,
            b"\x01y\x01z"
        ]
        .concat()
    );
    assert!(
        converted(&file, RdbVersion(80))
            .unwrap()
            .starts_with(b"\x04\x01p\x02\x01a\x01x\x02bb\x017")
    );
    assert!(read(&[&b"REDIS0015"[..], &keys].concat()).is_err());
}

#[test]
fn only_optional_key_metadata_is_skipped() {
    let file = |flags: u8| {
        [
            b"REDIS0013\xf3\x01",
            &[flags][..],
            b"abc\x02\x07\0\0\x01k\x01v",
            END,
        ]
        .concat()
    };
    assert_eq!(read(&file(1)).unwrap(), 1);
    assert!(matches!(read(&file(0)), Err(Error::Unsupported { .. })));
}

#[test]
fn commands_after_the_snapshot_are_noticed_but_a_transfer_marker_is_not() {
    let marker = "0f".repeat(20);
    for (tail, expected) in [
        ("", false),
        (&marker, false),
        ("*1\r\n$8\r\nFLUSHALL\r\n", true),
        (&format!("{marker}REDIS"), true),
    ] {
        let file = [&recording("redis-7.0", "rdb"), tail.as_bytes()].concat();
        let mut source = crate::Trickle(&file);
        let mut reader = Reader::new(&mut source).unwrap();
        reader.count_keys().unwrap();
        assert_eq!(reader.has_trailing_data().unwrap(), expected, "{tail}");
        assert!(reader.origin().created > Some(1_600_000_000));
    }
}
