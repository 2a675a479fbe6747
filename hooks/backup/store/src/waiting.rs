//! Locks and polling for the threads of a backup.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use midships_engine::task::TaskHandle;

use crate::Result;

/// Locks a mutex even if another thread has panicked while holding it.
pub fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Polls a condition. Returns `false` if it does not hold by the deadline.
///
/// # Errors
/// When `holds` fails, or the task is canceled.
pub fn poll(
    control: &TaskHandle,
    deadline: Instant,
    holds: &mut dyn FnMut() -> Result<bool>,
) -> Result<bool> {
    let mut interval = Duration::from_millis(1);
    while !holds()? {
        let Some(left) = deadline.checked_duration_since(Instant::now()) else {
            return Ok(false);
        };
        control.pause(interval.min(left))?;
        interval = (interval * 2).min(Duration::from_millis(250));
    }
    Ok(true)
}
