//! Runs a query in several kubeconfig contexts at once.

use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use midships_answers::{Column, Problem, table};
use midships_client_kubernetes::ContextSelection;
use serde::Serialize;

use crate::kubernetes::connection::runtime;
use crate::output::context::OutputFormat;
use crate::output::exit::Exit;
use crate::output::log;

/// How long text output waits for the next cluster's response before it prints the responses that
/// have arrived.
const STRAGGLER: Duration = Duration::from_millis(1500);

/// The contexts to query, or `None` for the ordinary output about one cluster.
pub(crate) fn select(named: &[String], all: bool) -> Result<Option<Vec<String>>, String> {
    if all && !named.is_empty() {
        return Err("pass either --all-contexts or --context".to_owned());
    }
    if !all && named.len() <= 1 && !named.iter().any(|name| name.contains(',')) {
        return Ok(None);
    }
    let known = ContextSelection::current().contexts()?;
    let mut selected = if all { known.clone() } else { Vec::new() };
    for name in named {
        if known.contains(name) {
            selected.push(name.clone());
        } else {
            selected.extend(
                name.split(',')
                    .filter(|part| !part.is_empty())
                    .map(str::to_owned),
            );
        }
    }
    selected.sort();
    selected.dedup();
    if selected.is_empty() {
        return Err("there is no context to query; check --kubeconfig or KUBECONFIG".to_owned());
    }
    Ok(Some(selected))
}

/// A context, and its response or the reason why there is none.
pub(crate) type ContextResponse<T> = (String, Result<T, String>);

/// Queries all contexts, and returns their responses sorted by context name. For text output,
/// `show` receives them in batches as they arrive.
///
/// Each context gets a thread, because a credential plugin blocks the thread that runs it.
pub(crate) fn query_all<T: Send>(
    contexts: &[String],
    output: OutputFormat,
    query: impl AsyncFn(&str) -> Result<T, String> + Sync,
    show: impl Fn(&[ContextResponse<T>]) -> String,
) -> Vec<ContextResponse<T>> {
    let (sender, receiver) = mpsc::channel();
    let mut all: Vec<ContextResponse<T>> = Vec::new();
    std::thread::scope(|scope| {
        for context in contexts {
            let (sender, query) = (sender.clone(), &query);
            scope.spawn(move || {
                let response = runtime().and_then(|runtime| {
                    let response = runtime.block_on(Box::pin(query(context)));
                    // A DNS lookup that has timed out may still be running.
                    runtime.shutdown_background();
                    response
                });
                let _ = sender.send((context.clone(), response.map_err(|why| one_line(&why))));
            });
        }
        drop(sender);
        while let Some(batch) = next_batch(&receiver, STRAGGLER) {
            if output != OutputFormat::Json {
                let gap = if all.is_empty() { "" } else { "\n" };
                log::say(&format!("{gap}{}", show(&batch).trim_end()));
            }
            all.extend(batch);
            let pending = contexts
                .iter()
                .filter(|name| all.iter().all(|(done, _)| done != *name));
            let pending: Vec<_> = pending.map(String::as_str).collect();
            if !pending.is_empty() {
                log::complain(&format!("waiting for {}", pending.join(", ")));
            }
        }
    });
    all.sort_by(|one, other| one.0.cmp(&other.0));
    all
}

/// Collects responses until none arrives for `pause`. The timer starts with the first success, so
/// that a cluster that fails at once does not split the table.
fn next_batch<T>(
    receiver: &Receiver<ContextResponse<T>>,
    pause: Duration,
) -> Option<Vec<ContextResponse<T>>> {
    let mut batch: Vec<ContextResponse<T>> = Vec::new();
    loop {
        let next = if batch.iter().any(|(_, response)| response.is_ok()) {
            receiver.recv_timeout(pause).ok()
        } else {
            receiver.recv().ok()
        };
        let Some(next) = next else { break };
        batch.push(next);
    }
    batch.sort_by(|one, other| one.0.cmp(&other.0));
    (!batch.is_empty()).then_some(batch)
}

fn one_line(text: &str) -> String {
    text.split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
        .replace(char::is_control, "")
}

