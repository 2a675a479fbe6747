//! A pod's file system in a directory, and its container in a process group.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant, UNIX_EPOCH};

use midships_pod_decisions::redis::history::History;
use rustix::process::{
    Pid, Signal, WaitId, WaitIdOptions, kill_process, kill_process_group, waitid,
};

/// The settings of each `persistence.mode`.
pub(crate) const AOF: &str = "appendonly yes\nsave \"\"";
pub(crate) const BOTH: &str = "appendonly yes\nsave 3600 1";
pub(crate) const RDB: &str = "appendonly no\nsave 3600 1";
pub(crate) const NONE: &str = "appendonly no\nsave \"\"";

pub(crate) const DECLARED: &str = "config/server/redis.conf";
pub(crate) const RUNNING: &str = "run/redis/redis.conf";
pub(crate) const SOCKET: &str = "run/redis/redis.sock";
pub(crate) const PASSWORD: &str = "config/password/password";
pub(crate) const PREVIOUS: &str = "config/password/previous-password";
pub(crate) const UNREADY: &str = "run/redis/unready";
pub(crate) const FACTS: &str = "run/redis/facts";
const TERMINATION: &str = "dev/termination-log";

/// Every password contains this, and every pod checks at its end that its log does not.
const SECRET: &str = "hunter2";
const PATIENCE: Duration = Duration::from_mins(3);

/// A port that no other test gets. It is below those that the kernel gives to outgoing connections.
pub(crate) fn free_port() -> u16 {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    loop {
        let number = std::process::id() % 6 * 1000 + NEXT.fetch_add(1, Ordering::Relaxed);
        let port = u16::try_from(10_000 + number % 6000).unwrap();
        if TcpListener::bind(("0.0.0.0", port)).is_ok() {
            return port;
        }
    }
}

#[track_caller]
pub(crate) fn until(mut condition: impl FnMut() -> bool) {
    let began = Instant::now();
    while !condition() {
        assert!(began.elapsed() < PATIENCE, "the wait has timed out");
        std::thread::sleep((began.elapsed() / 10).clamp(Duration::from_millis(10), PATIENCE / 900));
    }
}

/// Reads a reply or a command, as its words.
pub(crate) fn receive(stream: &mut impl BufRead) -> Option<Vec<String>> {
    let mut line = String::new();
    stream.read_line(&mut line).ok()?;
    let (kind, rest) = line.trim_end().split_at_checked(1)?;
    match (kind, rest.parse::<usize>()) {
        ("*", Ok(count)) => (0..count).try_fold(Vec::new(), |words, _| {
            Some([words, receive(stream)?].concat())
        }),
        ("$", Ok(length)) => {
            let mut bytes = vec![0; length + 2];
            stream.read_exact(&mut bytes).ok()?;
            Some(vec![String::from_utf8_lossy(&bytes[..length]).into_owned()])
        }
        ("*" | "$", _) => Some(Vec::new()),
        _ => Some(vec![rest.to_owned()]),
    }
}

/// Sends one command for each line, and returns the last reply.
pub(crate) fn converse(stream: impl Read + Write, commands: &str) -> Option<String> {
    let (mut stream, mut last) = (BufReader::new(stream), None);
    for command in commands.lines() {
        let line = format!("{command}\r\n");
        stream.get_mut().write_all(line.as_bytes()).ok()?;
        last = Some(receive(&mut stream)?.join(" "));
    }
    last
}

/// Commands as an AOF has them.
pub(crate) fn encoded(commands: &[&str]) -> String {
    let encode = |command: &&str| {
        let words = command.split(' ');
        let words: Vec<_> = words
            .map(|it| format!("${}\r\n{it}\r\n", it.len()))
            .collect();
        format!("*{}\r\n{}", words.len(), words.concat())
    };
    commands.iter().map(encode).collect()
}

