//! A blocking RESP connection that exposes its byte stream.
//!
//! The `redis` crate holds whole commands and replies in memory. A replication stream or a large `RESTORE` must not be.

use std::fmt::Display;
use std::io::{self, BufRead, BufReader, Read};
use std::sync::LazyLock;
use std::time::Duration;

use midships_backup::Result;
use midships_client_redis::{Client, Credentials, InfoFields};
use midships_engine::step::Problem;
use ring::rand::{SecureRandom, SystemRandom};
use secrecy::{ExposeSecret, SecretString};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::runtime::{Builder, Runtime};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout of each read and write. It is long, because a server that loads one huge value is
/// silent for a long time.
const IO_TIMEOUT: Duration = Duration::from_mins(2);
const MAX_LINE: u64 = 64 << 10;
const MAX_REPLY: u64 = 32 << 20;

static RUNTIME: LazyLock<io::Result<Runtime>> = LazyLock::new(|| {
    Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
});

fn block_on<T>(timeout: Duration, work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    let runtime = RUNTIME.as_ref().map_err(io::Error::other)?;
    runtime.block_on(async { tokio::time::timeout(timeout, work).await? })
}

trait Transport: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Transport for T {}

struct Socket(Box<dyn Transport>, Duration);

impl Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match block_on(self.1, self.0.read(buffer)) {
            // Redis 8 sends a snapshot from a child process, and then ends TLS with the parent's outdated state. That record is
            // invalid, but the records before it are authentic, and may be waiting in the TLS buffer.
            Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                let rest = block_on(Duration::ZERO, self.0.read(buffer));
                rest.ok().filter(|count| *count > 0).ok_or(error)
            }
            read => read,
        }
    }
}

/// The strings and numbers of a reply, with arrays flattened, or the server's error.
pub type Reply = std::result::Result<Vec<Vec<u8>>, String>;

/// An authenticated connection.
pub struct Connection {
    address: String,
    socket: BufReader<Socket>,
    line: Vec<u8>,
}

/// The error for a server that is unreachable or not ready.
pub(crate) fn unavailable(address: &str, why: impl Display) -> Problem {
    Problem::new(
        address,
        why,
        "check that the servers are ready (`midships topology`), then retry",
    )
}

/// Generates 128 random bits as hexadecimal text, suitable for a password.
pub(crate) fn random_word() -> io::Result<String> {
    let mut random = [0; 16];
    SystemRandom::new()
        .fill(&mut random)
        .map_err(|_| io::Error::other("no random numbers"))?;
    Ok(hex::encode(random))
}

impl Connection {
    /// Connects with the client's TLS settings and credentials.
    ///
    /// # Errors
    /// When the server is unreachable or rejects the credentials.
    pub fn open(client: &Client, address: &str) -> Result<Self> {
        Self::open_within(client, address, None)
    }

    /// Like [`Connection::open`], with another timeout for connecting and for each read and write.
    pub(crate) fn open_within(
        client: &Client,
        address: &str,
        timeout: Option<Duration>,
    ) -> Result<Self> {
        let transport = block_on(timeout.unwrap_or(CONNECT_TIMEOUT), async {
            let stream = TcpStream::connect(address).await?;
            stream.set_nodelay(true)?;
            Ok(match &client.encryption {
                Some(tls) => Box::new(tls.over(stream).await?) as Box<dyn Transport>,
                None => Box::new(stream),
            })
        });
        let socket = BufReader::new(Socket(
            transport.map_err(|error| unavailable(address, error))?,
            timeout.unwrap_or(IO_TIMEOUT),
        ));
        let mut connection = Self {
            address: address.to_owned(),
            socket,
            line: Vec::new(),
        };
        if let Some(Credentials {
            user,
            password,
            previous,
        }) = &client.credentials
        {
            let is_accepted = connection.log_in(user.as_deref(), password)?;
            if let (false, Some(previous)) = (is_accepted, previous) {
                connection.log_in(user.as_deref(), previous)?;
            }
        }
        // Check the login with `PING`. A rejected `AUTH` proves nothing, because a server without a
        // password rejects it too.
        match connection.try_call(&["PING"])? {
            Err(error) if error.starts_with("NOAUTH") => Err(Problem::new(
                address,
                "the password is missing or wrong",
                "provide the server's password in authentication.secretName or --credentials",
            )),
            _ => Ok(connection),
        }
    }

    fn log_in(&mut self, user: Option<&str>, password: &SecretString) -> Result<bool> {
        let user = user.filter(|user| *user != "default");
        let words: Vec<_> = ["AUTH"]
            .into_iter()
            .chain(user)
            .chain([password.expose_secret()])
            .collect();
        Ok(self.try_call(&words)?.is_ok())
    }

    pub(crate) fn problem(&self, why: impl Display) -> Problem {
        unavailable(&self.address, why)
    }

    pub(crate) fn send(&mut self, bytes: &[u8]) -> Result<()> {
        let Socket(socket, timeout) = self.socket.get_mut();
        let sent = block_on(*timeout, async {
            socket.write_all(bytes).await?;
            socket.flush().await
        });
        sent.map_err(|error| self.problem(error))
    }

    /// Reads at least one byte, and returns the number of bytes read.
    pub(crate) fn receive(&mut self, buffer: &mut [u8]) -> Result<usize> {
        match self.socket.read(buffer) {
            Ok(0) => Err(self.problem("the server closed the connection")),
            read => read.map_err(|error| self.problem(error)),
        }
    }

