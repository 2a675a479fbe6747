//! Reads a hook ConfigMap of any released chart version.

mod rendering;

use std::collections::BTreeMap;

use serde_json::Value;
use snafu::{ResultExt, Snafu, ensure};

pub use self::rendering::{ConnectionSecretContent, INIT_PASSWORD, RenderTimeInput};
use crate::desired::{DesiredRelease, FORMAT};
use crate::stored;
use crate::version::numbers;

/// The ConfigMap key of the desired state. Every chart version writes it.
pub const DESIRED: &str = "desired.json";

/// The oldest version whose hook takes the arguments that this version gives its Jobs.
const OLDEST_SUPPORTED: [u32; 3] = [0, 7, 0];

/// Why a release that is not [supported](DesiredRelease::is_supported) is not changed.
pub const UNSUPPORTED: &str = "this command needs the chart and the hook image of version 0.7.0 or later; upgrade the release first";

/// Returns the text under a key of a ConfigMap.
pub type Keys<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Why a ConfigMap cannot be read.
#[derive(Debug, Snafu)]
pub enum Error {
    /// `desired.json` is missing or empty.
    #[snafu(display("it is empty"))]
    Empty,
    /// `desired.json` is not JSON.
    #[snafu(display("invalid JSON: {source}"))]
    NotJson {
        /// The JSON syntax error.
        source: serde_json::Error,
    },
    /// `desired.json` has a format number that this version does not support.
    #[snafu(display(
        "format is {found}, but this version of midships-hook supports only format {FORMAT}"
    ))]
    UnknownFormat {
        /// The format, as JSON.
        found: String,
    },
    /// The stored fields do not match the structs of this version.
    #[snafu(display("the values do not match this version of midships-hook: {source}"))]
    Mismatch {
        /// The deserialization error.
        source: serde_json::Error,
    },
}

/// The hook's input for one revision of a release, as rendered by the chart.
#[derive(Clone, Debug)]
pub struct HookInput {
    /// The release's names and values. Deserialize the values into the chart's values struct.
    pub desired: DesiredRelease<Value>,
    /// `desired.json` as it is stored, whose hash identifies the revision.
    pub text: String,
    /// The Helm revision, if known.
    pub revision: Option<u64>,
    /// Facts that the templates determined at render time.
    pub rendering: RenderTimeInput,
    /// A description of the offering (a chart derived from a built-in one) that was installed, or
    /// null.
    pub offering: Value,
    /// The defaults that were set when the chart was published, or null.
    pub published: Value,
}

impl HookInput {
    /// Reads the keys of a ConfigMap.
    ///
    /// # Errors
    /// When `desired.json` is missing, or a key is not valid.
    pub fn read(key: Keys<'_>) -> Result<Self, Error> {
        let text = key(DESIRED).unwrap_or_default();
        ensure!(!text.trim_ascii().is_empty(), EmptySnafu);
        let document: Value = serde_json::from_str(&text).context(NotJsonSnafu)?;
        let found = &document["format"];
        ensure!(
            *found == FORMAT,
            UnknownFormatSnafu {
                found: found.to_string()
            }
        );
        let optional = |name| key(name).and_then(|text| serde_json::from_str(&text).ok());
        let mut desired = serde_json::from_value(document).context(MismatchSnafu)?;
        stored::values(&mut desired, key);
        Ok(Self {
            desired,
            text,
            revision: revision(key),
            rendering: stored::rendering(key)
                .and_then(serde_json::from_value)
                .context(MismatchSnafu)?,
            offering: optional("offering.json").unwrap_or_default(),
            published: optional("defaults.json").unwrap_or_default(),
        })
    }
}

impl DesiredRelease<Value> {
    /// Whether this program can start Jobs in the release, and knows what they record. A tag that is not a version counts as current.
    #[must_use]
    pub fn is_supported(&self) -> bool {
        let versions = [&self.chart_version, self.view().hook().image().tag()].map(numbers);
        versions
            .iter()
            .all(|it| it.len() < 3 || it[..] >= OLDEST_SUPPORTED[..])
    }
}

/// The Helm revision that rendered a ConfigMap.
pub fn revision(key: Keys<'_>) -> Option<u64> {
    key("revision")?.trim().parse().ok()
}

/// The values in a ConfigMap, or null if it has none. In a rollback, the rest of it can come from a later version and be unreadable.
#[must_use]
pub fn stored_values(data: &BTreeMap<String, String>) -> Value {
    let as_stored = || {
        let document: Value = serde_json::from_str(data.get(DESIRED)?).ok()?;
        document.get("values").cloned()
    };
    let input = HookInput::read(&|key| data.get(key).cloned());
    input.map_or_else(|_| as_stored().unwrap_or_default(), |it| it.desired.values)
}
