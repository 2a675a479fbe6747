//! Provides the broker addresses and credentials to `backup record`, which writes the continuous
//! backup.

use std::net::ToSocketAddrs;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use midships_backup::waiting::locked;
use midships_backup_brokers::messages::{BrokerDiscovery, BrokerEndpoints};
use midships_client_rocketmq::{Client, Timeouts};
use midships_engine::step::Problem;

use crate::families::rocketmq::backup;
use crate::families::rocketmq::wanted::ClusterValues;
use crate::input::arguments::SecretMounts;
use crate::output::log;
use crate::tasks::job::{ReleaseSettings, mismatch};

const REFRESH: Duration = Duration::from_secs(3);

/// The brokers of a release.
pub(crate) struct ReleaseBrokers<'a> {
    file: Arc<Mutex<ClusterValues>>,
    /// Why the last read of the applied values has failed, if it has.
    failure: Arc<Mutex<Option<Problem>>>,
    access: &'a SecretMounts,
}

impl<'a> ReleaseBrokers<'a> {
    /// Polls the applied values through the Kubernetes API. The kubelet might update the mounted
    /// copy only after a new broker group has accepted messages.
    pub(crate) fn follow(
        settings: &ReleaseSettings,
        access: &'a SecretMounts,
    ) -> Result<Self, Problem> {
        let file = Arc::new(Mutex::new(
            ClusterValues::read(&settings.file).map_err(mismatch)?,
        ));
        let (shared, release) = (file.clone(), settings.release.clone());
        let failure = Arc::new(Mutex::new(None));
        let outcome = failure.clone();
        let update = move || -> Result<(), Problem> {
            // If the ConfigMap with the applied values does not exist, Helm has applied no revision
            // that could add a broker group.
            if let Some(applied) = release.applied()? {
                *locked(&shared) = ClusterValues::read(&applied.file).map_err(mismatch)?;
            }
            Ok(())
        };
        std::thread::spawn(move || {
            loop {
                match update() {
                    Ok(()) => *locked(&outcome) = None,
                    Err(problem) => {
                        let said = log::format_problem(&problem);
                        if locked(&outcome).replace(problem).is_none() {
                            log::note(&format!("WARNING: cannot read the applied values: {said}"));
                        }
                    }
                }
                std::thread::sleep(REFRESH);
            }
        });
        Ok(Self {
            file,
            failure,
            access,
        })
    }

    /// Whether a Service exists for one more broker group than the known values have. It uses DNS,
    /// so that an API server outage does not stop the recording.
    fn has_unknown_group(&self) -> bool {
        let mut grown = locked(&self.file).clone();
        grown.file.values.brokers.groups += 1;
        let brokers = grown.desired().brokers;
        brokers
            .last()
            .is_some_and(|broker| broker.address.to_socket_addrs().is_ok())
    }
}

impl BrokerDiscovery for ReleaseBrokers<'_> {
    fn brokers(&self) -> Result<BrokerEndpoints, Problem> {
        let brokers = backup::brokers(&locked(&self.file), self.access)?;
        let problem = locked(&self.failure).clone();
        match problem {
            Some(problem) if self.has_unknown_group() => Err(problem),
            _ => Ok(brokers),
        }
    }

    fn accounts(&self) -> Result<Option<String>, Problem> {
        let release = backup::metadata(&locked(&self.file), self.access)?;
        release.export_accounts().map(Some)
    }
}

/// The addresses of each group of brokers that have neither ACLs nor TLS.
pub(crate) struct PlaintextBrokers(pub Vec<Vec<String>>);

impl BrokerDiscovery for PlaintextBrokers {
    fn brokers(&self) -> Result<BrokerEndpoints, Problem> {
        Ok(BrokerEndpoints::new(
            Client::reusing_connections(Timeouts::default()),
            self.0.clone(),
        ))
    }

    fn accounts(&self) -> Result<Option<String>, Problem> {
        Ok(None)
    }
}
