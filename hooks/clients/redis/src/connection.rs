//! A connection to one server. Commands are pipelined, have a timeout, and are never retried.

use std::fmt;
use std::io;
use std::time::Duration;

use midships_client_tls::TlsClientConfig;
use redis::aio::MultiplexedConnection;
use redis::{AsyncConnectionConfig, Pipeline, RedisConnectionInfo, RedisError, Value};
use secrecy::{ExposeSecret, SecretString};
use snafu::{OptionExt, ResultExt, Snafu};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};
use tokio::task::JoinHandle;
use tokio::time::{Instant, error::Elapsed, timeout_at};

/// Parts of the error reply to `AUTH` from a server that has no password. The first is the text
/// before Redis 6, and the second the text of later versions.
const NO_PASSWORD: [&str; 2] = ["no password is set", "without any password configured"];
/// The error for `AUTH` with a user name before version 6.
const NO_USERS: &str = "wrong number of arguments for 'auth'";

/// The error for a command that the server does not have.
const UNKNOWN: &str = "unknown command";

/// The timeouts of a call.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Timeouts {
    /// The limit for DNS resolution, connecting and authentication together.
    pub connect: Duration,
    /// The limit from sending a command to the end of its response.
    pub answer: Duration,
}

impl Default for Timeouts {
    /// 2 seconds to connect, 4 seconds for a response.
    fn default() -> Self {
        Self {
            connect: Duration::from_secs(2),
            answer: Duration::from_secs(4),
        }
    }
}

/// Why a call to a server failed.
#[derive(Debug, Snafu)]
pub enum CallError {
    /// The connection failed, so nothing was sent.
    #[snafu(display("{address} cannot be reached: {source}"))]
    Unreachable {
        /// The server's address.
        address: String,
        /// The cause: connection refused, unknown host, or timeout.
        source: io::Error,
    },
    /// TLS is configured, but the server does not use TLS or its certificate is not trusted. No
    /// command was sent.
    #[snafu(display(
        "{address} failed the TLS handshake or has an untrusted certificate: {source}"
    ))]
    Untrusted {
        /// The server's address.
        address: String,
        /// The handshake error.
        source: io::Error,
    },
    /// The server rejected the credentials.
    #[snafu(display("{address} rejected the credentials: {refusal}"))]
    NotLetIn {
        /// The server's address.
        address: String,
        /// The server's error reply to `AUTH`.
        refusal: ErrorReply,
    },
    /// Commands may have been sent, but not all responses arrived.
    #[snafu(display("{address} did not respond: {source}"))]
    NoAnswer {
        /// The server's address.
        address: String,
        /// The cause: connection closed, connection reset, or timeout.
        source: RedisError,
    },
    /// The server rejected a command.
    #[snafu(display("{address} returned an error: {refusal}"))]
    Refused {
        /// The server's address.
        address: String,
        /// The server's error reply.
        refusal: ErrorReply,
    },
    /// The response does not have the form that the command should return.
    #[snafu(display("{address} returned {found}; expected {expected}"))]
    Malformed {
        /// The server's address.
        address: String,
        /// A description of the expected response.
        expected: &'static str,
        /// The actual response, or a description of it.
        found: String,
    },
}

impl CallError {
    /// The error message without its leading address, for messages that already name the server.
    #[must_use]
    pub fn after_address(&self, address: &str) -> String {
        let text = self.to_string();
        text.strip_prefix(address)
            .map_or(&*text, str::trim_start)
            .to_owned()
    }

    /// Whether the server has reached `maxclients`.
    #[must_use]
    pub fn is_connection_limit(&self) -> bool {
        self.to_string().contains("max number of clients")
    }

    /// Whether the server may have executed the commands despite the error.
    #[must_use]
    pub fn may_have_taken_effect(&self) -> bool {
        matches!(self, Self::NoAnswer { .. } | Self::Malformed { .. })
    }
}

/// Whether an error message contains a Redis reply that rejects the credentials.
#[must_use]
pub fn is_about_credentials(error: &str) -> bool {
    ["NOAUTH", "WRONGPASS", "invalid password"]
        .iter()
        .any(|word| error.contains(word))
}

/// An error reply from a server: an uppercase error code and a message.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ErrorReply {
    /// The error code, such as `CLUSTERDOWN` or `ERR`.
    pub code: String,
    /// The message after the code.
    pub text: String,
}

impl fmt::Display for ErrorReply {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.code, self.text)
    }
}

