//! Findings about backups, certificates, the standby and the version.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use midships_client_kubernetes::degradation;
use midships_model::fields::certificates::{AUTHORITIES_KEY, CERTIFICATE_KEY};
use midships_model::monitoring::common::CommonThresholds;
use midships_model::view;

use super::catalog::{FindingKind, Severity};
use super::cluster_standby;
use super::commands::quote;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use crate::backup_jobs::BackupAction;
use crate::details::{JobState, state_of};
use crate::inventory::{self, last_backup, validities};
use crate::{long_stop, recorder};

/// The lag at which continuous backup is reported as behind: three missed status updates of the
/// recorder.
const RECORDER_LAG: SignedDuration = SignedDuration::from_secs(100);
const GAP_NOTICE: SignedDuration = SignedDuration::from_hours(24);
/// A gap in the continuous backup that starts within this time of a release being stopped is
/// attributed to the stop.
const STOPPING: SignedDuration = SignedDuration::from_mins(15);

pub(super) fn examine(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    if !cluster_standby::is_standby(seen) {
        backups(seen, found);
        recording(seen, found);
    }
    cluster_standby::examine(seen, found);
    certificates(seen, found);
    if let Some(why) = seen
        .maps
        .iter()
        .find_map(|map| map.annotations().get(degradation::ANNOTATION))
    {
        let advice = "Check the link to the primary. If the primary has lost data, decide which copy to keep.";
        found.add(
            FindingKind::StandbyDisconnected,
            why,
            seen.read_log(advice, &format!("deployment/{}", seen.object("standby"))),
        );
    }
    if let Some(evidence) = seen
        .family()
        .and_then(|family| (family.end_of_support)(seen.values()))
    {
        found.add(
            FindingKind::VersionUnmaintained,
            evidence,
            Remedy::advise("Plan an upgrade, and back up first."),
        );
    }
}

fn backups(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    let (full_name, name) = (&seen.desired.full_name, seen.object("backup"));
    let Some(cron_job) = seen
        .cron_jobs
        .iter()
        .find(|cron_job| cron_job.name_any() == name)
    else {
        return;
    };
    let success = last_backup(full_name, cron_job, &seen.jobs);
    let failed = seen.jobs.iter().filter(|job| {
        BackupAction::of_job(full_name, job) == Some(BackupAction::Create)
            && state_of(job) == JobState::Failed
            && job.creation_timestamp().map(|time| time.0) >= success
    });
    if let Some(job) = failed.max_by_key(|job| job.creation_timestamp().map(|time| time.0)) {
        let name = job.name_any();
        found.add(
            FindingKind::BackupFailed,
            format!("Job {name} failed"),
            seen.read_log(
                "Read its log, and check the destination.",
                &format!("job/{name}"),
            ),
        );
    }
    if cron_job
        .spec
        .as_ref()
        .is_some_and(|spec| spec.suspend == Some(true))
        && !seen.values().backup().schedule().is_empty()
    {
        let command = seen.kubectl(&format!(
            r#"patch cronjob {name} -p '{{"spec":{{"suspend":false}}}}'"#
        ));
        found.add(
            FindingKind::BackupSuspended,
            format!("CronJob {name} is suspended"),
            Remedy::fix("Resume it.", command),
        );
    }
    let limit = seen.threshold(
        view::Thresholds::backup_age_hours,
        CommonThresholds::default().backup_age_hours,
    );
    let since = success
        .or_else(|| cron_job.creation_timestamp().map(|time| time.0))
        .unwrap_or(seen.now);
    let hours = seen.now.duration_since(since).as_hours();
    if u64::try_from(hours).is_ok_and(|hours| hours >= limit) {
        let evidence = match success {
            Some(time) => format!("the last backup succeeded at {time}, {hours} hours ago"),
            None => {
                format!("no backup has succeeded in the {hours} hours since backups were enabled")
            }
        };
        found.add(
            FindingKind::BackupOld,
            evidence,
            Remedy::fix("Take a backup now.", seen.cli("backup create", "")),
        );
    }
}

