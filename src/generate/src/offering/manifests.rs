//! Finds mistakes in the Helm templates that an offering has in `extraManifests`, before anyone installs its chart.

use midships_model::description::{Description, OF_PARENTS, is_within};
use midships_model::rules::{Finding, Severity};

use super::file::{File, groups};
use super::findings::{Findings, finding};
use super::own_fields::OwnField;
use crate::namespace::ALIASES;
use crate::rendered::Chart;
use crate::template::actions::{self, Action, Operand, Pipeline, TemplatePiece};
use crate::validate::nearest;

/// The functions of Go's templates, Sprig and Helm.
const FUNCTIONS: &str = include_str!("helm-functions.txt");
/// The functions whose result is valid YAML, or contains none of their input text.
const QUOTING: &str = "quote toJson mustToJson toRawJson toYaml b64enc sha256sum sha1sum len \
    eq ne not empty contains hasPrefix hasSuffix has hasKey regexMatch";
/// Helm's built-in objects, and what the chart adds.
const ROOTS: [&str; 8] = [
    "Values",
    "Release",
    "Chart",
    "Files",
    "Capabilities",
    "Template",
    "Subcharts",
    "midships",
];
const RELEASE: [&str; 6] = [
    "Name",
    "Namespace",
    "Revision",
    "Service",
    "IsInstall",
    "IsUpgrade",
];

/// A problem in a manifest template, with its fix.
struct TemplateMistake {
    found: String,
    hint: String,
    severity: Severity,
}

/// Adds an error for each mistake, and a warning for each function that only a later Helm might have.
pub(super) fn check(file: &File, base: &Description, findings: &mut Findings) {
    let mut read = Vec::new();
    for (steps, excerpt) in file.excerpts() {
        let manifests = excerpt
            .get("extraManifests")
            .and_then(|list| list.as_array());
        for (index, manifest) in manifests.into_iter().flatten().enumerate() {
            let mut checker = TemplateChecker {
                file,
                base,
                blocks: Vec::new(),
                variables: vec![("$".to_owned(), false)],
                read: &mut read,
                mistakes: Vec::new(),
            };
            checker.template(manifest.as_str().unwrap_or_default());
            let index = index.to_string();
            let steps = steps.iter().map(String::as_str);
            let steps: Vec<&str> = steps.chain(["extraManifests", &index]).collect();
            for TemplateMistake {
                found,
                hint,
                severity,
            } in checker.mistakes
            {
                let allowed = "a Helm template that reads the chart's values".to_owned();
                findings.add(&steps, "offering-template", found, allowed, hint);
                findings.set_severity(severity);
            }
        }
    }
    for (index, field) in file.fields.iter().enumerate() {
        if field.sets.is_empty() && !read.contains(&field.name) {
            findings.add(
                &["fields", &index.to_string(), "name"],
                "offering-field",
                format!("{}, which has no effect", field.name),
                "fields that set a key, or that a manifest reads".to_owned(),
                format!(
                    "add sets, or read .Values.{} in locked.extraManifests",
                    field.name
                ),
            );
        }
    }
}

/// Returns an error for each `include` that looks like a misspelling of one of the chart's named
/// templates. Other unknown names are allowed, because a parent chart may define them.
pub(super) fn unknown_includes(file: &File, chart: impl FnOnce() -> Option<Chart>) -> Vec<Finding> {
    let mut included = Vec::new();
    for (steps, excerpt) in file.excerpts() {
        let manifests = excerpt
            .get("extraManifests")
            .and_then(|list| list.as_array());
        for text in manifests
            .into_iter()
            .flatten()
            .filter_map(|manifest| manifest.as_str())
        {
            let names = text
                .split("include \"")
                .skip(1)
                .filter_map(|rest| rest.split_once('"')?.0.split_once('.'));
            let own = names
                .filter(|(chart, _)| [file.name.as_str(), file.chart.as_str()].contains(chart));
            included.extend(own.map(|(_, name)| (steps.clone(), name)));
        }
    }
    let chart = included.first().and_then(|_| chart());
    let aliases = chart
        .and_then(|mut chart| String::from_utf8(chart.files.remove(ALIASES)?).ok())
        .unwrap_or_default();
    let known: Vec<&str> = aliases
        .lines()
        .filter_map(|line| Some(line.split('"').nth(1)?.split_once('.')?.1))
        .collect();
    let misspelled = included.iter().filter_map(|(steps, name)| {
        let near = nearest(name, &known).filter(|_| !known.contains(name))?;
        let steps: Vec<&str> = steps
            .iter()
            .map(String::as_str)
            .chain(["extraManifests"])
            .collect();
        Some(finding(
            &steps,
            "offering-template",
            format!("an include of the unknown template `{name}`"),
            "the chart's named templates".to_owned(),
            format!("did you mean `{}.{near}`?", file.chart),
        ))
    });
    misspelled.collect()
}

