//! Processes a manifest stream: splits it into documents, applies the policy to each, and reports
//! errors with their positions.

mod assembly;
mod position;
mod refusal;
mod split;

use std::thread;

use midships_yaml::ScanError;

use self::assembly::{OutputBuilder, RenderedPart};
use self::position::{DocumentRange, end_of, error_at, syntax_error, template_path};
pub use self::refusal::{DocumentError, StreamRejection};
use self::split::{chunks, split};
use crate::canonical::{self, MergePrecedence};
use crate::change::change;
use crate::deny::{RuleFailure, Violation, evaluate_rules};
use crate::dialect;
use crate::edit::{DocumentEditor, Edit, UneditableLayout, apply};
use crate::lock::ImageLockFile;
use crate::object::{Object, objects};
use crate::policy::Policy;
use crate::unchecked;
use crate::warnings::{self, PolicyMistake};
use midships_yaml::document::{Document, DocumentReader};

/// Applies a [`Policy`] to streams of rendered manifests.
#[derive(Clone, Debug)]
pub struct PostRenderer {
    policy: Policy,
    lock: Option<ImageLockFile>,
    namespace: Option<String>,
}

/// The rule failures in a document, each with the kind and name of its object.
type RuleFailures = Vec<(String, RuleFailure)>;

impl PostRenderer {
    /// Creates a post-renderer. `lock` pins images by digest, and `namespace` is the release
    /// namespace, which applies to objects without their own.
    #[must_use]
    pub fn new(policy: Policy, lock: Option<ImageLockFile>, namespace: Option<String>) -> Self {
        Self {
            policy,
            lock,
            namespace,
        }
    }

    /// Returns each part of the policy that cannot apply to the stream, with a fix.
    #[must_use]
    pub fn mistakes(&self, stream: &[u8]) -> Vec<PolicyMistake> {
        if self.has_no_effect() {
            return vec![PolicyMistake::warning(
                "the policy is empty, so nothing is changed or denied".to_owned(),
            )];
        }
        let mut found = warnings::of(&self.policy, self.namespace.is_some(), stream);
        if !self.policy.deny.is_empty()
            && let Ok(text) = std::str::from_utf8(stream)
        {
            found.extend(
                unchecked::of(&self.policy, self.namespace.as_deref(), chunks(text))
                    .into_iter()
                    .map(PolicyMistake::warning),
            );
        }
        found
    }

    /// Applies the policy, and returns the manifests to deploy. A stream that needs no change is
    /// returned byte for byte.
    ///
    /// # Errors
    /// When the stream is not valid YAML, with the first error, or when objects break rules, with
    /// all violations.
    pub fn render(&self, stream: Vec<u8>) -> Result<Vec<u8>, StreamRejection> {
        let text = match String::from_utf8(stream) {
            Ok(text) => text,
            Err(error) => {
                let good = error.utf8_error().valid_up_to();
                let bytes = error.into_bytes();
                let before =
                    String::from_utf8_lossy(bytes.get(..good).unwrap_or_default()).into_owned();
                let message = "invalid UTF-8; save all chart files as UTF-8".to_owned();
                let fault = error_at(&before, before.len(), None, message);
                return Err(StreamRejection::Document { fault });
            }
        };
        let parts = split(&text);
        let results: Vec<Result<RenderedPart, DocumentError>> = match parts.as_slice() {
            [only] => vec![self.render_part(only)],
            several => thread::scope(|scope| {
                let threads: Vec<_> = several
                    .iter()
                    .map(|part| scope.spawn(move || self.render_part(part)))
                    .collect();
                threads
                    .into_iter()
                    .zip(several)
                    .map(|(thread, part)| {
                        let broken =
                            |_| Err(error_at(part, 0, None, "the YAML parser failed".to_owned()));
                        thread.join().unwrap_or_else(broken)
                    })
                    .collect()
            }),
        };
        let mut all = OutputBuilder::new(&text);
        for (result, part) in results.into_iter().zip(&parts) {
            let fault = |fault| StreamRejection::Document {
                fault: all.to_absolute_position(fault),
            };
            let result = result.map_err(fault)?;
            all.add(part, result);
        }
        let all = all.finish();
        if all.violations.is_empty() {
            Ok(all.text.unwrap_or(text).into_bytes())
        } else {
            Err(StreamRejection::Denied {
                violations: all.violations,
            })
        }
    }

    /// Applies the policy to one part of the manifest stream, which consists of whole documents.
    /// Document and line numbers in the result are relative to that part.
    fn render_part(&self, text: &str) -> Result<RenderedPart, DocumentError> {
        let mut all = OutputBuilder::new(text);
        for chunk in chunks(text) {
            let result = self
                .render_documents(chunk)
                .or_else(|fault| self.render_documents(&dialect::standardize(chunk).ok_or(fault)?));
            let result = result.map_err(|fault| all.to_absolute_position(fault))?;
            all.add(chunk, result);
        }
        Ok(all.finish())
    }

