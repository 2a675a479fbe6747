//! Finds RocketMQ and Java in the image, and starts Java with flags that it takes.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use midships_pod_store::markers::parse_version;

use super::access::Keys;
use super::calls;
use crate::environment::{self, Part, Role, variable};
use crate::outcome::Result;
use crate::{files, log};

/// Logs and everything else that RocketMQ writes beside its data go here.
const HOME: &str = "/var/rocketmq";

pub(super) struct Image {
    /// The directory of RocketMQ.
    pub home: String,
    java: PathBuf,
}

impl Image {
    pub(super) fn find() -> Result<Self> {
        let below = |parent: &str| {
            let names = files::list(parent)
                .into_iter()
                .filter(|name| name.starts_with("rocketmq"));
            names
                .map(|name| format!("{parent}/{name}"))
                .collect::<Vec<_>>()
        };
        // Older images do not name their directory.
        let named = Vec::from_iter(
            std::env::var("ROCKETMQ_HOME")
                .ok()
                .filter(|it| it.starts_with('/')),
        );
        let places = [
            named,
            below("/home/rocketmq"),
            below("/home"),
            below("/opt"),
            below("/root"),
        ]
        .concat();
        let is_home = |place: &String| {
            ["lib", "conf"]
                .iter()
                .all(|it| files::exists(&format!("{place}/{it}")))
        };
        let Some(home) = places.into_iter().find(is_home) else {
            return Err(if files::exists("/home/rocketmq") && !files::exists("/home/rocketmq/.") {
                "permission denied: this user cannot enter /home/rocketmq. Official images before 5.3.1 run only as user 3000: set runAsUser \
                 to 3000, or use a later image"
            } else {
                "RocketMQ (lib and conf directories) not found in this image: set ROCKETMQ_HOME in pod.env"
            }
            .into());
        };
        let (named, path) = (
            std::env::var_os("JAVA_HOME"),
            std::env::var_os("PATH").unwrap_or_default(),
        );
        let directories = named
            .map(|it| Path::new(&it).join("bin"))
            .into_iter()
            .chain(std::env::split_paths(&path));
        let java = directories
            .map(|it| it.join("java"))
            .find(|it| it.is_file());
        Ok(Self {
            home,
            java: java.ok_or("java not found in this image: set JAVA_HOME in pod.env")?,
        })
    }

    pub(super) fn version(&self) -> Option<[u32; 3]> {
        let jars = files::list(&format!("{}/lib", self.home));
        jars.iter()
            .find_map(|name| parse_version(name.strip_prefix("rocketmq-broker-")?))
    }

    /// Java with the flags of every program. `part` names a logging configuration.
    fn command(&self, part: &str) -> Result<Command> {
        let said = Command::new(&self.java).arg("-version").output()?;
        let (mut command, home) = (Command::new(&self.java), files::spelled(&self.home));
        command
            .arg(format!("-Drocketmq.home.dir={home}"))
            .arg(format!("-Duser.home={}", files::spelled(HOME)));
        command.args(release_flags(&String::from_utf8_lossy(
            &[said.stderr, said.stdout].concat(),
        )));
        command.args(tls_flags(&variable("TLS")));
        // RocketMQ 5 would otherwise take the proxy's configuration from the class path.
        if files::exists(&format!("{}/conf/rmq.{part}.logback.xml", self.home)) {
            command.arg(format!(
                "-Drmq.logback.configurationFile={home}/conf/rmq.{part}.logback.xml"
            ));
            // A deprecated element in these files would make Logback print hundreds of status lines.
            command.arg("-Dlogback.statusListenerClass=org.apache.rocketmq.logging.ch.qos.logback.core.status.NopStatusListener");
        }
        command.args(["-cp", &format!("{home}/conf:{home}/lib/*")]);
        Ok(command)
    }
}

