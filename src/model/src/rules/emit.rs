//! Translates a check into a Go template at compile time. A failed assertion here is a compile error.

use super::buffer::ConstStringBuilder;
use super::checks::{CheckAction, RuleStatement};
use super::expression::{Bool, FieldType, ListKeyIndex, Operator, UntypedExpression};

/// Loops over a slice in a `const fn`, where `for` loops are not allowed.
macro_rules! for_each {
    ($item:ident in $items:expr => $body:expr) => {{
        let mut remaining: &[_] = $items;
        while let [$item, rest @ ..] = remaining {
            $body;
            remaining = rest;
        }
    }};
}

/// The template that writes a line `path|found` for each violation.
pub(crate) const fn template(check: &RuleStatement) -> ConstStringBuilder {
    let mut writer = TemplateWriter::EMPTY;
    writer.check(check);
    writer.indexes.push(writer.body.as_bytes());
    writer.indexes
}

struct TemplateWriter {
    /// The template statements that build the rule's lookup tables of list keys. They are written
    /// before `body`.
    indexes: ConstStringBuilder,
    body: ConstStringBuilder,
    /// The values paths of the list and the map that enclosing loops iterate over; empty outside
    /// such loops.
    list: &'static str,
    map: &'static str,
}

impl TemplateWriter {
    const EMPTY: Self = Self {
        indexes: ConstStringBuilder::EMPTY,
        body: ConstStringBuilder::EMPTY,
        list: "",
        map: "",
    };

    const fn raw(&mut self, text: &str) -> &mut Self {
        self.body.push(text.as_bytes());
        self
    }

    const fn check(&mut self, check: &RuleStatement) -> &mut Self {
        if check.conditions.is_empty() {
            self.action(&check.action)
        } else {
            self.branches(std::slice::from_ref(check))
        }
    }

    const fn branches(&mut self, checks: &[RuleStatement]) -> &mut Self {
        let mut keyword = "\n{{- if ";
        for_each!(check in checks => {
            self.raw(keyword).junction("(and", check.conditions, "true");
            self.raw(" }}").action(&check.action);
            keyword = "\n{{- else if ";
        });
        self.raw("\n{{- end }}")
    }

    const fn action(&mut self, action: &CheckAction) -> &mut Self {
        match action {
            CheckAction::Report(path, found) => {
                self.raw("\n").path(path.as_bytes());
                self.raw("|{{ ").node(found).raw(" }}")
            }
            CheckAction::Group(checks) => {
                for_each!(check in checks => self.check(check));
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
                assert!(self.map.is_empty(), "map loops cannot be nested");
                self.map = map;
                self.raw("\n{{- range $key, $value := ").field(map);
                self.raw(" }}").check(check);
                self.map = "";
                self.raw("\n{{- end }}")
            }
        }
    }

    const fn range(&mut self, list: &'static str) -> &mut Self {
        assert!(self.list.is_empty(), "list loops cannot be nested");
        self.list = list;
        self.raw("\n{{- range $index, $item := ");
        self.field(list).raw(" }}")
    }

    const fn end_range(&mut self) -> &mut Self {
        self.list = "";
        self.raw("\n{{- end }}")
    }