    /// Processes all documents of a text.
    fn render_documents(&self, text: &str) -> Result<RenderedPart, DocumentError> {
        let mut reader = DocumentReader::new(text);
        let mut edits = Vec::new();
        let mut violations = Vec::new();
        let (mut documents, mut begin) = (0, 0);
        loop {
            let document = reader.next_document();
            let document =
                document.map_err(|error| syntax_error(text, documents, begin, &error))?;
            let Some(document) = document else { break };
            documents += 1;
            let end = end_of(&document, begin);
            if !self.has_no_effect() {
                let place = DocumentRange {
                    text,
                    begin,
                    end,
                    number: documents,
                };
                violations.extend(self.violations(&place, &document, &mut edits)?);
            }
            begin = end;
        }
        if !self.has_no_effect()
            && let Some((offset, character)) = dialect::hidden_line_break(text)
        {
            let code = u32::from(character);
            let message = format!(
                "Helm reads the invisible character U+{code:04X} as a line break; remove it, or write it as \\u{code:04X} in double quotes"
            );
            return Err(error_at(text, offset, None, message));
        }
        Ok(RenderedPart::new(text, documents, edits, violations))
    }

    fn has_no_effect(&self) -> bool {
        self.policy.is_empty(self.lock.is_some())
    }

    /// Records a document's edits, and returns its violations with their position.
    fn violations(
        &self,
        place: &DocumentRange<'_>,
        document: &Document<'_>,
        edits: &mut Vec<Edit>,
    ) -> Result<Vec<Violation>, DocumentError> {
        let faults = self.edit_and_check(place, document, edits)?;
        let file = faults
            .first()
            .and_then(|_| template_path(place.text.get(place.begin..)?));
        let violation = |(object, fault): (String, RuleFailure)| Violation {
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
    fn edit_and_check(
        &self,
        place: &DocumentRange<'_>,
        document: &Document<'_>,
        edits: &mut Vec<Edit>,
    ) -> Result<RuleFailures, DocumentError> {
        if !document.refers
            && let Ok((mut own, mut faults)) = self.compute_edits(place.text, document)
        {
            faults.extend(self.check_after_edits(place, document, &mut own)?);
            edits.append(&mut own);
            return Ok(faults);
        }
        let anew = canonical::write(document, MergePrecedence::Helm).map_err(|error| {
            place.fault(document, format!("cannot expand the document: {error}"))
        })?;
        let (mut own, faults) = self.evaluate_expanded(place, document, &anew)?;
        // Tools disagree on whether a `<<` merge overrides a key that the mapping sets earlier. If
        // the other interpretation would bypass the policy, emit the expanded form, which every
        // tool reads the same way.
        let is_unambiguous = || {
            canonical::write(document, MergePrecedence::Specification).is_ok_and(|other| {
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
        place: &DocumentRange<'_>,
        document: &Document<'_>,
        expanded: &str,
    ) -> Result<(Vec<Edit>, RuleFailures), DocumentError> {
        let again =
            parse_single_document(expanded).map_err(|error| place.fault(document, error.info()))?;
        let (mut edits, mut faults) = self.compute_edits(expanded, &again).map_err(|UneditableLayout| {
            place.fault(document, "cannot apply the policy to this YAML layout; use plain block mappings for the affected fields".to_owned())
        })?;
        let whole = DocumentRange {
            text: expanded,
            begin: 0,
            end: expanded.len(),
            number: place.number,
        };
        faults.extend(self.check_after_edits(&whole, &again, &mut edits)?);
        Ok((edits, faults))
    }

    /// Computes a document's edits, and the rule failures for images that cannot be pinned.
    fn compute_edits(
        &self,
        text: &str,
        document: &Document<'_>,
    ) -> Result<(Vec<Edit>, RuleFailures), UneditableLayout> {
        let mut editor = DocumentEditor::new(text, document);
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
            all.extend(
                faults
                    .into_iter()
                    .map(|fault| (self.describe_object(&object), fault)),
            );
        }
        Ok((editor.edits, all))
    }

    /// Evaluates the deny rules on the document as it is after `edits`.
    fn check_after_edits(
        &self,
        place: &DocumentRange<'_>,
        document: &Document<'_>,
        edits: &mut [Edit],
    ) -> Result<RuleFailures, DocumentError> {
        if self.policy.deny.is_empty() {
            return Ok(Vec::new());
        }
        if edits.is_empty() {
            return Ok(self.check_deny_rules(document));
        }
        let before = place.text.get(place.begin..place.end).unwrap_or_default();
        let mut after = String::with_capacity(before.len() * 2);
        apply(before, place.begin, edits, &mut after);
        let changed =
            parse_single_document(&after).map_err(|error| place.fault(document, error.info()))?;
        Ok(self.check_deny_rules(&changed))
    }

    fn check_deny_rules(&self, document: &Document<'_>) -> RuleFailures {
        let namespace = self.namespace.as_deref();
        let mut all = Vec::new();
        for object in objects(document) {
            let faults = evaluate_rules(&self.policy, namespace, document, &object);
            all.extend(
                faults
                    .into_iter()
                    .map(|fault| (self.describe_object(&object), fault)),
            );
        }
        all
    }

    fn describe_object(&self, object: &Object<'_>) -> String {
        let (kind, name) = (object.kind, object.name);
        match object.namespace.or(self.namespace.as_deref()) {
            Some(namespace) => format!("{kind} {namespace}/{name}"),
            None => format!("{kind} {name}"),
        }
    }
}

/// Parses a text that holds a single document.
fn parse_single_document(text: &str) -> Result<Document<'_>, ScanError> {
    let document = DocumentReader::new(text).next_document()?;
    Ok(document.unwrap_or_default())
}
