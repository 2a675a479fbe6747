//! Writes the broker's settings, from the release, the pod and the volume. The last line of a key counts.

use std::collections::BTreeMap;

use midships_client_rocketmq::properties::to_java;
use midships_client_rocketmq::settings::{
    ALONE, ID_SETTING, PERMISSION_SETTING, REFUSE_UNTIL_SETTING, ROLE_SETTING, SYNCHRONOUS,
    UNTIL_REPLICA_RETURNS, pause,
};
use midships_pod_store::Volume;
use midships_pod_store::commit_log::first_offset;

use super::state::{CONFIGURATION, INCOMPLETE, State};
use crate::environment::{declared_file, variable};
use crate::outcome::Result;
use crate::rocketmq::access::{ACCOUNTS, Keys};
use crate::rocketmq::calls::{self, Settings};
use crate::rocketmq::group::{self, MASTER, Member, Mode};
use crate::rocketmq::java::Image;
use crate::{files, status};

/// When the last message was stored before the start. A broker reports an unknown setting like any other.
pub(super) const LAST_MESSAGE: &str = "midshipsLastMessage";
/// Keeps a replica out of the in-sync set.
pub(super) const LEARNER: &str = "asyncLearner";
const USUAL_FILE_SIZE: u64 = 1 << 30;
/// The home of a broker of version 4 with access control.
const ACCESS_HOME: &str = "/var/rocketmq/access";

#[derive(Default)]
struct Lines(BTreeMap<String, String>);

impl Lines {
    fn set(&mut self, name: &str, value: impl std::fmt::Display) {
        self.0.insert(name.to_owned(), value.to_string());
    }
}

/// How many replicas must confirm a send, with fixed roles.
pub(super) fn needed_replicas(settings: &Settings, version: Option<[u32; 3]>) -> usize {
    if settings.text(ROLE_SETTING) != SYNCHRONOUS || settings.is_on("enableAutoInSyncReplicas") {
        0
    } else if version < Some([5, 0, 0]) {
        1
    } else {
        settings
            .text("inSyncReplicas")
            .parse()
            .unwrap_or(1_usize)
            .saturating_sub(1)
    }
}

/// The size of the first store file that is so many directories below another.
fn file_size(volume: &Volume, directory: &str, depth: u32) -> Option<u64> {
    volume
        .children(directory)
        .iter()
        .find_map(|child| match depth {
            0 => first_offset(child)
                .map(|_| volume.size(child))
                .filter(|size| *size > 0),
            _ => file_size(volume, child, depth - 1),
        })
}

/// A broker cannot load files of another size than it is configured for, and replication needs equal sizes.
async fn set_file_sizes(lines: &mut Lines, volume: &Volume, declared: &Settings, mode: Mode) {
    let configured = |settings: &Settings, kind: &str| {
        let spellings =
            ["mapped", "maped"].map(|start| settings.number(&format!("{start}FileSize{kind}")));
        spellings[0].or(spellings[1])
    };
    let mut commit_log = file_size(volume, "store/commitlog", 0);
    let peer = match mode {
        MASTER => group::replicas().into_iter().next(),
        Mode::Fixed(_) => group::fixed_master(),
        Mode::Elected => None,
    };
    if let Some(peer) = peer.filter(|_| {
        commit_log.is_none() && configured(declared, "CommitLog") != Some(USUAL_FILE_SIZE)
    }) {
        let found = calls::settings(&peer.address()).await.unwrap_or_default();
        let mut sizes = ["mappedFileSizeCommitLog", "mapedFileSizeCommitLog"]
            .into_iter()
            .filter_map(|name| found.number(name));
        commit_log = sizes.find(|size| *size == USUAL_FILE_SIZE);
    }
    for (kind, found) in [
        ("CommitLog", commit_log),
        ("ConsumeQueue", file_size(volume, "store/consumequeue", 2)),
        (
            "ConsumeQueueExt",
            file_size(volume, "store/consumequeue_ext", 2),
        ),
        ("TimerLog", file_size(volume, "store/timerlog", 0)),
    ] {
        if let Some(size) = found.or(configured(declared, kind)) {
            // RocketMQ reads the second spelling before 4.5.2.
            lines.set(&format!("mappedFileSize{kind}"), size);
            lines.set(&format!("mapedFileSize{kind}"), size);
        }
    }
    if let Some(size) = file_size(volume, "store/batchconsumequeue", 2) {
        lines.set("mapperFileSizeBatchConsumeQueue", size);
    }
}

/// What the release's own settings override.
fn defaults(declared: &Settings, version: Option<[u32; 3]>) -> Lines {
    let (mut lines, memory) = (
        Lines::default(),
        variable("DIRECT_MEMORY_MEGABYTES").parse().unwrap_or(0_u64),
    );
    // Each of these threads keeps 4 MB of direct memory once it has stored a message, and RocketMQ makes two for each processor of the
    // node. On a large one they leave none to the threads that deliver delayed messages.
    lines.set("pullMessageThreadPoolNums", (memory / 25).clamp(4, 64));
    lines.set("endTransactionThreadPoolNums", (memory / 64).clamp(4, 64));
    // The checkpoint can be a minute ahead of the queues on disk, so a power loss hides messages (apache/rocketmq#10073).
    if matches!(version, Some([5, ..5, _])) && declared.text("flushDiskType") == "SYNC_FLUSH" {
        lines.set("flushConsumeQueueThoroughInterval", 1000);
    }
    lines
}

