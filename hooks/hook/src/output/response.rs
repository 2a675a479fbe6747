//! Prints the response to a query, and derives its exit code.

use midships_answers::QueryResult;
use midships_engine::step::Problem;
use serde::Serialize;

use super::exit::Exit;
use super::log;
use crate::output::context::OutputFormat;

/// Reports a command-line option whose files are invalid, and returns the exit code of a usage
/// error.
pub(crate) fn unusable(option: &str, problem: &Problem) -> Exit {
    log::complain(&format!("{option}: {}; {}", problem.why, problem.remedy));
    Exit::Usage
}

/// Prints a response as text or JSON, and returns its exit code.
pub(crate) fn print(told: &(impl QueryResult + Serialize), output: OutputFormat) -> Exit {
    match output {
        OutputFormat::Text | OutputFormat::Wide => log::say(told.text().trim_end()),
        OutputFormat::Json => match serde_json::to_string_pretty(told) {
            Ok(text) => log::say(&text),
            Err(error) => {
                log::complain(&format!("cannot serialize the result as JSON: {error}"));
                return Exit::Bug;
            }
        },
    }
    end(told)
}

/// Prints a topology as a Graphviz DOT graph, and its problems to standard error.
pub(crate) fn draw(graph: &str, topology: &impl QueryResult) -> Exit {
    log::say(graph.trim_end());
    for problem in topology.problems() {
        log::complain(&format!("problem: {problem}"));
    }
    end(topology)
}

/// The exit code for a response: a failure if it reports any problem.
fn end(told: &impl QueryResult) -> Exit {
    if told.problems().is_empty() {
        Exit::Done
    } else {
        Exit::Failed
    }
}

#[cfg(test)]
mod tests {
    use midships_answers::Problem;

    use super::*;

    #[derive(Serialize)]
    struct Answer {
        problems: Vec<Problem>,
    }

    impl QueryResult for Answer {
        fn text(&self) -> String {
            "told\n".to_owned()
        }

        fn problems(&self) -> &[Problem] {
            &self.problems
        }
    }

    #[test]
    fn a_question_that_is_not_wholly_answered_fails() {
        let problem = Problem::new("a:1", "did not answer");
        for output in [OutputFormat::Text, OutputFormat::Json] {
            let whole = Answer {
                problems: Vec::new(),
            };
            assert_eq!(print(&whole, output), Exit::Done);
            let part = Answer {
                problems: vec![problem.clone()],
            };
            assert_eq!(print(&part, output), Exit::Failed);
        }
    }
}
