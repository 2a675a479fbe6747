//! Rules for the entries that move messages: dead-lettering and shovels.

use super::cluster::IS_VERSION_3;
use super::topology::{QUEUE_TYPE, QUEUES, VHOST, in_vhost};
use crate::rules::prelude::*;

const LIMIT: Int = int("{item}.deliveryLimit");

pub(super) const DELIVERY_LIMIT_APPLIES: Rule = Rule {
    id: "delivery-limit-applies",
    allowed: "a limit on a quorum queue only, and -1 only from version 4.0",
    hint: "remove deliveryLimit; other queue types and version 3.13 have no limit by default",
    check: each(
        "topology.queues",
        &reject(LIMIT).when(&[any(&[
            all(&[LIMIT.is_set(), QUEUE_TYPE.is("quorum").not()]),
            all(&[LIMIT.below(&number(0)), IS_VERSION_3]),
        ])]),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"topology":{"queues":[{"name":"a","deliveryLimit":-1}]}}"#),
        refused(
            r#"{"topology":{"queues":[{"name":"a","type":"classic","deliveryLimit":5}]}}"#,
            &["topology.queues[0].deliveryLimit"],
        ),
    ],
};

const EXCHANGE: Text = text("{item}.deadLetterExchange");
const ROUTING_KEY: Text = text("{item}.deadLetterRoutingKey");
const BOUND_EXCHANGES: ListKeyIndex = ListKeyIndex {
    name: "bound",
    list: "topology.bindings",
    key: in_vhost!(text("{item}.source")),
};

pub(super) const DEAD_LETTERS_HAVE_A_TARGET: Rule = Rule {
    id: "dead-letters-have-a-target",
    allowed: "an exchange with a declared binding, or else another declared queue, in the same \
        virtual host; streams have no dead letters",
    hint: "correct the name, or declare the target, because unroutable dead letters are dropped",
    check: each(
        "topology.queues",
        &group(&[
            reject(EXCHANGE).when(&[
                EXCHANGE.is_set(),
                any(&[
                    QUEUE_TYPE.is("stream"),
                    BOUND_EXCHANGES.contains(&in_vhost!(EXCHANGE)).not(),
                ]),
            ]),
            reject(ROUTING_KEY).when(&[
                ROUTING_KEY.is_set(),
                EXCHANGE.is_set().not(),
                any(&[
                    QUEUE_TYPE.is("stream"),
                    ROUTING_KEY.equals(&ITEM_NAME),
                    QUEUES.contains(&in_vhost!(ROUTING_KEY)).not(),
                ]),
            ]),
        ]),
    ),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"topology":{"queues":[{"name":"a","deadLetterRoutingKey":"b"},
            {"name":"b","deadLetterExchange":"amq.fanout"}],
            "bindings":[{"source":"amq.fanout","destination":"a"}]}}"#,
        ),
        refused(
            r#"{"topology":{"queues":[{"name":"a","deadLetterRoutingKey":"a"},
            {"name":"b","deadLetterExchange":"c"}]}}"#,
            &[
                "topology.queues[0].deadLetterRoutingKey",
                "topology.queues[1].deadLetterExchange",
            ],
        ),
    ],
};

const IS_LOOP: Bool = all(&[
    is_set("{item}.sourceSecretName").not(),
    is_set("{item}.destinationSecretName").not(),
    text("{item}.destinationQueue").equals(&text("{item}.sourceQueue")),
]);

pub(super) const SHOVELS_HAVE_A_DESTINATION: Rule = Rule {
    id: "shovels-have-a-destination",
    allowed: "a shovel with either a destination queue other than its source, or an exchange",
    hint: "set destinationQueue or destinationExchange; for another cluster, also set \
        sourceSecretName or destinationSecretName",
    check: each(
        "topology.shovels",
        &report("{item}", ITEM_NAME).when(&[any(&[
            IS_LOOP,
            is_set("{item}.destinationQueue").equals(&is_set("{item}.destinationExchange")),
        ])]),
    ),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"plugins":["rabbitmq_shovel"],"topology":{"shovels":[
            {"name":"a","sourceQueue":"a","sourceSecretName":"a","destinationQueue":"a"}]}}"#,
        ),
        refused(
            r#"{"plugins":["rabbitmq_shovel"],"topology":{"shovels":[{"name":"a","sourceQueue":"a"},
            {"name":"b","sourceQueue":"b","destinationQueue":"b"}]}}"#,
            &["topology.shovels[0]", "topology.shovels[1]"],
        ),
    ],
};
