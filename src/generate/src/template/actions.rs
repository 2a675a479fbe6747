//! Parses and prints the actions of Helm templates.

/// A line that is longer than this is wrapped to [`WIDTH`].
const MAX_LINE: usize = 180;
const WIDTH: usize = 130;
const KEYWORDS: [&str; 9] = [
    "if", "else", "with", "range", "end", "define", "template", "break", "continue",
];
/// The keywords that need an `end`.
pub(crate) const BLOCKS: [&str; 5] = ["if", "with", "range", "define", "block"];
/// Deeper parentheses make an action malformed, so that a user's template cannot overflow the stack.
const MAX_DEPTH: usize = 100;

/// An operand of a command in a Helm template.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum Operand {
    /// A literal, a variable, a field or a function name.
    Word(String),
    /// A pipeline in parentheses, and the fields that are read from it, such as `.enabled`.
    Group(Pipeline, String),
}

/// Commands that are joined by `|`.
pub(crate) type Pipeline = Vec<Vec<Operand>>;

/// A Helm template action: the code between `{{` and `}}`.
#[derive(Clone, Debug)]
pub(crate) struct TemplateAction {
    pub trims_before: bool,
    pub trims_after: bool,
    /// Keywords and declared variables, such as `range $key, $value :=`.
    pub head: Vec<String>,
    pub pipeline: Pipeline,
}

/// A piece of a Helm template: literal text or an action. Template comments count as text.
#[derive(Clone, Debug)]
pub(crate) enum TemplatePiece {
    Text(String),
    Action(TemplateAction),
}

impl Operand {
    pub(crate) fn word(text: impl Into<String>) -> Self {
        Self::Word(text.into())
    }

    pub(crate) fn call(command: Vec<Self>) -> Self {
        Self::Group(vec![command], String::new())
    }

    /// The text between the quotes of a string, with its escapes.
    pub(crate) fn string(&self) -> Option<&str> {
        match self {
            Self::Word(word) => word.strip_prefix('"')?.strip_suffix('"'),
            Self::Group(..) => None,
        }
    }

    pub(crate) fn is(&self, text: &str) -> bool {
        matches!(self, Self::Word(word) if word == text)
    }

    /// The operand on one line.
    pub(crate) fn flat(&self) -> String {
        match self {
            Self::Word(word) => word.clone(),
            Self::Group(pipeline, fields) => format!("({}){fields}", flat(pipeline)),
        }
    }
}

fn flat(pipeline: &Pipeline) -> String {
    let command = |command: &Vec<Operand>| {
        command
            .iter()
            .map(Operand::flat)
            .collect::<Vec<_>>()
            .join(" ")
    };
    pipeline.iter().map(command).collect::<Vec<_>>().join(" | ")
}

/// Calls `change` with every command, the inner ones first.
pub(crate) fn each_command(pipeline: &mut Pipeline, change: &mut dyn FnMut(&mut Vec<Operand>)) {
    for command in pipeline {
        for term in command.iter_mut() {
            if let Operand::Group(inner, _) = term {
                each_command(inner, change);
            }
        }
        change(command);
    }
}

/// Iterates over the actions of a parsed template, skipping its literal text.
pub(crate) fn actions(pieces: &mut [TemplatePiece]) -> impl Iterator<Item = &mut TemplateAction> {
    pieces.iter_mut().filter_map(|piece| match piece {
        TemplatePiece::Action(action) => Some(action),
        TemplatePiece::Text(_) => None,
    })
}

/// Splits a template into text and actions. Malformed input stays text, for Helm to report.
pub(crate) fn parse(mut text: &str) -> Vec<TemplatePiece> {
    let mut pieces = Vec::new();
    while let Some((before, after)) = text.split_once("{{") {
        let trimmed = after.strip_prefix("- ");
        let mut rest = trimmed.unwrap_or(after);
        if rest.starts_with("/*") {
            let end = text.len() - rest.len() + rest.find("*/").unwrap_or(rest.len());
            pieces.push(TemplatePiece::Text(text[..end].to_owned()));
            text = &text[end..];
            continue;
        }
        let mut pipeline = pipeline(&mut rest, 0);
        let trims_after = rest.starts_with('-');
        let Some(rest) = rest.trim_start_matches('-').strip_prefix("}}") else {
            break;
        };
        let first = &mut pipeline[0];
        let assignment = first.iter().position(|term| term.is(":=") || term.is("="));
        let keywords = first
            .iter()
            .take_while(|term| KEYWORDS.iter().any(|keyword| term.is(keyword)));
        let length = assignment.map_or(keywords.count(), |place| place + 1);
        let head = first.drain(..length).map(|term| term.flat()).collect();
        pieces.push(TemplatePiece::Text(before.to_owned()));
        pieces.push(TemplatePiece::Action(TemplateAction {
            trims_before: trimmed.is_some(),
            trims_after,
            head,
            pipeline,
        }));
        text = rest;
    }
    pieces.push(TemplatePiece::Text(text.to_owned()));
    pieces
}