/// Formats a table whose first column is the cluster. A cluster that did not respond gets one row,
/// with `Unknown` in the column at index `state` and the error in the last column.
pub(crate) fn cluster_table<T, const N: usize, const WIDE: usize>(
    titles: [&'static str; N],
    state: usize,
    responses: &[ContextResponse<T>],
    rows: impl Fn(&T) -> Vec<[String; N]>,
) -> String {
    const { assert!(WIDE == N + 1) };
    let failed = |why: &String| {
        let cell = |index| {
            if index == N - 1 {
                why
            } else if index == state {
                "Unknown"
            } else {
                midships_answers::NOTHING
            }
        };
        vec![std::array::from_fn(|index| cell(index).to_owned())]
    };
    let widened = responses.iter().flat_map(|(cluster, response)| {
        let own = response.as_ref().map_or_else(failed, &rows).into_iter();
        own.map(|row| {
            std::array::from_fn(|index| {
                if index == 0 {
                    cluster.clone()
                } else {
                    row[index - 1].clone()
                }
            })
        })
    });
    let columns: [Column; WIDE] = std::array::from_fn(|index| {
        Column::Text(if index == 0 {
            "CLUSTER"
        } else {
            titles[index - 1]
        })
    });
    table(columns, &widened.collect::<Vec<_>>())
}

/// The releases that one cluster has reported.
#[derive(Serialize)]
pub(crate) struct ClusterReleases<R> {
    pub releases: Vec<R>,
    pub problems: Vec<Problem>,
}

/// The problems of the clusters that responded, each with its cluster.
pub(crate) fn problems<R>(responses: &[ContextResponse<ClusterReleases<R>>]) -> Vec<Problem> {
    let each = responses.iter().flat_map(|(cluster, response)| {
        let own = response.iter().flat_map(|found| &found.problems);
        own.map(move |problem| Problem::new(format!("{cluster}: {}", problem.object), &problem.why))
    });
    each.collect()
}

#[derive(Serialize)]
struct ReleaseInCluster<'a, R> {
    cluster: &'a str,
    #[serde(flatten)]
    release: &'a R,
}

/// The JSON document about several clusters, with the caller's `more` fields.
#[derive(Serialize)]
struct MultiClusterDocument<'a, R, M> {
    clusters: Vec<serde_json::Value>,
    releases: Vec<ReleaseInCluster<'a, R>>,
    #[serde(flatten)]
    more: M,
    problems: &'a [Problem],
}

/// Prints the JSON document if that is the format, and derives the exit code. `wanted` is the release that the caller has named.
pub(crate) fn finish<R: Serialize>(
    responses: &[ContextResponse<ClusterReleases<R>>],
    wanted: Option<&str>,
    more: impl Serialize,
    output: OutputFormat,
) -> Exit {
    let mut all = problems(responses);
    let (mut clusters, mut releases) = (Vec::new(), Vec::new());
    for (cluster, response) in responses {
        clusters.push(serde_json::json!({"name": cluster, "error": response.as_ref().err()}));
        match response {
            Ok(found) => releases.extend(
                found
                    .releases
                    .iter()
                    .map(|release| ReleaseInCluster { cluster, release }),
            ),
            Err(why) => all.push(Problem::new(format!("cluster {cluster}"), why)),
        }
    }
    if let Some(name) = wanted.filter(|_| releases.is_empty()) {
        let absent = Problem::new(
            format!("release {name}"),
            "was not found in any cluster that responded; check the name and --namespace",
        );
        if output != OutputFormat::Json {
            log::say(&format!("\nproblem: {absent}"));
        }
        all.push(absent);
    }
    if output == OutputFormat::Json {
        let document = MultiClusterDocument {
            clusters,
            releases,
            more,
            problems: &all,
        };
        let Ok(text) = serde_json::to_string_pretty(&document) else {
            log::complain("cannot serialize the result as JSON");
            return Exit::Bug;
        };
        log::say(&text);
    }
    if all.is_empty() {
        Exit::Done
    } else {
        Exit::Failed
    }
}

/// Prints why the contexts cannot be selected, and returns the exit code of a usage error.
pub(crate) fn unusable(why: &str) -> Exit {
    log::complain(why);
    Exit::Usage
}
