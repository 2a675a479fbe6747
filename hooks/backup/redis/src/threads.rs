//! Parallelism and retries for blocking work.

use std::sync::Mutex;
use std::thread;

use midships_backup::Result;
pub use midships_backup::waiting::locked;
pub(crate) use midships_backup::waiting::poll;

/// How many RDB files are streamed at once, which bounds the memory.
pub(crate) const STREAMS: usize = 4;

/// Maps items with their index on up to `threads` threads, keeping the order. After a failure, no further item starts.
pub(crate) fn map<T: Send, R: Send>(
    items: impl IntoIterator<Item = T, IntoIter: ExactSizeIterator + Send>,
    threads: usize,
    work: impl Fn(usize, T) -> Result<R> + Sync,
) -> Result<Vec<R>> {
    let queue = items.into_iter().enumerate();
    let threads = threads.min(queue.len());
    let results = Mutex::new((0..queue.len()).map(|_| None).collect::<Vec<_>>());
    let queue = Mutex::new(Some(queue));
    let next = || locked(&queue).as_mut()?.next();
    let worker: &(dyn Fn() + Sync) = &|| {
        while let Some((index, item)) = next() {
            let result = work(index, item);
            if result.is_err() {
                *locked(&queue) = None;
            }
            locked(&results)[index] = Some(result);
        }
    };
    run_on(threads, worker);
    locked(&results).drain(..).flatten().collect()
}

fn run_on(threads: usize, worker: &(dyn Fn() + Sync)) {
    thread::scope(|scope| {
        for _ in 1..threads {
            scope.spawn(worker);
        }
        worker();
    });
}
