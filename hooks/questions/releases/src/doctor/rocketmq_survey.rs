//! Reads the settings, topics and routes of a RocketMQ release, in the form that its operations read them.

use std::collections::BTreeMap;

use futures::future::join_all;
use futures::{StreamExt, stream};
use kube::ResourceExt;
use midships_client_rocketmq::system::DEAD_LETTER_PREFIX;
use midships_client_rocketmq::{CallError, Request};
use midships_engine::step::{Operation, RequestFailure, Responses};
use midships_model::rocketmq::PROXY_REMOTING_PORT;
use midships_model::rocketmq::controllers::CONTROLLER_PORT;
use midships_operations_rocketmq::declare_topics::DeclareTopics;
use midships_operations_rocketmq::view::{ObservationReader, ask_elections, settings_query};
use midships_operations_rocketmq::{Answer, Broker, DesiredRelease, Phase, Query};
use midships_questions_rocketmq::AdminTransport;
use rustls::pki_types::CertificateDer;

use super::observation::ReleaseSnapshot;
use crate::access::ReleaseConnectionInfo;
use crate::api::Result;
use crate::families::rocketmq::{RocketmqPodClient, connect};

const AT_ONCE: usize = 16;
/// The maximum number of topics whose routes are read, and of groups whose dead letters are read.
/// Each costs one request per server.
const MAX_TOPICS: usize = 32;

/// The desired state of a RocketMQ release, and the responses of its name servers and brokers.
pub(super) struct ClusterSnapshot {
    pub desired: DesiredRelease,
    pub answers: Responses<Query, Answer>,
    /// The certificates of the controllers and proxies, by pod.
    pub certificates: BTreeMap<String, CertificateDer<'static>>,
}

impl ClusterSnapshot {
    pub(crate) fn view(&self) -> ObservationReader<'_> {
        ObservationReader::new(&self.answers)
    }

    /// Builds the operation that creates the topics and consumer groups from the Helm values, as
    /// the `reconcile` command runs it.
    pub(crate) fn declaration(&self) -> DeclareTopics {
        DeclareTopics::new(self.desired.clone(), Phase::After)
    }

    /// The brokers that report themselves as masters (broker ID 0).
    pub(crate) fn masters(&self) -> impl Iterator<Item = &Broker> {
        self.desired.brokers.iter().filter(|broker| {
            self.view()
                .settings(&broker.address)
                .is_ok_and(|settings| settings.id() == Some(0))
        })
    }

    /// Returns the queries that have not been sent yet. Each round depends on the earlier
    /// responses.
    fn queries(&self) -> Vec<Query> {
        let mut queries = self.declaration().observe(&self.answers);
        queries.extend(self.desired.brokers.iter().map(settings_query));
        for broker in &self.desired.brokers {
            queries.extend(ask_elections(&self.desired.controllers, &broker.name));
        }
        for server in &self.desired.name_servers {
            let topics = self.desired.declared.topics.iter().take(MAX_TOPICS);
            queries.extend(topics.map(|topic| {
                Query::rocketmq(
                    server,
                    Request::TopicRoute {
                        topic: topic.name.clone(),
                    },
                )
            }));
        }
        for Broker { address, .. } in self.masters() {
            queries.push(Query::rocketmq(address, Request::RuntimeInformation));
            let topics = self
                .view()
                .topic_configurations(address)
                .into_iter()
                .flat_map(BTreeMap::keys);
            let dead_letters = topics
                .filter(|topic| topic.starts_with(DEAD_LETTER_PREFIX))
                .take(MAX_TOPICS);
            queries.extend(dead_letters.map(|topic| {
                Query::rocketmq(
                    address,
                    Request::TopicStatistics {
                        topic: topic.clone(),
                    },
                )
            }));
        }
        self.answers.unasked(queries)
    }
}

pub(super) async fn query(
    seen: &ReleaseSnapshot,
    access: &ReleaseConnectionInfo,
) -> Result<ClusterSnapshot> {
    let (pods, _) = connect(access)?;
    let mut survey = ClusterSnapshot {
        desired: DesiredRelease::of(&seen.typed()?, None),
        answers: Responses::new(0, BTreeMap::new()),
        certificates: BTreeMap::new(),
    };
    let is_ready = |address: &str| {
        access.places().pod_of(address).is_some_and(|pod| {
            seen.is_ready(&pod) || seen.pods.iter().all(|own| own.name_any() != pod)
        })
    };
    let mut queries = survey.queries();
    while !queries.is_empty() {
        let answers = stream::iter(queries).map(async |query| {
            let answer = match &query {
                // Query only ready pods. A request to an unready pod would probably time out, and
                // another check reports that pod.
                Query::Rocketmq { address, request } if is_ready(address) => pods
                    .call(address, request)
                    .await
                    .map_err(|error: CallError| error.to_string()),
                _ => Err("it is not ready".to_owned()),
            };
            let unanswered = |why| RequestFailure {
                object: query.object(),
                why,
            };
            let answer = answer.map(Answer::Rocketmq).map_err(unanswered);
            (query, answer)
        });
        survey
            .answers
            .answers
            .extend(answers.buffered(AT_ONCE).collect::<Vec<_>>().await);
        queries = survey.queries();
    }
    if seen.tls.is_some() {
        survey.certificates = certificates(seen, &pods).await;
    }
    Ok(survey)
}

async fn certificates(
    seen: &ReleaseSnapshot,
    pods: &RocketmqPodClient,
) -> BTreeMap<String, CertificateDer<'static>> {
    let servers = [
        ("controller", CONTROLLER_PORT),
        ("proxy", PROXY_REMOTING_PORT),
    ]
    .into_iter()
    .flat_map(|(component, port)| {
        seen.pods_of(component)
            .map(move |pod| (pod.name_any(), port))
    });
    let presented = servers
        .filter(|(pod, _)| seen.is_ready(pod))
        .map(async |(pod, port)| {
            let certificate = pods.certificate(&format!("{pod}:{port}")).await?;
            Some((pod, certificate))
        });
    join_all(presented).await.into_iter().flatten().collect()
}
