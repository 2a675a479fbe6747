//! Rendering that depends on the cluster's APIs, the installed release or a parent chart.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use midships_generate::models;
use serde_json::{Value, json};

use super::ordinary_values::{all_workloads, containers, parse, pods};
use super::{checkout, helm_on, helms, made, sampled_helms, text};

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn every_chart_adapts_to_openshift_cri_o_and_istio() {
    let root = checkout();
    let apis = [
        "--api-versions",
        "security.openshift.io/v1,networking.istio.io/v1",
    ];
    for model in models() {
        let values = all_workloads(model).to_string();
        let rendered = made(model.chart, &helms()[0], root.path(), &values, &apis);
        for key in [" runAsUser:", " runAsGroup:", " fsGroup:"] {
            assert!(!rendered.contains(key), "{}: {key}", model.chart);
        }
        let has_clients = model
            .description()
            .unwrap()
            .schema_at("networkPolicy.clients")
            .is_some();
        assert_eq!(rendered.contains("port: 15008"), has_clients);
        for pod in pods(&parse(&rendered)) {
            let is_native =
                pod["metadata"]["annotations"]["sidecar.istio.io/nativeSidecar"] == "true";
            assert_eq!(is_native, pod["spec"]["restartPolicy"] == "Never", "{pod}");
            for container in containers(pod) {
                let (registry, name) = container["image"]
                    .as_str()
                    .unwrap()
                    .split_once('/')
                    .unwrap();
                assert!(registry.contains('.'), "{container}");
                assert_eq!(
                    container["imagePullPolicy"] == "Never",
                    name.starts_with("midships/")
                );
            }
        }
    }
}

/// A checkout whose `redis` chart serves `lookup` from `global`, by name; the empty name is the list.
fn checkout_with_cluster() -> tempfile::TempDir {
    let root = checkout();
    for model in models() {
        let file = root
            .path()
            .join(format!("charts/{}/templates/_platform.tpl", model.chart));
        let source = fs::read_to_string(&file)
            .unwrap()
            .replace(
                r#"lookup "v1" "ConfigMap" .Release.Namespace"#,
                "get .Values.global",
            )
            .replace(
                r#"lookup "apps/v1" "StatefulSet" .Release.Namespace """#,
                ".Values.global.sets",
            );
        fs::write(file, source).unwrap();
    }
    root
}

/// Renders an upgrade in a namespace that has these objects, or an install if there are none.
fn deploy(
    root: &Path,
    chart: &str,
    installed: &[Value],
    mut values: Value,
) -> Result<Vec<Value>, String> {
    let maps: Vec<_> = installed
        .iter()
        .filter(|object| object["data"]["desired.json"].is_string())
        .collect();
    values["global"][""] = json!({ "items": maps });
    values["global"]["sets"] = json!({ "items": stateful_sets(installed) });
    for map in maps {
        values["global"][map["metadata"]["name"].as_str().unwrap()] = map.clone();
    }
    let flag = format!("--is-upgrade={}", !installed.is_empty());
    let output = helm_on(
        chart,
        &helms()[1],
        root,
        &["template", "orders", &flag],
        values.to_string(),
    );
    if output.status.success() {
        Ok(parse(&text(&output.stdout)))
    } else {
        Err(text(&output.stderr))
    }
}

