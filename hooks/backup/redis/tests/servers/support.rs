//! Real servers on loopback, and a store in a temporary directory.

use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use std::time::Duration;

use midships_backup::Result;
use midships_backup::codec::{DecryptionKeys, Encoding};
use midships_backup::draft::BackupDestination;
use midships_backup::source::RestoreSource;
use midships_backup::store::Store;
use midships_backup_redis::connection::Connection;
use midships_backup_redis::restore::{OverwritePolicy, Restore, RestoreCounts, RestoreOptions};
use midships_backup_redis::{ServerEndpoints, backup};
use midships_client_redis::{Client, InfoFields};
use midships_engine::task::{TaskHandle, TaskOptions};
use tempfile::TempDir;

pub(crate) fn program() -> String {
    std::env::var("MIDSHIPS_REDIS_SERVER").unwrap_or_else(|_| "redis-server".to_owned())
}

/// The major version. Redis 5.0 lacks the write pause, and functions came with 7.0.
pub(crate) fn major() -> u32 {
    major_of(&program())
}

fn major_of(program: &str) -> u32 {
    let output = Command::new(program)
        .arg("--version")
        .output()
        .unwrap()
        .stdout;
    String::from_utf8(output)
        .unwrap()
        .split(['=', '.'])
        .nth(1)
        .unwrap()
        .parse()
        .unwrap()
}

static LOG: std::sync::Mutex<Vec<String>> = std::sync::Mutex::new(Vec::new());

/// Whether the task of any test has logged this text.
pub(crate) fn was_logged(text: &str) -> bool {
    LOG.lock().unwrap().iter().any(|line| line.contains(text))
}

pub(crate) fn in_task<T: Send + Sync>(work: impl Fn(&TaskHandle) -> T + Sync) -> T {
    let result = OnceLock::new();
    let _ = TaskOptions {
        name: "test",
        yields: false,
        log: |line| {
            println!("{line}");
            LOG.lock().unwrap().push(line.to_owned());
        },
    }
    .run_detached(&|control| {
        result.get_or_init(|| work(control));
        Ok(String::new())
    });
    result.into_inner().unwrap()
}

pub(crate) fn until(mut holds: impl FnMut() -> bool) {
    let failures = (0..3_000)
        .take_while(|_| !holds())
        .inspect(|_| std::thread::sleep(Duration::from_millis(20)));
    assert!(failures.count() < 3_000, "timed out");
}

pub(crate) struct Server {
    process: Child,
    pub port: u16,
    pub directory: TempDir,
}

impl Server {
    pub(crate) fn start(settings: &str) -> Self {
        Self::load(settings, None).unwrap()
    }

    /// `None` if the server refuses the file.
    pub(crate) fn load(settings: &str, file: Option<&Path>) -> Option<Self> {
        Self::of(&program(), settings, file)
    }

    pub(crate) fn of(program: &str, settings: &str, file: Option<&Path>) -> Option<Self> {
        let directory = tempfile::tempdir().unwrap();
        if let Some(file) = file {
            std::fs::copy(file, directory.path().join("dump.rdb")).unwrap();
        }
        // The cluster bus needs the port 10,000 higher.
        let bind = |port: u16| {
            Some(
                TcpListener::bind(("127.0.0.1", port))
                    .ok()?
                    .local_addr()
                    .ok()?
                    .port(),
            )
        };
        let port = (0..1_000).find_map(|_| bind(bind(0)? - 10_000)).unwrap();
        let is_sentinel = settings.starts_with("sentinel");
        let debug = if major_of(program) >= 7 {
            "enable-debug-command yes"
        } else {
            ""
        };
        let text = format!("bind 127.0.0.1\nport {port}\nsave \"\"\n{debug}\n{settings}\n");
        std::fs::write(directory.path().join("conf"), text).unwrap();
        let mut command = Command::new(program);
        command
            .arg("conf")
            .args(is_sentinel.then_some("--sentinel"))
            .current_dir(&directory);
        let mut server = Self {
            process: command
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn()
                .unwrap(),
            port,
            directory,
        };
        until(|| {
            server.process.try_wait().unwrap().is_some()
                || server
                    .connect()
                    .and_then(|mut it| it.call(&["PING"]))
                    .is_ok()
        });
        server
            .process
            .try_wait()
            .unwrap()
            .is_none()
            .then_some(server)
    }

