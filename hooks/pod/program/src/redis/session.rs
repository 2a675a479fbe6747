//! Connections to this pod's server and to its peers. Every reply is checked.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::{Duration, Instant};

use midships_client_redis::connection::{Answer, add, is_about_credentials};
use midships_client_redis::{
    CallError, Client, ClusterNodes, Connection, InfoFields, Timeouts, TlsClientConfig, TrustedCas,
    replies,
};
use redis::{Pipeline, Value};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use super::passwords;
use super::settings::Settings;
use crate::outcome::Result;
use crate::{files, status};

pub(super) const AUTHORITIES: &str = "/config/tls/ca.crt";

/// For how long a peer may be silent.
const PEER: Duration = Duration::from_secs(2);

pub(super) type Call<T> = std::result::Result<T, CallError>;

pub(super) struct Session {
    pub connection: Connection,
    /// The password that the server has accepted.
    pub password: Option<String>,
    is_broken: Cell<bool>,
}

fn client(patience: Duration) -> Client {
    Client {
        timeouts: Timeouts {
            connect: PEER,
            answer: patience,
        },
        ..Client::default()
    }
}

impl Session {
    pub(super) fn anonymous(connection: Connection) -> Self {
        Self {
            connection,
            password: None,
            is_broken: Cell::new(false),
        }
    }

    /// Connects to a socket, without logging in.
    pub(super) async fn at_socket(socket: &str, patience: Duration) -> Call<Self> {
        Ok(Self::anonymous(
            client(patience)
                .connect_socket(&files::spelled(socket))
                .await?,
        ))
    }

    /// Connects to this pod's server.
    pub(super) async fn local() -> Call<Self> {
        Self::at_socket(status::SOCKET, Duration::from_secs(4))
            .await?
            .log_in(passwords::candidates())
            .await
    }

    /// Connects to another server or Sentinel, which may have been started with another password.
    pub(super) async fn peer(host: &str, port: u64) -> Call<Self> {
        let address = if host.contains(':') {
            format!("[{host}]:{port}")
        } else {
            format!("{host}:{port}")
        };
        let mut client = client(PEER);
        if Settings::declared().has_tls() {
            let untrusted = |error| CallError::Untrusted {
                address: address.clone(),
                source: std::io::Error::other(format!("{error}")),
            };
            client.encryption = Some(encryption().map_err(untrusted)?);
        }
        Self::anonymous(client.connect(&address).await?)
            .log_in(passwords::candidates())
            .await
    }

    /// Whether this pod's server admits a client with this password.
    pub(super) async fn accepts(password: &str) -> Call<bool> {
        let session = Self::at_socket(status::SOCKET, PEER)
            .await?
            .log_in(vec![password.to_owned()])
            .await?;
        Ok(!session.is_broken.get())
    }

    async fn log_in(mut self, passwords: Vec<String>) -> Call<Self> {
        for password in passwords {
            let replies = self.send(&[&["AUTH", &password], &["PING"]]).await?;
            let is_shut_out = |reply: &Answer| {
                reply
                    .as_ref()
                    .is_err_and(|error| is_about_credentials(&error.to_string()))
            };
            self.is_broken.set(replies.iter().any(is_shut_out));
            if !self.is_broken.get() {
                // A server without a password rejects the login, and responds anyway.
                self.password = replies
                    .first()
                    .is_some_and(Answer::is_ok)
                    .then_some(password);
                break;
            }
        }
        Ok(self)
    }

    /// Sends a pipeline, and returns each reply.
    pub(super) async fn send(&self, commands: &[&[&str]]) -> Call<Vec<Answer>> {
        let mut pipeline = Pipeline::new();
        for words in commands {
            add(&mut pipeline, words);
        }
        let replies = self.connection.send(&pipeline).await;
        let needs_login =
            |reply: &Answer| reply.as_ref().is_err_and(|error| error.code == "NOAUTH");
        // A connection that has only timed out still works, and a new one might be over the client limit.
        let is_closed = |error: &CallError| !matches!(error, CallError::NoAnswer { source, .. } if source.is_timeout());
        if replies
            .as_ref()
            .map_or_else(is_closed, |replies| replies.iter().any(needs_login))
        {
            self.is_broken.set(true);
        }
        replies
    }

    /// Sends a pipeline, and fails if any command does.
    pub(super) async fn all(&self, commands: &[&[&str]]) -> Call<Vec<Value>> {
        let replies = self.send(commands).await?.into_iter();
        replies
            .map(|reply| reply.map_err(|refusal| self.connection.refused(refusal)))
            .collect()
    }

    /// As [`Self::all`], for commands with passwords or their hashes, which an error would quote.
    pub(super) async fn all_in_secret(&self, commands: &[Vec<String>]) -> Call<()> {
        let commands: Vec<Vec<&str>> = commands
            .iter()
            .map(|words| words.iter().map(String::as_str).collect())
            .collect();
        let replies = self
            .send(&commands.iter().map(Vec::as_slice).collect::<Vec<_>>())
            .await?;
        let failed = replies
            .into_iter()
            .zip(&commands)
            .find_map(|(reply, words)| Some((reply.err()?, words)));
        failed.map_or(Ok(()), |(mut refusal, words)| {
            refusal.text = format!("in response to {}", words[..words.len().min(3)].join(" "));
            Err(self.connection.refused(refusal))
        })
    }

    pub(super) async fn ask(&self, words: &[&str]) -> Call<Value> {
        Ok(self.all(&[words]).await?.pop().unwrap_or(Value::Nil))
    }

