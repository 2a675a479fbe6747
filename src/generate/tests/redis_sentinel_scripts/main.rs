//! Runs the scripts of the `redis-sentinel` chart with this machine's shells, and with a `redis-cli`
//! that responds from files.
#![cfg(test)]

mod election;
mod haproxy;
mod pre_stop;
#[path = "../sample/mod.rs"]
mod sample;
mod sentinel;
#[path = "../shells/mod.rs"]
mod shells;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use shells::shells;

/// Answers for the own server by its socket, and for others by their names, each from the file of the first question; what changes
/// something is written down, and teaches or promotes. If a real server listens on the socket, it answers instead. A client that reads the
/// watcher's FIFO keeps running, and notes its process ID.
const CLIENT: &str = r#"#!/bin/sh
[ ! -S "$2" ] || PATH="${PATH#*:}" exec redis-cli "$@"
case "$1" in
  -s) place=own; shift 2 ;;
  -h) place="${2%%.*}"; shift 4 ;;
esac
if [ /dev/stdin -ef "$STATE/run/redis/looked/$place.requests" ] || [ /dev/stdin -ef "$STATE/run/redis/looked/w0.requests" ]; then
  echo $$ >>"$STATE/clients"
  while read -r question; do
    case "$question" in
      'sentinel get-master-addr-by-name '*) cat "$STATE/$place/sentinel" ;;
      auth*) if [ "$question" = "$(cat "$STATE/$place/login")" ]; then echo OK; else echo WRONGPASS; fi ;;
      ping) [ ! -e "$STATE/$place/sentinel" ] || echo PONG ;;
    esac
  done
elif [ $# -eq 0 ]; then
  read -r question
  rest="$(cat)"
else
  question="$*"
fi
case "$question" in
  'sentinel monitor '*)
    echo "$place $question" >>"$STATE/done"
    set -- $question
    if [ ! -e "$STATE/$place/taken" ]; then
      printf '%s\n6379\nname\nmymaster\nconfig-epoch\n0\n' "$4" >"$STATE/$place/sentinel"
    fi
    ;;
  'publish __sentinel__:hello '*)
    echo "$question" | cut -d , -f 6,8 | { IFS=, read -r master epoch; printf '%s\n6379\nconfig-epoch\n%s\n' "$master" "$epoch"; } >"$STATE/$place/sentinel"
    ;;
  'sentinel remove '*)
    echo "$place $question" >>"$STATE/done"
    printf '\nERR No such master with that name\n' >"$STATE/$place/sentinel"
    ;;
  'sentinel get-master-addr-by-name '*) cat "$STATE/$place/sentinel" ;;
  'sentinel slaves '*) cat "$STATE/$place/slaves" 2>/dev/null || printf 'info-refresh\n300\n' ;;
  'sentinel master '*)
    if rm "$STATE/$place/reconfiguring" 2>/dev/null; then
      printf 'flags\nmaster,failover_in_progress\n'
      : >"$STATE/$place/ending"
    elif rm "$STATE/$place/ending" 2>/dev/null; then
      echo "$place has ended the failover" >>"$STATE/done"
    else
      cat "$STATE/$place/$question" 2>/dev/null
    fi
    ;;
  'sentinel reset '*) echo "$place $question" >>"$STATE/done" ;;
  'sentinel failover '*)
    echo "$place $question" >>"$STATE/done"
    : >"$STATE/$place/reconfiguring"
    cp "$STATE/promoted" "$STATE/$place/sentinel"
    echo OK
    ;;
  'client pause '*)
    echo "$place $question" >>"$STATE/done"
    cat "$STATE/$place/unsupported" 2>/dev/null || echo OK
    cat "$STATE/$place/replication"
    ;;
  multi)
    echo "$rest" | sed -n "s/^client pause/$place &/p" >>"$STATE/done"
    cat "$STATE/$place/replication"
    ;;
  'config set port '*)
    printf '%s\n' "$question" "$rest" | sed "s/^/$place /" >>"$STATE/done"
    cat "$STATE/$place/unsupported" 2>/dev/null || echo OK
    echo OK
    ;;
  'info replication') cat "$STATE/$place/replication" ;;
  replicaof* | config\ set*) echo "$place $question" >>"$STATE/done"; echo OK ;;
  ping) echo PONG ;;
  *) cat "$STATE/$place/$question" 2>/dev/null ;;
