//! A streaming reader for the RDB files of Redis 2.2 to 8.10 and Valkey up to 9.1.
//!
//! The reader finds the boundaries of values and passes their bytes on unchanged, which is all that
//! `RESTORE` needs. On request, it decodes a value into [`Element`]s, or converts it for another
//! version. A length in the file never determines the size of an allocation.
//!
//! Start with [`Reader`]. [`Reader::next_item`] yields each [`Item`], and [`Reader::value`] copies
//! a key's serialized value, which [`DumpPayloadWriter`] frames for `RESTORE`. [`RdbVersion`]
//! determines which server versions accept it.

mod convert;
mod decode;
mod element;
mod error;
mod format;
mod input;
mod lzf;
mod output;
mod packed;
mod payload;
mod reader;
mod stream;
mod templates;
mod text;
mod value;

pub use convert::ConvertedValue;
pub use element::{DecodableType, Element, Sink, StreamSkeleton};
pub use error::Error;
pub use format::RdbVersion;
pub use input::MAX_STRING;
pub use payload::DumpPayloadWriter;
pub use reader::{FileMetadata, Item, KeyAttributes, Reader};
pub use value::{ValueSummary, allocation};
