//! The waits of a start for other brokers.

use std::time::{Duration, Instant};

use midships_pod_decisions::rocketmq::start::Facts;

use crate::absence;
use crate::environment::variable;
use crate::log::Complaint;
use crate::outcome::Result;
use crate::rocketmq::group::Member;
use crate::status::{self, Told};

/// What a peer's pod tells. It listens one port below its broker.
pub(super) async fn facts_of(peer: &Member) -> Option<Facts> {
    match status::ask_at(&peer.host, peer.port.saturating_sub(1)).await {
        Told::Facts(facts) => Some(facts),
        Told::Refused | Told::Nothing => None,
    }
}

pub(super) fn pods(peers: &[Member], chosen: &[usize]) -> Vec<String> {
    chosen.iter().map(|peer| peers[*peer].pod()).collect()
}

pub(super) struct Waiting {
    began: Instant,
    notice: Complaint,
    consent: absence::Wait,
    /// The peers that were last known to have newer data.
    newer: Vec<String>,
}

impl Waiting {
    pub(super) fn new() -> Self {
        Self {
            began: Instant::now(),
            notice: Complaint::default(),
            consent: absence::Wait::default(),
            newer: Vec::new(),
        }
    }

    /// Whether peers that start at the same time should have responded by now.
    pub(super) fn is_long(&self) -> bool {
        self.began.elapsed().as_secs() >= variable("PATIENCE_SECONDS").parse().unwrap_or(60)
    }

    /// Says why the pod is not ready, and lets some time pass.
    pub(super) async fn pause(&mut self, reason: &str) {
        status::set_unready(Some(reason));
        self.notice.note(Err(reason.into()));
        tokio::time::sleep(Duration::from_millis(500)).await;
    }

    /// Consent to do without a silent peer does not cover one that has turned out to be newer.
    pub(super) fn note_newer(&mut self, newer: Vec<String>) -> Result {
        if newer.iter().any(|pod| !self.newer.contains(pod)) {
            absence::end()?;
            self.newer = newer;
        }
        Ok(())
    }

    /// Whether an operator has given up these pods. Otherwise it tells how, and lets some time pass.
    pub(super) async fn is_given_up(&mut self, pods: &[String], reason: &str) -> bool {
        let names: Vec<_> = pods.iter().map(String::as_str).collect();
        let is_given_up = self.consent.is_given_up(&names, reason);
        if !is_given_up {
            status::set_unready(Some(&format!("waiting for {}: {reason}", names.join(" "))));
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        is_given_up
    }

    pub(super) fn end() -> Result {
        status::set_unready(Some(status::NOT_STARTED));
        absence::end()
    }
}
