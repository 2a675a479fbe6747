//! The directives that limit memory: `maxmemory` and `client-output-buffer-limit`.

use midships_model::redis::directives::{amount, joins_buffer_limits};
use midships_model::redis::settings;
use midships_model::redis::version::Version;

use crate::directives::unquoted;
use crate::prelude::*;
use crate::units::{mebibytes, quantity, size};

const LIMIT: &str = "server.resources.limits.memory";
pub(super) const BUFFER_LIMIT: &str = "client-output-buffer-limit";

/// Maps `maxmemory` to a percentage of the container's memory limit, from which the chart derives
/// `maxmemory`. The derived value is never below the imported one.
pub(super) fn memory(draft: &mut ValuesDraft, key: &InputKey) {
    let limit = draft
        .assigned(LIMIT)
        .and_then(|limit| mebibytes(&limit.value));
    let wanted = size(&key.text(), &["b"]);
    if wanted.is_none() {
        key.unsupported("expected a size such as 512mb");
    }
    let Some(wanted) = wanted.filter(|wanted| *wanted > 0) else {
        key.changed("the chart always sets maxmemory, from memory.percent");
        if draft.assigned("memory.percent").is_none() || limit.is_none() {
            let missing = if limit.is_some() {
                "maxmemory"
            } else {
                "maxmemory and no memory limit"
            };
            draft.step(format!("Compare used_memory_peak in the source's INFO with {LIMIT}. The source has no {missing}; \
                the chart evicts keys or rejects writes at 60% of the limit (75% without persistence), or earlier on a small volume."));
        }
        return;
    };
    let limit = limit
        .filter(|limit| wanted * 10 <= limit * 9 && wanted + 32 <= *limit)
        .unwrap_or_else(|| {
            let request = draft
                .assigned("server.resources.requests.memory")
                .and_then(|request| mebibytes(&request.value));
            let limit = (wanted * 2).max(128).max(request.unwrap_or(0));
            draft.adjust(
                LIMIT,
                quantity(limit),
                &format!(
                    "set to {}, to hold maxmemory and the overhead of a save",
                    quantity(limit)
                ),
            );
            limit
        });
    let percent = (wanted * 100).div_ceil(limit);
    let result = limit * percent / 100;
    let note = if amount(&key.text()) == Some(i128::from(result) << 20) {
        String::new()
    } else {
        format!("rounded up to {percent}% of the memory limit, {result} MB")
    };
    draft.change("memory.percent", percent, key, &note);
}

/// Maps `client-output-buffer-limit`. A `redis.conf` repeats the directive for each client class,
/// but the chart's values can set it only once. Before Redis 7, one directive can hold only one
/// class.
pub(super) fn buffer_limits(draft: &mut ValuesDraft, version: Version, keys: &[InputKey]) {
    let spelled = |text: &str| -> Vec<Vec<String>> {
        let text = unquoted(text)
            .to_ascii_lowercase()
            .replace("slave", "replica");
        let words: Vec<_> = text.split_whitespace().map(str::to_owned).collect();
        words.chunks(4).map(<[_]>::to_vec).collect()
    };
    let mut limits: Vec<(Vec<String>, &InputKey)> = Vec::new();
    for key in keys {
        for limit in spelled(&key.text()) {
            limits.retain(|earlier| earlier.0[0] != limit[0]);
            limits.push((limit, key));
        }
    }
    if !joins_buffer_limits(version) {
        let defaults = settings::ONLINE.iter().filter(|row| row.0 == BUFFER_LIMIT);
        let defaults: Vec<_> = defaults.flat_map(|row| spelled(row.1)).collect();
        let sizes = |limit: &[String]| {
            (
                limit[0].clone(),
                limit.iter().map(|word| amount(word)).collect::<Vec<_>>(),
            )
        };
        limits.retain(|limit| {
            defaults
                .iter()
                .all(|default| sizes(default) != sizes(&limit.0))
        });
        for (_, key) in limits.drain(limits.len().min(1)..) {
            key.unsupported("before version 7, tuning.configuration can hold the limits of only one client class");
        }
    }
    let joined: Vec<_> = limits.iter().map(|limit| limit.0.join(" ")).collect();
    for (_, key) in &limits {
        draft.set(
            &format!("tuning.configuration/{BUFFER_LIMIT}"),
            joined.join(" "),
            key,
        );
    }
    for key in keys {
        key.not_needed("overridden by a later directive, or the server's default");
    }
}
