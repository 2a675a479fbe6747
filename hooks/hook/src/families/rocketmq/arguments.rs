//! The command line of the RocketMQ queries.

use clap::{ArgGroup, Args, Subcommand};
use jiff::Timestamp;
use midships_actions::rocketmq::destination::ConsumerType;
use midships_actions::rocketmq::reset::{ResetPosition, ResetTarget};

use crate::input::arguments::{SecretMounts, address};
use crate::input::times;
use crate::kubernetes::write::ApprovalFlags;
use crate::output::context::OutputFormat;

/// The arguments of the `rocketmq` command.
#[derive(Args, Debug)]
pub(crate) struct RocketmqArguments {
    /// The subcommand to run.
    #[command(subcommand)]
    pub question: QueryCommand,
}

/// The subcommands that inspect a RocketMQ cluster.
#[derive(Debug, Subcommand)]
pub(crate) enum QueryCommand {
    /// List brokers with role, version, permission, throughput, disk usage and replication lag.
    Cluster {
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
    },
    /// List topics with queues, permission, ordering, attributes and message counts per broker.
    Topics {
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Show only this topic, with per-queue details
        #[arg(long, value_name = "NAME")]
        topic: Option<String>,
        /// Include RocketMQ's system topics and groups
        #[arg(long)]
        system: bool,
    },
    /// List consumer groups with connected clients, consume type, message model, lag and brokers.
    Groups {
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Show only this consumer group
        #[arg(long, value_name = "NAME")]
        group: Option<String>,
        /// Include RocketMQ's system topics and groups
        #[arg(long)]
        system: bool,
    },
    /// Show consumer lag per group and topic, including retry messages.
    Progress {
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Show only this consumer group, with per-queue details
        #[arg(long, value_name = "NAME")]
        group: Option<String>,
        /// Show only this topic, with per-queue details
        #[arg(long, value_name = "NAME")]
        topic: Option<String>,
        /// Include RocketMQ's system topics and groups
        #[arg(long)]
        system: bool,
    },
    /// Show a consumer group's offset and last consume time for each queue.
    Offsets {
        /// Connection and output options
        #[command(flatten)]
        common: CommonOptions,
        /// Consumer group name
        #[arg(long, value_name = "NAME")]
        group: String,
        /// Show only this topic
        #[arg(long, value_name = "NAME")]
        topic: Option<String>,
    },
    /// Find messages by ID, key or time, and show which groups have consumed them.
    Message(FindArguments),
    /// List a consumer group's dead letters.
    DeadLetters(DeadLettersArguments),
    /// Resend a consumer group's dead letters to that group only, in a Job.
    Resend(ResendArguments),
    /// Move a stopped consumer group to a time, the start or the end.
    ResetOffset(ResetOffsetArguments),
}

/// The options for printing a list of messages.
#[derive(Args, Debug)]
pub(crate) struct ListOptions {
    /// The most messages to list
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    pub limit: u64,
    /// Also print each message's body and properties
    #[arg(long)]
    pub body: bool,
}

#[derive(Args, Debug)]
#[command(group(ArgGroup::new("wanted").required(true).multiple(true).args(["id", "key", "since"])))]
pub(crate) struct FindArguments {
    #[command(flatten)]
    pub common: CommonOptions,
    /// Topic to search [default with --id or --key: all application topics]
    #[arg(long, value_name = "NAME", required_unless_present_any = ["id", "key"])]
    pub topic: Option<String>,
    /// Message ID or offset message ID, or the comma-separated IDs of a batch
    #[arg(long, conflicts_with = "key")]
    pub id: Option<String>,
    /// One of the message's keys
    #[arg(long)]
    pub key: Option<String>,
    /// Earliest store time: RFC 3339, or such as "10m ago"
    #[arg(long, value_name = "TIME", value_parser = times::parse)]
    pub since: Option<Timestamp>,
    /// Store time before which the search ends
    #[arg(long, value_name = "TIME", value_parser = times::parse)]
    pub until: Option<Timestamp>,
    #[command(flatten)]
    pub listing: ListOptions,
}

#[derive(Args, Debug)]
pub(crate) struct DeadLettersArguments {
    #[command(flatten)]
    pub common: CommonOptions,
    /// Consumer group name
    #[arg(long, value_name = "NAME")]
    pub group: String,
    #[command(flatten)]
    pub listing: ListOptions,
}

