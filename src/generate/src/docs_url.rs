//! Documentation links in published charts, which cannot use paths relative to a checkout.

use midships_model::description::{ChartDescription, DescriptionError};
use serde_json::json;
use snafu::{Snafu, ensure};

/// The text between the label of a README link and the page's path below `docs/`.
const RELATIVE_LINK: &str = "](../../docs/";
/// The maximum length of the URL. It leaves room for the page name within the length limit of
/// `alerts.runbookUrl`.
const MAXIMUM_LENGTH: usize = 1000;

/// A documentation URL is invalid.
#[derive(Debug, Snafu)]
#[snafu(display(
    "expected an http:// or https:// URL of at most {MAXIMUM_LENGTH} characters, without credentials, a query or a fragment; percent-encode spaces and special characters"
))]
pub struct DocsUrlError;

/// The URL at which a publisher hosts the `docs/` directory.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DocsUrl(String);

impl DocsUrl {
    /// Parses a URL, with or without a trailing slash.
    ///
    /// # Errors
    /// If the URL is not HTTP or HTTPS, has credentials, or cannot be the start of a Markdown link.
    pub fn parse(text: &str) -> Result<Self, DocsUrlError> {
        let url = text.trim_end_matches('/');
        let (scheme, rest) = url.split_once("://").unwrap_or_default();
        let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
        let has_only = |part: &str, punctuation: &str| {
            part.chars().all(|character| {
                character.is_ascii_alphanumeric() || punctuation.contains(character)
            })
        };
        ensure!(
            matches!(scheme, "http" | "https")
                && !host.is_empty()
                && !host.starts_with(':')
                && has_only(host, "-._:[]")
                && has_only(path, "-._~/%+@:,=")
                && url.len() <= MAXIMUM_LENGTH,
            DocsUrlSnafu
        );
        Ok(Self(url.to_owned()))
    }
}

/// Makes the hosted runbook the default of `alerts.runbookUrl`, if the chart has that field.
pub(crate) fn with_runbook(
    chart: &str,
    description: ChartDescription,
    docs: Option<&DocsUrl>,
) -> Result<ChartDescription, DescriptionError> {
    let (Some(DocsUrl(url)), Some(_)) = (docs, description.schema_at("alerts.runbookUrl")) else {
        return Ok(description);
    };
    let runbook = json!(format!("{url}/runbook.md"));
    let mut schema = description.schema().clone();
    let mut defaults = description.defaults().clone();
    schema["properties"]["alerts"]["properties"]["runbookUrl"]["default"] = runbook.clone();
    defaults["alerts"]["runbookUrl"] = runbook;
    ChartDescription::of_finished(chart, schema, defaults)
}

/// Whether [`with_runbook`] replaced the model's default, which is a relative path.
pub(crate) fn has_hosted_runbook(description: &ChartDescription) -> bool {
    let default = description.defaults()["alerts"]["runbookUrl"].as_str();
    default.is_some_and(|url| url.contains("://"))
}

/// Points a README's relative links to the hosted pages. Without a URL, each link becomes its label and the page's path.
pub(crate) fn rewrite_links(readme: &str, docs: Option<&DocsUrl>) -> String {
    if let Some(DocsUrl(url)) = docs {
        return readme.replace(RELATIVE_LINK, &format!("]({url}/"));
    }
    let mut text = String::new();
    let mut rest = readme;
    while let Some((start, end)) = rest.split_once(RELATIVE_LINK)
        && let Some((before, label)) = start.rsplit_once('[')
        && let Some((page, after)) = end.split_once(')')
    {
        text.extend([before, label, " (`docs/", page, "`)"]);
        rest = after;
    }
    text + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_links_into_the_checkout_are_rewritten() {
        let readme = "[A](#a), [B](../../docs/zones.md) and [C](../../docs/runbook.md#redis).";
        assert_eq!(
            rewrite_links(readme, None),
            "[A](#a), B (`docs/zones.md`) and C (`docs/runbook.md#redis`)."
        );
        let docs = DocsUrl::parse("http://git.test:8080/d/").unwrap();
        assert_eq!(
            rewrite_links(readme, Some(&docs)),
            "[A](#a), [B](http://git.test:8080/d/zones.md) and [C](http://git.test:8080/d/runbook.md#redis)."
        );
    }

    #[test]
    fn urls_that_cannot_start_a_link_are_refused() {
        for text in [
            "",
            "git.test/docs",
            "oci://git.test",
            "https://",
            "https:///docs",
            "https://:80",
            "https://user:token@git.test",
            "https://git.test/a b",
            "https://git.test/a)",
            "https://git.test/{{a}}",
            "https://git.test/docs?ref=main",
            "https://git.test/docs#top",
            &format!("https://git.test/{}", "a".repeat(MAXIMUM_LENGTH)),
        ] {
            assert!(DocsUrl::parse(text).is_err(), "{text}");
        }
    }
}