/// The flags for the Java that has printed this version.
fn release_flags(said: &str) -> Vec<String> {
    let quoted = said.split(" version \"").nth(1).unwrap_or("1.8");
    let release = quoted.split(['"', '-', '+']).next().unwrap_or_default();
    // Names are looked up again, because a pod that returns has another address. The JVM would keep statistics in a mapped file, and stop
    // all its threads while a busy disk does not take them.
    let always = [
        "-Djava.io.tmpdir=/tmp",
        "-Dsun.net.inetaddr.ttl=10",
        "-XX:+ExitOnOutOfMemoryError",
        "-XX:+PerfDisableSharedMem",
    ];
    let mut flags = Vec::from(always.map(str::to_owned));
    // These releases fail to detect a container if the kernel has cgroup v2 and lists no memory controller in /proc/cgroups (JDK-8287073).
    // A broker then accepts messages but cannot deliver them. The heap size does not depend on that detection.
    if ["1.8.0_372", "1.8.0_382"].contains(&release) || release.starts_with("11.0.16") {
        flags.push("-XX:-UseContainerSupport".to_owned());
    }
    if !release.starts_with("1.") {
        flags.extend(
            ["java.nio", "sun.nio.ch", "java.lang", "java.util"]
                .map(|it| format!("--add-opens=java.base/{it}=ALL-UNNAMED")),
        );
        flags.extend(
            ["jdk.internal.ref", "sun.nio.ch"]
                .map(|it| format!("--add-exports=java.base/{it}=ALL-UNNAMED")),
        );
    }
    flags
}

fn tls_flags(mode: &str) -> Vec<String> {
    let (directory, mut flags) = (files::spelled("/config/tls"), Vec::new());
    if !mode.is_empty() {
        flags.extend([
            format!("server.mode={mode}"),
            "enable=true".to_owned(),
            "test.mode.enable=false".to_owned(),
        ]);
        // A server rereads its certificate only if the private key has changed too, or the file of whom it trusts. It asks nobody for a
        // certificate, so that can be its own.
        let paths = [
            ("certPath", "tls.crt"),
            ("keyPath", "tls.key"),
            ("trustCertPath", "tls.crt"),
        ];
        flags.extend(paths.map(|(name, file)| format!("server.{name}={directory}/{file}")));
    }
    // While plaintext is accepted, other servers may not have their certificates yet.
    if mode == "enforcing" {
        flags.extend([
            "client.authServer=true".to_owned(),
            format!("client.trustCertPath={directory}/ca.crt"),
        ]);
    }
    flags.iter().map(|flag| format!("-Dtls.{flag}")).collect()
}

/// The heap and the direct memory in MiB, reduced if a lowered memory limit cannot hold them.
fn fit([heap, direct, overhead]: [u64; 3], limit: Option<u64>) -> [u64; 2] {
    let needed = heap + direct;
    // The rest stays free for threads and the page cache, as with the default sizes.
    let room = limit
        .filter(|limit| *limit < needed + overhead)
        .map(|limit| {
            (limit * 65 / 100)
                .min(limit.saturating_sub(overhead))
                .max(64)
        });
    room.filter(|room| *room < needed)
        .map_or([heap, direct], |room| {
            [heap * room / needed, room - heap * room / needed]
        })
}

/// The name of a part in RocketMQ's packages and files.
pub(super) fn package(part: Part) -> &'static str {
    if part == Part::NameServer {
        "namesrv"
    } else {
        Role::Rocketmq(part).name()
    }
}

