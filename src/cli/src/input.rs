//! Size-limited reading of YAML input.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// The default input limit in MiB. Helm cannot store a release anywhere near this size.
pub(crate) const LIMIT_MIB: u64 = 64;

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

/// Comments out the heading that `helm get values` prints without `-o yaml`, which keeps line numbers intact. Returns the heading.
pub(crate) fn hide_helm_heading(text: &mut String) -> Option<&'static str> {
    let first = text.lines().next()?.trim_ascii_end();
    let heading = ["USER-SUPPLIED VALUES:", "COMPUTED VALUES:"]
        .into_iter()
        .find(|it| *it == first)?;
    text.insert(0, '#');
    Some(heading)
}
