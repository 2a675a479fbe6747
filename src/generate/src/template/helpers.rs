//! The filters with which a template source emits a shared block once, as a named template.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};

use minijinja::{Error, ErrorKind};

use super::actions::{self, Operand, TemplatePiece};

/// The named templates of one chart.
#[derive(Default)]
pub(super) struct HelperTemplates {
    /// The text of each named template, by topic and name.
    defined: Mutex<BTreeMap<(String, String), String>>,
}

/// One use of the `helper` filter, which moves a block of a template source into a named template.
pub(super) struct HelperCall<'a> {
    /// The template's name, prefixed with the chart's name.
    pub name: String,
    /// The name of the template's file, without `_` and `.tpl`.
    pub topic: &'a str,
    pub comment: &'a str,
    /// The block's arguments, as names and Helm expressions. The block reads each as `$.NAME`, in
    /// addition to the root context such as `$.Values`.
    pub arguments: Vec<(String, String)>,
    /// The indentation at the place of use, if it differs from that of the block's first line.
    pub indent: Option<usize>,
}

impl HelperTemplates {
    /// Records a block and returns the action that includes it. Variables that the block does not declare become arguments.
    ///
    /// # Errors
    /// If the name already has another text.
    pub(super) fn include(&self, block: &str, mut call: HelperCall<'_>) -> Result<String, Error> {
        let block = block.trim_end();
        let margin = block.len() - block.trim_start_matches(' ').len();
        // A block that starts with `{{-` may print nothing. It keeps its own line breaks and
        // indentation, so that the caller does not emit a blank line.
        let is_conditional = block.trim_start().starts_with("{{-");
        let removed = if is_conditional { 0 } else { margin };
        let lines = block
            .lines()
            .map(|line| line.get(removed..).unwrap_or_default());
        let mut pieces = actions::parse(&lines.collect::<Vec<_>>().join("\n"));
        for variable in adapt(&mut pieces, removed) {
            call.arguments.push((variable[1..].to_owned(), variable));
        }
        let HelperCall { name, comment, .. } = &call;
        let trim = if is_conditional { "" } else { "-" };
        let text = format!(
            "{{{{/* {comment} */}}}}\n{{{{- define \"{name}\" {trim}}}}}\n{}\n{{{{- end }}}}\n",
            actions::print(&pieces)
        );
        let mut defined = self.defined.lock().unwrap_or_else(PoisonError::into_inner);
        if *defined
            .entry((call.topic.to_owned(), name.clone()))
            .or_insert_with(|| text.clone())
            != text
        {
            let message = format!(
                "the block {name} differs between its uses; pass the difference as an argument"
            );
            return Err(Error::new(ErrorKind::InvalidOperation, message));
        }
        let pairs: Vec<String> = call
            .arguments
            .iter()
            .map(|(name, value)| format!("\"{name}\" ({value})"))
            .collect();
        let context = if pairs.is_empty() {
            "$".to_owned()
        } else {
            format!("(merge (dict {}) $)", pairs.join(" "))
        };
        let (indent, include) = (
            call.indent.unwrap_or(margin),
            format!("include \"{name}\" {context}"),
        );
        Ok(match indent {
            _ if is_conditional => format!("{:indent$}{{{{- {include} }}}}", ""),
            0 => format!("{{{{ {include} }}}}"),
            _ => format!("{:indent$}{{{{- {include} | nindent {indent} }}}}", ""),
        })
    }

    /// The text of each helper file by its path in the chart.
    pub(super) fn files(&self) -> BTreeMap<String, String> {
        let mut files: BTreeMap<String, String> = BTreeMap::new();
        for ((topic, _), text) in self
            .defined
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .iter()
        {
            let file = files.entry(format!("templates/_{topic}.tpl")).or_default();
            file.extend([if file.is_empty() { "" } else { "\n" }, text]);
        }
        files
    }
}

/// Adapts a block for use as a named template. Reduces each `nindent` by `margin`, the indentation
/// removed from the block, and rewrites each undeclared `$name` to `$.name`. Returns the names of
/// those variables.
fn adapt(pieces: &mut [TemplatePiece], margin: usize) -> BTreeSet<String> {
    let (mut declared, mut free) = (BTreeSet::from(["$".to_owned()]), BTreeSet::new());
    for action in actions::actions(pieces) {
        actions::each_command(&mut action.pipeline, &mut |command| {
            if let [name, Operand::Word(width)] = &mut command[..]
                && let (true, Ok(old)) = (name.is("nindent"), width.parse::<usize>())
            {
                *width = old.saturating_sub(margin).to_string();
            }
            for term in command {
                if let Operand::Word(word) = term
                    && let Some(variable) = word
                        .split('.')
                        .next()
                        .filter(|name| name.starts_with('$') && !declared.contains(*name))
                {
                    free.insert(variable.to_owned());
                    word.insert(1, '.');
                }
            }
        });
        if action.head.last().is_some_and(|word| word == ":=") {
            declared.extend(
                action
                    .head
                    .iter()
                    .map(|word| word.trim_end_matches(',').to_owned()),
            );
        }
    }
    free
}

/// The Helm expression for a text with actions, such as `print $name "-journal"` for `{{ $name }}-journal`.
pub(super) fn expression(text: &str) -> String {
    let operands = actions::parse(text)
        .into_iter()
        .filter_map(|piece| match piece {
            TemplatePiece::Text(text) if text.is_empty() => None,
            TemplatePiece::Text(text) if text.contains('"') => Some(format!("`{text}`")),
            TemplatePiece::Text(text) => Some(format!("\"{text}\"")),
            TemplatePiece::Action(action) => {
                Some(Operand::Group(action.pipeline, String::new()).flat())
            }
        });
    match &operands.collect::<Vec<_>>()[..] {
        [] => String::new(),
        [only] => only.clone(),
        several => format!("(print {})", several.join(" ")),
    }
}
