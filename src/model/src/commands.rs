//! The commands of `midships` and of `kubectl midships`, by task. Both programs print their help from this list.

use std::fmt::Write;

/// Each heading, followed by its commands with their summaries.
const LISTING: &str = "\
Install and change:
  install              Install a chart: publish or load the hook image, then run Helm
  upgrade              Preview a change of a release, then make it with Helm
  rollback             Preview the return to an earlier revision, then make it with Helm
Diagnose:
  doctor               List what is wrong, worst first, with commands to paste
  releases             List the releases and their health
  topology             Show roles, replication links, lag and slots
  logs                 Print logs, with credentials and user data masked
  status               Show a release's journal and lease holder
  operations           List running and past operations
  watch                Follow a release's operations until they finish
  report               Write an archive for a bug report
Operate:
  restart              Restart one pod, or all pods in a rolling restart
  switchover           Move the master role to a replica
  rebalance            Spread RabbitMQ queue leaders across the nodes
  rebuild              Delete a pod's PVC, and refill the new one from its peers
  recover-controllers  Register RocketMQ brokers with controllers that have lost their volumes
  reconcile            Run the post-upgrade Job again
  unlock               Mark a pending Helm release as failed
Back up and restore:
  backup               Create, list, verify and restore backups
Work with keys, queues, messages and clients:
  cli                  Open the server's own client, logged in
  redis                Query Redis or Valkey, or change keys and clients
  rabbitmq             Query RabbitMQ, or change queues and connections
  rocketmq             Query RocketMQ, or change offsets and dead letters
Prepare values:
  form                 Fill in an install form in your browser
  check                Validate values files, without Helm or a cluster
  change               Preview the effects of a values change, without a cluster
  import               Translate other charts' values, operator resources or server configuration
Build and publish charts:
  generate             Generate the Helm charts and form schemas
  offering             Generate a chart with a reduced form from an offering file
  package              Package the charts as reproducible Helm archives
  publish              Push the charts, and optionally their images, to an OCI registry
  image                Build the hook or console image as a tar archive
  index                Create or update index.yaml for an HTTP chart repository
  post-render          Apply a policy to manifests (Helm post-renderer)
Other:
  plan                 Print the steps that a hook Job would take
  completions          Print a shell completion script
";

/// The names of all commands.
pub fn names() -> impl Iterator<Item = &'static str> {
    LISTING.lines().filter_map(name)
}

fn name(line: &str) -> Option<&str> {
    line.strip_prefix("  ")?.split(' ').next()
}

/// A clap help template that lists the commands that `has` accepts, because clap has only one heading for subcommands.
pub fn help_template(has: impl Fn(&str) -> bool) -> String {
    let (mut template, mut heading) = (
        "{about-with-newline}\n{usage-heading} {usage}\n".to_owned(),
        None,
    );
    for line in LISTING.lines() {
        match name(line) {
            None => heading = Some(line),
            Some(name) if has(name) => {
                // Writing to a String cannot fail.
                let _ = heading.take().map(|it| writeln!(template, "\n{it}"));
                let _ = writeln!(template, "{line}");
            }
            Some(_) => {}
        }
    }
    template + "\nOptions:\n{options}{after-help}"
}
