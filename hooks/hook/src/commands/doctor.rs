//! `doctor`: prints the problems of releases and of the links between their sites, with commands
//! that fix them.

use std::fmt::Write;
use std::sync::{Mutex, PoisonError};

use clap::Args;
use futures::{StreamExt, stream};
use midships_actions::probe;
use midships_answers::{Column, Problem, QueryResult, table, with_problems};
use midships_client_kubernetes::Client;
use midships_model::desired::DesiredRelease;
use midships_model::redis::replication::Role;
use midships_questions_releases::doctor::sites::{self, ClusterSites, Group, Site};
use midships_questions_releases::doctor::{Diagnosis, Severity, examine, examine_probed};
use midships_questions_releases::{ReleaseRef, details, families, releases};
use serde::Serialize;
use serde_json::Value;

use super::contexts::{self, ClusterReleases, ContextResponse, cluster_table};
use super::releases::{ReleaseSelection, found, problem};
use crate::kubernetes::connection::run_command;
use crate::kubernetes::lookup::{UserKubernetesClient, with_release};
use crate::output::context::OutputFormat;
use crate::output::exit::Exit;
use crate::output::log;
use crate::output::response::print;

/// How many releases of one cluster are examined at a time.
const AT_ONCE: usize = 8;
const COLUMNS: [&str; 4] = ["NAMESPACE", "RELEASE", "WORST", "FINDINGS"];
const WORST: usize = 2;

/// The options of `doctor`.
#[derive(Args, Debug)]
pub(crate) struct DoctorArguments {
    #[command(flatten)]
    releases: ReleaseSelection,
    /// Also write to each master and read it back, from a pod, as `helm test` does
    #[arg(long, requires = "release", conflicts_with_all = ["all_namespaces", "all_contexts"])]
    probe: bool,
}

/// The groups of linked sites that include an examined release.
#[derive(Default, Serialize)]
struct LinkedSites {
    sites: Vec<Group>,
}

impl LinkedSites {
    fn around(all: &[Site], examined: &[(&str, &Diagnosis)]) -> Self {
        let is_examined = |site: &&Site| {
            examined.iter().any(|(cluster, it)| {
                (*cluster, &it.namespace, &it.release)
                    == (&site.cluster, &site.namespace, &site.release)
            })
        };
        let own: Vec<_> = all
            .iter()
            .filter(is_examined)
            .map(|site| (&site.cluster, &site.namespace, &site.full_name))
            .collect();
        let mut sites = sites::connect(all);
        sites.retain(|group| {
            group
                .nodes
                .iter()
                .any(|node| own.contains(&(&node.cluster, &node.namespace, &node.full_name)))
        });
        Self { sites }
    }

    fn text(&self) -> String {
        self.sites
            .iter()
            .fold(String::new(), |text, group| format!("{text}\n{group}"))
    }

    /// Turns the releases' exit code into a failure if a site has findings.
    fn exit(&self, exit: Exit) -> Exit {
        let has_findings = self.sites.iter().any(|group| !group.findings.is_empty());
        if has_findings && exit == Exit::Done {
            Exit::Failed
        } else {
            exit
        }
    }
}

/// The output about one cluster.
#[derive(Serialize)]
struct DiagnosisWithSites<T> {
    #[serde(flatten)]
    found: T,
    #[serde(flatten)]
    sites: LinkedSites,
    #[serde(skip)]
    hint: &'static str,
}

impl<T: QueryResult> QueryResult for DiagnosisWithSites<T> {
    fn text(&self) -> String {
        format!(
            "{}\n{}{}",
            self.found.text().trim_end(),
            self.sites.text(),
            self.hint
        )
    }

    fn problems(&self) -> &[Problem] {
        self.found.problems()
    }
}

