//! The family registry. A new family is one module here and one entry in [`FAMILIES`].

mod certificate_metrics;
pub(crate) mod counts;
pub(crate) mod leftovers;
mod rabbitmq;
pub(crate) mod redis;
pub(crate) mod registration;
pub(crate) mod rocketmq;
#[cfg(test)]
mod secret_tests;

use clap::{ArgMatches, Command};
use midships_model::desired::DesiredRelease;
use serde_json::Value;

use crate::families::registration::{Chart, ProductFamily, Release, SubcommandRegistration};
use crate::input::arguments::JobInput;
use crate::input::desired::{self, DesiredFile};
use crate::input::secrets::SecretReference;
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;

const FAMILIES: &[ProductFamily] = &[rocketmq::FAMILY, redis::FAMILY, rabbitmq::FAMILY];

/// The subcommand that the charts of all families run.
const EXPORTER: SubcommandRegistration =
    SubcommandRegistration::of::<certificate_metrics::ExporterCommand>();

fn commands() -> impl Iterator<Item = &'static SubcommandRegistration> {
    let own = FAMILIES.iter().map(|family| &family.commands);
    own.chain([&EXPORTER])
}

fn charts() -> impl Iterator<Item = &'static Chart> {
    FAMILIES.iter().flat_map(|family| family.charts)
}

/// The chart with this name.
pub(crate) fn chart(name: &str) -> Option<&'static Chart> {
    charts().find(|chart| chart.name == name)
}

/// Validates a desired state with the model of its chart.
pub(crate) fn release(file: &DesiredFile) -> Result<Box<dyn Release>, desired::Error> {
    let chart = chart(file.chart())
        .ok_or_else(|| file.unknown_chart(charts().map(|chart| chart.name).collect()))?;
    (chart.read)(file)
}

/// The desired state of a cluster chart with untyped values. `None` for an operation chart.
pub(crate) fn cluster(file: &DesiredFile) -> Option<DesiredRelease<Value>> {
    chart(file.chart()).filter(|chart| chart.is_cluster)?;
    Some(file.desired.clone())
}

/// Runs a task that a user has requested, such as a resend of dead letters.
pub(crate) fn run_task(source: &JobInput, request: &str) -> Exit {
    let run = || {
        let file = DesiredFile::read(&source.desired)?;
        let family = FAMILIES
            .iter()
            .find(|family| family.charts.iter().any(|own| own.name == file.chart()));
        let task = family.and_then(|family| family.task);
        task.ok_or_else(|| Failure::Usage(format!("chart {} has no tasks", file.chart())))?(
            source, request,
        )
    };
    run().map_or_else(
        |failure| failure.conclude(Clock::start(), None),
        |()| Exit::Done,
    )
}

/// The user's credentials Secret in a chart's values, if they name one.
pub(crate) fn secret(chart: &str, values: &Value) -> Option<SecretReference> {
    let family = FAMILIES
        .iter()
        .find(|family| family.charts.iter().any(|own| own.name == chart))?;
    (family.secret)(values)
}

/// Adds the subcommands of each family.
pub(crate) fn add_commands(program: Command) -> Command {
    commands().fold(program, |program, commands| (commands.add)(program))
}

/// Runs the parsed subcommand if it belongs to a family.
pub(crate) fn dispatch(matches: &ArgMatches) -> Option<Result<Exit, clap::Error>> {
    let name = matches.subcommand_name()?;
    let commands = commands().find(|commands| (commands.has)(name))?;
    Some((commands.run)(matches))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::input::desired::tests::{document, file, transfer_document};

    #[test]
    fn an_unknown_chart_is_refused_with_the_supported_ones() {
        let mut document = document();
        document["chart"] = json!("kafka");
        let message = release(&file(&document)).err().unwrap().to_string();
        assert!(message.contains("chart is \"kafka\""), "{message}");
        for chart in charts() {
            assert_eq!(message.matches(&format!("`{}`", chart.name)).count(), 1);
        }
    }

    #[test]
    fn an_operation_chart_is_validated_and_has_no_cluster() {
        assert!(cluster(&file(&document())).is_some());
        let mut transfer = transfer_document();
        assert!(release(&file(&transfer)).is_ok());
        assert!(cluster(&file(&transfer)).is_none());
        transfer["values"]["target"]["release"] = json!("");
        let message = release(&file(&transfer)).err().unwrap().to_string();
        assert!(message.contains("target.release"), "{message}");
    }
}
