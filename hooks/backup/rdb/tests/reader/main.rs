//! The reader against files recorded from real servers, and against damaged versions of them.

#![allow(clippy::unwrap_used, reason = "a test that cannot continue fails")]

mod decoding;

use std::collections::BTreeMap;
use std::io::{self, Read};

use midships_rdb::{DumpPayloadWriter, Error, Item, MAX_STRING, RdbVersion, Reader, ValueSummary};

const SERVERS: [&str; 5] = [
    "redis-7.0",
    "redis-7.4",
    "redis-8.6",
    "redis-8.8",
    "valkey-9.1",
];

fn recording(server: &str, extension: &str) -> Vec<u8> {
    std::fs::read(format!("tests/recordings/{server}.{extension}")).unwrap()
}

/// Puts a buffer boundary after every byte.
struct Trickle<'a>(&'a [u8]);

impl Read for Trickle<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(&mut buffer[..1])
    }
}

fn payloads(source: &mut dyn Read) -> Result<BTreeMap<Vec<u8>, Vec<u8>>, Error> {
    let (mut reader, mut found) = (Reader::new(source)?, BTreeMap::new());
    while let Some(item) = reader.next_item()? {
        let Item::Key(key) = item else { continue };
        let mut bytes = Vec::new();
        let mut payload = DumpPayloadWriter::new(&mut bytes, key.kind)?;
        let value = reader.value(Some(&mut payload))?;
        payload.finish(reader.format())?;
        assert_eq!(
            value.bytes + DumpPayloadWriter::OVERHEAD,
            bytes.len() as u64
        );
        found.insert(reader.name().to_vec(), bytes);
    }
    Ok(found)
}

type Counted = (ValueSummary, Option<u64>);

fn lengths(source: &mut dyn Read) -> Result<BTreeMap<Vec<u8>, Counted>, Error> {
    let (mut reader, mut found) = (Reader::new(source)?, BTreeMap::new());
    while let Some(item) = reader.next_item()? {
        if let Item::Key(_) = item {
            found.insert(reader.name().to_vec(), reader.counted_value()?);
        }
    }
    Ok(found)
}

#[test]
fn every_server_yields_the_same_lengths_and_counting_changes_no_estimate() {
    for server in SERVERS {
        let file = recording(server, "rdb");
        let found = lengths(&mut Trickle(&file)).unwrap();
        for (keys, length) in [
            ("12", 6),
            ("text", 5),
            ("list integers", 3),
            (
                "set small-set sorted small-sorted small-hash fields small-fields stream",
                2,
            ),
            ("hash", 1),
            ("empty-stream", 0),
        ] {
            for key in keys.split(' ') {
                assert_eq!(found[key.as_bytes()].1, Some(length), "{server} {key}");
            }
        }
        if server == "redis-8.8" {
            assert_eq!(
                (found[&b"array"[..]].1, found[&b"vectors"[..]].1),
                (Some(4), None)
            );
        }
        let mut source = &file[..];
        let mut reader = Reader::new(&mut source).unwrap();
        while let Some(Item::Key(_)) = reader.next_item().unwrap() {
            assert_eq!(reader.value(None).unwrap(), found[reader.name()].0);
        }
    }
}

fn read(mut bytes: &[u8]) -> Result<u64, Error> {
    Reader::new(&mut bytes)?.count_keys()
}

#[test]
fn every_value_becomes_the_payload_that_the_server_dumps() {
    for server in SERVERS {
        let text = String::from_utf8(recording(server, "txt")).unwrap();
        let entry = |line: &str| {
            let (name, hex) = line.split_once(' ').unwrap();
            let bytes = (0..hex.len())
                .step_by(2)
                .map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap());
            (name.into(), bytes.collect())
        };
        let (expected, file) = (text.lines().map(entry).collect(), recording(server, "rdb"));
        assert_eq!(payloads(&mut &file[..]).unwrap(), expected, "{server}");
        assert_eq!(payloads(&mut Trickle(&file)).unwrap(), expected, "{server}");
    }
}

