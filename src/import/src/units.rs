//! Sizes and durations in the notations of Kubernetes, Redis, RabbitMQ and the JVM.

use midships_model::fields::quantity::thousandths;
use serde_json::Value;

/// A Kubernetes quantity in MiB, rounded up.
pub(crate) fn mebibytes(value: &Value) -> Option<u64> {
    let text = value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned);
    u64::try_from(thousandths(&text)?.div_ceil(1000 << 20)).ok()
}

/// MiB as a Kubernetes quantity.
pub(crate) fn quantity(mebibytes: u64) -> String {
    if mebibytes.is_multiple_of(1024) {
        format!("{}Gi", mebibytes / 1024)
    } else {
        format!("{mebibytes}Mi")
    }
}

/// Parses a size, and returns it in MiB. `binary` lists the suffixes after `k`, `m` or `g` that
/// mean powers of 1024: `mb` is binary in Redis, but decimal in RabbitMQ.
pub(crate) fn size(text: &str, binary: &[&str]) -> Option<u64> {
    let text = text.to_ascii_lowercase();
    let Some(index) = text.find(['k', 'm', 'g', 't']) else {
        return mebibytes(&text.trim_end_matches('b').into());
    };
    let (number, rest) = text.split_at(index + 1);
    let number = number.to_ascii_uppercase();
    match rest {
        _ if binary.contains(&rest) => mebibytes(&format!("{number}i").into()),
        "" | "b" => mebibytes(&number.replace('K', "k").into()),
        _ => None,
    }
}

/// Multiplies `number` by a decimal factor that is given as text, and rounds down.
pub(crate) fn scaled(factor: &str, number: u64) -> Option<u64> {
    u64::try_from(thousandths(factor)?.checked_mul(number.into())? / 1000).ok()
}

/// Parses a Prometheus duration such as `1m30s` into seconds.
pub(crate) fn seconds(text: &str) -> Option<u64> {
    text.split_inclusive(['h', 'm', 's'])
        .map(|part| {
            [('h', 3600), ('m', 60), ('s', 1)]
                .into_iter()
                .find_map(|(unit, factor)| {
                    Some(u64::from(part.strip_suffix(unit)?.parse::<u16>().ok()?) * factor)
                })
        })
        .sum()
}
