//! Queries servers concurrently, with bounded parallelism, and skips servers that have failed to
//! respond.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use futures::{StreamExt, stream};
use midships_answers::Problem;
use midships_client_redis::connection::Answer;
use midships_client_redis::{CallError, Client, Connection, Credentials};
use redis::Pipeline;

use crate::query::Query;

/// The maximum number of servers that are queried concurrently.
const AT_ONCE: usize = 16;

/// Sends read-only queries to Redis, Valkey and Sentinel servers.
pub trait QueryTransport {
    /// Sends `queries` to one server as a pipeline. An error reply from the server is returned as
    /// an answer.
    ///
    /// # Errors
    /// When a query gets no response. Every call has its own timeout.
    fn ask(
        &self,
        address: &str,
        queries: &[Query],
    ) -> impl Future<Output = Result<Vec<Answer>, CallError>>;
}

/// Queries servers over the network, with a connection pool.
#[derive(Debug)]
pub struct NetworkClient {
    client: Client,
    /// The credentials for Sentinels, if they differ from those of the servers.
    of_sentinels: Option<Credentials>,
    /// The idle connections, by address.
    waiting: Mutex<BTreeMap<String, Vec<Connection>>>,
}

impl NetworkClient {
    /// Creates an empty pool. `of_sentinels` is tried if a server rejects the client's credentials.
    #[must_use]
    pub fn new(client: Client, of_sentinels: Option<Credentials>) -> Self {
        Self {
            client,
            of_sentinels,
            waiting: Mutex::default(),
        }
    }

    /// A connection to one server, which the caller then owns.
    ///
    /// # Errors
    /// When the server is unreachable, or rejects the credentials.
    pub async fn connection(&self, address: &str) -> Result<Connection, CallError> {
        let waiting = || {
            let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
            waiting.get_mut(address)?.pop()
        };
        if let Some(connection) = waiting() {
            return Ok(connection);
        }
        match (self.client.connect(address).await, &self.of_sentinels) {
            (Err(CallError::NotLetIn { .. }), Some(credentials)) => {
                let client = Client {
                    credentials: Some(credentials.clone()),
                    ..self.client.clone()
                };
                client.connect(address).await
            }
            (connected, _) => connected,
        }
    }

    pub(crate) async fn send(
        &self,
        address: &str,
        commands: &Pipeline,
    ) -> Result<Vec<Answer>, CallError> {
        let connection = self.connection(address).await?;
        let answers = connection.send(commands).await?;
        let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        waiting
            .entry(address.to_owned())
            .or_default()
            .push(connection);
        Ok(answers)
    }
}

impl QueryTransport for NetworkClient {
    async fn ask(&self, address: &str, queries: &[Query]) -> Result<Vec<Answer>, CallError> {
        let mut commands = Pipeline::new();
        for query in queries {
            query.add_to(&mut commands);
        }
        self.send(address, &commands).await
    }
}

/// A server's address and the queries to send to it.
pub(crate) type AddressedQueries = (String, Vec<Query>);

/// A query session, which remembers the servers that failed to respond.
pub(crate) struct QuerySession<'a, S> {
    servers: &'a S,
    /// The first error of each unresponsive server. These servers are not queried again, because
    /// every attempt would wait for the full timeout.
    silent: RefCell<BTreeMap<String, Problem>>,
}

impl<'a, S: QueryTransport> QuerySession<'a, S> {
    pub(crate) fn new(servers: &'a S) -> Self {
        Self {
            servers,
            silent: RefCell::default(),
        }
    }

    /// Queries several servers concurrently. The results are in the order of `questions`.
    pub(crate) async fn all(
        &self,
        questions: &[AddressedQueries],
    ) -> Vec<Result<Vec<Answer>, Problem>> {
        stream::iter(
            questions
                .iter()
                .map(|(address, queries)| self.one(address, queries)),
        )
        .buffered(AT_ONCE)
        .collect()
        .await
    }

    /// Queries one server, unless it has already failed to respond.
    pub(crate) async fn one(
        &self,
        address: &str,
        queries: &[Query],
    ) -> Result<Vec<Answer>, Problem> {
        if let Some(problem) = self.silent.borrow().get(address) {
            return Err(problem.clone());
        }
        self.servers.ask(address, queries).await.map_err(|error| {
            let problem = Problem::new(address, error.after_address(address));
            let mut silent = self.silent.borrow_mut();
            silent.entry(address.to_owned()).or_insert(problem).clone()
        })
    }

    /// Like `one`, but sends `ASKING` before each query, so that the server also responds for keys
    /// in slots that it is importing.
    pub(crate) async fn one_with_asking(
        &self,
        address: &str,
        queries: &[Query],
    ) -> Result<Vec<Answer>, Problem> {
        let each = queries.iter();
        let queries: Vec<Query> = each
            .flat_map(|query| [Query::Asking, query.clone()])
            .collect();
        let answers = self.one(address, &queries).await?;
        Ok(answers.into_iter().skip(1).step_by(2).collect())
    }
}
