//! An offering over the years: its own fields, its next version, and the recoveries of its releases.
#![cfg(test)]

mod examples;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use midships_generate::{
    ChangeEffect, ChangePreview, Offering, OfferingReadResult, UpgradeOutcome, models,
};
use midships_model::description::{ChartDescription, is_within};
use regex::Regex;
use serde_json::{Value, json};

fn file(chart: &str, rest: &str) -> String {
    format!(
        "{{chart: {chart}, name: plan, version: 1.0.0, title: Plan, description: A plan., {rest}}}"
    )
}

/// The errors, or else the warnings.
fn findings(chart: &str, rest: &str) -> Vec<String> {
    let findings = match Offering::read(&file(chart, rest), None, &[]).unwrap() {
        OfferingReadResult::Offering(offering) => offering.warnings().to_vec(),
        OfferingReadResult::Refused(findings) => findings,
    };
    assert!(
        findings.iter().all(|finding| finding.place.is_some()),
        "{findings:?}"
    );
    findings
        .iter()
        .map(|finding| format!("{:?} {finding}", finding.severity))
        .collect()
}

#[track_caller]
fn expect_one(chart: &str, rest: &str, phrase: &str) {
    let found = findings(chart, rest);
    assert!(
        matches!(&found[..], [only] if only.contains(phrase)),
        "{rest}: {found:#?}"
    );
}

#[test]
fn a_mistake_in_an_own_field_is_named() {
    for (field, phrase) in [
        (
            "name: version, sets: [commonLabels.a]",
            "fields[0].name: found \"version\"",
        ),
        ("name: a", "which has no effect"),
        (
            "name: a, sets: [commonLabel.a]",
            "did you mean a key of `commonLabels`",
        ),
        ("name: a, sets: [memory.policy]", "use exposed"),
        ("name: a, sets: ['commonLabels.a b']", "a valid key"),
        (
            "name: a, sets: [commonLabels.a, commonLabels.a]",
            "only one field",
        ),
        (
            "name: a, choices: [a b], sets: [commonLabels.a]",
            "accepts the value \"a b\"",
        ),
        (
            "name: a, choices: [b], default: c, sets: [commonLabels.a]",
            "fields[0].default",
        ),
        (
            "name: a, type: integer, maximum: -1, sets: [commonAnnotations.a]",
            "fields[0].default",
        ),
        (
            "name: a, minimum: 1, sets: [commonLabels.a]",
            "does not apply",
        ),
        (
            "name: a, pattern: '(?=a)', sets: [commonLabels.a]",
            "lookarounds",
        ),
        (
            "name: a, sets: [tuning.configuration.maxmemory-policy]",
            "fields[0].sets",
        ),
        (
            "name: a, sets: [commonLabels.midships/cluster]",
            "fields[0].sets",
        ),
        (
            "name: a, type: integer, sets: [tuning.configuration.maxmemory-samples]",
            "for tuning.configuration.maxmemory-samples",
        ),
    ] {
        expect_one(
            "redis",
            &format!("others: Locked, fields: [{{title: A, help: A., {field}}}]"),
            phrase,
        );
    }
}

