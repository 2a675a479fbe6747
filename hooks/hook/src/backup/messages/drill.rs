//! Restores a continuous backup of RocketMQ into local directories, for `backup download` and
//! `backup drill`. The drill then starts a broker on each directory.

#[cfg(test)]
mod damage_tests;

use std::fs::{self, File};
use std::net::TcpListener;
use std::ops::Range;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use indicatif::HumanBytes;
use midships_backup::codec::DecryptionKeys;
use midships_backup::store::Store;
use midships_backup_brokers::messages::{
    BrokerDiscovery, BrokerEndpoints, BrokerGroupRestorePlan, BrokerStateTables, ContinuousBackup,
    MessageCounts, MessageRestorePlan, RestoreTime,
};
use midships_backup_redis::continuous::point::RecoveryTarget;
use midships_client_kubernetes::pod_program;
use midships_client_rocketmq::ProductVersion;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use super::fill::{self, BrokerGroupDestination, StoreWriter};
use super::site::PlaintextBrokers;
use crate::families::rocketmq::store::volume::{self, StoreLocation};
use crate::tasks::storage;

const POLL: Duration = Duration::from_millis(250);
/// The ephemeral storage that the hook program and the broker's logs take.
const OVERHEAD: u64 = 128 << 20;

fn local(path: &Path) -> impl Fn(std::io::Error) -> Problem {
    move |error| {
        Problem::new(
            path.display(),
            error,
            "choose an empty directory with enough space",
        )
    }
}

fn home(directory: &Path, number: usize) -> PathBuf {
    directory.join(format!("group-{number}"))
}

/// Writes the directory `group-N/store` for each broker group in `groups`. Returns a summary, and
/// the message counts of all groups.
fn write(
    control: &TaskHandle,
    (plan, point): (&MessageRestorePlan<'_>, RestoreTime),
    groups: Range<usize>,
    directory: &Path,
) -> Result<(String, Vec<MessageCounts>), Problem> {
    let runtime = fill::runtime()?;
    let target = |number| BrokerGroupDestination {
        places: Vec::from_iter(
            groups
                .contains(&number)
                .then(|| StoreLocation::Directory(home(directory, number))),
        ),
        tables: BrokerStateTables::default(),
        retention: None,
    };
    let fill = StoreWriter {
        control,
        runtime: &runtime,
        plan,
        targets: &(0..plan.groups.len()).map(target).collect::<Vec<_>>(),
        point,
    };
    let (summary, ledgers) = fill.run()?;
    for number in groups {
        let (home, size) = (home(directory, number), plan.groups[number].file_size);
        runtime.block_on(
            StoreLocation::Directory(home.clone())
                .run(&["offer", &fill.stage(), &size.to_string()], &[]),
        )?;
        fs::rename(home.join("replacement"), home.join("store")).map_err(local(&home))?;
    }
    Ok((format!("the data of {}: {summary}", point.time()), ledgers))
}

pub(crate) fn download(
    control: &TaskHandle,
    (store, identities): (Store, DecryptionKeys),
    moment: &RecoveryTarget,
    directory: &Path,
) -> Result<String, Problem> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    if let Some(store) = entries
        .filter(|entry| entry.file_name().to_string_lossy().starts_with("group-"))
        .map(|entry| entry.path().join("store"))
        .find(|store| store.exists())
    {
        return Err(Problem::new(
            store.display(),
            "a broker's store is already there, and a download replaces none",
            "use that store, or choose another directory with --to",
        ));
    }
    let recording =
        ContinuousBackup::read(control, store, identities, fill::latest_time(moment), "")?;
    let point = fill::resolve(control, &recording, moment)?;
    let plan = recording.verify(control, point)?;
    let (summary, _) = write(control, (&plan, point), 0..plan.groups.len(), directory)?;
    for (number, group) in plan.groups.iter().enumerate() {
        for (key, value) in group.required_settings() {
            control.log(&format!(
                "group {number}: start its broker with {key}={value}"
            ));
        }
    }
    if plan
        .groups
        .iter()
        .any(|group| group.version < ProductVersion::FIRST_OF_FIVE)
    {
        control.log("to start RocketMQ 4.9 on a store, first delete its file `abort`; otherwise all delayed messages are due at once");
    }
    Ok(format!("saved {summary}, in {}", directory.display()))
}

