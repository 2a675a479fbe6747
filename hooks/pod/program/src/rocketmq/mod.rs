//! The containers of the RocketMQ chart. Start with [`broker`].

mod access;
pub(crate) mod broker;
pub(crate) mod calls;
mod group;
pub(crate) mod java;
mod logs;
mod proxy;
pub(crate) mod store;

use std::time::Duration;

use tokio::signal::unix::{SignalKind, signal};
use tokio::time::sleep;

use crate::environment::{self, Part, Role, declared_file, split_ordinal, variable};
use crate::outcome::Result;
use crate::{files, status, volume};

/// Waits until the container's server may start, and returns its command.
pub(crate) async fn prepare(part: Part) -> Result<Vec<String>> {
    environment::refuse_copy()?;
    let image = java::Image::find()?;
    let arguments = match part {
        Part::Broker => Box::pin(broker::start::prepare(&image)).await?,
        Part::Proxy => proxy::prepare().await?,
        Part::NameServer => {
            environment::refuse_other_node("nameServers")?;
            volume::check();
            // The last line of a key counts.
            let (own, number, data) = (
                variable("CONFIGURATION"),
                status::rocketmq_port(),
                files::spelled(""),
            );
            configure(&format!(
                "orderMessageEnable=true\n{own}\nlistenPort={number}\nkvConfigPath={data}kvConfig.json\nconfigStorePath={data}namesrv.properties\n"
            ))?
        }
        Part::Controller => {
            environment::refuse_other_node("controllers")?;
            volume::check();
            store::records::require_own(&store::volume())?;
            store::records::record_namespace(&store::volume());
            let (declared, pod) = (
                files::read(&declared_file("controller.conf")),
                environment::pod(),
            );
            // Each kind of controller ignores the other's line.
            let (ordinal, domain) = (split_ordinal(&pod).1, variable("DOMAIN"));
            configure(&format!(
                "{declared}\ncontrollerDLegerSelfId=n{ordinal}\njRaftServerId={pod}.{domain}:9880\n"
            ))?
        }
    };
    let start = ["/proc/self/exe", "java", Role::Rocketmq(part).name()].map(str::to_owned);
    Ok(start.into_iter().chain(arguments).collect())
}

fn configure(text: &str) -> Result<Vec<String>> {
    let file = environment::runtime_file(&format!("{}.conf", variable("ROLE")));
    files::write(&file, text)?;
    Ok(vec!["-c".to_owned(), files::spelled(&file)])
}

/// A server other than a broker is ready while it listens.
async fn report_readiness() {
    loop {
        let listens = status::listens().await;
        status::set_unready((!listens).then_some("the server does not listen yet"));
        // The server logs each connection.
        sleep(Duration::from_millis(if listens { 5000 } else { 200 })).await;
    }
}

/// Runs beside the server, until it may get its SIGTERM.
pub(crate) async fn accompany(part: Part) -> Result {
    let mut stop = signal(SignalKind::terminate())?;
    let duties = async {
        if part == Part::Broker {
            return Box::pin(broker::agent::run(stop.recv())).await;
        }
        tokio::select! { () = report_readiness() => {}, _ = stop.recv() => {} }
        // A proxy serves until no node sends it connections any more.
        sleep(Duration::from_secs(
            variable("LEAVE_SECONDS").parse().unwrap_or(0),
        ))
        .await;
        Ok(())
    };
    tokio::select! { outcome = duties => outcome, () = logs::follow(part) => Ok(()) }
}