#[test]
fn a_mistake_in_a_template_is_found() {
    let offering = |template: &str| {
        let fields =
            "fields: [{name: note, title: Note, help: N., sets: [commonAnnotations.note]}]";
        format!(
            "{fields}, locked: {{extraManifests: [{}]}}",
            json!(format!("kind: A\na: {template}"))
        )
    };
    for (template, phrase) in [
        ("{{ .Values.note | quote }", "malformed action"),
        ("{{ quote (.Values.note }}", "malformed action"),
        ("{{ \"a }}", "malformed action"),
        ("{{ if .Values.note }}a", "`if` without `end`"),
        ("{{ end }}", "outside a block"),
        ("{{ 1 | }}", "without a command"),
        ("{{ 1 | qoute }}", "did you mean `quote`"),
        ("{{ 1 | entirelyNewFunction }}", "Warning"),
        ("{{ $.Values.nite }}", "did you mean `.Values.note`"),
        (
            "{{ .Values.memory.polcy }}",
            "did you mean `.Values.memory.policy`",
        ),
        (
            "{{ if true }}{{ $a := 1 }}{{ end }}{{ $a }}",
            "undefined variable $a",
        ),
        ("{{ .Values.note }}", "could become YAML"),
        ("{{ .Values.note | squote }}", "could become YAML"),
        (
            "{{ with .Values.note }}{{ upper . }}{{ end }}",
            "could become YAML",
        ),
        ("{{ $a := .Values.note }}{{ $a }}", "could become YAML"),
        ("{{ tpl .Values.note $ | quote }}", "as a template"),
        ("{{ index .Values \"note\" }}", "could become YAML"),
        ("{{ .Values.commonAnnotations.note }}", "could become YAML"),
        ("{{ .Value.note }}", "did you mean `Values`"),
        ("{{ .Release.name }}", "did you mean `Name`"),
        (
            "{{ include \"redis.fullname\" . }}",
            "did you mean `redis.fullName`",
        ),
    ] {
        expect_one("redis", &offering(template), phrase);
    }
    for template in [
        "{{ .Values.commonLabels.team }} {{ .Values.global.env }} {{ .Release.Name }} {{/* {{ */}}",
        "{{ ternary 1 2 (eq .Values.note `a`) }}\nb: {{ toYaml .Values.commonAnnotations | nindent 2 }}\nc: {{ include \"plan.fullName\" $ }}",
        "{{- range $key, $value := .Values.commonAnnotations -}} {{ $key }}{{ else }}{{ break }}{{ end }}",
        "{{ if eq .Values.note `a` }}{{ printf \"%s-}}\" .Values.note | quote }}{{ else if 1 }}{{ (.Values.memory).policy }}{{ end }}",
    ] {
        assert_eq!(findings("redis", &offering(template)), [""; 0]);
    }
}

const READS: &str = "where YAML reads";
const QUOTES: &str = "quotes would become part";
/// Templates, each with the severity and a phrase of its finding.
const PLACEMENTS: &[(&str, &str, &str)] = &[
    (
        "data:\n  a: {{ .Values.site }}",
        "Error",
        "reads \"0410\" as 264",
    ),
    (
        "data: {a: {{ index .Values \"site\" | default 1 }}}",
        "Error",
        READS,
    ),
    (
        "data:\n{{- with .Values.site }}\n  a: {{ . }}\n{{- end }}",
        "Error",
        READS,
    ),
    (
        "data:\n  a: {{ .Values.commonLabels.site }}",
        "Error",
        READS,
    ),
    (
        "data:\n  a: {{ printf \"1%s\" .Values.site }}",
        "Error",
        READS,
    ),
    ("data:\n  a: {{ .Values.count }}", "Error", READS),
    ("spec:\n  a: {{ .Values.tier }}", "Error", READS),
    ("spec:\n  a: {{ .Values.site }}", "Warning", READS),
    ("a: team-{{ .Values.team }}", "Error", "printf"),
    ("a: team-{{ .Values.team | quote }}", "Error", QUOTES),
    ("a: {{ .Values.site | quote }}-x", "Error", QUOTES),
    ("a: \"{{ .Values.team | toJson }}\"", "Error", QUOTES),
    ("a: '{{ .Values.team | quote }}'", "Error", QUOTES),
    (
        "a: echo {{ .Values.note | quote }}",
        "Warning",
        "would end the YAML scalar",
    ),
    (
        "a: \"Call {{ .Values.note | quote }} first\"",
        "Error",
        "would end the YAML scalar",
    ),
    ("kind: Widget\ndata:\n  a: {{ .Values.count }}", "", ""),
    ("a: echo {{ .Values.team | quote }}", "Warning", QUOTES),
    ("a: |\n  team-{{ .Values.team | quote }}", "Warning", QUOTES),
    (
        "a: {{ printf \"team-%q\" .Values.team }}",
        "Error",
        "could become YAML",
    ),
    (
        "a: {{ printf \"team-%s\" (quote .Values.team) }}",
        "Error",
        "could become YAML",
    ),
    ("a: {{ toYaml .Values.note }}", "Warning", "long text"),
    (
        "a: {{ tpl (quote .Values.note) $ }}",
        "Error",
        "as a template",
    ),
    ("a: {{ printf \"%q\" .Values.note }}", "", ""),
    (
        "a: {{ printf \"team-%s\" .Values.note | quote }} # {{ .Values.site }}",
        "",
        "",
    ),
    (
        "a: {{ toYaml .Values.team }}\nb: {{- toYaml .Values.note | nindent 2 }}",
        "",
        "",
    ),
    (
        "a: {{ if .Values.note }}{{ quote .Values.note }}{{ else }}none{{ end }}",
        "",
        "",
    ),
    (
        "a: [{{ quote .Values.note }}, x-{{ .Values.site }}, '{{ .Values.tier }}']",
        "",
        "",
    ),
    (
        "{{/* a */}}\na: |\n  {\"note\": {{ toJson .Values.note }}}\n  {{ .Values.tier }}",
        "",
        "",
    ),
    (
        "spec: {replicas: {{ .Values.count }}, a: {{ int .Values.site }}}",
        "",
        "",
    ),
    (
        "data:\n  {{- include \"redis.labels\" . | nindent 2 }}\n  {{ quote .Values.team }}: a",
        "",
        "",
    ),
];