/// The first malformed action or unbalanced block of a parsed template, and how to fix it.
pub(crate) fn syntax_error(pieces: &[TemplatePiece]) -> Option<(String, &'static str)> {
    let mut blocks = Vec::new();
    for piece in pieces {
        let TemplatePiece::Action(action) = piece else {
            continue;
        };
        match action.keyword() {
            keyword @ ("end" | "else") if blocks.is_empty() => {
                let hint = "remove it, or add its `if`, `with` or `range`";
                return Some((format!("`{keyword}` outside a block"), hint));
            }
            "end" => drop(blocks.pop()),
            keyword if BLOCKS.contains(&keyword) => blocks.push(keyword),
            _ => {}
        }
    }
    // The parser returns everything from a malformed action on as text.
    if let Some(TemplatePiece::Text(rest)) = pieces.last()
        && let Some(start) = rest.find("{{")
    {
        let line = rest[start..].lines().next().unwrap_or_default();
        let hint = "close its quotes, parentheses and braces";
        return Some((format!("the malformed action `{line}`"), hint));
    }
    Some((
        format!("`{}` without `end`", blocks.pop()?),
        "add {{ end }}",
    ))
}

/// Reads up to a closing parenthesis or the end of the action.
fn pipeline(rest: &mut &str, depth: usize) -> Pipeline {
    let (mut commands, mut command) = (Vec::new(), Vec::new());
    loop {
        *rest = rest.trim_start();
        if rest.is_empty() || [")", "}}", "-}}"].iter().any(|end| rest.starts_with(end)) {
            commands.push(command);
            return commands;
        } else if let Some(next) = rest.strip_prefix('|') {
            *rest = next;
            commands.push(std::mem::take(&mut command));
        } else if let Some(next) = rest.strip_prefix('(') {
            *rest = if depth < MAX_DEPTH { next } else { "" };
            let inner = pipeline(rest, depth + 1);
            // If the closing parenthesis is missing, discard the remaining input, so that the
            // action counts as malformed.
            *rest = rest.strip_prefix(')').unwrap_or_default();
            let fields = if rest.starts_with('.') {
                word(rest)
            } else {
                String::new()
            };
            command.push(Operand::Group(inner, fields));
        } else {
            command.push(Operand::Word(word(rest)));
        }
    }
}

fn word(rest: &mut &str) -> String {
    let mut letters = rest.char_indices();
    let end = match letters.next() {
        Some((_, quote @ ('"' | '`' | '\''))) => {
            let mut is_escaped = false;
            let closing = letters.find(|&(_, letter)| {
                let ends = letter == quote && !is_escaped;
                is_escaped = letter == '\\' && quote != '`' && !is_escaped;
                ends
            });
            closing.map(|(place, _)| place + 1)
        }
        _ => letters
            .find(|&(place, letter)| {
                let follows_keyword = ".$".contains(letter) && BLOCKS.contains(&&rest[..place]);
                letter.is_whitespace() || "()|}\"`".contains(letter) || follows_keyword
            })
            .map(|(place, _)| place),
    };
    let (word, after) = rest.split_at(end.unwrap_or(rest.len()));
    *rest = after;
    word.to_owned()
}

impl TemplateAction {
    /// The first word of the action's head, which is empty if the action only prints.
    pub(crate) fn keyword(&self) -> &str {
        let first = self.pipeline.first().and_then(|command| command.first());
        let is_block = first.is_some_and(|term| term.is("block"));
        let head = self.head.first();
        head.map_or(if is_block { "block" } else { "" }, String::as_str)
    }

    fn opening(&self) -> String {
        let mark = if self.trims_before { "{{-" } else { "{{" };
        self.head
            .iter()
            .fold(mark.to_owned(), |text, word| text + " " + word)
    }