/// The credentials for `AUTH`.
#[derive(Clone, Debug)]
pub struct Credentials {
    /// The ACL user, since version 6. `None` means the user `default`.
    pub user: Option<String>,
    /// The current password.
    pub password: SecretString,
    /// The password before a rotation. It is tried on servers that do not accept the current one
    /// yet.
    pub previous: Option<SecretString>,
}

/// The settings for connecting to servers.
#[derive(Clone, Debug, Default)]
pub struct Client {
    /// The timeouts for connecting and for each response.
    pub timeouts: Timeouts,
    /// The credentials, or `None` to connect without authentication.
    pub credentials: Option<Credentials>,
    /// The TLS settings, or `None` for plaintext.
    pub encryption: Option<TlsClientConfig>,
    /// The maximum number of bytes to read from one connection, or `None` for no limit. Without a
    /// limit, an untrusted server could exhaust this process's memory.
    pub most_bytes: Option<u64>,
    /// The database to select. Clusters support databases other than 0 only since Valkey 9.0.
    pub database: u16,
}

impl Client {
    /// Connects to the server at `address` (`host:port`).
    ///
    /// # Errors
    /// When the connection fails or times out, or the server rejects the credentials.
    pub async fn connect(&self, address: &str) -> Result<Connection, CallError> {
        let late = |_: Elapsed| io::Error::from(io::ErrorKind::TimedOut);
        let end = Instant::now() + self.timeouts.connect;
        let stream = timeout_at(end, TcpStream::connect(address)).await;
        let stream = stream.map_err(late).flatten();
        let stream = stream.and_then(|stream| stream.set_nodelay(true).map(|()| stream));
        let stream = stream.context(UnreachableSnafu { address })?;
        let begun = match &self.encryption {
            Some(encryption) => {
                let stream = timeout_at(end, encryption.over(stream)).await;
                let stream = stream.map_err(late).flatten();
                let stream = stream.context(UntrustedSnafu { address })?;
                timeout_at(end, self.handshake(address, stream)).await
            }
            None => timeout_at(end, self.handshake(address, stream)).await,
        };
        let late = |elapsed| RedisError::from(late(elapsed));
        begun.map_err(late).context(NoAnswerSnafu { address })?
    }

    /// Connects to the server at a Unix socket, which has no TLS.
    ///
    /// # Errors
    /// As for [`Self::connect`].
    pub async fn connect_socket(&self, address: &str) -> Result<Connection, CallError> {
        let stream = UnixStream::connect(address).await;
        let stream = stream.context(UnreachableSnafu { address })?;
        self.handshake(address, stream).await
    }

    /// Authenticates and selects the database on a connected stream.
    async fn handshake<S>(&self, address: &str, stream: S) -> Result<Connection, CallError>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let nobody = RedisConnectionInfo::default().set_skip_set_lib_name();
        let configuration =
            AsyncConnectionConfig::new().set_response_timeout(Some(self.timeouts.answer));
        let (reader, writer) = tokio::io::split(stream);
        let reader = reader.take(self.most_bytes.unwrap_or(u64::MAX));
        let stream = tokio::io::join(reader, writer);
        let begun = MultiplexedConnection::new_with_config(&nobody, stream, configuration);
        let (multiplexed, driver) = begun.await.context(NoAnswerSnafu { address })?;
        let mut connection = Connection {
            address: address.to_owned(),
            multiplexed,
            driver: tokio::spawn(driver),
        };
        if let Some(credentials) = &self.credentials {
            connection.authenticate(credentials).await?;
        }
        if self.database > 0 {
            let database = self.database.to_string();
            match connection.ask(&["SELECT", &database]).await {
                // Ignore an unknown `SELECT` command, because a Sentinel has no databases.
                Err(CallError::Refused { refusal, .. }) if refusal.text.contains(UNKNOWN) => {}
                answer => drop(answer?),
            }
        }
        Ok(connection)
    }
}

/// An open connection to one server, created by [`Client::connect`]. Dropping it disconnects.
#[derive(Debug)]
pub struct Connection {
    address: String,
    multiplexed: MultiplexedConnection,
    driver: JoinHandle<()>,
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.driver.abort();
    }
}

/// The response to one command: a value or an error reply.
pub type Answer = Result<Value, ErrorReply>;

