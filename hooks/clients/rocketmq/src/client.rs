//! Sends requests over TCP, optionally with TLS. Calls have a deadline and are never retried. By
//! default each call opens its own connection.

use std::collections::BTreeMap;
use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicI32, Ordering};
use std::sync::{Mutex, PoisonError};
use std::task::{Context, Waker};
use std::time::Duration;

use crate::credentials;
use rustls::pki_types::CertificateDer;
use snafu::{ResultExt, Snafu, ensure};
use std::collections::BTreeSet;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout_at};

use crate::answer::{self, Answer, DecodeError};
use crate::credentials::Credentials;
use crate::frame::{Frame, FrameError, LARGEST_FRAME};
use crate::message_requests::{MessageReply, MessageRequest};
use crate::request::{self, Request};
use crate::tls::{Connection, TlsSettings, presents_any};
use crate::version::ProductVersion;

/// The timeouts of a call.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Timeouts {
    /// The limit for DNS resolution and connecting together.
    pub connect: Duration,
    /// The limit for the whole call, including connecting.
    pub call: Duration,
}

impl Default for Timeouts {
    /// 2 seconds to connect, 4 seconds in total.
    fn default() -> Self {
        Self {
            connect: Duration::from_secs(2),
            call: Duration::from_secs(4),
        }
    }
}

/// Why a call to a server failed.
#[derive(Debug, Snafu)]
pub enum CallError {
    /// The address has no port or no host.
    #[snafu(display(
        "invalid address `{address}`; expected `host:port` with a port from 1 to 65535"
    ))]
    BadAddress {
        /// The invalid address.
        address: String,
    },
    /// The connection failed, so nothing was sent.
    #[snafu(display("{address} cannot be reached ({request}): {source}"))]
    Unreachable {
        /// The server's address.
        address: String,
        /// A description of the request.
        request: String,
        /// The cause: connection refused, unknown host, or timeout.
        source: io::Error,
    },
    /// TLS is required, but the server does not use TLS or its certificate is not trusted. No
    /// request was sent.
    #[snafu(display("TLS handshake with {address} failed ({request}): {source}"))]
    Untrusted {
        /// The server's address.
        address: String,
        /// A description of the request.
        request: String,
        /// The handshake error.
        source: io::Error,
    },
    /// The request may have been sent, but no response arrived.
    #[snafu(display("{address} did not respond ({request}): {source}"))]
    NoAnswer {
        /// The server's address.
        address: String,
        /// A description of the request.
        request: String,
        /// The cause: connection closed, connection reset, or timeout.
        source: io::Error,
    },
    /// The server rejected the request.
    #[snafu(display("{address} ({request}): {source}"))]
    Declined {
        /// The server's address.
        address: String,
        /// A description of the request.
        request: String,
        /// The server's version.
        version: ProductVersion,
        /// The response code.
        code: i32,
        /// The server's error message.
        remark: String,
        /// The same rejection as a decoding error, which formats the message.
        source: DecodeError,
    },
    /// The server is shutting down and did not process the request, so a retry is safe.
    #[snafu(display("{address} ({request}): {source}"))]
    Retryable {
        /// The server's address.
        address: String,
        /// A description of the request.
        request: String,
        /// The server's `GOING_AWAY` response.
        source: DecodeError,
    },
    /// The response is not valid for this request.
    #[snafu(display("{address} sent an invalid response ({request}): {source}"))]
    Malformed {
        /// The server's address.
        address: String,
        /// A description of the request.
        request: String,
        /// The error in the frame or in its content.
        source: MalformedAnswer,
    },
    /// The request is too large to be sent.
    #[snafu(display("the request to {address} cannot be sent ({request}): {source}"))]
    Unsendable {
        /// The server's address.
        address: String,
        /// A description of the request.
        request: String,
        /// The encoding error.
        source: FrameError,
    },
}