    const fn node(&mut self, node: &UntypedExpression) -> &mut Self {
        match *node {
            UntypedExpression::Number(number) => self.number(number),
            UntypedExpression::Literal(text) => self.quoted(text),
            UntypedExpression::Field(FieldType::Int, path) => {
                self.raw("(int ").field(path).raw(")")
            }
            // Helm fills in no defaults inside list items, so treat a missing field as the empty
            // string.
            UntypedExpression::Field(FieldType::Text, path)
                if strip(path.as_bytes(), b"{item}").is_some() =>
            {
                self.raw("(default \"\" ").field(path).raw(" | toString)")
            }
            UntypedExpression::Field(_, path) => self.field(path),
            UntypedExpression::Helper(name) => {
                self.raw("(include \"<< chart >>.");
                self.path(name.as_bytes()).raw("\" $ | int)")
            }
            UntypedExpression::FullName(_) => self.raw("(include \"<< chart >>.fullName\" $)"),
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
                for_each!(value in values => self.raw(" ").quoted(value));
                self.raw(")")
            }
            UntypedExpression::MatchesAny(operator, text, values) => {
                self.raw("(or");
                for_each!(value in values => {
                    self.raw(" ").call(operator, &[Some(text), Some(&UntypedExpression::Literal(value))])
                });
                self.raw(")")
            }
            UntypedExpression::Lookup(index, key) => {
                self.declare(index);
                self.raw("(hasKey $").raw(index.name);
                self.raw(" ").node(key).raw(")")
            }
        }
    }

    const fn declare(&mut self, index: &ListKeyIndex) {
        let mut writer = Self::EMPTY;
        writer.raw("\n{{- $").raw(index.name).raw(" := dict }}");
        writer.range(index.list).raw("\n{{- $_ := set $");
        writer.raw(index.name).raw(" ").node(&index.key.0);
        writer.raw(" 1 }}").end_range();
        self.indexes.push(writer.body.as_bytes());
    }

    const fn junction(&mut self, opening: &str, conditions: &[Bool], neutral: &str) -> &mut Self {
        match conditions {
            [] => self.raw(neutral),
            [only] => self.node(&only.0),
            _ => {
                self.raw(opening);
                for_each!(condition in conditions => self.raw(" ").node(&condition.0));
                self.raw(")")
            }
        }
    }

    const fn call(
        &mut self,
        operator: &Operator,
        operands: &[Option<&UntypedExpression>],
    ) -> &mut Self {
        let mut template = operator.template.as_bytes();
        while let [byte, rest @ ..] = template {
            if let [b'%', digit, rest @ ..] = template
                && let Some(operand) = operands[(*digit - b'0') as usize]
            {
                self.node(operand);
                template = rest;
            } else {
                self.body.push(&[*byte]);
                template = rest;
            }
        }
        self
    }

    const fn format(&mut self, pattern: &str, arguments: &[UntypedExpression]) -> &mut Self {
        let (mut pattern, mut placeholders) = (pattern.as_bytes(), 0);
        self.raw("(printf \"");
        while let [byte, rest @ ..] = pattern {
            pattern = rest;
            match (*byte, rest) {
                (b'{', [b'}', rest @ ..]) => {
                    (pattern, placeholders) = (rest, placeholders + 1);
                    self.body.push(b"%v");
                }
                (b'%', _) => self.body.push(b"%%"),
                _ => self.escaped(*byte),
            }
        }
        assert!(placeholders == arguments.len(), "wrong argument count");
        self.raw("\"");
        for_each!(argument in arguments => self.raw(" ").node(argument));
        self.raw(")")
    }

    /// Writes the expression that reads a field.
    const fn field(&mut self, path: &str) -> &mut Self {
        match strip(path.as_bytes(), b"{item}") {
            Some(rest) => self.raw("$item").path(rest),
            None => self.raw("$.Values.").path(path.as_bytes()),
        }
    }

    /// Writes a path with its placeholders expanded.
    const fn path(&mut self, mut path: &[u8]) -> &mut Self {
        while let [byte, rest @ ..] = path {
            if *byte != b'{' {
                self.body.push(&[*byte]);
                path = rest;
            } else if let Some(rest) = strip(path, b"{section}") {
                self.raw("<< section >>");
                path = rest;
            } else if let Some(rest) = strip(path, b"{item}") {
                self.path(self.list.as_bytes()).raw("[{{ $index }}]");
                path = rest;
            } else {
                assert!(matches!(path, b"{entry}"), "unknown placeholder");
                return self.path(self.map.as_bytes()).raw(".{{ $key }}");
            }
        }
        self
    }

    const fn quoted(&mut self, text: &str) -> &mut Self {
        self.raw("\"");
        for_each!(byte in text.as_bytes() => self.escaped(*byte));
        self.raw("\"")
    }

    const fn escaped(&mut self, byte: u8) {
        match byte {
            b'\n' => self.body.push(b"\\n"),
            b'"' | b'\\' => self.body.push(&[b'\\', byte]),
            _ => self.body.push(&[byte]),
        }
    }

    const fn number(&mut self, number: u64) -> &mut Self {
        if number >= 10 {
            self.number(number / 10);
        }
        self.body.push(&[b'0' + (number % 10) as u8]);
        self
    }
}

/// `strip_prefix` as a `const fn`.
const fn strip<'a>(text: &'a [u8], prefix: &[u8]) -> Option<&'a [u8]> {
    match (text, prefix) {
        (_, []) => Some(text),
        ([a, text @ ..], [b, prefix @ ..]) if *a == *b => strip(text, prefix),
        _ => None,
    }
}
