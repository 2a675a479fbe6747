//! Reads a commit log from a broker's HA port, without acknowledging any of it. The port has neither TLS nor authentication.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::time::{Duration, Instant};

use crate::commit_log::RecordSplitter;

const CONNECT: Duration = Duration::from_secs(2);
const POLL: Duration = Duration::from_millis(100);
/// How often to report an offset to the broker, which closes a connection that reports nothing for
/// 20 seconds.
const REPORT_INTERVAL: Duration = Duration::from_secs(2);
/// How long the broker may be silent before the connection counts as dead. A broker sends a
/// heartbeat every five seconds.
const SILENCE: Duration = Duration::from_secs(12);
/// The offset that this client reports to the broker instead of its real position. It is negative,
/// so it acknowledges no data, and is too far behind for the client to count as in sync.
const NOTHING: i64 = -(1 << 40);
/// The connection states of the HA protocol in controller mode.
const HANDSHAKE: u32 = 1;
const TRANSFER: u32 = 2;
/// The broker ID for the handshake. It cannot collide, because controllers assign IDs from 1
/// upwards.
const BROKER_ID: u64 = 1 << 40;

/// A connection that receives a commit log from one offset on.
#[derive(Debug)]
pub struct CommitLogFollower {
    stream: TcpStream,
    has_controllers: bool,
    buffer: Vec<u8>,
    header: Vec<u8>,
    /// The number of bytes that the last header announced and that have not arrived yet.
    left: u64,
    confirmed: u64,
    reported: Option<Instant>,
    heard: Instant,
}

fn number(bytes: &[u8]) -> u64 {
    bytes
        .iter()
        .fold(0, |sum, byte| sum << 8 | u64::from(*byte))
}

impl CommitLogFollower {
    /// Connects to a broker's HA port, and requests the commit log from the end of `log` onwards.
    /// The broker must have data after that offset.
    ///
    /// A master counts this first request as an acknowledgement, so never connect to a master that
    /// confirms messages to producers as soon as any follower has acknowledged them.
    ///
    /// # Errors
    /// When the broker cannot be reached.
    pub fn connect(
        address: &str,
        has_controllers: bool,
        log: &mut RecordSplitter,
    ) -> io::Result<Self> {
        let socket = address
            .to_socket_addrs()?
            .next()
            .ok_or(ErrorKind::NotFound)?;
        let mut stream = TcpStream::connect_timeout(&socket, CONNECT)?;
        stream.set_write_timeout(Some(CONNECT))?;
        if has_controllers {
            stream.set_read_timeout(Some(CONNECT))?;
            // The second flag registers this client as an asynchronous learner, which never joins
            // the in-sync set.
            stream.write_all(
                &[
                    &HANDSHAKE.to_be_bytes()[..],
                    &[0, 0, 0, 1],
                    &BROKER_ID.to_be_bytes(),
                ]
                .concat(),
            )?;
            let mut header = [0; 20];
            stream.read_exact(&mut header)?;
            io::copy(&mut (&stream).take(number(&header[4..8])), &mut io::sink())?;
        }
        stream.set_read_timeout(Some(POLL))?;
        // Offset 0 would request the newest file, so start at offset 1 and supply the first byte
        // here. It is the high byte of a record length, which is zero.
        if log.end() == 0 {
            log.push(&[0]);
        }
        let mut follower = Self {
            stream,
            has_controllers,
            buffer: vec![0; 256 << 10],
            header: Vec::new(),
            left: 0,
            confirmed: u64::MAX,
            reported: None,
            heard: Instant::now(),
        };
        follower.report(log.end().cast_signed())?;
        Ok(follower)
    }

    /// The commit log offset that every in-sync broker has reached. A broker without controllers
    /// reports no such limit.
    #[must_use]
    pub fn confirmed(&self) -> u64 {
        self.confirmed
    }

    fn report(&mut self, offset: i64) -> io::Result<()> {
        let report = [&TRANSFER.to_be_bytes()[..], &offset.to_be_bytes()].concat();
        self.stream
            .write_all(&report[if self.has_controllers { 0 } else { 4 }..])
    }

    /// Appends the data that arrives within 100 ms to `log`, and returns the number of bytes read.
    ///
    /// # Errors
    /// When the connection has ended, or the broker sends another part of the log.
    pub fn receive(&mut self, log: &mut RecordSplitter) -> io::Result<usize> {
        let count = match self.stream.read(&mut self.buffer) {
            Ok(0) => return Err(io::Error::other("the broker closed the connection")),
            Ok(count) => count,
            Err(error)
                if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted)
                    && self.heard.elapsed() < SILENCE =>
            {
                0
            }
            Err(error) => return Err(error),
        };
        // Send periodic offset reports only once data has arrived. The broker could mistake an
        // earlier report for the offset to start from.
        if self
            .reported
            .map_or(count > 0, |time| time.elapsed() > REPORT_INTERVAL)
        {
            self.reported = Some(Instant::now());
            self.report(NOTHING)?;
        }
        let (mut rest, header_size) = (
            &self.buffer[..count],
            if self.has_controllers { 36 } else { 12 },
        );
        while !rest.is_empty() {
            self.heard = Instant::now();
            let wanted = match self.left {
                0 => header_size - self.header.len(),
                left => left.try_into().unwrap_or(usize::MAX),
            };
            let piece;
            (piece, rest) = rest.split_at(wanted.min(rest.len()));
            if self.left > 0 {
                self.left -= piece.len() as u64;
                log.push(piece);
                continue;
            }
            self.header.extend_from_slice(piece);
            if self.header.len() == header_size {
                let (offset, size) = if self.has_controllers {
                    (8..16, 4..8)
                } else {
                    (0..8, 8..12)
                };
                self.left = number(&self.header[size]);
                if self.left > 0 && number(&self.header[offset]) != log.end() {
                    return Err(io::Error::other(
                        "the broker sent another part of its commit log",
                    ));
                }
                if self.has_controllers {
                    self.confirmed = number(&self.header[28..]);
                }
                self.header.clear();
            }
        }
        Ok(count)
    }
}
