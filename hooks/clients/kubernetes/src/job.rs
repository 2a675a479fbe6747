//! Reads the hook Jobs of a release, so that concurrent runs can tell which is newer.

pub mod manual;

use k8s_openapi::api::batch::v1 as batch;
use kube::api::DeleteParams;
use midships_engine::step::Moment;

use crate::client::{Client, unfinished};
use crate::error::Result;

/// A hook Job.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Job {
    /// When the Job was created, by the API server's clock, to the second.
    pub created: Moment,
    /// Whether the Job has neither completed nor failed.
    pub is_unfinished: bool,
}

impl From<batch::Job> for Job {
    fn from(job: batch::Job) -> Self {
        let is_unfinished = unfinished(&job);
        let created = job
            .metadata
            .creation_timestamp
            .map_or(0, |time| time.0.as_millisecond());
        Self {
            created: Moment::try_from(created).unwrap_or(0),
            is_unfinished,
        }
    }
}

impl Client {
    /// Deletes a Job with its pods, and returns whether it existed.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn delete_job(&self, name: &str) -> Result<bool> {
        let jobs = self.resources::<batch::Job>();
        jobs.delete(name, &DeleteParams::background()).await
    }

    /// The Job with this name, if it exists.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn job(&self, name: &str) -> Result<Option<Job>> {
        Ok(self.get::<batch::Job>(name).await?.map(Job::from))
    }
}
