//! Formats text tables. Columns are separated by two spaces, with text aligned left and numbers aligned right.
//!
//! On a [`terminal`], no line is wider than [`WIDTH`]. Pod names replace addresses, and then, as far as necessary, optional columns are
//! omitted, the last column wraps, the widest texts are shortened, and columns are omitted from the right. Numbers are never shortened.

use std::fmt::Write;

use unicode_width::UnicodeWidthStr;

use crate::{Problem, terminal};

/// The width of a table on a terminal.
const WIDTH: usize = 120;
const GAP: &str = "  ";
/// The width to which the last column wraps before other columns yield.
const WRAPPED_WIDTH: usize = 32;
/// The width below which no text is shortened.
const MIN_WIDTH: usize = 12;
/// The titles of the columns that hold addresses of servers. Beside `SERVER`, `ADDRESS` is that of a client.
const SERVER_TITLES: [&str; 7] = [
    "ADDRESS",
    "LEADER",
    "MASTER",
    "NAME SERVER",
    "NODE",
    "SENTINEL",
    "SERVER",
];

/// A column's title and alignment.
#[derive(Clone, Copy)]
pub enum Column {
    /// A left-aligned column of text.
    Text(&'static str),
    /// A right-aligned column of numbers.
    Number(&'static str),
}

impl Column {
    fn title(self) -> &'static str {
        match self {
            Self::Text(title) | Self::Number(title) => title,
        }
    }
}

/// The placeholder for a missing value.
pub const NOTHING: &str = "-";

/// Formats a value, or returns [`NOTHING`] for `None`.
#[must_use]
pub fn or_nothing<T: ToString>(value: Option<T>) -> String {
    value.map_or_else(|| NOTHING.to_owned(), |value| value.to_string())
}

/// Formats a table with a header row. Every line ends with a newline.
#[must_use]
pub fn table<const N: usize>(columns: [Column; N], rows: &[[String; N]]) -> String {
    table_with_optional(columns, rows, &[])
}

/// Like [`table()`], with the titles of the columns that a terminal shows only if there is room, most useful first.
#[must_use]
pub fn table_with_optional<const N: usize>(
    columns: [Column; N],
    rows: &[[String; N]],
    optional: &[&str],
) -> String {
    let mut filled = Vec::new();
    for (index, column) in columns.into_iter().enumerate() {
        let cells = rows.iter().map(|row| row[index].clone());
        filled.push(FilledColumn {
            column,
            cells: std::iter::once(column.title().to_owned())
                .chain(cells)
                .collect(),
            width: 0,
            wraps: false,
        });
    }
    lay_out(filled, rows.len(), optional)
}

/// A column with its cells, of which the first is the title.
struct FilledColumn {
    column: Column,
    cells: Vec<String>,
    width: usize,
    wraps: bool,
}

impl FilledColumn {
    fn full_width(&self) -> usize {
        self.cells.iter().map(|it| it.width()).max().unwrap_or(0)
    }

    fn can_shrink(&self) -> bool {
        matches!(self.column, Column::Text(title) if self.width > title.width().max(MIN_WIDTH))
    }

