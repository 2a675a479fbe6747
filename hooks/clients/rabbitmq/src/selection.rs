//! Reads selected definitions. Memory use depends on the selection, not on the size of the cluster.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::definitions::{Definitions, Id};
use crate::{Client, Error, INTERNAL_USER};

/// Up to this many objects are read with one request each, which costs the node less than listing
/// all of them.
const FEW: usize = 200;

/// The name of the section of a definitions export that lists objects of this kind.
fn section(id: &Id) -> &'static str {
    match id {
        Id::Parameter(_) => "global_parameters",
        Id::Vhost(_) => "vhosts",
        Id::User(_) => "users",
        Id::Permission(..) => "permissions",
        Id::TopicPermission(..) => "topic_permissions",
        Id::Upstream(..) | Id::Shovel(..) => "parameters",
        Id::Policy(..) => "policies",
        Id::Exchange(..) => "exchanges",
        Id::Queue(..) => "queues",
        Id::Binding(_) => "bindings",
    }
}

/// Keeps the fields that are needed to declare an object.
fn compact(id: &Id, mut fields: Value) -> Value {
    match id {
        Id::Binding(_) => Value::Null,
        Id::Queue(..) => {
            let kind = fields["type"].take();
            let mut arguments = fields["arguments"].as_object().cloned().unwrap_or_default();
            arguments.entry("x-queue-type").or_insert(kind);
            json!({"durable": fields["durable"], "auto_delete": fields["auto_delete"], "arguments": arguments})
        }
        _ => fields,
    }
}

impl Client {
    async fn select(
        &self,
        address: &str,
        section: &str,
        path: &[&str],
        keep: impl Fn(&Id) -> bool,
    ) -> Result<Definitions, Error> {
        let mut query = vec![("disable_stats", "true")];
        if section == "queues" {
            query.push(("columns", "vhost,name,type,durable,auto_delete,arguments"));
        }
        let mut found = Definitions::new();
        self.for_each(address, path, &query, |fields| {
            if let Some(id) = Id::of(section, &fields).filter(&keep) {
                let fields = compact(&id, fields);
                found.insert(id, fields);
            }
        })
        .await?;
        Ok(found)
    }

    async fn select_sections(
        &self,
        address: &str,
        sections: &[&str],
        keep: impl Fn(&Id) -> bool,
    ) -> Result<Definitions, Error> {
        let mut found = Definitions::new();
        for section in sections {
            found.extend(
                self.select(address, section, &[&section.replace('_', "-")], &keep)
                    .await?,
            );
        }
        Ok(found)
    }

    /// Reads the virtual hosts, the permissions of midships' own RabbitMQ user, and the global
    /// parameters of midships.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn bookkeeping(&self, address: &str) -> Result<Definitions, Error> {
        let sections = ["global_parameters", "vhosts", "permissions"];
        self.select_sections(address, &sections, |id| match id {
            Id::Parameter(name) => name.starts_with("midships-"),
            Id::Permission(_, user) => user == INTERNAL_USER,
            _ => true,
        })
        .await
    }

    /// Reads the objects in `ids`, and omits those that do not exist. The fields of a binding are
    /// null.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn objects(&self, address: &str, ids: &BTreeSet<Id>) -> Result<Definitions, Error> {
        let (mut sections, mut targets) = (BTreeSet::new(), BTreeSet::new());
        for id in ids {
            match id {
                Id::Binding(binding) => targets.insert(binding.target()),
                _ => sections.insert(section(id)),
            };
        }
        let keep = |id: &Id| ids.contains(id);
        let mut found = self.bindings_to(address, &targets, keep).await?;
        found.extend(
            self.select_sections(address, &Vec::from_iter(sections), keep)
                .await?,
        );
        Ok(found)
    }

    /// Reads the bindings whose destination is in `targets` and that `keep` accepts, except those
    /// of the default exchange.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn bindings_to(
        &self,
        address: &str,
        targets: &BTreeSet<Id>,
        keep: impl Fn(&Id) -> bool,
    ) -> Result<Definitions, Error> {
        let keep = |id: &Id| match id {
            Id::Binding(binding) => {
                !binding.source.is_empty() && targets.contains(&binding.target()) && keep(id)
            }
            _ => false,
        };
        if targets.len() > FEW {
            return self.select_sections(address, &["bindings"], keep).await;
        }
        let mut found = Definitions::new();
        for target in targets {
            let path = match target {
                Id::Queue(vhost, name) => vec!["queues", vhost, name, "bindings"],
                Id::Exchange(vhost, name) => {
                    vec!["exchanges", vhost, name, "bindings", "destination"]
                }
                _ => continue,
            };
            match self.select(address, "bindings", &path, keep).await {
                Err(error) if error.status() == Some(404) => {}
                bindings => found.extend(bindings?),
            }
        }
        Ok(found)
    }
}