fn stateful_sets(objects: &[Value]) -> Vec<&Value> {
    objects
        .iter()
        .filter(|object| object["kind"] == "StatefulSet")
        .collect()
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_changed_default_is_refused_with_the_values_that_keep_the_pods() {
    let root = checkout_with_cluster();
    for chart in [
        "rabbitmq",
        "redis",
        "redis-cluster",
        "redis-sentinel",
        "rocketmq",
    ] {
        let deploy = |installed: &[Value], mut values: Value| {
            values["hook"] = json!({"image": {"repository": "team/hook"}});
            deploy(root.path(), chart, installed, values)
        };
        let mut before = json!({});
        for pin in midships_model::pins::of(chart) {
            midships_model::condition::put(&mut before, pin.path, &pin.before());
        }
        let old = deploy(&[], before).unwrap();
        let refusal = deploy(&old, json!({})).unwrap_err();
        assert!(refusal.contains("defaults-changed: "), "{refusal}");
        let lines: Vec<_> = refusal.lines().filter(|it| it.starts_with("  ")).collect();
        let kept = deploy(&old, serde_yaml::from_str(&lines.join("\n")).unwrap()).unwrap();
        assert_eq!(stateful_sets(&kept), stateful_sets(&old), "{chart}");
        let new = deploy(&[], json!({})).unwrap();
        assert!(deploy(&new, json!({})).is_ok(), "{chart}");
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn the_placeholder_is_refused_and_the_first_release_ignores_global_values() {
    let root = checkout_with_cluster();
    let deploy = |installed: &[Value], values| deploy(root.path(), "redis", installed, values);
    assert!(
        deploy(&[], json!({}))
            .unwrap_err()
            .contains("midships publish")
    );
    let preloaded = json!({"hook": {"image": {"pullPolicy": "Never"}}, "platform": {"legacyDefaults": "Enabled"}});
    let mut old = deploy(&[], preloaded).unwrap();
    for data in old
        .iter_mut()
        .filter_map(|object| object.get_mut("data")?.as_object_mut())
    {
        data.remove("rendering.json");
    }
    let mut values = json!({"global": {"imageRegistry": "mirror.example", "storageClass": "fast"}});
    let first = deploy(&old, values.clone()).unwrap();
    let second = deploy(&first, values.clone()).unwrap();
    assert_eq!(stateful_sets(&second), stateful_sets(&old));
    assert!(
        stateful_sets(&old)[0]
            .to_string()
            .contains(r#""image":"docker.io/library/redis:"#)
    );
    // Up to 0.7, the chart recorded this in another key.
    for (is_legacy, count) in [(true, 0), (false, 1)] {
        let mut released = old.clone();
        for map in released
            .iter_mut()
            .filter(|it| it["data"]["desired.json"].is_string())
        {
            map["data"]["rendering.json"] = json!("{}");
            map["data"]["manifest.json"] = json!(json!({"legacyDefaults": is_legacy}).to_string());
        }
        let mut values = values.clone();
        values["hook"] = json!({"image": {"pullPolicy": "Never"}});
        let upgraded = deploy(&deploy(&released, values.clone()).unwrap(), values).unwrap();
        let claims = stateful_sets(&upgraded)[0]["spec"]["volumeClaimTemplates"].to_string();
        assert_eq!(claims.matches("fast").count(), count);
    }
    values["platform"] = json!({"legacyDefaults": "Disabled"});
    let refusal = deploy(&second, values.clone()).unwrap_err();
    assert!(
        refusal.contains("mirror.example/midships/hook"),
        "{refusal}"
    );
    values["hook"] = json!({"image": {"repository": "mirror.example/midships/hook"}});
    let current = deploy(&second, values).unwrap();
    assert!(
        stateful_sets(&current)[0]
            .to_string()
            .contains("mirror.example/library/redis:")
    );
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn an_install_and_an_upgrade_render_equal_pods_with_and_without_lookup() {
    let (root, plain) = (checkout_with_cluster(), checkout());
    let templates = |objects: &[Value]| -> Vec<Value> {
        let workloads = objects
            .iter()
            .filter(|it| it["kind"] == "StatefulSet" || it["kind"] == "Deployment");
        let parts = workloads.map(|it| {
            json!([
                it["metadata"]["name"],
                it["metadata"]["annotations"]["midships/template"],
                it["spec"]["template"]
            ])
        });
        parts.collect()
    };
    let unpersisted = json!({"persistence": {"mode": "None", "storage": {"mode": "EmptyDir"}}});
    let servers = models().filter(|it| it.description().unwrap().schema_at("stopped").is_some());
    let cases = servers.flat_map(|it| [(it.chart, json!({})), (it.chart, all_workloads(it))]);
    for (chart, mut values) in cases.chain([("redis", unpersisted)]) {
        values["hook"]["image"]["pullPolicy"] = json!("Never");
        let deploy =
            |installed: &[Value]| deploy(root.path(), chart, installed, values.clone()).unwrap();
        let installed = deploy(&[]);
        let expected = templates(&installed);
        assert!(!expected.is_empty());
        let without_maps: Vec<_> = stateful_sets(&installed).into_iter().cloned().collect();
        for objects in [&installed, &without_maps] {
            assert_eq!(templates(&deploy(objects)), expected, "{chart}");
        }
        for flag in ["--is-upgrade=false", "--is-upgrade=true"] {
            let offline = made(
                chart,
                &helms()[1],
                plain.path(),
                &values.to_string(),
                &[flag],
            );
            assert_eq!(templates(&parse(&offline)), expected, "{chart} {flag}");
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn an_older_own_tag_is_replaced_and_an_older_tag_elsewhere_is_refused() {
    const VERSION: &str = env!("CARGO_PKG_VERSION");
    let root = checkout();
    let digest = format!("0.4.0@sha256:{}", "0".repeat(64));
    for program in sampled_helms() {
        for (chart, group) in [("redis", "hook"), ("midships-console", "console")] {
            let own = format!("midships/{group}");
            for (repository, tag, expected) in [
                (own.as_str(), "0.7.0", Some(VERSION)),
                (&own, "v0.1.0", Some(VERSION)),
                (&own, &digest, Some(VERSION)),
                (&own, "0.100.0", Some("0.100.0")),
                ("example.org/copy", VERSION, Some(VERSION)),
                ("example.org/copy", "latest", Some("latest")),
                ("example.org/copy", "0.7.0", None),
                ("example.org/copy", &digest, None),
            ] {
                let values = json!({group: {"image": {"repository": repository, "tag": tag}}});
                let output = helm_on(
                    chart,
                    &program,
                    root.path(),
                    &["template", "orders"],
                    values.to_string(),
                );
                let error = text(&output.stderr);
                let Some(expected) = expected else {
                    let reason =
                        format!("{group}.image.tag: {} is older than this chart", &tag[..5]);
                    assert!(
                        !output.status.success() && error.contains(&reason),
                        "{values}: {error}"
                    );
                    continue;
                };
                assert!(output.status.success(), "{values}: {error}");
                let objects = parse(&text(&output.stdout));
                let images = pods(&objects)
                    .into_iter()
                    .flat_map(containers)
                    .filter_map(|it| it["image"].as_str());
                let tags: BTreeSet<_> = images
                    .filter_map(|it| it.split_once(&format!("{repository}:")))
                    .map(|(_, tag)| tag)
                    .collect();
                assert_eq!(tags, [expected].into(), "{values}");
            }
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_release_suits_a_managed_cluster() {
    const KEY: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
    let root = checkout_with_cluster();
    for chart in [
        "redis",
        "redis-sentinel",
        "redis-cluster",
        "rabbitmq",
        "rocketmq",
    ] {
        let mut values = all_workloads(models().find(|it| it.chart == chart).unwrap());
        values["hook"]["image"]["pullPolicy"] = json!("Never");
        values["minimumVolumeSize"] = json!("21Gi");
        let deploy =
            |installed: &[Value]| deploy(root.path(), chart, installed, values.clone()).unwrap();
        let new = deploy(&[]);
        for set in stateful_sets(&new) {
            let claim = &set["spec"]["volumeClaimTemplates"][0]["spec"];
            assert_eq!(claim["resources"]["requests"]["storage"], "21Gi", "{set}");
            let pod = &set["spec"]["template"];
            let listed = pod["metadata"]["annotations"][KEY]
                .as_str()
                .unwrap_or_default();
            for volume in pod["spec"]["volumes"].as_array().unwrap() {
                let is_listed = listed.split(',').any(|name| volume["name"] == name);
                assert_eq!(
                    is_listed,
                    volume["emptyDir"].is_object() && chart != "redis",
                    "{volume}"
                );
            }
        }
        for pod in pods(&new) {
            let is_kept = pod["metadata"]["annotations"]["karpenter.sh/do-not-disrupt"] == "true";
            assert_eq!(is_kept, pod["spec"]["restartPolicy"] == "Never", "{pod}");
        }
        let stored = new
            .iter()
            .find_map(|it| it["data"]["desired.json"].as_str());
        assert!(stored.unwrap().contains(r#""size":"21Gi""#));
        assert_eq!(
            json!(deploy(&new)).to_string().contains(KEY),
            chart != "redis"
        );
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn an_install_waits_for_the_password_only_if_something_may_need_it_first() {
    let root = checkout_with_cluster();
    let user_hook = json!([{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "own"}}]);
    for (mut values, is_beside) in [
        (json!({}), true),
        (json!({"haproxy": {"enabled": true}}), true),
        (json!({"connectionSecret": {"enabled": true}}), false),
        (json!({"extraManifests": user_hook}), false),
        (json!({"replication": {"role": "Primary"}}), false),
    ] {
        values["hook"]["image"]["pullPolicy"] = json!("Never");
        let objects = deploy(root.path(), "redis", &[], values.clone()).unwrap();
        let job = |suffix: &str| {
            objects.iter().find(|it| {
                it["kind"] == "Job" && it["metadata"]["name"] == format!("orders-redis-{suffix}")
            })
        };
        let events =
            job("make-password").unwrap()["metadata"]["annotations"]["helm.sh/hook"].to_string();
        assert_eq!(
            (
                job("init-password").is_some(),
                events.contains("pre-install")
            ),
            (is_beside, !is_beside),
            "{values}"
        );
        let volumes = job("after").unwrap()["spec"]["template"]["spec"]["volumes"]
            .as_array()
            .unwrap();
        let credentials = volumes
            .iter()
            .find(|it| it["name"] == "credentials")
            .unwrap();
        let has = |field: &str| credentials["secret"].get(field).is_some();
        assert_eq!([has("optional"), has("items")], [!is_beside; 2], "{values}");
        let upgraded = deploy(root.path(), "redis", &objects, values).unwrap();
        assert!(!json!(upgraded).to_string().contains("init-password"));
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn aliases_need_distinct_names_and_cannot_be_renamed() {
    let root = checkout_with_cluster();
    let parent = root.path().join("charts/parent");
    fs::create_dir_all(parent.join("charts")).unwrap();
    fs::rename(
        root.path().join("charts/redis"),
        parent.join("charts/redis"),
    )
    .unwrap();
    let dependencies = ["cache", "queue"]
        .map(|alias| json!({"name": "redis", "version": "*", "alias": alias, "condition": format!("{alias}.enabled")}));
    let chart = json!({"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": dependencies});
    fs::write(parent.join("Chart.yaml"), chart.to_string()).unwrap();
    fs::write(
        parent.join("values.yaml"),
        "global: {imageRegistry: a.example}\ncache: {memory: null, hook: &own {image: {repository: team/hook}}}\nqueue: {hook: *own}",
    )
    .unwrap();
    for program in sampled_helms() {
        let error =
            text(&helm_on("parent", &program, root.path(), &["template", "orders"], "").stderr);
        assert!(
            error.contains("both name their objects orders-redis"),
            "{error}"
        );
    }
    let deploy = |installed: &[Value], values| deploy(root.path(), "parent", installed, values);
    let one = deploy(&[], json!({"queue": {"enabled": false}})).unwrap();
    let two = deploy(&one, json!({"queue": {"nameOverride": "queue"}})).unwrap();
    let sets = stateful_sets(&two);
    let names: Vec<_> = sets.iter().map(|set| &set["metadata"]["name"]).collect();
    assert_eq!(names, ["orders-redis-server", "orders-queue-server"]);
    let error = deploy(&two, json!({"queue": {"fullnameOverride": "jobs"}})).unwrap_err();
    assert!(
        error.contains("cannot rename orders-queue to jobs"),
        "{error}"
    );

    let only_cache = || json!({"queue": {"enabled": false}});
    deploy(&[foreign_set("orders", "postgresql-16.0.0")], only_cache()).unwrap();
    for chart in ["cache-19.0.0", "redis-ha-4.0.0"] {
        let mut set = foreign_set("orders", chart);
        let error = deploy(std::slice::from_ref(&set), only_cache()).unwrap_err();
        assert!(error.contains("cannot change StatefulSet old"), "{error}");
        set["metadata"]["annotations"]["midships/shared"] = json!("true");
        deploy(&[set], only_cache()).unwrap();
    }

    let app = parent.join("charts/app");
    fs::create_dir_all(app.join("charts")).unwrap();
    fs::write(
        app.join("Chart.yaml"),
        "{apiVersion: v2, name: app, version: 1.0.0}",
    )
    .unwrap();
    fs::rename(
        checkout_with_cluster().path().join("charts/redis"),
        app.join("charts/redis"),
    )
    .unwrap();
    let nested = json!({"queue": {"enabled": false}, "app": {"redis": {"nameOverride": "nested", "hook": {"image": {"repository": "team/hook"}}}}});
    assert_eq!(
        stateful_sets(&deploy(&one, nested.clone()).unwrap()).len(),
        2
    );

    fs::rename(
        root.path().join("charts/rabbitmq"),
        parent.join("charts/rabbitmq"),
    )
    .unwrap();
    let mut nested = nested;
    nested["rabbitmq"] = json!({"hook": {"image": {"repository": "team/hook"}}});
    assert_eq!(stateful_sets(&deploy(&one, nested).unwrap()).len(), 3);
}

/// A StatefulSet that Helm has created from a chart of another project.
fn foreign_set(release: &str, chart: &str) -> Value {
    let annotations = json!({"meta.helm.sh/release-name": release});
    json!({"kind": "StatefulSet", "metadata": {"name": "old", "labels": {"helm.sh/chart": chart}, "annotations": annotations}})
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn no_upgrade_replaces_the_servers_of_another_chart() {
    let root = checkout_with_cluster();
    let charts = [
        "rabbitmq",
        "redis",
        "redis-cluster",
        "redis-sentinel",
        "rocketmq",
    ];
    for (index, old) in charts.into_iter().enumerate() {
        let name = ["", "same"][index % 2];
        let values = json!({"hook": {"image": {"pullPolicy": "Never"}}, "fullnameOverride": name});
        let deploy =
            |chart, installed: &[Value]| deploy(root.path(), chart, installed, values.clone());
        let installed = deploy(old, &[foreign_set("other", "redis-19.0.0")]).unwrap();
        let error = deploy(old, &[foreign_set("orders", "valkey-1.0.0")]).unwrap_err();
        assert!(error.contains("migrate.md"), "{error}");
        for new in charts.into_iter().filter(|new| *new != old) {
            let error = deploy(new, &installed).unwrap_err();
            assert!(
                error.contains(&format!("from the chart {old} to {new}"))
                    && error.contains("migrate.md"),
                "{error}"
            );
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn secrets_stay_readable_without_an_fs_group() {
    let root = checkout();
    for model in models() {
        let mut values = all_workloads(model);
        values["podSecurityContext"] = json!({"fsGroup": null});
        let rendered = made(
            model.chart,
            &helms()[0],
            root.path(),
            &values.to_string(),
            &[],
        );
        assert!(
            !rendered.contains(" fsGroup:") && !rendered.contains("defaultMode: 0440"),
            "{}",
            model.chart
        );
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn brokers_find_name_servers_with_an_overridden_name() {
    let values = "nameServers: {source: Release, release: {name: orders/shared}}";
    let rendered = made("rocketmq", &helms()[0], checkout().path(), values, &[]);
    assert!(rendered.contains(";shared-name-server-1.shared-name-server.shop.svc"));
    assert_eq!(
        midships_model::rocketmq::names::full_name("orders/shared"),
        "shared"
    );
}
