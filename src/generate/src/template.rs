//! Renders template sources with minijinja. The delimiters are `<% %>`, `<< >>` and `<# #>`, so
//! that Helm's `{{ }}` passes through.

pub(crate) mod actions;
mod fold;
mod helpers;

use std::collections::BTreeMap;
use std::sync::Arc;

use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Kwargs, Serde, ValueKind};
use minijinja::{Environment, UndefinedBehavior};
use serde::Serialize;

pub(crate) use fold::tidy;
use helpers::{HelperCall, HelperTemplates};

/// The variables of a chart's template sources, converted once and shared by all sources.
pub(crate) struct RenderContext(minijinja::Value);

impl RenderContext {
    /// Converts a struct or map, whose members become the variables.
    pub(crate) fn of(members: impl Serialize) -> Self {
        Self(minijinja::Value::from(Serde(members)))
    }
}

/// Renders sources that may include and import each other by name.
pub(crate) struct Renderer {
    environment: Environment<'static>,
    helpers: Arc<HelperTemplates>,
}

impl Renderer {
    /// A renderer over the named sources of a chart. They can use these filters:
    ///
    /// - `helper(TOPIC, NAME, COMMENT, at=INDENT, ARGUMENT=EXPRESSION…)` moves a block to `_TOPIC.tpl` and includes it.
    ///   An argument that is false or empty is omitted.
    /// - `expression` turns a text with actions into a Helm expression, and `expressions` a list of them.
    pub(crate) fn new(
        chart: &'static str,
        sources: impl Iterator<Item = (&'static str, &'static str)>,
    ) -> Result<Self, minijinja::Error> {
        let mut environment = Environment::new();
        environment.set_syntax(
            SyntaxConfig::builder()
                .block_delimiters("<%", "%>")
                .variable_delimiters("<<", ">>")
                .comment_delimiters("<#", "#>")
                .trim_blocks(true)
                .lstrip_blocks(true)
                .keep_trailing_newline(true)
                .build()?,
        );
        environment.set_undefined_behavior(UndefinedBehavior::Strict);
        environment.set_auto_escape_callback(|_| minijinja::AutoEscape::None);
        let helpers = Arc::new(HelperTemplates::default());
        let shared = Arc::clone(&helpers);
        let helper = move |block: &str, topic: &str, name: &str, comment: &str, given: Kwargs| {
            let mut arguments = Vec::new();
            for key in given.args().filter(|key| *key != "at") {
                let value: minijinja::Value = given.get(key)?;
                if value.is_true() || value.is_number() {
                    let text = if value.kind() == ValueKind::Bool {
                        "true".to_owned()
                    } else {
                        value.to_string()
                    };
                    arguments.push((key.to_owned(), text));
                }
            }
            let (name, indent) = (format!("{chart}.{name}"), given.get("at")?);
            shared.include(
                block,
                HelperCall {
                    name,
                    topic,
                    comment,
                    arguments,
                    indent,
                },
            )
        };
        environment.add_filter("helper", helper);
        environment.add_filter("expression", helpers::expression);
        environment.add_filter("expressions", |texts: Vec<String>| {
            let items: Vec<String> = texts.iter().map(|text| helpers::expression(text)).collect();
            if items.is_empty() {
                String::new()
            } else {
                format!("list {}", items.join(" "))
            }
        });
        for (name, source) in sources {
            environment.add_template(name, source)?;
        }
        Ok(Self {
            environment,
            helpers,
        })
    }

    /// Returns the `_TOPIC.tpl` files, by path, with the blocks that the `helper` filter has
    /// extracted from the sources rendered so far.
    pub(crate) fn helper_files(&self) -> BTreeMap<String, String> {
        self.helpers.files()
    }

    /// Renders a named source.
    pub(crate) fn named(
        &self,
        name: &str,
        context: &RenderContext,
    ) -> Result<String, minijinja::Error> {
        self.environment
            .get_template(name)?
            .render(context.0.clone())
    }

    /// Renders template text that is not registered as a named source.
    pub(crate) fn text(
        &self,
        source: &str,
        context: impl Serialize,
    ) -> Result<String, minijinja::Error> {
        self.environment.render_str(source, Serde(context))
    }
}
