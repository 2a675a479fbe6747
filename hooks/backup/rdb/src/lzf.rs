//! LZF decompression, into a buffer that grows with the actual output.

/// Replaces `output` with exactly `length` bytes. Returns `None` for invalid input.
pub(crate) fn decompress(mut input: &[u8], length: usize, output: &mut Vec<u8>) -> Option<()> {
    output.clear();
    while let Some(&control) = input.split_off_first() {
        let (mut run, low) = (usize::from(control >> 5), usize::from(control & 0x1f));
        if run == 0 {
            output.extend_from_slice(input.split_off(..=low)?);
        } else {
            if run == 7 {
                run += usize::from(*input.split_off_first()?);
            }
            let distance = (low << 8) + usize::from(*input.split_off_first()?) + 1;
            repeat(output, distance, run + 2)?;
        }
        if output.len() > length {
            return None;
        }
    }
    (output.len() == length).then_some(())
}

/// Appends a match, which may overlap its own output.
pub(crate) fn repeat(output: &mut Vec<u8>, distance: usize, length: usize) -> Option<()> {
    let start = output.len().checked_sub(distance)?;
    let end = output.len() + length;
    while output.len() < end {
        let count = (output.len() - start).min(end - output.len());
        output.extend_from_within(start..start + count);
    }
    Some(())
}
