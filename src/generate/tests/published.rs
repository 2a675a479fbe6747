//! Documentation links and version lists in published charts.

#![cfg(test)]

use midships_generate::{Chart, DocsUrl, Offering, OfferingReadResult, published_charts};
use midships_model::{rabbitmq, redis};

const DOCS: &str = "https://git.test/midships/docs";
const RUNBOOK: &str = "https://git.test/midships/docs/runbook.md";

fn text<'a>(chart: &'a Chart, file: &str) -> &'a str {
    std::str::from_utf8(&chart.files[file]).unwrap()
}

#[test]
fn links_lead_to_the_hosted_pages() {
    let docs = DocsUrl::parse(DOCS).unwrap();
    for chart in published_charts(&[], Some(&docs)).unwrap() {
        let links: Vec<_> = text(&chart, "README.md").split("](").skip(1).collect();
        let hosted = links.iter().filter(|link| link.starts_with(DOCS));
        assert_ne!(hosted.count(), 0, "{}", chart.name);
        assert!(!text(&chart, "README.md").contains("](."), "{}", chart.name);
        let has_alerts = chart.files.contains_key("templates/monitoring.yaml");
        // The console omits these defaults when it exports a release's values.
        let mut inputs = chart
            .files
            .keys()
            .filter_map(|file| text(&chart, file).split_once("defaults.json:"));
        let is_recorded =
            inputs.any(|(_, rest)| rest.split("{{- end").next().unwrap().contains(RUNBOOK));
        assert_eq!(is_recorded, has_alerts, "{}", chart.name);
        for file in ["values.yaml", "values.schema.json", "fields.json"] {
            let text = text(&chart, file);
            assert_eq!(text.contains(RUNBOOK), has_alerts, "{} {file}", chart.name);
            assert!(
                !text.contains("\"docs/runbook.md\""),
                "{} {file}",
                chart.name
            );
        }
    }
}

#[test]
fn without_a_url_only_the_readme_links_change() {
    let checkout = midships_generate::charts().unwrap();
    for (mut published, mut chart) in published_charts(&[], None)
        .unwrap()
        .into_iter()
        .zip(checkout)
    {
        let readme = text(&published, "README.md");
        assert!(
            readme.contains(" (`docs/") && !readme.contains("](."),
            "{}",
            chart.name
        );
        published.files.remove("README.md");
        chart.files.remove("README.md");
        assert_eq!(published, chart);
    }
}

#[test]
fn an_offering_gets_the_hosted_runbook_unless_it_sets_its_own() {
    let docs = DocsUrl::parse(DOCS).unwrap();
    for (rest, expected) in [
        ("others: Locked", RUNBOOK),
        ("others: Hidden", RUNBOOK),
        (
            "locked: {alerts: {enabled: true, runbookUrl: own}, metrics: {enabled: true}}",
            "own",
        ),
    ] {
        let file = format!(
            "{{chart: redis, name: cache, version: 1.0.0, title: A, description: B, {rest}}}"
        );
        let offering = match Offering::read_with_docs(&file, None, &[], Some(&docs)).unwrap() {
            OfferingReadResult::Offering(offering) => offering,
            OfferingReadResult::Refused(findings) => panic!("{findings:?}"),
        };
        let values = offering.complete(offering.description().defaults());
        assert_eq!(values["alerts"]["runbookUrl"], expected, "{rest}");
    }
}

#[test]
fn the_manual_has_the_version_table_of_the_model() {
    let redis = redis::version::Version::SUPPORTED
        .iter()
        .map(|it| (it.name().to_owned(), it.support()));
    let rabbitmq =
        rabbitmq::version::Version::ALL.map(|it| (format!("RabbitMQ {}", it.name()), it.support()));
    let rows = redis.chain(rabbitmq).map(|(name, it)| {
        let ended = if it.is_maintained() { "" } else { ", ended" };
        format!(
            "| {name} | `{}` | {}{ended} | {} |",
            it.exact_tag, it.end, it.license
        )
    });
    let table = format!(
        "| Series | Image tag | Security fixes until | License |\n| --- | --- | --- | --- |\n{}\n\n",
        rows.collect::<Vec<_>>().join("\n")
    );
    let page = include_str!("../../../docs/reference/compatibility.md");
    assert!(
        page.contains(&table) && page.contains(midships_model::support::AS_OF),
        "write this table:\n{table}"
    );
}

#[test]
fn readmes_list_every_version_of_the_model() {
    for chart in midships_generate::charts().unwrap() {
        let versions = match chart.name.as_str() {
            "redis" | "redis-sentinel" | "redis-cluster" => redis::version::Version::SUPPORTED
                .iter()
                .copied()
                .map(redis::version::Version::tag)
                .collect::<Vec<_>>(),
            "rabbitmq" => rabbitmq::version::Version::ALL
                .map(rabbitmq::version::Version::name)
                .to_vec(),
            _ => continue,
        };
        let (_, rest) = text(&chart, "README.md").split_once("Supports ").unwrap();
        let (sentence, _) = rest.split_once(". ").unwrap();
        let words = sentence.split([' ', ',']);
        let listed: Vec<_> = words.filter(|word| word.contains('.')).collect();
        assert_eq!(listed, versions, "{}", chart.name);
    }
}
