//! The registry entry of the RabbitMQ family, and the connection to its nodes.

use std::time::Duration;

use midships_client_rabbitmq::{Client, INTERNAL_USER, MANAGEMENT_PORT};
use midships_model::desired::DesiredRelease;
use midships_model::rabbitmq::CHART;
use midships_model::rabbitmq::version::Version;
use midships_questions_rabbitmq::lists::{ListedResource, ResourceListing};
use midships_questions_rabbitmq::queues::Filter;
use midships_questions_rabbitmq::{Endpoint, Queues, Status, TargetNodes};
use serde_json::Value;

use crate::access::ReleaseConnectionInfo;
use crate::api::{Result, UserFacingError};
use crate::family::{Family, QueryEndpoint, QueryReport};

/// Time limit of one request. During a partition, a node responds only after its calls to the other side have timed out.
pub const TIMEOUT: Duration = Duration::from_secs(15);
/// The maximum number of items in one listing, which bounds the console's memory use.
pub(crate) const MAX_QUEUES: usize = 10_000;

/// The RabbitMQ family.
pub const FAMILY: Family = Family {
    name: "RabbitMQ",
    charts: &[CHART],
    operation_charts: &[],
    secrets: |desired| vec![secret(desired)],
    entrance: |_| ("server", MANAGEMENT_PORT),
    neighbor: |_| None,
    workloads: |_, values| vec![("server", 1, values.replicas().unwrap_or(0))],
    version: |values| {
        let number = values.version().trim_start_matches("RabbitMQ ");
        format!("RabbitMQ {number}")
    },
    end_of_support: |values| {
        let version: Version = values.known_version()?;
        let name = version.name();
        (!version.support().is_maintained())
            .then(|| format!("community support for RabbitMQ {name} has ended"))
    },
    lacks_failover: |_, values| {
        (values.replicas() < Some(3))
            .then_some("fewer than three nodes keep no majority when one fails")
    },
    has_standbys: false,
    topology: |access| Box::pin(topology(access)),
    listings: &[
        QueryEndpoint {
            path: "connections",
            id: "listConnections",
            summary: "List RabbitMQ connections.",
            query: |access| Box::pin(list(access, ListedResource::Connections)),
        },
        QueryEndpoint {
            path: "consumers",
            id: "listConsumers",
            summary: "List RabbitMQ consumers.",
            query: |access| Box::pin(list(access, ListedResource::Consumers)),
        },
        QueryEndpoint {
            path: "bindings",
            id: "listBindings",
            summary: "List RabbitMQ bindings.",
            query: |access| Box::pin(list(access, ListedResource::Bindings)),
        },
        QueryEndpoint {
            path: "shovels",
            id: "listShovels",
            summary: "List RabbitMQ shovels.",
            query: |access| Box::pin(list(access, ListedResource::Shovels)),
        },
    ],
    restart_refusal: midships_model::charts::restart_refusal,
};

fn secret(desired: &DesiredRelease<Value>) -> String {
    format!("{}-hook", desired.full_name)
}

/// Creates a management API client that logs in as the hook's internal user, and returns it with
/// the addresses of the release's server pods.
///
/// # Errors
/// When the release is not RabbitMQ, its password is unusable, or no server pod has an IP address.
pub fn connect(access: &ReleaseConnectionInfo) -> Result<(Client, TargetNodes)> {
    let DesiredRelease { chart, release, .. } = &access.desired;
    if chart != CHART {
        return Err(UserFacingError::absent(format!(
            "release {release} uses chart {chart}, not {CHART}"
        )));
    }
    let password = access.secret(&secret(&access.desired), "password")?;
    let client = Client::new(INTERNAL_USER, password.into(), TIMEOUT)
        .map_err(|error| UserFacingError::unusable(error.to_string()))?;
    let places = access.places();
    let endpoints: Vec<_> = access
        .addresses("server", MANAGEMENT_PORT)?
        .into_iter()
        .filter_map(|name| {
            Some(Endpoint {
                address: places.find(&name).ok()?,
                name,
            })
        })
        .collect();
    if endpoints.is_empty() {
        return Err(UserFacingError::conflict(
            "no server pod has started yet; check the release's Events",
        ));
    }
    let expected_members = access
        .desired
        .view()
        .replicas()
        .and_then(|count| count.try_into().ok());
    // Turn off discovery of other members. Their node names come from the servers, so connecting to
    // them could lead outside the release.
    Ok((
        client,
        TargetNodes {
            endpoints,
            discover: false,
            expected_members,
        },
    ))
}

async fn topology(access: &ReleaseConnectionInfo) -> Result<QueryReport> {
    let (client, scope) = connect(access)?;
    QueryReport::of(&Status::ask(&client, &scope).await)
}

/// Lists a limited number of queues, from a page of the management API on.
///
/// # Errors
/// As [`connect`].
pub async fn queues(access: &ReleaseConnectionInfo, page: u32) -> Result<QueryReport> {
    let (client, scope) = connect(access)?;
    let filter = Filter {
        limit: Some(MAX_QUEUES),
        ..Filter::default()
    };
    QueryReport::of(&Queues::ask_from(&client, &scope, &filter, page).await)
}

async fn list(access: &ReleaseConnectionInfo, kind: ListedResource) -> Result<QueryReport> {
    let (client, scope) = connect(access)?;
    QueryReport::of(&ResourceListing::ask(&client, &scope, kind, None, MAX_QUEUES).await)
}
