//! Size-limited reading of YAML input.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// The default input limit in MiB. Helm cannot store a release anywhere near this size.
pub(crate) const LIMIT_MIB: u64 = 64;

const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// Reads a file, or standard input for `-`, stopping as soon as it exceeds the limit.
///
/// # Errors
/// When reading fails; [`io::ErrorKind::FileTooLarge`] beyond the limit.
pub(crate) fn read(path: &Path, limit_mib: u64) -> io::Result<Vec<u8>> {
    let mut source: Box<dyn Read> = if path == Path::new("-") {
        Box::new(io::stdin())
    } else {
        Box::new(File::open(path)?)
    };
    let mut bytes = Vec::new();
    let mut limited = source.by_ref().take(limit_mib.saturating_mul(1 << 20));
    limited.read_to_end(&mut bytes)?;
    if limited.limit() == 0 && source.read(&mut [0])? > 0 {
        return Err(io::Error::new(
            io::ErrorKind::FileTooLarge,
            format!("the input exceeds the limit of {limit_mib} MiB"),
        ));
    }
    Ok(bytes)
}

/// The heading that `helm get values` prints without `-o yaml`, if the input starts with it.
pub(crate) fn helm_heading(bytes: &[u8]) -> Option<&'static str> {
    let text = bytes.strip_prefix(BYTE_ORDER_MARK).unwrap_or(bytes);
    let first = text.split(|&byte| byte == b'\n').next()?.trim_ascii_end();
    let mut headings = ["USER-SUPPLIED VALUES:", "COMPUTED VALUES:"].into_iter();
    headings.find(|heading| heading.as_bytes() == first)
}

/// Comments out the heading that `helm get values` prints, which keeps line numbers intact.
pub(crate) fn without_helm_heading(mut bytes: Vec<u8>) -> Vec<u8> {
    if helm_heading(&bytes).is_some() {
        let text = bytes.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&bytes);
        let start = bytes.len() - text.len();
        bytes.insert(start, b'#');
    }
    bytes
}
