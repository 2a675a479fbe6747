//! Records the queues that lost their messages. Logging is not enough, because Helm deletes the log
//! of a successful Job.

use midships_client_kubernetes::{Client, Error, JournalAndLeaseStore};
use midships_client_rabbitmq::definitions::DefinitionId;

use crate::kubernetes::connection::identity;
use crate::output::clock::Clock;
use crate::output::log;

/// The maximum length of the queue names in one Event, in bytes.
const LINE_BYTES: usize = 800;
/// The maximum number of lines of queue names per pod, so that the records of all pods fit in one
/// ConfigMap.
const MOST_LINES: usize = 160;

fn lines(queues: &[DefinitionId]) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for name in queues.iter().map(DefinitionId::to_string) {
        match lines.last_mut() {
            Some(line) if line.len() + name.len() < LINE_BYTES => line.extend([", ", &name]),
            _ => lines.push(name),
        }
    }
    lines
}

/// Names the queues in the log, in Events and for `status`.
pub(crate) async fn record(
    client: &Client,
    full_name: &str,
    pod: &str,
    cause: &str,
    queues: &[DefinitionId],
) -> Result<(), Error> {
    let (clock, store) = (
        Clock::start(),
        JournalAndLeaseStore::new(client.clone(), full_name),
    );
    let heading = format!(
        "pod {pod} {cause}, so {} queues lost any messages that they held",
        queues.len()
    );
    let mut lines = lines(queues);
    for line in &lines {
        let text = format!("{heading}: {line}");
        log::line(clock.now(), &format!("WARNING: {text}"));
        if let Err(error) = store
            .create_warning("MessagesLost", &text, &identity(clock))
            .await
        {
            log::line(
                clock.now(),
                &format!("warning: cannot create an Event: {error}"),
            );
        }
    }
    lines.truncate(MOST_LINES);
    let text = format!(
        "{} {heading}: {}",
        log::time(clock.now()),
        lines.join(",\n")
    );
    match client
        .record_loss(&format!("{full_name}-agent"), pod, &text)
        .await
    {
        // Ignore a missing Role or ConfigMap. Only Helm's apply can create them, so failing here
        // would block it.
        Err(Error::Refused {
            code: 403 | 404, ..
        }) => Ok(()),
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_queue_is_in_a_line_that_fits_an_event() {
        let queues: Vec<_> = (0..500)
            .map(|index| DefinitionId::Queue("/".to_owned(), index.to_string()))
            .collect();
        let lines = lines(&queues);
        assert!(lines.iter().all(|line| line.len() <= LINE_BYTES + 2));
        assert!(
            lines
                .join(", ")
                .split(", ")
                .eq(queues.iter().map(DefinitionId::to_string))
        );
    }
}
