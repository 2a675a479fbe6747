//! The server that a drill or a replay starts for itself.

use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Shutdown, TcpListener};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_client_redis::{Client, Credentials};
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use crate::connection::{Connection, random_word};
use crate::threads::{self, locked};
use crate::{ServerEndpoints, sandbox};

const START_TIMEOUT: Duration = Duration::from_mins(1);
const MAX_LINE: u64 = 1 << 10;
const KEPT_WARNINGS: usize = 2;
const OBJECT: &str = "replay or drill";
const CHECK_PROGRAM: &str = "check that the server program is installed, or pass --server-program";
const SAME_SERVER: &str = "use a target or a --server-program with the recorded product and modules, in the same or a newer version";

/// Where a temporary server runs.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ServerLaunchMethod<'a> {
    /// The server runs as a child of this process, from the binary at this path.
    Program(&'a Path),
    /// The server runs in the sandbox that [`sandbox::serve`] provides on this Unix socket.
    Sandbox(&'a Path),
}

impl ServerLaunchMethod<'_> {
    fn connect(self, control: &TaskHandle) -> Result<UnixStream> {
        match self {
            Self::Program(program) => {
                let (near, far) = UnixStream::pair()
                    .map_err(|error| Problem::new(program.display(), error, "retry"))?;
                let program = program.to_owned();
                thread::spawn(move || sandbox::serve_client(&far, &program));
                Ok(near)
            }
            Self::Sandbox(socket) => {
                let mut connected = Err(io::ErrorKind::TimedOut.into());
                threads::poll(control, Instant::now() + START_TIMEOUT, &mut || {
                    connected = UnixStream::connect(socket);
                    Ok(connected.is_ok())
                })?;
                connected.map_err(|error| {
                    Problem::new(
                        socket.display(),
                        error,
                        "read the log of the Job's container `server`, then retry",
                    )
                })
            }
        }
    }
}

/// The server's state and last warnings, as parsed from its log.
#[derive(Default)]
struct ServerLog {
    process: Option<u32>,
    end: Option<String>,
    warnings: VecDeque<String>,
}

impl ServerLog {
    fn follow(shared: &Mutex<Self>, stream: UnixStream) {
        let (mut stream, mut line) = (BufReader::new(stream), Vec::new());
        while let Ok(1..) = (&mut stream).take(MAX_LINE).read_until(b'\n', &mut line) {
            locked(shared).add(String::from_utf8_lossy(&line).trim_end());
            line.clear();
        }
        // If the log ends without an exit status, assume that the server was killed with its
        // container. With cgroup v2, running out of memory kills the whole container.
        locked(shared)
            .end
            .get_or_insert_with(|| "stopped with its container (SIGKILL)".to_owned());
    }

    fn add(&mut self, line: &str) {
        if let Some(process) = line.strip_prefix(sandbox::STARTED) {
            self.process = process.parse().ok();
        } else if let Some(end) = line.strip_prefix(sandbox::ENDED) {
            self.end = Some(end.to_owned());
        } else if let Some((_, warning)) = line.split_once(" # ")
            // Omit some log lines. `WARNING` lines only concern kernel settings. `CRITICAL` and
            // backlog lines, and any quoted text, could reveal user data.
            && !["WARNING", "== CRITICAL", "Latest backlog"].iter().any(|it| warning.starts_with(it))
        {
            self.warnings
                .push_back(warning.split('"').next().unwrap_or_default().to_owned());
            if self.warnings.len() > KEPT_WARNINGS {
                self.warnings.pop_front();
            }
        }
    }

    fn problem(&self, what: &str) -> Problem {
        let what = format!(
            "the temporary server {}",
            self.end.as_deref().unwrap_or(what)
        );
        if what.contains("SIGKILL") {
            return Problem::new(
                OBJECT,
                format!("{what}, probably because it ran out of memory (OOMKilled)"),
                "raise server.resources.limits.memory until it holds a whole shard of the source, then retry",
            );
        }
        let parts = [&what].into_iter().chain(&self.warnings);
        let why = parts.map(String::as_str).collect::<Vec<_>>().join(": ");
        Problem::new(
            OBJECT,
            why,
            if self.process.is_some() {
                SAME_SERVER
            } else {
                CHECK_PROGRAM
            },
        )
    }
}

