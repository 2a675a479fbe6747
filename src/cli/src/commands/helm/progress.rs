//! Runs Helm, which waits silently, and meanwhile reports the release's pods and the logs of its hook Jobs.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

use serde_json::Value;
use snafu::ResultExt;
use std::io::Seek;

use super::interrupt;
use super::tools::{ClusterCommandBuilder, not_started, text, try_output};
use crate::commands::Error;
use crate::commands::WriteSnafu;
use crate::printer::Printer;

/// The name prefix of every image that is loaded into the nodes.
pub(crate) const LOADED_PREFIX: &str = "localhost/midships/";
/// The interval between pod list requests.
const POLL: Duration = Duration::from_secs(2);
/// The longest interval between progress lines, even if nothing has changed.
const HEARTBEAT: Duration = Duration::from_secs(30);
/// The start of each line of the summary that ends a failed Job's log.
const SUMMARY: &str = ">>> ";
/// How many lines are shown of a failed Job's log that has no summary.
const LAST_LINES: usize = 5;

/// The result of a Helm command.
pub(crate) struct HelmRun {
    pub has_succeeded: bool,
    /// The problem and its fix, if a hook Job has failed.
    pub job_failure: Vec<String>,
    /// What Helm wrote to standard error. It can quote secrets.
    pub errors: String,
    /// The lines of the Jobs' logs that were shown.
    pub shown: BTreeSet<String>,
}

impl HelmRun {
    /// Runs Helm, and follows the Jobs with these names. `last_check` runs immediately before Helm starts.
    pub(crate) fn follow(
        helm: &mut Command,
        tools: &ClusterCommandBuilder,
        (release, jobs): (&str, &[String]),
        last_check: &dyn Fn() -> Result<(), Error>,
        printer: &mut Printer<'_>,
    ) -> Result<Self, Error> {
        let mut logs = JobLogs::new(tools, release, jobs);
        last_check()?;
        interrupt::check()?;
        let unwritable = || WriteSnafu {
            path: std::env::temp_dir(),
        };
        let mut errors = tempfile::tempfile().with_context(|_| unwritable())?;
        helm.stderr(errors.try_clone().with_context(|_| unwritable())?);
        let mut child = helm.spawn().map_err(|error| not_started(helm, &error))?;
        let began = Instant::now();
        let (mut polled, mut reported, mut last) = (began, began, String::new());
        let (mut shown, mut is_stopping) = (BTreeSet::new(), false);
        let status = loop {
            sleep(Duration::from_millis(100));
            let status = child
                .try_wait()
                .map_err(|error| not_started(helm, &error))?;
            for line in logs.lines.try_iter().filter(|line| is_progress(line)) {
                let line = without_time(&line);
                printer.note(format_args!("{:4} s  {line}", began.elapsed().as_secs()));
                shown.insert(line.to_owned());
                reported = Instant::now();
            }
            if let Some(status) = status {
                break status;
            }
            if interrupt::has_happened() && !is_stopping {
                interrupt::pass_on(&child);
                is_stopping = true;
            }
            if polled.elapsed() >= POLL && !is_stopping {
                let pods = logs.pods();
                logs.attach(&pods);
                let line = describe(&pods);
                polled = Instant::now();
                let is_running = matches!(child.try_wait(), Ok(None));
                if is_running && (line != last || reported.elapsed() >= HEARTBEAT) {
                    printer.note(format_args!("{:4} s  {line}", began.elapsed().as_secs()));
                    (reported, last) = (polled, line);
                }
            }
        };
        let has_succeeded = status.success();
        if !has_succeeded && interrupt::has_happened() {
            return Err(logs.after_interrupt());
        }
        let errors = errors
            .rewind()
            .and_then(|()| std::io::read_to_string(errors));
        Ok(Self {
            has_succeeded,
            errors: errors.unwrap_or_default(),
            job_failure: if has_succeeded {
                Vec::new()
            } else {
                logs.failure()
            },
            shown,
        })
    }
}

/// Whether a line of a Job's log reports work. The summary of a failure is shown at the end instead.
fn is_progress(line: &str) -> bool {
    let is_routine = [
        "nothing to do: ",
        "Done: no changes needed",
        "lease taken, ",
    ]
    .iter()
    .any(|text| line.contains(text));
    !(is_routine || line.ends_with("): planning") || line.starts_with(SUMMARY))
}

