//! The hash templates of Redis 8.10: lists of field names that a file stores once, and that hashes refer to by ID.

use std::collections::BTreeMap;

use crate::error::Result;
use crate::input::CopyingCursor;

/// The memory that the templates of one file may take.
const MAX_BYTES: usize = 16 << 20;
const OVERHEAD: usize = 48;

#[derive(Default)]
pub(crate) struct HashTemplates {
    fields: BTreeMap<u64, Vec<Vec<u8>>>,
    bytes: usize,
}

impl HashTemplates {
    /// Reads and stores one template definition.
    pub(crate) fn read(&mut self, input: &mut CopyingCursor) -> Result<()> {
        let (id, mut fields) = (input.length()?, Vec::new());
        for _ in 0..input.length()? {
            let mut field = Vec::new();
            input.string(&mut field)?;
            self.bytes += field.len() + OVERHEAD;
            if self.bytes > MAX_BYTES {
                return Err(
                    input.unsupported(format!("hash templates of more than {MAX_BYTES} bytes"))
                );
            }
            fields.push(field);
        }
        if fields.is_empty() || self.fields.insert(id, fields).is_some() {
            return Err(input.invalid("empty or duplicate hash template"));
        }
        Ok(())
    }

    pub(crate) fn get(&self, id: u64) -> Option<&[Vec<u8>]> {
        self.fields.get(&id).map(Vec::as_slice)
    }

    /// Consumes an ID, and returns the fields of that template.
    pub(crate) fn referenced(&self, input: &mut CopyingCursor) -> Result<&[Vec<u8>]> {
        self.get(input.length()?)
            .ok_or_else(|| input.invalid(UNKNOWN))
    }
}

pub(crate) const UNKNOWN: &str = "unknown hash template";
