//! `releases`, `operations` and `topology`: the views of the console, for a terminal.

use clap::Args;
use futures::future::join_all;
use midships_answers::{Column, Problem, QueryResult, or_nothing, table, with_problems};
use midships_model::model::release_reference;
use midships_questions_releases::operations::{Operations, ProgressCounter};
use midships_questions_releases::releases::UnreadablePart;
use midships_questions_releases::summaries::{ServerCheck, Summary, summarize};
use midships_questions_releases::{self as questions, ReleaseRef, releases};
use serde::Serialize;

use super::contexts::{self, ClusterReleases, ContextResponse, cluster_table};
use crate::input::arguments::TopologyFormat;
use crate::kubernetes::connection::run_command;
use crate::kubernetes::lookup::{UserKubernetesClient, with_release};
use crate::output::context::OutputFormat;
use crate::output::exit::Exit;
use crate::output::log;
use crate::output::response::{draw, print};

/// The options that select the releases to list.
#[derive(Args, Debug)]
pub(crate) struct ReleaseSelection {
    /// Show only this release
    #[arg(value_name = "RELEASE")]
    pub release: Option<String>,
    /// The namespaces and clusters to search
    #[command(flatten)]
    pub whole: SearchScope,
    /// Output format
    #[arg(long, short, value_enum, default_value_t = OutputFormat::Text)]
    pub output: OutputFormat,
}

/// The options of `releases`, which select the releases and the depth of their health check.
#[derive(Args, Debug)]
pub(crate) struct ListArguments {
    #[command(flatten)]
    releases: ReleaseSelection,
    /// Query the servers of every release [default: in a list of up to 16 releases, for up to 3 seconds]
    #[arg(long)]
    check: bool,
    /// Use only Kubernetes objects
    #[arg(long, conflicts_with = "check")]
    quick: bool,
}

/// The namespaces and clusters in which to search for releases.
#[derive(Args, Debug)]
pub(crate) struct SearchScope {
    /// Namespace to list [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
    /// List releases in all namespaces
    #[arg(long, short = 'A', conflicts_with = "namespace")]
    pub all_namespaces: bool,
    /// Query every context of the kubeconfig, in parallel
    #[arg(long)]
    pub all_contexts: bool,
}

/// The options of `topology`, which select the releases whose servers are queried.
#[derive(Args, Debug)]
pub(crate) struct TopologyArguments {
    /// Helm release name
    #[arg(value_name = "RELEASE")]
    pub release: String,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
    /// Output format
    #[arg(long, short, value_enum, default_value_t = TopologyFormat::Text)]
    pub output: TopologyFormat,
}

/// How many finished operations are shown for each release.
const ENDED: usize = 3;

const RELEASE_COLUMNS: [&str; 7] = [
    "NAMESPACE",
    "RELEASE",
    "CHART",
    "HEALTH",
    "PODS",
    "SOURCE",
    "DETAILS",
];
const OPERATION_COLUMNS: [&str; 6] = [
    "NAMESPACE",
    "RELEASE",
    "OPERATION",
    "STATE",
    "SINCE",
    "DETAILS",
];
/// The index of the `HEALTH` column in the table of releases, and of `STATE` in the table of
/// operations.
const STATE: usize = 3;

fn release_rows(found: &ClusterReleases<Summary>) -> Vec<[String; 7]> {
    let rows = found.releases.iter().map(|release| {
        let pending = (!release.pending.is_empty()).then(|| release.pending.join(", "));
        [
            release.namespace.clone(),
            release_reference(&release.chart, &release.name, &release.full_name),
            release.chart.clone(),
            release.health.to_string(),
            or_nothing(
                release
                    .pods
                    .map(|pods| format!("{}/{}", pods.ready, pods.wanted)),
            ),
            format!("{:?}", release.source),
            release
                .cause
                .iter()
                .chain(&pending)
                .map(String::as_str)
                .collect::<Vec<_>>()
                .join("; "),
        ]
    });
    rows.collect()
}

