//! Registers the RocketMQ charts and their subcommands.

mod adapter;
mod arguments;
pub(crate) mod backup;
mod check;
mod copies;
mod counts;
mod credentials;
mod handover;
mod leftovers;
mod live_settings;
mod members;
mod messages;
mod preflight;
mod queries;
mod release;
mod renewal;
pub(crate) mod restore;
mod service_address;
pub(crate) mod store;
mod tls;
mod users;
pub(crate) mod wanted;

use clap::Subcommand;
use midships_model::{rocketmq, rocketmq_topic_transfer};

use self::wanted::{ClusterValues, DesiredRelease};
use super::registration::{
    Chart, DataLossOptInField, FamilyCommand, ProductFamily, SubcommandRegistration,
};
use crate::input::arguments::JobInput;
use crate::output::exit::Exit;

/// The RocketMQ entry in the registry of product families.
pub(crate) const FAMILY: ProductFamily = ProductFamily {
    charts: &[
        Chart {
            discard_fields: &[
                DataLossOptInField {
                    path: "brokers.discardUnreadMessages",
                    covers_scale_in: true,
                    covers_loss: true,
                    sizes: |values| {
                        [
                            values.brokers().groups(),
                            values.brokers().replicas_per_group(),
                        ]
                    },
                },
                DataLossOptInField::for_scale_in("brokers.discardDeadLetters"),
            ],
            migration: "transfer the topics there",
            ..Chart::cluster::<rocketmq::Values>(|file| {
                Ok(Box::new(DesiredRelease::Rocketmq {
                    file: Box::new(ClusterValues::read(file)?),
                }))
            })
        },
        Chart::operation::<rocketmq_topic_transfer::Values>(|file| {
            Ok(Box::new(DesiredRelease::TopicTransfer(Box::new(
                file.typed()?,
            ))))
        }),
    ],
    secret: release::secret,
    commands: SubcommandRegistration::of::<RocketmqCommand>(),
    task: Some(messages::resend_in_job),
};

/// The RocketMQ subcommands.
#[derive(Debug, Subcommand)]
pub(crate) enum RocketmqCommand {
    /// Send a test message to each RocketMQ master and read it back (used by `helm test`).
    #[command(hide = true)]
    Check(JobInput),
    /// Query the brokers, topics, consumer groups and messages of any RocketMQ cluster, resend dead letters, and reset offsets.
    Rocketmq(Box<arguments::RocketmqArguments>),
    /// Write the load balancer address of a Service to a file (used before brokers start).
    #[command(hide = true)]
    ServiceAddress(service_address::ServiceAddressArguments),
}

impl FamilyCommand for RocketmqCommand {
    fn run(self) -> Exit {
        match self {
            Self::Check(arguments) => check::check(&arguments),
            Self::Rocketmq(arguments) => queries::ask(&arguments),
            Self::ServiceAddress(arguments) => arguments.run(),
        }
    }
}
