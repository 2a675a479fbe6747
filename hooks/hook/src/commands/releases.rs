//! `releases`, `operations` and `topology`: the views of the console, for a terminal.

use clap::Args;
use futures::future::join_all;
use midships_answers::{Column, Problem, Told, or_nothing, table, with_problems};
use midships_client_kubernetes::Client;
use midships_model::model::release_reference;
use midships_questions_releases::operations::{Counted, Operations};
use midships_questions_releases::releases::Unknown;
use midships_questions_releases::summaries::{Check, Summary, summarize};
use midships_questions_releases::{self as questions, Place, releases};
use serde::Serialize;

use crate::input::arguments::{Drawing, Output};
use crate::kubernetes::connection::run_command;
use crate::kubernetes::lookup::{Person, query};
use crate::output::exit::Exit;
use crate::output::log;
use crate::output::response::{draw, print};

/// Which releases are listed.
#[derive(Args, Debug)]
pub struct Releases {
    /// Show only this release
    #[arg(value_name = "RELEASE")]
    pub release: Option<String>,
    /// Where they are
    #[command(flatten)]
    pub whole: Whole,
    /// Output format
    #[arg(long, short, value_enum, default_value_t = Output::Text)]
    pub output: Output,
}

/// Which releases are listed, and how their health is determined.
#[derive(Args, Debug)]
pub struct List {
    #[command(flatten)]
    releases: Releases,
    /// Query the servers of every release [default: in a list of up to 16 releases, for up to 3 seconds]
    #[arg(long)]
    check: bool,
    /// Use only Kubernetes objects
    #[arg(long, conflicts_with = "check")]
    quick: bool,
}

/// Where releases are looked for.
#[derive(Args, Debug)]
pub struct Whole {
    /// Namespace to list [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
    /// List releases in all namespaces
    #[arg(long, short = 'A', conflicts_with = "namespace")]
    pub all_namespaces: bool,
}

/// Whose servers are asked.
#[derive(Args, Debug)]
pub struct TopologyOf {
    /// Helm release name
    #[arg(value_name = "RELEASE")]
    pub release: String,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    pub namespace: Option<String>,
    /// Output format
    #[arg(long, short, value_enum, default_value_t = Drawing::Text)]
    pub output: Drawing,
}

/// How many finished operations are shown for each release.
const ENDED: usize = 3;

/// The releases that were found.
#[derive(Serialize)]
struct Listed {
    releases: Vec<Summary>,
    problems: Vec<Problem>,
}

