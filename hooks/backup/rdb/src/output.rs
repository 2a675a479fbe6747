//! Writes the format's lengths and strings.

pub(crate) fn put_length(output: &mut Vec<u8>, length: u64) {
    let bytes = length.to_be_bytes();
    match length {
        0..0x40 => output.push(bytes[7]),
        0x40..0x4000 => output.extend([0x40 | bytes[6], bytes[7]]),
        _ => {
            output.push(0x81);
            output.extend(bytes);
        }
    }
}

pub(crate) fn put_string(output: &mut Vec<u8>, bytes: &[u8]) {
    put_length(output, bytes.len() as u64);
    output.extend_from_slice(bytes);
}
