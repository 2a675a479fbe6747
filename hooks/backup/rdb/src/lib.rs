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
/// The former name of [`ConvertedValue`].
pub use convert::ConvertedValue as Converted;
/// The former name of [`DecodableType`].
pub use element::DecodableType as Shape;
/// The former name of [`StreamSkeleton`].
pub use element::StreamSkeleton as Skeleton;
pub use element::{DecodableType, Element, Sink, StreamSkeleton};
pub use error::Error;
pub use format::RdbVersion;
/// The former name of [`RdbVersion`].
pub use format::RdbVersion as Format;
pub use input::MAX_STRING;
pub use payload::DumpPayloadWriter;
/// The former name of [`DumpPayloadWriter`].
pub use payload::DumpPayloadWriter as Payload;
/// The former name of [`FileMetadata`].
pub use reader::FileMetadata as Origin;
/// The former name of [`KeyAttributes`].
pub use reader::KeyAttributes as Key;
pub use reader::{FileMetadata, Item, KeyAttributes, Reader};
/// The former name of [`ValueSummary`].
pub use value::ValueSummary as Value;
pub use value::{ValueSummary, allocation};
