//! Requests that may outlast the engine's time limit for one call.

use std::future::Future;
use std::time::{Duration, Instant};

use midships_client_kubernetes::TIMEOUT;
use tokio::sync::watch;

/// A spawned request whose result can be awaited repeatedly.
#[derive(Clone, Debug)]
pub(crate) struct BackgroundRequest<T>(watch::Receiver<Option<(Instant, T)>>);

impl<T: Clone + Send + Sync + 'static> BackgroundRequest<T> {
    pub(crate) fn spawn(request: impl Future<Output = T> + Send + 'static) -> Self {
        let (sender, receiver) = watch::channel(None);
        tokio::spawn(Box::pin(async move {
            let result = request.await;
            sender.send_replace(Some((Instant::now(), result)));
        }));
        Self(receiver)
    }

    /// The result, if it arrives within the engine's time limit.
    pub(crate) async fn result(&mut self) -> Option<T> {
        let limit = TIMEOUT.saturating_sub(Duration::from_millis(500));
        let finished = tokio::time::timeout(limit, self.0.wait_for(Option::is_some))
            .await
            .ok()?
            .ok()?;
        finished.as_ref().map(|(_, result)| result.clone())
    }

    /// The time since the result arrived.
    pub(crate) fn age(&self) -> Option<Duration> {
        self.0
            .borrow()
            .as_ref()
            .map(|(arrived, _)| arrived.elapsed())
    }
}
