//! The logs that Jobs saved from the pods that they replaced.
//!
//! They are in the ConfigMap `FULLNAME-logs`, one gzip file per container, under the key `POD_TIME_CONTAINER[_previous].gz`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read, Write};

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use jiff::Timestamp;
use jiff::fmt::strtime;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::ConfigMap;
use schemars::JsonSchema;
use serde::Serialize;

use super::redactor::Redactor;
use crate::api::{Api, ReleaseRef, Result, UserFacingError};

/// The maximum bytes of log text saved for one pod, over all its containers.
const POD_BYTES: usize = 64 << 10;
/// The maximum size of one release's saved logs, counting keys and compressed content.
const RELEASE_BYTES: usize = 256 << 10;
/// A compressed log is not shortened below about this size.
const MIN_BYTES: usize = 512;
/// The maximum number of replaced pods with the same name whose logs are kept.
const GENERATIONS: usize = 3;
const TIME_FORMAT: &str = "%Y%m%dT%H%M%S%z";

/// The saved log of one container.
#[derive(Clone, Debug, Eq, JsonSchema, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SavedLog {
    /// Pod name.
    pub pod: String,
    /// Time when the pod was replaced.
    pub time: String,
    /// Container name.
    pub container: String,
    /// Whether the log is from before the container's last restart.
    pub is_previous: bool,
    /// Identifies the log in API paths.
    pub id: String,
}

impl SavedLog {
    /// Parses a ConfigMap key, or returns `None` if it is not that of a saved log. Underscores can
    /// separate the parts, because pod and container names have none.
    fn of_key(key: &str) -> Option<Self> {
        let parts: Vec<_> = key.strip_suffix(".gz")?.split('_').collect();
        let (&[pod, time, container], rest) = parts.split_first_chunk()?;
        let time = strtime::parse(TIME_FORMAT, time.replace('Z', "+0000")).ok()?;
        Some(Self {
            pod: pod.to_owned(),
            time: time.to_timestamp().ok()?.to_string(),
            container: container.to_owned(),
            is_previous: rest == ["previous"],
            id: key.to_owned(),
        })
    }
}

/// The saved logs of a release.
#[derive(Debug)]
pub struct SavedLogs(ConfigMap);

impl SavedLogs {
    /// Reads the release's ConfigMap of saved logs.
    ///
    /// # Errors
    /// When the caller may not read the ConfigMap, or it does not exist.
    pub async fn read(api: &dyn Api, place: &ReleaseRef) -> Result<Self> {
        let name = format!("{}-logs", place.full_name);
        match place.resources(api).get(&name).await {
            Err(refusal) if refusal.status == 404 => Err(UserFacingError::absent(format!(
                "ConfigMap {name} does not exist; charts have it from version 0.3.0, so upgrade the release to save logs"
            ))),
            found => found.map(Self),
        }
    }

    /// Returns the ConfigMap, including the `resourceVersion` that it had when it was read.
    #[must_use]
    pub fn config_map(&self) -> &ConfigMap {
        &self.0
    }

    fn files(&self) -> impl Iterator<Item = (&String, &ByteString)> {
        self.0.binary_data.iter().flatten()
    }

    /// The logs by pod, oldest first.
    #[must_use]
    pub fn list(&self) -> Vec<SavedLog> {
        let mut logs: Vec<_> = self
            .files()
            .filter_map(|(key, _)| SavedLog::of_key(key))
            .collect();
        logs.sort();
        logs
    }

    /// The text of one log. It is redacted again, because a reader may know more secrets than the Job did.
    ///
    /// # Errors
    /// When there is no such log, or it is damaged.
    pub fn text(&self, id: &str, redactor: &Redactor) -> Result<String> {
        let (_, file) = self.files().find(|(key, _)| *key == id).ok_or_else(|| {
            UserFacingError::absent("saved log not found; newer logs may have displaced it")
        })?;
        let text = decompress(&file.0).map_err(|error| {
            UserFacingError::unusable(format!("saved log {id} is damaged: {error}"))
        })?;
        Ok(redactor.text(&text))
    }

    /// Saves the last lines of a pod's logs, redacted. Each entry of `logs` has the container's
    /// name, whether the log is from before its last restart, and the text.
    ///
    /// # Errors
    /// When compression fails.
    pub fn add(
        &mut self,
        pod: &str,
        time: Timestamp,
        mut logs: Vec<(String, bool, String)>,
        redactor: &Redactor,
    ) -> io::Result<()> {
        let files = self.0.binary_data.get_or_insert_default();
        let time = time.strftime("%Y%m%dT%H%M%SZ").to_string();
        // Process the shortest logs first, so that the server's log can use the part of the size
        // limit that quiet sidecars do not need.
        logs.sort_by_key(|(_, _, text)| text.len());
        let mut room = POD_BYTES;
        for (index, (container, is_previous, text)) in logs.iter().enumerate() {
            let text = redactor.text(text);
            let text = end(&text, room / (logs.len() - index));
            room -= text.len();
            let suffix = if *is_previous { "_previous" } else { "" };
            let key = format!("{pod}_{time}_{container}{suffix}.gz");
            files.insert(key, ByteString(compress(text)?));
        }
        shrink(files)
    }
}

