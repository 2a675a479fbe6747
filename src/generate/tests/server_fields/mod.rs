//! The fields that all server charts share: extra Services, the connection Secret, disruption budgets and pod settings.

use midships_generate::{ChartModel, merged, models};
use midships_model::redis::{self, servers::ServerValues};
use serde_json::{Value, json};

use super::ordinary_values::{all_workloads, containers, render, stored};
use super::{checkout, helms, made, trees};

fn server_charts() -> Vec<&'static ChartModel> {
    let charts: Vec<_> = models()
        .filter(|model| {
            model
                .description()
                .unwrap()
                .schema_at("extraServices")
                .is_some()
        })
        .collect();
    assert_eq!(charts.len(), 5);
    charts
}

fn templates(objects: &[Value]) -> Vec<&Value> {
    let workloads = objects
        .iter()
        .filter(|object| object["kind"] == "StatefulSet" || object["kind"] == "Deployment");
    workloads
        .map(|object| &object["spec"]["template"])
        .collect()
}

/// Whether a port of a Service reaches a container port of the pod.
fn reaches(service: &Value, port: &Value, pod: &Value) -> bool {
    let mut selector = service["spec"]["selector"].as_object().unwrap().iter();
    let mut ports = containers(pod)
        .into_iter()
        .filter_map(|container| container["ports"].as_array())
        .flatten();
    selector.all(|(key, value)| pod["metadata"]["labels"][key] == *value)
        && ports.any(|open| open["name"] == port["targetPort"])
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn every_role_reaches_pods_and_online_fields_restart_nothing() {
    let (root, program) = (checkout(), &helms()[0]);
    for model in server_charts() {
        let description = model.description().unwrap();
        let roles = description.schema_at("extraServices").unwrap()["items"]["properties"]["role"]
            ["enum"]
            .as_array()
            .unwrap();
        for tls in [json!({}), json!({"secretName": "tls", "enforced": true})] {
            let mut values = all_workloads(model);
            values["tls"] = tls;
            let before = render(model.chart, program, root.path(), &values.to_string());
            let name = |role: &Value| role.as_str().unwrap().to_lowercase();
            values["extraServices"] = roles
                .iter()
                .map(|role| json!({"name": name(role), "role": role}))
                .collect();
            values["connectionSecret"] = json!({"enabled": true});
            values["podDisruptionBudget"] = json!({"enabled": false});
            let after = render(model.chart, program, root.path(), &values.to_string());
            assert_eq!(templates(&after), templates(&before));
            assert_eq!(
                stored(&after, "desired.json")["templates"],
                stored(&before, "desired.json")["templates"]
            );
            assert!(
                after
                    .iter()
                    .all(|object| object["kind"] != "PodDisruptionBudget")
            );
            let service = |name: &str| {
                after
                    .iter()
                    .find(|object| {
                        object["kind"] == "Service" && object["metadata"]["name"] == name
                    })
                    .unwrap()
            };
            for service in roles.iter().map(|role| service(&name(role))) {
                for port in service["spec"]["ports"].as_array().unwrap() {
                    assert!(
                        templates(&after)
                            .iter()
                            .any(|pod| reaches(service, port, pod)),
                        "{service}"
                    );
                }
            }
            let connection = stored(&after, "rendering.json")["connection"].take();
            let [host, port] =
                ["host", "port"].map(|key| connection["data"][key].as_str().unwrap());
            let ports = service(host.split('.').next().unwrap())["spec"]["ports"]
                .as_array()
                .unwrap();
            assert!(
                ports
                    .iter()
                    .any(|open| open["port"] == port.parse::<u16>().unwrap()),
                "{connection}"
            );
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn pod_settings_reach_every_workload() {
    let (root, program) = (checkout(), &helms()[0]);
    for model in server_charts() {
        let mut values = all_workloads(model);
        values["serviceAccount"] = json!({"name": "shared", "create": model.chart == "redis"});
        let sources = json!([{"secretRef": {"name": "settings"}}]);
        for field in model.description().unwrap().fields() {
            if field.path.ends_with("Probe") {
                trees::put(&mut values, field.path, json!({"timeoutSeconds": 41}));
            } else if field.path.ends_with(".envFrom") {
                trees::put(&mut values, field.path, sources.clone());
            }
        }
        let objects = render(model.chart, program, root.path(), &values.to_string());
        assert_eq!(
            objects
                .iter()
                .any(|object| object["metadata"]["name"] == "shared"),
            model.chart == "redis"
        );
        for pod in templates(&objects) {
            assert_eq!(pod["spec"]["serviceAccountName"], "shared");
            let main = &pod["spec"]["containers"][0];
            for probe in main
                .get("livenessProbe")
                .into_iter()
                .chain([&main["readinessProbe"]])
            {
                assert!(
                    probe["timeoutSeconds"] == 41 && probe["periodSeconds"].is_number(),
                    "{main}"
                );
            }
            assert_eq!(
                main["envFrom"] == sources,
                main["name"] != "haproxy" && main["name"] != "sentinel"
            );
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_disruption_budget_keeps_the_quorum() {
    let root = checkout();
    for (chart, values, expected) in [
        ("rabbitmq", "replicas: 3", json!([1])),
        ("rabbitmq", "replicas: 7, queues: {replicas: 0}", json!([2])),
        ("rabbitmq", "replicas: 7, queues: {replicas: 3}", json!([1])),
        ("redis-sentinel", "servers: {replicas: 3}", json!([1, 2])),
        ("redis-cluster", "shards: {replicasPerShard: 0}", json!([1])),
    ] {
        let values = format!("{{{values}, podDisruptionBudget: {{maxUnavailable: 2}}}}");
        let objects = render(chart, &helms()[0], root.path(), &values);
        let limits: Value = objects
            .iter()
            .filter_map(|object| object["spec"].get("maxUnavailable").cloned())
            .collect();
        assert_eq!(limits, expected, "{values}");
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_small_volume_limits_maxmemory_in_the_chart_and_the_hook() {
    let root = checkout();
    for (mode, size, expected) in [
        ("AppendOnly", "1Gi", 341),
        ("Snapshots", "1Gi", 512),
        ("None", "1Gi", 768),
        ("Both", "1842Mi", 614),
    ] {
        let values =
            json!({"persistence": {"mode": mode, "storage": {"mode": "EmptyDir", "size": size}}})
                .to_string();
        assert!(
            made("redis", &helms()[0], root.path(), &values, &[])
                .contains(&format!("maxmemory {expected}mb")),
            "{values}"
        );
        let typed: redis::Values =
            serde_json::from_value(merged("redis", &values).unwrap()).unwrap();
        assert_eq!(typed.data_megabytes(), Some(expected));
    }
}

#[test]
fn a_misspelled_reference_gets_a_suggestion() {
    let values = "server: {pod: {envFrom: [{secretRef: {name: a, optinal: true}}]}}";
    let findings = midships_generate::validate("redis", values, None).unwrap();
    assert_eq!(findings[0].hint, "did you mean `optional`?");
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_job_can_save_the_log_of_every_pod_that_it_can_evict() {
    let (root, program) = (checkout(), &helms()[0]);
    for model in server_charts() {
        let values = all_workloads(model).to_string();
        let objects = render(model.chart, program, root.path(), &values);
        let names = |role: &Value, resource: &str| -> Vec<Value> {
            let rules = role["rules"].as_array().unwrap().iter();
            rules
                .filter(|rule| rule["resources"] == json!([resource]))
                .filter_map(|rule| rule["resourceNames"].as_array().cloned())
                .flatten()
                .collect()
        };
        let is_store = |object: &&Value| {
            object["metadata"]["name"]
                .as_str()
                .unwrap()
                .ends_with("-logs")
        };
        let store = objects.iter().find(is_store).unwrap();
        // Helm deletes it on uninstall only if it is not a hook.
        assert_eq!(store["metadata"]["annotations"], Value::Null);
        let roles = objects.iter().filter(|object| object["kind"] == "Role");
        let evicting: Vec<_> = roles
            .filter(|role| !names(role, "pods/eviction").is_empty())
            .collect();
        assert!(!evicting.is_empty());
        for role in evicting {
            assert_eq!(names(role, "pods/log"), names(role, "pods/eviction"));
            assert!(names(role, "configmaps").contains(&store["metadata"]["name"]));
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn log_files_restart_the_servers_and_each_takes_a_quarter_of_the_size() {
    let (root, program) = (checkout(), &helms()[0]);
    for model in server_charts()
        .into_iter()
        .filter(|model| model.chart != "rocketmq")
    {
        let [off, on] = ["{}", "logFiles: {enabled: true, sizeMegabytes: 256}"]
            .map(|values| render(model.chart, program, root.path(), values));
        assert_ne!(templates(&on), templates(&off));
        assert_ne!(
            stored(&on, "desired.json")["templates"],
            stored(&off, "desired.json")["templates"]
        );
        let expected = match model.chart {
            "rabbitmq" => "log.file.rotation.size = 67108864",
            _ => r#"{"name":"MIDSHIPS_LOG_FILE_BYTES","value":"67108864"}"#,
        };
        assert!(json!(on).to_string().contains(expected), "{}", model.chart);
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_stop_removes_only_pods_and_is_no_scale_in() {
    let (root, program) = (checkout(), &helms()[0]);
    for model in server_charts() {
        let mut values = all_workloads(model);
        values["selfHealing"] = json!({"enabled": true});
        values["alerts"] = json!({"enabled": true});
        if model.chart != "rocketmq" {
            values["persistence"]["storage"]["onScaleIn"] = json!("Delete");
            values["persistence"]["storage"]["onUninstall"] = json!("Delete");
        }
        let running = render(model.chart, program, root.path(), &values.to_string());
        values["stopped"] = json!(true);
        let stopped = render(model.chart, program, root.path(), &values.to_string());
        assert_eq!(templates(&stopped), templates(&running));
        let mut expected = stored(&running, "desired.json");
        expected["values"]["stopped"] = json!(true);
        assert_eq!(stored(&stopped, "desired.json"), expected);
        assert_eq!(stopped.len(), running.len());
        for object in &stopped {
            let spec = &object["spec"];
            match object["kind"].as_str().unwrap() {
                "StatefulSet" | "Deployment" => assert_eq!(spec["replicas"], 0),
                "CronJob" => assert_eq!(spec["suspend"], true),
                _ => {}
            }
            assert_ne!(
                spec["persistentVolumeClaimRetentionPolicy"]["whenScaled"],
                "Delete"
            );
        }
        let has_alerts = |objects| json!(objects).to_string().contains("OperationFailed");
        assert!(has_alerts(&running) && !has_alerts(&stopped));
    }
}