#[test]
fn text_that_would_not_stay_text_is_found() {
    let fields = "others: Locked, fields: [
        {name: note, title: Note, help: N., sets: [commonAnnotations.note]},
        {name: team, title: T, help: T., pattern: '[a-z]+', sets: [commonLabels.team]},
        {name: site, title: S, help: S., choices: ['0410', north], sets: [commonLabels.site]},
        {name: tier, title: T, help: T., choices: [gold, 'a #1'], sets: [commonAnnotations.tier]},
        {name: count, title: C, help: C., type: integer, sets: [commonLabels.count]}]";
    for (template, severity, phrase) in PLACEMENTS {
        let kind = if template.starts_with("kind:") {
            ""
        } else {
            "kind: ConfigMap\n"
        };
        let manifest = json!(format!("{kind}{template}"));
        let found = findings(
            "redis",
            &format!("{fields}, locked: {{extraManifests: [{manifest}]}}"),
        )
        .join("\n");
        let is_expected = found.starts_with(severity) && found.contains(phrase);
        assert!(
            is_expected && found.is_empty() == severity.is_empty(),
            "{template}: {found}"
        );
    }
}

#[test]
fn locked_manifests_count_toward_the_size_of_the_values() {
    let locked = |kind: &str| {
        format!(
            "locked: {{extraManifests: [{{apiVersion: v1, kind: {kind}, metadata: {{name: a}}, data: {{a: {}}}}}]}}",
            "x".repeat(1 << 20)
        )
    };
    expect_one(
        "redis",
        &locked("ConfigMap"),
        "locked.extraManifests: found values of 10",
    );
    assert_eq!(findings("redis", &locked("Secret")), [""; 0]);
}

#[test]
fn an_own_field_is_described_and_changed_like_any_other() {
    let offering = examples::named("billed-cache");
    let outputs = offering.outputs().unwrap();
    let shown = [
        "README.md",
        "values.yaml",
        "values.schema.json",
        "questions.yaml",
        "rjsf.schema.json",
        "json-forms.schema.json",
    ];
    for name in shown {
        let (_, bytes) = outputs
            .iter()
            .find(|(path, _)| path.ends_with(name))
            .unwrap();
        assert!(
            String::from_utf8_lossy(bytes).contains("costCenter"),
            "{name}"
        );
    }
    let ChangePreview::Changes(changes) =
        offering.change("costCenter: 1000", "{costCenter: 2000, tier: gold}")
    else {
        panic!("the values are refused");
    };
    let effects: Vec<_> = changes
        .changes
        .iter()
        .map(|change| (change.path.as_str(), &change.effect))
        .collect();
    assert_eq!(
        effects,
        [
            ("commonLabels", &ChangeEffect::Online),
            ("server.pod.labels", &ChangeEffect::Restart),
            ("persistence.storage.labels", &ChangeEffect::Online),
            ("tier", &ChangeEffect::Online)
        ]
    );
}

#[test]
fn the_author_is_warned_about_locks_that_do_not_hold_or_that_block_a_recovery() {
    expect_one(
        "rabbitmq",
        "locked: {stopped: false}",
        "Warning locked.stopped",
    );
    expect_one(
        "redis-sentinel",
        "locked: {servers: {antiAffinity: Hard}}",
        "lock server.pod.affinity too",
    );
    expect_one(
        "redis",
        "locked: {outside: {type: ClusterIP}}",
        "haproxy.service.type",
    );
    expect_one(
        "rocketmq",
        "locked: {imageRegistry: mirror.example}",
        "brokers.image.repository",
    );
    expect_one(
        "rocketmq",
        "locked: {brokers: {enabled: true}}, exposed: [{path: brokers.storage.mode, choices: [StorageClass]}]",
        "lock brokers.pod.volumes too",
    );
    assert_eq!(
        findings(
            "redis-sentinel",
            "others: Locked, locked: {servers: {antiAffinity: Hard}}"
        ),
        [""; 0]
    );
    for offering in examples::all() {
        assert_eq!(offering.warnings(), [], "{}", offering.name());
    }
}