/// Why a response is invalid.
#[derive(Debug, Clone, Eq, PartialEq, Snafu)]
pub enum MalformedAnswer {
    /// The bytes are not a valid frame.
    #[snafu(transparent)]
    Frame {
        /// The error from parsing the frame.
        source: FrameError,
    },
    /// The frame's content does not match the request.
    #[snafu(transparent)]
    Content {
        /// The error from decoding the content.
        source: DecodeError,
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

    /// Whether a change may have been applied despite the error. If so, the caller must query the
    /// server to find out.
    #[must_use]
    pub fn may_have_taken_effect(&self) -> bool {
        match self {
            Self::NoAnswer { .. } | Self::Malformed { .. } => true,
            Self::Declined { code, .. } => *code == answer::ERROR,
            Self::BadAddress { .. }
            | Self::Unreachable { .. }
            | Self::Untrusted { .. }
            | Self::Retryable { .. }
            | Self::Unsendable { .. } => false,
        }
    }
}

/// Idle connections, by server address.
type IdleConnections = BTreeMap<String, Vec<Box<dyn Connection>>>;

/// An admin client for any number of name servers, brokers and controllers.
#[derive(Debug)]
pub struct Client {
    timeouts: Timeouts,
    opaque: AtomicI32,
    /// The credentials that sign requests to brokers, or `None` if ACL is disabled.
    credentials: Option<Credentials>,
    /// The credentials for the brokers that reject `credentials`, and the addresses of those that have.
    alternative: Option<(Credentials, Mutex<BTreeSet<String>>)>,
    /// The TLS settings, or `None` for plaintext.
    encryption: Option<TlsSettings>,
    /// The pool of idle connections, or `None` if each call opens its own connection.
    waiting: Option<Mutex<IdleConnections>>,
}

impl Client {
    /// Creates a client without credentials or TLS, which opens a connection for each call.
    #[must_use]
    pub fn new(timeouts: Timeouts) -> Self {
        Self {
            timeouts,
            opaque: AtomicI32::new(1),
            credentials: None,
            alternative: None,
            encryption: None,
            waiting: None,
        }
    }

    /// Sets the credentials that sign each request to a broker. `None` disables signing.
    #[must_use]
    pub fn signing_with(self, credentials: Option<Credentials>) -> Self {
        Self {
            credentials,
            ..self
        }
    }

    /// Sets the TLS settings. `None` selects plaintext.
    #[must_use]
    pub fn encrypting_with(self, encryption: Option<TlsSettings>) -> Self {
        Self { encryption, ..self }
    }

    /// Creates a client that pools its connections, for bursts of calls to a few servers.
    ///
    /// The pool holds as many connections to a server as there were concurrent calls to it. Servers
    /// close a connection after two idle minutes, and a call that is sent at that moment gets no
    /// response.
    #[must_use]
    pub fn reusing_connections(timeouts: Timeouts) -> Self {
        Self {
            waiting: Some(Mutex::default()),
            ..Self::new(timeouts)
        }
    }

    /// Sets the credentials of a second administrator, for work that spans two clusters.
    #[must_use]
    pub fn or_signing_with(self, alternative: Option<Credentials>) -> Self {
        Self {
            alternative: alternative.map(|credentials| (credentials, Mutex::default())),
            ..self
        }
    }

    /// Takes an idle connection that the server has not closed from the pool.
    fn take_idle(&self, address: &str) -> Option<Box<dyn Connection>> {
        let mut waiting = self
            .waiting
            .as_ref()?
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let streams = waiting.get_mut(address)?;
        while let Some(mut stream) = streams.pop() {
            // No response is pending, so anything readable is either EOF or a request from the
            // server that needs no response. Discard the connection in both cases.
            let mut read = [0];
            let mut context = Context::from_waker(Waker::noop());
            let looked =
                Pin::new(&mut stream).poll_read(&mut context, &mut ReadBuf::new(&mut read));
            if looked.is_pending() {
                return Some(stream);
            }
        }
        None
    }

    /// Returns a connection to the pool, if there is one.
    fn return_to_pool(&self, address: &str, stream: Box<dyn Connection>) {
        if let Some(waiting) = &self.waiting {
            let mut waiting = waiting.lock().unwrap_or_else(PoisonError::into_inner);
            waiting.entry(address.to_owned()).or_default().push(stream);
        }
    }

