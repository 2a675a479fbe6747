//! A chart renders in an umbrella what it renders there alone, whatever its neighbor is.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use midships_generate::{Chart, HOOK_IMAGE, MidshipsImage, charts, charts_with};
use regex::Regex;

use super::{examples, helm_on, sampled_helms, text, with_helms};

/// The commits of 0.4.0 and 0.5.0.
const RELEASED: [&str; 2] = ["9d2b816", "3999e7f"];
const SERVERS: [&str; 4] = ["redis", "redis-sentinel", "rabbitmq", "rocketmq"];

/// A chart and its values.
#[derive(Clone)]
struct Member {
    chart: Chart,
    is_released: bool,
    values: &'static str,
}

fn released(commit: &str, name: &str) -> Chart {
    let git = |arguments: &[&str]| {
        let mut command = Command::new("git");
        let output = command
            .args(arguments)
            .current_dir(env!("CARGO_MANIFEST_DIR"))
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", text(&output.stderr));
        output.stdout
    };
    let tree = format!("{commit}:charts/{name}");
    let paths = text(&git(&[
        "ls-tree",
        "-r",
        "--full-tree",
        "--name-only",
        &tree,
    ]));
    let files: BTreeMap<_, _> = paths
        .lines()
        .map(|path| (path.to_owned(), git(&["show", &format!("{tree}/{path}")])))
        .collect();
    let version = examples::value(&text(&files["Chart.yaml"]))["version"]
        .as_str()
        .unwrap()
        .to_owned();
    Chart {
        name: name.to_owned(),
        version,
        files,
    }
}

fn offering(version: &str, policy: &str) -> Chart {
    let file = format!(
        "{{chart: redis, name: plan, version: {version}, title: P, description: P., locked: {{memory: {{policy: {policy}}}}}}}"
    );
    examples::sound(&file).chart().unwrap()
}

fn members() -> Vec<Member> {
    // A manifest can include a named template by the name that released charts gave it.
    let includes = r#"extraManifests: ['{kind: ConfigMap, apiVersion: v1, metadata: {name: {{ include "redis.fullName" . }}-own},
        data: {a: {{ include "redis.serverTemplate" . | sha256sum | quote }}}}'],"#;
    let image = MidshipsImage {
        field: HOOK_IMAGE,
        repository: "registry.test/hook".to_owned(),
        tag: "9".to_owned(),
    };
    let mut current = charts().unwrap();
    current.retain(|chart| SERVERS.contains(&chart.name.as_str()));
    current.extend(
        charts_with(&[image])
            .unwrap()
            .into_iter()
            .filter(|chart| chart.name == "redis"),
    );
    // The last two have the same version, as after an edit without a new one.
    current.extend([
        offering("1.0.0", "allkeys-lru"),
        offering("2.0.0", "noeviction"),
        offering("2.0.0", "allkeys-lfu"),
    ]);
    current.push(examples::named("order-queue").chart().unwrap());
    let member = |chart: Chart, is_released: bool| Member {
        values: if chart.name == "redis" && !is_released {
            includes
        } else {
            ""
        },
        chart,
        is_released,
    };
    let old = RELEASED
        .iter()
        .flat_map(|commit| ["redis", "rabbitmq", "rocketmq"].map(|name| released(commit, name)));
    let current = current.into_iter().map(|chart| member(chart, false));
    current
        .chain(old.map(|chart| member(chart, true)))
        .collect()
}

fn write(directory: &Path, chart: &Chart) {
    for (path, bytes) in &chart.files {
        fs::create_dir_all(directory.join(path).parent().unwrap()).unwrap();
        fs::write(directory.join(path), bytes).unwrap();
    }
}

/// Puts a member below `depth` parent charts, the first of which is named `side`. Returns its part of the umbrella's values.
fn nest(umbrella: &Path, side: &str, depth: usize, member: &Member) -> String {
    let (mut directory, mut keys) = (umbrella.to_owned(), Vec::new());
    for level in 0..depth {
        keys.push(format!("{side}{level}"));
        directory = directory.join("charts").join(&keys[level]);
        fs::create_dir_all(&directory).unwrap();
        fs::write(
            directory.join("Chart.yaml"),
            format!("apiVersion: v2\nname: {}\nversion: 1.0.0\n", keys[level]),
        )
        .unwrap();
    }
    write(
        &directory.join("charts").join(&member.chart.name),
        &member.chart,
    );
    keys.push(member.chart.name.clone());
    let own = format!("{} nameOverride: {side}", member.values);
    keys.iter()
        .rev()
        .fold(own, |inner, key| format!("{key}: {{{inner}}}"))
}

