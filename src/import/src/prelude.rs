//! The imports that all mapping tables need.

pub(crate) use serde_json::{Value, json};

pub(crate) use crate::deployment::ImportContext;
pub(crate) use crate::draft::ValuesDraft;
pub(crate) use crate::error::Error;
pub(crate) use crate::key::InputKey;
pub(crate) use crate::table::MappingRule::{
    Changed, Choice, Group, NotNeeded, Only, Optional, To, Unsupported, With,
};
pub(crate) use crate::table::{NO_EQUIVALENT, Table, apply, finish, is_one_of};
