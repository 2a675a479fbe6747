//! Readable recordings of exchanges with real servers. Tests and simulated servers are checked
//! against them.

use serde::{Deserialize, Serialize};
use snafu::{OptionExt, Snafu};

use crate::request::Request;

/// One request to a real server, and its response.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RecordedExchange {
    /// The server's release version, such as `5.4.0`.
    pub server: String,
    /// The command that made the recording.
    pub command: String,
    /// The typed request.
    pub request: Request,
    /// The request's frame.
    pub sent: RecordedFrame,
    /// The response frame.
    pub received: RecordedFrame,
}

/// A frame without its length prefixes, in a readable form.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RecordedFrame {
    /// The frame's header, as JSON or hexadecimal.
    pub header: Header,
    /// The frame's body, as text or hexadecimal.
    pub body: Body,
}

/// A recorded frame body.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Body {
    /// A UTF-8 body, unchanged.
    Text(String),
    /// Any other body.
    Binary {
        /// The bytes in hexadecimal.
        binary: String,
    },
}

/// A recorded frame header.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Header {
    /// A JSON header, unchanged.
    Json(String),
    /// A binary header, in hexadecimal.
    Binary(String),
}

/// Why a frame cannot be converted to or from a recording.
#[derive(Debug, Clone, Eq, PartialEq, Snafu)]
pub enum Error {
    /// The frame is truncated, or has an unknown header format.
    #[snafu(display("incomplete frame; expected both lengths, a header and a body"))]
    NotAFrame,
    /// A JSON header is not valid UTF-8.
    #[snafu(display("the JSON header is not valid UTF-8"))]
    NotText,
    /// A binary header or body is not valid hexadecimal.
    #[snafu(display("a binary header or body is not valid hexadecimal"))]
    Digits,
}

impl RecordedFrame {
    /// Splits an encoded frame into header and body.
    ///
    /// # Errors
    /// When the bytes are not a frame, or its JSON header is not UTF-8.
    pub fn of(bytes: &[u8]) -> Result<Self, Error> {
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).ok();
        let (lengths, rest) = bytes.split_first_chunk::<8>().context(NotAFrameSnafu)?;
        let [_, _, _, _, format, high, middle, low] = *lengths;
        let length = u32::from_be_bytes([0, high, middle, low]) as usize;
        let (header, body) = rest.split_at_checked(length).context(NotAFrameSnafu)?;
        let header = match format {
            0 => Header::Json(text(header).context(NotTextSnafu)?),
            1 => Header::Binary(hex::encode(header)),
            _ => return NotAFrameSnafu.fail(),
        };
        let body = text(body).map_or_else(
            || Body::Binary {
                binary: hex::encode(body),
            },
            Body::Text,
        );
        Ok(Self { header, body })
    }

    /// Rebuilds the encoded frame.
    ///
    /// # Errors
    /// When the recording is not one that [`RecordedFrame::of`] could have produced.
    pub fn to_bytes(&self) -> Result<Vec<u8>, Error> {
        let (format, header) = match &self.header {
            Header::Json(text) => (0, text.clone().into_bytes()),
            Header::Binary(digits) => (1, hex::decode(digits).ok().context(DigitsSnafu)?),
        };
        let body = match &self.body {
            Body::Text(text) => text.clone().into_bytes(),
            Body::Binary { binary } => hex::decode(binary).ok().context(DigitsSnafu)?,
        };
        let total = u32::try_from(4 + header.len() + body.len())
            .ok()
            .context(NotAFrameSnafu)?;
        let length = u32::try_from(header.len()).ok().context(NotAFrameSnafu)?;
        let mut bytes = total.to_be_bytes().to_vec();
        bytes.push(format);
        bytes.extend(&length.to_be_bytes()[1..]);
        bytes.extend(header);
        bytes.extend(body);
        Ok(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frame::Frame;

    #[test]
    fn bytes_come_back_as_they_were() {
        let mut frame = Frame::request(105, 9);
        frame.body = b"a=\xc3\xa9\n".to_vec();
        for bytes in [frame.to_bytes().unwrap(), frame.to_bytes_binary().unwrap()] {
            assert_eq!(
                RecordedFrame::of(&bytes).unwrap().to_bytes().unwrap(),
                bytes
            );
            assert_eq!(RecordedFrame::of(&bytes[..20]), Err(Error::NotAFrame));
        }
        frame.body = vec![0xff, 0];
        let bytes = frame.to_bytes().unwrap();
        let wire = RecordedFrame::of(&bytes).unwrap();
        let binary = "ff00".to_owned();
        assert_eq!(wire.body, Body::Binary { binary });
        assert_eq!(wire.to_bytes().unwrap(), bytes);
        let wire = RecordedFrame {
            header: Header::Binary("0g".to_owned()),
            body: Body::Text(String::new()),
        };
        assert_eq!(wire.to_bytes(), Err(Error::Digits));
    }
}
