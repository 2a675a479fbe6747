//! Prints the preview of an upgrade, as text or as JSON.

use midships_generate::{shown, write_yaml};
use snafu::ResultExt;

use super::preview::UpgradePreview;
use crate::arguments::Format;
use crate::commands::change::describe;
use crate::commands::{Error, JsonSnafu, OutputSnafu};
use crate::printer::Printer;

/// How many live settings the text lists.
const MAX_SETTINGS: usize = 20;

impl UpgradePreview {
    /// Prints the preview. In the text, pod names omit `prefix`.
    pub(crate) fn print(
        &self,
        format: Format,
        prefix: &str,
        printer: &mut Printer<'_>,
    ) -> Result<(), Error> {
        let text = if format == Format::Json {
            serde_json::to_string_pretty(self).context(JsonSnafu)?
        } else {
            self.lines(prefix).join("\n")
        };
        printer.data(text).context(OutputSnafu)
    }

    fn lines(&self, prefix: &str) -> Vec<String> {
        let others = self.other_changes.iter();
        let mut lines: Vec<String> = others
            .map(|it| format!("{}: {} -> {}", it.path, shown(&it.old), shown(&it.new)))
            .collect();
        lines.extend(describe(&self.changes, &[]));
        if lines.is_empty()
            && self.refusals.is_empty()
            && !(self.has_unknown_changes && self.managed_by.is_some())
        {
            lines.push(
                "No value changes. The hook Jobs run again, and read the Secrets again.".to_owned(),
            );
        }
        let settings = self.live_settings.as_deref().unwrap_or_default();
        lines.extend(settings.iter().take(MAX_SETTINGS).map(|it| {
            if it.is_kept {
                format!("Live setting kept: {}", it.warning())
            } else {
                format!("Live setting reset: {}", it.text)
            }
        }));
        let more = settings.len().saturating_sub(MAX_SETTINGS);
        lines.extend(
            (more > 0)
                .then(|| format!("{more} more live settings differ; --output json lists all")),
        );
        lines.extend(describe(&[], &self.risks));
        if let Some(pods) = &self.pods {
            let list = |names: &[String]| {
                names
                    .iter()
                    .map(|name| name.replacen(prefix, "", 1))
                    .collect::<Vec<_>>()
                    .join(", ")
            };
            for (verb, names) in [
                ("added", &pods.add),
                ("removed", &pods.remove),
                ("restarted", &pods.restart),
            ] {
                lines.extend((!names.is_empty()).then(|| format!("Pods {verb}: {}", list(names))));
            }
            lines.extend(
                pods.restart
                    .is_empty()
                    .then(|| "No pod restarts.".to_owned()),
            );
        }
        for (verb, names) in [
            ("created or changed", &self.changed_objects),
            ("deleted", &self.deleted_objects),
        ] {
            let names = names.join(", ").replace(prefix, "");
            lines.extend((!names.is_empty()).then(|| format!("Objects {verb}: {names}")));
        }
        lines.extend(self.diff.clone().filter(|diff| !diff.is_empty()));
        lines.extend(self.pause.map(|pause| format!("Pause: {pause}")));
        match &self.plan {
            Some(plan) if !plan.lines.is_empty() => {
                lines.push("Plan of the pre-upgrade Job:".to_owned());
                lines.extend(plan.lines.iter().map(|line| format!("  {line}")));
            }
            _ => {}
        }
        lines.extend(self.notes.iter().cloned());
        lines.extend(
            self.refusals
                .iter()
                .map(|refusal| format!("REFUSED: {refusal}")),
        );
        if self.refusals.is_empty() {
            lines.extend(
                (self.helm_command.iter())
                    .map(|command| format!("Equivalent Helm command:\n  {command}")),
            );
            if let Some((owner, values)) = self.managed_by.zip(self.values_to_commit.as_ref()) {
                lines.push(format!(
                    "The values of this release belong to {owner}. Commit these there:\n\n{}",
                    write_yaml(values).trim_end()
                ));
                lines.extend(self.secret_values.iter().map(|path| {
                    format!("# Also commit {path} as in your values file or flags. It holds a secret, so it is not shown.")
                }));
            }
        }
        lines
    }
}
