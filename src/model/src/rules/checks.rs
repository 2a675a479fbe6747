//! The statements of a rule: conditions, loops and the violations that they report.

use super::expression::{Bool, Expression, Text, UntypedExpression};
use super::input::{RuleInput, Violation};

/// One statement of a validation rule: an action, such as reporting a field, and the conditions
/// under which it runs.
#[derive(Clone, Copy)]
pub(crate) struct RuleStatement {
    pub(super) action: CheckAction,
    pub(super) conditions: &'static [Bool],
    pub(super) related: &'static [&'static str],
    pub(super) listed: &'static [&'static str],
}

#[derive(Clone, Copy)]
pub(super) enum CheckAction {
    Report(&'static str, UntypedExpression),
    Group(&'static [RuleStatement]),
    FirstOf(&'static [RuleStatement]),
    Each(&'static str, Option<Text>, &'static RuleStatement),
    EachEntry(&'static str, &'static RuleStatement),
    Custom(CustomCheck, &'static str),
}

impl RuleStatement {
    const fn new(action: CheckAction) -> Self {
        Self {
            action,
            conditions: &[],
            related: &[],
            listed: &[],
        }
    }

    /// Runs the check only if all conditions hold. Evaluation stops at the first that does not.
    pub(crate) const fn when(self, conditions: &'static [Bool]) -> Self {
        assert!(self.conditions.is_empty(), "wrap the check in a group");
        Self { conditions, ..self }
    }

    /// Appends names to the rule's description of what is allowed.
    pub(crate) const fn listing(self, listed: &'static [&'static str]) -> Self {
        Self { listed, ..self }
    }

    /// Adds related fields to each violation, except for the violation's own field.
    pub(crate) const fn because(self, related: &'static [&'static str]) -> Self {
        assert!(self.related.is_empty(), "wrap the check in a group");
        Self { related, ..self }
    }
}

/// Reports a field with its value.
pub(crate) const fn reject<T>(field: Expression<T>) -> RuleStatement {
    let path = match field.0 {
        UntypedExpression::Field(_, path) => path,
        UntypedExpression::Key => "{entry}",
        UntypedExpression::ReleaseName => "Release.Name",
        _ => "",
    };
    assert!(!path.is_empty(), "use report for a computed value");
    RuleStatement::new(CheckAction::Report(path, field.0))
}

/// Reports a path with a description of what was found.
pub(crate) const fn report(path: &'static str, found: Text) -> RuleStatement {
    RuleStatement::new(CheckAction::Report(path, found.0))
}

/// Runs all checks.
pub(crate) const fn group(checks: &'static [RuleStatement]) -> RuleStatement {
    RuleStatement::new(CheckAction::Group(checks))
}

/// Runs only the first check whose conditions hold.
pub(crate) const fn first_of(checks: &'static [RuleStatement]) -> RuleStatement {
    RuleStatement::new(CheckAction::FirstOf(checks))
}

/// Runs a check for each `{item}` of a list.
pub(crate) const fn each(list: &'static str, check: &'static RuleStatement) -> RuleStatement {
    RuleStatement::new(CheckAction::Each(list, None, check))
}

/// Like [`each`], but also detects duplicates: `IS_REPEATED` is true if an earlier item has the
/// same key, and the path `{first}` refers to that item.
pub(crate) const fn each_keyed(
    list: &'static str,
    key: Text,
    check: &'static RuleStatement,
) -> RuleStatement {
    RuleStatement::new(CheckAction::Each(list, Some(key), check))
}

/// Runs a check for each entry of a map. In the check, `KEY` and `ENTRY_VALUE` refer to the current
/// entry, and `{entry}` is its path.
pub(crate) const fn each_entry(map: &'static str, check: &'static RuleStatement) -> RuleStatement {
    RuleStatement::new(CheckAction::EachEntry(map, check))
}

type CustomCheck = fn(&RuleInput<'_>) -> Option<Vec<Violation>>;

/// A check that the vocabulary cannot express. The function covers all sections. The Helm template is rendered once per section, and
/// writes a line `path|found` for each violation, in the same order and wording.
pub(crate) const fn custom(check: CustomCheck, template: &'static str) -> RuleStatement {
    RuleStatement::new(CheckAction::Custom(check, template))
}