    /// Encodes a request, and signs it if it goes to a broker and the client has credentials.
    fn request_frame(&self, request: &Request) -> Frame {
        let opaque = self.opaque.fetch_add(1, Ordering::Relaxed);
        let mut frame = request::encode(request, opaque);
        // Sign only for brokers. No other server checks signatures, and any recipient could replay
        // one.
        if let Some(credentials) = &self.credentials
            && request.is_for_brokers()
        {
            credentials.sign(&mut frame);
        }
        frame
    }

    /// Sends a request once and returns the raw response frame, whatever its response code.
    ///
    /// # Errors
    /// When no response arrives, or it is not a valid frame.
    pub async fn ask(&self, address: &str, request: &Request) -> Result<Vec<u8>, CallError> {
        let asked = self.request_frame(request);
        self.exchange_frame(address, &asked, &request.to_string())
            .await
    }

    pub(crate) async fn call_once(
        &self,
        address: &str,
        request: &Request,
    ) -> Result<Answer, CallError> {
        let words = request.to_string();
        let asked = self.request_frame(request);
        let frame = self.exchange(address, &asked, &words).await?;
        answer::decode(request, &frame).map_err(|source| undecodable(address, words, source))
    }

    /// Like [`Self::call`], but sends a [`MessageRequest`] to a broker.
    ///
    /// # Errors
    /// As [`Self::call`].
    pub async fn call_for_messages(
        &self,
        address: &str,
        request: &MessageRequest,
    ) -> Result<MessageReply, CallError> {
        let words = request.to_string();
        let mut asked = request.encode(self.opaque.fetch_add(1, Ordering::Relaxed));
        if let Some(credentials) = &self.credentials {
            credentials.sign(&mut asked);
        }
        let frame = self.exchange(address, &asked, &words).await?;
        let reply = request
            .decode(&frame)
            .map_err(|source| undecodable(address, words.clone(), source))?;
        reply
            .ok_or_else(|| {
                io::Error::new(io::ErrorKind::InvalidData, "the response cannot be read")
            })
            .context(NoAnswerSnafu {
                address,
                request: words,
            })
    }

    /// Sends a broker a request that has only a request code, and returns the unparsed response
    /// body. `words` describes the request in error messages.
    ///
    /// # Errors
    /// As [`Self::call`].
    pub async fn call_for_body(
        &self,
        address: &str,
        code: i32,
        words: &str,
    ) -> Result<Vec<u8>, CallError> {
        Ok(self.call_for_frame(address, code, &[], words).await?.body)
    }

    pub(crate) fn signed(&self, code: i32, fields: &[(&str, String)]) -> Frame {
        let mut asked = Frame::request(code, self.opaque.fetch_add(1, Ordering::Relaxed));
        asked.fields.extend(
            fields
                .iter()
                .map(|(name, value)| ((*name).to_owned(), value.clone())),
        );
        if let Some(credentials) = &self.credentials {
            credentials.sign(&mut asked);
        }
        asked
    }

    /// Sends a broker a request that has header fields but no body, and returns the response frame
    /// if it reports success.
    pub(crate) async fn call_for_frame(
        &self,
        address: &str,
        code: i32,
        fields: &[(&str, String)],
        words: &str,
    ) -> Result<Frame, CallError> {
        let asked = self.signed(code, fields);
        let frame = self.exchange(address, &asked, words).await?;
        if frame.code == 0 {
            return Ok(frame);
        }
        let declined = DecodeError::Declined {
            version: ProductVersion(frame.version),
            code: frame.code,
            remark: frame.remark.unwrap_or_default(),
        };
        Err(undecodable(address, words.to_owned(), declined))
    }

    /// Sends any frame and returns the response frame, whatever its response code. `words`
    /// describes the request in error messages.
    ///
    /// # Errors
    /// When no response arrives, or it is not a valid frame.
    pub async fn exchange(
        &self,
        address: &str,
        request: &Frame,
        words: &str,
    ) -> Result<Frame, CallError> {
        let received = self.exchange_frame(address, request, words).await?;
        Frame::from_bytes(&received)
            .map_err(MalformedAnswer::from)
            .context(MalformedSnafu {
                address,
                request: words,
            })
    }