#[derive(Args, Debug)]
pub(crate) struct ResendArguments {
    #[command(flatten)]
    pub common: CommonOptions,
    /// Consumer group name
    #[arg(long, value_name = "NAME", conflicts_with = "name_servers")]
    pub group: String,
    /// Also resend the dead letters that were resent before
    #[arg(long)]
    pub again: bool,
    /// Send to the retry topics of `push` consumers, or of `pop` and gRPC consumers [default: detected; the preview shows it]
    #[arg(long, value_name = "TYPE")]
    pub consumer_type: Option<ConsumerType>,
    #[command(flatten)]
    pub approval: ApprovalFlags,
}

#[derive(Args, Debug)]
pub(crate) struct ResetOffsetArguments {
    #[command(flatten)]
    pub common: CommonOptions,
    /// Consumer group name
    #[arg(long, value_name = "NAME")]
    pub group: String,
    /// Reset only this topic [default: all in which the group has offsets]
    #[arg(long, value_name = "NAME", conflicts_with = "offsets")]
    pub topic: Option<String>,
    /// `start`, `end`, or a time: RFC 3339, or such as "10m ago"
    #[arg(long, visible_alias = "at", value_name = "WHERE", value_parser = target, required_unless_present = "offsets", conflicts_with = "offsets")]
    pub to: Option<ResetTarget>,
    /// Exact offsets, as in the printed undo command
    #[arg(long, value_name = "TOPIC/BROKER/QUEUE=OFFSET", value_delimiter = ',')]
    pub offsets: Vec<ResetPosition>,
    #[command(flatten)]
    pub approval: ApprovalFlags,
}

fn target(text: &str) -> Result<ResetTarget, String> {
    Ok(match text {
        "start" => ResetTarget::Start,
        "end" => ResetTarget::End,
        time => match times::parse(time).map_err(|why| format!("{why}; or `start` or `end`"))? {
            future if future > Timestamp::now() => {
                return Err("it is in the future; to skip all messages, use `end`".to_owned());
            }
            time => ResetTarget::Time(time.as_millisecond()),
        },
    })
}

impl QueryCommand {
    /// The options that all RocketMQ queries share.
    pub(crate) fn common(&self) -> &CommonOptions {
        match self {
            Self::Cluster { common }
            | Self::Topics { common, .. }
            | Self::Groups { common, .. }
            | Self::Progress { common, .. }
            | Self::Offsets { common, .. }
            | Self::Message(FindArguments { common, .. })
            | Self::DeadLetters(DeadLettersArguments { common, .. })
            | Self::Resend(ResendArguments { common, .. })
            | Self::ResetOffset(ResetOffsetArguments { common, .. }) => common,
        }
    }
}

/// The connection and output options that all RocketMQ queries share.
#[derive(Args, Debug)]
pub(crate) struct CommonOptions {
    /// Helm release name. Pods and credentials are read from Kubernetes
    #[arg(value_name = "RELEASE", required_unless_present = "name_servers", conflicts_with_all = ["name_servers", "credentials", "tls"])]
    pub release: Option<String>,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
    /// Name server addresses (repeatable). All are queried, and differences between them are reported
    #[arg(
        long,
        value_delimiter = ';',
        value_parser = address,
        value_name = "HOST:PORT[;HOST:PORT]"
    )]
    pub name_servers: Vec<String>,
    /// Show only this cluster
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// The credentials and certificates for connecting to the servers
    #[command(flatten)]
    pub access: SecretMounts,
    /// Output format
    #[arg(long, short, value_enum, default_value_t = OutputFormat::Text)]
    pub output: OutputFormat,
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        asked: RocketmqArguments,
    }

    #[test]
    fn name_servers_are_given_in_one_list_or_in_several() {
        let asked = |servers: &[&str]| {
            let words = ["rocketmq", "progress", "--group", "billing"];
            let words = words.iter().chain(servers);
            let Line { asked } = Line::try_parse_from(words)?;
            let QueryCommand::Progress { common, group, .. } = asked.question else {
                panic!("not progress");
            };
            assert_eq!(group.as_deref(), Some("billing"));
            assert_eq!(common.output, OutputFormat::Text);
            Ok::<_, clap::Error>(common.name_servers)
        };
        let expected = ["a:1", "b:2"];
        assert_eq!(asked(&["--name-servers", "a:1;b:2"]).unwrap(), expected);
        let twice = ["--name-servers", "a:1", "--name-servers", "b:2"];
        assert_eq!(asked(&twice).unwrap(), expected);
        for wrong in ["a", "a:0", ":1", "a:1,b:2", ""] {
            assert!(asked(&["--name-servers", wrong]).is_err(), "{wrong}");
        }
        assert!(asked(&[]).is_err());
    }
}
