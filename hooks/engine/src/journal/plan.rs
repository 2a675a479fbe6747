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

/// The least bytes of a field of a step that are worth to be shared.
const SHARED_BYTES: usize = 200;

/// A plan as it was frozen.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The format of this object.
    pub format: u64,
    /// The operation's name.
    pub operation: String,
    /// The operation's phase.
    pub phase: String,
    /// The fingerprint of the desired state that it was made for.
    pub fingerprint: String,
    /// The version of the program that made it.
    pub version: String,
    /// The epoch in which it was made.
    pub epoch: u64,
    /// When it was made.
    pub made: Moment,
    /// Its steps, in order.
    pub steps: Vec<PlannedStep>,
    /// What several steps have in common, such as the list of all servers, held once.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shared: Vec<serde_json::Value>,
}

/// A step as it was frozen.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlannedStep {
    /// Its name.
    pub name: String,
    /// Whether the plan can still be undone once it has started.
    pub undoable: bool,
    /// Its limits.
    pub limits: Limits,
    /// The step itself, as its operation writes it, without the fields that are shared.
    pub step: serde_json::Value,
    /// Which of its fields are shared, and their place among what is.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub shared: BTreeMap<String, usize>,
}

impl Plan {
    /// Freezes the steps of an operation. The journal identifies a step by its position, so names may repeat.
    ///
    /// # Errors
    /// When there is none, one cannot be written, or the journal could
    /// outgrow its capacity.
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
            phase: operation.phase().to_owned(),
            fingerprint: operation.fingerprint(),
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

    /// Reads the steps back as the operation's own.
    ///
    /// # Errors
    /// When this program does not know one of them, or reads it as another.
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

    /// A step with its shared fields. One whose place is empty stays out, and the step is then not
    /// what its operation writes.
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

    /// Which of its steps can be undone.
    #[must_use]
    pub fn undoable(&self) -> Vec<bool> {
        self.steps.iter().map(|step| step.undoable).collect()
    }
}

/// Moves fields that several steps have in common out of them, and returns what was moved. A plan of
/// many steps that all know of every server would otherwise grow with the square of their number.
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
