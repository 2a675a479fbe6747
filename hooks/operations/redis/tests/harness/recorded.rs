//! What servers of each version refuse while something is wrong with them: the client hears it from a server that says the same.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use midships_client_redis::migration::{LiveProgress, MigrationPeer, SlotMigrationTask, carry};
use midships_client_redis::{Client, Credentials, Request, Slots};
use midships_engine::simulation::locked;
use serde::Deserialize;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufStream};
use tokio::net::{TcpListener, TcpStream};

/// As `record --faults` of the client wrote it down.
const VERSIONS: [&str; 4] = [
    include_str!("recordings/redis-5.0.6.json"),
    include_str!("recordings/redis-7.0.json"),
    include_str!("recordings/redis-8.0.json"),
    include_str!("recordings/valkey-9.1.json"),
];

/// What stands before the words of a server that keys are sent to.
const OF_A_TARGET: &str = "ERR Target instance replied with error: ";

/// What else the server says, by how a command begins; else that it is done.
const ANSWERS: [(&str, &str); 9] = [
    (
        "ACL GETUSER",
        "*4\r\n$5\r\nflags\r\n*0\r\n$9\r\npasswords\r\n*0\r\n",
    ),
    ("CLUSTER GETKEYSINSLOT", "*1\r\n$3\r\nkey\r\n"),
    ("CLUSTER GETSLOTMIGRATIONS", "*0\r\n"),
    (
        "CLUSTER NODES",
        "$84\r\n0000000000000000000000000000000000000000 :6379@16379 myself,master - 0 0 1 connected\r\n",
    ),
    ("CONFIG GET", "*2\r\n$10\r\nmasterauth\r\n$0\r\n\r\n"),
    ("DUMP", "$4\r\ndump\r\n"),
    ("INFO server", "$20\r\nredis_version:7.0.15\r\n"),
    ("PTTL", ":-1\r\n"),
    ("TIME", "*2\r\n$1\r\n1\r\n$1\r\n0\r\n"),
];

/// What a version refused, by the state of the server and how a command begins.
#[derive(Deserialize)]
struct Recording {
    refused: BTreeMap<String, BTreeMap<String, String>>,
}

/// What a server is to slots that move.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) enum Part {
    /// It has them.
    Source,
    /// It gets them.
    Target,
    /// It is told who has them.
    Other,
}

/// Something that a server refused.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) struct Refusal {
    /// The word for what is wrong, such as `LOADING`.
    pub word: String,
    /// With whom, where slots move.
    pub part: Part,
    /// What the server said.
    pub said: String,
    /// What the client tells of it. The addresses of who takes part in a move are numbers in braces, in the order of [`Part`].
    pub told: String,
    /// Whether the client takes it for possible that it was done.
    pub is_doubtful: bool,
}

/// A server that refuses what another one refused.
struct Replay {
    refused: BTreeMap<String, String>,
    /// Whether it has keys.
    is_filled: AtomicBool,
    /// What it refused last.
    said: Mutex<Option<String>>,
    /// All commands that it got.
    heard: Mutex<Vec<String>>,
}

const PARTS: [Part; 3] = [Part::Source, Part::Target, Part::Other];

impl Replay {
    async fn listen(refused: &BTreeMap<String, String>) -> io::Result<(String, Arc<Self>)> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?.to_string();
        let server = Arc::new(Self {
            refused: refused.clone(),
            is_filled: AtomicBool::new(true),
            said: Mutex::default(),
            heard: Mutex::default(),
        });
        let serving = Arc::clone(&server);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(Arc::clone(&serving).converse(stream));
            }
        });
        Ok((address, server))
    }

    /// What it refused, if it did, and what the client tells of it.
    fn refusal(&self, part: Part, told: String, is_doubtful: bool) -> Option<Refusal> {
        let said = locked(&self.said).clone()?;
        let own = said.strip_prefix(OF_A_TARGET).unwrap_or(&said);
        Some(Refusal {
            word: own.split(' ').next().unwrap_or_default().to_owned(),
            part,
            said,
            told,
            is_doubtful,
        })
    }

    async fn converse(self: Arc<Self>, stream: TcpStream) -> io::Result<()> {
        let mut stream = BufStream::new(stream);
        loop {
            let mut command = Vec::new();
            for _ in 0..length(&mut stream).await? {
                let mut word = vec![0; length(&mut stream).await? + 2];
                stream.read_exact(&mut word).await?;
                word.truncate(word.len() - 2);
                command.push(String::from_utf8_lossy(&word).into_owned());
            }
            let answer = self.answer(&command.join(" "));
            stream.write_all(answer.as_bytes()).await?;
            stream.flush().await?;
        }
    }

    fn answer(&self, command: &str) -> String {
        locked(&self.heard).push(command.to_owned());
        let begins = |name: &str| command.starts_with(name);
        if let Some((_, said)) = self.refused.iter().find(|(name, _)| begins(name)) {
            *locked(&self.said) = Some(said.trim_start_matches('-').to_owned());
            return format!("{said}\r\n");
        }
        if begins("MIGRATE") {
            self.is_filled.store(false, Ordering::Relaxed);
        }
        if begins("CLUSTER COUNTKEYSINSLOT") {
            let keys = u8::from(self.is_filled.load(Ordering::Relaxed));
            return format!(":{keys}\r\n");
        }
        let known = ANSWERS.iter().find(|(name, _)| begins(name));
        known.map_or("+OK\r\n", |(_, answer)| answer).to_owned()
    }
}