#[test]
fn every_truncation_and_every_changed_byte_is_noticed() {
    for server in SERVERS {
        let mut file = recording(server, "rdb");
        for at in 0..file.len() {
            assert!(
                matches!(read(&file[..at]), Err(Error::Truncated { .. })),
                "{server} {at}"
            );
            file[at] ^= 0x10;
            assert!(read(&file).is_err(), "{server} {at}");
            file[at] ^= 0x10;
        }
    }
}

#[test]
fn huge_lengths_fail_without_an_allocation() {
    let huge: &[u8] = b"\x81\x7f\xff\xff\xff\xff\xff\xff\xff";
    for kind in 0..u8::MAX {
        for body in [
            &[huge][..],
            &[b"\x01k", huge],
            &[b"\xc3\x01", huge],
            &[b"\x01k\xc3", huge, huge],
        ] {
            assert!(read(&[b"REDIS0014", &[kind][..], &body.concat()].concat()).is_err());
        }
    }
}

#[test]
fn a_value_above_the_string_limit_is_streamed() {
    let length = MAX_STRING as u64 + 1;
    let start = [&b"REDIS0003\x00\x01k\x81"[..], &length.to_be_bytes()].concat();
    let mut file = start.chain(io::repeat(0).take(length)).chain(&b"\xff"[..]);
    assert_eq!(Reader::new(&mut file).unwrap().count_keys().unwrap(), 1);
}

#[test]
fn the_checksum_can_be_verified_without_parsing() {
    let mut file = recording("redis-8.8", "rdb");
    Reader::new(&mut Trickle(&file))
        .unwrap()
        .skip_rest()
        .unwrap();
    file[7] = b'3';
    assert!(matches!(read(&file), Err(Error::Unsupported { .. })));
    assert!(matches!(
        Reader::new(&mut &file[..]).unwrap().skip_rest(),
        Err(Error::Checksum)
    ));
}

#[test]
fn redis_and_valkey_share_only_the_older_formats() {
    for (reader, file, reads) in [
        (14, 9, true),
        (11, 12, false),
        (80, 11, true),
        (80, 12, false),
        (14, 80, false),
    ] {
        assert_eq!(
            RdbVersion(reader).reads(RdbVersion(file)),
            reads,
            "{reader} {file}"
        );
    }
}

/// Mutates recordings whose checksum is disabled. `MIDSHIPS_FUZZ_ROUNDS` sets the number of inputs.
#[test]
fn fuzzed_files_never_panic_and_do_not_depend_on_buffer_boundaries() {
    let rounds = std::env::var("MIDSHIPS_FUZZ_ROUNDS").map_or(3_000, |text| text.parse().unwrap());
    let files = SERVERS.map(|server| recording(server, "rdb"));
    for seed in 0..rounds {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut file = random.choice(&files).unwrap().clone();
        *file.last_chunk_mut().unwrap() = [0; 8];
        for _ in 0..random.u8(1..4) {
            let (at, from) = (random.usize(9..file.len()), random.usize(9..file.len()));
            let inserted = match random.u8(..5) {
                0 => vec![random.u8(..)],
                1 => vec![
                    random
                        .choice([0x40, 0x80, 0x81, 0xc2, 0xc3, 245, 247])
                        .unwrap(),
                ],
                2 => [&[0x81][..], &(u64::MAX >> random.u8(..64)).to_be_bytes()].concat(),
                3 => file[from..].iter().take(40).copied().collect(),
                _ => Vec::new(),
            };
            file.splice(at..=at, inserted);
        }
        assert_eq!(
            decoding::words(&mut &file[..]).ok(),
            decoding::words(&mut Trickle(&file)).ok(),
            "seed {seed}"
        );
        assert_eq!(
            lengths(&mut &file[..]).ok(),
            lengths(&mut Trickle(&file)).ok(),
            "seed {seed}"
        );
        let _ = decoding::converted(&file, RdbVersion(80));
        assert_eq!(
            payloads(&mut &file[..]).ok(),
            payloads(&mut Trickle(&file)).ok(),
            "seed {seed}"
        );
    }
}
