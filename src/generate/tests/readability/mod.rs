//! Generated templates stay readable: short lines, no constant expressions, and shared blocks written once.

use std::collections::HashSet;

use midships_generate::{Chart, charts};

const MAX_LINE: usize = 240;
/// The shortest run of lines that counts as a repeated block.
const BLOCK: usize = 8;
/// The longest repeated run, and the largest share of a chart's lines in such runs.
const MAX_RUN: usize = 32;
const MAX_PERCENT: usize = 7;

/// Each line that is not blank, with its file.
fn lines(chart: &Chart) -> Vec<(&str, &str)> {
    let templates = chart
        .files
        .iter()
        .filter(|(path, _)| path.starts_with("templates/"));
    let lines = templates.flat_map(|(path, bytes)| {
        std::str::from_utf8(bytes)
            .unwrap()
            .lines()
            .map(|line| (path.as_str(), line))
    });
    lines.filter(|(_, line)| !line.trim().is_empty()).collect()
}

#[test]
fn templates_have_no_long_lines_constants_or_repeated_blocks() {
    for chart in charts().unwrap() {
        let lines = lines(&chart);
        for (path, line) in &lines {
            let has_constant = [
                "if true",
                "if false",
                "and true",
                "or false",
                "not true",
                "not false",
            ]
            .iter()
            .any(|text| line.contains(text));
            assert!(
                line.len() <= MAX_LINE && !has_constant,
                "{}/{path}: {line}",
                chart.name
            );
        }
        let texts: Vec<&str> = lines.iter().map(|(_, line)| line.trim()).collect();
        let (mut seen, mut is_repeated) = (HashSet::new(), vec![false; texts.len()]);
        for (start, block) in texts.windows(BLOCK).enumerate() {
            if !seen.insert(block) {
                is_repeated[start..start + BLOCK].fill(true);
            }
        }
        if let Some(start) = is_repeated
            .windows(MAX_RUN + 1)
            .position(|run| !run.contains(&false))
        {
            panic!(
                "{}: make this block a helper: {:#?}",
                chart.name,
                &lines[start..=start + MAX_RUN]
            );
        }
        let repeated = is_repeated
            .iter()
            .filter(|is_repeated| **is_repeated)
            .count();
        assert!(
            100 * repeated <= MAX_PERCENT * texts.len(),
            "{}: {repeated} of {} lines repeat",
            chart.name,
            texts.len()
        );
    }
}
