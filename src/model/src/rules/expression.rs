//! Typed expressions over a chart's values. Each operator is declared once, with its Go template and its Rust evaluation.
//!
//! Expressions are built in `const` items, where references to operands are static. A path is relative to the values, or starts with
//! `{item}` for the current list item. `{section}` stands for each of the rule's sections in turn.

use std::marker::PhantomData;

use serde::Deserialize;
use serde_json::Value;

use crate::description::is_within;
use crate::fields::ByteQuantity;

/// An expression without its type.
#[derive(Clone, Copy)]
pub(crate) enum UntypedExpression {
    Number(u64),
    Literal(&'static str),
    Field(FieldType, &'static str),
    Helper(&'static str),
    FullName,
    ReleaseName,
    ReleaseNamespace,
    Section,
    Key,
    EntryValue,
    IsRepeated,
    All(&'static [Bool]),
    Any(&'static [Bool]),
    Format(&'static str, &'static [UntypedExpression]),
    Call(&'static Operator, [Option<&'static UntypedExpression>; 3]),
    Is(&'static UntypedExpression, &'static str),
    IsIn(&'static UntypedExpression, &'static [&'static str]),
    /// Whether the operator holds between the operand and any of the strings.
    MatchesAny(
        &'static Operator,
        &'static UntypedExpression,
        &'static [&'static str],
    ),
    Lookup(&'static ListKeyIndex, &'static UntypedExpression),
}

/// The type that a field is converted to.
#[derive(Clone, Copy)]
pub(crate) enum FieldType {
    Bool,
    Int,
    Text,
    Json,
}

/// A function that both Helm and Rust can evaluate.
pub(crate) struct Operator {
    /// A Go template expression, with `%0` to `%2` for the operands.
    pub template: &'static str,
    /// Returns `None` if the result is undefined.
    pub evaluate: fn(&[Value]) -> Option<Value>,
}

/// An expression that evaluates to a `T`.
pub(crate) struct Expression<T>(pub UntypedExpression, PhantomData<T>);

pub(crate) type Bool = Expression<bool>;
pub(crate) type Int = Expression<i64>;
pub(crate) type Text = Expression<String>;
pub(crate) type Json = Expression<Value>;

impl<T> Copy for Expression<T> {}

impl<T> Clone for Expression<T> {
    fn clone(&self) -> Self {
        *self
    }
}

const fn typed<T>(node: UntypedExpression) -> Expression<T> {
    Expression(node, PhantomData)
}

/// The release name. A condition that reads it does not hold while the release is unknown.
pub(crate) const RELEASE_NAME: Text = typed(UntypedExpression::ReleaseName);
pub(crate) const RELEASE_NAMESPACE: Text = typed(UntypedExpression::ReleaseNamespace);
pub(crate) const SECTION: Text = typed(UntypedExpression::Section);
/// The current item of a list of strings.
pub(crate) const ITEM: Text = text("{item}");
pub(crate) const ITEM_NAME: Text = text("{item}.name");
/// The key of the current map entry.
pub(crate) const KEY: Text = typed(UntypedExpression::Key);
pub(crate) const ENTRY_VALUE: Text = typed(UntypedExpression::EntryValue);
/// In `each_keyed`, whether an earlier item has the same key.
pub(crate) const IS_REPEATED: Bool = typed(UntypedExpression::IsRepeated);

/// Whether a field is present and is not false, zero or empty.
pub(crate) const fn is_set(path: &'static str) -> Bool {
    typed(UntypedExpression::Field(FieldType::Bool, path))
}

/// An integer field; 0 if absent.
pub(crate) const fn int(path: &'static str) -> Int {
    typed(UntypedExpression::Field(FieldType::Int, path))
}

/// A string, enum or quantity field; empty if absent.
pub(crate) const fn text(path: &'static str) -> Text {
    typed(UntypedExpression::Field(FieldType::Text, path))
}

/// A field of any type.
pub(crate) const fn json(path: &'static str) -> Json {
    typed(UntypedExpression::Field(FieldType::Json, path))
}

pub(crate) const fn number(value: u64) -> Int {
    typed(UntypedExpression::Number(value))
}

pub(crate) const fn literal(value: &'static str) -> Text {
    typed(UntypedExpression::Literal(value))
}

/// A number that the chart's manifests also compute. Helm gets it from the named template
/// `CHART.NAME`, and Rust from `ChartValues::helper`.
pub(crate) const fn helper(name: &'static str) -> Int {
    typed(UntypedExpression::Helper(name))
}

/// The prefix of the release's object names.
pub(crate) const FULL_NAME: Text = typed(UntypedExpression::FullName);

pub(crate) const fn all(conditions: &'static [Bool]) -> Bool {
    typed(UntypedExpression::All(conditions))
}

pub(crate) const fn any(conditions: &'static [Bool]) -> Bool {
    typed(UntypedExpression::Any(conditions))
}

/// Text in which each `{}` is replaced with the next expression.
macro_rules! message {
    ($pattern:literal $(, $argument:expr)+ $(,)?) => {
        $crate::rules::expression::Text::format($pattern, &[$($argument.0),+])
    };
}
pub(crate) use message;

/// Applies an operator to at most three operands.
pub(crate) const fn call<T>(
    operator: &'static Operator,
    operands: &[&'static UntypedExpression],
) -> Expression<T> {
    let (mut padded, mut index) = ([None; 3], 0);
    while index < operands.len() {
        padded[index] = Some(operands[index]);
        index += 1;
    }
    typed(UntypedExpression::Call(operator, padded))
}

macro_rules! operator {
    ($template:literal, |$($operand:ident: $type:ty),+| -> $result:ty { $body:expr }) => {
        &Operator {
            template: $template,
            evaluate: |operands| {
                let mut operands = operands.iter();
                $(let $operand = <$type>::deserialize(operands.next()?).ok()?;)+
                let result: $result = $body;
                Some(result.into())
            },
        }
    };
}

/// Declares methods from rows of signature, Go template and Rust expression. The first operand is the receiver.
macro_rules! methods {
    ($($name:ident($first:ident: $own:ty $(, $operand:ident: $type:ty)*) -> $result:ty, $template:literal, $body:expr;)*) => {$(
        impl Expression<$own> {
            pub(crate) const fn $name(&'static self $(, $operand: &'static Expression<$type>)*) -> Expression<$result> {
                let operator = operator!($template, |$first: $own $(, $operand: $type)*| -> $result { $body });
                call(operator, &[&self.0 $(, &$operand.0)*])
            }
        }
    )*};
}

methods! {
    not(a: bool) -> bool, "(not %0)", !a;
    equals(a: bool, b: bool) -> bool, "(eq (not %0) (not %1))", a == b;

    equals(a: i64, b: i64) -> bool, "(eq %0 %1)", a == b;
    above(a: i64, b: i64) -> bool, "(gt %0 %1)", a > b;
    below(a: i64, b: i64) -> bool, "(lt %0 %1)", a < b;
    at_least(a: i64, b: i64) -> bool, "(ge %0 %1)", a >= b;
    at_most(a: i64, b: i64) -> bool, "(le %0 %1)", a <= b;
    is_zero(a: i64) -> bool, "(eq %0 0)", a == 0;
    is_set(a: i64) -> bool, "(ne %0 0)", a != 0;
    is_even(a: i64) -> bool, "(eq (mod %0 2) 0)", a % 2 == 0;
    plus(a: i64, b: i64) -> i64, "(add %0 %1)", a.saturating_add(b);
    minus(a: i64, b: i64) -> i64, "(sub %0 %1)", a.saturating_sub(b);
    times(a: i64, b: i64) -> i64, "(mul %0 %1)", a.saturating_mul(b);
    div_ceil(a: i64, b: i64) -> i64, "(div (add %0 %1 -1) %1)", a.saturating_add(b - 1) / b.max(1);
    distance(a: i64, b: i64) -> i64, "(max (sub %0 %1) (sub %1 %0))", a.max(b).saturating_sub(a.min(b));

    equals(a: String, b: String) -> bool, "(eq %0 %1)", a == b;
    is_set(a: String) -> bool, "%0", !a.is_empty();
    is_blank(a: String) -> bool, "(not (trim %0))", a.trim().is_empty();
    starts_with_lowercase(a: String) -> bool, r#"(regexMatch "^[a-z]" %0)"#, a.starts_with(|c: char| c.is_ascii_lowercase());
    // Whether a dotted key is, or is nested in, one of the space-separated keys.
    is_under(a: String, keys: String) -> bool,
        r#"(regexMatch (print "^(" (regexQuoteMeta %1 | replace " " "|") ")([.]|$)") %0)"#,
        keys.split(' ').any(|key| is_within(&a, key));
    or(a: String, default: String) -> String, "(default %1 %0)", if a.is_empty() { default } else { a };
    lowercase(a: String) -> String, "(lower %0)", a.to_lowercase();
    uppercase(a: String) -> String, "(upper %0)", a.to_uppercase();
    before(a: String, separator: String) -> String, "(splitList %1 %0 | first)", a.split(&separator).next()?.to_owned();
    trim_prefix(a: String, b: String) -> String, "(trimPrefix %1 %0)", a.strip_prefix(&b).unwrap_or(&a).to_owned();
    trim_trailing_slashes(a: String) -> String, r#"(regexReplaceAll "/+$" %0 "")"#, a.trim_end_matches('/').to_owned();
    length(a: String) -> i64, "(len %0)", a.len().try_into().ok()?;
    mebibytes(a: String) -> i64, r#"(include "<< chart >>.mebibytes" %0 | int)"#, ByteQuantity(a).mebibytes()?.try_into().ok()?;

    has_key(map: Value, key: String) -> bool, "(hasKey (default (dict) %0) %1)", map.get(key).is_some();
    get(map: Value, key: String) -> Value, "(get %0 %1)", map.get(key)?.clone();
    has_container_port(ports: Value, port: i64) -> bool,
        r#"(regexMatch (print "\"containerPort\":" %1 "[^0-9]") (toJson %0))"#,
        ports.as_array().is_some_and(|all| all.iter().any(|it| it["containerPort"] == port));
    encoded(a: Value) -> String, "(toRawJson %0)", a.to_string();
}

impl Bool {
    /// `then` if the condition holds, and `otherwise` if not. Both are evaluated.
    pub(crate) const fn select<T>(
        &'static self,
        then: &'static Expression<T>,
        otherwise: &'static Expression<T>,
    ) -> Expression<T> {
        let operator = &Operator {
            template: "(ternary %2 %1 (not %0))",
            evaluate: |operands| Some(operands[if operands[0] == true { 1 } else { 2 }].clone()),
        };
        call(operator, &[&self.0, &then.0, &otherwise.0])
    }
}

impl Text {
    /// Replaces each `{}` in the pattern with the next argument. Call it through [`message!`].
    pub(crate) const fn format(
        pattern: &'static str,
        arguments: &'static [UntypedExpression],
    ) -> Self {
        typed(UntypedExpression::Format(pattern, arguments))
    }

    pub(crate) const fn is(&'static self, value: &'static str) -> Bool {
        typed(UntypedExpression::Is(&self.0, value))
    }

    pub(crate) const fn is_in(&'static self, values: &'static [&'static str]) -> Bool {
        typed(UntypedExpression::IsIn(&self.0, values))
    }

    /// Whether the text starts with any of the prefixes.
    pub(crate) const fn starts_with(&'static self, prefixes: &'static [&'static str]) -> Bool {
        let operator = operator!("(hasPrefix %1 %0)", |a: &str, b: &str| -> bool {
            a.starts_with(b)
        });
        typed(UntypedExpression::MatchesAny(operator, &self.0, prefixes))
    }

    /// Whether the text contains any of the substrings.
    pub(crate) const fn contains(&'static self, parts: &'static [&'static str]) -> Bool {
        let operator = operator!("(contains %1 %0)", |a: &str, b: &str| -> bool {
            a.contains(b)
        });
        typed(UntypedExpression::MatchesAny(operator, &self.0, parts))
    }
}

/// The keys of a list's items, for checking references to them. It is built once per rule and section.
pub(crate) struct ListKeyIndex {
    /// The name of its template variable, unique within a rule.
    pub name: &'static str,
    pub list: &'static str,
    /// The key of an `{item}` of that list.
    pub key: Text,
}

impl ListKeyIndex {
    pub(crate) const fn contains(&'static self, key: &'static Text) -> Bool {
        typed(UntypedExpression::Lookup(self, &key.0))
    }
}