    /// The lines of a cell, without padding.
    fn lines(&self, row: usize) -> Vec<String> {
        let cell = &self.cells[row];
        if cell.width() <= self.width {
            vec![cell.clone()]
        } else if self.wraps {
            wrap(cell, self.width)
        } else {
            // Keep both ends, because names and IDs often differ only in their last characters.
            let start = prefix(cell, self.width / 2);
            let ends = cell.char_indices().rev().map(|(index, _)| &cell[index..]);
            let joined = ends.map(|end| format!("{start}…{end}"));
            Vec::from_iter(joined.take_while(|it| it.width() <= self.width).last())
        }
    }
}

fn lay_out(mut columns: Vec<FilledColumn>, rows: usize, optional: &[&str]) -> String {
    let fits = terminal::fits_tables();
    if fits {
        name_pods(&mut columns);
    }
    for column in &mut columns {
        column.width = column.full_width();
    }
    let note = fits.then(|| fit(&mut columns, optional)).flatten();
    let mut text = String::new();
    for row in 0..=rows {
        let cells: Vec<_> = columns.iter().map(|column| column.lines(row)).collect();
        for line in 0..cells.iter().map(Vec::len).max().unwrap_or(1) {
            let padded = columns.iter().zip(&cells).map(|(column, lines)| {
                let cell = lines.get(line).map_or("", String::as_str);
                let blanks = " ".repeat(column.width.saturating_sub(cell.width()));
                match column.column {
                    Column::Text(_) => format!("{cell}{blanks}"),
                    Column::Number(_) => format!("{blanks}{cell}"),
                }
            });
            let _ = writeln!(text, "{}", padded.collect::<Vec<_>>().join(GAP).trim_end());
        }
    }
    for line in note.iter().flat_map(|note| wrap(note, WIDTH)) {
        let _ = writeln!(text, "{}", line.trim_end());
    }
    text
}

fn name_pods(columns: &mut [FilledColumn]) {
    let has_clients = columns.iter().any(|it| it.column.title() == "SERVER");
    let mut addresses: Vec<_> = columns
        .iter_mut()
        .filter(|it| SERVER_TITLES.contains(&it.column.title()))
        .filter(|it| !has_clients || it.column.title() != "ADDRESS")
        .flat_map(|it| &mut it.cells)
        .collect();
    let names = terminal::pod_names(addresses.iter().map(|it| it.as_str()));
    for address in &mut addresses {
        if let Some(name) = names.get(address.as_str()) {
            address.clone_from(name);
        }
    }
}

/// Removes and narrows columns until they fit. Returns a note on what is missing.
fn fit(columns: &mut Vec<FilledColumn>, optional: &[&str]) -> Option<String> {
    let width_without = |columns: &[FilledColumn], omitted: &[&str]| {
        let shown = columns
            .iter()
            .filter(|it| !omitted.contains(&it.column.title()));
        let widths = shown.map(|it| it.width + GAP.len());
        widths.sum::<usize>().saturating_sub(GAP.len())
    };
    // A single column does not wrap, because its further lines would look like rows.
    if let [_, .., last] = &mut columns[..]
        && matches!(last.column, Column::Text(title) if !SERVER_TITLES.contains(&title))
    {
        (last.wraps, last.width) = (true, last.width.min(WRAPPED_WIDTH));
    }
    let mut omitted = optional.to_vec();
    for title in optional {
        omitted.retain(|other| other != title);
        if width_without(columns, &omitted) > WIDTH {
            omitted.push(title);
        }
    }
    let mut missing: Vec<_> = columns.iter().map(|it| it.column.title()).collect();
    columns.retain(|it| !omitted.contains(&it.column.title()));
    while width_without(columns, &[]) > WIDTH {
        let shrinkable = columns.iter_mut().filter(|it| it.can_shrink());
        match shrinkable.max_by_key(|it| it.width) {
            Some(widest) => widest.width = widest.width.min(WIDTH + 1) - 1,
            None => drop(columns.pop()),
        }
    }
    let room = WIDTH - width_without(columns, &[]);
    if let Some(last) = columns.last_mut().filter(|it| it.wraps) {
        last.width += room;
    }
    missing.retain(|title| columns.iter().all(|it| it.column.title() != *title));
    if !missing.is_empty() {
        return Some(format!("(-o wide adds {})", missing.join(", ")));
    }
    let is_cut = |it: &FilledColumn| !it.wraps && it.width < it.full_width();
    let note = "(-o wide shows the full text)";
    columns.iter().any(is_cut).then(|| note.to_owned())
}

/// The start of a text that fits into `width`.
fn prefix(text: &str, width: usize) -> &str {
    let starts = text.char_indices().map(|(index, _)| &text[..index]);
    let fitting = starts.chain([text]).take_while(|it| it.width() <= width);
    fitting.last().unwrap_or_default()
}

/// Splits a text into lines, after a space or a comma where possible.
fn wrap(mut text: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    while !text.is_empty() {
        let most = prefix(text, width).len();
        let pause = text[..most].rfind([' ', ',']).filter(|_| most < text.len());
        let (line, rest) = text.split_at(pause.map_or(most, |index| index + 1));
        lines.push(line.to_owned());
        text = rest;
    }
    lines
}

/// Appends one line per problem to `text`, after a blank line.
#[must_use]
pub fn with_problems(mut text: String, problems: &[Problem]) -> String {
    if !problems.is_empty() && !text.is_empty() {
        text.push('\n');
    }
    for problem in problems {
        text.push_str("problem: ");
        text.push_str(&problem.to_string());
        text.push('\n');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn problems_are_told_below_a_text_or_alone() {
        let problems = [Problem::new("a:1", "is away")];
        let of = |text: &str| with_problems(text.to_owned(), &problems);
        assert_eq!(of("text\n"), "text\n\nproblem: a:1 is away\n");
        assert_eq!(of(""), "problem: a:1 is away\n");
        assert_eq!(with_problems("text\n".to_owned(), &[]), "text\n");
    }

    #[test]
    fn columns_are_as_wide_as_what_stands_in_them() {
        let columns = [
            Column::Text("NAME"),
            Column::Number("LAG"),
            Column::Text(""),
        ];
        let rows = [
            ["a".to_owned(), "1000".to_owned(), "x".to_owned()],
            ["longer".to_owned(), or_nothing::<i64>(None), String::new()],
            ["消息".to_owned(), "1".to_owned(), String::new()],
        ];
        assert_eq!(
            table(columns, &rows),
            "NAME     LAG\na       1000  x\nlonger     -\n消息       1\n"
        );
    }
}
