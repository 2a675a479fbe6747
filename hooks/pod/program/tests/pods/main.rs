//! Runs the program as the containers of the Redis and RocketMQ charts do, in temporary directories and on loopback.
//!
//! `MIDSHIPS_REDIS_SERVER` selects the server of the ignored tests. Its client and its checkers must be beside it.
#![cfg(test)]
#![cfg(target_os = "linux")]

mod access;
mod cluster;
mod conversion;
mod damage;
mod fake;
mod haproxy;
mod pod;
mod preflight;
mod released;
mod rocketmq;
mod sentinel;
mod standby;
mod start;
mod supervisor;

/// Checks all cases at once, because most of their time is spent waiting for the agent's next round.
fn each<T: Send>(cases: impl IntoIterator<Item = T>, check: impl Fn(T) + Sync) {
    std::thread::scope(|scope| {
        for case in cases {
            scope.spawn(|| check(case));
        }
    });
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is not in:\n{text}");
}

#[track_caller]
fn assert_lacks(text: &str, part: &str) {
    assert!(!text.contains(part), "{part:?} is in:\n{text}");
}
