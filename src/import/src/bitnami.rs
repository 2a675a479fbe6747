//! Mappings for the keys that all Bitnami charts share. Other charts have copied many of them.

use crate::deployment::is_name;
use crate::kubernetes::{image, pod, scheduling, storage};
use crate::prelude::*;
use crate::report::KeyImportStatus;
use crate::version::{Product, Series, bitnami_history, numbers};

pub(crate) const IGNORED: &str = "Bitnami's chart ignores this key here";
pub(crate) const PARENTS: &str = "read by the parent chart";

const ROOT: Table = &[
    (
        "enabled install deploy host hostname port url uri external* internal vhost db database",
        NotNeeded(PARENTS),
    ),
    (
        "common exampleValue kubeVersion apiVersions *ChecksumAnnotations usePasswordFile* global.security image.debug",
        NotNeeded("internal to Bitnami's chart"),
    ),
    (
        "nameOverride fullnameOverride",
        Changed("the new release needs its own names; extraServices keeps the address at cutover"),
    ),
    (
        "namespaceOverride",
        Changed("pass the namespace to helm install"),
    ),
    (
        "image.registry global.imageRegistry",
        With(registry, "imageRegistry"),
    ),
    (
        "image.pullSecrets global.imagePullSecrets *.image.pullSecrets",
        With(image::pull_secrets, ""),
    ),
    (
        "image.pullPolicy image.imagePullPolicy",
        To("server.image.pullPolicy"),
    ),
    ("image.repository", With(repository, "")),
    ("image.tag image.digest", Changed(image::OFFICIAL)),
    (
        "global.storageClass global.defaultStorageClass",
        With(default_class, "persistence.storage.className"),
    ),
    (
        "global.compatibility.openshift.adaptSecurityContext",
        Choice(
            "platform.openShift",
            &[
                ("auto", "Auto"),
                ("force", "Enabled"),
                ("disabled", "Disabled"),
            ],
        ),
    ),
    ("global", NotNeeded("a global value for other charts")),
    ("clusterDomain", With(cluster_domain, "clusterDomain")),
    ("commonLabels", To("commonLabels")),
    ("commonAnnotations", To("commonAnnotations")),
    (
        "secretAnnotations",
        Changed("annotate the copy of the Secret yourself"),
    ),
    (
        "extraDeploy extraObjects",
        Unsupported(
            "these objects can hold credentials and belong to the source's release; adapt them for extraManifests",
        ),
    ),
    (
        "diagnosticMode serviceBindings sysctl sysctlImage useExternalDNS",
        Optional,
    ),
    (
        "serviceBindings.enabled",
        With(connection_secret, "connectionSecret.enabled"),
    ),
    ("diagnosticMode useExternalDNS", Unsupported(NO_EQUIVALENT)),
    (
        "sysctl sysctlImage",
        Unsupported("the chart runs no privileged container; tune the nodes instead"),
    ),
    (
        "volumePermissions",
        NotNeeded("the chart sets volume ownership with fsGroup"),
    ),
    (
        "kubectl rbac.create rbacEnabled podSecurityPolicy",
        NotNeeded("the chart has its own RBAC rules and Jobs"),
    ),
    (
        "rbac",
        Unsupported("bind your own Role to serviceAccount.name"),
    ),
    ("serviceAccount", With(service_account, "")),
    ("pdb podDisruptionBudget", Group(pod::BUDGET, "")),
    ("metrics.enabled", To("metrics.enabled")),
    ("metrics", Optional),
    ("metrics", Group(METRICS, "")),
];

const METRICS: Table = &[
    (
        "serviceMonitor.default serviceMonitor.perObject serviceMonitor.detailed podMonitor prometheusRule",
        Optional,
    ),
    (
        "serviceMonitor.perObject serviceMonitor.detailed",
        Unsupported("add a ServiceMonitor for this endpoint to extraManifests"),
    ),
    (".", Group(MONITORING, "")),
    ("image", Changed(image::OWN_EXPORTER)),
    ("resources", With(pod::resources, "metrics.resources")),
    (
        "resourcesPreset",
        Changed("the exporter uses metrics.resources"),
    ),
    ("podLabels", To("server.pod.labels")),
    (
        "podAnnotations annotations",
        With(pod::annotations, "server.pod.annotations"),
    ),
    (
        "service.type",
        Only("ClusterIP", "metrics are not exposed outside the cluster"),
    ),
    (
        "service containerPorts port plugins *TargetHost *Probe *SecurityContext",
        Changed(pod::OWN_SCRAPING),
    ),
    (
        "command extra* env",
        Unsupported("the exporter cannot be customized"),
    ),
];