/// `java`: replaces this process by a server. Arguments that begin with `-D` go to the JVM.
pub(crate) fn become_server(role: Role, arguments: &[&str]) -> Result {
    let Role::Rocketmq(part) = role else {
        return Err("that is no server of RocketMQ".into());
    };
    let (image, package) = (Image::find()?, package(part));
    let wanted = ["HEAP", "DIRECT_MEMORY", "OVERHEAD"]
        .map(|it| variable(&format!("{it}_MEGABYTES")).parse().unwrap_or(0));
    let [heap, direct] = fit(wanted, environment::memory_limit());
    if heap < wanted[0] {
        log::say(
            "WARNING: the memory limit was lowered, so the memory settings are reduced to fit",
        );
    }
    let mut memory = vec![
        format!("-Xms{heap}m"),
        format!("-Xmx{heap}m"),
        format!("-XX:MaxDirectMemorySize={direct}m"),
    ];
    let (own, inherited) = (
        variable("JVM_OPTIONS"),
        std::env::var("JAVA_TOOL_OPTIONS").unwrap_or_default(),
    );
    // Java does not start with two garbage collectors.
    let collectors = [
        "Serial",
        "Parallel",
        "ParallelOld",
        "ConcMarkSweep",
        "G1",
        "Z",
        "Shenandoah",
    ]
    .map(|it| format!("+Use{it}GC"));
    if !collectors
        .iter()
        .any(|it| own.contains(it) || inherited.contains(it))
    {
        memory.push(
            if heap < 1024 {
                "-XX:+UseSerialGC"
            } else {
                "-XX:+UseG1GC"
            }
            .to_owned(),
        );
    }
    if cfg!(target_arch = "aarch64")
        && files::exists(&format!("{}/lib/rocketmq-rocksdb-1.0.2.jar", image.home))
    {
        log::say(
            "WARNING: this image has no RocksDB library for arm64, which brokers and JRaft controllers need. Set pod.nodeSelector to \
             {kubernetes.io/arch: amd64} for them.",
        );
    }
    let class = format!(
        "org.apache.rocketmq.{package}.{}{}Startup",
        package[..1].to_uppercase(),
        &package[1..]
    );
    log::say(&format!("starting {class}: {}", memory.join(" ")));
    let (properties, rest): (Vec<&str>, Vec<&str>) =
        arguments.iter().partition(|it| it.starts_with("-D"));
    let mut command = image.command(package)?;
    command
        .args(properties)
        .args(memory)
        .args(own.split_whitespace())
        .arg(class)
        .args(rest);
    Err(command
        .env("RMQ_PROXY_HOME", files::spelled(&image.home))
        .current_dir(files::path(HOME))
        .exec()
        .into())
}

/// `cli`: replaces this process by `mqadmin`, with the release's name servers, credentials and TLS settings.
pub(crate) fn become_tool(arguments: &[OsString]) -> Result {
    environment::refuse_copy()?;
    let mut command = Image::find()?.command("tools")?;
    if let Some(keys) = Keys::read()? {
        // It signs with what its directory has. Several can run at once, and each writes the same.
        let (directory, file) = (
            format!("{HOME}/tool"),
            format!("{HOME}/tool/conf/tools.yml"),
        );
        files::about(
            &directory,
            std::fs::create_dir_all(files::path(&directory).join("conf")),
        )?;
        if files::read(&file) != keys.yaml("") {
            let part = format!("{file}.{}", std::process::id());
            files::write_private(&part, &keys.yaml(""))?;
            files::rename(&part, &file)?;
        }
        command.arg(format!(
            "-Drocketmq.home.dir={}",
            files::spelled(&directory)
        ));
    }
    // Without a name server, it would ask a host on the internet for one, even where it needs none.
    let servers = Some(calls::name_servers().join(";")).filter(|it| !it.is_empty());
    command.env(
        "NAMESRV_ADDR",
        servers.as_deref().unwrap_or("127.0.0.1:9876"),
    );
    Err(command
        .args([
            "-Xmx64m",
            "org.apache.rocketmq.tools.command.MQAdminStartup",
        ])
        .args(arguments)
        .exec()
        .into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_java_release_gets_the_flags_that_it_takes() {
        for (release, has_modules, misses_container) in [
            ("1.8.0_292", false, false),
            ("1.8.0_372", false, true),
            ("1.8.0_382-beta", false, true),
            ("1.8.0_452", false, false),
            ("11.0.16.1", true, true),
            ("17.0.11", true, false),
            ("21", true, false),
        ] {
            let flags = release_flags(&format!(
                "Picked up JAVA_TOOL_OPTIONS\nopenjdk version \"{release}\" 2024"
            ))
            .join(" ");
            assert_eq!(
                [
                    flags.contains("--add-opens"),
                    flags.contains("-XX:-UseContainerSupport")
                ],
                [has_modules, misses_container],
                "{release}"
            );
        }
    }

    #[test]
    fn the_memory_is_reduced_only_under_a_lowered_limit() {
        for (limit, expected) in [
            (None, [819, 512]),
            (Some(u64::MAX >> 20), [819, 512]),
            (Some(2048), [819, 512]),
            (Some(1024), [409, 256]),
        ] {
            assert_eq!(fit([819, 512, 160], limit), expected, "{limit:?}");
        }
    }
}