/// The number in a line such as `*3` or `$12`.
async fn length(stream: &mut BufStream<TcpStream>) -> io::Result<usize> {
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    let number = line.trim_end().get(1..).and_then(|text| text.parse().ok());
    number.ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
}

fn client() -> Client {
    Client {
        credentials: Some(Credentials {
            user: None,
            password: "secret".into(),
            previous: None,
        }),
        ..Client::default()
    }
}

fn party(address: &str) -> MigrationPeer {
    MigrationPeer {
        id: "0".repeat(40).parse().unwrap(),
        address: address.to_owned(),
        host: "192.0.2.1".to_owned(),
        port: 6379,
    }
}

/// All that servers of any version refuse of a request, or of slots that move if there is none, as the client tells it.
pub(crate) fn refusals(request: Option<&Request>) -> BTreeSet<Refusal> {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().build().unwrap();
    let recordings = VERSIONS.map(|text| serde_json::from_str::<Recording>(text).unwrap());
    let states = recordings
        .iter()
        .flat_map(|recording| recording.refused.values());
    // Most versions say the same.
    let states: BTreeSet<&BTreeMap<String, String>> = states.collect();
    let mut all = BTreeSet::new();
    for refused in states {
        all.extend(runtime.block_on(async {
            match request {
                Some(request) => called(refused, request).await.unwrap(),
                None => moved(refused).await.unwrap(),
            }
        }));
    }
    all
}

async fn called(refused: &BTreeMap<String, String>, request: &Request) -> io::Result<Vec<Refusal>> {
    let (address, server) = Replay::listen(refused).await?;
    let answer = client().call(&address, request).await;
    let refusal = answer.err().and_then(|error| {
        let told = error.after_address(&address);
        server.refusal(Part::Source, told, error.may_have_taken_effect())
    });
    Ok(refusal.into_iter().collect())
}

/// A slot moves while something is wrong with one of who takes part: one that is on its way already, and one of which nobody knows that.
async fn moved(refused: &BTreeMap<String, String>) -> io::Result<Vec<Refusal>> {
    let slots: Slots = "5061".parse().map_err(io::Error::other)?;
    let mut refusals = Vec::new();
    for part in PARTS {
        for under_way in [slots.clone(), Slots::default()] {
            let (mut addresses, mut servers) = (Vec::new(), Vec::new());
            for one in PARTS {
                let nothing = BTreeMap::new();
                let refused = if one == part { refused } else { &nothing };
                let (address, server) = Replay::listen(refused).await?;
                addresses.push(address);
                servers.push(server);
            }
            let task = SlotMigrationTask {
                from: party(&addresses[Part::Source as usize]),
                to: party(&addresses[Part::Target as usize]),
                slots: slots.clone(),
                under_way,
                expected: Slots::default(),
                others: vec![addresses[Part::Other as usize].clone()],
            };
            let time = Duration::from_secs(1);
            let carried = carry(&client(), &[task], time, &LiveProgress::default()).await;
            refusals.extend(carried.err().and_then(|error| {
                let mut told = error.to_string();
                for (number, address) in addresses.iter().enumerate() {
                    told = told.replace(address, &format!("{{{number}}}"));
                }
                servers[part as usize].refusal(part, told, true)
            }));
        }
    }
    Ok(refusals)
}

#[tokio::test]
async fn sources_take_turns_at_a_target() {
    let nothing = BTreeMap::new();
    let (to, target) = Replay::listen(&nothing).await.unwrap();
    target.is_filled.store(false, Ordering::Relaxed);
    let mut tasks = Vec::new();
    for slots in ["1", "2", "3"] {
        let (from, _) = Replay::listen(&nothing).await.unwrap();
        tasks.push(SlotMigrationTask {
            from: party(&from),
            to: party(&to),
            slots: slots.parse().unwrap(),
            under_way: Slots::default(),
            expected: Slots::default(),
            others: Vec::new(),
        });
    }
    let time = Duration::from_mins(1);
    let moved = carry(&client(), &tasks, time, &LiveProgress::default()).await;
    assert_eq!(moved.unwrap().slots.to_string(), "1-3");
    let heard = locked(&target.heard);
    let changes = heard
        .iter()
        .filter_map(|command| command.strip_prefix("CLUSTER SETSLOT ")?.split(' ').nth(1));
    assert_eq!(changes.collect::<Vec<_>>(), ["IMPORTING", "NODE"].repeat(3));
}
