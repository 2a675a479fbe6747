//! The reason codes of our start scripts, probes, agents and pod program. A message begins with `[code argument...]`, and the rest is for people.
//! `docs/design/marker-files.md` lists them.

/// A message with a reason code.
#[derive(Debug, Eq, PartialEq)]
pub(super) struct CodedLine<'a> {
    pub code: &'a str,
    pub arguments: Vec<&'a str>,
    pub text: &'a str,
}

impl<'a> CodedLine<'a> {
    pub(super) fn parse(line: &'a str) -> Option<Self> {
        let (tag, text) = line.strip_prefix('[')?.split_once("] ")?;
        let mut words = tag.split(' ');
        let code = words.next()?;
        // Servers put times and levels in brackets.
        let is_code =
            code.contains('-') && code.chars().all(|it| it.is_ascii_lowercase() || it == '-');
        is_code.then(|| Self {
            code,
            arguments: words.collect(),
            text,
        })
    }
}

/// The first sentence of a message, without its reason code.
pub(super) fn first_sentence(line: &str) -> &str {
    let text = CodedLine::parse(line).map_or(line, |coded| coded.text);
    text.split(". ").next().unwrap_or(text)
}