impl QueryResult for ClusterReleases<Summary> {
    fn text(&self) -> String {
        with_problems(
            table(RELEASE_COLUMNS.map(Column::Text), &release_rows(self)),
            &self.problems,
        )
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

pub(super) fn problem(UnreadablePart { part, why }: UnreadablePart) -> Problem {
    Problem::new(part, why)
}

/// Lists the releases of a namespace, or of all.
pub(crate) fn list(arguments: &ListArguments, contexts: &[String]) -> Exit {
    let check = match (arguments.check, arguments.quick) {
        (true, _) => ServerCheck::Always,
        (_, true) => ServerCheck::Never,
        _ => ServerCheck::IfFast,
    };
    let query = async |context: Option<&str>| {
        let (member, listed) = found(&arguments.releases, context).await?;
        let listed = summarize(&member, listed, check).await;
        Ok(ClusterReleases {
            releases: listed.releases,
            problems: listed.unknown.into_iter().map(problem).collect(),
        })
    };
    report(&arguments.releases, contexts, query, |batch| {
        cluster_table::<_, 7, 8>(RELEASE_COLUMNS, STATE, batch, release_rows)
    })
}

/// Prints the response of one cluster, or those of several with a cluster column.
fn report<R: Serialize + Send>(
    ReleaseSelection {
        release,
        whole,
        output,
    }: &ReleaseSelection,
    named: &[String],
    query: impl AsyncFn(Option<&str>) -> Result<ClusterReleases<R>, String> + Sync,
    table: impl Fn(&[ContextResponse<ClusterReleases<R>>]) -> String,
) -> Exit
where
    ClusterReleases<R>: QueryResult,
{
    match contexts::select(named, whole.all_contexts) {
        Err(why) => contexts::unusable(&why),
        Ok(None) => run_command(async { Ok(print(&query(None).await?, *output)) }),
        Ok(Some(selected)) => {
            let show = |batch: &[ContextResponse<ClusterReleases<R>>]| {
                with_problems(table(batch), &contexts::problems(batch))
            };
            let responses = contexts::query_all(
                &selected,
                *output,
                async |context| query(Some(context)).await,
                show,
            );
            contexts::finish(&responses, release.as_deref(), (), *output)
        }
    }
}

/// The selected releases of the current cluster, or of one of several contexts.
pub(super) async fn found(
    ReleaseSelection { release, whole, .. }: &ReleaseSelection,
    context: Option<&str>,
) -> Result<(UserKubernetesClient, questions::Releases), String> {
    let member = UserKubernetesClient::connect(context, whole.namespace.as_deref()).await?;
    let namespace = (!whole.all_namespaces).then_some(member.client.namespace());
    let found = releases(&member, namespace).await;
    let mut found = found.map_err(|refusal| refusal.detail)?;
    found.releases.sort_by(|one, other| {
        (&one.namespace, &one.full_name).cmp(&(&other.namespace, &other.full_name))
    });
    if let Some(name) = release {
        found.releases.retain(|candidate| {
            [
                &candidate.name,
                &candidate.full_name,
                &format!("{}/{}", candidate.name, candidate.full_name),
            ]
            .contains(&name)
        });
        // Report a missing release only if a single cluster is queried. With several contexts, most
        // releases exist in only some of the clusters.
        if found.releases.is_empty() && context.is_none() {
            let why = "was not found; check the name and --namespace".to_owned();
            found.unknown.push(UnreadablePart {
                part: format!("release {name}"),
                why,
            });
        }
    }
    Ok((member, found))
}

/// The operations of a release.
#[derive(Serialize)]
struct ReleaseOperations {
    namespace: String,
    release: String,
    operations: Operations,
}

fn operation_rows(found: &ClusterReleases<ReleaseOperations>) -> Vec<[String; 6]> {
    found
        .releases
        .iter()
        .flat_map(ReleaseOperations::rows)
        .collect()
}

impl QueryResult for ClusterReleases<ReleaseOperations> {
    fn text(&self) -> String {
        with_problems(
            table(OPERATION_COLUMNS.map(Column::Text), &operation_rows(self)),
            &self.problems,
        )
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

impl ReleaseOperations {
    /// Returns a table row for the open plan and for each of the most recently finished operations.
    fn rows(&self) -> Vec<[String; 6]> {
        let row = |operation: &str, state: &str, since: &str, what: String| {
            [&self.namespace, &self.release, operation, state, since]
                .map(str::to_owned)
                .into_iter()
                .chain([what])
                .collect::<Vec<_>>()
        };
        let Operations {
            open,
            also_open,
            finished,
            holder,
            ..
        } = &self.operations;
        let open = open.iter().chain(also_open).map(|open| {
            let held = open.steps.iter().filter(|step| step.state == "holds");
            let steps = format!("{} of {} steps", held.count(), open.steps.len());
            let what = match (&open.problem, &open.last) {
                (Some(problem), _) => format!("{steps}: {}: {}", problem.object, problem.why),
                (None, Some(last)) => {
                    let counted = last.progress.as_ref().map(counted).unwrap_or_default();
                    format!("{steps}: {}: {}{counted}", last.step, last.why)
                }
                (None, None) => steps,
            };
            let state = if holder.is_some() { "Running" } else { "Open" };
            row(&open.operation, state, &open.made, what)
        });
        let finished = finished.iter().take(ENDED).map(|past| {
            let problem = past.problem.as_ref();
            let what = problem.map(|problem| format!("{}: {}", problem.object, problem.why));
            let what = what.unwrap_or_else(|| format!("{} steps", past.steps));
            row(&past.operation, past.ending, &past.ended, what)
        });
        let rows = open.chain(finished);
        // The conversion cannot fail, because each row has one cell per column.
        rows.filter_map(|row| row.try_into().ok()).collect()
    }
}

fn counted(ProgressCounter { done, total, unit }: &ProgressCounter) -> String {
    format!(", {done} of {total} {unit}")
}

/// Lists the running and past operations of the selected releases.
pub(crate) fn operations(arguments: &ReleaseSelection, contexts: &[String]) -> Exit {
    let query = async |context: Option<&str>| {
        let (member, listed) = found(arguments, context).await?;
        let all = listed.releases.into_iter().map(|release| {
            let place = ReleaseRef {
                namespace: release.namespace.clone(),
                full_name: release.full_name,
            };
            let member = &member;
            async move {
                let found = midships_questions_releases::operations::of_release(member, &place);
                (release.namespace, release.name, found.await)
            }
        });
        let mut told = ClusterReleases {
            releases: Vec::new(),
            problems: listed.unknown.into_iter().map(problem).collect(),
        };
        for (namespace, release, found) in join_all(all).await {
            match found {
                Ok(operations) => {
                    if let Some(why) = &operations.unreadable {
                        told.problems.push(Problem::new(release.clone(), why));
                    }
                    told.releases.push(ReleaseOperations {
                        namespace,
                        release,
                        operations,
                    });
                }
                // Skip a release for which no operations are found, because some charts have none.
                Err(refusal) if refusal.status == 404 => {}
                Err(refusal) => told.problems.push(Problem::new(release, refusal.detail)),
            }
        }
        Ok(told)
    };
    report(arguments, contexts, query, |batch| {
        cluster_table::<_, 6, 7>(OPERATION_COLUMNS, STATE, batch, operation_rows)
    })
}

/// Queries the servers of a release, and prints their topology.
pub(crate) fn topology(arguments: &TopologyArguments) -> Exit {
    let namespace = arguments.namespace.as_deref();
    with_release(namespace, &arguments.release, async |person, place| {
        let report = questions::doctor::topology(person, place).await?;
        Ok(match (arguments.output, &report.graph) {
            (TopologyFormat::Text | TopologyFormat::Wide, _) => print(&report, OutputFormat::Text),
            (TopologyFormat::Json, _) => print(&report, OutputFormat::Json),
            (TopologyFormat::Graphviz, Some(graph)) => draw(graph, &report),
            (TopologyFormat::Graphviz, None) => {
                log::complain(
                    "--output graphviz is supported only for Redis and Valkey; use text or json",
                );
                Exit::Usage
            }
        })
    })
}

#[cfg(test)]
mod tests {
    use midships_questions_releases::operations::{LastActivity, Plan, Step};

    use super::*;

    #[test]
    fn an_open_operation_is_told_with_how_far_it_is() {
        let step = |state: &str| Step {
            name: "slots_moved".to_owned(),
            state: state.to_owned(),
        };
        let open = Plan {
            operation: "rebalance_slots".to_owned(),
            phase: "after".to_owned(),
            made: "2026-01-31T12:00:00Z".to_owned(),
            is_reversible: true,
            steps: vec![step("holds"), step("begun")],
            last: Some(LastActivity {
                step: "slots_moved".to_owned(),
                is_undoing: false,
                why: "moving".to_owned(),
                progress: Some(ProgressCounter {
                    done: 7,
                    total: 9,
                    unit: "slots".to_owned(),
                }),
                seen: "2026-01-31T12:00:01Z".to_owned(),
            }),
            problem: None,
        };
        let told = ClusterReleases {
            releases: vec![ReleaseOperations {
                namespace: "shop".to_owned(),
                release: "carts".to_owned(),
                operations: Operations {
                    open: Some(open),
                    holder: Some("a-pod".to_owned()),
                    ..Operations::default()
                },
            }],
            problems: Vec::new(),
        };
        let text = told.text();
        let last = text.lines().last().unwrap();
        let expected = "shop       carts    rebalance_slots  Running  2026-01-31T12:00:00Z  1 of 2 steps: slots_moved: moving, 7 of 9 slots";
        assert_eq!(last, expected);
    }
}
