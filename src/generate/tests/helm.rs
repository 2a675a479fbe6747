//! The generated charts, rendered by real Helm of both majors: named by the variables `MIDSHIPS_HELM3` and `MIDSHIPS_HELM4`.
#![cfg(test)]

#[expect(
    dead_code,
    reason = "what a check says about each mistake is tested beside this file"
)]
mod catalogue;
mod examples;
mod existing_releases;
mod gitops;
mod hidden_fields;
mod hook_jobs;
mod hook_objects;
mod hook_stages;
mod network_policies;
mod nfs_chart;
mod notes;
mod offering_charts;
mod ordinary_values;
mod own_field_cases;
mod own_fields;
mod platforms;
mod pod_restarts;
mod portals;
mod rabbitmq_chart;
mod readability;
mod redis_charts;
mod redis_pods;
mod released_inputs;
mod rendering;
mod rocketmq_pods;
mod sample;
mod server_fields;
mod trees;
mod typed_values;
mod umbrellas;
mod validation;
mod zones;

use std::path::Path;
use std::process::{Command, Output};
use std::sync::LazyLock;

use midships_generate::{Chart, ChartModel, charts, merged, models};

const NAMESPACE: &str = "shop";

/// The Helm programs; a missing one fails the test, because nothing would be tested.
fn helms() -> Vec<String> {
    ["MIDSHIPS_HELM3", "MIDSHIPS_HELM4"]
        .iter()
        .map(|name| std::env::var(name).unwrap_or_else(|_| panic!("set {name} to a Helm program")))
        .collect()
}

/// Both Helm programs, or one of them in a sample.
#[track_caller]
fn sampled_helms() -> Vec<String> {
    sample::one_of(helms())
}

/// Each case with each Helm program, or one pair in `stride` in a sample. An odd stride alternates between the programs.
#[track_caller]
fn with_helms<T: Clone>(stride: usize, cases: impl IntoIterator<Item = T>) -> Vec<(T, String)> {
    let pairs = cases.into_iter().flat_map(|case| {
        let programs = helms().into_iter();
        programs.map(move |program| (case.clone(), program))
    });
    sample::one_in(stride, pairs)
}

/// What has to be given for a chart at least.
fn least(model: &ChartModel) -> &'static str {
    let values = match model.chart {
        "redis-restore" => "{target: shop-redis, source: {s3: {bucket: b, secretName: keys}}}",
        "nfs-storage" => "{nfs: {server: nfs.example, path: /exports}}",
        "rocketmq-topic-transfer" => {
            "{topic: orders, source: {release: old}, target: {release: new}}"
        }
        _ => "{}",
    };
    let description = model.description().unwrap();
    let merged = merged(model.chart, values).unwrap();
    assert!(description.missing(&merged).is_empty(), "{}", model.chart);
    values
}

fn checkout() -> tempfile::TempDir {
    static CHARTS: LazyLock<Vec<Chart>> = LazyLock::new(|| charts().unwrap());
    written(&CHARTS)
}

fn written(charts: &[Chart]) -> tempfile::TempDir {
    let root = tempfile::tempdir().unwrap();
    for chart in charts {
        for (path, bytes) in &chart.files {
            let path = root.path().join("charts").join(&chart.name).join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, bytes).unwrap();
        }
    }
    root
}

fn helm(program: &str, root: &Path, arguments: &[&str], values: impl AsRef<[u8]>) -> Output {
    helm_on("rocketmq", program, root, arguments, values)
}

fn helm_on(
    chart: &str,
    program: &str,
    root: &Path,
    arguments: &[&str],
    values: impl AsRef<[u8]>,
) -> Output {
    let file = root.join("given.yaml");
    std::fs::write(&file, values).unwrap();
    Command::new(program)
        .args(arguments)
        .arg(root.join("charts").join(chart))
        // A Helm that was built without a version of Kubernetes takes an old one.
        .args(["--kube-version", "1.34.0", "--values"])
        .arg(&file)
        .env("HELM_NAMESPACE", NAMESPACE)
        // Each Helm lives for a fraction of a second, so garbage collection only costs CPU time.
        .env("GOGC", "off")
        .env("GOMAXPROCS", "1")
        .output()
        .unwrap()
}

/// What a chart makes of values, without the lines that name its files.
fn made(chart: &str, program: &str, root: &Path, values: &str, more: &[&str]) -> String {
    let arguments = [&["template", "orders"], more].concat();
    let output = helm_on(chart, program, root, &arguments, values);
    let context = format!("{chart}: {values}\n{}", text(&output.stderr));
    assert!(output.status.success(), "{context}");
    let lines = text(&output.stdout);
    let lines = lines.lines().filter(|line| !line.starts_with("# Source: "));
    lines.collect::<Vec<_>>().join("\n")
}

/// Removes what tells a pinned default from the same value set by the user, and the record of the pins for volumes.
fn without_pin_state(rendered: &str) -> String {
    let objects = rendered
        .split("\n---")
        .filter(|object| !object.contains("-former-default\n"));
    let state = regex::Regex::new(r#"(?m)^  (defaulted|pins): .*$|networking.k8s.io/v1 NetworkPolicy [a-z-]+-former-default\\n|\\"defaulted\\":\[[^]]*\]"#).unwrap();
    state
        .replace_all(&objects.collect::<Vec<_>>().join("\n---"), "")
        .into_owned()
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).unwrap()
}

fn render(program: &str, root: &Path, values: &str) -> String {
    let output = helm(program, root, &["template", "orders"], values);
    assert!(
        output.status.success(),
        "{values}\n{}",
        text(&output.stderr)
    );
    text(&output.stdout)
}

fn checkout_with_notes() -> tempfile::TempDir {
    let root = checkout();
    // Helm prints notes only when it installs, so they are rendered as a template here.
    for model in models() {
        let templates = root
            .path()
            .join(format!("charts/{}/templates", model.chart));
        let notes = std::fs::read_to_string(templates.join("NOTES.txt")).unwrap();
        let notes = format!(
            "{{{{- define \"notes\" }}}}{notes}{{{{ end }}}}\nnotes: |\n{{{{ include \"notes\" . | indent 2 }}}}\n"
        );
        std::fs::write(templates.join("notes.yaml"), notes).unwrap();
    }
    root
}
