//! The pod program in the pods of the Redis charts, and the scripts that pods of 0.7 and older still mount.

use std::fs;

use serde_json::{Value, json};

use super::ordinary_values::{containers, parse, pods};
use super::{NAMESPACE, checkout, helms, made};

const CHARTS: [&str; 3] = ["redis", "redis-sentinel", "redis-cluster"];

fn render(chart: &str, values: &Value) -> Vec<Value> {
    parse(&made(
        chart,
        &helms()[1],
        checkout().path(),
        &values.to_string(),
        &[],
    ))
}

fn named<'a>(list: &'a Value, name: &str) -> &'a Value {
    let found = list
        .as_array()
        .unwrap()
        .iter()
        .find(|it| it["name"] == name);
    found.unwrap_or(&Value::Null)
}

fn of_kind<'a>(objects: &'a [Value], kind: &'a str) -> impl Iterator<Item = &'a Value> {
    objects.iter().filter(move |object| object["kind"] == kind)
}

/// The main containers of servers and Sentinels.
fn main_containers(objects: &[Value]) -> impl Iterator<Item = &Value> {
    of_kind(objects, "StatefulSet").map(|set| &set["spec"]["template"]["spec"]["containers"][0])
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn each_pod_gets_the_program_that_it_runs_and_needs_no_shell() {
    let host = json!({"mode": "HostPath", "hostPath": "/srv"});
    for (chart, expected) in [
        ("redis", &["haproxy", "preflight", "standalone"][..]),
        (
            "redis-sentinel",
            &["haproxy", "preflight", "sentinel", "sentinel-server"],
        ),
        ("redis-cluster", &["cluster", "preflight"]),
    ] {
        let mut values = json!({"metrics": {"enabled": true}, "persistence": {"storage": host}, "tuning": {"configuration": {"hz": 20}}});
        if chart != "redis-cluster" {
            values["haproxy"]["enabled"] = json!(true);
        }
        let (objects, mut roles) = (render(chart, &values), Vec::new());
        for pod in pods(&objects) {
            assert!(containers(pod).iter().all(|it| it["command"][0] != "sh"));
            let (spec, main) = (&pod["spec"], &pod["spec"]["containers"][0]);
            if main["command"][0] != "/scripts/midships-pod" {
                continue;
            }
            let role = main["command"].as_array().unwrap().last().unwrap();
            roles.push(role.as_str().unwrap());
            let program = named(&spec["initContainers"], "program");
            assert_eq!(program["args"], json!(["place", "/scripts"]), "{role}");
            // Any other amounts could raise the pod's requests, or lower its QoS class.
            assert_eq!(program["resources"], main["resources"], "{role}");
            assert_eq!(program["securityContext"], main["securityContext"]);
            assert!(named(&spec["volumes"], "scripts")["emptyDir"].is_object());
            assert_eq!(named(&main["volumeMounts"], "scripts")["readOnly"], true);
            let signs_in = spec["containers"]
                .to_string()
                .contains("REDIS_PASSWORD_FILE");
            assert_eq!(
                named(&program["volumeMounts"], "password").is_object(),
                signs_in
            );
            if role != "preflight" {
                assert_eq!(&named(&main["env"], "MIDSHIPS_ROLE")["value"], role);
                assert_eq!(
                    named(&main["env"], "MIDSHIPS_NAMESPACE")["value"],
                    NAMESPACE
                );
            }
        }
        roles.sort_unstable();
        roles.dedup();
        assert_eq!(roles, expected);
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn probes_ask_the_status_port_and_overrides_keep_their_tolerance() {
    let timing = |container: &Value, probe: &str| {
        ["periodSeconds", "failureThreshold"].map(|key| container[probe][key].as_u64().unwrap())
    };
    for chart in CHARTS {
        let values = json!({"statusPort": 7001, "server": {"pod": {"startupSeconds": 600}}});
        for container in main_containers(&render(chart, &values)) {
            let port = 7001 + u16::from(container["name"] == "sentinel");
            assert_eq!(named(&container["ports"], "status")["containerPort"], port);
            assert_eq!(
                named(&container["env"], "MIDSHIPS_STATUS_PORT")["value"],
                port.to_string()
            );
            assert!(container["lifecycle"].is_null());
            let (start, unready, dead) = match (chart, container["name"].as_str()) {
                (_, Some("sentinel")) => (120, 3, 6),
                ("redis", _) => (600, 3, 18),
                _ => (600, 1, 18),
            };
            for (probe, path, expected) in [
                ("startupProbe", "/alive", [1, start]),
                ("readinessProbe", "/ready", [2, unready]),
                ("livenessProbe", "/alive", [10, dead]),
            ] {
                assert_eq!(
                    container[probe]["httpGet"],
                    json!({"path": path, "port": "status"})
                );
                assert_eq!(timing(container, probe), expected, "{chart} {probe}");
            }
        }
        let pod = json!({"readinessProbe": {"failureThreshold": 12}, "livenessProbe": {"periodSeconds": 20}});
        let objects = render(chart, &json!({"server": {"pod": pod}}));
        let server = main_containers(&objects)
            .find(|it| it["name"] == "server")
            .unwrap();
        assert_eq!(timing(server, "readinessProbe"), [5, 12]);
        assert_eq!(timing(server, "livenessProbe"), [20, 18]);
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn only_the_releases_servers_and_sentinels_reach_the_status_port() {
    let servers = json!({"matchLabels": {"midships/cluster": "orders-redis-cluster", "midships/component": "server"}});
    let members = json!({
        "matchLabels": {"midships/cluster": "orders-redis-sentinel"},
        "matchExpressions": [{"key": "midships/component", "operator": "In", "values": ["server", "sentinel"]}],
    });
    for (chart, outside, expected) in [
        ("redis", json!({"type": "NodePort"}), vec![]),
        ("redis-cluster", json!({"nodePorts": true}), vec![servers]),
        ("redis-sentinel", json!({}), vec![members; 2]),
    ] {
        let objects = render(chart, &json!({"statusPort": 7001, "outside": outside}));
        let rules =
            of_kind(&objects, "NetworkPolicy").filter_map(|it| it["spec"]["ingress"].as_array());
        let open = rules.flatten().filter(|rule| {
            let ports = rule["ports"].as_array();
            ports.is_none_or(|ports| {
                ports
                    .iter()
                    .any(|it| it["port"] == 7001 || it["port"] == 7002)
            })
        });
        let peers: Vec<_> = open.map(|rule| rule["from"].clone()).collect();
        let expected: Vec<_> = expected
            .iter()
            .map(|pods| json!([{"podSelector": pods}]))
            .collect();
        assert_eq!(peers, expected, "{chart}");
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn old_scripts_stay_unchanged_exactly_while_the_release_mounts_them() {
    let root = checkout();
    let data = json!({"namespace": "007", "start.sh": "  . /a && b <c \n\n---\n\techo '{{ <no value> }}' \"\\n\" é\n\n"});
    for chart in CHARTS.into_iter().chain(["rocketmq"]) {
        // Serve `lookup` from the values, by kind.
        let file = root
            .path()
            .join(format!("charts/{chart}/templates/old-scripts.yaml"));
        let source = fs::read_to_string(&file).unwrap();
        let source = source.replace(
            r#"lookup "v1" "ConfigMap" .Release.Namespace $name"#,
            ".Values.global.ConfigMap | fromJson",
        );
        let source = source.replace(
            r#"lookup $version $kind $.Release.Namespace """#,
            "get $.Values.global $kind",
        );
        fs::write(file, source).unwrap();

        let (own, name) = (format!("orders-{chart}"), format!("orders-{chart}-scripts"));
        let pod = |cluster: &str, volume: Value| {
            let labels = json!({"midships/cluster": cluster});
            json!({"metadata": {"labels": labels}, "spec": {"volumes": [volume]}})
        };
        let old = json!({"name": "scripts", "configMap": {"name": name}});
        let new = pod(&own, json!({"name": "scripts", "emptyDir": {}}));
        let others = [
            new.clone(),
            pod("other", old.clone()),
            pod(&own, json!({"name": "mine", "configMap": {"name": name}})),
            json!({"metadata": {}, "spec": {}}),
        ];
        for (pods, template, is_kept) in [
            (json!([pod(&own, old.clone()), new]), &new, true),
            (json!([]), &pod(&own, old.clone()), true),
            (json!(others), &new, false),
        ] {
            let sets = json!({"items": [{"spec": {"template": template}}]});
            let global = json!({"ConfigMap": json!({"data": data}).to_string(), "Pod": {"items": pods}, "StatefulSet": sets});
            for helm in helms() {
                let objects = parse(&made(
                    chart,
                    &helm,
                    root.path(),
                    &json!({"global": global}).to_string(),
                    &[],
                ));
                let maps =
                    of_kind(&objects, "ConfigMap").filter(|map| map["metadata"]["name"] == name);
                let kept: Vec<_> = maps.map(|map| &map["data"]).collect();
                assert_eq!(
                    kept,
                    Vec::from_iter(is_kept.then_some(&data)),
                    "{chart} {pods}"
                );
            }
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn without_lookup_one_job_may_keep_the_old_scripts_and_the_other_delete_them() {
    for chart in CHARTS.into_iter().chain(["rocketmq"]) {
        let (objects, name) = (render(chart, &json!({})), format!("orders-{chart}-scripts"));
        assert!(objects.iter().all(|it| it["metadata"]["name"] != name));
        for (phase, verb) in [("before", "patch"), ("after", "delete")] {
            let of_phase = |kind| {
                let mut all = of_kind(&objects, kind);
                all.find(|it| it["metadata"]["name"] == format!("orders-{chart}-{phase}"))
                    .unwrap()
            };
            let rules = of_phase("Role")["rules"].as_array().unwrap().iter();
            let rules = rules.filter(|rule| rule["resourceNames"] == json!([name]));
            let verbs: Vec<_> = rules.map(|rule| &rule["verbs"]).collect();
            assert_eq!(verbs, [&json!(["get", verb])], "{chart}");
            let input = of_phase("ConfigMap")["data"]["rendering.json"]
                .as_str()
                .unwrap();
            assert_eq!(
                serde_json::from_str::<Value>(input).unwrap()["oldScripts"],
                name
            );
        }
    }
}