/// Discards logs until the ConfigMap is within its size limit, in this order: older pods of the
/// same name, the first half of the longest log, the oldest pod. The newest lines are kept longest.
fn shrink(files: &mut BTreeMap<String, ByteString>) -> io::Result<()> {
    let mut pods: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for key in files.keys() {
        let mut parts = key.split('_').map(str::to_owned);
        if let Some((pod, time)) = parts.next().zip(parts.next()) {
            pods.entry(pod).or_default().insert(time);
        }
    }
    // One entry per saved pod: when it was replaced, how many newer pods of that name are saved,
    // and the prefix of its ConfigMap keys.
    let mut saved: Vec<(&String, usize, String)> = Vec::new();
    for (pod, times) in &pods {
        let times = times.iter().rev().enumerate();
        saved.extend(times.map(|(newer, time)| (time, newer, format!("{pod}_{time}_"))));
    }
    saved.sort();
    let is_full = |files: &BTreeMap<String, ByteString>| {
        let sizes = files.iter().map(|(key, file)| key.len() + file.0.len());
        sizes.sum::<usize>() > RELEASE_BYTES
    };
    for (_, newer, prefix) in &saved {
        if *newer >= GENERATIONS || (*newer > 0 && is_full(files)) {
            files.retain(|key, _| !key.starts_with(prefix));
        }
    }
    while is_full(files)
        && let Some(file) = files.values_mut().max_by_key(|file| file.0.len())
        && file.0.len() > MIN_BYTES
    {
        let text = decompress(&file.0).unwrap_or_default();
        file.0 = compress(end(&text, text.len() / 2))?;
    }
    for (_, _, prefix) in &saved {
        if !is_full(files) {
            break;
        }
        files.retain(|key, _| !key.starts_with(prefix));
    }
    Ok(())
}

/// The last whole lines within a number of bytes, or the end of the last line if that alone is longer.
fn end(text: &str, bytes: usize) -> &str {
    if text.len() <= bytes {
        return text;
    }
    let rest = &text[text.ceil_char_boundary(text.len() - bytes)..];
    match rest.split_once('\n') {
        Some((_, lines)) if !lines.is_empty() => lines,
        _ => rest,
    }
}

fn compress(text: &str) -> io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(text.as_bytes())?;
    encoder.finish()
}

fn decompress(file: &[u8]) -> io::Result<String> {
    let mut text = String::new();
    GzDecoder::new(file)
        .take(POD_BYTES as u64)
        .read_to_string(&mut text)?;
    Ok(text)
}

#[cfg(test)]
mod tests {
    use std::fmt::Write;

    use super::*;

    /// A log that compresses badly, and ends with the line `last`.
    fn log(lines: u64) -> String {
        let mut text = String::new();
        for line in 0..lines {
            let noise = line.wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(29);
            writeln!(
                text,
                "{noise:016x} \u{65e5}{:016x}",
                noise.wrapping_mul(noise)
            )
            .unwrap();
        }
        text + "last\n"
    }

    fn add(saved: &mut SavedLogs, pod: &str, second: i64, text: &str) {
        let logs = vec![
            ("server".to_owned(), false, text.to_owned()),
            ("metrics".to_owned(), true, "last\n".to_owned()),
        ];
        let time = Timestamp::from_second(second).unwrap();
        saved.add(pod, time, logs, &Redactor::default()).unwrap();
    }

    #[test]
    fn a_pod_keeps_the_end_of_its_logs_for_three_generations() {
        let mut saved = SavedLogs(ConfigMap::default());
        add(&mut saved, "shop-0", 0, "dropped\n");
        for (second, lines) in [(1, 1), (2, 1), (3, 2_500)] {
            add(&mut saved, "shop-0", second, &log(lines));
        }
        let logs = saved.list();
        assert_eq!(logs.len(), 6);
        assert_eq!(logs[0].id, "shop-0_19700101T000001Z_metrics_previous.gz");
        assert_eq!(
            (logs[0].time.as_str(), logs[0].is_previous),
            ("1970-01-01T00:00:01Z", true)
        );
        let text = saved.text(&logs[5].id, &Redactor::default()).unwrap();
        assert!((POD_BYTES - 100..POD_BYTES).contains(&text.len()));
        assert!(log(2_500).ends_with(&format!("\n{text}")));
    }

    #[test]
    fn every_pod_of_64_shards_keeps_a_share_within_the_limit() {
        let (mut saved, file) = (SavedLogs(ConfigMap::default()), compress(&log(100)));
        let file = ByteString(file.unwrap());
        let pod = |number: i64| format!("shop-redis-cluster-shard-{}-{}", number / 6, number % 6);
        let files = saved.0.binary_data.get_or_insert_default();
        for number in 0..383 {
            for time in ["19700101T000000Z", "19700101T000001Z"] {
                files.insert(format!("{}_{time}_server.gz", pod(number)), file.clone());
            }
        }
        add(&mut saved, &pod(383), 2, &log(100));
        assert!(serde_json::to_vec(saved.config_map()).unwrap().len() < 384 << 10);
        let logs = saved.list();
        assert_eq!(logs.len(), 385);
        for log in logs {
            assert_ne!(log.time, "1970-01-01T00:00:00Z");
            let file = &saved.0.binary_data.as_ref().unwrap()[&log.id];
            assert!(decompress(&file.0).unwrap().ends_with("last\n"));
        }
    }

    #[test]
    fn the_oldest_pods_go_when_nothing_else_makes_room() {
        let mut saved = SavedLogs(ConfigMap::default());
        let keys = (0..600).map(|number| format!("old-{number}_19700101T000000Z_server.gz"));
        saved.0.binary_data = Some(keys.map(|key| (key, ByteString(vec![0; 500]))).collect());
        add(&mut saved, "new", 9, "last\n");
        let logs = saved.list();
        assert!(logs.len() < 500 && logs[0].pod == "new");
        let damaged = saved.text(&logs[2].id, &Redactor::default());
        assert!(damaged.unwrap_err().detail.contains("is damaged"));
    }
}
