//! Finds mistakes in the Helm templates that an offering has in `extraManifests`, before anyone installs its chart.

use midships_model::description::{ChartDescription, OF_PARENTS, is_within};
use midships_model::rules::{Finding, Severity};

use super::file::{OfferingFile, groups};
use super::findings::{FindingCollector, finding};
use super::own_fields::OfferingDefinedField;
use super::placement::YamlOutputPosition;
use super::printed::TrackedUserInput;
use crate::namespace::ALIASES;
use crate::rendered::Chart;
use crate::template::actions::{self, Operand, Pipeline, TemplateAction, TemplatePiece};
use crate::validate::nearest;

/// The functions of Go's templates, Sprig and Helm.
const FUNCTIONS: &str = include_str!("helm-functions.txt");
/// The names that a template can read from the root context: Helm's built-in objects, and
/// `midships`, which the chart adds.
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
pub(super) fn check(file: &OfferingFile, base: &ChartDescription, findings: &mut FindingCollector) {
    let mut read = Vec::new();
    let fields = file.fields.iter();
    let own: Vec<_> = fields
        .map(|field| (field, TrackedUserInput::of(field, &field.schema(base))))
        .collect();
    for (steps, excerpt) in file.excerpts() {
        let manifests = excerpt
            .get("extraManifests")
            .and_then(|list| list.as_array());
        for (index, manifest) in manifests.into_iter().flatten().enumerate() {
            let mut checker = TemplateChecker {
                file,
                base,
                own: &own,
                blocks: Vec::new(),
                variables: vec![("$".to_owned(), TrackedUserInput::Nothing)],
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
pub(super) fn unknown_includes(
    file: &OfferingFile,
    chart: impl FnOnce() -> Option<Chart>,
) -> Vec<Finding> {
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

/// An `if`, `with`, `range` or `define` block of a template whose `end` has not been reached yet.
struct OpenTemplateBlock {
    keyword: String,
    /// The number of variables that were declared before the block.
    variables: usize,
    /// The user input that `.` can contain inside the block.
    dot: TrackedUserInput,
}

struct TemplateChecker<'a> {
    file: &'a OfferingFile,
    base: &'a ChartDescription,
    /// The fields that the offering adds, each with the user input that it can contain.
    own: &'a [(&'a OfferingDefinedField, TrackedUserInput)],
    blocks: Vec<OpenTemplateBlock>,
    /// The template variables in scope, each with the user input that it can contain.
    variables: Vec<(String, TrackedUserInput)>,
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
        for (index, piece) in pieces.iter().enumerate() {
            let TemplatePiece::Action(action) = piece else {
                continue;
            };
            let printed = self.action(action);
            if !matches!(printed, TrackedUserInput::Nothing)
                && let Some((found, hint, severity)) =
                    printed.problem(YamlOutputPosition::of(&pieces, index).as_ref())
            {
                self.mistakes.push(TemplateMistake {
                    found: format!("`{}`, {found}", actions::print(&pieces[index..=index])),
                    hint: hint.to_owned(),
                    severity,
                });
            }
        }
        if let Some((found, hint)) = actions::syntax_error(&pieces) {
            self.refuse(found, hint);
        }
    }

    /// Checks one `{{ }}` action for mistakes, and returns the user input that it can print.
    fn action(&mut self, action: &TemplateAction) -> TrackedUserInput {
        let keyword = action.keyword();
        if ["end", "else"].contains(&keyword) && self.blocks.is_empty() {
            return TrackedUserInput::Nothing;
        }
        if keyword == "end" {
            let variables = self.blocks.pop().map_or(1, |block| block.variables);
            self.variables.truncate(variables);
            return TrackedUserInput::Nothing;
        }
        let is_bare = matches!(&action.head[..], [word] if ["else", "break", "continue"].contains(&word.as_str()));
        let printed = if is_bare {
            TrackedUserInput::Nothing
        } else {
            self.pipeline(&action.pipeline)
        };
        if actions::BLOCKS.contains(&keyword) {
            self.blocks.push(OpenTemplateBlock {
                keyword: keyword.to_owned(),
                variables: self.variables.len(),
                dot: if keyword == "if" {
                    self.dot()
                } else {
                    printed.clone()
                },
            });
        }
        let assigned = action.head.iter().flat_map(|word| word.split(','));
        let names: Vec<&str> = assigned.filter(|word| word.starts_with('$')).collect();
        // Only the last variable gets the pipeline's value. In `range $key, $value`, the first is a
        // key or an index.
        for name in &names {
            let held = (Some(name) == names.last()).then(|| printed.clone());
            self.variables
                .push(((*name).to_owned(), held.unwrap_or_default()));
        }
        if keyword.is_empty() {
            printed
        } else {
            TrackedUserInput::Nothing
        }
    }

    fn dot(&self) -> TrackedUserInput {
        self.blocks
            .last()
            .map(|block| block.dot.clone())
            .unwrap_or_default()
    }

    /// Checks a template pipeline for mistakes, and returns the user input that its result can
    /// contain.
    fn pipeline(&mut self, pipeline: &Pipeline) -> TrackedUserInput {
        let mut printed = TrackedUserInput::Nothing;
        for command in pipeline {
            let Some(function) = command.first() else {
                self.refuse(
                    "an action or a pipeline stage without a command",
                    "add the command, or remove the extra `|`",
                );
                continue;
            };
            if let [_, values, name] = &command[..]
                && (function.is("index") || function.is("get"))
                && (values.is(".Values") || values.is("$.Values"))
                && let Some(name) = name
                    .string()
                    .filter(|name| self.own.iter().any(|(field, _)| field.name == *name))
            {
                printed = self.value(name);
                continue;
            }
            for term in command {
                printed = printed.or(match term {
                    Operand::Group(inner, _) => self.pipeline(inner),
                    Operand::Word(word) => self.word(word),
                });
            }
            if printed.may_be_template() && function.is("tpl") {
                self.refuse(
                    "`tpl`, which would run a user's text as a template",
                    "use `quote` instead",
                );
            }
            printed = printed.after(command);
        }
        printed
    }

    /// Checks one operand of a template command, and returns the user input that it can contain.
    fn word(&mut self, word: &str) -> TrackedUserInput {
        let start = word.split('.').next().unwrap_or_default();
        let mut printed = if start.is_empty() {
            self.dot()
        } else {
            TrackedUserInput::Nothing
        };
        if start.starts_with('$') {
            match self.variables.iter().rfind(|(name, _)| name == start) {
                Some((_, held)) => printed = held.clone(),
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
            Some("") => self.held(|_| true),
            Some(rest) if rest.starts_with('.') => self.value(&rest[1..]),
            // The operand reads a member of a variable that holds `.Values` or a map. Find the
            // offering's fields that could be that member.
            _ if path.len() > 1 && matches!(printed, TrackedUserInput::OneOf(_)) => {
                let ends =
                    |field: &OfferingDefinedField| field.sets.iter().any(|key| key.ends_with(path));
                self.held(|field| field.name == path[1..] || ends(field))
            }
            _ => printed,
        }
    }

    /// Returns the riskiest user input among the offering's own fields that `is_selected` accepts.
    fn held(&self, is_selected: impl Fn(&OfferingDefinedField) -> bool) -> TrackedUserInput {
        let selected = self.own.iter().filter(|(field, _)| is_selected(field));
        selected.fold(TrackedUserInput::Nothing, |all, (_, one)| {
            all.or(one.clone())
        })
    }

    /// Reports a path from the root context that starts with an unknown object. Helm would silently
    /// render it as empty.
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

    /// Checks that a path below `.Values` exists, and returns the user input that it can contain.
    fn value(&mut self, path: &str) -> TrackedUserInput {
        if let Some(field) = self.file.fields.iter().find(|field| field.name == path) {
            self.read.push(field.name.clone());
            return self.held(|field| field.name == path);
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
        self.held(|field| field.sets.iter().any(|key| is_within(key, path)))
    }
}
