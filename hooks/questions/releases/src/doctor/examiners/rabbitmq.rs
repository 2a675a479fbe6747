//! Examines the nodes and queues of RabbitMQ.

use crate::api::Result;
use crate::doctor::examiner::{Examiner, SETTINGS, Servers, bounded};
use crate::doctor::finding::Diagnosis;
use crate::doctor::{production, rabbitmq, rabbitmq_drift, rabbitmq_flow, rollout, sites};
use crate::families;

pub(super) const EXAMINER: Examiner = Examiner {
    family: &families::rabbitmq::FAMILY,
    servers: |servers, found| Box::pin(examine(servers, found)),
    links: sites::rabbitmq::LINKS,
};

async fn examine(servers: Servers<'_>, found: &mut Diagnosis) -> Result<()> {
    let Servers {
        seen,
        access,
        is_thorough,
        ..
    } = servers;
    let flow = async {
        if is_thorough {
            bounded(rabbitmq_flow::query(seen, access)).await
        } else {
            Ok(<_>::default())
        }
    };
    let (status, queues, flow, survey) = futures::join!(
        bounded(rabbitmq::query(access)),
        bounded(rabbitmq::query_queues(access)),
        flow,
        bounded(rabbitmq_drift::query(seen, access))
    );
    rabbitmq::examine(seen, &status?, found);
    let queues = found.known("queues", queues).unwrap_or_default();
    rabbitmq::examine_queues(seen, &queues, found);
    if is_thorough {
        production::examine_queues(seen, &queues, found);
    }
    let flow = found.known("message flow", flow).unwrap_or_default();
    rabbitmq_flow::examine(seen, &flow, found);
    if let Some(survey) = found
        .known(SETTINGS, survey)
        .filter(|_| rollout::is_settled(seen, found))
    {
        rabbitmq_drift::examine(seen, &survey, found);
    }
    Ok(())
}
