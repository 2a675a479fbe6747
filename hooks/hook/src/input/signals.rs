//! The termination signals, as one runtime receives them.

use std::task::{Context, Poll, Waker};

use tokio::runtime::Handle;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::output::failure::Failure;

/// The name under which [`TerminationSignals`] reports Ctrl-C.
pub(crate) const INTERRUPT: &str = "SIGINT";

/// Listens for SIGTERM and SIGINT. Each listener receives every signal that arrives after its creation.
#[derive(Debug)]
pub(crate) struct TerminationSignals([(&'static str, Signal); 2]);

impl TerminationSignals {
    /// Starts to listen. From then on, these signals no longer end the process by themselves.
    pub(crate) fn listen(runtime: &Handle) -> Result<Self, Failure> {
        let _entered = runtime.enter();
        let listen = |kind| {
            signal(kind)
                .map_err(|error| Failure::Crash(format!("unable to listen for signals: {error}")))
        };
        Ok(Self([
            ("SIGTERM", listen(SignalKind::terminate())?),
            (INTERRUPT, listen(SignalKind::interrupt())?),
        ]))
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Option<&'static str> {
        self.0
            .iter_mut()
            .find_map(|(name, signal)| signal.poll_recv(context).is_ready().then_some(*name))
    }

    /// The name of a signal that has arrived, without waiting for one.
    pub(crate) async fn arrived(&mut self) -> Option<&'static str> {
        // Yield once, because the runtime sees a signal only after it has polled its I/O driver.
        tokio::task::yield_now().await;
        self.poll(&mut Context::from_waker(Waker::noop()))
    }

    /// Waits for the next signal, and returns its name.
    pub(crate) async fn next(&mut self) -> &'static str {
        std::future::poll_fn(|context| self.poll(context).map_or(Poll::Pending, Poll::Ready)).await
    }
}
