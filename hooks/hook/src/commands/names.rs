//! The releases and namespaces that shell completion offers.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::Duration;

use clap::Command;
use k8s_openapi::api::core::v1::Namespace;
use midships_client_kubernetes::{Client, ContextSelection};
use midships_model::model::release_reference;
use midships_questions_releases::releases;

use crate::kubernetes::connection::runtime;
use crate::kubernetes::lookup::UserKubernetesClient;

/// How long completion waits for the cluster.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Marks the word to complete, so that the parser tells which argument it is.
const CURSOR: char = '\0';
/// The commands that only take releases of the charts whose names start with their own.
const PRODUCTS: [&str; 3] = ["rabbitmq", "redis", "rocketmq"];

/// The names that can complete a command line, and where to find them.
pub(super) struct WantedNames {
    /// Whether namespaces are wanted, instead of releases.
    pub is_namespace: bool,
    /// The start of the name.
    pub typed: String,
    /// The start of the name of a release's chart.
    pub product: &'static str,
    pub namespace: Option<String>,
    pub selection: ContextSelection,
}

impl WantedNames {
    /// Parses the words after the program's name. Returns `None` unless the last is a release or a namespace.
    pub(crate) fn of(program: Command, words: &[String]) -> Option<Self> {
        let (last, earlier) = words.split_last()?;
        if last.starts_with('-') && !last.contains('=') {
            return None;
        }
        let words = earlier.iter().cloned().chain([format!("{last}{CURSOR}")]);
        let words = words.map(|word| word.replace(['\'', '"'], ""));
        let parser = program.no_binary_name(true).ignore_errors(true);
        let matches = parser.clone().try_get_matches_from(words).ok()?;
        let (mut command, mut own) = (&parser, &matches);
        while let Some((name, inner)) = own.subcommand() {
            (command, own) = (command.find_subcommand(name)?, inner);
        }
        let value = |id: &str| {
            let mut values = [own, &matches].into_iter();
            values.find_map(|it| it.try_get_raw(id).ok()??.next_back()?.to_str())
        };
        let typed = |id: &str| value(id)?.strip_suffix(CURSOR);
        let mut releases = command.get_arguments().filter(|it| {
            it.get_id() == "release" || it.get_value_names().is_some_and(|all| all == ["RELEASE"])
        });
        let release = releases.find_map(|it| typed(it.get_id().as_str()));
        let selection = ContextSelection {
            context: value("context").map(str::to_owned),
            kubeconfig: value("kubeconfig").map(|path| {
                let home = path.strip_prefix("~/").zip(std::env::var_os("HOME"));
                home.map_or_else(
                    || PathBuf::from(path),
                    |(rest, home)| Path::new(&home).join(rest),
                )
            }),
            ..ContextSelection::default()
        };
        let product = PRODUCTS
            .into_iter()
            .find(|it| matches.subcommand_name() == Some(it));
        Some(Self {
            is_namespace: release.is_none(),
            // With --servers, the first positional argument is a key.
            typed: release
                .filter(|_| value("servers").is_none())
                .or(typed("namespace"))?
                .to_owned(),
            product: product.unwrap_or_default(),
            namespace: release.and(value("namespace")).map(str::to_owned),
            selection,
        })
    }

    /// Asks the cluster. The list is empty after an error or the timeout.
    pub(crate) fn list(self) -> Vec<String> {
        let (sender, receiver) = mpsc::channel();
        // A credential plugin or a name lookup blocks its thread, so only another one can time out.
        std::thread::spawn(move || {
            let names = runtime().ok().and_then(|it| it.block_on(self.query()));
            let names = names.into_iter().flatten();
            sender.send(names.filter(|it| it.starts_with(&self.typed)).collect())
        });
        receiver.recv_timeout(TIMEOUT).unwrap_or_default()
    }

    async fn query(&self) -> Option<BTreeSet<String>> {
        self.selection.clone().make_current();
        let client = Client::connect(self.namespace.as_deref()).await.ok()?;
        if self.is_namespace {
            let request = http::Request::get("/api/v1/namespaces").body(Vec::new());
            let list = client.request::<k8s_openapi::List<Namespace>>("Namespaces", request.ok()?);
            let items = list.await.ok()?.items.into_iter();
            return Some(items.filter_map(|it| it.metadata.name).collect());
        }
        let api = UserKubernetesClient::of(client);
        let found = releases(&api, Some(api.client.namespace())).await.ok()?;
        let own = found
            .releases
            .iter()
            .filter(|it| it.chart.starts_with(self.product));
        let names = own.map(|it| release_reference(&it.chart, &it.name, &it.full_name));
        Some(names.collect())
    }
}
