//! Removes the constants and parentheses that remain when a macro is expanded with literal arguments.

use super::actions::{self, Operand, Pipeline, TemplatePiece};

/// The template with its constants folded and its long lines wrapped. It renders the same text.
pub(crate) fn tidy(text: &str) -> String {
    let mut pieces = actions::parse(text);
    for piece in &mut pieces {
        let TemplatePiece::Action(action) = piece else {
            continue;
        };
        let is_condition = action.head.last().is_some_and(|word| word == "if");
        pipeline(&mut action.pipeline, is_condition);
        let [[only]] = &action
            .pipeline
            .iter()
            .map(Vec::as_slice)
            .collect::<Vec<_>>()[..]
        else {
            continue;
        };
        if action.head == ["else", "if"] && only.is("true") {
            action.head.pop();
            action.pipeline.clear();
        } else if let Some(text) = output(only)
            .filter(|_| action.head.is_empty() && !action.trims_before && !action.trims_after)
        {
            *piece = TemplatePiece::Text(text);
        }
    }
    while let Some((start, end)) = always_true_block(&pieces) {
        for place in [end, start] {
            if let TemplatePiece::Action(action) = pieces.remove(place)
                && let (true, TemplatePiece::Text(before)) =
                    (action.trims_before, &mut pieces[place - 1])
            {
                before.truncate(before.trim_end().len());
            }
        }
    }
    actions::print_wrapped(&pieces)
}

/// Returns the indexes of the first `if true` without an `else`, and of its `end`.
fn always_true_block(pieces: &[TemplatePiece]) -> Option<(usize, usize)> {
    let mut open = Vec::new();
    for (place, piece) in pieces.iter().enumerate() {
        let TemplatePiece::Action(action) = piece else {
            continue;
        };
        let is_certain = action.head == ["if"] && action.pipeline == [[Operand::word("true")]];
        match action.head.first().map(String::as_str) {
            Some("if" | "with" | "range" | "define") => {
                open.push((is_certain && !action.trims_after).then_some(place));
            }
            Some("else") => *open.last_mut()? = None,
            Some("end") => {
                if let Some(start) = open.pop()?.filter(|_| !action.trims_after) {
                    return Some((start, place));
                }
            }
            _ => {}
        }
    }
    None
}

/// Returns the output of a literal, if it can safely replace the action as plain text.
fn output(term: &Operand) -> Option<String> {
    let Operand::Word(word) = term else {
        return None;
    };
    let is_plain =
        |text: &&str| !text.is_empty() && text.trim() == *text && !text.contains(['\\', '{']);
    let number = word
        .parse::<u32>()
        .ok()
        .map(|number| number.to_string())
        .filter(|number| number == word);
    number.or(term.string().filter(is_plain).map(str::to_owned))
}

/// Folds the constants of a pipeline. With `is_condition`, only the truth value of the result must
/// be preserved.
fn pipeline(commands: &mut Pipeline, is_condition: bool) {
    let is_condition = is_condition && commands.len() == 1;
    for (number, command) in commands.iter_mut().enumerate() {
        // Only the first command can be folded: later ones get the piped value as an implicit
        // argument.
        let is_logic = number == 0
            && command
                .first()
                .is_some_and(|name| name.is("and") || name.is("or"));
        let are_conditions = command.first().is_some_and(|name| name.is("not"))
            || is_condition && (is_logic || command.len() == 1);
        for operand in command.iter_mut() {
            term(operand, are_conditions);
        }
        if number == 0 {
            call(command, is_condition);
        }
    }
    if let Some([Operand::Group(inner, fields)]) = commands.first_mut().map(Vec::as_mut_slice)
        && fields.is_empty()
    {
        let inner = std::mem::take(inner);
        commands.splice(..1, inner);
    }
}

fn term(term: &mut Operand, is_condition: bool) {
    let Operand::Group(inner, fields) = term else {
        return;
    };
    pipeline(inner, is_condition && fields.is_empty());
    if let [command] = &inner[..]
        && let [only @ Operand::Word(word)] = &command[..]
        && fields.is_empty()
        // Keep the parentheses around a function name, because they make it a call.
        && (!word.starts_with(char::is_alphabetic) || truth(only).is_some())
    {
        *term = only.clone();
    }
}

