//! Translates a check into a Go template.

use super::checks::{CheckAction, RuleStatement};
use super::expression::{Bool, FieldType, ListKeyIndex, Operator, UntypedExpression};

/// The template that writes a line `path|found` for each violation.
pub(super) fn template(check: &RuleStatement) -> String {
    let mut writer = TemplateWriter::default();
    writer.check(check);
    (writer.indexes + &writer.body).trim_start().to_owned()
}

#[derive(Default)]
struct TemplateWriter {
    /// The template statements that build the rule's lookup tables of list keys. They are written
    /// before `body`.
    indexes: String,
    body: String,
    /// The values paths of the list and the map that enclosing loops iterate over; empty outside
    /// such loops.
    list: &'static str,
    map: &'static str,
}

impl TemplateWriter {
    fn raw(&mut self, text: &str) -> &mut Self {
        self.body.push_str(text);
        self
    }

    fn check(&mut self, check: &RuleStatement) -> &mut Self {
        if check.conditions.is_empty() {
            self.action(&check.action)
        } else {
            self.branches(std::slice::from_ref(check))
        }
    }

    fn branches(&mut self, checks: &[RuleStatement]) -> &mut Self {
        let mut keyword = "\n{{- if ";
        for check in checks {
            self.raw(keyword).junction("(and", check.conditions, "true");
            self.raw(" }}").action(&check.action);
            keyword = "\n{{- else if ";
        }
        self.raw("\n{{- end }}")
    }

    fn action(&mut self, action: &CheckAction) -> &mut Self {
        match action {
            CheckAction::Report(path, found) => {
                self.raw("\n").path(path);
                self.raw("|{{ ").node(found).raw(" }}")
            }
            CheckAction::Custom(_, template) => self.raw(template),
            CheckAction::Group(checks) => {
                for check in *checks {
                    self.check(check);
                }
                self
            }
            CheckAction::FirstOf(checks) => self.branches(checks),
            CheckAction::Each(list, None, check) => self.range(list).check(check).end_range(),
            CheckAction::Each(list, Some(key), check) => {
                self.raw("\n{{- $seen := dict }}").range(list);
                self.raw("\n{{- $identity := ").node(&key.0).raw(" }}");
                self.check(check);
                self.raw("\n{{- $_ := set $seen $identity 1 }}").end_range()
            }
            CheckAction::EachEntry(map, check) => {
                debug_assert!(self.map.is_empty(), "map loops cannot be nested");
                self.map = map;
                self.raw("\n{{- range $key, $value := ").field(map);
                self.raw(" }}").check(check);
                self.map = "";
                self.raw("\n{{- end }}")
            }
        }
    }

    fn range(&mut self, list: &'static str) -> &mut Self {
        debug_assert!(self.list.is_empty(), "list loops cannot be nested");
        self.list = list;
        self.raw("\n{{- range $index, $item := ");
        self.field(list).raw(" }}")
    }

    fn end_range(&mut self) -> &mut Self {
        self.list = "";
        self.raw("\n{{- end }}")
    }

