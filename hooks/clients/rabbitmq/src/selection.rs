//! Reads selected definitions. Memory use depends on the selection, not on the size of the cluster.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::definitions::{DefinitionId, Definitions};
use crate::{Client, Error, INTERNAL_USER};

/// Up to this many objects are read with one request each, which costs the node less than listing
/// all of them.
const FEW: usize = 200;

/// The name of the section of a definitions export that lists objects of this kind.
fn section(id: &DefinitionId) -> &'static str {
    match id {
        DefinitionId::Parameter(_) => "global_parameters",
        DefinitionId::Vhost(_) => "vhosts",
        DefinitionId::User(_) => "users",
        DefinitionId::Permission(..) => "permissions",
        DefinitionId::TopicPermission(..) => "topic_permissions",
        DefinitionId::Upstream(..) | DefinitionId::Shovel(..) | DefinitionId::DeliveryPolicy(_) => {
            "parameters"
        }
        DefinitionId::Policy(..) => "policies",
        DefinitionId::Exchange(..) => "exchanges",
        DefinitionId::Queue(..) => "queues",
        DefinitionId::Binding(_) => "bindings",
    }
}

/// Keeps the fields that are needed to declare an object.
fn compact(id: &DefinitionId, mut fields: Value) -> Value {
    match id {
        DefinitionId::Binding(_) => Value::Null,
        DefinitionId::Queue(..) => {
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
        keep: impl Fn(&DefinitionId) -> bool,
    ) -> Result<Definitions, Error> {
        let mut query = vec![("disable_stats", "true")];
        if section == "queues" {
            query.push(("columns", "vhost,name,type,durable,auto_delete,arguments"));
        }
        let mut found = Definitions::new();
        self.for_each(address, path, &query, |fields| {
            if let Some(id) = DefinitionId::of(section, &fields).filter(&keep) {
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
        keep: impl Fn(&DefinitionId) -> bool,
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
            DefinitionId::Parameter(name) => name.starts_with("midships-"),
            DefinitionId::Permission(_, user) => user == INTERNAL_USER,
            _ => true,
        })
        .await
    }

    /// Reads the objects in `ids`, and omits those that do not exist. The fields of a binding are
    /// null.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn objects(
        &self,
        address: &str,
        ids: &BTreeSet<DefinitionId>,
    ) -> Result<Definitions, Error> {
        let (mut sections, mut targets) = (BTreeSet::new(), BTreeSet::new());
        for id in ids {
            match id {
                DefinitionId::Binding(binding) => targets.insert(binding.target()),
                _ => sections.insert(section(id)),
            };
        }
        let keep = |id: &DefinitionId| ids.contains(id);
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
        targets: &BTreeSet<DefinitionId>,
        keep: impl Fn(&DefinitionId) -> bool,
    ) -> Result<Definitions, Error> {
        let keep = |id: &DefinitionId| match id {
            DefinitionId::Binding(binding) => {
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
                DefinitionId::Queue(vhost, name) => vec!["queues", vhost, name, "bindings"],
                DefinitionId::Exchange(vhost, name) => {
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
