//! Offerings with random own fields, and random values for them. The same seed gives the same cases.

use fastrand::Rng;
use midships_generate::{Offering, OfferingReadResult};
use serde_json::{Map, Value, json};

const FIELDS: usize = 20;
const ROUNDS: usize = 6;
/// Parts of patterns, each with characters that it matches in at least one dialect.
const ATOMS: [(&str, &str); 26] = [
    ("[0-9]", "0147"),
    (r"\d", "09٣"),
    (r"\D", "a٣"),
    (r"\w", "a_1é中"),
    (r"\W", "-é "),
    (r"\s", " \t\u{3000}\u{a0}\u{b}"),
    (r"\S", "a\u{3000}"),
    (".", "a'\"#中😀\u{2028}"),
    (r"[\u4e00-\u9fa5]", "张三"),
    (r"[\x{4e00}-\x{9fa5}]", "张三"),
    (r"[\u0080-\uffff]", "é中\u{85}"),
    (r"\p{Han}", "张𠀀"),
    (r"\p{Lu}", "AÉ"),
    ("[[:alpha:]]", "aZ"),
    ("[[:punct:]]", "{}\\-]^"),
    (r"[\w-.]", "a-."),
    (r"[a-z\_\-]", "a_-"),
    ("[^/]", "a:😀"),
    ("[a&&b]", "a&"),
    ("[]a]", "]a"),
    (r"\@", "@"),
    (r"\\", "\\"),
    (r"\b.", "a中"),
    ("(?i:k)", "kK\u{212a}"),
    ("(a|-|%)", "a-%"),
    ("😀", "😀"),
];
/// Quantifiers, each with a count that it allows.
const COUNTS: [(&str, usize); 6] = [
    ("", 1),
    ("+", 3),
    ("*", 2),
    ("?", 1),
    ("{2}", 2),
    ("{1,4}?", 4),
];
/// Text that YAML, Helm or a map may take for something else.
const TEXTS: [&str; 12] = [
    "",
    "0410",
    "no",
    "null",
    "1.10",
    "a: b #c",
    "{{ fail 1 }}",
    "a\nb",
    "a\u{85}",
    "a\u{1}",
    "-5",
    " a ",
];

/// An offering whose ConfigMap `own` has each field in quotes.
pub(crate) struct Case {
    pub offering: Offering,
    /// In each round, a value for each field.
    pub rounds: Vec<Map<String, Value>>,
}

impl Case {
    pub(crate) fn new(seed: u64) -> Self {
        let mut random = Rng::with_seed(seed);
        let (mut fields, mut data) = (Vec::new(), Vec::new());
        let mut rounds = vec![Map::new(); ROUNDS];
        for index in 0..FIELDS {
            let name = format!("field{index}x");
            let (mut field, atoms) = field(&mut random, &name);
            for round in &mut rounds {
                round.insert(name.clone(), value(&mut random, &field, &atoms));
            }
            data.push(format!("  {name}: {{{{ quote .Values.{name} }}}}"));
            for key in ["name", "title", "help"] {
                field[key] = json!(name);
            }
            fields.push(field);
        }
        let manifest = format!(
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: own}}\ndata:\n{}",
            data.join("\n")
        );
        let file = json!({
            "chart": "redis", "name": "plan", "version": "1.0.0", "title": "P", "description": "P.", "others": "Locked",
            "fields": fields, "locked": {"extraManifests": [manifest]},
        });
        match Offering::read(&yaml(&file), None, &[]).unwrap() {
            OfferingReadResult::Offering(offering) => Self {
                offering: *offering,
                rounds,
            },
            OfferingReadResult::Refused(findings) => panic!("{file}\n{findings:#?}"),
        }
    }

    /// The fields that `check` refuses.
    pub(crate) fn refused(&self, values: &Map<String, Value>) -> Vec<String> {
        let findings = self.offering.validate(&yaml(&json!(values)), None);
        let paths: Vec<String> = findings.into_iter().map(|finding| finding.path).collect();
        assert!(
            paths.iter().all(|path| values.contains_key(path)),
            "{paths:?}"
        );
        values
            .keys()
            .filter(|name| paths.contains(name))
            .cloned()
            .collect()
    }
}

/// JSON that is also YAML, which takes some characters for line breaks.
pub(crate) fn yaml(value: &Value) -> String {
    value
        .to_string()
        .replace('\u{85}', r"\u0085")
        .replace('\u{2028}', r"\u2028")
}

fn pick<T: Clone>(random: &mut Rng, items: &[T]) -> T {
    items[random.usize(..items.len())].clone()
}

/// A field, and for each character of a matching text the characters to choose from.
fn field(random: &mut Rng, name: &str) -> (Value, Vec<&'static str>) {
    let (mut pattern, mut atoms) = (String::new(), Vec::new());
    for _ in 0..random.usize(1..4) {
        let ((atom, characters), (quantifier, count)) =
            (pick(random, &ATOMS), pick(random, &COUNTS));
        pattern.extend([atom, quantifier]);
        atoms.extend(std::iter::repeat_n(characters, count));
    }
    let mut field = match random.u8(..12) {
        0 => json!({"type": "integer", "maximum": 4711}),
        1 => json!({"type": "boolean"}),
        2 => json!({"choices": ["0410", "no", "47", "1.10"]}),
        3 => json!({"maxLength": 3}),
        4 => json!({"pattern": "-?[0-9]{4}|true"}),
        5 => json!({"pattern": format!("^{pattern}$"), "maxLength": 4}),
        _ => json!({"pattern": pattern}),
    };
    let map = pick(random, &["", "", "", "commonLabels", "commonAnnotations"]);
    if !map.is_empty() {
        field["sets"] = json!([format!("{map}.{name}")]);
    }
    (field, atoms)
}

fn value(random: &mut Rng, field: &Value, atoms: &[&str]) -> Value {
    let is_numeric = field["type"].is_string()
        || field["pattern"]
            .as_str()
            .is_none_or(|pattern| pattern.ends_with("true"));
    match random.u8(..if is_numeric { 3 } else { 12 }) {
        0 => pick(
            random,
            &[
                json!(47),
                json!(4711),
                json!(-4711),
                json!(1.5),
                json!(2_000_000),
                json!(true),
                json!(false),
            ],
        ),
        1 => json!(pick(random, &TEXTS)),
        _ => {
            let characters = atoms
                .iter()
                .map(|atom| pick(random, &atom.chars().collect::<Vec<_>>()));
            json!(characters.collect::<String>())
        }
    }
}