/// A line of a Job's log, without the time with which it may begin.
pub(crate) fn without_time(line: &str) -> &str {
    let is_time = |word: &str| word.starts_with(char::is_numeric) && word.ends_with('Z');
    line.split_once(' ')
        .filter(|(first, _)| is_time(first))
        .map_or(line, |(_, rest)| rest)
}

/// The logs of the hook Jobs that one Helm command starts.
struct JobLogs<'a> {
    tools: &'a ClusterCommandBuilder,
    release: &'a str,
    jobs: &'a [String],
    /// The pods that existed before the command.
    earlier: BTreeSet<String>,
    /// Each followed pod, with its `kubectl logs` process.
    followed: Vec<(String, Child)>,
    sender: Sender<String>,
    lines: Receiver<String>,
}

impl<'a> JobLogs<'a> {
    fn new(tools: &'a ClusterCommandBuilder, release: &'a str, jobs: &'a [String]) -> Self {
        let (sender, lines) = mpsc::channel();
        let mut logs = Self {
            tools,
            release,
            jobs,
            earlier: BTreeSet::new(),
            followed: Vec::new(),
            sender,
            lines,
        };
        logs.earlier = logs.pods().iter().map(|pod| name(pod).to_owned()).collect();
        logs
    }

    /// The release's pods. Progress is optional, so a failed request returns none.
    fn pods(&self) -> Vec<Value> {
        let selector = format!("--selector=app.kubernetes.io/instance={}", self.release);
        self.tools.list(&["pods", &selector]).unwrap_or_default()
    }

    fn is_own(&self, pod: &Value) -> bool {
        self.jobs.iter().any(|own| own == job(pod)) && !self.earlier.contains(name(pod))
    }

    fn kubectl_logs(&self, pod: &Value) -> Command {
        let mut kubectl = self.tools.kubectl();
        kubectl.args(["logs", name(pod), "--container=hook"]);
        kubectl
    }

    /// Begins to follow the pods that have started.
    fn attach(&mut self, pods: &[Value]) {
        for pod in pods {
            let is_followed = self.followed.iter().any(|(known, _)| known == name(pod));
            // The preflight Job's log is that of a throwaway server, which would be mistaken for the release's.
            let is_shown = self.is_own(pod) && !job(pod).ends_with("-preflight");
            if is_followed || !is_shown || pod["status"]["phase"] == "Pending" {
                continue;
            }
            let mut kubectl = self.kubectl_logs(pod);
            kubectl
                .arg("--follow")
                .stdin(Stdio::null())
                .stdout(Stdio::piped())
                .stderr(Stdio::null());
            let Ok(mut child) = kubectl.spawn() else {
                continue;
            };
            if let Some(output) = child.stdout.take() {
                let (sender, mut lines) = (
                    self.sender.clone(),
                    BufReader::new(output).lines().map_while(Result::ok),
                );
                thread::spawn(move || lines.try_for_each(|line| sender.send(line)));
            }
            self.followed.push((name(pod).to_owned(), child));
        }
    }

    /// The summary of the newest Job pod, or the end of its log, if that pod has failed.
    fn failure(&self) -> Vec<String> {
        let pods = self.pods();
        let newest = pods
            .iter()
            .filter(|pod| self.is_own(pod))
            .max_by_key(|pod| text(pod, "/metadata/creationTimestamp"));
        let log = (newest.filter(|pod| pod["status"]["phase"] == "Failed"))
            .and_then(|pod| try_output(&mut self.kubectl_logs(pod)).ok()?.ok())
            .unwrap_or_default();
        let summary: Vec<String> = log
            .lines()
            .filter_map(|line| line.strip_prefix(SUMMARY))
            // A Job cannot tell an upgrade from a rollback, so it gives this advice for both.
            .filter(|line| !line.starts_with("NOTE: a failed rollback"))
            .map(str::to_owned)
            .collect();
        if !summary.is_empty() {
            return summary;
        }
        let skipped = log.lines().count().saturating_sub(LAST_LINES);
        log.lines()
            .skip(skipped)
            .map(|line| without_time(line).to_owned())
            .collect()
    }

