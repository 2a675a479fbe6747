//! The annotations and the schedule of the hook Jobs, in every chart that has them.

use super::{checkout, helms, made};

const CLUSTERS: [&str; 5] = [
    "rabbitmq",
    "redis",
    "redis-sentinel",
    "redis-cluster",
    "rocketmq",
];

fn of_kind<'a>(rendered: &'a str, kind: &str) -> Vec<&'a str> {
    let line = format!("\nkind: {kind}\n");
    rendered
        .split("\n---")
        .filter(|object| object.contains(&line))
        .collect()
}

fn values_of<'a>(object: &'a str, key: &str) -> Vec<&'a str> {
    let values = object
        .lines()
        .filter_map(|line| line.trim().strip_prefix(key)?.strip_prefix(": "));
    values
        .map(|value| value.trim_matches(['"', '\'']))
        .collect()
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn every_hook_follows_output_logs() {
    let (root, helm) = (checkout(), &helms()[1]);
    let transfer = (
        "rocketmq-topic-transfer",
        "{topic: a, source: {release: b}, target: {release: c}}",
    );
    let flux = "helm.toolkit.fluxcd.io/v2";
    for (chart, values) in CLUSTERS
        .map(|chart| (chart, "{}"))
        .into_iter()
        .chain([transfer])
    {
        for (choice, api, expected) in [
            ("null", "v1", &["hook-failed"][..]),
            ("Auto", flux, &[]),
            ("OnFailure", flux, &["hook-failed"]),
            ("Always", "v1", &["hook-succeeded,hook-failed"]),
            ("Never", "v1", &[]),
        ] {
            let set = format!("hook.outputLogs={choice}");
            let rendered = made(
                chart,
                helm,
                root.path(),
                values,
                &["--set", &set, "--api-versions", api],
            );
            let hooks = [of_kind(&rendered, "Job"), of_kind(&rendered, "Pod")].concat();
            assert!(hooks.len() >= 2, "{chart}");
            for hook in hooks {
                assert_eq!(
                    values_of(hook, "helm.sh/hook-output-log-policy"),
                    expected,
                    "{chart}: {choice}"
                );
            }
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn self_healing_schedules_only_the_reconcile_cronjob() {
    let (root, helm) = (checkout(), &helms()[1]);
    for chart in CLUSTERS {
        for (values, expected) in [
            ("selfHealing: null", &[][..]),
            (
                "selfHealing: {enabled: true, schedule: '7 * * * *'}",
                &["7 * * * *"],
            ),
        ] {
            let rendered = made(chart, helm, root.path(), values, &[]);
            let mut active = of_kind(&rendered, "CronJob");
            active.retain(|job| values_of(job, "suspend") != ["true"]);
            assert!(
                active
                    .iter()
                    .all(|job| values_of(job, "name")[0].ends_with("-after"))
            );
            assert_eq!(values_of(&active.concat(), "schedule"), expected, "{chart}");
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn argo_cd_runs_the_post_hook_in_the_wave_of_the_stateful_sets() {
    let (root, helm) = (checkout(), &helms()[1]);
    for chart in CLUSTERS {
        for (values, wave) in [
            ("{}", "0"),
            (
                "commonAnnotations: {argocd.argoproj.io/sync-wave: '3'}",
                "3",
            ),
        ] {
            let rendered = made(chart, helm, root.path(), values, &[]);
            let jobs = of_kind(&rendered, "Job");
            let job = jobs
                .iter()
                .find(|job| job.contains("post-upgrade"))
                .unwrap();
            assert_eq!(
                values_of(job, "argocd.argoproj.io/hook"),
                ["Sync"],
                "{chart}"
            );
            assert_eq!(
                values_of(job, "argocd.argoproj.io/sync-wave"),
                [wave],
                "{chart}"
            );
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn clients_are_kept_out_only_where_the_hook_can_admit_them() {
    let (root, helm) = (checkout(), &helms()[1]);
    let restore = "{restore: {enabled: true, source: {type: PVC, claimName: backups}}}";
    for chart in ["redis", "redis-sentinel", "redis-cluster"] {
        for (change, expected) in [
            ("restore.enabled=true", true),
            ("restore.enabled=false", false),
            ("version=Redis 5.0.6", false),
        ] {
            let rendered = made(chart, helm, root.path(), restore, &["--set", change]);
            assert_eq!(
                !values_of(&rendered, "await-restore").is_empty(),
                expected,
                "{chart}: {change}"
            );
        }
    }
}