    /// Like [`Connection::receive`], but returns `None` if nothing arrives in time.
    pub(crate) fn receive_within(
        &mut self,
        buffer: &mut [u8],
        timeout: Duration,
    ) -> Result<Option<usize>> {
        let usual = std::mem::replace(&mut self.socket.get_mut().1, timeout);
        let read = self.socket.read(buffer);
        self.socket.get_mut().1 = usual;
        match read {
            Ok(0) => Err(self.problem("the server closed the connection")),
            Err(error) if error.kind() == io::ErrorKind::TimedOut => Ok(None),
            read => read.map(Some).map_err(|error| self.problem(error)),
        }
    }

    /// Reads a line without its terminator.
    pub(crate) fn line(&mut self) -> Result<&[u8]> {
        self.line.clear();
        let read = (&mut self.socket)
            .take(MAX_LINE)
            .read_until(b'\n', &mut self.line);
        read.map_err(|error| self.problem(error))?;
        if !self.line.ends_with(b"\n") {
            return Err(self.problem("the server closed the connection"));
        }
        Ok(self.line.trim_ascii_end())
    }

    /// Reads the replies to `count` pipelined commands, and returns the first error.
    ///
    /// `BUSYKEY` is ignored: it means that `RESTORE` kept an existing key. Strings in the replies must have no line breaks, and
    /// arrays at most one item.
    pub(crate) fn first_error(&mut self, count: usize) -> Result<Option<String>> {
        let mut first = None;
        let mut lines = count;
        while lines > 0 {
            lines -= 1;
            match self.line()? {
                [b'-', error @ ..] if !error.starts_with(b"BUSYKEY") => {
                    first.get_or_insert_with(|| String::from_utf8_lossy(error).into_owned());
                }
                [b'$', b'0'..=b'9', ..] | b"*1" => lines += 1,
                _ => {}
            }
        }
        Ok(first)
    }

    /// Sends a command that the server may reject.
    ///
    /// # Errors
    /// When the connection fails.
    pub fn try_call(&mut self, words: &[impl AsRef<[u8]>]) -> Result<Reply> {
        let mut request = Vec::new();
        put_command(&mut request, words);
        self.send(&request)?;
        self.reply()
    }

    fn reply(&mut self) -> Result<Reply> {
        let (mut items, mut pending, mut room) = (Vec::new(), 1_u64, MAX_REPLY);
        while pending > 0 {
            pending -= 1;
            let (kind, text) = self.line()?.split_first().unwrap_or((&0, &[]));
            let (kind, text) = (*kind, String::from_utf8_lossy(text).into_owned());
            let size = text.parse::<u64>().ok().filter(|_| b"$*".contains(&kind));
            let cost = size.unwrap_or(0).saturating_add(text.len() as u64 + 32);
            room = room
                .checked_sub(cost)
                .ok_or_else(|| self.problem("the reply is too large"))?;
            match (kind, size) {
                (b'-', _) => return Ok(Err(text)),
                (b'+' | b':', _) => items.push(text.into_bytes()),
                (b'*', Some(count)) => pending += count,
                (b'$', Some(length)) => {
                    let mut item = Vec::new();
                    let read = (&mut self.socket).take(length).read_to_end(&mut item);
                    read.map_err(|error| self.problem(error))?;
                    self.line()?;
                    items.push(item);
                }
                (b'$' | b'*', None) => items.push(Vec::new()),
                _ => return Err(self.problem("the reply is not in the Redis protocol")),
            }
        }
        Ok(Ok(items))
    }

    /// Sends a command, and returns the last string of its reply.
    ///
    /// # Errors
    /// When the connection fails or the server rejects the command.
    pub fn call(&mut self, words: &[&str]) -> Result<String> {
        let name = words.first().unwrap_or(&"");
        let mut items = self
            .try_call(words)?
            .map_err(|error| self.problem(format!("{name} failed: {error}")))?;
        Ok(String::from_utf8_lossy(&items.pop().unwrap_or_default()).into_owned())
    }

    pub(crate) fn info(&mut self) -> Result<InfoFields> {
        Ok(InfoFields::of(&self.call(&["INFO"])?))
    }

    /// A numeric setting, or `None` if `CONFIG` is unavailable.
    pub(crate) fn setting(&mut self, name: &str) -> Option<u64> {
        self.call(&["CONFIG", "GET", name]).ok()?.parse().ok()
    }
}

/// Appends the header of an array (`*`) or a bulk string (`$`).
pub(crate) fn put_header(output: &mut Vec<u8>, kind: u8, size: u64) {
    output.push(kind);
    output.extend_from_slice(itoa::Buffer::new().format(size).as_bytes());
    output.extend_from_slice(b"\r\n");
}

pub(crate) fn put_bulk(output: &mut Vec<u8>, bytes: &[u8]) {
    put_header(output, b'$', bytes.len() as u64);
    output.extend_from_slice(bytes);
    output.extend_from_slice(b"\r\n");
}

pub(crate) fn put_command(output: &mut Vec<u8>, words: &[impl AsRef<[u8]>]) {
    put_header(output, b'*', words.len() as u64);
    for word in words {
        put_bulk(output, word.as_ref());
    }
}