    /// Kills the server, and starts it from its files.
    pub(crate) fn crash(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
        let mut command = Command::new(program());
        self.process = command
            .arg("conf")
            .current_dir(&self.directory)
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        until(|| self.connect().and_then(|mut it| it.call(&["PING"])).is_ok());
    }

    pub(crate) fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    pub(crate) fn connect(&self) -> Result<Connection> {
        Connection::open(&Client::default(), &self.address())
    }

    /// Runs one command per line, and returns the last reply or error.
    pub(crate) fn run(&self, commands: &str) -> String {
        let (mut connection, mut last) = (self.connect().unwrap(), String::new());
        for line in commands.lines() {
            let reply = connection
                .try_call(&line.split(' ').collect::<Vec<_>>())
                .unwrap();
            last = reply.map_or_else(
                |error| error,
                |items| String::from_utf8_lossy(&items.join(&b' ')).into_owned(),
            );
        }
        last
    }

    pub(crate) fn lua(&self, script: &str) {
        self.connect()
            .unwrap()
            .call(&["EVAL", script, "0"])
            .unwrap();
    }

    /// A field of `INFO`.
    pub(crate) fn number(&self, field: &str) -> u64 {
        InfoFields::of(&self.run("INFO")).value(field).unwrap()
    }

    /// The server's own digest of all keys, and its function libraries.
    pub(crate) fn state(&self) -> (String, Vec<String>) {
        let digest = self.run("DEBUG DIGEST");
        assert_eq!(digest.len(), 40, "{digest}");
        let mut functions: Vec<_> = self
            .run("FUNCTION LIST WITHCODE")
            .split(' ')
            .map(str::to_owned)
            .collect();
        functions.sort();
        (digest, functions)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

pub(crate) fn cluster(shards: usize) -> Vec<Server> {
    let nodes: Vec<_> = (0..shards)
        .map(|_| Server::start("cluster-enabled yes"))
        .collect();
    for (index, node) in nodes.iter().enumerate() {
        let slots: Vec<_> = (index * 16_384 / shards..(index + 1) * 16_384 / shards)
            .map(|slot| slot.to_string())
            .collect();
        node.run(&format!(
            "CLUSTER ADDSLOTS {}\nCLUSTER MEET 127.0.0.1 {}",
            slots.join(" "),
            nodes[0].port
        ));
    }
    until(|| {
        nodes
            .iter()
            .all(|node| node.run("CLUSTER INFO").contains("state:ok"))
    });
    nodes
}

pub(crate) fn servers(list: &[&Server]) -> ServerEndpoints {
    ServerEndpoints {
        client: Client::default(),
        addresses: list.iter().map(|it| it.address()).collect(),
        patience: Duration::ZERO,
    }
}

/// Stores the backup in the first server's directory.
pub(crate) fn back_up(list: &[&Server], pause: Duration) -> Result<RestoreSource> {
    let store = Store::directory(list[0].directory.path())?.child("backups");
    let to = BackupDestination {
        store,
        encoding: Encoding::default(),
        installation: String::new(),
        trigger: "manual",
    };
    let manifest = in_task(|control| backup::create(control, &servers(list), &to, pause))?;
    RestoreSource::backup(&to.store, &manifest.id, DecryptionKeys::default())
}

pub(crate) fn plain(path: &Path) -> RestoreSource {
    let name = path.file_name().unwrap().to_string_lossy().into_owned();
    RestoreSource::files(
        &Store::directory(path.parent().unwrap()).unwrap(),
        &[name],
        DecryptionKeys::default(),
    )
    .unwrap()
}

pub(crate) fn restore(
    source: &RestoreSource,
    target: &Server,
    overwrite: OverwritePolicy,
) -> Result<RestoreCounts> {
    restore_with(source, target, overwrite, |_| ())
}

pub(crate) fn restore_with<'a>(
    source: &RestoreSource,
    target: &Server,
    overwrite: OverwritePolicy,
    choose: impl Fn(&mut RestoreOptions<'a>) + Sync,
) -> Result<RestoreCounts> {
    in_task(|control| {
        let mut options = RestoreOptions::default();
        choose(&mut options);
        Restore {
            control,
            servers: &servers(&[target]),
            source,
            overwrite,
            save: &|_| Ok(()),
        }
        .run_with(None, options)
        .map(|report| report.restored)
    })
}
