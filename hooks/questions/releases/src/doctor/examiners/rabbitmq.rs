//! Examines the nodes and queues of RabbitMQ.

use crate::api::Result;
use crate::doctor::examiner::{ProductChecks, SETTINGS, ServerQueryContext, with_server_timeout};
use crate::doctor::finding::Diagnosis;
use crate::doctor::{production, rabbitmq, rabbitmq_drift, rabbitmq_flow, rollout, sites};
use crate::families;

pub(super) const EXAMINER: ProductChecks = ProductChecks {
    family: &families::rabbitmq::FAMILY,
    servers: |servers, found| Box::pin(examine(servers, found)),
    links: sites::rabbitmq::LINKS,
};

async fn examine(servers: ServerQueryContext<'_>, found: &mut Diagnosis) -> Result<()> {
    let ServerQueryContext {
        seen,
        access,
        is_thorough,
        ..
    } = servers;
    let flow = async {
        if is_thorough {
            with_server_timeout(rabbitmq_flow::query(seen, access)).await
        } else {
            Ok(<_>::default())
        }
    };
    let (status, queues, flow, survey) = futures::join!(
        with_server_timeout(rabbitmq::query(access)),
        with_server_timeout(rabbitmq::query_queues(access)),
        flow,
        with_server_timeout(rabbitmq_drift::query(seen, access))
    );
    rabbitmq::examine(seen, &status?, found);
    let queues = found.value_or_record("queues", queues).unwrap_or_default();
    rabbitmq::examine_queues(seen, &queues, found);
    if is_thorough {
        production::examine_queues(seen, &queues, found);
    }
    let flow = found
        .value_or_record("message flow", flow)
        .unwrap_or_default();
    rabbitmq_flow::examine(seen, &flow, found);
    if let Some(survey) = found
        .value_or_record(SETTINGS, survey)
        .filter(|_| rollout::is_settled(seen, found))
    {
        rabbitmq_drift::examine(seen, &survey, found);
    }
    Ok(())
}