/// An open `if`, `with`, `range` or `define`.
struct OpenBlock {
    keyword: String,
    /// The number of variables that were declared before the block.
    variables: usize,
    /// Whether `.` holds user-supplied text inside the block.
    has_text_dot: bool,
}

struct TemplateChecker<'a> {
    file: &'a File,
    base: &'a Description,
    blocks: Vec<OpenBlock>,
    /// The variables in scope, and whether each holds a user's text.
    variables: Vec<(String, bool)>,
    /// The names of the offering's own fields that the manifests read.
    read: &'a mut Vec<String>,
    mistakes: Vec<TemplateMistake>,
}

impl TemplateChecker<'_> {
    fn refuse(&mut self, found: impl Into<String>, hint: impl Into<String>) {
        self.mistakes.push(TemplateMistake {
            found: found.into(),
            hint: hint.into(),
            severity: Severity::Error,
        });
    }

    fn template(&mut self, text: &str) {
        let pieces = actions::parse(text);
        for piece in &pieces {
            if let TemplatePiece::Action(action) = piece {
                self.action(action);
            }
        }
        // The parser leaves everything from the first malformed action as text.
        if let Some(TemplatePiece::Text(rest)) = pieces.last()
            && let Some(start) = rest.find("{{")
        {
            let line = rest[start..].lines().next().unwrap_or_default();
            self.refuse(
                format!("the malformed action `{line}`"),
                "close its quotes, parentheses and braces",
            );
        } else if let Some(block) = self.blocks.pop() {
            self.refuse(
                format!("`{}` without `end`", block.keyword),
                "add {{ end }}",
            );
        }
    }

    fn action(&mut self, action: &Action) {
        let first = action.pipeline.first().and_then(|command| command.first());
        let is_block = first.is_some_and(|term| term.is("block"));
        let keyword = action
            .head
            .first()
            .map_or(if is_block { "block" } else { "" }, String::as_str);
        if ["end", "else"].contains(&keyword) && self.blocks.is_empty() {
            return self.refuse(
                format!("`{keyword}` outside a block"),
                "remove it, or add its `if`, `with` or `range`",
            );
        }
        if keyword == "end" {
            let variables = self.blocks.pop().map_or(1, |block| block.variables);
            return self.variables.truncate(variables);
        }
        let is_bare = matches!(&action.head[..], [word] if ["else", "break", "continue"].contains(&word.as_str()));
        let is_text = !is_bare && self.pipeline(&action.pipeline);
        if ["if", "with", "range", "define", "block"].contains(&keyword) {
            self.blocks.push(OpenBlock {
                keyword: keyword.to_owned(),
                variables: self.variables.len(),
                has_text_dot: if keyword == "if" {
                    self.has_text_dot()
                } else {
                    is_text
                },
            });
        }
        let assigned = action.head.iter().flat_map(|word| word.split(','));
        let names: Vec<&str> = assigned.filter(|word| word.starts_with('$')).collect();
        // Of two variables, the first is a key or an index.
        let variables = names
            .iter()
            .map(|name| ((*name).to_owned(), is_text && Some(name) == names.last()));
        self.variables.extend(variables);
        if is_text && action.head.is_empty() && !is_block {
            let action = actions::print(&[TemplatePiece::Action(action.clone())]);
            self.refuse(
                format!("`{action}`, where a user's text could become YAML"),
                "end the action with `| quote`",
            );
        }
    }

    fn has_text_dot(&self) -> bool {
        self.blocks.last().is_some_and(|block| block.has_text_dot)
    }

    /// Checks a pipeline. Returns whether its result can contain unquoted user-supplied text.
    fn pipeline(&mut self, pipeline: &Pipeline) -> bool {
        let mut is_text = false;
        for command in pipeline {
            let Some(function) = command.first() else {
                self.refuse(
                    "an action or a pipeline stage without a command",
                    "add the command, or remove the extra `|`",
                );
                continue;
            };
            for term in command {
                is_text |= match term {
                    Operand::Group(inner, _) => self.pipeline(inner),
                    Operand::Word(word) => self.word(word),
                };
            }
            if is_text && function.is("tpl") {
                self.refuse(
                    "`tpl`, which would run a user's text as a template",
                    "use `quote` instead",
                );
            }
            is_text &= !QUOTING.split_whitespace().any(|name| function.is(name));
        }
        is_text
    }

    /// Checks one operand. Returns whether it evaluates to user-supplied text.
    fn word(&mut self, word: &str) -> bool {
        let start = word.split('.').next().unwrap_or_default();
        let mut is_text = start.is_empty() && self.has_text_dot();
        if start.starts_with('$') {
            match self.variables.iter().rfind(|(name, _)| name == start) {
                Some((_, holds_text)) => is_text = *holds_text,
                None => self.refuse(
                    format!("the undefined variable {start}"),
                    "declare it with `:=`",
                ),
            }
        } else if word.starts_with(|letter: char| letter.is_ascii_alphabetic()) {
            self.function(start);
        }
        if let Some(field) = self
            .file
            .fields
            .iter()
            .find(|field| word.trim_matches('"') == field.name)
        {
            // A quoted field name counts as a read, as in `index .Values "name"`.
            self.read.push(field.name.clone());
        }
        let path = &word[start.len()..];
        let is_dot_root = self.blocks.iter().all(|block| block.keyword == "if");
        if start == "$" || start.is_empty() && is_dot_root {
            self.built_in(path);
        }
        match path
            .strip_prefix(".Values")
            .filter(|_| start.is_empty() || start.starts_with('$'))
        {
            Some("") => self.file.fields.iter().any(OwnField::is_free_text),
            Some(rest) if rest.starts_with('.') => self.value(&rest[1..]),
            _ => is_text,
        }
    }

    /// Checks the start of a path from the root. Helm renders an unknown one as nothing.
    fn built_in(&mut self, path: &str) {
        let mut steps = path.split('.').skip(1).filter(|step| !step.is_empty());
        let (name, known) = match (steps.next(), steps.next()) {
            (Some("Release"), Some(name)) => (name, &RELEASE[..]),
            (Some(name), _) => (name, &ROOTS[..]),
            (None, _) => return,
        };
        if !known.contains(&name) {
            let hint = nearest(name, known).map_or_else(
                || format!("write .Values{path} for a value"),
                |near| format!("did you mean `{near}`?"),
            );
            self.refuse(format!("`{path}`, which Helm does not have"), hint);
        }
    }

    fn function(&mut self, name: &str) {
        let known: Vec<&str> = FUNCTIONS.split_whitespace().collect();
        if known.contains(&name) || ["true", "false", "nil", "block"].contains(&name) {
            return;
        }
        let near = nearest(name, &known);
        self.mistakes.push(TemplateMistake {
            found: format!("the unknown function `{name}`"),
            hint: near.map_or_else(
                || "check that your version of Helm has it".to_owned(),
                |near| format!("did you mean `{near}`?"),
            ),
            severity: near.map_or(Severity::Warning, |_| Severity::Error),
        });
    }

    /// Checks a path below `.Values`. Returns whether it holds free text from one of the offering's
    /// own fields.
    fn value(&mut self, path: &str) -> bool {
        if let Some(field) = self.file.fields.iter().find(|field| field.name == path) {
            self.read.push(field.name.clone());
            return field.is_free_text();
        }
        let fields = self.base.fields();
        let mut known: Vec<&str> = groups(self.base).into_iter().collect();
        known.extend(fields.iter().map(|field| field.path));
        known.extend(self.file.own_names());
        let maps = fields
            .iter()
            .filter(|field| field.schema["type"] == "object");
        let mut maps = maps.map(|field| field.path).chain(OF_PARENTS);
        if !known.contains(&path) && !maps.any(|map| is_within(path, map)) {
            let hint = nearest(path, &known).map_or_else(
                || "declare it in fields".to_owned(),
                |near| format!("did you mean `.Values.{near}`?"),
            );
            self.refuse(
                format!(".Values.{path}, which the chart does not have"),
                hint,
            );
        }
        let fields = self.file.fields.iter().filter(|field| field.is_free_text());
        let mut keys = fields.flat_map(|field| &field.sets);
        keys.any(|key| is_within(key, path))
    }
}
