//! Runs many cases in one test.

use std::panic::{AssertUnwindSafe, catch_unwind};

use midships_engine::harness::seed;

/// Runs named test cases without stopping at a panic, and at the end fails with the names of the
/// cases that have panicked.
#[derive(Default)]
pub(crate) struct TestCaseRunner {
    count: usize,
    failed: Vec<String>,
}

impl TestCaseRunner {
    pub(crate) fn run<T: Default>(&mut self, name: &str, case: impl FnOnce() -> T) -> T {
        self.count += 1;
        catch_unwind(AssertUnwindSafe(case)).unwrap_or_else(|_| {
            eprintln!("failed case: {name}");
            self.failed.push(name.to_owned());
            T::default()
        })
    }

    pub(crate) fn finish(self, least: usize) {
        assert!(
            self.failed.is_empty(),
            "MIDSHIPS_SAMPLE={}: {:#?}",
            seed(),
            self.failed
        );
        assert!(self.count >= least, "only {} cases", self.count);
    }
}
