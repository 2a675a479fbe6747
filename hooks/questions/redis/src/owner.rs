//! Finds the server that holds a key, following cluster redirects.

use midships_answers::Problem;
use midships_client_redis::connection::Answer;
use midships_client_redis::{ErrorReply, slot_of};

use crate::TargetServers;
use crate::ask::{QuerySession, QueryTransport};
use crate::bytes::Bytes;
use crate::landscape::{DiscoveredTopology, KeyspaceServer};
use crate::query::Query;

/// The redirect limit. Normally there is at most one `MOVED` and one `ASK`.
const MOST_REDIRECTIONS: usize = 5;

/// The server that is believed to hold a key.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct KeyOwner {
    /// The address at which this process reaches it.
    pub(crate) reached: String,
    /// Whether it is importing the key's slot, so that each query needs `ASKING`.
    pub(crate) is_asking: bool,
}

/// Finds the master that should have a key.
pub(crate) async fn owner<S: QueryTransport>(
    asking: &QuerySession<'_, S>,
    scope: &TargetServers,
    key: &Bytes,
) -> Result<KeyOwner, Problem> {
    let (places, problems) = DiscoveredTopology::ask(asking, scope)
        .await
        .keyspace_servers(scope);
    let slot = slot_of(&key.0);
    let has = |place: &&KeyspaceServer| {
        let slots = place.slots.as_ref();
        slots.is_none_or(|slots| slots.contains(slot))
    };
    let mut owners = places.iter().filter(has);
    match (owners.next(), owners.next()) {
        (Some(place), None) => Ok(KeyOwner {
            reached: place.reached.clone(),
            is_asking: false,
        }),
        (None, _) if places.is_empty() => Err(problems
            .into_iter()
            .next()
            .unwrap_or_else(|| Problem::new("the servers", "have no reachable master"))),
        (None, _) => Err(Problem::new(
            "the cluster",
            format!("has no reachable master for the key's slot {slot}"),
        )),
        (Some(_), Some(_)) => Err(problems.into_iter().next().unwrap_or_else(|| {
            Problem::new(
                "the servers",
                "include several masters; pass only one to --servers",
            )
        })),
    }
}

impl KeyOwner {
    /// Runs queries for a key and follows redirects. Afterwards, `self` is the server that
    /// responded.
    pub(crate) async fn ask<S: QueryTransport>(
        &mut self,
        asking: &QuerySession<'_, S>,
        queries: &[Query],
    ) -> Result<Vec<Answer>, Problem> {
        for _ in 0..MOST_REDIRECTIONS {
            let answers = if self.is_asking {
                asking.one_with_asking(&self.reached, queries).await?
            } else {
                asking.one(&self.reached, queries).await?
            };
            let mut refusals = answers.iter().filter_map(|answer| answer.as_ref().err());
            match refusals.find_map(|refusal| self.redirect_target(refusal)) {
                Some(other) => *self = other,
                None => return Ok(answers),
            }
        }
        let why = "returned too many redirects (MOVED or ASK); try again in a few seconds";
        Err(Problem::new(&self.reached, why))
    }

    /// The target of a `MOVED` or `ASK` redirect, such as `MOVED 3999 127.0.0.1:6381`. A missing
    /// host means the current one.
    fn redirect_target(&self, refusal: &ErrorReply) -> Option<Self> {
        let is_asking = match refusal.code.as_str() {
            "MOVED" => false,
            "ASK" => true,
            _ => return None,
        };
        let address = refusal.text.split(' ').nth(1)?;
        let (host, port) = address.rsplit_once(':')?;
        let same = self.reached.rsplit_once(':').map_or("", |(host, _)| host);
        let host = if host.is_empty() || host == "?" {
            same
        } else {
            host
        };
        let host = host.trim_matches(['[', ']']);
        Some(Self {
            reached: crate::landscape::address(host, port.parse().ok()?),
            is_asking,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_sends_on_says_where() {
        let owner = KeyOwner {
            reached: "a:7000".to_owned(),
            is_asking: false,
        };
        for (code, text, reached, is_asking) in [
            ("MOVED", "3999 10.0.0.2:6381", "10.0.0.2:6381", false),
            ("ASK", "3999 b.example:6381", "b.example:6381", true),
            ("MOVED", "3999 :6381", "a:6381", false),
            ("MOVED", "3999 ?:6381", "a:6381", false),
            ("MOVED", "3999 fd00::1:6381", "[fd00::1]:6381", false),
        ] {
            let refusal = ErrorReply {
                code: code.to_owned(),
                text: text.to_owned(),
            };
            let expected = KeyOwner {
                reached: reached.to_owned(),
                is_asking,
            };
            assert_eq!(owner.redirect_target(&refusal), Some(expected), "{text}");
        }
        for (code, text) in [("ERR", "3999 b:1"), ("MOVED", "3999"), ("ASK", "1 b:x")] {
            let refusal = ErrorReply {
                code: code.to_owned(),
                text: text.to_owned(),
            };
            assert_eq!(owner.redirect_target(&refusal), None, "{text}");
        }
    }
}