    fn closing(&self) -> &'static str {
        if self.trims_after { " -}}" } else { " }}" }
    }

    fn flat(&self) -> String {
        let text = format!("{} {}", self.opening(), flat(&self.pipeline));
        text.trim_end().to_owned() + self.closing()
    }
}

/// Prints pieces with each action on one line.
pub(crate) fn print(pieces: &[TemplatePiece]) -> String {
    let flat = |piece: &TemplatePiece| match piece {
        TemplatePiece::Text(text) => text.clone(),
        TemplatePiece::Action(action) => action.flat(),
    };
    pieces.iter().map(flat).collect()
}

/// Prints pieces, and breaks the actions of long lines. Line breaks inside an action do not reach the output.
pub(crate) fn print_wrapped(pieces: &[TemplatePiece]) -> String {
    let flat = print(pieces);
    let (mut page, mut offset) = (WrappingPrinter::default(), 0);
    for piece in pieces {
        match piece {
            TemplatePiece::Text(text) => {
                page.text.push_str(text);
                offset += text.len();
            }
            TemplatePiece::Action(action) => {
                let line = &flat[flat[..offset].rfind('\n').map_or(0, |place| place + 1)..];
                let text = action.flat();
                offset += text.len();
                if line.find('\n').unwrap_or(line.len()) <= MAX_LINE {
                    page.text.push_str(&text);
                } else {
                    page.text.push_str(&action.opening());
                    page.pipeline(
                        &action.pipeline,
                        line.len() - line.trim_start_matches(' ').len() + 4,
                        " ",
                    );
                    page.text.push_str(action.closing());
                }
            }
        }
    }
    page.text
}

#[derive(Default)]
struct WrappingPrinter {
    text: String,
}

impl WrappingPrinter {
    fn column(&self) -> usize {
        self.text.len() - self.text.rfind('\n').map_or(0, |place| place + 1)
    }

    fn pipeline(&mut self, pipeline: &Pipeline, indent: usize, mut space: &str) {
        for (number, command) in pipeline.iter().enumerate() {
            let pipe = (number > 0).then(|| Operand::word("|"));
            let is_dict = command.first().is_some_and(|name| name.is("dict"));
            let values = command
                .iter()
                .enumerate()
                .map(|(place, _)| command.get(place + 1).filter(|_| is_dict && place % 2 == 1));
            let terms = pipe.iter().map(|pipe| (pipe, None));
            let mut follows_key = false;
            for (term, value) in terms.chain(command.iter().zip(values)) {
                // Keep a `dict` key on the same line as its value.
                let width = value.map_or(0, |value| value.flat().len() + 1);
                self.term(term, indent, space, (!follows_key).then_some(width));
                (space, follows_key) = (" ", value.is_some());
            }
        }
    }

    /// Prints an operand. If `following` is set, the operand may be wrapped to a new line; the
    /// number is the width of the text that must stay on the same line after it.
    fn term(&mut self, term: &Operand, indent: usize, space: &str, following: Option<usize>) {
        let flat = term.flat();
        let fits_below = indent + flat.len() <= WIDTH;
        if !space.is_empty()
            && following.is_some_and(|width| self.column() + flat.len() + width >= WIDTH)
            && (fits_below || self.column() > WIDTH / 2)
        {
            self.text.push('\n');
            self.text.push_str(&" ".repeat(indent));
        } else {
            self.text.push_str(space);
        }
        match (term, term.string()) {
            (Operand::Group(inner, fields), _) if !fits_below => {
                self.text.push('(');
                self.pipeline(inner, indent + 2, "");
                self.text.push(')');
                self.text.push_str(fields);
            }
            (_, Some(text)) if indent + flat.len() > MAX_LINE => {
                self.text.push_str("(print");
                for part in parts(text) {
                    self.text.push('\n');
                    self.text
                        .extend([&" ".repeat(indent + 2), "\"", &part, "\""]);
                }
                self.text.push(')');
            }
            _ => self.text.push_str(&flat),
        }
    }
}

/// Splits a long string into line-sized parts, breaking after a space or a comma.
fn parts(text: &str) -> Vec<String> {
    let mut parts: Vec<String> = Vec::new();
    for word in text.split_inclusive([' ', ',']) {
        match parts.last_mut() {
            Some(part) if part.len() + word.len() < WIDTH - 10 => part.push_str(word),
            _ => parts.push(word.to_owned()),
        }
    }
    parts
}
