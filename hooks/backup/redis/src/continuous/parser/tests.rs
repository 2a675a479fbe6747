//! Fuzzes the parser. `MIDSHIPS_FUZZ_ROUNDS` extends the runs.

use fastrand::Rng;

use super::*;
use crate::connection::put_command;

pub(in crate::continuous) type Words = Vec<Vec<u8>>;

const VOCABULARY: &str = "SELECT MULTI EXEC DEL RENAME MSETEX SORT STORE ZADD NX HSET XADD IDMP IDMPAUTO MAXLEN ~ * \
    HPERSIST FIELDS TS.INCRBY TIMESTAMP LABELS CLUSTER FLUSHSLOT FLUSHALL EVAL 0 1 7 -1 18446744073709551615 \r\n $3";

pub(in crate::continuous) fn seeds() -> impl Iterator<Item = Rng> {
    let rounds = std::env::var("MIDSHIPS_FUZZ_ROUNDS").map_or(1_500, |text| text.parse().unwrap());
    (0..rounds).map(Rng::with_seed)
}

/// Commands that consist of keywords in any order, and of other words of any size.
pub(in crate::continuous) fn commands(random: &mut Rng) -> Vec<Words> {
    let vocabulary: Vec<_> = VOCABULARY.split(' ').collect();
    let word = |random: &mut Rng| match random.u16(..400) {
        0 => vec![b'v'; MAX_WORD * random.usize(1..4) + random.usize(..3) - 1],
        1..40 => (0..random.usize(..90)).map(|_| random.u8(..)).collect(),
        _ => random.choice(&vocabulary).unwrap().as_bytes().to_vec(),
    };
    let command = |random: &mut Rng| {
        let most = random.choice([3, 8, 2 * HEAD_WORDS]).unwrap();
        (0..random.usize(1..=most)).map(|_| word(random)).collect()
    };
    (0..random.usize(1..8)).map(|_| command(random)).collect()
}

pub(in crate::continuous) fn encoded(commands: &[Words]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for words in commands {
        put_command(&mut bytes, words);
    }
    bytes
}

/// The complete commands, parsed in random pieces. Checks the parser's memory on the way.
pub(in crate::continuous) fn parsed(
    mut bytes: &[u8],
    random: &mut Rng,
) -> Result<Vec<Words>, InvalidStream> {
    let (mut parser, mut commands, mut words) = (Parser::default(), Vec::new(), Vec::new());
    while !bytes.is_empty() {
        let most = random.choice([1, 9, 300_000]).unwrap().min(bytes.len());
        let mut piece = bytes.split_off(..random.usize(1..=most)).unwrap();
        while parser.advance(&mut piece)? {
            let command = &parser.command;
            words.push(command.latest().to_vec());
            let held =
                command.head.capacity() + command.latest.capacity() + command.previous.capacity();
            assert!(held < 5 * MAX_WORD && command.ends.len() <= HEAD_WORDS);
            if command.is_complete() {
                assert_eq!(words.len() as u64, command.words);
                commands.push(std::mem::take(&mut words));
            }
        }
    }
    Ok(commands)
}

#[test]
fn any_commands_come_back_however_the_stream_is_cut() {
    for mut random in seeds() {
        let mut commands = commands(&mut random);
        let bytes = encoded(&commands);
        for word in commands.iter_mut().flatten() {
            word.truncate(MAX_WORD);
        }
        assert_eq!(parsed(&bytes, &mut random).as_ref(), Ok(&commands));
        let start = parsed(&bytes[..random.usize(..bytes.len())], &mut random).unwrap();
        assert!(start.len() < commands.len() && commands.starts_with(&start));
    }
}

#[test]
fn damaged_bytes_give_one_result_however_the_stream_is_cut() {
    const INSERTED: [&[u8]; 6] = [
        b"*0\r\n",
        b"*-1\r\n",
        b"$18446744073709551615\r\n",
        b"*18446744073709551615\r\n",
        b"\n",
        b"9",
    ];
    let mut refused = 0;
    for mut random in seeds() {
        let mut bytes = encoded(&commands(&mut random));
        for _ in 0..random.u8(1..4) {
            let at = random.usize(..bytes.len().min(300));
            match random.u8(..3) {
                0 => bytes[at] = random.u8(..),
                1 => drop(bytes.remove(at)),
                _ => drop(bytes.splice(at..at, random.choice(INSERTED).unwrap().iter().copied())),
            }
        }
        let result = parsed(&bytes, &mut random);
        assert_eq!(parsed(&bytes, &mut random), result);
        refused += usize::from(result.is_err());
    }
    assert!(refused > seeds().count() / 2);
}

#[test]
fn memory_does_not_grow_with_the_number_of_words() {
    let words = vec![vec![b'v'; 1 << 10]; 20_000];
    assert_eq!(
        parsed(&encoded(&[words]), &mut Rng::with_seed(0))
            .unwrap()
            .len(),
        1
    );
}