#[test]
fn a_new_version_is_compared_with_the_previous_one() {
    use UpgradeOutcome::{InvalidValues, NeedsNewValues, Stranded, Upgrades};
    let size = |most: &str| {
        format!("others: Locked, exposed: [{{path: persistence.storage.size, maximum: {most}}}]")
    };
    let class =
        |name: &str| format!("presets: {{persistence: {{storage: {{className: {name}}}}}}}");
    let version = |number: &str| format!("others: Locked, locked: {{version: Redis {number}}}");
    let required =
        "fields: [{name: a, title: A, help: A., required: true, sets: [commonLabels.a]}]";
    let memory = |lock: &str| {
        format!(
            "others: Locked, {lock} exposed: [{{path: server.resources.limits.memory, minimum: 512Mi}}]"
        )
    };
    let request = "locked: {server: {resources: {requests: {memory: 1Gi}}}},";
    let code = |digits: u8| {
        required.replace(
            "required:",
            &format!("pattern: '[0-9]{{{digits}}}', required:"),
        )
    };
    let (large, small) = (
        "persistence: {storage: {size: 16Gi}}",
        "persistence: {storage: {size: 8Gi}}",
    );
    for (old, new, values, outcomes) in [
        (version("7.2"), version("8.8"), None, &[Upgrades][..]),
        (version("8.8"), version("7.2"), None, &[Stranded]),
        (class("standard"), class("fast"), None, &[NeedsNewValues]),
        (
            class("standard"),
            class("fast"),
            Some("persistence: {storage: {className: a}}"),
            &[Upgrades],
        ),
        (size("16Gi"), size("32Gi"), None, &[Upgrades]),
        (size("16Gi"), size("10Gi"), Some(small), &[Upgrades]),
        (size("16Gi"), size("10Gi"), Some(large), &[Stranded]),
        (size("16Gi"), size("10Gi"), None, &[Upgrades, Stranded]),
        (size("10Gi"), size("10Gi"), Some(large), &[InvalidValues]),
        (
            String::new(),
            "locked: {memory: {policy: noeviction}}".to_owned(),
            Some("memory: {policy: allkeys-lfu}"),
            &[NeedsNewValues],
        ),
        (String::new(), required.to_owned(), None, &[NeedsNewValues]),
        (required.to_owned(), required.to_owned(), None, &[Upgrades]),
        (
            memory(""),
            memory(request),
            None,
            &[Upgrades, NeedsNewValues],
        ),
        (code(4), code(6), Some("a: '1234'"), &[NeedsNewValues]),
    ] {
        let [previous, next] = [&old, &new].map(|rest| examples::sound(&file("redis", rest)));
        let releases =
            Vec::from_iter(values.map(|values| ("orders".to_owned(), values.to_owned())));
        let comparison = next.compare(&previous, &releases);
        let found: Vec<_> = comparison
            .releases
            .iter()
            .map(|release| release.outcome)
            .collect();
        assert_eq!(found, outcomes, "{old} to {new}: {comparison:#?}");
        assert_eq!(
            comparison.compatible,
            outcomes == [Upgrades],
            "{old} to {new}"
        );
    }
}

#[test]
fn a_comparison_sees_the_default_size_and_the_base_chart() {
    let (_, queue) = examples::texts()
        .into_iter()
        .find(|(path, _)| path.ends_with("order-queue.yaml"))
        .unwrap();
    let was_large = examples::sound(&queue.replace("default: small", "default: large"));
    let comparison = examples::sound(&queue).compare(&was_large, &[]);
    assert!(
        comparison
            .releases
            .iter()
            .any(|release| !release.changes.is_empty()),
        "the default size has changed"
    );
    let [redis, sentinel] =
        ["redis", "redis-sentinel"].map(|chart| examples::sound(&file(chart, "")));
    assert_eq!(
        sentinel.compare(&redis, &[]).releases[0].outcome,
        UpgradeOutcome::Stranded
    );
    for offering in examples::all() {
        let comparison = offering.compare(&offering, &[]);
        assert!(
            comparison.compatible
                && comparison
                    .releases
                    .iter()
                    .all(|release| release.changes.is_empty()),
            "{comparison:#?}"
        );
    }
}

