//! Recognizes plain configuration files, and reads them in the order that their `include` lines give.

use midships_model::redis::directives::{exists, split};

use super::accounts::words;
use super::conf::{BEGIN_INCLUDE, END_INCLUDE, RedisConfig};
use crate::directives::{self, Directive, lines, unquoted};
use crate::key::InputKey;
use crate::table::is_one_of;

/// The key under which the text of a configuration file such as `redis.conf` is stored. It is the
/// only key of that file's input document.
pub(crate) const CONFIGURATION: &str = "conf";

/// Further directive names that identify a file as Redis configuration: those that are commands
/// rather than settings, and prefixes to which Redis forks add their own directives.
const OTHER: &str =
    "include loadmodule rename-command sentinel user append* maxmemory* tcp-* cluster-*";

/// Splits each line that is not a comment into its lowercase first word and the rest.
fn settings(text: &str) -> impl Iterator<Item = (String, &str)> {
    let lines = lines(text).map(str::trim);
    let lines = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines.map(|line| {
        let (name, rest) = line.split_once([' ', '\t']).unwrap_or((line, ""));
        (unquoted(name).to_ascii_lowercase(), rest.trim_start())
    })
}

/// Whether a text is a Redis configuration file. In YAML, the first word of a line would end with a
/// colon. A file without directives is recognized only by its `.conf` name.
pub(crate) fn is_server_configuration(file: &str, text: &str) -> bool {
    let is_name = |word: &str| {
        word.starts_with(char::is_alphabetic)
            && word
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
    };
    let is_known = |(name, rest): (String, &str)| {
        let is_assignment = split(rest)
            .is_some_and(|words| words.first().is_some_and(|first| is_one_of(first, "= :")));
        !is_assignment && (exists(&name) || is_one_of(&name, OTHER))
    };
    settings(text).all(|(name, _)| is_name(&name))
        && (settings(text).any(is_known)
            || (settings(text).next().is_none() && is_one_of(file, "*.conf")))
}

/// Whether a file has any directive. An empty file can be included by another, but on its own it is
/// more likely a failed export than a server with default settings.
pub(crate) fn has_directives(file: &InputKey) -> bool {
    settings(&file.text()).next().is_some()
}

pub(super) fn is_for_sentinel(file: &InputKey) -> bool {
    settings(&file.text()).any(|(name, _)| name == "sentinel")
}

/// Whether a name matches a pattern with the wildcards `*` and `?`.
fn matches(pattern: &[u8], name: &[u8]) -> bool {
    // For each prefix of the name, whether the pattern so far matches it.
    let mut reached: Vec<_> = (0..=name.len()).map(|length| length == 0).collect();
    for &symbol in pattern {
        if symbol == b'*' {
            let first = reached.iter().position(|is_reached| *is_reached);
            reached[first.unwrap_or(name.len() + 1)..].fill(true);
        } else {
            for (index, byte) in name.iter().enumerate().rev() {
                reached[index + 1] = reached[index] && (symbol == b'?' || symbol == *byte);
            }
            reached[0] = false;
        }
    }
    reached[name.len()]
}

/// The path of an `include` directive.
fn included_path(directive: &Directive) -> Option<String> {
    let path = words(&directive.key).concat();
    let is_include = directive.name.eq_ignore_ascii_case("include");
    is_include.then(|| path.trim_start_matches("./").to_owned())
}

/// The Redis configuration files of the input, each with its name and its parsed directives.
struct ConfigFiles<'a>(Vec<(&'a str, Vec<Directive>)>);

impl ConfigFiles<'_> {
    /// The number of trailing path segments that the `include` path `path` shares with the name of
    /// the input file at `index`.
    fn common_suffix_length(&self, path: &str, index: usize) -> usize {
        let names = self.0[index].0.rsplit(['/', '\\']);
        path.rsplit(['/', '\\'])
            .zip(names)
            .take_while(|(pattern, name)| matches(pattern.as_bytes(), name.as_bytes()))
            .count()
    }

    /// Whether a different `include` path matches the file at least as well. One input file cannot
    /// stand in for two included files.
    fn is_contested(&self, path: &str, index: usize) -> bool {
        let is_exact = |path: &str| !path.contains(['*', '?']);
        let others = self.0.iter().enumerate().filter(|file| file.0 != index);
        let mut paths = others
            .flat_map(|(_, file)| &file.1)
            .filter_map(included_path);
        is_exact(path)
            && paths.any(|other| {
                other != path
                    && is_exact(&other)
                    && self.common_suffix_length(&other, index)
                        >= self.common_suffix_length(path, index)
            })
    }

    /// The files that a directive in the file `from` includes, sorted by name.
    ///
    /// The user's copies are not at the server's paths, so a file matches if it shares the most
    /// trailing path segments with the `include` path.
    fn included(&self, from: usize, directive: &Directive) -> Vec<usize> {
        let Some(path) = included_path(directive) else {
            return Vec::new();
        };
        let likeness = |index: &usize| self.common_suffix_length(&path, *index);
        let others = (0..self.0.len()).filter(|index| *index != from);
        let best = others
            .clone()
            .map(|index| likeness(&index))
            .max()
            .unwrap_or(0);
        let mut found: Vec<_> = others
            .filter(|index| best > 0 && likeness(index) == best)
            .filter(|index| !self.is_contested(&path, *index))
            .collect();
        found.sort_by_key(|index| self.0[*index].0);
        found
    }

    /// Adds a file's directives, and expands its includes. `open` is the stack of files being read,
    /// and `seen` holds all files read so far.
    fn read(
        &self,
        index: usize,
        conf: &mut RedisConfig,
        open: &mut Vec<usize>,
        seen: &mut Vec<usize>,
    ) {
        open.push(index);
        seen.push(index);
        for directive in &self.0[index].1 {
            let is_pattern = directive.key.text().contains(['*', '?']);
            let mut included = self.included(index, directive);
            let skipped = if is_pattern { &*seen } else { &*open };
            included.retain(|one| !skipped.contains(one));
            if included.is_empty() {
                conf.line(directive.clone());
                continue;
            }
            directive
                .key
                .not_needed("the included file is imported in its place");
            conf.push(BEGIN_INCLUDE, InputKey::default());
            for one in included {
                self.read(one, conf, open, seen);
            }
            conf.push(END_INCLUDE, InputKey::default());
        }
        open.pop();
    }
}

/// Reads the top-level files in the given order, and expands each `include` in place.
pub(super) fn read(servers: &[InputKey]) -> RedisConfig {
    let parsed = servers
        .iter()
        .map(|file| (file.file(), directives::parse(file, &[' ', '\t'])));
    let files = ConfigFiles(parsed.collect());
    let mut included = Vec::new();
    for (index, (_, directives)) in files.0.iter().enumerate() {
        included.extend(directives.iter().flat_map(|one| files.included(index, one)));
    }
    let mut order: Vec<_> = (0..servers.len()).collect();
    order.sort_by_key(|index| included.contains(index));
    let (mut conf, mut seen) = (RedisConfig::default(), Vec::new());
    for index in order {
        if !seen.contains(&index) {
            files.read(index, &mut conf, &mut Vec::new(), &mut seen);
        }
    }
    conf
}
