//! An entry of `ORDER_TOPIC_CONFIG`.

use std::fmt;

/// The queue list of an ordered topic, such as `broker-0:8;broker-1:8`. Producers index into it, so its order matters.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct OrderedTopicQueueList(pub Vec<(String, u32)>);

impl OrderedTopicQueueList {
    /// Parses a queue list such as `broker-0:8;broker-1:8`. Malformed elements are skipped, because
    /// producers cannot read them either.
    #[must_use]
    pub(crate) fn parse(text: &str) -> Self {
        let groups = text.split(';').filter_map(|part| {
            let (name, queues) = part.split_once(':')?;
            Some((name.to_owned(), queues.parse().ok()?))
        });
        Self(groups.collect())
    }

    /// The queue count of a broker group, if the list names that group.
    #[must_use]
    pub(crate) fn queues(&self, group: &str) -> Option<u32> {
        self.0
            .iter()
            .find_map(|(name, queues)| (name == group).then_some(*queues))
    }

    /// The largest queue count of any group.
    #[must_use]
    pub(crate) fn largest(&self) -> Option<u32> {
        self.0.iter().map(|(_, queues)| *queues).max()
    }

    /// Sets the queue count of a group. A new group goes last.
    pub(crate) fn set(&mut self, group: &str, queues: u32) {
        match self.0.iter_mut().find(|(name, _)| name == group) {
            Some((_, current)) => *current = queues,
            None => self.0.push((group.to_owned(), queues)),
        }
    }
}

impl fmt::Display for OrderedTopicQueueList {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts: Vec<_> = self
            .0
            .iter()
            .map(|(name, queues)| format!("{name}:{queues}"))
            .collect();
        formatter.write_str(&parts.join(";"))
    }
}
