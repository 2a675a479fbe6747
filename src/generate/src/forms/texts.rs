//! The form texts of a field in English and Chinese: title, help, choices and the effect of a
//! change.

use midships_model::change::{field_words, words};
use midships_model::condition::word;
use midships_model::description::{ChartDescription, GENERAL};
use midships_model::redis::version::Version;
use serde_json::Value;

use super::prose::plain_text;

/// The language of a form.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Language {
    English,
    /// Simplified Chinese.
    Chinese,
}

impl Language {
    pub(super) fn choose<'a>(self, english: &'a str, chinese: &'a str) -> &'a str {
        match self {
            Self::English => english,
            Self::Chinese => chinese,
        }
    }

    /// The title of a field, with its unit.
    pub(crate) fn title(self, schema: &Value) -> String {
        let title = self.choose(text(schema, "title"), text(schema, "x-title-zh"));
        match schema["x-unit"].as_str() {
            Some(unit) => format!("{title} ({unit})"),
            None => title.to_owned(),
        }
    }

    /// Returns a field's help text, with a deprecation notice if the field is deprecated.
    pub(crate) fn help(self, schema: &Value) -> String {
        let help = plain_text(self.choose(text(schema, "description"), text(schema, "x-help-zh")));
        let deprecated = &schema["x-deprecated"];
        match (
            deprecated["since"].as_str(),
            deprecated["replacement"].as_str(),
        ) {
            (Some(since), Some(replacement)) => match self {
                Self::English => format!("{help} Deprecated since {since}: use {replacement}."),
                Self::Chinese => format!("{help}自 {since} 起不推荐使用，请改用 {replacement}。"),
            },
            _ => help,
        }
    }

    /// Describes the effect of changing a field after installation. Empty for a group.
    pub(crate) fn change(self, schema: &Value) -> String {
        let told = |mutability: &str| {
            let (english, chinese) = words(mutability);
            plain_text(self.choose(english, chinese))
        };
        let (english, chinese) = field_words(schema);
        let usual = plain_text(self.choose(english, chinese));
        let other = &schema["x-mutability-while"];
        match other["condition"].as_str() {
            Some(condition) => {
                let other = told(text(other, "mutability"));
                match self {
                    Self::English => format!("{usual} When {condition}: {other}"),
                    Self::Chinese => format!("{usual}当 {condition} 时：{other}"),
                }
            }
            None => usual,
        }
    }

    /// Returns a field's help text, followed by the effect of changing the field.
    pub(crate) fn help_and_change(self, schema: &Value) -> String {
        let (help, change) = (self.help(schema), self.change(schema));
        match self {
            Self::English if !change.is_empty() => format!("{help} {change}"),
            _ => format!("{help}{change}"),
        }
    }

    /// Appends the sentence "name: text." to a help text.
    pub(crate) fn with_entry(self, help: &str, name: &str, text: &str) -> String {
        let sentence = |text: &str| {
            let text = text.trim();
            let is_ended = text.is_empty() || text.ends_with(['.', '!', '?', '。', '！', '？']);
            format!(
                "{text}{}",
                if is_ended {
                    ""
                } else {
                    self.choose(".", "。")
                }
            )
        };
        let (space, colon) = (self.choose(" ", ""), self.choose(": ", "："));
        format!("{}{space}{name}{colon}{}", sentence(help), sentence(text))
    }

    /// Appends a list of the version choices that get no security fixes to a field's help. Portals
    /// do not show the help of individual choices.
    pub(super) fn with_unmaintained(self, help: &str, schema: &Value) -> String {
        let choices = schema["enum"].as_array().into_iter().flatten();
        let names: Vec<&str> = choices
            .filter_map(Value::as_str)
            .filter(|name| {
                let redis = Version::SUPPORTED
                    .iter()
                    .map(|it| (it.name(), it.support()));
                let rabbitmq = midships_model::rabbitmq::version::Version::ALL
                    .map(|it| (it.name(), it.support()));
                redis
                    .chain(rabbitmq)
                    .any(|(own, support)| own == *name && !support.is_maintained())
            })
            .collect();
        if names.is_empty() {
            return help.to_owned();
        }
        let label = self.choose("Without security fixes", "已无安全修复");
        self.with_entry(help, label, &names.join(self.choose(", ", "、")))
    }

    /// Returns the label of each choice of a field: its value and its help text.
    pub(crate) fn choices(self, schema: &Value) -> Vec<String> {
        let help = self.choose("x-enum-help", "x-enum-help-zh");
        let values = schema["enum"].as_array().into_iter().flatten();
        values
            .enumerate()
            .map(|(index, value)| {
                let value = word(value);
                let help = plain_text(schema[help][index].as_str().unwrap_or_default());
                match help.trim_end_matches(['.', '。']) {
                    "" => value,
                    // The help of a version such as "Redis 8.0" already starts with that name, so
                    // do not repeat it.
                    help if value.contains(' ') && help.starts_with(&value) => help.to_owned(),
                    help => format!("{value} – {help}"),
                }
            })
            .collect()
    }

    /// Returns the title of a top-level group.
    pub(crate) fn group(self, description: &ChartDescription, group: &str) -> String {
        match description.schema_at(group) {
            Some(schema) if group != GENERAL => self.title(schema),
            _ => self.choose("General", "常规").to_owned(),
        }
    }

    /// Returns the heading for the fields of a level.
    pub(crate) fn level(self, level: &str) -> &'static str {
        match level {
            "advanced" => self.choose("Advanced", "高级"),
            "expert" => self.choose("Expert", "专家"),
            _ => self.choose("Basic", "基本"),
        }
    }

    /// Returns a field's title, prefixed with the titles of its nested groups. The top-level group,
    /// and groups that the title already names, are omitted.
    pub(crate) fn long_title(self, description: &ChartDescription, path: &str) -> String {
        let title = |path: &str| description.schema_at(path).map(|schema| self.title(schema));
        let own = title(path).unwrap_or_default();
        let groups = path.match_indices('.').skip(1);
        let mut titles: Vec<String> = groups
            .filter_map(|(index, _)| title(&path[..index]))
            .filter(|group| {
                let singular = group.strip_suffix('s').unwrap_or(group);
                !own.to_lowercase().contains(&singular.to_lowercase())
            })
            .collect();
        titles.push(own);
        titles.join(self.choose(": ", "："))
    }
}

fn text<'a>(schema: &'a Value, key: &str) -> &'a str {
    schema[key].as_str().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn what_goes_away_says_so_in_both_languages() {
        let schema = json!({
            "title": "Size", "x-title-zh": "容量", "x-unit": "MB", "description": "How large.", "x-help-zh": "大小。",
            "x-mutability": "online", "x-deprecated": { "since": "0.3.0", "replacement": "storage.size" },
        });
        assert_eq!(Language::English.title(&schema), "Size (MB)");
        assert_eq!(
            Language::English.help_and_change(&schema),
            "How large. Deprecated since 0.3.0: use storage.size. Changes apply without a restart."
        );
        assert_eq!(
            Language::Chinese.help_and_change(&schema),
            "大小。自 0.3.0 起不推荐使用，请改用 storage.size。更改随升级生效，不重启任何 Pod。"
        );
    }

    #[test]
    fn choices_say_what_they_mean() {
        let schema = json!({ "enum": ["A", "B"], "x-enum-help": ["The first.", ""], "x-enum-help-zh": ["一"] });
        assert_eq!(Language::English.choices(&schema), ["A – The first", "B"]);
        assert_eq!(Language::Chinese.choices(&schema), ["A – 一", "B"]);
    }
}