fn recording(observed: &ReleaseSnapshot, found: &mut Diagnosis) {
    let name = observed.object(recorder::SUFFIX);
    let Some(map) = observed.maps.iter().find(|map| map.name_any() == name) else {
        return;
    };
    let text = |key: &str| map.data.as_ref()?.get(key);
    let time = |key: &str| text(key)?.parse::<Timestamp>().ok();
    let since = time(recorder::RECOVERABLE).or(map.creation_timestamp().map(|time| time.0));
    let is_behind = since.is_some_and(|time| observed.now.duration_since(time) > RECORDER_LAG);
    if is_behind || text(recorder::PROBLEM).is_some() {
        let state = time(recorder::RECOVERABLE)
            .map_or("no time can be restored yet".to_owned(), |time| {
                format!("the latest time that can be restored is {time:.0}")
            });
        let cause = text(recorder::PROBLEM).map(|problem| format!("; {problem}"));
        let remedy = observed.read_log(
            "Read the recorder's log, and check the destination.",
            &format!("deployment/{name}"),
        );
        found.add(
            FindingKind::RecordingBehind,
            format!("{state}{}", cause.unwrap_or_default()),
            remedy,
        );
    }
    let end = time(recorder::GAP_TO);
    if let Some((from, cause)) = time(recorder::GAP_FROM).zip(text(recorder::GAP_CAUSE))
        && end.is_none_or(|end| observed.now.duration_since(end) < GAP_NOTICE)
    {
        let stop = observed
            .lease(long_stop::LAST_STOP)
            .and_then(|time| time.parse::<Timestamp>().ok());
        let is_stop = stop.is_some_and(|stop| {
            stop.duration_since(from).abs() < STOPPING && end.is_none_or(|end| stop <= end)
        });
        let (severity, cause) = if is_stop {
            (Severity::Notice, "the release was stopped")
        } else {
            (Severity::Warning, cause.as_str())
        };
        let end = end.map_or("now".to_owned(), |end| format!("{end:.0}"));
        let remedy = Remedy::inspect(
            "See which times can be restored.",
            observed.cli("backup list", ""),
        );
        found.add_as(
            (FindingKind::RecordingGap, severity),
            format!("no time from {from:.0} to {end} can be restored: {cause}"),
            remedy,
        );
    }
}

fn certificates(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    let name = seen.values().tls_secret();
    let Some(secret) = &seen.tls else { return };
    let remedy =
        if let Some(certificate) = secret.annotations().get("cert-manager.io/certificate-name") {
            let command = seen.kubectl(&format!("describe certificate {}", quote(certificate)));
            Remedy::inspect(
                "cert-manager should have renewed it. Find out why it has not.",
                command,
            )
        } else {
            let files = "--from-file tls.crt --from-file tls.key --from-file ca.crt";
            let kind = quote(secret.type_.as_deref().unwrap_or("Opaque"));
            let create = seen.kubectl(&format!(
                "create secret generic {name} --type {kind} {files} --dry-run=client -o yaml"
            ));
            let command = format!("{create} | {}", seen.kubectl("apply -f -"));
            Remedy::fix(
                "Issue a new certificate, and run this in the directory with its files.",
                command,
            )
        };
    for (key, validity) in validities(secret) {
        let (kind, state) = match validity {
            None if key == CERTIFICATE_KEY => (
                FindingKind::CertificateInvalid,
                "has no PEM certificate".to_owned(),
            ),
            Some(it) if it.end <= seen.now => (
                FindingKind::CertificateInvalid,
                format!("expired at {}", it.end),
            ),
            Some(it) if it.is_expiring(seen.now) => (
                FindingKind::CertificateExpiring,
                format!("expires at {}", it.end),
            ),
            _ => continue,
        };
        found.add(
            kind,
            format!("{key} in Secret {name} {state}"),
            remedy.clone(),
        );
    }
    examine_ca(seen, secret, found);
}

/// Finds a CA that will break TLS even if the certificate is renewed in time. A renewed CA reaches
/// the Secret only with the next certificate renewal.
fn examine_ca(seen: &ReleaseSnapshot, secret: &Secret, found: &mut Diagnosis) {
    let [(_, Some(own)), (_, Some(authority))] = validities(secret) else {
        return;
    };
    let name = seen.values().tls_secret();
    let [chain, authorities] =
        [CERTIFICATE_KEY, AUTHORITIES_KEY].map(|key| inventory::certificates(secret, key));
    let evidence = if authority.end < own.renewal() {
        format!(
            "the CA in Secret {name} expires at {}, but the certificate is not due for renewal until {:.0}",
            authority.end,
            own.renewal()
        )
    } else if chain == authorities
        && secret
            .annotations()
            .contains_key("cert-manager.io/certificate-name")
    {
        format!(
            "the certificate in Secret {name} is its own CA, so every renewal replaces the CA in one step"
        )
    } else {
        return;
    };
    let advice =
        "Use a CA issuer whose CA lasts for years and keeps its key, then renew the certificate.";
    let command = seen.kubectl(&format!(
        r"get secret {name} -o 'jsonpath={{.data.ca\.crt}}' | base64 -d | openssl x509 -noout -subject -enddate"
    ));
    found.add(
        FindingKind::CaExpiresFirst,
        evidence,
        Remedy::inspect(advice, command),
    );
}
