//! Helm and the model reject the same values with the same messages.

use midships_generate::{ChartModel, HelmRelease, models, validate};

use super::catalogue::{ANSWERS, Answer, Answers};
use super::{
    NAMESPACE, catalogue, checkout, helm, helm_on, helms, sample, sampled_helms, text, trees,
    with_helms,
};

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn the_chart_refuses_what_the_rules_refuse_in_the_same_words() {
    let root = checkout();
    for model in models() {
        let chart = model.chart;
        let rules = model.rules();
        let examples = rules
            .iter()
            .flat_map(|rule| rule.examples.iter().map(move |one| (rule.id, one)));
        for ((rule, example), program) in with_helms(7, examples) {
            let release = HelmRelease {
                name: example.release.to_owned(),
                namespace: NAMESPACE.to_owned(),
            };
            let expected = validate(chart, example.values, Some(&release)).unwrap();
            let arguments = ["template", example.release];
            let output = helm_on(chart, &program, root.path(), &arguments, example.values);
            let refusal = text(&output.stderr);
            let context = format!("{rule}: {}\n{refusal}", example.values);
            assert_eq!(output.status.success(), expected.is_empty(), "{context}");
            for finding in expected {
                assert!(
                    refusal.contains(&finding.to_string()),
                    "{finding}\n{context}"
                );
            }
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn the_chart_refuses_what_the_schema_refuses() {
    let root = checkout();
    let refused = [
        ("rocketmq", "nameServers: {count: -1}", "/nameServers/count"),
        ("rocketmq", "nameServers: {count: 0}", "/nameServers/count"),
        ("rocketmq", "brokers: {groups: 33}", "/brokers/groups"),
        (
            "rocketmq",
            "brokers: {storage: {mode: Cloud}}",
            "/brokers/storage/mode",
        ),
        (
            "rocketmq",
            "nameServers: {source: Addresses, addresses: [\"a:1\", \"a:1\"]}",
            "/nameServers/addresses",
        ),
        ("rocketmq", "brokers: {group: 2}", "group"),
        ("rocketmq", "brokers: 3", "brokers"),
        ("nfs-storage", "", "/nfs/server"),
        ("nfs-storage", "nfs: {server: a}", "/nfs/path"),
        ("nfs-storage", "nfs: {server: a, path: b}", "/nfs/path"),
        (
            "nfs-storage",
            "nfs: {server: 'nfs://a', path: /b}",
            "/nfs/server",
        ),
        (
            "nfs-storage",
            "{nfs: {server: a, path: /b}, storageClass: {pathPattern: '../${.PVC.name}'}}",
            "/storageClass/pathPattern",
        ),
        ("redis", "version: Redis 4.0", "/version"),
        ("redis", "memory: {policy: lru}", "/memory/policy"),
        (
            "redis",
            "tuning: {keyspaceEvents: Q}",
            "/tuning/keyspaceEvents",
        ),
        (
            "redis",
            "tuning: {configuration: {maxMemory: 1}}",
            "maxMemory",
        ),
        (
            "redis",
            "{persistence: {mode: Both, savePoints: []}}",
            "savePoints",
        ),
        (
            "redis",
            "authentication: {source: Secret}",
            "/authentication/secretName",
        ),
        ("redis-cluster", "shards: {count: 2}", "/shards/count"),
        ("redis-cluster", "shards: {count: 65}", "/shards/count"),
        (
            "redis-cluster",
            "shards: {replicasPerShard: -1}",
            "/shards/replicasPerShard",
        ),
        (
            "redis-cluster",
            "outside: {firstNodePort: 29999}",
            "/outside/firstNodePort",
        ),
        ("rocketmq-topic-transfer", "topics: ['']", "/topics/0"),
        (
            "rocketmq-topic-transfer",
            "{topic: '%RETRY%billing', source: {release: a}, target: {release: b}}",
            "/topic",
        ),
    ];
    for program in sampled_helms() {
        for (chart, values, place) in refused {
            let arguments = ["template", "orders"];
            let output = helm_on(chart, &program, root.path(), &arguments, values);
            assert!(!output.status.success(), "{values}");
            let refusal = text(&output.stderr);
            let dotted = place.trim_start_matches('/').replace('/', ".");
            assert!(
                refusal.contains(place) || refusal.contains(&dotted),
                "{place}: {refusal}"
            );
            assert!(
                !validate(chart, values, None).unwrap().is_empty(),
                "{values}"
            );
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn helm_takes_what_a_check_takes_and_says_what_the_catalogue_says() {
    let root = checkout();
    let programs = helms();
    let rendered = sample::one_in(7, catalogue::all().map(|mistake| mistake.name));
    let mut recorded = catalogue::answers();
    let mut answers = Answers::new();
    for mistake in catalogue::all() {
        let answer = |program: &String| {
            let arguments = ["template", mistake.release];
            let output = helm(program, root.path(), &arguments, mistake.values);
            let words = if output.status.success() {
                String::new()
            } else {
                words(&String::from_utf8_lossy(&output.stderr), mistake.path)
            };
            Answer {
                is_taken: output.status.success(),
                words,
            }
        };
        let pair = match recorded.remove(mistake.name) {
            Some(pair) if !rendered.contains(&mistake.name) => pair,
            _ => [answer(&programs[0]), answer(&programs[1])],
        };
        for answer in &pair {
            let expected = mistake.taken_by_helm.is_some();
            assert_eq!(answer.is_taken, expected, "{}: {answer:?}", mistake.name);
        }
        answers.insert(mistake.name.to_owned(), pair);
    }
    let text = serde_json::to_string_pretty(&answers).unwrap();
    catalogue::is_current(ANSWERS, &format!("{text}\n"));
}

/// The chart's own message, or the stage that failed: Helm's wording differs between versions.
fn words(text: &str, path: &str) -> String {
    if let Some((_, message)) = text.split_once("invalid values:\n") {
        let lines = message.lines().take_while(|line| !line.is_empty());
        return lines.collect::<Vec<_>>().join("\n");
    }
    if text.contains("failed to parse") {
        return "(YAML error)".to_owned();
    }
    let field = path.rsplit('.').next().unwrap().split('[').next().unwrap();
    assert!(
        text.contains("schema") && text.contains(field),
        "{path}: {text}"
    );
    "(schema error)".to_owned()
}

/// How many random values of each chart the Helms judge.
const TREES: usize = 100;

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn both_majors_accept_and_refuse_random_values_as_the_model_does() {
    // Side by side: a Helm leaves a processor idle for part of its time.
    std::thread::scope(|scope| {
        for model in models() {
            scope.spawn(move || judge_random_values(model));
        }
    });
}

/// Has both Helms judge random values of a chart, as its model does.
fn judge_random_values(model: &ChartModel) {
    let root = checkout();
    let release = HelmRelease {
        name: "orders".to_owned(),
        namespace: NAMESPACE.to_owned(),
    };
    let (chart, description) = (model.chart, model.description().unwrap());
    let mut numbers = trees::Numbers(2);
    let refused = validate(chart, "{}", Some(&release)).unwrap();
    let mut accepted = 0;
    let mut cases = Vec::new();
    for drawn in 0..3 * TREES {
        // A chart with many rules accepts few random values, so further valid ones are drawn until there are enough.
        let is_extra = drawn >= TREES;
        if is_extra && accepted >= TREES / 20 {
            break;
        }
        let values = trees::given(&description, &refused, &mut numbers).to_string();
        let findings = validate(chart, &values, Some(&release)).unwrap();
        if is_extra && !findings.is_empty() {
            continue;
        }
        accepted += usize::from(findings.is_empty());
        cases.push((values, findings));
    }
    // Few values are valid, so a sample takes a larger share of them.
    let (valid, invalid): (Vec<_>, Vec<_>) = cases.iter().partition(|case| case.1.is_empty());
    for ((values, findings), program) in [with_helms(7, valid), with_helms(15, invalid)].concat() {
        let arguments = ["template", "orders"];
        let output = helm_on(chart, &program, root.path(), &arguments, values);
        let refusal = text(&output.stderr);
        assert_eq!(
            output.status.success(),
            findings.is_empty(),
            "{program}: {chart}: {values}\nmodel: {findings:#?}\nhelm: {refusal}"
        );
    }
    // Values that are all good or all bad would prove nothing.
    assert!(
        (TREES / 20..TREES * 9 / 10).contains(&accepted),
        "{chart}: {accepted}"
    );
}
