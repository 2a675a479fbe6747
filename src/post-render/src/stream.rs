//! Processes a manifest stream: splits it into documents, applies the policy to each, and reports
//! errors with their positions.

mod assembly;
mod position;
mod refusal;
mod split;

use std::thread;

use granit_parser::ScanError;

use self::assembly::{Assembly, Part};
use self::position::{Extent, end_of, located, source, syntax};
pub use self::refusal::{Faulty, Refusal};
use self::split::{chunks, split};
use crate::canonical::{self, Precedence};
use crate::change::change;
use crate::deny::{Fault, Violation, judge};
use crate::dialect;
use crate::document::{Document, Reader};
use crate::edit::{Edit, Editor, OddLayout, apply};
use crate::lock::Lock;
use crate::object::{Object, objects};
use crate::policy::Policy;
use crate::{simple, unchecked, warnings};

/// Applies a [`Policy`] to streams of rendered manifests.
#[derive(Clone, Debug)]
pub struct PostRenderer {
    policy: Policy,
    lock: Option<Lock>,
    namespace: Option<String>,
}

/// The rule failures in a document, each with the kind and name of its object.
type Faults = Vec<(String, Fault)>;

impl PostRenderer {
    /// Creates a post-renderer. `lock` pins images by digest, and `namespace` is the release
    /// namespace, which applies to objects without their own.
    #[must_use]
    pub fn new(policy: Policy, lock: Option<Lock>, namespace: Option<String>) -> Self {
        Self {
            policy,
            lock,
            namespace,
        }
    }

    /// Returns a warning, with a fix, for each part of the policy that cannot apply to the stream.
    #[must_use]
    pub fn warnings(&self, stream: &[u8]) -> Vec<String> {
        if self.idle() {
            return vec!["the policy is empty, so nothing is changed or denied".to_owned()];
        }
        let mut found = warnings::of(&self.policy, self.namespace.is_some(), stream);
        if !self.policy.deny.is_empty()
            && let Ok(text) = std::str::from_utf8(stream)
        {
            found.extend(unchecked::of(
                &self.policy,
                self.namespace.as_deref(),
                chunks(text),
            ));
        }
        found
    }

    /// Applies the policy, and returns the manifests to deploy. A stream that needs no change is
    /// returned byte for byte.
    ///
    /// # Errors
    /// When the stream is not valid YAML, with the first error, or when objects break rules, with
    /// all violations.
    pub fn render(&self, stream: Vec<u8>) -> Result<Vec<u8>, Refusal> {
        let text = match String::from_utf8(stream) {
            Ok(text) => text,
            Err(error) => {
                let good = error.utf8_error().valid_up_to();
                let bytes = error.into_bytes();
                let before =
                    String::from_utf8_lossy(bytes.get(..good).unwrap_or_default()).into_owned();
                let message = "invalid UTF-8; save all chart files as UTF-8".to_owned();
                let fault = located(&before, before.len(), None, message);
                return Err(Refusal::Document { fault });
            }
        };
        let parts = split(&text);
        let results: Vec<Result<Part, Faulty>> = match parts.as_slice() {
            [only] => vec![self.part(only)],
            several => thread::scope(|scope| {
                let threads: Vec<_> = several
                    .iter()
                    .map(|part| scope.spawn(move || self.part(part)))
                    .collect();
                threads
                    .into_iter()
                    .zip(several)
                    .map(|(thread, part)| {
                        let broken =
                            |_| Err(located(part, 0, None, "the YAML parser failed".to_owned()));
                        thread.join().unwrap_or_else(broken)
                    })
                    .collect()
            }),
        };
        let mut all = Assembly::new(&text);
        for (result, part) in results.into_iter().zip(&parts) {
            let fault = |fault| Refusal::Document {
                fault: all.shifted(fault),
            };
            let result = result.map_err(fault)?;
            all.add(part, result);
        }
        let all = all.finish();
        if all.violations.is_empty() {
            Ok(all.text.unwrap_or(text).into_bytes())
        } else {
            Err(Refusal::Denied {
                violations: all.violations,
            })
        }
    }