/// The path of a program of the installed server, such as `cli`.
pub(crate) fn installed(kind: &str) -> PathBuf {
    let server = std::env::var("MIDSHIPS_REDIS_SERVER").unwrap_or_default();
    let name = server.strip_suffix("server").unwrap_or("redis-").to_owned() + kind;
    let directories = std::env::var("PATH").unwrap();
    let mut paths = directories.split(':').map(|it| Path::new(it).join(&name));
    paths.find(|path| path.exists()).unwrap_or(name.into())
}

pub(crate) struct Pod {
    root: tempfile::TempDir,
    role: &'static str,
    environment: BTreeMap<String, String>,
    pub port: u16,
    status_port: u16,
    container: Option<Child>,
}

impl Pod {
    /// Its image has the programs of the installed server, and no other.
    pub(crate) fn new(role: &'static str, settings: &str) -> Self {
        let mut pod = Self {
            root: tempfile::tempdir().unwrap(),
            role,
            environment: BTreeMap::new(),
            port: free_port(),
            status_port: free_port(),
            container: None,
        };
        for directory in ["bin", "data", "dev/shm", "run/redis", "run/haproxy", "tmp"] {
            fs::create_dir_all(pod.path(directory)).unwrap();
        }
        for kind in ["server", "cli", "check-aof", "check-rdb"] {
            let link = pod.path(&format!("bin/redis-{kind}"));
            std::os::unix::fs::symlink(installed(kind), link).unwrap();
        }
        for (name, value) in [
            ("ROOT", &*pod.root.path().display().to_string()),
            ("STATUS_PORT", &pod.status_port.to_string()),
            ("ROLE", role),
            ("POD_NAME", "shop-0"),
            ("POD_ADDRESS", "127.0.0.1"),
            ("NODE_ADDRESS", "127.0.0.1"),
            ("DOMAIN", "team.svc.cluster.local"),
            (
                "SERVERS",
                "shop-redis-cluster-servers.team.svc.cluster.local",
            ),
            ("MASTER_NAME", "mymaster"),
            ("ANNOUNCES", "names"),
            ("PATIENCE_SECONDS", "0"),
        ] {
            pod.set(name, value);
        }
        pod.declare(settings);
        pod
    }

    /// A pod that needs no installed server. That of its image only reports this version.
    pub(crate) fn of_version(role: &'static str, version: &str, settings: &str) -> Self {
        let pod = Self::new(role, settings);
        pod.install(
            "redis-server",
            &format!("echo Redis server v={version} sha=0"),
        );
        pod
    }

    /// Sets the variable `MIDSHIPS_name`.
    pub(crate) fn set(&mut self, name: &str, value: &str) {
        let name = format!("MIDSHIPS_{name}");
        self.environment.insert(name, value.to_owned());
    }

    /// Writes the chart's `redis.conf`.
    pub(crate) fn declare(&self, settings: &str) {
        let (root, port) = (self.root.path().display(), self.port);
        let cluster = if self.role == "cluster" {
            format!(
                "databases 1\ncluster-enabled yes\ncluster-port {}",
                free_port()
            )
        } else {
            "databases 16".to_owned()
        };
        let shared =
            format!("bind 127.0.0.1\nport {port}\nunixsocket {root}/{SOCKET}\ndir {root}/data");
        let text = format!("{shared}\naof-load-truncated no\nhz 50\n{cluster}\n{settings}\n");
        self.put(DECLARED, text);
    }

    /// Puts a shell script into the image.
    pub(crate) fn install(&self, program: &str, script: &str) {
        self.put("script", format!("#!/bin/sh\n{script}\n"));
        self.remove(&format!("bin/{program}"));
        // If this process wrote it, a fork of another thread could still have it open when it is run.
        let mut copy = Command::new("install");
        copy.args([self.path("script"), self.path("bin").join(program)]);
        assert!(copy.status().unwrap().success());
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.path(name).exists()
    }