    /// Sends a frame and returns the raw response frame. A broker executes nothing of a request that it rejects, so such a request
    /// is repeated with the alternative credentials.
    async fn exchange_frame(
        &self,
        address: &str,
        request: &Frame,
        words: &str,
    ) -> Result<Vec<u8>, CallError> {
        let Some((alternative, known)) = self
            .alternative
            .as_ref()
            .filter(|_| credentials::is_signed(request))
        else {
            return self.exchange_as_signed(address, request, words).await;
        };
        let known = || known.lock().unwrap_or_else(PoisonError::into_inner);
        if !known().contains(address) {
            let response = self.exchange_as_signed(address, request, words).await?;
            if !Frame::from_bytes(&response).is_ok_and(|frame| credentials::is_rejection(&frame)) {
                return Ok(response);
            }
            known().insert(address.to_owned());
        }
        let mut request = request.clone();
        alternative.sign(&mut request);
        let response = self.exchange_as_signed(address, &request, words).await?;
        if Frame::from_bytes(&response).is_ok_and(|frame| credentials::is_rejection(&frame)) {
            known().remove(address);
        }
        Ok(response)
    }

    async fn exchange_as_signed(
        &self,
        address: &str,
        request: &Frame,
        words: &str,
    ) -> Result<Vec<u8>, CallError> {
        let bytes = request.to_bytes().context(UnsendableSnafu {
            address,
            request: words,
        })?;
        self.exchange_bytes(address, &bytes, request.opaque, words)
            .await
    }

    /// Sends an encoded frame and returns the raw response frame that has the same `opaque`.
    ///
    /// # Errors
    /// When no response arrives, or it is not a valid frame.
    pub async fn exchange_bytes(
        &self,
        address: &str,
        bytes: &[u8],
        opaque: i32,
        words: &str,
    ) -> Result<Vec<u8>, CallError> {
        ensure!(is_address(address), BadAddressSnafu { address });
        let end = Instant::now() + self.timeouts.call;
        let mut stream = match self.take_idle(address) {
            Some(stream) => stream,
            None => self.connect(address, words, end).await?,
        };
        let exchange = async {
            stream.write_all(bytes).await?;
            stream.flush().await?;
            receive(&mut stream, opaque).await
        };
        let received = within(end, exchange)
            .await
            .context(NoAnswerSnafu {
                address,
                request: words,
            })?
            .map_err(MalformedAnswer::from)
            .context(MalformedSnafu {
                address,
                request: words,
            })?;
        self.return_to_pool(address, stream);
        Ok(received)
    }

    /// Connects with TLS if it is configured. Falls back to plaintext if TLS is optional and the
    /// handshake fails.
    async fn connect(
        &self,
        address: &str,
        words: &str,
        end: Instant,
    ) -> Result<Box<dyn Connection>, CallError> {
        let stream = self.connect_tcp(address, words, end).await?;
        let Some(encryption) = &self.encryption else {
            return Ok(Box::new(stream));
        };
        match within(end, encryption.over(stream)).await {
            Ok(stream) => Ok(Box::new(stream)),
            // Do not fall back to plaintext if TLS is required or the handshake timed out. A
            // timeout does not show that the server lacks TLS.
            Err(source) if encryption.is_required() || is_timeout(&source) => {
                Err(untrusted(address, words, source))
            }
            Err(_) => Ok(Box::new(self.connect_tcp(address, words, end).await?)),
        }
    }

    /// Opens a TCP connection, trying each resolved address in turn.
    async fn connect_tcp(
        &self,
        address: &str,
        words: &str,
        end: Instant,
    ) -> Result<TcpStream, CallError> {
        let connected = end.min(Instant::now() + self.timeouts.connect);
        within(connected, TcpStream::connect(address))
            .await
            .context(UnreachableSnafu {
                address,
                request: words,
            })
    }

    /// Returns the server's leaf certificate.
    ///
    /// # Errors
    /// When the server is unreachable, or presents no trusted certificate.
    pub async fn certificate(&self, address: &str) -> Result<CertificateDer<'static>, CallError> {
        const WORDS: &str = "get certificate";
        ensure!(is_address(address), BadAddressSnafu { address });
        let end = Instant::now() + self.timeouts.call;
        let stream = self.connect_tcp(address, WORDS, end).await?;
        let presented = async {
            let Some(encryption) = &self.encryption else {
                return Err(io::Error::other("no trusted CA is configured"));
            };
            let stream = encryption.over(stream).await?;
            let (_, session) = stream.get_ref();
            let own = session.peer_certificates().and_then(<[_]>::first);
            own.map(|own| own.clone().into_owned())
                .ok_or_else(|| io::Error::other("the server presented no certificate"))
        };
        let presented = within(end, presented).await;
        presented.map_err(|source| untrusted(address, WORDS, source))
    }

