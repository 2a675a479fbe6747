//! Estimates the memory of each slot from its key count and a sample of its keys.

use redis::{Pipeline, Value};

use crate::cluster::{counts, names};
use crate::connection::{CallError, Connection};
use crate::slots::{Slot, Slots};

/// The number of keys measured in each slot.
const SAMPLE: u64 = 16;
/// The number of slots measured per pipeline, which keeps each pause of the server short.
const BATCH: usize = 64;

/// The estimated bytes of each slot that has keys.
pub(crate) async fn measure(
    server: &mut Connection,
    slots: &Slots,
) -> Result<Vec<(Slot, u64)>, CallError> {
    let mut counts = counts(server, slots).await?;
    counts.retain(|(_, keys)| *keys > 0);
    let mut sizes = Vec::new();
    for batch in counts.chunks(BATCH) {
        let samples = names(
            server,
            batch.iter().map(|(slot, _)| (*slot, SAMPLE)).collect(),
        )
        .await?;
        let mut commands = Pipeline::new();
        for name in samples.iter().flatten() {
            commands.cmd("MEMORY").arg("USAGE").arg(name);
        }
        let mut answers = server.send(&commands).await?.into_iter();
        for ((slot, keys), sample) in batch.iter().zip(&samples) {
            let (mut measured, mut bytes) = (0_u64, 0_u64);
            // A key may have expired or migrated since it was listed.
            for answer in answers.by_ref().take(sample.len()) {
                if let Ok(Value::Int(size)) = answer {
                    measured += 1;
                    bytes = bytes.saturating_add(size.unsigned_abs());
                }
            }
            sizes.push((*slot, bytes.saturating_mul(*keys) / measured.max(1)));
        }
    }
    Ok(sizes)
}