    pub(crate) fn read(&self, name: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.path(name)).unwrap_or_default()).into_owned()
    }

    /// Replaces a file atomically, as the kubelet does.
    pub(crate) fn put(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path("part"), content).unwrap();
        fs::rename(self.path("part"), self.path(name)).unwrap();
    }

    pub(crate) fn append(&self, name: &str, text: &str) {
        let mut file = File::options().append(true).open(self.path(name)).unwrap();
        file.write_all(text.as_bytes()).unwrap();
    }

    pub(crate) fn remove(&self, name: &str) {
        drop(fs::remove_file(self.path(name)).or_else(|_| fs::remove_dir_all(self.path(name))));
    }

    /// Sets when a file was modified, in Unix seconds.
    pub(crate) fn date(&self, name: &str, seconds: u64) {
        let time = UNIX_EPOCH + Duration::from_secs(seconds);
        File::open(self.path(name))
            .unwrap()
            .set_modified(time)
            .unwrap();
    }

    /// Leaves only what a new pod on the same volume would find.
    pub(crate) fn recreate(&mut self) {
        self.kill();
        self.remove("run/redis");
        fs::create_dir(self.path("run/redis")).unwrap();
    }

    /// The history that the pod tells its peers.
    pub(crate) fn history(&self) -> History {
        let mut facts: serde_json::Value = serde_json::from_str(&self.read(FACTS)).unwrap();
        serde_json::from_value(facts["history"].take()).unwrap()
    }

    /// The output of the last container.
    pub(crate) fn log(&self) -> String {
        self.read("log")
    }

    #[track_caller]
    pub(crate) fn await_log(&self, part: &str) {
        until(|| self.log().contains(part));
    }

    pub(crate) fn command(&self, program: impl AsRef<Path>) -> Command {
        let mut command = Command::new(program.as_ref());
        command.env_clear().envs(&self.environment);
        // The resolver then sends no query, so the names of other pods are unknown at once.
        command.env("RES_OPTIONS", "attempts:0");
        command.env("PATH", self.path("bin")).stdin(Stdio::null());
        command.current_dir(self.path("data"));
        command
    }

    /// Runs the program as `kubectl exec` does. Returns its exit status and all its output.
    pub(crate) fn exec(&self, arguments: &str) -> (i32, String) {
        let mut command = self.command(env!("CARGO_BIN_EXE_pod-under-test"));
        let output = command.args(arguments.split(' ')).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        crate::assert_lacks(&text, SECRET);
        (output.status.code().unwrap(), text)
    }

    /// Replaces the container by one that runs a step of the program: `run`, `prepare` or `agent`.
    pub(crate) fn spawn(&mut self, step: &str) {
        let mut command = self.command(env!("CARGO_BIN_EXE_pod-under-test"));
        self.spawn_command(command.args([step, self.role]));
    }

    fn spawn_command(&mut self, command: &mut Command) {
        self.kill();
        crate::assert_lacks(&self.log(), SECRET);
        for stale in ["log", TERMINATION, UNREADY] {
            self.remove(stale);
        }
        let log = File::options()
            .create(true)
            .append(true)
            .open(self.path("log"));
        let log = log.unwrap();
        command.stdout(log.try_clone().unwrap()).stderr(log);
        self.container = Some(command.process_group(0).spawn().unwrap());
    }

    /// Starts a server without the program.
    pub(crate) fn start_bare(&mut self) {
        self.spawn_command(self.command(installed("server")).arg(self.path(DECLARED)));
        until(|| self.ask("INFO persistence").contains("\nloading:0"));
    }

    /// The configuration that a start would use, or why the start fails or waits.
    pub(crate) fn prepare(&mut self) -> Result<String, String> {
        self.spawn("prepare");
        until(|| self.exit_status().is_some() || !self.read(TERMINATION).is_empty());
        if self.exit_status() != Some(0) {
            return Err(self.read(TERMINATION));
        }
        let is_sentinel = self.role == "sentinel";
        Ok(self.read(if is_sentinel {
            "data/sentinel.conf"
        } else {
            RUNNING
        }))
    }

    /// Starts a container, and waits until its agent has seen the loaded server. Fails with the log if it ends or waits for a repair.
    pub(crate) fn try_start(&mut self) -> Result<(), String> {
        self.spawn("run");
        let is_loaded = |verdict: String| {
            !["not started", "LOADING", "does not respond"]
                .iter()
                .any(|it| verdict.contains(it))
        };
        let has_failed = || self.exit_status().is_some() || !self.read(TERMINATION).is_empty();
        until(|| fs::read_to_string(self.path(UNREADY)).is_ok_and(is_loaded) || has_failed());
        if has_failed() {
            Err(self.log())
        } else {
            Ok(())
        }
    }

    #[track_caller]
    pub(crate) fn start(&mut self) {
        self.try_start().unwrap();
    }

    pub(crate) fn process(&self) -> Pid {
        Pid::from_child(self.container.as_ref().unwrap())
    }

    /// The child of the first process whose command line has a word.
    pub(crate) fn child(&self, word: &str) -> Option<Pid> {
        let parent = self.process().as_raw_nonzero().to_string();
        fs::read_dir("/proc").unwrap().flatten().find_map(|entry| {
            let read = |name| fs::read_to_string(entry.path().join(name)).ok();
            let is_child = read("stat")?.rsplit_once(") ")?.1.split(' ').nth(1)? == parent;
            (is_child && read("cmdline")?.contains(word)).then_some(())?;
            Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)
        })
    }

    /// The process is not reaped here, so that its group's ID stays reserved until [`Self::kill`].
    pub(crate) fn exit_status(&self) -> Option<i32> {
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        let end = waitid(WaitId::Pid(self.process()), options).unwrap()?;
        Some(end.exit_status().unwrap_or(-1))
    }

    #[track_caller]
    pub(crate) fn await_exit(&self) -> i32 {
        until(|| self.exit_status().is_some());
        self.exit_status().unwrap()
    }

    pub(crate) fn terminate(&self) {
        kill_process(self.process(), Signal::TERM).unwrap();
    }

    #[track_caller]
    pub(crate) fn stop(&self) {
        self.terminate();
        assert_eq!(self.await_exit(), 0);
    }

    pub(crate) fn kill(&mut self) {
        if let Some(mut container) = self.container.take() {
            let _ = kill_process_group(Pid::from_child(&container), Signal::KILL);
            container.wait().unwrap();
        }
    }

    /// The server's last reply to these lines, which is empty without a server.
    pub(crate) fn ask(&self, commands: &str) -> String {
        let stream = UnixStream::connect(self.path(SOCKET)).ok();
        let stream = stream.inspect(|it| it.set_read_timeout(Some(PATIENCE)).unwrap());
        stream
            .and_then(|it| converse(it, commands))
            .unwrap_or_default()
    }

    /// Whether a probe succeeds within its timeout.
    pub(crate) fn passes_within(&self, path: &str, timeout: Duration) -> bool {
        let mut response = String::new();
        let exchange =
            TcpStream::connect(("127.0.0.1", self.status_port)).and_then(|mut stream| {
                stream.set_read_timeout(Some(timeout))?;
                stream.write_all(format!("GET {path} HTTP/1.1\r\nHost: pod\r\n\r\n").as_bytes())?;
                stream.read_to_string(&mut response)
            });
        exchange.is_ok() && response.starts_with("HTTP/1.1 200 ")
    }

    pub(crate) fn passes(&self, path: &str) -> bool {
        self.passes_within(path, PATIENCE)
    }
}

impl Drop for Pod {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            eprintln!("{}\n{}", self.read(DECLARED), self.log());
        } else {
            crate::assert_lacks(&self.log(), SECRET);
        }
    }
}
