//! Translates the values of other charts, operator resources and server configuration files into
//! midships values.
//!
//! Start reading at [`import()`]. It takes the input files and [`Options`], and returns an
//! [`ImportResult`]: a values file and a [`Report`] on every input key. The *source* is the chart,
//! operator or file format that is imported ([`SourceFormat`]). A *verdict* is the [`KeyImportStatus`], target
//! field and note that a key gets in the report.
//!
//! An import passes through these modules:
//!
//! - `input` parses the files into trees of `Key`s, and finds the deployments in them.
//! - The source's mapping tables (see `table`) turn keys into the assignments of a `ValuesDraft`, and
//!   record a verdict on each key.
//! - `repair` adjusts or removes assignments until the chart's own validation passes.
//! - `protection` ensures that no step leaves a protected server without a password. Together with
//!   `redis::accounts`, it decides when an import requires one.
//!
//! The report lists the leaves of the input trees, so no key is missed or listed twice.

mod bitnami;
mod deployment;
mod directives;
mod draft;
mod error;
mod input;
mod key;
mod kubernetes;
mod options;
mod prelude;
mod protection;
mod rabbitmq;
mod redis;
mod repair;
mod report;
mod rocketmq;
mod secrets;
mod table;
mod units;
mod version;

pub use error::Error;
pub use options::{Options, SourceFormat};
pub use report::{AssumedValueEntry, KeyImportStatus, KeyReportEntry, Report};

use deployment::ImportContext;
use input::ParsedInput;

/// The result of an import.
#[derive(Debug)]
pub struct ImportResult {
    /// A values file that passes validation. Its first line is `# chart: NAME`.
    pub values: String,
    /// The status of each input key, and the next steps for the user.
    pub report: Report,
}

/// Imports one deployment from files, each given as its name and content.
///
/// # Errors
/// When a file cannot be parsed, an option is invalid, or there is nothing to import. Errors never
/// quote a file's content, which may hold passwords.
pub fn import(files: &[(String, Vec<u8>)], options: &Options) -> Result<ImportResult, Error> {
    let input = ParsedInput::read(files, options)?;
    let deployment = input.select(options)?;
    snafu::ensure!(
        !deployment.is_disabled() || options.key.is_some() || deployment.id.is_empty(),
        error::DisabledSnafu {
            key: key::printable(&deployment.id)
        }
    );
    let context = ImportContext::new(deployment, &input.objects, options)?;
    let mut draft = match deployment.source {
        SourceFormat::RocketmqOperator => rocketmq::import(&context),
        SourceFormat::BitnamiRedis | SourceFormat::BitnamiValkey => {
            redis::bitnami::import(&context)
        }
        SourceFormat::BitnamiRedisCluster | SourceFormat::BitnamiValkeyCluster => {
            redis::bitnami_cluster::import(&context)
        }
        SourceFormat::BitnamiRabbitmq => rabbitmq::bitnami::import(&context),
        SourceFormat::RabbitmqOperator => rabbitmq::operator::import(&context),
        SourceFormat::RabbitmqDefinitions | SourceFormat::TopologyOperator => {
            rabbitmq::definitions::import(&context)
        }
        SourceFormat::OtRedisOperator => redis::ot::import(&context),
        SourceFormat::Spotahome => redis::spotahome::import(&context),
        SourceFormat::ValkeyHelm => redis::valkey_helm::import(&context),
        SourceFormat::RedisHa => redis::redis_ha::import(&context),
        SourceFormat::CloudPiratesRedis | SourceFormat::CloudPiratesValkey => {
            redis::cloudpirates::import(&context)
        }
        SourceFormat::CloudPiratesRabbitmq => rabbitmq::cloudpirates::import(&context),
        SourceFormat::RedisConf => redis::plain::import(&context),
    }?;
    rabbitmq::keep_classic_default(&mut draft);
    table::finish(&deployment.root);
    let intended = protection::IntendedAuthentication::of(&draft);
    repair::remove_unsafe_values(&mut draft, &secrets::InputPasswords::of(&input.documents));
    protection::inspect(&mut draft, deployment, &input);
    input.finish(options);
    repair::until_valid(&mut draft)?;
    intended.keep(&mut draft)?;

    let values = draft.text();
    let mut steps = deployment.confirmation_steps();
    steps.extend(input.warnings.clone());
    steps.extend(draft.next_steps());
    let report = Report {
        source: deployment.source.name(),
        chart: draft.chart,
        keys: input
            .documents
            .iter()
            .flat_map(key::InputKey::entries)
            .chain(draft.lost.clone())
            .collect(),
        defaults: draft.defaults(),
        steps,
    };
    Ok(ImportResult { values, report })
}

/// Detects the chart, operator or format that a file is for, without importing it.
#[must_use]
pub fn recognize(content: &[u8]) -> Option<SourceFormat> {
    let options = Options::default();
    let input = ParsedInput::read(&[(String::new(), content.to_vec())], &options).ok()?;
    Some(input.select(&options).ok()?.source)
}