    /// Sends a command whose reply matters only if it is an error.
    pub(super) async fn tell(&self, words: &[&str]) -> Call<()> {
        self.ask(words).await.map(drop)
    }

    pub(super) async fn info(&self, words: &[&str]) -> Call<InfoFields> {
        Ok(InfoFields::of(&text(&self.ask(words).await?)))
    }

    pub(super) async fn setting(&self, name: &str) -> Call<String> {
        Ok(setting(&self.ask(&["CONFIG", "GET", name]).await?))
    }

    pub(super) async fn set(&self, name: &str, value: &str) -> Call<()> {
        self.tell(&["CONFIG", "SET", name, value]).await
    }

    pub(super) async fn nodes(&self) -> Call<ClusterNodes> {
        let nodes = text(&self.ask(&["CLUSTER", "NODES"]).await?).parse();
        nodes.map_err(|_| self.connection.malformed("a list of cluster nodes"))
    }
}

/// Whether the server has not responded at all.
pub(super) fn is_silence(error: &CallError) -> bool {
    matches!(
        error,
        CallError::Unreachable { .. } | CallError::NoAnswer { .. }
    )
}

/// Reads the CAs at each connection, because they can be renewed.
fn encryption() -> Result<TlsClientConfig> {
    let pem = files::read(AUTHORITIES);
    let authorities = CertificateDer::pem_slice_iter(pem.as_bytes())
        .flatten()
        .collect();
    Ok(TlsClientConfig::trusting(
        &TrustedCas::new(authorities)?,
        None,
    )?)
}

pub(super) fn text(reply: &Value) -> String {
    redis::from_redis_value_ref(reply).unwrap_or_default()
}

/// The value in a reply to `CONFIG GET`.
pub(super) fn setting(reply: &Value) -> String {
    reply
        .as_sequence()
        .and_then(|pair| pair.get(1))
        .map(text)
        .unwrap_or_default()
}

/// A reply of alternating names and values.
pub(super) fn fields(reply: &Value) -> InfoFields {
    replies::pairs(reply)
        .unwrap_or_default()
        .into_iter()
        .collect()
}

/// What `INFO` says about replication.
pub(super) trait Replication {
    fn is_master(&self) -> bool;
    fn is_linked(&self) -> bool;
    /// The first 64 bits of a replication ID.
    fn id(&self, field: &str) -> u64;
    fn offset(&self) -> u64;
    /// The addresses and acknowledged offsets of the replicas that are in sync.
    fn replicas(&self) -> Vec<(String, u64)>;
}

impl Replication for InfoFields {
    fn is_master(&self) -> bool {
        self.text("role") == Some("master")
    }

    fn is_linked(&self) -> bool {
        self.text("master_link_status") == Some("up")
    }

    fn id(&self, field: &str) -> u64 {
        let start = self.text(field).and_then(|id| id.get(..16));
        start
            .and_then(|start| u64::from_str_radix(start, 16).ok())
            .unwrap_or(0)
    }

    fn offset(&self) -> u64 {
        let of_replica = self.value("slave_repl_offset").filter(|_| self.is_linked());
        of_replica.or(self.value("master_repl_offset")).unwrap_or(0)
    }

    fn replicas(&self) -> Vec<(String, u64)> {
        let lines = (0..=u16::MAX).map_while(|index| self.text(&format!("slave{index}")));
        let replica = |line: &str| {
            let field = |name| line.split(',').find_map(|part| part.strip_prefix(name));
            // Standbys and backups announce no usable port.
            let is_in_sync = field("state=")? == "online"
                && field("lag=")?.parse::<u64>().ok()? < 10
                && field("port=")?.parse::<u16>().ok()? > 1;
            is_in_sync.then_some((field("ip=")?.to_owned(), field("offset=")?.parse().ok()?))
        };
        lines.filter_map(replica).collect()
    }
}

/// The agent's connection to its server. It stays open, so it still works when clients have used up `maxclients`.
#[derive(Default)]
pub(super) struct Local(RefCell<Option<Rc<Session>>>);

impl Local {
    pub(super) async fn get(&self) -> Call<Rc<Session>> {
        let open = self
            .0
            .borrow()
            .clone()
            .filter(|session| !session.is_broken.get());
        if let Some(session) = open {
            return Ok(session);
        }
        let session = Rc::new(Session::local().await?);
        self.0.replace(Some(Rc::clone(&session)));
        Ok(session)
    }

    /// Connects for a step of a stop, which must survive a slow command or a `CLIENT KILL`. Also returns `INFO replication`.
    pub(super) async fn get_patiently(&self) -> Call<(Rc<Session>, InfoFields)> {
        let began = Instant::now();
        loop {
            let attempt = async {
                let session = self.get().await?;
                session
                    .info(&["INFO", "replication"])
                    .await
                    .map(|info| (session, info))
            };
            match attempt.await {
                Err(CallError::NoAnswer { .. } | CallError::Refused { .. })
                    if began.elapsed() < Duration::from_secs(20) =>
                {
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
                outcome => return outcome,
            }
        }
    }

    /// Waits until the server has provably loaded its data.
    pub(super) async fn await_loaded(&self) {
        let is_loaded = async || {
            self.get()
                .await?
                .info(&["INFO", "persistence"])
                .await
                .map(|it| it.truth("loading") == Some(false))
        };
        while !is_loaded().await.unwrap_or(false) {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}
