//! Splits configuration text into directives, each of which is reported as a separate key.

use crate::key::InputKey;

/// One setting of a configuration file.
#[derive(Clone)]
pub(crate) struct Directive {
    pub name: String,
    /// The directive as an input key, whose value is the directive's text.
    pub key: InputKey,
    /// Whether the line contains a Helm template action (`{{ … }}`), or is inside a template block.
    pub is_templated: bool,
}

pub(crate) const TEMPLATED: &str = "Helm templates are not evaluated; replace it with its result";

/// Splits text at LF, CRLF or CR. If the text has LF line endings, a lone CR does not end a
/// comment.
pub(crate) fn lines(text: &str) -> impl Iterator<Item = &str> {
    let has_line_feeds = text.trim().contains('\n');
    text.lines().flat_map(move |line| {
        let is_comment = has_line_feeds && line.trim_start().starts_with('#');
        line.split(move |c| c == '\r' && !is_comment)
    })
}

/// Splits configuration text, or a list of lines, into directives. A directive's name ends at the
/// first of the `separators`.
pub(crate) fn parse(key: &InputKey, separators: &[char]) -> Vec<Directive> {
    if key.value().is_array() {
        return key
            .items()
            .iter()
            .flat_map(|item| parse(item, separators))
            .collect();
    }
    let Some(text) = key.value().as_str() else {
        key.unsupported("expected configuration text");
        return Vec::new();
    };
    let mut directives = Vec::new();
    let mut depth = 0_usize;
    for (index, line) in lines(text).map(str::trim).enumerate() {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let unreadable = |note| {
            key.part(&format!("line-{}", index + 1), line)
                .unsupported(note);
        };
        if line.starts_with("{{") {
            let is_alone = line.matches("{{").count() == 1 && line.ends_with("}}");
            match line
                .trim_matches(['{', '}', '-', ' '])
                .split(' ')
                .next()
                .filter(|_| is_alone)
            {
                Some("if" | "range" | "with") => depth += 1,
                Some("end") => depth = depth.saturating_sub(1),
                Some(word)
                    if word == "else"
                        || word.starts_with(['$', '/'])
                        || line.contains("extraConfiguration") => {}
                _ => unreadable(TEMPLATED),
            }
        } else if let Some(end) = line.find(separators) {
            // In Java properties, a space ends the name too, and `=` or `:` may follow it.
            let (name, rest) = (&line[..end], line[end..].trim_start());
            let value = rest.strip_prefix(separators).unwrap_or(rest);
            let name = unquoted(name.trim());
            directives.push(Directive {
                name: name.to_owned(),
                key: key.part(name, value.trim()),
                is_templated: depth > 0 || line.contains("{{"),
            });
        } else {
            // Report the line by number only, because it could be a stray password.
            unreadable("expected a name and a value");
        }
    }
    if key.children().is_empty() {
        key.not_needed("has no directives");
    }
    directives
}

/// Removes a pair of quotes that encloses the whole text.
pub(crate) fn unquoted(text: &str) -> &str {
    ['"', '\'']
        .into_iter()
        .find_map(|quote| {
            text.strip_prefix(quote)?
                .strip_suffix(quote)
                .filter(|inner| !inner.contains(quote))
        })
        .unwrap_or(text)
}
