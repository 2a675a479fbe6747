//! Sends requests with bounded concurrency, and skips servers that have already failed to respond.

use std::cell::RefCell;
use std::collections::BTreeMap;

use futures::{StreamExt, stream};
use midships_answers::Problem;
use midships_client_rocketmq::answer::NO_TOPIC;
use midships_client_rocketmq::{Answer, CallError, Client, Reply, Request, TopicStatistics};

/// The maximum number of concurrent requests.
const AT_ONCE: usize = 16;

/// The transport to name servers and brokers. Tests implement it with a simulation.
pub trait AdminTransport {
    /// Sends one request, without retries.
    ///
    /// # Errors
    /// When no valid response arrives. Every call must have its own timeout.
    fn call(
        &self,
        address: &str,
        request: &Request,
    ) -> impl Future<Output = Result<Answer, CallError>>;
}

impl AdminTransport for Client {
    async fn call(&self, address: &str, request: &Request) -> Result<Answer, CallError> {
        Self::call(self, address, request).await
    }
}

fn call_problem(address: &str, error: &CallError) -> Problem {
    Problem::new(address, error.after_address(address))
}

/// A request, and the address of the server to send it to.
#[derive(Clone, Debug)]
pub(crate) struct AddressedRequest {
    pub(crate) address: String,
    pub(crate) request: Request,
}

impl AddressedRequest {
    pub(crate) fn new(address: &str, request: Request) -> Self {
        Self {
            address: address.to_owned(),
            request,
        }
    }
}

/// Sends the requests of one query, and remembers which servers are unreachable.
pub(crate) struct QuerySession<'a, S> {
    servers: &'a S,
    /// The servers that did not respond, each with its first error. They get no further requests, because each one would wait for
    /// its full timeout.
    silent: RefCell<BTreeMap<String, Problem>>,
}

impl<'a, S: AdminTransport> QuerySession<'a, S> {
    pub(crate) fn new(servers: &'a S) -> Self {
        Self {
            servers,
            silent: RefCell::default(),
        }
    }

    /// Sends all requests, up to `AT_ONCE` at a time. The responses are in the order of the requests.
    pub(crate) async fn all(&self, questions: &[AddressedRequest]) -> Vec<Result<Answer, Problem>> {
        stream::iter(questions.iter().map(|question| self.one(question)))
            .buffered(AT_ONCE)
            .collect()
            .await
    }

    async fn one(&self, question: &AddressedRequest) -> Result<Answer, Problem> {
        let AddressedRequest { address, request } = question;
        if let Some(problem) = self.silent.borrow().get(address) {
            return Err(problem.clone());
        }
        match self.servers.call(address, request).await {
            Ok(answer) => Ok(answer),
            // The topic was deleted after the broker listed it, so treat it as empty.
            Err(CallError::Declined { version, code, .. })
                if code == NO_TOPIC && matches!(request, Request::TopicStatistics { .. }) =>
            {
                Ok(Answer {
                    version,
                    reply: Reply::TopicStatistics(TopicStatistics::default()),
                })
            }
            Err(error) => {
                let problem = call_problem(address, &error);
                match error {
                    CallError::Unreachable { .. }
                    | CallError::Untrusted { .. }
                    | CallError::NoAnswer { .. } => {
                        let mut silent = self.silent.borrow_mut();
                        Err(silent.entry(address.clone()).or_insert(problem).clone())
                    }
                    _ => Err(problem),
                }
            }
        }
    }
}

/// The problem for a response whose type does not match the request. A working server never sends one.
pub(crate) fn mismatched_response(address: &str) -> Problem {
    Problem::new(
        address,
        "returned a response that does not match the request",
    )
}
