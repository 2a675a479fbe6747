//! The command line of the RocketMQ queries.

use clap::{Args, Subcommand};

use crate::input::arguments::{Access, Output, address};

/// What is asked about clusters of `RocketMQ`.
#[derive(Args, Debug)]
pub struct Rocketmq {
    /// The question.
    #[command(subcommand)]
    pub question: Question,
}

/// A question about clusters of `RocketMQ`.
#[derive(Debug, Subcommand)]
pub enum Question {
    /// List brokers with role, version, permission, throughput, disk usage and replication lag.
    Cluster {
        /// Whom is asked, and how the answer is printed
        #[command(flatten)]
        common: Common,
    },
    /// List topics with queues, permission, ordering, attributes and message counts per broker.
    Topics {
        /// Whom is asked, and how the answer is printed
        #[command(flatten)]
        common: Common,
        /// Show only this topic, with per-queue details
        #[arg(long, value_name = "NAME")]
        topic: Option<String>,
        /// Include RocketMQ's system topics and groups
        #[arg(long)]
        system: bool,
    },
    /// List consumer groups with connected clients, consume type, message model, lag and brokers.
    Groups {
        /// Whom is asked, and how the answer is printed
        #[command(flatten)]
        common: Common,
        /// Show only this consumer group
        #[arg(long, value_name = "NAME")]
        group: Option<String>,
        /// Include RocketMQ's system topics and groups
        #[arg(long)]
        system: bool,
    },
    /// Show consumer lag per group and topic, including retry messages.
    Progress {
        /// Whom is asked, and how the answer is printed
        #[command(flatten)]
        common: Common,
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
        /// Whom is asked, and how the answer is printed
        #[command(flatten)]
        common: Common,
        /// Consumer group name
        #[arg(long, value_name = "NAME")]
        group: String,
        /// Show only this topic
        #[arg(long, value_name = "NAME")]
        topic: Option<String>,
    },
}

impl Question {
    /// What it has in common with all questions.
    pub fn common(&self) -> &Common {
        match self {
            Self::Cluster { common }
            | Self::Topics { common, .. }
            | Self::Groups { common, .. }
            | Self::Progress { common, .. }
            | Self::Offsets { common, .. } => common,
        }
    }
}

/// What all questions about clusters of `RocketMQ` have in common.
#[derive(Args, Debug)]
pub struct Common {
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
    /// How servers are asked
    #[command(flatten)]
    pub access: Access,
    /// Output format
    #[arg(long, short, value_enum, default_value_t = Output::Text)]
    pub output: Output,
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        asked: Rocketmq,
    }

    #[test]
    fn name_servers_are_given_in_one_list_or_in_several() {
        let asked = |servers: &[&str]| {
            let words = ["rocketmq", "progress", "--group", "billing"];
            let words = words.iter().chain(servers);
            let Line { asked } = Line::try_parse_from(words)?;
            let Question::Progress { common, group, .. } = asked.question else {
                panic!("not progress");
            };
            assert_eq!(group.as_deref(), Some("billing"));
            assert_eq!(common.output, Output::Text);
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
