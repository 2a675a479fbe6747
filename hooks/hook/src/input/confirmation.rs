//! Prompts the user before a command deletes data. Without a terminal, there is no prompt.

use std::io::{self, IsTerminal, Write};

use clap::Args;
use midships_client_kubernetes::ContextSelection;
use midships_engine::step::Problem;

/// The flag that skips the confirmation prompt.
#[derive(Args, Debug)]
pub(crate) struct SkipConfirmationFlag {
    /// Do not ask before data is deleted. Without a terminal, the command never asks
    #[arg(long, short)]
    yes: bool,
}

impl SkipConfirmationFlag {
    /// Whether to prompt the user. Standard output must be a terminal too, because a script that
    /// was started from a terminal usually captures it.
    pub(crate) fn is_needed(&self) -> bool {
        !self.yes && has_terminal() && io::stdout().is_terminal()
    }
}

/// Whether a terminal is attached for a confirmation prompt.
pub(crate) fn has_terminal() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

/// Prints the preview and prompts the user. Fails unless the user confirms.
pub(crate) fn ask(preview: &str) -> Result<(), Problem> {
    let mut response = String::new();
    let asked = write!(io::stderr(), "{preview}\nContinue? [y/N] ")
        .and_then(|()| io::stdin().read_line(&mut response));
    if asked.is_ok() && matches!(response.trim().to_lowercase().as_str(), "y" | "yes") {
        return Ok(());
    }
    Err(Problem::new(
        "the command",
        "it was not confirmed, and nothing was changed",
        "enter y to continue, or pass --yes",
    ))
}

/// Names a release for a preview.
pub(crate) fn release(full_name: &str, namespace: &str) -> String {
    let context = ContextSelection::current()
        .context
        .map(|name| format!(" of context {name}"));
    format!(
        "{full_name} in namespace {namespace}{}",
        context.unwrap_or_default()
    )
}
