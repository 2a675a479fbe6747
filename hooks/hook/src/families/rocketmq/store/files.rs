//! Runs `midships-pod store` in the brokers' containers, and streams archives between them.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::time::Duration;

use midships_client_kubernetes::exec::Output;
use midships_client_kubernetes::pod_program::PATH;
use midships_client_kubernetes::{Client, Error, TIMEOUT};
use midships_engine::step::RequestFailure;
use midships_operations_rocketmq::Broker;

use crate::engine::background::BackgroundRequest;

/// Where a Job puts the pod program in a pod of chart 0.7 or older, which has none.
const LENT: &str = "/tmp/midships-pod";
const NO_PROGRAM: &str = "this pod has no midships-pod";
const CONTAINER: &str = "broker";
/// The timeout of a slow command. It is long because moving parts into place includes a
/// `sync`.
const EDIT_TIMEOUT: Duration = Duration::from_mins(10);
/// How many times a copy is started before its failure is final. The engine cannot count these
/// attempts, because each runs longer than the command that started it.
const TRIES: u32 = 5;

pub(crate) type CopyResult = Result<(), RequestFailure>;
type ScriptOutput = Result<BTreeSet<String>, RequestFailure>;

fn shell<'a>(script: &'a str, words: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    ["sh", "-c", script, "sh"]
        .into_iter()
        .chain(words)
        .map(str::to_owned)
        .collect()
}

fn script(words: &[&str], rest: &[String]) -> Vec<String> {
    let choice = format!(
        r#"for it in {PATH} {LENT}; do [ ! -x $it ] || exec $it store "$@"; done; echo {NO_PROGRAM} >&2; exit 1"#
    );
    shell(
        &choice,
        words.iter().copied().chain(rest.iter().map(String::as_str)),
    )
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
    /// Copies the pod program of this image into the pod.
    async fn lend(self) -> Result<(), RequestFailure> {
        let program = std::env::current_exe()
            .and_then(|own| std::fs::read(own.with_file_name("midships-pod")));
        let program = program.map_err(|error| {
            fault(
                self.1,
                format!("{NO_PROGRAM}, and there is none to copy to it: {error}"),
            )
        })?;
        // The test fails if the copy was cut off, or is for another architecture than the pod's node has.
        let copy = format!(
            r#"head -c $1 >{LENT}.$$ && [ $(wc -c <{LENT}.$$) = $1 ] && chmod +x {LENT}.$$ && {LENT}.$$ store is-empty 2>/dev/null && mv {LENT}.$$ {LENT} ||
            {{ rm -f {LENT}.$$; echo "{NO_PROGRAM}, and cannot run that of the Job. Delete the pod, or run the Job on its architecture" >&2; exit 1; }}"#
        );
        let command = shell(&copy, [program.len().to_string().as_str()]);
        self.lines(
            self.0
                .exec_with_input(&self.1.pod, CONTAINER, &command, &program)
                .await,
        )
        .map(drop)
    }

    async fn exec(self, command: Vec<String>, timeout: Duration) -> ScriptOutput {
        let run = || self.0.exec(&self.1.pod, CONTAINER, &command, timeout);
        match self.lines(run().await) {
            Err(failure) if failure.why == NO_PROGRAM => {
                Box::pin(self.lend()).await?;
                self.lines(run().await)
            }
            output => output,
        }
    }

    /// Runs a command with `input` on its standard input. An earlier command must have shown that the pod has the program.
    pub(crate) async fn feed(self, words: &[&str], input: &[u8]) -> ScriptOutput {
        let command = script(words, &[]);
        self.lines(
            self.0
                .exec_with_input(&self.1.pod, CONTAINER, &command, input)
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

    /// Runs a command within the engine's time limit, and returns its lines.
    pub(crate) async fn run(self, words: &[&str]) -> ScriptOutput {
        self.exec(script(words, &[]), TIMEOUT).await
    }

    /// Runs a command that may take minutes, with the further arguments `rest`.
    pub(crate) async fn edit(self, words: &[&str], rest: &[String]) -> ScriptOutput {
        self.exec(script(words, rest), EDIT_TIMEOUT).await
    }

    /// Copies store files from broker `from` to this broker. The subcommand `verb` writes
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
        for files in [BrokerFiles(self.0, self.1), BrokerFiles(self.0, from)] {
            // This sees that both have the program.
            files.edit(&["is-empty"], &[]).await?;
        }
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