fn truth(term: &Operand) -> Option<bool> {
    [true, false]
        .into_iter()
        .find(|value| term.is(&value.to_string()))
}

fn call(command: &mut Vec<Operand>, is_condition: bool) {
    let constant = |value: bool| vec![Operand::word(value.to_string())];
    match &mut command[..] {
        [name, operand] if name.is("not") => {
            if let Some(value) = truth(operand) {
                *command = constant(!value);
            } else if let Operand::Group(inner, fields) = operand
                && let [comparison] = &inner[..]
                && let [name, left, right] = &comparison[..]
                && name.is("eq")
                && fields.is_empty()
            {
                *command = vec![Operand::word("ne"), left.clone(), right.clone()];
            }
        }
        [name, left, right] if left.string().is_some() && right.string().is_some() => {
            let [left, right] = [left, right].map(|term| term.string().unwrap_or_default());
            if name.is("eq") {
                *command = constant(left == right);
            } else if name.is("hasPrefix") {
                *command = constant(right.starts_with(left));
            }
        }
        _ => {}
    }
    let [name, operands @ ..] = &command[..] else {
        return;
    };
    if !name.is("and") && !name.is("or") || operands.is_empty() {
        return;
    }
    // In Go templates, `or` returns its first true operand and `and` its first false one. If there
    // is none, both return the last operand.
    let (name, deciding) = (name.clone(), name.is("or"));
    let end = operands
        .iter()
        .position(|operand| truth(operand) == Some(deciding))
        .unwrap_or(operands.len() - 1);
    let mut kept: Vec<Operand> = operands[..end]
        .iter()
        .filter(|operand| truth(operand).is_none())
        .cloned()
        .collect();
    match truth(&operands[end]).filter(|_| is_condition) {
        Some(value) if value == deciding => kept = constant(value),
        Some(_) if !kept.is_empty() => {}
        _ => kept.push(operands[end].clone()),
    }
    if kept.len() > 1 {
        kept.insert(0, name);
    }
    *command = kept;
}

#[cfg(test)]
mod tests {
    use super::tidy;

    #[test]
    fn constants_are_folded_without_changing_a_result() {
        for (given, expected) in [
            ("{{- if (and true $a (not false)) -}}", "{{- if $a -}}"),
            ("a\n{{- if or true $a }}\nb\n{{- end }}\n", "a\nb\n"),
            ("{{ $b := and $a true }}", "{{ $b := and $a true }}"),
            (
                "{{ $b := or false $a $c | empty }}",
                "{{ $b := or $a $c | empty }}",
            ),
            ("{{ $a | and true }}", "{{ $a | and true }}"),
            (
                "{{ if or $a (eq \"x\" \"x\") }}{{ else if true }}",
                "{{ if true }}{{ else }}",
            ),
            (
                "{{ if not (eq $a 1) }}{{ not (eq $a 1 2) }}",
                "{{ if ne $a 1 }}{{ not (eq $a 1 2) }}",
            ),
            (
                "{{ (999) }} {{ \"a b\" }} {{ \" a\" }} {{ 0440 }} {{- 1 }}",
                "999 a b {{ \" a\" }} {{ 0440 }} {{- 1 }}",
            ),
            (
                "{{ f (dict) (.a).b ($c) \"}} (1)\" }}{{/* {{ (1) }} */}}",
                "{{ f (dict) (.a).b $c \"}} (1)\" }}{{/* {{ (1) }} */}}",
            ),
        ] {
            assert_eq!(tidy(given), expected);
        }
    }

    #[test]
    fn long_actions_and_strings_are_wrapped() {
        let wrapped = tidy(&format!(
            "  {{{{- fail (printf \"{}\" {}) }}}}\n",
            "a word ".repeat(90),
            "(quote $a) ".repeat(40)
        ));
        assert!(wrapped.lines().all(|line| line.len() <= 140), "{wrapped}");
        assert_eq!(
            (
                wrapped.matches("a ").count(),
                wrapped.matches("(quote $a)").count()
            ),
            (90, 40)
        );
    }
}