    fn node(&mut self, node: &UntypedExpression) -> &mut Self {
        match *node {
            UntypedExpression::Number(number) => self.raw(&number.to_string()),
            UntypedExpression::Literal(text) => self.quoted(text),
            UntypedExpression::Field(FieldType::Int, path) => {
                self.raw("(int ").field(path).raw(")")
            }
            // Helm fills in no defaults inside list items, so treat a missing field as the empty
            // string.
            UntypedExpression::Field(FieldType::Text, path) if path.starts_with("{item}") => {
                self.raw("(default \"\" ").field(path).raw(" | toString)")
            }
            UntypedExpression::Field(_, path) => self.field(path),
            UntypedExpression::Helper(name) => {
                self.raw("(include \"<< chart >>.");
                self.path(name).raw("\" $ | int)")
            }
            UntypedExpression::FullName => self.raw("(include \"<< chart >>.fullName\" $)"),
            UntypedExpression::ReleaseName => self.raw("$.Release.Name"),
            UntypedExpression::ReleaseNamespace => self.raw("$.Release.Namespace"),
            UntypedExpression::Section => self.raw("\"<< section >>\""),
            UntypedExpression::Key => self.raw("$key"),
            UntypedExpression::EntryValue => self.raw("(toString $value)"),
            UntypedExpression::IsRepeated => self.raw("(hasKey $seen $identity)"),
            UntypedExpression::All(conditions) => self.junction("(and", conditions, "true"),
            UntypedExpression::Any(conditions) => self.junction("(or", conditions, "false"),
            UntypedExpression::Format(pattern, arguments) => self.format(pattern, arguments),
            UntypedExpression::Call(operator, operands) => self.call(operator, &operands),
            UntypedExpression::Is(text, value) => {
                self.raw("(eq ").node(text).raw(" ").quoted(value).raw(")")
            }
            UntypedExpression::IsIn(text, values) => {
                self.raw("(eq ").node(text);
                for value in values {
                    self.raw(" ").quoted(value);
                }
                self.raw(")")
            }
            UntypedExpression::MatchesAny(operator, text, values) => {
                self.raw("(or");
                for value in values {
                    self.raw(" ").call(
                        operator,
                        &[Some(text), Some(&UntypedExpression::Literal(value))],
                    );
                }
                self.raw(")")
            }
            UntypedExpression::Lookup(index, key) => {
                self.declare(index);
                self.raw("(hasKey $").raw(index.name);
                self.raw(" ").node(key).raw(")")
            }
        }
    }

    fn declare(&mut self, index: &ListKeyIndex) {
        let mut writer = Self::default();
        writer.raw("\n{{- $").raw(index.name).raw(" := dict }}");
        writer.range(index.list).raw("\n{{- $_ := set $");
        writer.raw(index.name).raw(" ").node(&index.key.0);
        writer.raw(" 1 }}").end_range();
        self.indexes.push_str(&writer.body);
    }

    fn junction(&mut self, opening: &str, conditions: &[Bool], neutral: &str) -> &mut Self {
        match conditions {
            [] => self.raw(neutral),
            [only] => self.node(&only.0),
            _ => {
                self.raw(opening);
                for condition in conditions {
                    self.raw(" ").node(&condition.0);
                }
                self.raw(")")
            }
        }
    }

    /// Writes the expression that reads a field.
    fn field(&mut self, path: &str) -> &mut Self {
        match path.strip_prefix("{item}") {
            Some(rest) => self.raw("$item").path(rest),
            None => self.raw("$.Values.").path(path),
        }
    }

    /// Writes an operator's template, with the operands in place of `%0` to `%2`.
    fn call(&mut self, operator: &Operator, operands: &[Option<&UntypedExpression>]) -> &mut Self {
        let mut parts = operator.template.split('%');
        self.raw(parts.next().unwrap_or_default());
        for part in parts {
            let (digit, rest) = part.split_at(1);
            if let Some(operand) = digit.parse().ok().and_then(|index: usize| operands[index]) {
                self.node(operand).raw(rest);
            }
        }
        self
    }

    fn format(&mut self, pattern: &str, arguments: &[UntypedExpression]) -> &mut Self {
        debug_assert_eq!(pattern.matches("{}").count(), arguments.len());
        self.raw("(printf ")
            .quoted(&pattern.replace('%', "%%").replace("{}", "%v"));
        for argument in arguments {
            self.raw(" ").node(argument);
        }
        self.raw(")")
    }

    /// Writes a path with its placeholders expanded.
    fn path(&mut self, path: &str) -> &mut Self {
        let path = path.replace("{entry}", &format!("{}.{{{{ $key }}}}", self.map));
        let path = path.replace("{item}", &format!("{}[{{{{ $index }}}}]", self.list));
        self.raw(&path.replace("{section}", "<< section >>"))
    }

    fn quoted(&mut self, text: &str) -> &mut Self {
        self.raw(&serde_json::Value::from(text).to_string())
    }
}
