//! Findings about a group of sites.

use super::graph::{Group, are_paired};
use super::site::{LinkKind, Role, Site};
use super::switchover;
use crate::doctor::catalog::{FindingKind, Severity};
use crate::doctor::finding::{Diagnosis, Remedy};
use crate::families;

/// Adds findings and switchover plans to a group of linked releases. `members` are those releases,
/// in the order of `group.nodes`.
pub(super) fn add_findings(members: &[&Site], group: &mut Group) {
    let mut found = Diagnosis::default();
    let broken = group.links.iter().filter(|link| link.is_up == Some(false));
    for link in broken
        .clone()
        .filter(|link| link.kind != LinkKind::Replication)
    {
        let (site, to) = (members[link.from], &group.nodes[link.to].label);
        let remedy = Remedy::inspect(
            "Check both releases, and the network between the sites.",
            site.inspect.clone(),
        );
        found.add(
            FindingKind::SiteLinkDown,
            format!("{} is not connected to {to}", site.label()),
            remedy,
        );
    }
    let (standbys, primaries): (Vec<&Site>, Vec<&Site>) = members
        .iter()
        .filter(|site| families::of_chart(&site.chart).is_some_and(|family| family.has_standbys))
        .partition(|site| site.role == Role::Standby);
    // Ignore primaries whose servers contradict the values. Advice based on the values alone could
    // discard the only site that has all the data.
    let writing: Vec<_> = primaries
        .iter()
        .copied()
        .filter(|site| !contradicts_role(site))
        .collect();
    match primaries[..] {
        [] if standbys.iter().any(|site| contradicts_role(site)) => {
            unsettled(&standbys, &mut found);
        }
        [] => without_primary(&standbys, group, &mut found),
        [primary] => {
            for link in broken.filter(|link| link.kind == LinkKind::Replication) {
                let site = members[link.from];
                let advice = match site.recordings {
                    Some(_) => {
                        "Check the primary's recorder, the storage, and the standby's findings."
                    }
                    None => "Check the network between the sites, and the standby's findings.",
                };
                let remedy = Remedy::inspect(advice, site.inspect.clone());
                found.add(
                    FindingKind::StandbyDisconnected,
                    format!(
                        "{} is not replicating from {}",
                        site.label(),
                        primary.label()
                    ),
                    remedy,
                );
            }
            group.switchovers = standbys
                .iter()
                .map(|standby| switchover::plan(primary, standby, &standbys))
                .collect();
        }
        _ => {
            several_primaries(&writing, &mut found);
            unsettled(&primaries, &mut found);
        }
    }
    group.findings = found.ranked().findings;
}

/// Whether the role that a site's servers report differs from the role in its Helm values.
fn contradicts_role(site: &Site) -> bool {
    let has_master = site.replication.as_ref().map(|it| it.has_master);
    has_master == Some(site.role == Role::Standby)
}

fn unsettled(sites: &[&Site], found: &mut Diagnosis) {
    for site in sites.iter().filter(|site| contradicts_role(site)) {
        let state = if site.role == Role::Standby {
            "still has a master"
        } else {
            "has no master"
        };
        let advice =
            "Follow that release's own findings before you change a role or discard any data.";
        found.add_as(
            (FindingKind::SiteRole, Severity::Warning),
            format!(
                "{} has the role {:?} in its values, but {state}",
                site.label(),
                site.role
            ),
            Remedy::inspect(advice, site.inspect.clone()),
        );
    }
}

fn several_primaries(primaries: &[&Site], found: &mut Diagnosis) {
    let advice = "Each site takes writes that the other lacks. Cut clients off from the one to give up, and save what you need from it. \
                  Then make it a standby with replication.discardLocalData, which replaces its data.";
    for (index, site) in primaries.iter().enumerate() {
        for other in &primaries[index + 1..] {
            let (names, is_certain) = (
                format!("{} and {}", site.label(), other.label()),
                are_paired(site, other),
            );
            let evidence = if is_certain {
                format!("{names} were a pair, and neither is a standby now")
            } else {
                format!("{names} are primaries with the same name, and neither has a standby")
            };
            let is_first = !found.has(FindingKind::TwoPrimaries);
            let finding = found.add(
                FindingKind::TwoPrimaries,
                evidence,
                Remedy::inspect(advice, site.inspect.clone()),
            );
            if is_certain {
                finding.severity = Severity::Critical;
            } else if is_first {
                finding.severity = Severity::Warning;
            }
        }
    }
}

fn without_primary(standbys: &[&Site], group: &Group, found: &mut Diagnosis) {
    let is_outside = |index: usize| group.nodes[index].chart.is_empty();
    let mut to_outside = group
        .links
        .iter()
        .filter(|link| is_outside(link.to))
        .peekable();
    let is_closed = to_outside.peek().is_none();
    // Report nothing if a link may still work, because the primary then exists in a Kubernetes
    // cluster that was not queried.
    if to_outside.any(|link| link.is_up != Some(false)) {
        return;
    }
    let Some(newest) = standbys
        .iter()
        .max_by_key(|site| site.replication.as_ref().map(|it| it.offset))
    else {
        return;
    };
    let remedy = match newest.change(&["replication.role=Primary".to_owned()]).1 {
        Some(command) if is_closed => Remedy::fix(
            "A switchover was not finished, so no site accepts writes. Promote one; the Job verifies that it has every write.",
            command,
        ),
        _ => Remedy::inspect(
            "Restore the primary or the link to it. If the primary is lost, promote a standby with replication.forcePromotion.",
            newest.inspect.clone(),
        ),
    };
    for site in standbys {
        let evidence = match site.upstream().filter(|_| !is_closed) {
            Some(peer) => format!(
                "{} has no link to {}, and no primary was found in the queried clusters",
                site.label(),
                peer.address()
            ),
            None => format!("{} follows another standby", site.label()),
        };
        found.add(FindingKind::PrimaryMissing, evidence, remedy.clone());
    }
}
