//! The setup shared by `run` and `plan`: desired state, credentials and connections.

use std::path::Path;

use midships_client_kubernetes::{Client, Store};
use midships_engine::step::Problem;
use midships_model::rocketmq::access_control::{ACCESS_KEY, SECRET_KEY};
use midships_operations_redis::Shown;
use tokio::runtime::Runtime;

use crate::arguments::{self, Phase};
use crate::certificates;
use crate::clock::Clock;
use crate::desired::{self, OfAnyFamily, Wanted};
use crate::failure::Failure;
use crate::family::Family;
use crate::redis::Redis;
use crate::rocketmq::Rocketmq;
use crate::signing;
use crate::world::RealWorld;

/// The environment variable with which the chart tells a Job's program the name of its pod.
const IDENTITY: &str = "MIDSHIPS_IDENTITY";

/// Reads and validates the desired state.
pub fn read_desired(path: &Path) -> Result<OfAnyFamily, Failure> {
    desired::read_any(path).map_err(|error| {
        error
            .problem()
            .map_or_else(|| Failure::Usage(error.to_string()), Failure::Refused)
    })
}

/// Runs a family's own checks of the credentials Secret before a first install, if the Secret exists by then.
pub fn check_new(desired: &OfAnyFamily, access: &arguments::Access) -> Result<(), Problem> {
    if let OfAnyFamily::Rocketmq(Wanted::Rocketmq { file, .. }) = desired {
        let mount = access.credentials.as_deref();
        let mount = mount.filter(|mount| {
            [ACCESS_KEY, SECRET_KEY]
                .iter()
                .any(|key| mount.join(key).exists())
        });
        signing::read(mount)?;
        signing::judge_accounts(mount, &file.values)?;
    }
    Ok(())
}

/// A problem with what to do about it, on one line.
pub fn told(problem: &Problem) -> String {
    format!("{}: {}; {}", problem.object, problem.why, problem.remedy)
}

/// A desired state with the world of its family.
pub enum Prepared {
    /// Of a chart of RocketMQ.
    Rocketmq {
        desired: Wanted,
        world: Box<RealWorld<Rocketmq>>,
    },
    /// Of a chart of Redis or Valkey.
    Redis {
        desired: Box<midships_operations_redis::Desired>,
        world: Box<RealWorld<Redis>>,
    },
}

impl Prepared {
    /// Connects, and sees that servers can be asked as they want it.
    pub fn new(
        clock: Clock,
        desired: OfAnyFamily,
        access: &arguments::Access,
        phase: Option<Phase>,
        is_run: bool,
    ) -> Result<Self, Failure> {
        let is_delete = phase == Some(Phase::Delete);
        match desired {
            OfAnyFamily::Redis(desired) => {
                let read = signing::of_redis(access.credentials.as_deref()).and_then(|signed| {
                    Ok((signed, certificates::of_redis(access.tls.as_deref())?))
                });
                let (credentials, encryption) = read?;
                let desired = Box::new(desired.showing(shown(credentials.as_ref())));
                let family = Redis::new(credentials, encryption);
                let place = (&*desired.namespace, &*desired.full_name);
                let world = Box::new(world(
                    runtime().map_err(Failure::Crash)?,
                    clock,
                    place,
                    family,
                )?);
                Ok(Self::Redis { desired, world })
            }
            OfAnyFamily::Rocketmq(desired) => {
                let family = of_rocketmq(&desired, access, is_delete, is_run)?;
                let runtime = runtime().map_err(Failure::Crash)?;
                if !is_delete {
                    let is_before = phase != Some(Phase::After);
                    let refusal = runtime.block_on(async {
                        let client = family.client();
                        // Who cannot be talked to cannot be asked for whom it knows.
                        match certificates::refusal(client, &desired, is_before).await {
                            None => {
                                signing::refusal(client, family.credentials(), &desired, is_before)
                                    .await
                            }
                            refusal => refusal,
                        }
                    });
                    if let Some(problem) = refusal {
                        return Err(problem.into());
                    }
                }
                let world = Box::new(world(runtime, clock, desired.place(), family)?);
                Ok(Self::Rocketmq { desired, world })
            }
        }
    }
}

/// Which passwords there are to be shown.
fn shown(credentials: Option<&midships_client_redis::Credentials>) -> Shown {
    match credentials.map(|credentials| &credentials.previous) {
        None => Shown::Nothing,
        Some(None) => Shown::Alone,
        Some(Some(_)) => Shown::WithPrevious,
    }
}

/// How brokers and name servers are talked to, once it is seen that the Secrets for it are fit.
fn of_rocketmq(
    desired: &Wanted,
    access: &arguments::Access,
    is_delete: bool,
    is_run: bool,
) -> Result<Rocketmq, Failure> {
    let (signed, tls) = (access.credentials.as_deref(), access.tls.as_deref());
    let read = signing::read(signed).and_then(|signed| {
        Ok((
            signed,
            certificates::encryption(tls, desired.requires_tls())?,
        ))
    });
    let (credentials, encryption) = match read {
        // A release may go whatever has become of its Secrets: what is not signed is refused where it matters, and where TLS cannot
        // be spoken nothing is signed.
        Err(_) if is_delete => (None, None),
        read => read?,
    };
    if let (Wanted::Rocketmq { file, .. }, false) = (desired, is_delete) {
        signing::judge_accounts(signed, &file.values)?;
    }
    // Who only asks for a plan need not have the private key.
    if let (Some(directory), Wanted::Rocketmq { .. }, true) = (tls, desired, is_run) {
        certificates::judge(directory)?;
    }
    Ok(Rocketmq::new(credentials, encryption))
}

/// The world of a release.
fn world<F: Family>(
    runtime: Runtime,
    clock: Clock,
    (namespace, full_name): (&str, &str),
    family: F,
) -> Result<RealWorld<F>, Failure> {
    let client = runtime.block_on(Client::connect(Some(namespace)))?;
    let store = Store::new(client, full_name);
    RealWorld::new(runtime, clock, store, family, identity(clock))
        .map_err(|error| Failure::Crash(format!("unable to listen for signals: {error}")))
}

/// One thread is enough: the program waits most of the time.
pub fn runtime() -> Result<Runtime, String> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| format!("unable to start: {error}"))
}

/// A name that no other process has: the pod's or the host's, with the process and its start.
pub fn identity(clock: Clock) -> String {
    let host = std::env::var(IDENTITY).unwrap_or_else(|_| {
        rustix::system::uname()
            .nodename()
            .to_string_lossy()
            .into_owned()
    });
    format!("{host}/{}-{:x}", std::process::id(), clock.now())
}