impl Connection {
    /// The server's address.
    #[must_use]
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Authenticates with the current password, then with the previous one. Also succeeds on a
    /// server that requires no password, and on one before version 6, which has no users.
    async fn authenticate(&mut self, credentials: &Credentials) -> Result<(), CallError> {
        let user = credentials.user.as_deref();
        let Some(refusal) = self.send_auth(user, &credentials.password).await? else {
            return Ok(());
        };
        if let Some(previous) = &credentials.previous
            && self.send_auth(user, previous).await?.is_none()
        {
            return Ok(());
        }
        let address = &self.address;
        NotLetInSnafu { address, refusal }.fail()
    }

    /// Sends `AUTH`, and returns the error reply if the server rejects the password.
    async fn send_auth(
        &mut self,
        user: Option<&str>,
        password: &SecretString,
    ) -> Result<Option<ErrorReply>, CallError> {
        let mut users = vec![user, None];
        users.dedup();
        for user in users {
            let mut commands = Pipeline::new();
            commands.cmd("AUTH").arg(user).arg(password.expose_secret());
            let answer = self.send(&commands).await?.pop();
            match answer.and_then(Result::err) {
                Some(refusal) if refusal.text.contains(NO_USERS) && user.is_some() => {}
                Some(refusal) if !NO_PASSWORD.iter().any(|text| refusal.text.contains(text)) => {
                    return Ok(Some(refusal));
                }
                _ => return Ok(None),
            }
        }
        Ok(None)
    }

    /// Sends a pipeline and returns the response to each command. A pipeline that is sent while
    /// others are in flight runs after them.
    ///
    /// # Errors
    /// When not all responses arrive before the timeout.
    pub async fn send(&self, commands: &Pipeline) -> Result<Vec<Answer>, CallError> {
        let number = commands.len();
        if number == 0 {
            return Ok(Vec::new());
        }
        let mut multiplexed = self.multiplexed.clone();
        let sent = multiplexed.send_packed_commands(commands, 0, number);
        let address = &self.address;
        let values = sent.await.context(NoAnswerSnafu { address })?;
        Ok(values.into_iter().map(answer).collect())
    }

    /// Builds the error for a response of an unexpected form.
    #[must_use]
    pub fn malformed(&self, expected: &'static str) -> CallError {
        CallError::Malformed {
            address: self.address.clone(),
            expected,
            found: "an unexpected response".to_owned(),
        }
    }

    /// Like [`Self::send`], but treats an error reply to any command as a failure.
    ///
    /// # Errors
    /// When not all responses arrive before the timeout, or the server rejects a command.
    pub(crate) async fn send_all(&self, commands: &Pipeline) -> Result<Vec<Value>, CallError> {
        let answers = self.send(commands).await?.into_iter();
        answers
            .map(|answer| answer.map_err(|refusal| self.refused(refusal)))
            .collect()
    }

    /// Wraps an error reply with the server's address.
    #[must_use]
    pub fn refused(&self, refusal: ErrorReply) -> CallError {
        CallError::Refused {
            address: self.address.clone(),
            refusal,
        }
    }

    /// Sends one command and returns its response.
    ///
    /// # Errors
    /// When the response does not arrive before the timeout, or the server rejects the command.
    pub async fn ask(&mut self, words: &[&str]) -> Result<Value, CallError> {
        let mut commands = Pipeline::new();
        add(&mut commands, words);
        let answer = self.send_all(&commands).await?.pop();
        answer.context(MalformedSnafu {
            address: &self.address,
            expected: "a response to each command",
            found: "nothing",
        })
    }

    /// Sends one command and returns its response as text.
    ///
    /// # Errors
    /// As for [`Self::ask`], and when the response is not text.
    pub async fn text(&mut self, words: &[&str]) -> Result<String, CallError> {
        let value = self.ask(words).await?;
        let (address, found) = (&self.address, format!("{value:?}"));
        let text = match value {
            Value::BulkString(bytes) => String::from_utf8(bytes).ok(),
            Value::SimpleString(text) => Some(text),
            Value::Okay => Some("OK".to_owned()),
            _ => None,
        };
        text.context(MalformedSnafu {
            address,
            expected: "text",
            found,
        })
    }
}

/// Appends a command, given as its name and arguments, to a pipeline.
pub fn add(commands: &mut Pipeline, words: &[&str]) {
    let mut rest = words.iter();
    if let Some(name) = rest.next() {
        let command = commands.cmd(name);
        rest.for_each(|word| {
            command.arg(word);
        });
    }
}

fn answer(value: Value) -> Answer {
    match value {
        Value::ServerError(error) => Err(ErrorReply {
            code: error.code().to_owned(),
            text: error.details().unwrap_or_default().to_owned(),
        }),
        value => Ok(value),
    }
}