/// What messages suggest too, but a platform decides: capacity, placement, security and optional features.
const DECISIONS: &str = "accessControl backup.continuous backup.drill backup.enabled brokers.image brokers.replication \
    brokers.storage.size connectionSecret controllers.enabled logFiles nameLabel nameServers outside persistence.storage.size replicas \
    server.image server.resources serviceAccount shards.announceHostnames shards.count shards.replicasPerShard takeover.enabled tls topics \
    topology.vhosts tuning version zones";

fn sources(directory: &Path, found: &mut Vec<PathBuf>) {
    for path in std::fs::read_dir(directory)
        .unwrap()
        .map(|entry| entry.unwrap().path())
    {
        if path.is_dir()
            && !["tests", "node_modules", "page"]
                .iter()
                .any(|name| path.ends_with(name))
        {
            sources(&path, found);
        } else if path
            .extension()
            .is_some_and(|extension| extension == "rs" || extension == "sh")
        {
            found.push(path);
        }
    }
}

/// The words that follow a verb such as `set` in the hook's messages, the pods' scripts and the recovery guides.
fn named_in_remedies() -> BTreeSet<String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let guides = [
        "dead-node",
        "diagnose",
        "failed-upgrades",
        "rabbitmq/recover",
        "runbook",
    ];
    let mut files = guides
        .map(|guide| root.join(format!("docs/{guide}.md")))
        .to_vec();
    for directory in ["hooks", "src/generate/src/templates"] {
        sources(&root.join(directory), &mut files);
    }
    let remedy = Regex::new(r"\b(?:[Ss]et|[Rr]aise|[Ee]nable|[Ii]ncrease|[Ll]ower|[Dd]isable|[Uu]pgrade\}? with) [`']?([a-z][A-Za-z0-9.]*[A-Za-z0-9])").unwrap();
    let mut words = BTreeSet::new();
    for file in files {
        let text = std::fs::read_to_string(file).unwrap();
        words.extend(remedy.captures_iter(&text).map(|found| found[1].to_owned()));
    }
    words
}

/// Another value that a field's schema allows.
fn changed(schema: &Value) -> Value {
    let default = &schema["default"];
    let mut choices = schema["enum"].as_array().into_iter().flatten();
    match default {
        Value::Bool(is_set) => json!(!is_set),
        _ => choices
            .find(|choice| *choice != default)
            .unwrap_or(default)
            .clone(),
    }
}

#[test]
fn every_field_that_a_remedy_names_can_be_set_in_each_example() {
    let (named, mut tried, mut locked) = (named_in_remedies(), BTreeSet::new(), BTreeSet::new());
    let bases: Vec<(&str, ChartDescription)> = models()
        .map(|model| (model.chart, model.description().unwrap()))
        .collect();
    for (chart, base) in bases
        .iter()
        .filter(|(_, base)| base.schema_at("stopped").is_some())
    {
        let mut offerings = examples::all();
        offerings.retain(|offering| offering.base() == *chart);
        offerings.push(examples::sound(&file(chart, "others: Locked")));
        let fields = base
            .fields()
            .into_iter()
            .filter(|field| named.contains(field.path) || field.schema["x-recovery"] == true);
        for field in fields.filter(|field| {
            !DECISIONS
                .split_whitespace()
                .any(|place| is_within(field.path, place))
                || field.schema["x-recovery"] == true
        }) {
            let values = field
                .path
                .rsplit('.')
                .fold(changed(field.schema), |value, key| json!({ key: value }));
            for offering in &offerings {
                // A field of a component that the offering turns off is never asked for.
                let complete = offering.complete(&offering.merged(""));
                let is_off = field.visible.terms.iter().any(|term| {
                    let possible = match offering.description().schema_at(&term.path) {
                        Some(schema) => schema["enum"].as_array().cloned(),
                        None => midships_model::condition::at(&complete, &term.path)
                            .map(|value| vec![value.clone()]),
                    };
                    possible.is_some_and(|values| {
                        !values.iter().any(|value| term.values.contains(value))
                    })
                });
                let findings = offering.validate(&values.to_string(), None);
                let is_locked = findings
                    .iter()
                    .any(|finding| finding.rule == "unknown-field");
                locked.extend((is_locked && !is_off).then(|| field.path.to_owned()));
                tried.extend((!is_off).then(|| field.path.to_owned()));
            }
        }
    }
    assert!(
        locked.is_empty(),
        "mark these as recovery fields: {locked:?}"
    );
    for path in [
        "recovery.confirmation",
        "brokers.discardUnreadMessages",
        "stopped",
        "persistence.storage.replaceVolumes",
    ] {
        assert!(tried.contains(path), "{path} is not among {tried:?}");
    }
}
