//! Runs `store.sh` in the brokers' containers, and streams archives between them.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::time::Duration;

use midships_client_kubernetes::exec::Output;
use midships_client_kubernetes::{Client, Error, TIMEOUT};
use midships_engine::step::RequestFailure;
use midships_operations_rocketmq::Broker;

use crate::engine::background::BackgroundRequest;

const SCRIPT: &str = include_str!("store.sh");
const CONTAINER: &str = "broker";
/// The timeout of a slow script command. It is long because moving parts into place includes a
/// `sync`.
const EDIT_TIMEOUT: Duration = Duration::from_mins(10);
/// How many times a copy is started before its failure is final. The engine cannot count these
/// attempts, because each runs longer than the command that started it.
const TRIES: u32 = 5;

pub(crate) type CopyResult = Result<(), RequestFailure>;
type ScriptOutput = Result<BTreeSet<String>, RequestFailure>;

pub(super) fn script(words: &[&str], rest: &[String]) -> Vec<String> {
    let words = ["sh", "-c", SCRIPT, "store.sh"].iter().chain(words);
    words
        .map(|word| (*word).to_owned())
        .chain(rest.iter().cloned())
        .collect()
}

pub(crate) fn fault(broker: &Broker, why: impl Into<String>) -> RequestFailure {
    RequestFailure {
        object: format!("pod {}", broker.pod),
        why: why.into(),
    }
}

/// The files on one broker's volume.
#[derive(Clone, Copy)]
pub(crate) struct BrokerFiles<'a>(pub &'a Client, pub &'a Broker);

impl BrokerFiles<'_> {
    async fn exec(self, command: Vec<String>, timeout: Duration) -> ScriptOutput {
        self.lines(self.0.exec(&self.1.pod, CONTAINER, &command, timeout).await)
    }

    /// Runs a `store.sh` command with `input` on its standard input.
    pub(crate) async fn feed(self, words: &[&str], input: &[u8]) -> ScriptOutput {
        self.lines(
            self.0
                .exec_with_input(&self.1.pod, CONTAINER, &script(words, &[]), input)
                .await,
        )
    }

    fn lines(self, output: Result<Output, Error>) -> ScriptOutput {
        let output = output.map_err(|error| error.unanswered())?;
        match output.complaint() {
            Some(why) => Err(fault(self.1, why)),
            None => Ok(output.stdout.lines().map(str::to_owned).collect()),
        }
    }

    /// Runs a command of the script within the engine's time limit, and returns its lines.
    pub(crate) async fn run(self, words: &[&str]) -> ScriptOutput {
        self.exec(script(words, &[]), TIMEOUT).await
    }

    /// Runs a command that may take minutes, with the further arguments `rest`.
    pub(crate) async fn edit(self, words: &[&str], rest: &[String]) -> ScriptOutput {
        self.exec(script(words, rest), EDIT_TIMEOUT).await
    }

    /// Copies store files from broker `from` to this broker. The `store.sh` subcommand `verb` writes
    /// them as a tar archive on `from`. This broker deletes every staging directory except `stage`,
    /// then unpacks the archive into `restore/incoming-NAME`. Returns `NAME`, or an error if the
    /// transfer was incomplete.
    pub(crate) async fn receive(
        self,
        from: &Broker,
        verb: &str,
        parts: &[String],
        stage: &str,
    ) -> Result<String, RequestFailure> {
        let name = jiff::Timestamp::now().as_nanosecond().to_string();
        let (packing, unpacking) = (
            script(&[verb], parts),
            script(&["receive", &name, stage], &[]),
        );
        let (sender, receiver) = self
            .0
            .pipe((&from.pod, &packing), (&self.1.pod, &unpacking), CONTAINER)
            .await
            .map_err(|error| error.unanswered())?;
        for (broker, output) in [(self.1, receiver), (from, Some(sender))] {
            if let Some(why) = output.and_then(|output| output.complaint()) {
                return Err(fault(broker, why));
            }
        }
        Ok(name)
    }
}

struct CopyTask<C> {
    command: C,
    task: BackgroundRequest<CopyResult>,
    failures: u32,
    /// Whether the result of this copy has been returned to the step engine.
    is_reported: bool,
}

/// The copy that is running, or the last one if it failed.
pub(crate) struct BackgroundCopyRunner<C>(RefCell<Option<CopyTask<C>>>);

impl<C: Clone + PartialEq> BackgroundCopyRunner<C> {
    pub(crate) fn new() -> Self {
        Self(RefCell::new(None))
    }

    /// Starts a copy, or keeps waiting for the running one. Returns `Ok` if the copy is still
    /// running when the command's timeout expires.
    pub(crate) async fn run(
        &self,
        command: &C,
        start: impl Future<Output = CopyResult> + Send + 'static,
    ) -> CopyResult {
        let mut transfer = match self.0.take() {
            // Two copies would delete each other's files, so a new one waits.
            Some(running) if !running.is_reported => running,
            Some(failed) if failed.command == *command && failed.failures >= TRIES => failed,
            ended => CopyTask {
                command: command.clone(),
                task: BackgroundRequest::spawn(start),
                is_reported: false,
                failures: ended
                    .filter(|it| it.command == *command)
                    .map_or(0, |it| it.failures + 1),
            },
        };
        let result = transfer.task.result().await;
        transfer.is_reported = result.is_some();
        self.0.replace(Some(transfer));
        result.unwrap_or(Ok(()))
    }
}
