//! Tells the recorder where the brokers are.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use midships_backup::waiting::locked;
use midships_backup_brokers::messages::{Brokers, Site};
use midships_client_rocketmq::{Client, Timeouts};
use midships_engine::step::Problem;
use midships_model::rocketmq;

use crate::backup::job::{Settings, mismatch};
use crate::families::rocketmq::backup;
use crate::input::arguments::Access;

const REFRESH: Duration = Duration::from_secs(3);

/// The brokers of a release.
pub struct OfRelease<'a> {
    file: Arc<Mutex<rocketmq::Desired>>,
    access: &'a Access,
}

impl<'a> OfRelease<'a> {
    /// Follows the applied values through the API. The kubelet could update the mounted ones only after a new group has taken messages.
    pub fn follow(settings: &Settings, access: &'a Access) -> Result<Self, Problem> {
        let file = Arc::new(Mutex::new(settings.file.typed().map_err(mismatch)?));
        let (shared, release) = (file.clone(), settings.release.clone());
        std::thread::spawn(move || {
            loop {
                if let Some(applied) = release
                    .applied()
                    .ok()
                    .flatten()
                    .and_then(|it| it.file.typed().ok())
                {
                    *locked(&shared) = applied;
                }
                std::thread::sleep(REFRESH);
            }
        });
        Ok(Self { file, access })
    }
}

impl Site for OfRelease<'_> {
    fn brokers(&self) -> Result<Brokers, Problem> {
        backup::brokers(&locked(&self.file), self.access)
    }

    fn accounts(&self) -> Result<Option<String>, Problem> {
        let release = backup::metadata(&locked(&self.file), self.access)?;
        release.export_accounts().map(Some)
    }
}

/// The addresses of each group of brokers that have neither ACLs nor TLS.
pub struct Plain(pub Vec<Vec<String>>);

impl Site for Plain {
    fn brokers(&self) -> Result<Brokers, Problem> {
        Ok(Brokers::new(
            Client::reusing_connections(Timeouts::default()),
            self.0.clone(),
        ))
    }

    fn accounts(&self) -> Result<Option<String>, Problem> {
        Ok(None)
    }
}