/// The Prometheus Operator resources: service monitors, pod monitors and alert rules.
pub(crate) const MONITORING: Table = &[
    (
        "serviceMonitor podMonitor",
        With(monitor, "metrics.serviceMonitor"),
    ),
    ("prometheusRule.enabled", With(alerts, "alerts.enabled")),
    (
        "prometheusRule.additionalLabels prometheusRule.extraLabels prometheusRule.labels",
        To("alerts.resourceLabels"),
    ),
    (
        "prometheusRule.namespace",
        Changed("created in the release's namespace"),
    ),
    (
        "prometheusRule.rules",
        Unsupported("adapt custom rules to the new labels, and add them to extraManifests"),
    ),
];

const MONITOR: Table = &[
    ("interval", With(interval, ".intervalSeconds")),
    (
        "labels additionalLabels extraLabels selector",
        To(".labels"),
    ),
    ("namespace", Changed("created in the release's namespace")),
    (
        "enabled port scrapeTimeout timeout",
        Changed(pod::OWN_SCRAPING),
    ),
    (
        "honorLabels *Limit path telemetryPath disableAPICheck",
        Only("false /metrics", NO_EQUIVALENT),
    ),
    (
        "*elings *ellings *Labels jobLabel tlsConfig additionalEndpoints annotations params",
        Unsupported(NO_EQUIVALENT),
    ),
];

/// The mapping table for the section of a Bitnami chart's values that describes the server pods.
const WORKLOAD: Table = &[
    (".", Group(pod::POD, ".")),
    ("extraEnvVarsCM", With(environment_source, "configMapRef")),
    ("extraEnvVarsSecret", With(environment_source, "secretRef")),
    ("serviceAccount", With(service_account, "")),
    ("pdb", Group(pod::BUDGET, "")),
    (
        "containerPorts port busPort",
        NotNeeded("clients use the ports of the Service"),
    ),
    (
        "kind",
        Only("StatefulSet Deployment", "the chart runs a StatefulSet"),
    ),
    (
        "statefulset.updateStrategy statefulset.rollingUpdatePartition",
        NotNeeded(pod::OWN_ORDER),
    ),
    (
        "annotations statefulset*",
        Unsupported("only commonLabels and commonAnnotations apply to StatefulSets"),
    ),
];

/// The CPU and memory request, and the CPU and memory limit, of each `resourcesPreset`.
const PRESETS: [(&str, [&str; 4]); 7] = [
    ("nano", ["100m", "128Mi", "150m", "192Mi"]),
    ("micro", ["250m", "256Mi", "375m", "384Mi"]),
    ("small", ["500m", "512Mi", "750m", "768Mi"]),
    ("medium", ["500m", "1Gi", "750m", "1536Mi"]),
    ("large", ["1", "2Gi", "1500m", "3Gi"]),
    ("xlarge", ["1", "3Gi", "3", "6Gi"]),
    ("2xlarge", ["1", "3Gi", "6", "12Gi"]),
];

/// The Helm release that is being imported.
pub(crate) struct ImportedRelease<'a> {
    pub context: &'a ImportContext<'a>,
    /// The prefix of the release's object names. It contains the placeholder `RELEASE` if the
    /// release name is unknown.
    pub full_name: String,
    chart: &'static str,
    /// Whether the chart version has a default `resourcesPreset`.
    has_presets: bool,
}

