//! A validation rule in declarative form, from which both the Rust check and the Helm template of a
//! [`Rule`] are derived.

use super::checks::RuleStatement;
use super::{Rule, RuleInput, RuleTestCase, Violation};

/// A declarative validation rule. It has the fields of a [`Rule`], but a single `check` replaces
/// the Rust function and the Helm template. Any chart with the fields that it reads can use it.
#[derive(Clone, Copy)]
pub(crate) struct RuleSpec {
    pub id: &'static str,
    pub allowed: &'static str,
    pub hint: &'static str,
    pub check: RuleStatement,
    pub sections: &'static [&'static str],
    pub examples: &'static [RuleTestCase],
}

impl RuleSpec {
    pub(crate) const fn with(
        mut self,
        sections: &'static [&'static str],
        examples: &'static [RuleTestCase],
    ) -> Self {
        self.sections = sections;
        self.with_examples(examples)
    }

    pub(super) const fn with_examples(self, examples: &'static [RuleTestCase]) -> Self {
        Self { examples, ..self }
    }

    pub(crate) const fn into_rule<V>(
        self,
        template: &'static str,
        check: fn(&RuleInput<V>) -> Vec<Violation>,
    ) -> Rule<V> {
        Rule {
            id: self.id,
            allowed: self.allowed,
            hint: self.hint,
            check,
            template,
            sections: self.sections,
            examples: self.examples,
        }
    }
}

/// The Go template of a constant [`RuleSpec`].
macro_rules! template {
    ($spec:expr) => {
        $crate::rules::buffer::static_str!($crate::rules::emit::template(&$spec.check))
            .trim_ascii_start()
    };
}

/// Converts a constant [`RuleSpec`] to a [`Rule`]. The optional arguments are a `fn(&V, &str) -> Option<u64>` that resolves `helper`
/// expressions, and a `fn(&V, &str) -> Value` that reads fields if `V` is not `Serialize`.
macro_rules! rule {
    ($spec:expr) => {
        $crate::rules::spec::rule!($spec, |_, _| None)
    };
    ($spec:expr, $helper:expr) => {
        $crate::rules::spec::rule!($spec, $helper, $crate::rules::select::select)
    };
    ($spec:expr, $helper:expr, $field:expr) => {{
        const SPEC: $crate::rules::spec::RuleSpec = $spec;
        SPEC.into_rule($crate::rules::spec::template!(SPEC), |subject| {
            let input = $crate::rules::evaluate::EvaluationInput {
                release: subject.release,
                field: &|path| $field(subject.values, path),
                helper: &|name| $helper(subject.values, name),
            };
            input.violations(&SPEC.check, SPEC.sections)
        })
    }};
}

/// `rule!` for JSON values, which need no conversion to read a field.
macro_rules! json_rule {
    ($spec:expr) => {
        $crate::rules::spec::rule!($spec, |_, _| None, |values, path| $crate::condition::at(
            values, path
        )
        .cloned()
        .unwrap_or_default())
    };
}

pub(crate) use {json_rule, rule, template};
