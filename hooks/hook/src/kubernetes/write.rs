//! The steps of every write to messages or clients: preview, confirmation, Event, the write, and its result.

use clap::Args;
use midships_actions::write::Preview;
use midships_client_kubernetes::{ReleaseRef, UserFacingError};
use serde_json::json;

use crate::input::confirmation;
use crate::kubernetes::job_log;
use crate::kubernetes::lookup::UserKubernetesClient;
use crate::output::clock::Clock;
use crate::output::context::OutputFormat;
use crate::output::exit::Exit;
use crate::output::log;

/// The flags that preview or confirm a change to messages or clients.
#[derive(Args, Debug)]
pub(crate) struct ApprovalFlags {
    /// Proceed without asking. Without a terminal, nothing is changed unless you pass this
    #[arg(long, short)]
    pub yes: bool,
    /// Only show what would be done
    #[arg(long, conflicts_with = "yes")]
    pub dry_run: bool,
}

/// The result of an approved write.
pub(crate) enum WriteResult {
    /// The write has finished, with this summary.
    Done(String),
    /// The Job with this name performs the write.
    Job(String),
}

/// A write to messages or clients that is previewed and needs approval.
pub(crate) struct ConfirmedWrite<'a> {
    /// The release that gets the Event. There is none for servers that are named by address.
    pub release: Option<(&'a UserKubernetesClient, &'a ReleaseRef)>,
    pub approval: &'a ApprovalFlags,
    pub output: OutputFormat,
}

impl ConfirmedWrite<'_> {
    /// Shows the preview, and awaits `perform` once it is approved. With JSON output, progress goes to standard error.
    pub(crate) async fn run(
        &self,
        preview: Result<Preview, UserFacingError>,
        perform: impl Future<Output = Result<WriteResult, UserFacingError>>,
    ) -> Exit {
        self.steps(preview, Box::pin(perform)).await
    }

    async fn steps(
        &self,
        preview: Result<Preview, UserFacingError>,
        perform: futures::future::LocalBoxFuture<'_, Result<WriteResult, UserFacingError>>,
    ) -> Exit {
        let (mut job, is_text) = (None, self.output != OutputFormat::Json);
        let show = if is_text { log::say } else { log::complain };
        let (status, message, exit) = match &preview {
            Err(refusal) => failure(refusal),
            Ok(preview) if preview.count == 0 && !preview.may_be_stale => (
                "unchanged",
                format!("{}\nThere is nothing to do.", preview.summary),
                Exit::Done,
            ),
            Ok(preview) => {
                if is_text || !(self.approval.yes || self.approval.dry_run) {
                    show(format!("{}\n\n{}", preview.summary, preview.text).trim_end());
                }
                match self.approve(preview).await {
                    Some(declined) => declined,
                    None => match (perform.await, self.release) {
                        (Err(refusal), _) => failure(&refusal),
                        (Ok(WriteResult::Job(name)), Some((person, _))) => {
                            let exit = job_log::follow_to(&person.client, &name, show).await;
                            let exit = exit
                                .unwrap_or_else(|failure| failure.conclude(Clock::start(), None));
                            job = Some(name);
                            (
                                if exit == Exit::Done { "done" } else { "failed" },
                                String::new(),
                                exit,
                            )
                        }
                        (Ok(WriteResult::Done(result) | WriteResult::Job(result)), _) => {
                            ("done", result, Exit::Done)
                        }
                    },
                }
            }
        };
        if !is_text {
            log::say(&format!(
                "{:#}",
                json!({"status": status, "message": message, "job": job, "preview": preview.ok()})
            ));
        } else if exit != Exit::Done && !message.is_empty() {
            log::complain(&message);
        } else if !message.is_empty() {
            log::say(&message);
        }
        exit
    }

    /// Prompts for approval, and creates the Event. Returns the command's result if the write must
    /// not proceed.
    async fn approve(&self, preview: &Preview) -> Option<(&'static str, String, Exit)> {
        if self.approval.dry_run {
            return Some((
                "previewed",
                "Dry run: nothing was changed.".to_owned(),
                Exit::Done,
            ));
        }
        let target = self
            .release
            .map(|(_, place)| confirmation::release(&place.full_name, &place.namespace));
        let question = target.map_or_else(String::new, |name| format!("This changes {name}."));
        let is_approved = self.approval.yes
            || (confirmation::has_terminal() && confirmation::ask(&question).is_ok());
        if !is_approved {
            let message = "Refused: it was not confirmed, and nothing was changed; enter y on a terminal, or pass --yes";
            return Some(("refused", message.to_owned(), Exit::Refused));
        }
        let (person, place) = self.release?;
        // Only warn if the Event cannot be created. A missing permission for Events must not block
        // a fix during an incident.
        if let Err(refusal) = preview.record(person, place).await {
            log::complain(&format!("WARNING: this change leaves no Event: {refusal}"));
        }
        None
    }
}

fn failure(refusal: &UserFacingError) -> (&'static str, String, Exit) {
    if refusal.status < 500 {
        ("refused", format!("Refused: {refusal}"), Exit::Refused)
    } else {
        ("failed", format!("Failed: {refusal}"), Exit::Failed)
    }
}
