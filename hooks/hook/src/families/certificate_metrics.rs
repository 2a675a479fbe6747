//! `certificate-metrics`: the Prometheus exporter behind the certificate alerts of every family.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use clap::Subcommand;

use super::registration::FamilyCommand;
use crate::input::expiry::validities;
use crate::kubernetes::connection::run_command;
use crate::output::exit::Exit;
use crate::output::log;
use crate::output::metrics::serve;

/// The alert rules in the model's `monitoring/common.rs` read this metric.
const METRIC: &str = "midships_certificate_expiry_timestamp_seconds";
const LIFETIME: &str = "midships_certificate_lifetime_seconds";

/// The subcommand of the exporter.
#[derive(Debug, Subcommand)]
pub(crate) enum ExporterCommand {
    /// Serve the expiry times of a mounted TLS Secret as Prometheus metrics.
    #[command(hide = true)]
    CertificateMetrics {
        /// Directory with tls.crt and, optionally, ca.crt
        #[arg(long, value_name = "DIRECTORY")]
        tls: PathBuf,
        /// Port to listen on
        #[arg(long)]
        port: u16,
    },
}

impl FamilyCommand for ExporterCommand {
    fn run(self) -> Exit {
        let Self::CertificateMetrics { tls, port } = self;
        run_command(async move {
            // The files are read at each scrape, because the kubelet replaces them after a renewal.
            serve(port, move || metrics(&tls)).await?;
            Ok(Exit::Done)
        })
    }
}

/// The text of a scrape. An unreadable Secret has no series, which raises the alert `CertificateUnmonitored`.
fn metrics(directory: &Path) -> String {
    let validities = validities(directory).unwrap_or_else(|problem| {
        log::note(&log::format_problem(&problem));
        Vec::new()
    });
    let mut expiries = format!(
        "# HELP {METRIC} When the certificates in a key of the TLS Secret expire.\n# TYPE {METRIC} gauge\n"
    );
    let mut lifetimes = format!(
        "# HELP {LIFETIME} The lifetime of the certificate that determines that time.\n# TYPE {LIFETIME} gauge\n"
    );
    for (key, validity) in validities {
        let (end, lifetime) = (validity.end.as_second(), validity.lifetime().as_secs());
        // Writing to a String cannot fail.
        let _ = writeln!(expiries, "{METRIC}{{key=\"{key}\"}} {end}");
        let _ = writeln!(lifetimes, "{LIFETIME}{{key=\"{key}\"}} {lifetime}");
    }
    expiries + &lifetimes
}

#[cfg(test)]
mod tests {
    use midships_model::monitoring::catalog_of;

    use super::*;
    use crate::input::certificates::tests::directory;
    use crate::input::expiry::tests::expiring_in;

    #[test]
    fn a_scrape_has_the_series_of_each_key_and_none_for_an_unreadable_secret() {
        let series = |keys: &[(&str, String)]| -> Vec<String> {
            let text = metrics(directory(keys).path());
            let lines = text.lines().filter(|line| !line.starts_with('#'));
            lines.map(str::to_owned).collect()
        };
        assert_eq!(
            series(&[
                ("tls.crt", expiring_in(2030)),
                ("ca.crt", expiring_in(2060))
            ]),
            [
                format!("{METRIC}{{key=\"tls.crt\"}} 1893456000"),
                format!("{METRIC}{{key=\"ca.crt\"}} 2840140800"),
                format!("{LIFETIME}{{key=\"tls.crt\"}} 1735689600"),
                format!("{LIFETIME}{{key=\"ca.crt\"}} 2682374400"),
            ]
        );
        assert!(series(&[("tls.crt", "text".to_owned())]).is_empty());
    }

    #[test]
    fn the_alerts_read_this_metric() {
        let alerts = catalog_of("redis").unwrap().common_alerts.iter();
        let reading = alerts.filter(|alert| alert.trigger.expression().contains(METRIC));
        assert_eq!(reading.count(), 3);
    }
}