    fn after_interrupt(&self) -> Error {
        let pods = self.pods();
        let is_running = |pod: &&Value| self.is_own(pod) && !has_ended(pod);
        let running = pods.iter().find(is_running).map_or_else(
            || "No hook Job is running.".to_owned(),
            |pod| {
                let watch = self.tools.own_command("watch", self.release);
                format!("Job {} keeps running; follow it with `{watch}`.", job(pod))
            },
        );
        let state = format!(
            "Helm has stopped, so it applies nothing more and starts no other Job. {running} To finish the change, run this command again."
        );
        Error::Interrupted { state }
    }
}

impl Drop for JobLogs<'_> {
    fn drop(&mut self) {
        for (_, child) in &mut self.followed {
            // The process has usually ended with its pod.
            let _ended = child.kill().and_then(|()| child.wait());
        }
    }
}

fn name(pod: &Value) -> &str {
    text(pod, "/metadata/name")
}

fn job(pod: &Value) -> &str {
    text(pod, "/metadata/labels/job-name")
}

fn has_ended(pod: &Value) -> bool {
    ["Succeeded", "Failed"].contains(&text(pod, "/status/phase"))
}

fn describe(pods: &[Value]) -> String {
    let (mut ready, mut total, mut details) = (0, 0, BTreeSet::new());
    for pod in pods {
        if has_ended(pod) {
            continue;
        }
        let entries = |key: &str| pod["status"][key].as_array().into_iter().flatten();
        if let Some(job) = pod["metadata"]["labels"]["job-name"].as_str() {
            details.insert(format!("waiting for Job {job}"));
        } else {
            total += 1;
            ready += usize::from(
                entries("conditions").any(|it| it["type"] == "Ready" && it["status"] == "True"),
            );
        }
        for condition in entries("conditions").filter(|it| it["reason"] == "Unschedulable") {
            details.insert(format!("not scheduled: {}", text(condition, "/message")));
        }
        for container in entries("initContainerStatuses").chain(entries("containerStatuses")) {
            let image = text(container, "/image");
            details.extend(match text(container, "/state/waiting/reason") {
                "" | "ContainerCreating" | "PodInitializing" => None,
                // A container whose image cannot be pulled alternates between these two reasons.
                "ErrImagePull" | "ImagePullBackOff" if image.starts_with(LOADED_PREFIX) => Some(format!(
                    "node {} lacks the loaded image {image} (check its free disk space, press Ctrl+C, and run this command again)",
                    text(pod, "/spec/nodeName")
                )),
                "ErrImagePull" | "ImagePullBackOff" => Some(format!("cannot pull {image}")),
                "CrashLoopBackOff" => Some(format!(
                    "CrashLoopBackOff: {image} (`midships doctor` gives the cause)"
                )),
                reason => Some(format!("{reason}: {image}")),
            });
        }
    }
    let count = (total > 0).then(|| format!("{ready} of {total} pods ready"));
    let parts: Vec<String> = count.into_iter().chain(details).collect();
    if parts.is_empty() {
        return "waiting for Helm".to_owned();
    }
    parts.join("; ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_line_counts_servers_and_gives_each_obstacle_once() {
        let pulling = json!({"status": {"containerStatuses": [{"image": "redis:8", "state": {"waiting": {"reason": "ImagePullBackOff"}}}]}});
        let pods = [
            json!({"status": {"conditions": [{"type": "Ready", "status": "True"}]}}),
            json!({"status": {"conditions": [{"reason": "Unschedulable", "message": "Insufficient memory"}]}}),
            json!({"metadata": {"labels": {"job-name": "a-after"}}, "status": {"phase": "Running"}}),
            json!({"metadata": {"labels": {"job-name": "a-before"}}, "status": {"phase": "Failed"}}),
            pulling.clone(),
            pulling,
        ];
        assert_eq!(
            describe(&pods),
            "1 of 4 pods ready; cannot pull redis:8; not scheduled: Insufficient memory; waiting for Job a-after"
        );
        let loaded = json!({"image": "localhost/midships/hook:1", "state": {"waiting": {"reason": "ErrImagePull"}}});
        let pod = json!({"spec": {"nodeName": "m02"}, "status": {"containerStatuses": [loaded]}});
        assert!(describe(&[pod]).contains("node m02 lacks the loaded image"));
    }
}