/// The objects of each member, sorted.
fn render(program: &str, placed: &[(&str, usize, &Member)]) -> Vec<Vec<String>> {
    let root = tempfile::tempdir().unwrap();
    let umbrella = root.path().join("charts/shop");
    fs::create_dir_all(&umbrella).unwrap();
    fs::write(
        umbrella.join("Chart.yaml"),
        "apiVersion: v2\nname: shop\nversion: 1.0.0\n",
    )
    .unwrap();
    let values: Vec<String> = placed
        .iter()
        .map(|(side, depth, member)| nest(&umbrella, side, *depth, member))
        .collect();
    let output = helm_on(
        "shop",
        program,
        root.path(),
        &["template", "shop"],
        format!("{{{}}}", values.join(", ")),
    );
    assert!(output.status.success(), "{}", text(&output.stderr));
    // A chart lists its neighbors on purpose, so that its hook does not take them for removed subcharts.
    let siblings = Regex::new(r#"siblings\\":\[[^\]]*\]"#).unwrap();
    let rendered = siblings.replace_all(&text(&output.stdout), "").into_owned();
    let objects = |(side, depth, member): &(&str, usize, &Member)| {
        let first = if *depth == 0 {
            member.chart.name.clone()
        } else {
            format!("{side}0")
        };
        let source = format!("# Source: shop/charts/{first}/");
        let own = rendered
            .split("---\n")
            .filter(|object| object.starts_with(&source));
        let mut own: Vec<String> = own.map(|object| object.trim_end().to_owned()).collect();
        assert!(!own.is_empty(), "{source}");
        own.sort();
        own
    };
    placed.iter().map(objects).collect()
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn no_chart_affects_its_neighbor() {
    let members = members();
    let mut pairs = Vec::new();
    for (index, one) in members.iter().enumerate() {
        // Two released charts cannot be repaired, and charts of different names are mostly covered by those of one name.
        let others = members.iter().enumerate().filter(|(other, member)| {
            let is_namesake = member.chart.name == one.chart.name;
            !(one.is_released && member.is_released) && (is_namesake || (index + other) % 5 == 0)
        });
        pairs.extend(others.map(|(_, other)| (one, other)));
    }
    for ((number, (one, other)), program) in with_helms(11, pairs.into_iter().enumerate()) {
        let placed = [("left", number % 2, one), ("right", 1 + number % 3, other)];
        let together = render(&program, &placed);
        for (place, objects) in placed.iter().zip(together) {
            let alone = render(&program, &[*place]).remove(0);
            let differing = objects.iter().zip(&alone).find(|(one, other)| one != other);
            let names = [one, other]
                .map(|member| format!("{} {}", member.chart.name, member.chart.version));
            assert!(objects == alone, "{} of {names:?}: {differing:#?}", place.0);
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_parent_chart_can_include_a_name_without_the_version() {
    let root = tempfile::tempdir().unwrap();
    let umbrella = root.path().join("charts/shop");
    let redis = charts()
        .unwrap()
        .into_iter()
        .find(|chart| chart.name == "redis");
    write(&umbrella.join("charts/redis"), &redis.unwrap());
    fs::create_dir_all(umbrella.join("templates")).unwrap();
    fs::write(
        umbrella.join("Chart.yaml"),
        "apiVersion: v2\nname: shop\nversion: 1.0.0\n",
    )
    .unwrap();
    fs::write(
        umbrella.join("templates/host.yaml"),
        "host: {{ include \"redis.fullName\" .Subcharts.redis }}\n",
    )
    .unwrap();
    for program in sampled_helms() {
        let output = helm_on("shop", &program, root.path(), &["template", "orders"], "");
        assert!(
            text(&output.stdout).contains("\nhost: orders-redis\n"),
            "{}",
            text(&output.stderr)
        );
    }
}