impl QueryResult for ClusterReleases<Diagnosis> {
    fn text(&self) -> String {
        let text = table(COLUMNS.map(Column::Text), &rows(self)) + &explanations("", self);
        with_problems(text, &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

fn rows(found: &ClusterReleases<Diagnosis>) -> Vec<[String; 4]> {
    let row = |diagnosis: &Diagnosis| {
        let worst = match diagnosis.findings.first().map(|finding| finding.severity) {
            Some(severity) if severity != Severity::Notice => format!("{severity:?}"),
            _ if diagnosis.problems().is_empty() => "None".to_owned(),
            _ => "Unknown".to_owned(),
        };
        let ids: Vec<_> = diagnosis
            .findings
            .iter()
            .map(|finding| finding.id)
            .collect();
        [
            diagnosis.namespace.clone(),
            diagnosis.release.clone(),
            worst,
            ids.join(", "),
        ]
    };
    found.releases.iter().map(row).collect()
}

/// The full text of each release that has a problem.
fn explanations(prefix: &str, found: &ClusterReleases<Diagnosis>) -> String {
    let mut text = String::new();
    for diagnosis in found.releases.iter().filter(|it| !it.problems().is_empty()) {
        let _ = writeln!(text, "\n{prefix}{}", diagnosis.text().trim_end());
    }
    text
}

fn exit_of<'a>(mut diagnoses: impl Iterator<Item = &'a Diagnosis>, exit: Exit) -> Exit {
    if exit == Exit::Done && diagnoses.any(|it| !it.problems().is_empty()) {
        Exit::Failed
    } else {
        exit
    }
}

/// Examines the selected releases.
pub(crate) fn doctor(
    DoctorArguments {
        releases: selected,
        probe,
    }: &DoctorArguments,
    named: &[String],
) -> Exit {
    let ReleaseSelection {
        release,
        whole,
        output,
    } = selected;
    match (contexts::select(named, whole.all_contexts), release) {
        (Err(why), _) => contexts::unusable(&why),
        (Ok(Some(_)), _) if *probe => contexts::unusable(
            "--probe: found several contexts, but it writes to one release; pass one --context",
        ),
        (Ok(Some(contexts)), _) => examine_fleet(selected, &contexts),
        (Ok(None), Some(release)) if !whole.all_namespaces => {
            examine_one(whole.namespace.as_deref(), release, *probe, *output)
        }
        (Ok(None), _) => run_command(async {
            let (found, all) = Box::pin(examine_cluster(selected, None)).await?;
            let examined: Vec<_> = found.releases.iter().map(|it| ("", it)).collect();
            let sites = LinkedSites::around(&all, &examined);
            let result = DiagnosisWithSites {
                found,
                sites,
                hint: "",
            };
            Ok(result.sites.exit(exit_of(
                result.found.releases.iter(),
                print(&result, *output),
            )))
        }),
    }
}

/// Runs the `helm test` check, and returns its output if it fails.
async fn probe_failures(client: &Client, desired: &DesiredRelease<Value>) -> Vec<String> {
    match Box::pin(probe::run(client, &desired.full_name, &desired.chart)).await {
        Ok(probe) if probe.has_passed => {
            for line in &probe.lines {
                log::complain(&format!("probe: {line}"));
            }
            Vec::new()
        }
        Ok(probe) if probe.lines.is_empty() => vec!["the check ended without a message".to_owned()],
        // Join the lines, because a finding shows only its first few lines and the failures may
        // come last.
        Ok(probe) => vec![probe.lines.join("; ")],
        Err(refusal) => vec![format!("the check could not run: {refusal}")],
    }
}

fn examine_one(namespace: Option<&str>, release: &str, probes: bool, output: OutputFormat) -> Exit {
    with_release(namespace, release, async |person, place| {
        let failures = if probes {
            probe_failures(&person.client, &details::desired(person, place).await?).await
        } else {
            Vec::new()
        };
        let (found, desired) = futures::join!(
            Box::pin(examine_probed(person, place, &failures)),
            details::desired(person, place)
        );
        let mut result = DiagnosisWithSites {
            found: found?,
            sites: LinkedSites::default(),
            hint: "",
        };
        if desired?
            .view()
            .replication()
            .role()
            .is_other_than(Role::None)
        {
            let survey = Box::pin(survey(person, Some(&place.namespace))).await;
            result.sites = LinkedSites::around(&survey.sites, &[("", &result.found)]);
            // Ignore a linked site that was not found. It is usually in another Kubernetes cluster,
            // which was not queried.
            result
                .sites
                .sites
                .retain(|group| group.nodes.iter().all(|node| !node.chart.is_empty()));
            if result.sites.sites.is_empty() {
                result.hint = "\nTo check the link to the other site and a switchover, pass --context once for each cluster.";
            }
        }
        Ok(result.sites.exit(print(&result, output)))
    })
}

/// Reads the replication sites. It searches all namespaces if the caller may list them, because a
/// linked release may be in any namespace.
async fn survey(api: &UserKubernetesClient, namespace: Option<&str>) -> ClusterSites {
    let listed = match releases(api, None).await {
        Err(_) if namespace.is_some() => releases(api, namespace).await,
        listed => listed,
    };
    sites::survey(
        api,
        &listed.map(|listed| listed.releases).unwrap_or_default(),
    )
    .await
}

async fn examine_cluster(
    selected: &ReleaseSelection,
    context: Option<&str>,
) -> Result<(ClusterReleases<Diagnosis>, Vec<Site>), String> {
    let (member, mut listed) = found(selected, context).await?;
    listed
        .releases
        .retain(|it| selected.release.is_some() || families::of_chart(&it.chart).is_some());
    let pending = stream::iter(listed.releases).map(async |release| {
        let place = ReleaseRef {
            namespace: release.namespace,
            full_name: release.full_name,
        };
        let diagnosis = Box::pin(examine(&member, &place)).await;
        diagnosis.map_err(|refusal| {
            Problem::new(
                format!("release {}/{}", place.namespace, release.name),
                refusal.detail,
            )
        })
    });
    let namespace = (!selected.whole.all_namespaces).then_some(member.client.namespace());
    let (results, survey) = futures::join!(
        pending.buffered(AT_ONCE).collect::<Vec<_>>(),
        Box::pin(survey(&member, namespace))
    );
    let mut found = ClusterReleases {
        releases: Vec::new(),
        problems: listed.unknown.into_iter().map(problem).collect(),
    };
    for result in results {
        match result {
            Ok(diagnosis) => found.releases.push(diagnosis),
            Err(problem) => found.problems.push(problem),
        }
    }
    Ok((found, survey.sites))
}

fn examine_fleet(selected: &ReleaseSelection, contexts: &[String]) -> Exit {
    let all = Mutex::new(Vec::new());
    let query = async |context: &str| {
        let (found, sites) = examine_cluster(selected, Some(context)).await?;
        all.lock()
            .unwrap_or_else(PoisonError::into_inner)
            .extend(sites);
        Ok(found)
    };
    let show = |batch: &[ContextResponse<ClusterReleases<Diagnosis>>]| {
        let mut text = cluster_table::<_, 4, 5>(COLUMNS, WORST, batch, rows);
        for (cluster, found) in batch {
            text.extend(
                found
                    .iter()
                    .map(|found| explanations(&format!("cluster {cluster}, "), found)),
            );
        }
        with_problems(text, &contexts::problems(batch))
    };
    let responses = contexts::query_all(contexts, selected.output, query, show);
    let mut all = all.into_inner().unwrap_or_else(PoisonError::into_inner);
    all.sort_by(|one, other| one.cluster.cmp(&other.cluster));
    let examined = responses.iter().flat_map(|(cluster, found)| {
        found
            .iter()
            .flat_map(|found| &found.releases)
            .map(move |diagnosis| (cluster.as_str(), diagnosis))
    });
    let examined: Vec<_> = examined.collect();
    let sites = LinkedSites::around(&all, &examined);
    if selected.output != OutputFormat::Json && !sites.sites.is_empty() {
        log::say(sites.text().trim_end());
    }
    let exit = contexts::finish(
        &responses,
        selected.release.as_deref(),
        &sites,
        selected.output,
    );
    sites.exit(exit_of(
        examined.iter().map(|(_, diagnosis)| *diagnosis),
        exit,
    ))
}
