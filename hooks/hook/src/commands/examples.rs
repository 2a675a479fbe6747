//! The examples on the help pages.

use clap::Command;

/// Each line appears in the help of the command that it starts with.
const EXAMPLES: &str = "\
doctor orders -n shop
doctor --all-namespaces -o json
releases --all-namespaces
topology orders
logs orders --tail 100
status orders
operations orders -o json
watch orders
report orders --out report.tar.gz
cli orders -- get cart:42
restart orders
switchover orders --to orders-redis-1
rebalance events
rebuild orders orders-redis-1
recover-controllers demo
reconcile orders
unlock orders
plan --desired desired.json --phase before
completions bash
backup create orders
backup list orders
backup verify orders
backup keys orders --depth 2
backup history orders --keys 'cart:*' --since '2h ago'
backup drill orders
backup restore orders --at '10m ago' --keys 'cart:*'
backup download --store s3://backups/midships/shop/orders-redis --out files
redis topology orders
redis slots orders --keys
redis keys orders --pattern 'cart:*'
redis value orders cart:42
redis big-keys orders --separators :
redis slow-log orders
redis clients orders
redis delete orders cart:42 --yes
redis expire orders cart:42 --seconds 3600 --yes
redis kill-client orders --user reports --dry-run
redis kill-script orders
redis unpause orders
rocketmq cluster demo
rocketmq topics demo
rocketmq groups demo
rocketmq progress demo --group billing
rocketmq offsets demo --group billing
rocketmq message demo --topic orders --key order-42
rocketmq dead-letters demo --group billing
rocketmq resend demo --group billing --dry-run
rocketmq reset-offset demo --group billing --to end --dry-run
rabbitmq status events
rabbitmq queues events
rabbitmq connections events
rabbitmq consumers events
rabbitmq bindings events
rabbitmq shovels events
rabbitmq close-connection events --name '10.0.0.7:51234 -> 10.0.0.9:5672'
rabbitmq purge events --queue orders --dry-run
rabbitmq redrive events --queue orders.dead --to orders";

/// Adds the examples to the help of each command. `name` is how the user has started the program.
pub(super) fn add_to_help(program: Command, name: &str) -> Command {
    program.mut_subcommands(|command| add(command, name, ""))
}

fn add(command: Command, program: &str, parents: &str) -> Command {
    let path = format!("{parents}{} ", command.get_name());
    if command.has_subcommands() {
        return command.mut_subcommands(|child| add(child, program, &path));
    }
    let own = EXAMPLES.lines().filter(|line| line.starts_with(&path));
    let lines: Vec<_> = own.map(|line| format!("  {program} {line}")).collect();
    if lines.is_empty() {
        return command;
    }
    let rest = command.get_after_help().map(|text| format!("\n\n{text}"));
    let (lines, rest) = (lines.join("\n"), rest.unwrap_or_default());
    command.after_help(format!("Examples:\n{lines}{rest}"))
}