/// Divides the broker groups into as few batches as possible, because each batch reads the
/// continuous backup again. `sizes` is the disk space that each group needs, and a batch must fit
/// in `room` bytes.
fn batches(sizes: &[u64], room: u64) -> Result<Vec<Range<usize>>, Problem> {
    let mut batches: Vec<Range<usize>> = Vec::new();
    for (number, size) in sizes.iter().copied().enumerate() {
        if size > room {
            return Err(Problem::new(
                "the drill's disk",
                format!(
                    "it has room for {}, but broker group {number} needs {}",
                    HumanBytes(room),
                    HumanBytes(size)
                ),
                "run the drill where more disk is free: raise the ephemeral-storage limit in brokers.resources, or use `backup drill --store` \
                 on another machine",
            ));
        }
        match batches.last_mut() {
            Some(last) if sizes[last.start..=number].iter().sum::<u64>() <= room => last.end += 1,
            _ => batches.push(number..number + 1),
        }
    }
    Ok(batches)
}

/// Restores the latest recoverable point of the continuous backup into `scratch`, and checks it
/// with temporary brokers. `program` starts a broker with `-c FILE`.
pub(crate) fn run(
    control: &TaskHandle,
    (store, identities): (Store, DecryptionKeys),
    scratch: &Path,
    program: Option<&Path>,
) -> Result<String, Problem> {
    let recording = ContinuousBackup::read(control, store, identities, i64::MIN, "")?;
    let point = recording.end_of(control, None)?;
    let plan = recording.verify(control, point)?;
    if plan.groups.iter().all(|group| group.log.is_empty()) {
        return Err(Problem::new(
            "the recording",
            "its newest window has no messages, so a drill would prove nothing",
            "run the drill when `backup list` shows a window that includes messages; `doctor` shows whether the recorder is behind",
        ));
    }
    let directory =
        ScratchDirectory(scratch.join(format!("midships-drill-{}", std::process::id())));
    // Measure the usable disk space first. The kubelet evicts pods when the node's disk is 90%
    // full, or when a pod exceeds its ephemeral storage limit.
    let disk = fill::runtime()?
        .block_on(StoreLocation::Directory(directory.0.clone()).run(&["volume"], &[]))?;
    let limit = storage::ephemeral_limit().map_or(u64::MAX, |bytes| bytes.saturating_sub(OVERHEAD));
    let sizes: Vec<_> = plan.groups.iter().map(fill::room_for).collect();
    let mut served = String::new();
    for batch in batches(&sizes, volume::parse(&disk).room.min(limit))? {
        let (summary, ledgers) = write(control, (&plan, point), batch.clone(), &directory.0)?;
        for number in batch {
            control.begin(
                &format!("starting a broker on the store of group {number}"),
                0,
            );
            let (home, group) = (
                ScratchDirectory(home(&directory.0, number)),
                &plan.groups[number],
            );
            let mut broker = TemporaryBroker::start(&home.0, group, program).map_err(|error| {
                let name = program.unwrap_or(Path::new(pod_program::PATH)).display();
                Problem::new(
                    name,
                    format!("cannot start the drill's broker: {error}"),
                    "install RocketMQ, or name its `mqbroker` with --server-program",
                )
            })?;
            compare(control, &mut broker, group, &ledgers[number])?;
        }
        served = summary;
    }
    Ok(format!("drill passed: a broker serves {served}"))
}

struct ScratchDirectory(PathBuf);

