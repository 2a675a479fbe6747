//! The errors that stop an import.

use snafu::Snafu;

/// An error that prevents an import from producing values.
#[derive(Debug, Snafu)]
#[snafu(visibility(pub(crate)))]
pub enum Error {
    /// A file is not valid YAML or JSON.
    #[snafu(display("{file}: line {line}: {cause}"))]
    Syntax {
        /// The file, and the key if the text is embedded in it.
        file: String,
        /// The line number, starting at 1.
        line: usize,
        /// The problem and its fix.
        cause: String,
    },
    /// The input matches no supported chart, operator or file format.
    #[snafu(display(
        "cannot tell which chart or operator the input is for; name it with --from, and give the path in an umbrella chart with --key"
    ))]
    Undetected,
    /// The command-line options match none of the releases or resources in the input.
    #[snafu(display("nothing in the input matches --from or --key; found {found}"))]
    NoMatch {
        /// A list of the deployments that the input does contain.
        found: String,
    },
    /// An option has an invalid value.
    #[snafu(display("invalid {option}; expected {expected}"))]
    InvalidOption {
        /// The command line option.
        option: &'static str,
        /// The accepted values.
        expected: &'static str,
    },
    /// The chart requires a value that the input does not provide.
    #[snafu(display("the input has no usable value for {field}; allowed: {allowed}"))]
    Incomplete {
        /// The path of the required field in the chart's values.
        field: String,
        /// The accepted values.
        allowed: String,
    },
    /// The chart's own validation failed to run.
    #[snafu(context(false), display("{source}"))]
    Validate {
        /// The validator's error.
        source: midships_generate::ValidateError,
    },
    /// The input values disable the subchart that was to be imported.
    #[snafu(display(
        "{key} is disabled in the input, so the source runs no server; pass the file that enables it too, or import it anyway with --key {key}"
    ))]
    Disabled {
        /// The path of the subchart.
        key: String,
    },
}
