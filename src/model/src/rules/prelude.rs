//! Re-exports the types, functions and macros for writing rules. The macros in `common` and `pods`
//! expect them to be in scope.

pub(crate) use super::Rule;
pub(crate) use super::checks::{
    RuleStatement, custom, each, each_entry, each_keyed, first_of, group, reject, report,
};
pub(crate) use super::examples::{accepted, named, refused};
pub(crate) use super::expression::{
    Bool, ENTRY_VALUE, FULL_NAME, IS_REPEATED, ITEM, ITEM_NAME, Int, Json, KEY, ListKeyIndex,
    RELEASE_NAME, RELEASE_NAMESPACE, SECTION, Text, all, any, helper, int, is_set, json, literal,
    message, number, text,
};