impl Drop for ScratchDirectory {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// A temporary broker, which is killed when it is dropped.
struct TemporaryBroker {
    process: Child,
    address: String,
    output: PathBuf,
}

/// Finds a port for a broker, which also listens two ports below it and one above. The ephemeral
/// range is avoided, because outgoing connections could take those ports.
fn free_port() -> std::io::Result<u16> {
    let is_free = |port| TcpListener::bind(("0.0.0.0", port)).is_ok();
    (20_000..32_000_u16)
        .step_by(4)
        .skip(std::process::id() as usize % 2_000)
        .find(|port| [port - 2, *port, port + 1].into_iter().all(is_free))
        .ok_or_else(|| std::io::ErrorKind::AddrInUse.into())
}

impl TemporaryBroker {
    fn start(
        home: &Path,
        plan: &BrokerGroupRestorePlan,
        program: Option<&Path>,
    ) -> std::io::Result<Self> {
        let port = free_port()?;
        let (store, size) = (home.join("store"), plan.file_size);
        // Run the temporary broker as a replica. It then delivers no timer messages, so its queues
        // stay as they were restored. It serves no client.
        let settings = [
            "brokerId=1\nbrokerRole=SLAVE\nbrokerPermission=0\nbindAddress=127.0.0.1\nbrokerIP1=127.0.0.1".to_owned(),
            format!("cleanFileForciblyEnable=false\ncommitLogRecoverMaxNum={}\nfileReservedTime=1000000", i32::MAX),
            plan.required_settings().map(|(key, value)| format!("{key}={}", value.replace(['\n', '\r'], " "))).collect::<Vec<_>>().join("\n"),
            format!("listenPort={port}\nhaListenPort={}", port + 1),
            format!("mappedFileSizeCommitLog={size}\nmapedFileSizeCommitLog={size}"),
            format!("storePathRootDir={0}\nstorePathCommitLog={0}/commitlog\n", store.display()),
        ];
        let (configuration, output) = (home.join("broker.conf"), home.join("output"));
        fs::write(&configuration, settings.join("\n"))?;
        let mut command = Command::new(program.unwrap_or(Path::new(pod_program::PATH)));
        if program.is_none() {
            command.args(["java", "broker"]);
        }
        let log = File::create(&output)?;
        command
            .arg("-c")
            .arg(configuration)
            .env_remove("NAMESRV_ADDR")
            .process_group(0);
        let process = command
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        Ok(Self {
            process,
            address: format!("127.0.0.1:{port}"),
            output,
        })
    }
}

impl Drop for TemporaryBroker {
    fn drop(&mut self) {
        // Kill the whole process group, because a start script may run Java as its child.
        let _ = Command::new("sh")
            .args(["-c", &format!("kill -9 -{} 2>/dev/null", self.process.id())])
            .status();
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Waits for a broker, and checks that it serves exactly the restored messages of every queue.
fn compare(
    control: &TaskHandle,
    broker: &mut TemporaryBroker,
    plan: &BrokerGroupRestorePlan,
    ledger: &MessageCounts,
) -> Result<(), Problem> {
    let failed = |why: String| {
        Problem::new(
            "the drill's broker",
            why,
            "check its image and memory; if they are right, report this midships bug",
        )
    };
    let (runtime, brokers): (_, BrokerEndpoints) = (
        fill::runtime()?,
        PlaintextBrokers(vec![vec![broker.address.clone()]]).brokers()?,
    );
    let log = loop {
        if let Some(Ok(member)) = runtime.block_on(brokers.members(0)).pop() {
            break member.log;
        }
        if let Ok(Some(status)) = broker.process.try_wait() {
            let output = fs::read_to_string(&broker.output).unwrap_or_default();
            return Err(failed(format!(
                "it ended with {status}: {}",
                output
                    .lines()
                    .rfind(|line| !line.starts_with(char::is_whitespace))
                    .unwrap_or_default()
            )));
        }
        control.pause(POLL)?;
    };
    if log.end != plan.log.end {
        return Err(failed(format!(
            "its commit log ends at {} instead of {}",
            log.end, plan.log.end
        )));
    }
    let difference = runtime.block_on(brokers.difference(&broker.address, plan, Some(ledger)))?;
    difference.map_or(Ok(()), |why| Err(failed(why)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_that_do_not_fit_together_take_turns_and_one_that_cannot_fit_is_refused() {
        assert_eq!(batches(&[4, 5, 2, 9], 9), Ok(vec![0..2, 2..3, 3..4]));
        assert_eq!(batches(&[4, 5, 2, 9], 20).unwrap().len(), 1);
        assert!(batches(&[4, 10], 9).unwrap_err().why.contains("group 1"));
    }
}
