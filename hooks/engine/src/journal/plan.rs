//! A plan in its stored form.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use snafu::{ResultExt, ensure};

use super::error::{
    Error, NoStepsSnafu, OtherStepSnafu, TooLargeSnafu, UnknownStepSnafu, UnwritableSnafu,
};
use super::limits::{CAPACITY, FORMAT, worst_case};
use super::text::text_of;
use crate::step::{Limits, Moment, Operation, Step};

/// The minimum size, in bytes, at which a field that is repeated across steps is stored only once.
const SHARED_BYTES: usize = 200;

/// A serialized plan. It never changes after it is written to the journal.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The version number of the plan's storage format.
    pub format: u64,
    /// The operation's name.
    pub operation: String,
    /// The operation's phase.
    pub phase: String,
    /// The fingerprint of the desired state that the plan was created for.
    pub fingerprint: String,
    /// The midships version that created the plan.
    pub version: String,
    /// The lease epoch (acquisition count) of the runner that created the plan.
    pub epoch: u64,
    /// When the plan was created.
    pub made: Moment,
    /// Its steps, in order.
    pub steps: Vec<PlannedStep>,
    /// Large values that several steps have in common, such as the list of all servers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shared: Vec<serde_json::Value>,
}

/// A serialized step, with the properties that can be read without knowing its type.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlannedStep {
    /// The step's name, for logs and for checking the deserialized step.
    pub name: String,
    /// Whether the plan can still be undone once this step has started.
    pub undoable: bool,
    /// The step's timeout and retry limits, as they were when the plan was created.
    pub limits: Limits,
    /// The serialized step, without its shared fields.
    pub step: serde_json::Value,
    /// The index in `Plan::shared` of each shared field, by field name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub shared: BTreeMap<String, usize>,
}

impl Plan {
    /// Serializes the steps of an operation into an immutable plan. The journal identifies a step
    /// by its position, so names may repeat.
    ///
    /// # Errors
    /// When there are no steps, a step cannot be serialized, or the journal could exceed its
    /// capacity.
    pub fn freeze<S: Step>(
        operation: &dyn Operation<Step = S>,
        steps: &[S],
        epoch: u64,
        made: Moment,
    ) -> Result<Self, Error> {
        ensure!(!steps.is_empty(), NoStepsSnafu);
        let mut planned: Vec<PlannedStep> = Vec::with_capacity(steps.len());
        for step in steps {
            let name = step.name();
            let value = serde_json::to_value(step).context(UnwritableSnafu {
                name: name.as_str(),
            })?;
            let (undoable, limits) = (step.undoable(), step.limits());
            planned.push(PlannedStep {
                name,
                undoable,
                limits,
                step: value,
                shared: BTreeMap::new(),
            });
        }
        let shared = share(&mut planned);
        let plan = Self {
            format: FORMAT,
            operation: operation.name().to_owned(),
            phase: operation.identity().phase.to_owned(),
            fingerprint: operation.identity().fingerprint,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            epoch,
            made,
            steps: planned,
            shared,
        };
        let needed = worst_case(text_of(&plan).len(), plan.steps.len());
        ensure!(
            needed <= CAPACITY,
            TooLargeSnafu {
                steps: plan.steps.len(),
                needed
            }
        );
        Ok(plan)
    }

    /// Deserializes the steps into the operation's step type.
    ///
    /// # Errors
    /// When a step is unknown to this version, or deserializes to a different step.
    pub fn decode<S: Step>(&self) -> Result<Vec<S>, Error> {
        let mut steps = Vec::with_capacity(self.steps.len());
        for planned in &self.steps {
            let (name, version) = (planned.name.as_str(), self.version.as_str());
            let step: S = serde_json::from_value(self.whole(planned))
                .context(UnknownStepSnafu { name, version })?;
            let found = step.name();
            ensure!(
                found == name && step.undoable() == planned.undoable,
                OtherStepSnafu {
                    name,
                    version,
                    found
                }
            );
            steps.push(step);
        }
        Ok(steps)
    }

    /// Restores a step's shared fields. A field with an invalid index is omitted, which leaves the
    /// step incomplete for deserialization.
    fn whole(&self, planned: &PlannedStep) -> serde_json::Value {
        let mut whole = planned.step.clone();
        if let serde_json::Value::Object(fields) = &mut whole {
            for (field, place) in &planned.shared {
                if let Some(value) = self.shared.get(*place) {
                    fields.insert(field.clone(), value.clone());
                }
            }
        }
        whole
    }

    /// Whether each step can be undone, in plan order.
    #[must_use]
    pub(crate) fn undoable(&self) -> Vec<bool> {
        self.steps.iter().map(|step| step.undoable).collect()
    }
}

/// Extracts and returns the large fields that several steps have in common. Otherwise a plan with
/// one step per server, each listing all servers, would grow quadratically.
fn share(steps: &mut [PlannedStep]) -> Vec<serde_json::Value> {
    let large = |value: &serde_json::Value| {
        Some(value.to_string()).filter(|text| text.len() >= SHARED_BYTES)
    };
    let mut times: BTreeMap<String, usize> = BTreeMap::new();
    for step in steps.iter() {
        for text in step
            .step
            .as_object()
            .into_iter()
            .flat_map(|fields| fields.values())
            .filter_map(large)
        {
            *times.entry(text).or_default() += 1;
        }
    }
    let mut shared = Vec::new();
    let mut places: BTreeMap<String, usize> = BTreeMap::new();
    for step in steps {
        let serde_json::Value::Object(fields) = &mut step.step else {
            continue;
        };
        for (field, value) in std::mem::take(fields) {
            match large(&value).filter(|text| times.get(text).is_some_and(|times| *times > 1)) {
                None => {
                    fields.insert(field, value);
                }
                Some(text) => {
                    let place = *places.entry(text).or_insert_with(|| {
                        shared.push(value);
                        shared.len() - 1
                    });
                    step.shared.insert(field, place);
                }
            }
        }
    }
    shared
}