    /// Processes a part of the stream. Document and line numbers are relative to the part.
    fn part(&self, text: &str) -> Result<Part, Faulty> {
        let mut all = Assembly::new(text);
        let mut spare = Document::default();
        for chunk in chunks(text) {
            let mut document = Document::reusing(spare);
            let result = if simple::read(chunk, &mut document).is_some() {
                self.simple(chunk, &document)
            } else {
                self.any(chunk)
                    .or_else(|fault| self.any(&dialect::standardize(chunk).ok_or(fault)?))
            };
            let result = result.map_err(|fault| all.shifted(fault))?;
            all.add(chunk, result);
            spare = document;
        }
        Ok(all.finish())
    }

    /// Processes a single document that the fast reader has parsed.
    fn simple(&self, text: &str, document: &Document<'_>) -> Result<Part, Faulty> {
        let mut edits = Vec::new();
        let mut violations = Vec::new();
        if !self.idle() {
            let place = Extent {
                text,
                begin: 0,
                end: end_of(document, 0),
                number: 1,
            };
            violations = self.violations(&place, document, &mut edits)?;
        }
        Ok(Part::new(text, 1, edits, violations))
    }

    /// Processes all documents of a text with the full YAML parser.
    fn any(&self, text: &str) -> Result<Part, Faulty> {
        let mut reader = Reader::new(text);
        let mut edits = Vec::new();
        let mut violations = Vec::new();
        let (mut documents, mut begin) = (0, 0);
        loop {
            let document = reader.next_document();
            let document = document.map_err(|error| syntax(text, documents, begin, &error))?;
            let Some(document) = document else { break };
            documents += 1;
            let end = end_of(&document, begin);
            if !self.idle() {
                let place = Extent {
                    text,
                    begin,
                    end,
                    number: documents,
                };
                violations.extend(self.violations(&place, &document, &mut edits)?);
            }
            begin = end;
            reader.recycle(document);
        }
        if !self.idle()
            && let Some((offset, character)) = dialect::hidden_line_break(text)
        {
            let code = u32::from(character);
            let message = format!(
                "Helm reads the invisible character U+{code:04X} as a line break; remove it, or write it as \\u{code:04X} in double quotes"
            );
            return Err(located(text, offset, None, message));
        }
        Ok(Part::new(text, documents, edits, violations))
    }

    fn idle(&self) -> bool {
        self.policy.is_empty(self.lock.is_some())
    }

    /// Records a document's edits, and returns its violations with their position.
    fn violations(
        &self,
        place: &Extent<'_>,
        document: &Document<'_>,
        edits: &mut Vec<Edit>,
    ) -> Result<Vec<Violation>, Faulty> {
        let faults = self.document(place, document, edits)?;
        let file = faults
            .first()
            .and_then(|_| source(place.text.get(place.begin..)?));
        let violation = |(object, fault): (String, Fault)| Violation {
            object,
            file: file.clone(),
            document: place.number,
            line: document.line,
            rule: fault.rule,
            what: fault.what,
            advice: fault.advice,
        };
        Ok(faults.into_iter().map(violation).collect())
    }

