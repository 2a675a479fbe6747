//! Upload progress: progress bars for a terminal, and plain lines for logs.

use std::io::Write;
use std::sync::{Mutex, PoisonError};

use indicatif::{HumanBytes, ProgressBar, ProgressDrawTarget, ProgressStyle};

/// Receives the progress of a push. Artifacts are pushed one at a time.
pub trait PushProgressReporter: Send + Sync {
    /// Called before an artifact is pushed to `reference`. `bytes` is the total size of its blobs.
    fn begin(&self, reference: &str, bytes: u64);

    /// Called when `bytes` more were sent, or were found to be in the registry already.
    fn advance(&self, bytes: u64);

    /// Called when the push ends, whether it succeeded or failed.
    fn end(&self);
}

/// Draws a progress bar on standard error, for terminals.
#[derive(Default)]
pub struct ProgressBars {
    current: Mutex<Option<ProgressBar>>,
}

impl ProgressBars {
    fn with(&self, action: impl FnOnce(&mut Option<ProgressBar>)) {
        // Ignore poisoning: the bar is only for display, so it is still usable after a panic.
        action(&mut self.current.lock().unwrap_or_else(PoisonError::into_inner));
    }
}

impl PushProgressReporter for ProgressBars {
    fn begin(&self, reference: &str, bytes: u64) {
        let bar = ProgressBar::with_draw_target(Some(bytes), ProgressDrawTarget::stderr());
        if let Ok(style) =
            ProgressStyle::with_template("{msg} {wide_bar} {bytes}/{total_bytes} {bytes_per_sec}")
        {
            bar.set_style(style);
        }
        bar.set_message(reference.to_owned());
        self.with(|current| *current = Some(bar));
    }

    fn advance(&self, bytes: u64) {
        self.with(|current| {
            if let Some(bar) = current {
                bar.inc(bytes);
            }
        });
    }

    fn end(&self) {
        self.with(|current| {
            if let Some(bar) = current.take() {
                bar.finish_and_clear();
            }
        });
    }
}

/// Writes one line per artifact, for logs.
pub struct ProgressLines<W> {
    output: Mutex<W>,
}

impl<W: Write + Send> ProgressLines<W> {
    /// Writes the lines to `output`.
    pub fn new(output: W) -> Self {
        Self {
            output: Mutex::new(output),
        }
    }
}

impl<W: Write + Send> PushProgressReporter for ProgressLines<W> {
    fn begin(&self, reference: &str, bytes: u64) {
        let mut output = self.output.lock().unwrap_or_else(PoisonError::into_inner);
        // A closed standard error must not abort the push.
        let _closed = writeln!(output, "pushing {reference}, {}", HumanBytes(bytes));
    }

    fn advance(&self, _bytes: u64) {}

    fn end(&self) {}
}