impl<'a> ImportedRelease<'a> {
    /// Describes a release of a Bitnami chart, and sets the server `version` in the generated
    /// values. If the input states no version, the fallback is `assumed`, which callers pass when
    /// the keys reveal an old chart, or else the last version that the chart shipped.
    pub(crate) fn new(
        draft: &mut ValuesDraft,
        context: &'a ImportContext<'a>,
        chart: &'static str,
        assumed: Option<Series>,
    ) -> Self {
        let root = context.root();
        let repository = root.at("image.repository").text();
        let product = Product::of(&format!("{chart} {repository}"));
        let history = bitnami_history(chart);
        // Pad the version, so that a range such as `17.x` resolves to its newest release.
        let chart_version = [&context.chart_version[..], &[u32::MAX]].concat();
        let shipped = history
            .iter()
            .rfind(|row| row.0 <= &chart_version[..])
            .map(|row| row.1)
            .unwrap_or_default();
        let tag = root.at("image.tag");
        let (key, stated) = match product.series(&numbers(&tag.text())) {
            // Bitnami's last charts use the image tag `latest`, so their chart version implies no
            // server version.
            None if tag.is_empty()
                && !context.chart_version.is_empty()
                && !follows_latest(chart, chart_version[0]) =>
            {
                (context.deployment.chart_version.clone(), Some(shipped))
            }
            stated => (tag, stated),
        };
        let series = context.set_version(draft, product, &key, stated, assumed.unwrap_or(shipped));
        let (first_chart, first_series) = match chart {
            "redis" => (19, (7, 4)),
            "redis-cluster" => (10, (7, 4)),
            "rabbitmq" => (13, (3, 13)),
            _ => (0, (0, 0)),
        };
        let has_presets = context
            .chart_version
            .first()
            .map_or(series >= first_series && assumed.is_none(), |major| {
                *major >= first_chart
            });

        Self {
            has_presets,
            ..Self::named(context, chart)
        }
    }

    /// Like `new`, for a chart that is not Bitnami's. `assumed` is the major and minor server
    /// version to use if the image tag states none.
    pub(crate) fn other(
        draft: &mut ValuesDraft,
        context: &'a ImportContext<'a>,
        chart: &'static str,
        assumed: Series,
    ) -> Self {
        const POLICY: Table = &[
            (
                "allowExternal",
                Only("true", "list the clients in networkPolicy.clients"),
            ),
            (
                "ingress* extraIngress",
                Unsupported("list the clients in networkPolicy.clients"),
            ),
            (
                "egress egressRules",
                Unsupported("use networkPolicy.egress"),
            ),
            ("egressEnabled", Only("true", "use networkPolicy.egress")),
        ];
        let root = context.root();
        let product = Product::of(&format!("{chart} {}", root.at("image.repository").text()));
        let tag = root.at("image.tag");
        context.set_version(
            draft,
            product,
            &tag,
            product.series(&numbers(&tag.text())),
            assumed,
        );
        if root.at("networkPolicy.enabled").boolean() != Some(false) {
            apply(draft, &root.child("networkPolicy"), POLICY, "");
        }
        Self::named(context, chart)
    }

    fn named(context: &'a ImportContext<'a>, chart: &'static str) -> Self {
        let root = context.root();
        let names = [
            root.child("nameOverride").text(),
            context.deployment.alias.to_lowercase(),
        ];
        let name = names
            .iter()
            .find(|name| is_name(name))
            .map_or(chart, String::as_str);
        let full_name = match (
            root.child("fullnameOverride").text(),
            context.name().unwrap_or("RELEASE"),
        ) {
            (full, _) if is_name(&full) => full,
            (_, release) if release.contains(name) => release.to_owned(),
            (_, release) => format!("{release}-{name}"),
        };
        Self {
            context,
            full_name,
            chart,
            has_presets: false,
        }
    }

    /// Maps the section of the input values that describes the server pods.
    pub(crate) fn workload(&self, draft: &mut ValuesDraft, section: &InputKey) {
        let default = match self.chart {
            _ if !self.has_presets => "none",
            "rabbitmq" => "micro",
            _ => "nano",
        };
        preset(draft, section, "server", default);
        scheduling::presets(draft, section, "server");
        apply(draft, section, WORKLOAD, "server");
    }

    /// Points `authentication.secretName` at the user's existing Secret, or else at a copy of the
    /// Secret that Bitnami's chart created.
    pub(crate) fn password(
        &self,
        draft: &mut ValuesDraft,
        password: &InputKey,
        secret: &InputKey,
        secret_key: &InputKey,
        default_key: &str,
    ) {
        draft.set(
            "authentication.secretKey",
            default_key,
            &InputKey::default(),
        );
        if secret.is_empty() {
            let copy = self.context.copy_secret(draft, &self.full_name);
            draft.change(
                "authentication.secretName",
                copy,
                password,
                "the password is read from a copy of the source's Secret",
            );
            secret_key.not_needed("applies only to an existing Secret");
        } else {
            draft.copy("authentication.secretName", secret);
            if !secret_key.is_empty() {
                draft.copy("authentication.secretKey", secret_key);
            }
            password.not_needed("the existing Secret takes precedence");
        }
    }