    /// Records a document's edits, and evaluates the deny rules on the result. The document is
    /// expanded first if it has aliases or merge keys, or cannot be edited in place.
    fn document(
        &self,
        place: &Extent<'_>,
        document: &Document<'_>,
        edits: &mut Vec<Edit>,
    ) -> Result<Faults, Faulty> {
        if !document.refers
            && let Ok((mut own, mut faults)) = self.changed(place.text, document)
        {
            faults.extend(self.judged(place, document, &mut own)?);
            edits.append(&mut own);
            return Ok(faults);
        }
        let anew = canonical::write(document, Precedence::Helm).map_err(|error| {
            place.fault(document, format!("cannot expand the document: {error}"))
        })?;
        let (mut own, faults) = self.evaluate_expanded(place, document, &anew)?;
        // The output may be applied by a tool with the other merge precedence. If that reading would escape the policy,
        // emit the expanded form, which every tool reads the same way.
        let is_unambiguous = || {
            canonical::write(document, Precedence::Specification).is_ok_and(|other| {
                other == anew
                    || self
                        .evaluate_expanded(place, document, &other)
                        .is_ok_and(|(edits, faults)| edits.is_empty() && faults.is_empty())
            })
        };
        if !own.is_empty() || !is_unambiguous() {
            let mut text = String::new();
            apply(&anew, 0, &mut own, &mut text);
            edits.push(place.replacement(document, &text));
        }
        Ok(faults)
    }

    /// The edits and violations for `expanded`, which is `document` without aliases and merge keys.
    fn evaluate_expanded(
        &self,
        place: &Extent<'_>,
        document: &Document<'_>,
        expanded: &str,
    ) -> Result<(Vec<Edit>, Faults), Faulty> {
        let again = one(expanded).map_err(|error| place.fault(document, error.info()))?;
        let (mut edits, mut faults) = self.changed(expanded, &again).map_err(|OddLayout| {
            place.fault(document, "cannot apply the policy to this YAML layout; use plain block mappings for the affected fields".to_owned())
        })?;
        let whole = Extent {
            text: expanded,
            begin: 0,
            end: expanded.len(),
            number: place.number,
        };
        faults.extend(self.judged(&whole, &again, &mut edits)?);
        Ok((edits, faults))
    }

    /// Computes a document's edits, and the faults for images that cannot be pinned.
    fn changed(
        &self,
        text: &str,
        document: &Document<'_>,
    ) -> Result<(Vec<Edit>, Faults), OddLayout> {
        let mut editor = Editor::new(text, document);
        let mut all = Vec::new();
        let namespace = self.namespace.as_deref();
        for object in objects(document) {
            let faults = change(
                &self.policy,
                self.lock.as_ref(),
                namespace,
                document,
                &object,
                &mut editor,
            )?;
            all.extend(faults.into_iter().map(|fault| (self.named(&object), fault)));
        }
        Ok((editor.edits, all))
    }

    /// Evaluates the deny rules on the document as it is after `edits`.
    fn judged(
        &self,
        place: &Extent<'_>,
        document: &Document<'_>,
        edits: &mut [Edit],
    ) -> Result<Faults, Faulty> {
        if self.policy.deny.is_empty() {
            return Ok(Vec::new());
        }
        if edits.is_empty() {
            return Ok(self.denied(document));
        }
        let before = place.text.get(place.begin..place.end).unwrap_or_default();
        let mut after = String::with_capacity(before.len() * 2);
        apply(before, place.begin, edits, &mut after);
        let changed = one(&after).map_err(|error| place.fault(document, error.info()))?;
        Ok(self.denied(&changed))
    }

    fn denied(&self, document: &Document<'_>) -> Faults {
        let namespace = self.namespace.as_deref();
        let mut all = Vec::new();
        for object in objects(document) {
            let faults = judge(&self.policy, namespace, document, &object);
            all.extend(faults.into_iter().map(|fault| (self.named(&object), fault)));
        }
        all
    }

    fn named(&self, object: &Object<'_>) -> String {
        let (kind, name) = (object.kind, object.name);
        match object.namespace.or(self.namespace.as_deref()) {
            Some(namespace) => format!("{kind} {namespace}/{name}"),
            None => format!("{kind} {name}"),
        }
    }
}

/// Parses a text that holds a single document.
fn one(text: &str) -> Result<Document<'_>, ScanError> {
    let document = Reader::new(text).next_document()?;
    Ok(document.unwrap_or_default())
}
