//! Finds the words in the rules of Redis ACL users that `ACL SETUSER` rejects. The names of commands and categories depend on the
//! version and its modules, so only the preflight Job checks those.

use midships_model::rules::{Finding, Severity};
use serde_json::Value;

/// The rules without an argument, in any version of Redis or Valkey.
const KEYWORDS: &str = "on off allkeys resetkeys allchannels resetchannels allcommands nocommands alldbs resetdbs \
    clearselectors sanitize-payload skip-sanitize-payload nosanitize-payload nopass resetpass reset";

/// Returns a finding for each user with such a word. It is only a warning if the image is not an official one.
pub(super) fn findings(values: &Value) -> Vec<Finding> {
    let image = &values["server"]["image"];
    let is_official = image["repository"] == "" && image["tag"] == "";
    let users = values["authentication"]["users"].as_array();
    let found = users.into_iter().flatten().enumerate();
    let found = found.filter_map(|(index, user)| {
        let mut words = user["rules"].as_str()?.split_ascii_whitespace();
        let position = words.position(|word| !is_rule(word))?;
        Some(Finding {
            path: format!("authentication.users[{index}].rules"),
            rule: "acl-rules-parse".to_owned(),
            // The word may be a password.
            found: format!("that word {} is not an ACL rule", position + 1),
            allowed: "key patterns, channels, commands and categories".to_owned(),
            hint: "write rules such as `~* +@read`, which allows reading all keys".to_owned(),
            severity: if is_official {
                Severity::Error
            } else {
                Severity::Warning
            },
            ..Finding::default()
        })
    });
    found.collect()
}

fn is_rule(word: &str) -> bool {
    // Parentheses enclose the rules of a selector.
    let word = word.trim_start_matches('(').trim_end_matches(')');
    let word = word.to_ascii_lowercase();
    word.is_empty()
        || word.starts_with(['~', '%', '&', '>', '<', '#', '!'])
        || (word.starts_with(['+', '-']) && word.len() > 1)
        || word.starts_with("db=")
        || KEYWORDS.split(' ').any(|keyword| keyword == word)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_words_that_no_server_accepts_are_found() {
        for (rules, tag, expected) in [
            ("read only", "", Some(Severity::Error)),
            ("~* + @read", "", Some(Severity::Error)),
            ("~* @read", "own", Some(Severity::Warning)),
            (" ON  ~a:* %R~b &* +@all -config|set allChannels", "", None),
            ("+get (~a* +set) ( allkeys +del ) db=0,1", "", None),
        ] {
            let values = json!({
                "server": { "image": { "repository": "", "tag": tag } },
                "authentication": { "users": [{ "rules": rules }] },
            });
            let severity = findings(&values).first().map(|it| it.severity);
            assert_eq!(severity, expected, "{rules}");
        }
    }
}