esac
"#;

/// The scripts with places in a directory, and what the client answers.
struct Pod {
    root: tempfile::TempDir,
}

impl Pod {
    /// The server `s0` of three, or another pod, with three Sentinels.
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let templates = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/templates");
        let at = root.path().display().to_string();
        for (chart, name) in [
            ("redis", "server.sh"),
            ("redis", "aof.sh"),
            ("redis", "standby.sh"),
            ("redis-sentinel", "sentinels.sh"),
            ("redis-sentinel", "server-of-set.sh"),
            ("redis-sentinel", "election.sh"),
            ("redis-sentinel", "join.sh"),
            ("redis-sentinel", "leave.sh"),
            ("redis-sentinel", "sentinel.sh"),
            ("redis-sentinel", "this-sentinel.sh"),
            ("redis-sentinel", "watch.sh"),
            ("redis", "haproxy.sh"),
            ("shared", "absence.sh"),
            ("shared", "start-without.sh"),
            ("shared", "namespace.sh"),
            ("shared", "programs.sh"),
            ("shared", "volume.sh"),
        ] {
            let script = fs::read_to_string(templates.join(chart).join("scripts").join(name));
            let places = [
                "/tmp/midships-",
                "/scripts/",
                "/config/",
                "/run/redis",
                "/run/haproxy",
                "/data/",
            ];
            let script = places.iter().fold(script.unwrap(), |text, place| {
                text.replace(place, &format!("{at}{place}"))
            });
            let script = script.replace("  sleep 1\n", "  sleep 0.01\n");
            let script = script
                .replace("is_over 2;", "is_over 1;")
                .replace("is_over 30;", "is_over 3;")
                .replace("/proc/1/fd/1", "/dev/null");
            let rounds = "masterless=0\nwhile [ $((LOOKS -= 1)) -ge 0 ]; do";
            let script = script.replace("masterless=0\nwhile true; do", rounds);
            write(root.path(), &format!("scripts/{name}"), &script);
        }
        let pod = Self { root };
        for (name, text) in [
            (
                "redis.conf",
                "port 6379\nreplica-priority 100\nmin-replicas-to-write 1\n",
            ),
            ("servers", "s0\ns1\ns2\n"),
            ("sentinels", "w0\nw1\nw2\n"),
            ("watching", "down-after-milliseconds 5000\n"),
            ("quorum", "2"),
            (
                "sentinel.conf",
                "port 26379\nsentinel resolve-hostnames yes\n",
            ),
        ] {
            pod.has(&format!("config/server/{name}"), text);
        }
        pod.has("run/redis/password", "a\"b\\c d");
        pod.has("data/.keep", "");
        pod.has("tmp/.keep", "");
        for program in ["redis-server", "redis-check-aof"] {
            write_program(pod.root.path(), program, "#!/bin/sh\n");
        }
        write_program(pod.root.path(), "redis-cli", CLIENT);
        pod.server("own", "role:slave\r\nmaster_host:127.0.0.1\r\nmaster_link_status:down\r\nslave_priority:0\r\n", 0);
        for sentinel in ["w0", "w1", "w2"] {
            pod.sentinel(sentinel, None);
        }
        pod
    }

    fn has(&self, path: &str, text: &str) {
        write(self.root.path(), path, text);
    }

    /// What a server tells of its replication, and until when it has known the newest data.
    fn server(&self, name: &str, replication: &str, known: u32) {
        let text = format!("{replication}pidfile\n/run/redis/history-{known}\n");
        self.has(&format!("{name}/replication"), &text);
    }

    /// A server that has just started, too.
    fn starting(&self, name: &str, known: u32) {
        self.server(name, "role:slave\r\nmaster_host:127.0.0.1\r\nmaster_link_status:down\r\nslave_priority:0\r\n", known);
    }

    /// A replica that has been in step with a master.
    fn living(&self, name: &str) {
        self.server(name, "role:slave\r\nmaster_host:s0.s0-pods.domain\r\nmaster_link_status:down\r\nslave_priority:100\r\n", 0);
    }

    fn master(&self, name: &str) {
        self.server(name, "role:master\r\n", 0);
    }

    /// Whom a Sentinel names, with the epoch of that.
    fn sentinel(&self, name: &str, named: Option<(&str, u32)>) {
        let text = match named {
            Some((server, epoch)) => {
                format!(
                    "{server}.{server}-pods.domain\n6379\nname\nmymaster\nconfig-epoch\n{epoch}\n"
                )
            }
            None => "\nERR No such master with that name\n".to_owned(),
        };
        self.has(&format!("{name}/sentinel"), &text);
    }

    fn silent(&self, name: &str) {
        let path = self.root.path().join(format!("{name}/sentinel"));
        _ = fs::remove_file(path);
    }

    fn run(&self, shell: &[&str], pod: &str, looks: u32, program: &str) -> Output {
        let root = self.root.path();
        let path = std::env::var("PATH").unwrap();
        Command::new(shell[0])
            .args(&shell[1..])
            .args(["-euc", program])
            .current_dir(root)
            .env("PATH", format!("{}:{path}", root.join("bin").display()))
            .env("STATE", root)
            .env("LOOKS", looks.to_string())
            .env("MIDSHIPS_POD_NAME", pod)
            .env("MIDSHIPS_DOMAIN", "domain")
            .env("MIDSHIPS_MASTER_NAME", "mymaster")
            .env("MIDSHIPS_ANNOUNCES", "names")
            .env("MIDSHIPS_KEEPS", "append-only")
            .env("MIDSHIPS_PATIENCE_SECONDS", "4")
            .output()
            .unwrap()
    }

    /// What the script beside the Sentinel `w0` does by some of its parts after one look, in each shell.
    #[track_caller]
    fn watches(&self, parts: &str) -> String {
        let program = format!(
            "sed '/^await_announced$/,$d' scripts/watch.sh >scripts/parts.sh; . scripts/parts.sh
            look_at_sentinels
            its_master=\"$(named_of w0)\"
            {parts}"
        );
        let acts = self.root.path().join("done");
        let mut all: Vec<String> = shells()
            .iter()
            .map(|shell| {
                _ = fs::remove_file(&acts);
                let output = self.run(shell, "w0", 0, &program);
                assert!(output.status.success(), "{shell:?}: {output:?}");
                fs::read_to_string(&acts).unwrap_or_default()
            })
            .collect();
        all.dedup();
        all.join("or ")
    }

    /// What the server `s0` does in so many looks, with what it has known until, in each shell.
    #[track_caller]
    fn does(&self, known: u32, looks: u32) -> String {
        let acts = self.root.path().join("done");
        let before: Vec<_> = ["w0", "w1", "w2"]
            .iter()
            .map(|name| fs::read_to_string(self.root.path().join(format!("{name}/sentinel"))))
            .collect();
        let all = shells().into_iter().map(|shell| {
            _ = fs::remove_file(&acts);
            for (name, text) in ["w0", "w1", "w2"].iter().zip(&before) {
                if let Ok(text) = text {
                    self.has(&format!("{name}/sentinel"), text);
                }
            }
            let program = format!("set -- {known}; . scripts/join.sh");
            let output = self.run(&shell, "s0", looks, &program);
            assert!(output.status.code().is_some(), "{shell:?}: {output:?}");
            let mut lines: Vec<String> = fs::read_to_string(&acts)
                .unwrap_or_default()
                .lines()
                .map(str::to_owned)
                .collect();
            lines.sort();
            lines.dedup();
            lines.join("; ")
        });
        let mut all: Vec<String> = all.collect();
        all.dedup();
        assert_eq!(all.len(), 1, "shells do not agree: {all:?}");
        all.remove(0)
    }
}

fn write(root: &Path, path: &str, text: &str) -> PathBuf {
    let path = root.join(path);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(&path, text).unwrap();
    path
}

fn write_program(root: &Path, name: &str, text: &str) {
    use std::os::unix::fs::PermissionsExt;
    let path = write(root, &format!("bin/{name}"), text);
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
}
