//! A chart's validation: one named template per rule, and `rules.json` with the tables and messages that they read.

use midships_model::condition::{FieldCondition, word};
use midships_model::description::{ChartDescription, FieldDescription};
use midships_model::pins;
use midships_model::rules::{Finding, Rule, containers};
use serde_json::{Map, Value, json};

use crate::registry::ChartEntry;
use crate::template::Renderer;
use crate::template::actions::{self, Operand, TemplatePiece};

/// The placeholder for the name of a values section, such as `brokers`, while a rule that applies
/// to several sections is rendered.
const SECTION: &str = "SECTION";
/// The maximum number of literal values that a rule lists in its template. A longer list is moved
/// to a table in `rules.json`.
const MAX_INLINE: usize = 8;

/// The generated templates and data that validate the values of one chart.
pub(crate) struct ValidationRuleFiles {
    /// The name, the comment and the text of each rule's template.
    pub templates: Vec<Value>,
    /// The content of `rules.json`.
    pub data: Value,
}

/// Generates a chart's validation files. `settable` has the fields that values can set, which for
/// an offering are a subset of `base`.
pub(crate) fn of(
    renderer: &Renderer,
    entry: &ChartEntry,
    base: &ChartDescription,
    settable: &ChartDescription,
) -> Result<ValidationRuleFiles, minijinja::Error> {
    let model = &entry.model;
    let (rules, advisories) = (model.rules(), model.advisories);
    let (mut templates, mut tables) = (Vec::new(), (entry.rule_tables)());
    for rule in rules.iter().chain(advisories) {
        let section = if let [only] = rule.sections {
            only
        } else {
            SECTION
        };
        let text = renderer.text(
            &rule.template(),
            json!({ "chart": model.chart, "section": section }),
        )?;
        templates
            .push(json!({ "id": rule.id, "text": parameterized(&text, rule.id, &mut tables) }));
    }
    let described = |rules: &[Rule]| -> Value {
        let entry = |rule: &Rule| {
            let hints: Map<_, _> = model
                .hints(rule.id)
                .into_iter()
                .map(|(path, hint)| (path, json!(hint)))
                .collect();
            json!({ "id": rule.id, "sections": rule.sections, "allowed": rule.allowed(), "hint": rule.hint, "hints": hints })
        };
        rules.iter().map(entry).collect()
    };
    // Also check the required fields that an offering locks: users cannot set them, but they must
    // not be empty.
    let locked = base
        .fields()
        .into_iter()
        .filter(|field| settable.schema_at(field.path).is_none());
    let required = settable
        .fields()
        .into_iter()
        .chain(locked)
        .filter(FieldDescription::is_required);
    let required = required.map(|field| json!({ "path": field.path, "when": terms(field.visible), "finding": Finding::missing(&field).to_string() }));
    let conditions = base
        .conditions()
        .into_iter()
        .map(|(path, condition)| json!({ "path": path, "when": terms(condition) }));
    let names: Map<_, _> = containers::reserved_names(base)
        .into_iter()
        .map(|(pod, names)| (pod.to_owned(), json!(names)))
        .collect();
    let pins = pins::of(model.chart).map(|pin| {
        let when = (!pin.is_checked_in_pod).then(|| terms(base.condition(pin.path)));
        let before = pin.before().to_string();
        let about = json!({ "when": when, "before": before, "adoption": pin.adoption, "isCheckedInPod": pin.is_checked_in_pod });
        (pin.path, about)
    });
    let data = json!({
        "pins": pins.collect::<Value>(),
        "rules": described(&rules),
        "advisories": described(advisories),
        "required": required.collect::<Value>(),
        "conditions": conditions.collect::<Value>(),
        "containers": { "reserved": names, "allowed": containers::ALLOWED, "hint": containers::HINT },
        "tables": tables,
    });
    Ok(ValidationRuleFiles { templates, data })
}

/// Converts a condition to a JSON object that maps each field's path to the values that satisfy the
/// condition.
fn terms(condition: &FieldCondition) -> Value {
    let terms = condition.terms.iter();
    Value::Object(
        terms
            .map(|term| (term.path.clone(), term.values.iter().map(word).collect()))
            .collect(),
    )
}

/// Rewrites a rule's template so that one copy serves all values sections: it reads the section
/// name from `$.section` and `$.field`. Long lists of literals are moved to `tables`.
fn parameterized(text: &str, id: &str, tables: &mut Value) -> String {
    let mut pieces = actions::parse(text);
    let mut count = 0;
    for piece in &mut pieces {
        match piece {
            TemplatePiece::Text(text) => *text = text.replace(SECTION, "{{ $.section }}"),
            TemplatePiece::Action(action) => {
                actions::each_command(&mut action.pipeline, &mut |command| {
                    command.iter_mut().for_each(read_section);
                    if let [name, subject, values @ ..] = &command[..]
                        && name.is("eq")
                        && values.len() > MAX_INLINE
                        && let Some(values) = values
                            .iter()
                            .map(|value| value.string().filter(|text| !text.contains('\\')))
                            .collect::<Option<Vec<_>>>()
                    {
                        count += 1;
                        let table = if count == 1 {
                            id.to_owned()
                        } else {
                            format!("{id}-{count}")
                        };
                        tables[&table] = json!(values);
                        let lookup = Operand::call(
                            ["get", "$.midships.rules.tables", &json!(table).to_string()]
                                .map(Operand::word)
                                .to_vec(),
                        );
                        *command = vec![Operand::word("has"), subject.clone(), lookup];
                    }
                });
            }
        }
    }
    actions::print(&pieces)
}

fn read_section(term: &mut Operand) {
    let Operand::Word(word) = &*term else {
        return;
    };
    let Some((before, after)) = word.split_once(SECTION) else {
        return;
    };
    let section = Operand::word("$.section");
    *term = if before.starts_with('"') {
        let parts = [
            Operand::word(format!("{before}\"")),
            section,
            Operand::word(format!("\"{after}")),
        ];
        let parts: Vec<Operand> = parts.into_iter().filter(|part| !part.is("\"\"")).collect();
        let print = (parts.len() > 1).then(|| Operand::word("print"));
        Operand::call(print.into_iter().chain(parts).collect())
    } else if before.ends_with(".Values.") {
        Operand::word(format!("$.field{after}"))
    } else {
        Operand::Group(
            vec![vec![
                Operand::word("index"),
                Operand::word(before.trim_end_matches('.')),
                section,
            ]],
            after.to_owned(),
        )
    };
}