    /// Maps the top-level keys that all Bitnami charts have. Call it after applying the mapping
    /// tables of the specific chart.
    pub(crate) fn common(&self, draft: &mut ValuesDraft) {
        self.network_policy(draft, &self.context.root().child("networkPolicy"));
        apply(draft, self.context.root(), ROOT, "");
        let is_external = draft.assignments.iter().any(|one| {
            is_one_of(
                &one.field,
                "outside.type outside.nodePorts outside.loadBalancers haproxy.service.type",
            )
        });
        let open = self.context.root().at("networkPolicy.allowExternal");
        if is_external
            && draft.assigned("outside.sourceRanges[]").is_none()
            && open.boolean() == Some(false)
        {
            open.revise(
                KeyImportStatus::Unsupported,
                "",
                "an external Service admits every client; set its sourceRanges",
            );
        }
    }

    fn network_policy(&self, draft: &mut ValuesDraft, policy: &InputKey) {
        draft.copy("networkPolicy.enabled", &policy.child("enabled"));
        if draft.get("networkPolicy.enabled") == false {
            return;
        }
        let open = policy.child("allowExternal");
        if open.switch(true) {
            open.changed(
                "all pods in the cluster may connect; other clients need an external Service",
            );
            apply(
                draft,
                policy,
                &[(
                    "ingress* extraIngress additionalRules",
                    NotNeeded("all pods may connect"),
                )],
                "",
            );
        } else {
            if self.full_name.contains("RELEASE") {
                open.unsupported(
                    "the client label contains the source's release name; pass --release",
                );
            }
            draft.set(
                "networkPolicy.clients[]",
                json!({"pods": {format!("{}-client", self.full_name): "true"}}),
                &open,
            );
            let [namespaces, pods, local] = [
                "ingressNSMatchLabels",
                "ingressNSPodMatchLabels",
                "ingressPodMatchLabels",
            ]
            .map(|name| policy.child(name));
            let labels = |key: &InputKey| {
                key.fields()
                    .into_iter()
                    .map(|(name, value)| (name, value.text()))
                    .collect::<Value>()
            };
            if namespaces.is_empty() {
                pods.unsupported("this admits such pods only from the release's namespace; add the others to networkPolicy.clients");
            }
            for (namespaces, pods) in [(namespaces, pods), (InputKey::default(), local)] {
                let both = namespaces.nested("namespaces").merged(&pods.nested("pods"));
                if !both.is_empty() {
                    draft.set(
                        "networkPolicy.clients[]",
                        json!({"namespaces": labels(&namespaces), "pods": labels(&pods)}),
                        &both,
                    );
                }
            }
        }
        let egress = policy.child("allowExternalEgress");
        if egress.is_given() {
            draft.set(
                "networkPolicy.egress.enabled",
                !egress.switch(true),
                &egress,
            );
        }
        apply(draft, policy, POLICY, "");
    }
}

const POLICY: Table = &[
    ("extraEgress", To("networkPolicy.egress.extraRules")),
    (
        "kubeAPIServerPorts",
        NotNeeded("the chart allows its own API access"),
    ),
    (
        "metrics.* addExternalClientAccess",
        Only("true", NO_EQUIVALENT),
    ),
    (
        "extraIngress additionalRules",
        Unsupported("list the clients in networkPolicy.clients"),
    ),
];

fn follows_latest(chart: &str, major: u32) -> bool {
    major
        > match chart {
            "redis" => 23,
            "redis-cluster" => 13,
            "rabbitmq" => 16,
            _ => 4,
        }
}

/// Applies a section's `resourcesPreset`, unless it has `resources`.
pub(crate) fn preset(draft: &mut ValuesDraft, section: &InputKey, component: &str, default: &str) {
    let key = section.child("resourcesPreset").or(default);
    if !section.child("resources").fields().is_empty() {
        key.not_needed("resources takes precedence");
    } else if let Some((name, amounts)) = PRESETS.iter().find(|preset| key.is(preset.0)) {
        key.mapped(&format!("{component}.resources"));
        let note = if key.is_given() {
            String::new()
        } else {
            format!("Bitnami's default preset, {name}")
        };
        for (field, amount) in [
            "requests.cpu",
            "requests.memory",
            "limits.cpu",
            "limits.memory",
        ]
        .iter()
        .zip(amounts)
        {
            draft.change(
                &format!("{component}.resources.{field}"),
                *amount,
                &key,
                &note,
            );
        }
    } else if key.is("none") {
        key.changed("the chart always sets a memory limit");
    }
}

