//! Reads the RDB files of Redis 2.2 to 8.8 and Valkey up to 9.1 as a stream.
//!
//! The reader finds the boundaries of values and passes their bytes on unchanged, which is all that `RESTORE` needs. No length in
//! the file decides the size of an allocation: only names and function code are held in memory, up to [`MAX_STRING`] bytes.

mod error;
mod format;
mod input;
mod lzf;
mod payload;
mod reader;
mod value;

pub use error::Error;
pub use format::Format;
pub use input::MAX_STRING;
pub use payload::Payload;
pub use reader::{Item, Key, Reader};
pub use value::{Value, allocation};
