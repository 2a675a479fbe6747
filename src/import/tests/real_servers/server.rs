//! A real server that listens only on a Unix socket in a temporary directory.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use midships_model::redis::version::Version;

fn program() -> String {
    std::env::var("MIDSHIPS_REDIS_SERVER").unwrap_or_else(|_| "redis-server".to_owned())
}

pub(crate) fn version() -> Version {
    let banner = Command::new(program())
        .arg("--version")
        .output()
        .unwrap()
        .stdout;
    let banner = String::from_utf8(banner).unwrap();
    // Valkey 7.2 calls itself "Server".
    let is_own = |version: &&Version| {
        let (major, minor) = version.number();
        version.is_valkey() != banner.starts_with("Redis")
            && banner.contains(&format!("v={major}.{minor}."))
    };
    *Version::SUPPORTED.iter().find(is_own).unwrap()
}

pub(crate) struct Server {
    process: Child,
    connection: Option<BufReader<UnixStream>>,
}

impl Server {
    /// Starts on the file `redis.conf` of a directory. Returns `None` if the server exits.
    pub(crate) fn start(directory: &Path) -> Option<Self> {
        let process = Command::new(program())
            .args(["redis.conf", "--port", "0", "--unixsocket", "socket"])
            .current_dir(directory)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let mut server = Self {
            process,
            connection: None,
        };
        let deadline = Instant::now() + Duration::from_secs(30);
        while server.process.try_wait().unwrap().is_none() {
            assert!(
                Instant::now() < deadline,
                "the server neither listens nor exits"
            );
            if let Ok(stream) = UnixStream::connect(directory.join("socket")) {
                stream
                    .set_read_timeout(Some(Duration::from_secs(30)))
                    .unwrap();
                server.connection = Some(BufReader::new(stream));
                // A server can still fail after it has begun to listen.
                return (!server.ask("PING").is_empty()).then_some(server);
            }
            std::thread::sleep(Duration::from_millis(5));
        }
        None
    }

    /// The first line of the reply, or nothing if the server has exited.
    pub(crate) fn ask(&mut self, command: &str) -> String {
        let stream = self.connection.as_mut().unwrap().get_mut();
        write!(stream, "{command}\r\n")
            .map(|()| self.line())
            .unwrap_or_default()
    }

    fn line(&mut self) -> String {
        let mut line = String::new();
        let read = self.connection.as_mut().unwrap().read_line(&mut line);
        read.map(|_| line.trim_end_matches(['\r', '\n']).to_owned())
            .unwrap_or_default()
    }

    /// The reply to `CONFIG GET *`.
    pub(crate) fn configuration(&mut self) -> BTreeMap<String, String> {
        let count: usize = self.ask("CONFIG GET *")[1..].parse().unwrap();
        let mut text = || {
            if self.line() == "$-1" {
                String::new()
            } else {
                self.line()
            }
        };
        (0..count / 2).map(|_| (text(), text())).collect()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}
