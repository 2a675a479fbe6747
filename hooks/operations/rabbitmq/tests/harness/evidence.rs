//! Missing or outdated evidence does not let a scale-in forget a node.

use midships_client_rabbitmq::QueueType;
use midships_client_rabbitmq::definitions::DefinitionId;
use midships_engine::step::Phase;
use midships_model::rabbitmq::version::Version::V4_3;
use serde_json::json;

use crate::helm::Release;
use crate::simulator::Process;

fn shrinking() -> Release {
    let mut release = Release::running(5, V4_3);
    release.values.replicas = 3;
    release
}

#[test]
fn a_queue_of_an_unknown_type_is_not_empty() {
    let mut release = shrinking();
    release.edit(|cluster| {
        cluster.add_queue("invoices", QueueType::Classic, &[4], 7);
        cluster.unreadable.insert("invoices")
    });
    assert!(release.refusal().contains("invoices"));
}

#[test]
fn a_stream_without_known_replicas_may_be_on_the_removed_node() {
    let mut release = shrinking();
    release.edit(|cluster| {
        cluster.add_queue("events", QueueType::Stream, &[4], 7);
        cluster.unreadable.insert("events")
    });
    assert!(
        release
            .upgrade()
            .unwrap_err()
            .contains("does not report its replicas")
    );
    release.edit(|cluster| cluster.unreadable.clear());
    release.upgrade().unwrap();
    assert_eq!(release.cluster().queues["events"].messages, 7);
}

#[test]
fn the_check_of_an_interrupted_scale_in_does_not_cover_later_messages() {
    let mut release = shrinking();
    // The first two points are in the move of the classic queue. The third is between the order to leave and `stop_app`.
    release.edit(|cluster| cluster.cut = Some(3));
    release.job(Phase::Before).unwrap_err();
    release.edit(|cluster| {
        cluster.cut = None;
        cluster.add_queue("invoices", QueueType::Classic, &[4], 7);
        let pod = cluster.pods.get_mut(&4).unwrap();
        assert_eq!((pod.process, pod.admits_clients), (Process::Running, false));
        pod.process = Process::AppStopped;
    });
    assert!(release.upgrade().unwrap_err().contains("unknown number"));
    release.values.replicas = 5;
    release.upgrade().unwrap();
    release.assert_healthy();
    assert_eq!(release.cluster().queues["invoices"].messages, 7);
}

#[test]
fn self_healing_keeps_a_member_whose_retained_messages_are_unknown() {
    let mut release = shrinking();
    release.values.plugins.push("rabbitmq_mqtt".to_owned());
    release.edit(|cluster| cluster.queues.remove("classic"));
    release.apply();
    release.wait(10);
    release.heal();
    assert_eq!(release.cluster().members.len(), 5);
}

#[test]
fn an_unreadable_list_of_displaced_queues_is_kept() {
    let mut release = shrinking();
    let (list, fields) = (
        DefinitionId::Parameter("midships-displaced-queues".to_owned()),
        json!({"value": "[{"}),
    );
    release.edit(|cluster| cluster.definitions.insert(list.clone(), fields.clone()));
    assert!(
        release
            .upgrade()
            .unwrap_err()
            .contains("clear_global_parameter")
    );
    assert_eq!(release.cluster().definitions[&list], fields);
}
