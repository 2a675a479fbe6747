//! Parses files into documents. Errors give the line and the cause but no excerpt, which could show a password.

use midships_generate::read_yaml;
use serde_json::Value;

use crate::directives::lines;
use crate::error::{Error, SyntaxSnafu};
use crate::key::{InputKey, printable};
use crate::rabbitmq::definitions::replace_oversized_lists;
use crate::redis::files::{CONFIGURATION, is_server_configuration};

/// The mappings in a YAML or JSON text.
fn mappings(file: &str, text: &str, warnings: &mut Vec<String>) -> Result<Vec<Value>, Error> {
    let documents = if let Ok(json) = serde_json::from_str(text) {
        vec![json]
    } else {
        let (documents, duplicates) = read_yaml(text).map_err(|finding| {
            let cause = match finding.rule.as_str() {
                "yaml-key" => "a template, or a key that is not a string; render templates first, or use `helm get values`".to_owned(),
                "yaml-number" => "a number that is not finite; quote the value".to_owned(),
                _ => format!("{}; {}", finding.found.split('`').next().unwrap_or_default().trim_end_matches([' ', ':']), finding.hint),
            };
            SyntaxSnafu { file, line: finding.place.map_or(1, |place| place.line), cause }.build()
        })?;
        let lines = duplicates.iter().filter_map(|finding| finding.place);
        warnings.extend(lines.map(|place| {
            format!(
                "Check the duplicate key in {file}, line {}. As in Helm, only the last one counts.",
                place.line
            )
        }));
        documents
    };
    let mut mappings = Vec::new();
    for document in documents {
        match document {
            Value::Null => {}
            Value::Object(_) => mappings.push(document),
            Value::Array(items) if items.iter().all(|item| item["kind"].is_string()) => {
                mappings.extend(items);
            }
            _ => {
                let cause = format!(
                    "document {} is not a mapping; expected Helm values, Kubernetes objects, RabbitMQ definitions or redis.conf",
                    mappings.len() + 1
                );
                return SyntaxSnafu {
                    file,
                    line: 1_usize,
                    cause,
                }
                .fail();
            }
        }
    }
    Ok(mappings)
}

pub(super) fn file(
    name: &str,
    bytes: &[u8],
    warnings: &mut Vec<String>,
) -> Result<Vec<InputKey>, Error> {
    // Tolerate invalid UTF-8 in the comments of a Redis configuration file. Redis does not decode
    // comments, so old files have them in any encoding.
    let (text, invalid) = midships_generate::decode(bytes);
    let is_readable = |line: &str| line.trim_start().starts_with('#') || !line.contains('\u{fffd}');
    if let Some(place) = invalid.and_then(|finding| finding.place)
        && !(is_server_configuration(name, &text) && lines(&text).all(is_readable))
    {
        let cause = "invalid UTF-8; save the file as UTF-8";
        return SyntaxSnafu {
            file: name,
            line: place.line,
            cause,
        }
        .fail();
    }
    let text = text
        .trim_start_matches("USER-SUPPLIED VALUES:")
        .trim_start_matches("COMPUTED VALUES:");
    if is_server_configuration(name, text) {
        return Ok(vec![InputKey::document(
            name,
            serde_json::json!({CONFIGURATION: text}),
        )]);
    }
    let mut documents = mappings(name, text, warnings)?;
    documents.iter_mut().for_each(replace_oversized_lists);
    let has_several = documents.len() > 1;
    let keys = documents.into_iter().enumerate().map(|(index, document)| {
        let label = match document["kind"].as_str() {
            _ if !has_several => name.to_owned(),
            Some(kind) => format!("{name}, document {} ({})", index + 1, printable(kind)),
            None => format!("{name}, document {}", index + 1),
        };
        InputKey::document(&label, document)
    });
    Ok(keys.collect())
}

/// Reads Helm values that are embedded in a resource, either as a mapping or as YAML text.
pub(super) fn embedded(key: &InputKey, warnings: &mut Vec<String>) -> Result<InputKey, Error> {
    let Some(text) = key.value().as_str() else {
        if key.value().is_object() {
            return Ok(key.clone());
        }
        key.unsupported("expected a mapping or YAML text");
        return Ok(InputKey::default());
    };
    let mut documents =
        mappings(&format!("{}: {}", key.file(), key.path()), text, warnings)?.into_iter();
    let first = documents.next().map(|first| key.parsed(first));
    for other in documents {
        key.part("document", other)
            .unsupported("only the first document of embedded values is read");
    }
    Ok(first.unwrap_or_default())
}