    /// Whether the server presents a certificate in a TLS handshake, trusted or not.
    ///
    /// # Errors
    /// When the server is unreachable or does not respond.
    pub async fn speaks_tls(&self, address: &str) -> Result<bool, CallError> {
        const WORDS: &str = "detect TLS";
        ensure!(is_address(address), BadAddressSnafu { address });
        let end = Instant::now() + self.timeouts.call;
        let stream = self.connect_tcp(address, WORDS, end).await?;
        let unreachable = UnreachableSnafu {
            address,
            request: WORDS,
        };
        within(end, presents_any(stream)).await.context(unreachable)
    }
}

/// Classifies a response that is not the expected one.
fn undecodable(address: &str, words: String, source: DecodeError) -> CallError {
    let (address, request) = (address.to_owned(), words);
    match &source {
        DecodeError::Declined {
            version,
            code,
            remark,
        } => {
            let (version, code, remark) = (*version, *code, remark.clone());
            CallError::Declined {
                address,
                request,
                version,
                code,
                remark,
                source,
            }
        }
        DecodeError::GoingAway { .. } => CallError::Retryable {
            address,
            request,
            source,
        },
        _ => {
            let source = MalformedAnswer::Content { source };
            CallError::Malformed {
                address,
                request,
                source,
            }
        }
    }
}

fn is_timeout(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::TimedOut
}

/// Classifies a failed handshake. A timeout counts as unreachable, because the server presented no
/// certificate to reject.
fn untrusted(address: &str, words: &str, source: io::Error) -> CallError {
    let (address, request) = (address.to_owned(), words.to_owned());
    if is_timeout(&source) {
        CallError::Unreachable {
            address,
            request,
            source,
        }
    } else {
        CallError::Untrusted {
            address,
            request,
            source,
        }
    }
}

/// Whether `text` is a single `host:port` address with a port from 1 to 65535.
#[must_use]
pub fn is_address(text: &str) -> bool {
    text.rsplit_once(':').is_some_and(|(host, port)| {
        // Reject lists of addresses.
        let one = !host.is_empty() && !host.contains([',', ';', ' ']);
        one && port.parse::<u16>().is_ok_and(|port| port > 0)
    })
}

/// Runs `operation` with the deadline `end`.
async fn within<T>(end: Instant, operation: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout_at(end, operation)
        .await
        .unwrap_or_else(|_| Err(io::Error::new(io::ErrorKind::TimedOut, "timed out")))
}

/// Reads frames until the response with this `opaque` arrives. Skips requests from the server and
/// responses to other requests.
async fn receive(
    stream: &mut (impl AsyncRead + Unpin + ?Sized),
    opaque: i32,
) -> io::Result<Result<Vec<u8>, FrameError>> {
    loop {
        let mut length = [0; 4];
        stream.read_exact(&mut length).await?;
        let claimed = i32::from_be_bytes(length);
        let Some(total) = usize::try_from(claimed)
            .ok()
            .filter(|total| *total <= LARGEST_FRAME)
        else {
            return Ok(Err(FrameError::Length {
                part: "the frame",
                claimed: i64::from(claimed),
                present: LARGEST_FRAME,
            }));
        };
        // Grow the buffer as data arrives, so that a false length cannot force a large allocation.
        let mut bytes = length.to_vec();
        let mut rest = (&mut *stream).take(total as u64);
        rest.read_to_end(&mut bytes).await?;
        if bytes.len() != 4 + total {
            return Err(io::Error::new(
                io::ErrorKind::UnexpectedEof,
                "the connection was closed during a response",
            ));
        }
        match Frame::from_bytes(&bytes) {
            Ok(frame) if frame.is_answer() && frame.opaque == opaque => return Ok(Ok(bytes)),
            Ok(_) => {}
            Err(error) => return Ok(Err(error)),
        }
    }
}