/// Maps a section's `persistence` and its PVC retention policy.
pub(crate) fn persistence(draft: &mut ValuesDraft, section: &InputKey, group: &str) {
    const RETENTION: Table = &[
        ("persistentVolumeClaimRetentionPolicy", Optional),
        (
            "persistentVolumeClaimRetentionPolicy",
            Group(storage::RETENTION, "."),
        ),
    ];
    let (key, enabled) = (
        section.child("persistence"),
        section.at("persistence.enabled"),
    );
    if enabled.switch(group != "sentinels.storage") {
        draft.set(&format!("{group}.mode"), "StorageClass", &enabled);
    } else if storage::ephemeral(draft, &enabled, group) {
        apply(draft, &key, storage::EMPTY_DIR, group);
        key.not_needed("persistence is disabled");
    }
    apply(
        draft,
        &key,
        &[
            (".", Group(storage::CLAIM, ".")),
            ("medium sizeLimit", NotNeeded("applies only to an emptyDir")),
        ],
        group,
    );
    apply(draft, section, RETENTION, group);
}

fn registry(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    if is_one_of(
        &key.text(),
        "docker.io *.docker.io public.ecr.aws* quay.io ghcr.io *bitnami* REGISTRY_NAME",
    ) {
        key.not_needed("the official images are on Docker Hub");
    } else {
        draft.change(
            field,
            key.text().trim_end_matches('/'),
            key,
            "the registry must also hold the official images and the hook image",
        );
    }
}

fn repository(_: &mut ValuesDraft, key: &InputKey, _: &str) {
    if is_one_of(&key.text(), "*redis *valkey *-cluster *rabbitmq") {
        key.changed(image::OFFICIAL);
    }
    key.unsupported("rebuild a custom image from the official one, and set server.image");
}

/// Maps Bitnami's global storage class. `global.storageClass` overrides a volume's own class, while
/// `global.defaultStorageClass` applies only to a volume without one.
fn default_class(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    if draft.assigned(field).is_none() || key.path().ends_with(".storageClass") {
        draft.copy(field, key);
    }
    key.not_needed("the volume has its own storage class");
}

fn cluster_domain(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    if draft.default_of(field).is_null() {
        key.not_needed("a single server needs no cluster domain");
    } else {
        draft.copy(field, key);
    }
}

fn connection_secret(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    draft.change(field, true, key, "the Secret is named FULLNAME-connection");
}

fn alerts(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    draft.change(field, true, key, "enables the chart's own alert rules");
}

fn service_account(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    let (create, name) = (key.child("create"), key.child("name"));
    if !create.switch(true) && !name.is_empty() {
        draft.copy("serviceAccount.name", &name);
        create.mapped("serviceAccount.name");
    }
    apply(
        draft,
        key,
        &[
            ("annotations", To("serviceAccount.annotations")),
            (
                "name",
                Changed(
                    "the source's release owns this ServiceAccount, so the chart creates another",
                ),
            ),
            (
                "create automount*",
                NotNeeded("the chart creates its own ServiceAccount"),
            ),
        ],
        "",
    );
}

fn environment_source(draft: &mut ValuesDraft, key: &InputKey, kind: &str) {
    draft.change(
        "server.pod.envFrom[]",
        json!({kind: {"name": key.text()}}),
        key,
        "variables for Bitnami's start scripts have no effect",
    );
    if draft.chart == "rabbitmq" {
        draft.step("Remove the RABBITMQ_* settings from the sources in server.pod.envFrom. The official image does not start with several of them.");
    }
}

fn monitor(draft: &mut ValuesDraft, key: &InputKey, group: &str) {
    let endpoints = [key.clone(), key.child("default")];
    let Some(enabled) = endpoints
        .iter()
        .map(|one| one.child("enabled"))
        .find(|enabled| enabled.switch(false))
    else {
        return key.not_needed("disabled in the source");
    };
    let note = if key.path().ends_with("podMonitor") {
        "the chart creates a ServiceMonitor instead"
    } else {
        ""
    };
    draft.change(&format!("{group}.enabled"), true, &enabled, note);
    for endpoint in &endpoints {
        apply(draft, endpoint, MONITOR, group);
    }
}

fn interval(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    match crate::units::seconds(&key.text()) {
        Some(seconds) => draft.set(field, seconds, key),
        None => key.unsupported("expected a duration such as 30s"),
    }
}
