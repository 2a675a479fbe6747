//! Kubernetes quantities such as `0.5`, `250m`, `1.5Gi` and `129e6`.

macro_rules! number {
    () => {
        r"\+?([0-9]{1,19}(\.[0-9]{0,9})?|\.[0-9]{1,9})"
    };
}

// The regular expression for a size. It rejects `512` and `512m`, which are valid quantities, but as a size are always a misspelling of
// `512Mi`.
macro_rules! bytes {
    () => {
        concat!(
            r"\+?(([1-9][0-9]{0,18}(\.[0-9]{0,9})?|0?\.0{0,3}[1-9][0-9]{0,8})",
            r"([KMGTPE]i|[kMGTPE]|[eE]\+?[01]?[0-9])",
            r"|[1-9][0-9]{6,18}|[1-9][0-9]{9,21}m)"
        )
    };
}

/// The smallest size that may be written without a unit.
pub const MIN_PLAIN_BYTES: u32 = 1_000_000;
/// A positive amount of memory or storage.
pub const BYTES_PATTERN: &str = concat!("^", bytes!(), "$");
/// A memory request, which may be zero.
pub const BYTES_OR_ZERO_PATTERN: &str = concat!("^(0([KMG]i|[kMG])?|", bytes!(), ")$");
/// An amount of CPU, or the empty string. `250M` is refused as a misspelling of `250m`.
pub const CPU_PATTERN: &str = concat!("^(", number!(), "([numk]|[eE][+-]?0?[0-9])?)?$");
/// Matches the quantity of a container resource other than CPU and memory.
pub const QUANTITY_PATTERN: &str = concat!(
    "^",
    number!(),
    "([KMGTPE]i|[numkMGTPE]|[eE][+-]?[01]?[0-9])?$"
);
/// A container resource other than `cpu` and `memory`.
pub const RESOURCE_NAME_PATTERN: &str = concat!(
    "^(ephemeral-storage|hugepages-[0-9]+[KMG]i|",
    "[a-z0-9]([a-z0-9.-]*[a-z0-9])?/[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?)$"
);

/// Parses a quantity into thousandths of its unit. As in Kubernetes, it is rounded up and capped at 2^63 units.
#[must_use]
pub fn thousandths(text: &str) -> Option<u128> {
    let text = text.strip_prefix('+').unwrap_or(text);
    let end = text.find(|character: char| !character.is_ascii_digit() && character != '.');
    let (number, suffix) = text.split_at(end.unwrap_or(text.len()));
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits: u128 = format!("{whole}{fraction}").parse().ok()?;
    let binary = ["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"].into_iter().zip(1..);
    let binary = binary.map(|(name, power)| (name, 1024_u128.pow(power), 0));
    let decimal = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"].into_iter();
    let decimal = decimal.zip(-3..).map(|(name, power)| (name, 1, 3 * power));
    let (factor, exponent) = match binary.chain(decimal).find(|unit| unit.0 == suffix) {
        Some((_, factor, exponent)) => (factor, exponent),
        None => (1, suffix.strip_prefix(['e', 'E'])?.parse::<i8>().ok()?),
    };
    let exponent = i32::from(exponent) + 3 - i32::try_from(fraction.len()).ok()?;
    let scale = 10_u128.saturating_pow(exponent.unsigned_abs());
    let amount = digits.saturating_mul(factor);
    let amount = if exponent < 0 {
        amount.div_ceil(scale)
    } else {
        amount.saturating_mul(scale)
    };
    Some(amount.min(1000 << 63))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_notation_is_parsed() {
        for (text, expected) in [
            ("0", 0),
            (".5", 500),
            ("+2.", 2000),
            ("100u", 1),
            ("5e-1", 500),
            ("1k", 1_000_000),
            ("129E6", 129_000_000_000),
            ("1.1Gi", 1_181_116_006_400),
            ("1181116006400m", 1_181_116_006_400),
            ("99E", 1000 << 63),
        ] {
            assert_eq!(thousandths(text), Some(expected), "{text}");
        }
        for text in ["", ".", "Gi", "-1", "1.2.3", "1 Gi", "1GB", "1K", "1e"] {
            assert_eq!(thousandths(text), None, "{text}");
        }
    }
}