/// A server on loopback with a random password, which is killed on drop.
pub(crate) struct TemporaryServer {
    host: UnixStream,
    log: Arc<Mutex<ServerLog>>,
    reader: Option<JoinHandle<()>>,
    pub servers: ServerEndpoints,
}

impl TemporaryServer {
    /// Starts a server, and waits until it responds.
    pub(crate) fn start(
        control: &TaskHandle,
        host: ServerLaunchMethod,
        settings: &[String],
    ) -> Result<Self> {
        let attempt = || Self::try_start(control, host, settings);
        // Retry if the port is in use. Any connection on this machine can take the chosen free port
        // before the server binds it.
        (0..3).fold(attempt(), |started, _| match started {
            Err(problem) if problem.why.contains("already in use") => attempt(),
            started => started,
        })
    }

    fn try_start(
        control: &TaskHandle,
        host: ServerLaunchMethod,
        settings: &[String],
    ) -> Result<Self> {
        let server = Self::spawn(host.connect(control)?, settings)
            .map_err(|error| Problem::new(OBJECT, error, "retry"))?;
        let is_ready = threads::poll(control, Instant::now() + START_TIMEOUT, &mut || {
            server.require_running()?;
            let ServerEndpoints {
                client, addresses, ..
            } = &server.servers;
            let info = Connection::open(client, &addresses[0]).and_then(|mut it| it.info());
            // Compare process IDs, because the server that responds may be another process that has
            // taken the port.
            let process = info.ok().and_then(|info| info.value("process_id"));
            Ok(process.is_some() && process == locked(&server.log).process)
        })?;
        if is_ready {
            Ok(server)
        } else {
            Err(locked(&server.log).problem("did not start"))
        }
    }

    pub(crate) fn require_running(&self) -> Result<()> {
        let log = locked(&self.log);
        log.end.as_ref().map_or(Ok(()), |end| Err(log.problem(end)))
    }

    /// Explains a lost connection to this server, by its exit status or its last warnings.
    pub(crate) fn explain(&self, control: &TaskHandle, problem: &Problem) -> Problem {
        let mut has_ended = || Ok(self.require_running().is_err());
        match threads::poll(
            control,
            Instant::now() + Duration::from_secs(1),
            &mut has_ended,
        ) {
            Ok(_) => locked(&self.log).problem(&format!("stopped with an error ({})", problem.why)),
            Err(cancelled) => cancelled,
        }
    }

    fn spawn(mut host: UnixStream, settings: &[String]) -> io::Result<Self> {
        let address = TcpListener::bind("127.0.0.1:0")?.local_addr()?;
        let (password, file) = (random_word()?, random_word()?);
        let lines = [
            settings.join("\n"),
            format!("bind 127.0.0.1\nport {}", address.port()),
            format!("requirepass {password}"),
            format!("save \"\"\ndbfilename {file}.rdb\nloglevel warning\n\0"),
        ];
        host.write_all(lines.join("\n").as_bytes())?;
        let (log, stream) = (Arc::<Mutex<ServerLog>>::default(), host.try_clone()?);
        let shared = log.clone();
        let credentials = Some(Credentials {
            user: None,
            password: password.into(),
            previous: None,
        });
        Ok(Self {
            host,
            log,
            reader: Some(thread::spawn(move || ServerLog::follow(&shared, stream))),
            servers: ServerEndpoints {
                client: Client {
                    credentials,
                    ..Client::default()
                },
                addresses: vec![address.to_string()],
                patience: Duration::ZERO,
            },
        })
    }
}

impl Drop for TemporaryServer {
    /// Waits until the server's memory is free for the next one.
    fn drop(&mut self) {
        let _ = self.host.shutdown(Shutdown::Write);
        let _ = self.reader.take().map(JoinHandle::join);
    }
}