impl Told for Listed {
    fn text(&self) -> String {
        let rows: Vec<[String; 7]> = self
            .releases
            .iter()
            .map(|release| {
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
            })
            .collect();
        let columns = [
            "NAMESPACE",
            "RELEASE",
            "CHART",
            "HEALTH",
            "PODS",
            "SOURCE",
            "DETAILS",
        ]
        .map(Column::Text);
        with_problems(table(columns, &rows), &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

fn problem(Unknown { part, why }: Unknown) -> Problem {
    Problem::new(part, why)
}

/// Lists the releases of a namespace, or of all.
pub fn list(arguments: &List) -> Exit {
    let check = match (arguments.check, arguments.quick) {
        (true, _) => Check::Always,
        (_, true) => Check::Never,
        _ => Check::IfFast,
    };
    run_command(async {
        let (person, found) = found(&arguments.releases).await?;
        let found = summarize(&person, found, check).await;
        let listed = Listed {
            releases: found.releases,
            problems: found.unknown.into_iter().map(problem).collect(),
        };
        Ok(print(&listed, arguments.releases.output))
    })
}

async fn found(
    Releases { release, whole, .. }: &Releases,
) -> Result<(Person, questions::Releases), String> {
    let client = Client::connect(whole.namespace.as_deref()).await;
    let client = client.map_err(|error| error.to_string())?;
    let namespace = client.namespace().to_owned();
    let person = Person(client);
    let namespace = (!whole.all_namespaces).then_some(namespace.as_str());
    let found = releases(&person, namespace).await;
    let mut found = found.map_err(|refusal| refusal.detail)?;
    found.releases.sort_by(|one, other| {
        (&one.namespace, &one.full_name).cmp(&(&other.namespace, &other.full_name))
    });
    if let Some(name) = release {
        found.releases.retain(|it| {
            [
                &it.name,
                &it.full_name,
                &format!("{}/{}", it.name, it.full_name),
            ]
            .contains(&name)
        });
        if found.releases.is_empty() {
            let why = "was not found; check the name and --namespace".to_owned();
            found.unknown.push(Unknown {
                part: format!("release {name}"),
                why,
            });
        }
    }
    Ok((person, found))
}

/// The operations of a release.
#[derive(Serialize)]
struct Operated {
    namespace: String,
    release: String,
    operations: Operations,
}

/// The operations of several releases.
#[derive(Serialize)]
struct AllOperated {
    releases: Vec<Operated>,
    problems: Vec<Problem>,
}

impl Told for AllOperated {
    fn text(&self) -> String {
        let rows: Vec<[String; 6]> = self.releases.iter().flat_map(Operated::rows).collect();
        let columns = [
            "NAMESPACE",
            "RELEASE",
            "OPERATION",
            "STATE",
            "SINCE",
            "DETAILS",
        ];
        with_problems(table(columns.map(Column::Text), &rows), &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

impl Operated {
    /// What is open, and the last ones that ended.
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
            finished,
            holder,
            ..
        } = &self.operations;
        let open = open.iter().map(|open| {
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
        // Each has as many cells as there are columns.
        rows.filter_map(|row| row.try_into().ok()).collect()
    }
}

fn counted(Counted { done, total, unit }: &Counted) -> String {
    format!(", {done} of {total} {unit}")
}

/// Lists what operations do and did, of the releases of a namespace or of all.
pub fn operations(arguments: &Releases) -> Exit {
    run_command(async {
        let (person, listed) = found(arguments).await?;
        let all = listed.releases.into_iter().map(|release| {
            let place = Place {
                namespace: release.namespace.clone(),
                full_name: release.full_name,
            };
            let person = &person;
            async move {
                let found = midships_questions_releases::operations::of_release(person, &place);
                (release.namespace, release.name, found.await)
            }
        });
        let mut told = AllOperated {
            releases: Vec::new(),
            problems: listed.unknown.into_iter().map(problem).collect(),
        };
        for (namespace, release, found) in join_all(all).await {
            match found {
                Ok(operations) => {
                    if let Some(why) = &operations.unreadable {
                        told.problems.push(Problem::new(release.clone(), why));
                    }
                    told.releases.push(Operated {
                        namespace,
                        release,
                        operations,
                    });
                }
                // Some charts have no operations.
                Err(refusal) if refusal.status == 404 => {}
                Err(refusal) => told.problems.push(Problem::new(release, refusal.detail)),
            }
        }
        Ok(print(&told, arguments.output))
    })
}

/// Asks the servers of a release who serves.
pub fn topology(arguments: &TopologyOf) -> Exit {
    let namespace = arguments.namespace.as_deref();
    query(namespace, &arguments.release, async |family, access| {
        let report = (family.topology)(access).await?;
        Ok(match (arguments.output, &report.graph) {
            (Drawing::Text, _) => print(&report, Output::Text),
            (Drawing::Json, _) => print(&report, Output::Json),
            (Drawing::Graphviz, Some(graph)) => draw(graph, &report),
            (Drawing::Graphviz, None) => {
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
    use midships_questions_releases::operations::{Last, Plan, Step};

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
            last: Some(Last {
                step: "slots_moved".to_owned(),
                is_undoing: false,
                why: "moving".to_owned(),
                progress: Some(Counted {
                    done: 7,
                    total: 9,
                    unit: "slots".to_owned(),
                }),
                seen: "2026-01-31T12:00:01Z".to_owned(),
            }),
            problem: None,
        };
        let told = AllOperated {
            releases: vec![Operated {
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
