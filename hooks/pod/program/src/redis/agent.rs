//! What runs beside a server or a Sentinel. It keeps its state in files and in the server, so it can be restarted at any moment.

use std::time::{Duration, Instant};

use midships_client_redis::sync_lock;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::Mutex;
use tokio::time::sleep;

use super::cluster::upkeep::NodeUpkeep;
use super::data::upkeep::FileUpkeep;
use super::keeper::Keeper;
use super::session::{self, Local, Replication, Session};
use super::settings::{Keeps, Settings};
use super::users::Users;
use super::{certificates, cluster, data, gate, passwords, sentinel, standby};
use crate::environment::Role;
use crate::log::Complaint;
use crate::outcome::Result;
use crate::{files, pins, status, volume};

const SECOND: Duration = Duration::from_secs(1);

/// Runs a duty forever, so that a slow or failing one holds up no other.
async fn every(seconds: u32, local: &Local, mut duty: impl AsyncFnMut(&Session) -> Result) {
    let mut complaint = Complaint::default();
    loop {
        let outcome = match local.get().await {
            Ok(server) => duty(&server).await,
            Err(error) => Err(error.into()),
        };
        // The pod's readiness reports a silent server.
        let is_silent = outcome
            .as_ref()
            .is_err_and(|error| error.downcast_ref().is_some_and(session::is_silence));
        complaint.note(if is_silent { Ok(()) } else { outcome });
        sleep(if is_silent { SECOND } else { SECOND * seconds }).await;
    }
}

/// Passes changed passwords on to the ACL users and the exporter.
async fn follow_secrets(server: &Session) -> Result {
    if let Some(password) = passwords::news_for_exporter()
        && Session::accepts(&password).await?
    {
        passwords::tell_exporter(&password)?;
    }
    // Users stay off while a restore runs.
    if files::exists(gate::MARKER) {
        Ok(())
    } else {
        Users::refresh(server).await
    }
}

/// A standby's agent that was killed may have left the server unlocked. One that runs unlocks it again within a second.
async fn lock_standby(server: &Session) -> Result {
    if files::exists(standby::AGENT) && standby::primary(&Settings::running()).is_some() {
        let info = server.info(&["INFO", "replication"]).await?;
        if !info.is_master() && !info.is_linked() {
            sync_lock::set(&server.connection, true, None).await?;
        }
    }
    Ok(())
}

async fn keep(local: &Local, keeper: &Mutex<Keeper>) {
    let (began, mut complaint) = (Instant::now(), Complaint::default());
    loop {
        complaint.note(keeper.lock().await.round(local, false).await);
        let is_starting = began.elapsed() < SECOND * 30 && status::require_ready().is_err();
        sleep(if is_starting { SECOND / 5 } else { SECOND }).await;
    }
}

async fn maintain(role: Role, local: &Local, keeps: Keeps) {
    local.await_loaded().await;
    let (mut data_files, mut node) = (
        FileUpkeep::default(),
        (role == Role::Cluster).then(NodeUpkeep::new),
    );
    let replication = async |server: &Session| match &mut node {
        Some(node) => node.round(server).await,
        None => lock_standby(server).await,
    };
    tokio::join!(
        every(5, local, replication),
        every(5, local, async |server| certificates::reload(server)
            .await
            .and(gate::follow(server).await)),
        every(10, local, async |server| data_files
            .round(server, keeps)
            .await),
        every(10, local, follow_secrets),
        every(60, local, async |_| {
            pins::record(data::store::has_data(keeps));
            volume::record_usage()
        }),
    );
}

/// Returns when the server may get its SIGTERM.
pub(super) async fn run(role: Role) -> Result {
    let (mut stop, local) = (signal(SignalKind::terminate())?, Local::default());
    if role == Role::Sentinel {
        let duties = async {
            tokio::join!(
                sentinel::watch::run(&local),
                every(10, &local, follow_secrets)
            )
        };
        tokio::select! { _ = duties => {}, _ = stop.recv() => {} }
        return Ok(());
    }
    let keeper = Keeper::new(role);
    let (keeps, keeper) = (keeper.keeps, Mutex::new(keeper));
    let membership = async {
        match role {
            Role::SentinelServer => sentinel::join::run(&local, &keeper).await,
            Role::Cluster if !cluster::site::is_standby() => drop(tokio::join!(
                cluster::meet::run(&local),
                cluster::reclaim::run(&local)
            )),
            _ => {}
        }
    };
    // Nobody would promote this server or point it at a master during its handover.
    let duties = Box::pin(async {
        tokio::join!(
            keep(&local, &keeper),
            maintain(role, &local, keeps),
            membership
        )
    });
    tokio::select! { _ = duties => {}, _ = stop.recv() => {} }

    let mut keeper = keeper.into_inner();
    keeper.facts.is_leaving = true;
    Complaint::default().note(keeper.facts.publish());
    match role {
        Role::SentinelServer => Box::pin(sentinel::leave::run(&local, &mut keeper)).await,
        Role::Cluster => Box::pin(cluster::leave::run(&local, &mut keeper)).await,
        _ => Ok(()),
    }
}
