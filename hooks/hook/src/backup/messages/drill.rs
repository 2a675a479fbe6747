//! Restores a recording into local directories: for `backup download`, and for the drill, which starts a broker on each.

use std::fs::{self, File};
use std::net::TcpListener;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use midships_backup::codec::Identities;
use midships_backup::store::Store;
use midships_backup_brokers::messages::{Brokers, GroupPlan, Point, Recording, Site, Tables};
use midships_backup_redis::continuous::point::Moment;
use midships_engine::step::Problem;
use midships_engine::task::Control;

use super::fill::{self, Fill, Target};
use super::site::Plain;
use crate::families::rocketmq::store::volume::Place;

/// Starts the broker of the Job's image, with the chart's script.
const START: &str = r#". /scripts/java.sh; become org.apache.rocketmq.broker.BrokerStartup "$@""#;
const POLL: Duration = Duration::from_millis(250);

fn local(path: &Path) -> impl Fn(std::io::Error) -> Problem {
    move |error| {
        Problem::new(
            path.display(),
            error,
            "choose an empty directory with enough space",
        )
    }
}

/// Writes `group-N/store` for each group, and returns them with a summary.
fn write(
    control: &Control,
    recording: &Recording,
    point: Point,
    directory: &Path,
) -> Result<(Vec<(PathBuf, GroupPlan)>, String), Problem> {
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
    let (plan, runtime) = (recording.verify(control, point)?, fill::runtime()?);
    let homes: Vec<_> = (0..plan.groups.len())
        .map(|number| directory.join(format!("group-{number}")))
        .collect();
    let targets: Vec<_> = homes
        .iter()
        .map(|home| Target {
            places: vec![Place::Directory(home.clone())],
            tables: Tables::default(),
        })
        .collect();
    let fill = Fill {
        control,
        runtime: &runtime,
        plan: &plan,
        targets: &targets,
        point,
    };
    let summary = fill.run()?;
    for (home, group) in homes.iter().zip(&plan.groups) {
        runtime.block_on(
            Place::Directory(home.clone())
                .run(&["offer", &fill.stage(), &group.file_size.to_string()], &[]),
        )?;
        fs::rename(home.join("replacement"), home.join("store")).map_err(local(home))?;
    }
    Ok((
        homes.into_iter().zip(plan.groups).collect(),
        format!("the data of {}: {summary}", point.time()),
    ))
}

pub fn download(
    control: &Control,
    (store, identities): (Store, Identities),
    moment: &Moment,
    directory: &Path,
) -> Result<String, Problem> {
    let recording = Recording::read(control, store, identities, fill::latest_time(moment), "")?;
    let (_, summary) = write(
        control,
        &recording,
        fill::resolve(control, &recording, moment)?,
        directory,
    )?;
    Ok(format!("saved {summary}, in {}", directory.display()))
}

/// Restores the end of the newest window in `scratch`. `program` starts a broker with `-c FILE`.
pub fn run(
    control: &Control,
    (store, identities): (Store, Identities),
    scratch: &Path,
    program: Option<&Path>,
) -> Result<String, Problem> {
    let recording = Recording::read(control, store, identities, i64::MIN, "")?;
    let directory = Scratch(scratch.join(format!("midships-drill-{}", std::process::id())));
    let (groups, summary) = write(
        control,
        &recording,
        recording.end_of(control, None)?,
        &directory.0,
    )?;
    if groups.iter().all(|(_, plan)| plan.log.is_empty()) {
        return Err(Problem::new(
            "the recording",
            "its newest window has no messages, so a drill would prove nothing",
            "run the drill when `backup list` shows a window that includes messages; `doctor` shows whether the recorder is behind",
        ));
    }
    for (number, (home, plan)) in groups.iter().enumerate() {
        control.begin(
            &format!("starting a broker on the store of group {number}"),
            0,
        );
        compare(
            control,
            &mut Broker::start(home, plan, program).map_err(local(home))?,
            plan,
        )?;
    }
    Ok(format!("drill passed: a broker serves {summary}"))
}

struct Scratch(PathBuf);

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// A temporary broker, which is killed when it is dropped.
struct Broker {
    process: Child,
    address: String,
    output: PathBuf,
}

impl Broker {
    fn start(home: &Path, plan: &GroupPlan, program: Option<&Path>) -> std::io::Result<Self> {
        let port = TcpListener::bind("127.0.0.1:0")?
            .local_addr()?
            .port()
            .min(u16::MAX - 1);
        let (store, size) = (home.join("store"), plan.file_size);
        // As a replica it delivers no timers, so its queues stay as they were restored. It serves no client.
        let settings = [
            "brokerId=1\nbrokerRole=SLAVE\nbrokerPermission=0\nbindAddress=127.0.0.1\nbrokerIP1=127.0.0.1".to_owned(),
            format!("cleanFileForciblyEnable=false\ncommitLogRecoverMaxNum={}", i32::MAX),
            format!("listenPort={port}\nhaListenPort={}", port + 1),
            format!("mappedFileSizeCommitLog={size}\nmapedFileSizeCommitLog={size}"),
            format!("storePathRootDir={0}\nstorePathCommitLog={0}/commitlog\n", store.display()),
        ];
        let (configuration, output) = (home.join("broker.conf"), home.join("output"));
        fs::write(&configuration, settings.join("\n"))?;
        let mut command = Command::new(program.unwrap_or(Path::new("sh")));
        if program.is_none() {
            command.args(["-c", START, "broker"]);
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

impl Drop for Broker {
    fn drop(&mut self) {
        // A start script may run Java as its child.
        let _ = Command::new("sh")
            .args(["-c", &format!("kill -9 -{} 2>/dev/null", self.process.id())])
            .status();
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Waits for a broker, and checks that its log and every queue end where the recording says.
fn compare(control: &Control, broker: &mut Broker, plan: &GroupPlan) -> Result<(), Problem> {
    let failed = |why: String| {
        Problem::new(
            "the drill's broker",
            why,
            "check its image and memory; if they are right, report this midships bug",
        )
    };
    let (runtime, brokers): (_, Brokers) = (
        fill::runtime()?,
        Plain(vec![vec![broker.address.clone()]]).brokers()?,
    );
    let log = loop {
        if let Some(Ok(member)) = runtime.block_on(brokers.members(0)).pop() {
            break member.log;
        }
        if let Ok(Some(status)) = broker.process.try_wait() {
            let output = fs::read_to_string(&broker.output).unwrap_or_default();
            return Err(failed(format!(
                "it ended with {status}: {}",
                output.lines().next_back().unwrap_or_default()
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
    for ((topic, queue), expected) in &plan.ends {
        let end = runtime.block_on(brokers.queue_end(&broker.address, topic, *queue))?;
        if end != *expected {
            return Err(failed(format!(
                "queue {queue} of topic {topic} ends at {end} instead of {expected}"
            )));
        }
    }
    Ok(())
}
