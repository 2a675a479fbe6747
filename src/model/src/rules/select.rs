//! Reads one field of typed values by its path. Converting all values to JSON for each rule would dominate the cost of validation.

use std::fmt::Error;

use serde::ser::{Impossible, Serialize, SerializeStruct, Serializer};
use serde_json::Value;

use crate::condition::at;

/// The value at a dotted path; null if absent.
pub(crate) fn select<T: Serialize + ?Sized>(value: &T, path: &str) -> Value {
    let whole = || serde_json::to_value(value).unwrap_or_default();
    if path.is_empty() {
        return whole();
    }
    let (name, rest) = path.split_once('.').unwrap_or((path, ""));
    let found = Value::Null;
    value
        .serialize(FieldSelector { name, rest, found })
        .unwrap_or_else(|Error| at(&whole(), path).cloned().unwrap_or_default())
}

/// Descends into one field of a struct, and fails on any other type.
struct FieldSelector<'a> {
    name: &'a str,
    rest: &'a str,
    found: Value,
}

impl SerializeStruct for FieldSelector<'_> {
    type Ok = Value;
    type Error = Error;

    fn serialize_field<T: Serialize + ?Sized>(&mut self, key: &str, of: &T) -> Result<(), Error> {
        if key == self.name {
            self.found = select(of, self.rest);
        }
        Ok(())
    }

    fn end(self) -> Result<Value, Error> {
        Ok(self.found)
    }
}

macro_rules! unsupported {
    ($($method:ident $(<$generic:ident>)? ($($type:ty),*)),*) => {$(
        fn $method $(<$generic: Serialize + ?Sized>)? (self $(, _: $type)*) -> Result<Value, Error> {
            Err(Error)
        }
    )*};
    ($($method:ident($($type:ty),*) -> $state:ident),*) => {$(
        type $state = Impossible<Value, Error>;

        fn $method(self $(, _: $type)*) -> Result<Self::$state, Error> {
            Err(Error)
        }
    )*};
}

impl Serializer for FieldSelector<'_> {
    type Ok = Value;
    type Error = Error;
    type SerializeStruct = Self;

    fn serialize_struct(self, _: &str, _: usize) -> Result<Self, Error> {
        Ok(self)
    }

    unsupported! {
        serialize_i8(i8), serialize_i16(i16), serialize_i32(i32), serialize_i64(i64), serialize_f32(f32),
        serialize_u8(u8), serialize_u16(u16), serialize_u32(u32), serialize_u64(u64), serialize_f64(f64),
        serialize_bool(bool), serialize_char(char), serialize_str(&str), serialize_bytes(&[u8]),
        serialize_none(), serialize_some<T>(&T),
        serialize_unit(), serialize_unit_struct(&str), serialize_unit_variant(&str, u32, &str),
        serialize_newtype_struct<T>(&str, &T), serialize_newtype_variant<T>(&str, u32, &str, &T)
    }

    unsupported! {
        serialize_seq(Option<usize>) -> SerializeSeq,
        serialize_map(Option<usize>) -> SerializeMap,
        serialize_tuple(usize) -> SerializeTuple,
        serialize_tuple_struct(&str, usize) -> SerializeTupleStruct,
        serialize_tuple_variant(&str, u32, &str, usize) -> SerializeTupleVariant,
        serialize_struct_variant(&str, u32, &str, usize) -> SerializeStructVariant
    }
}
