//! Finds the templates in `extraManifests` that Helm cannot render. Only Helm can tell what the others produce.

use midships_model::rules::{Finding, Severity};
use serde_json::Value;

use crate::template::actions::{self, TemplatePiece};

/// The ID of the warning about an `include` that only a parent chart could satisfy.
pub(crate) const TEMPLATE_IS_DEFINED: &str = "template-is-defined";

/// Returns an error for each template with invalid syntax, and a warning for each that includes an unknown template.
pub(super) fn findings(values: &Value) -> Vec<Finding> {
    let manifests = values["extraManifests"].as_array().into_iter().flatten();
    let texts: Vec<&str> = manifests.map(|one| one.as_str().unwrap_or("")).collect();
    let found = texts.iter().enumerate().filter_map(|(index, text)| {
        let path = format!("extraManifests[{index}]");
        // Any white space may follow a trim marker.
        let text = ["{{-\n", "{{-\r", "{{-\t"]
            .iter()
            .fold((*text).to_owned(), |text, mark| text.replace(mark, "{{- "));
        let pieces = actions::parse(&text);
        if let Some((found, hint)) = actions::syntax_error(&pieces) {
            return Some(Finding {
                path,
                rule: "template-parses".to_owned(),
                found,
                allowed: "a Helm template".to_owned(),
                hint: hint.to_owned(),
                ..Finding::default()
            });
        }
        // The names of a chart's own templates start with the chart's name and a dot.
        let is_unknown =
            |name: &&str| !name.contains('.') && !text.contains(&format!("define \"{name}\""));
        let name = included(&pieces).find(is_unknown)?;
        Some(Finding {
            path,
            rule: TEMPLATE_IS_DEFINED.to_owned(),
            found: format!("an include of `{name}`, which the chart does not define"),
            allowed: "the templates of this chart or of a parent chart".to_owned(),
            hint: format!("start the name with that of the chart, as in `CHART.{name}`"),
            severity: Severity::Warning,
            ..Finding::default()
        })
    });
    found.collect()
}

/// The names in the `include` and `template` calls that begin a pipeline stage.
fn included(pieces: &[TemplatePiece]) -> impl Iterator<Item = &str> {
    let actions = pieces.iter().filter_map(|piece| match piece {
        TemplatePiece::Action(action) => Some(action),
        TemplatePiece::Text(_) => None,
    });
    actions.flat_map(|action| {
        let commands = action.pipeline.iter();
        commands.filter_map(|command| match &command[..] {
            [function, name, ..] if function.is("include") => name.string(),
            [name, ..] if action.head == ["template"] => name.string(),
            _ => None,
        })
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_what_helm_cannot_render_is_found() {
        for (template, rule) in [
            ("name: {{ .Release.Name", "template-parses"),
            ("{{ include \"redis.fullname . }}", "template-parses"),
            ("{{ if .Values.a }}", "template-parses"),
            ("{{ end }}", "template-parses"),
            (&format!("{{{{ {}", "(".repeat(100_000)), "template-parses"),
            ("{{ if.Values.a }}{{ $a:=\"b (c\" }}{{ end }}", ""),
            ("{{ include \"fullname\" . }}", TEMPLATE_IS_DEFINED),
            ("{{ template \"fullname\" . }}", TEMPLATE_IS_DEFINED),
            ("{{ include \"redis.fullname\" . | quote }}", ""),
            ("{{ define \"a\" }}b{{ end }}{{ include \"a\" . }}", ""),
            ("{{-\nif .a }}{{ else if .b }}{{ else }}{{- end -}}", ""),
            ("{{ \"{{\" }} $a }} {{/* {{ */}} {{ `{{ end }}` }}", ""),
        ] {
            let values = json!({ "extraManifests": [{ "a": "{{" }, template] });
            let rules: String = findings(&values).into_iter().map(|it| it.rule).collect();
            assert_eq!(rules, rule, "{template}");
        }
    }
}