fn set_role(lines: &mut Lines, volume: &Volume, declared: &Settings, state: &State) {
    let Mode::Fixed(id) = state.mode else {
        lines.set("enableControllerMode", true);
        if volume.has(INCOMPLETE) {
            lines.set(LEARNER, true);
        }
        return;
    };
    lines.set(ID_SETTING, id);
    // The declared settings are those for controllers, although the volume is not converted yet.
    if !declared.controllers().is_empty() && declared.is_on("allAckInSyncStateSet") {
        lines.set("allAckInSyncStateSet", false);
        lines.set(ROLE_SETTING, SYNCHRONOUS);
        lines.set("inSyncReplicas", 2);
    } else if !declared.controllers().is_empty() {
        lines.set(ROLE_SETTING, "ASYNC_MASTER");
    }
    if id != 0 {
        lines.set(ROLE_SETTING, "SLAVE");
    }
    let effective = Settings(
        declared
            .0
            .clone()
            .into_iter()
            .chain(lines.0.clone())
            .collect(),
    );
    if needed_replicas(&effective, state.version) > 0 {
        // The agent opens it when a replica has caught up.
        lines.set(PERMISSION_SETTING, ALONE);
        lines.set(REFUSE_UNTIL_SETTING, UNTIL_REPLICA_RETURNS);
        lines.set(pause::SETTING, pause::POSSIBLE);
    }
}

/// Returns a property for the JVM. The settings are of this moment and the Secret is that of the pod, so either may lack the other.
fn set_access(lines: &mut Lines, declared: &Settings, image: &Image) -> Result<Option<String>> {
    let Some(keys) = Keys::read()? else {
        return Ok(None);
    };
    if matches!(image.version(), Some([4, ..])) {
        lines.set("aclEnable", declared.is_on("authenticationEnabled"));
        // This home has neither the accounts of the image's example, nor a log of all accounts with their keys.
        files::about(
            ACCESS_HOME,
            std::fs::create_dir_all(files::path(ACCESS_HOME).join("conf")),
        )?;
        files::write_private(
            &format!("{ACCESS_HOME}/conf/plain_acl.yml"),
            &keys.among(&files::read(ACCOUNTS))?,
        )?;
        let logging = files::read(&format!("{}/conf/logback_broker.xml", image.home));
        let quiet = logging.replace(
            "</configuration>",
            r#"<logger name="RocketmqCommon"><level value="WARN"/></logger></configuration>"#,
        );
        files::write(&format!("{ACCESS_HOME}/conf/logback_broker.xml"), &quiet)?;
        return Ok(Some(format!(
            "-Drocketmq.home.dir={}",
            files::spelled(ACCESS_HOME)
        )));
    }
    if !declared.text("authenticationMetadataProvider").is_empty() {
        // With these a broker asks others. They also become an administrator here, unless there is one of that name.
        lines.set("innerClientAuthenticationCredentials", keys.json());
        if files::exists(ACCOUNTS) {
            lines.set("migrateAuthFromV1Enabled", true);
        }
    }
    // The path is seen from the directory of RocketMQ. Without it, the accounts of the image's example would be read.
    Ok(Some(format!(
        "-Drocketmq.acl.plain.file={}{ACCOUNTS}",
        "/..".repeat(image.home.matches('/').count())
    )))
}

/// Returns the server's arguments.
pub(super) async fn write(
    volume: &Volume,
    image: &Image,
    state: &State,
    may_register: bool,
) -> Result<Vec<String>> {
    let (text, mut lines, port) = (
        files::read(&declared_file("broker.conf")),
        Lines::default(),
        status::rocketmq_port(),
    );
    let declared = Settings::parse(&text);
    lines.set("midshipsPins", "checked");
    lines.set(LAST_MESSAGE, volume.last_stored());
    lines.set("namesrvAddr", calls::name_servers().join(";"));
    lines.set("brokerClusterName", variable("CLUSTER"));
    lines.set("brokerName", variable("BROKER"));
    lines.set("brokerIP1", group::advertised_host());
    lines.set("brokerIP2", Member::own().host);
    lines.set("listenPort", port);
    // Until 5.1.0, a broker listens for replicas one port above its own, whatever its settings say.
    lines.set("haListenPort", port.saturating_add(1));
    if volume.has("reindex") {
        // Since 5.4.0, crash recovery otherwise indexes only the ten newest files.
        lines.set("commitLogRecoverMaxNum", i32::MAX);
    }
    if !may_register {
        lines.set("controllerAddr", "127.0.0.1:1");
    }
    set_role(&mut lines, volume, &declared, state);
    set_file_sizes(&mut lines, volume, &declared, state.mode).await;
    let property = set_access(&mut lines, &declared, image)?;
    files::write_private(
        CONFIGURATION,
        &format!(
            "{}{text}\n{}",
            to_java(&defaults(&declared, state.version).0),
            to_java(&lines.0)
        ),
    )?;
    Ok(property
        .into_iter()
        .chain(["-c".to_owned(), files::spelled(CONFIGURATION)])
        .collect())
}
