//! The values of the chart `midships-console`: the server that shows releases over HTTP, and the ways to it.

pub mod rules;

use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};

use crate::fields::deployment::DeploymentPod;
use crate::fields::network::{HOST_OR_EMPTY_PATTERN, NetworkPolicy, ServiceType};
use crate::fields::{
    Bytes, Cpu, IMAGE_REGISTRY_PATTERN, Image, Limits, NAME_OR_EMPTY_PATTERN, NAME_PATTERN,
    PullPolicy, Requests, Resources, annotations_schema, labels_schema, reword, rolled_out,
};
use crate::model::ChartValues;
use crate::rules::Rule;

/// The chart's name.
pub const CHART: &str = "midships-console";
/// A path without an end, such as `/console`; or nothing.
pub const PREFIX_PATTERN: &str = "^(/[A-Za-z0-9_-]+)*$";
/// The name of a header (RFC 9110, section 5.1, without the characters that nobody uses); or nothing.
pub const HEADER_PATTERN: &str = "^[A-Za-z0-9-]*$";

/// What one pod takes on.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ServerLimits {
    /// Connections that a pod serves at a time. Others wait.
    #[schemars(title = "Connections", range(min = 10, max = 100_000))]
    #[schemars(extend("x-title-zh" = "连接数", "x-help-zh" = "每个 Pod 同时处理的连接数，超出的连接等待。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub connections: u32,
    /// Callers who watch a release or follow a log at a pod at a time. Others are told to come back.
    #[schemars(title = "Watchers", range(min = 1, max = 100_000))]
    #[schemars(extend("x-title-zh" = "观察者", "x-help-zh" = "每个 Pod 上同时观察发布或跟随日志的调用者数量，超出者须稍后再试。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub watchers: u32,
    /// Requests that one address may make at a pod in a second; those of ten seconds may come at once. Behind a proxy all callers have its address.
    #[schemars(title = "Requests a second", range(min = 1, max = 100_000))]
    #[schemars(extend("x-title-zh" = "每秒请求数", "x-help-zh" = "单个地址每秒可向一个 Pod 发出的请求数；十秒的配额可一次用完。经过代理时，所有调用者共用代理的地址。", "x-level" = "expert", "x-mutability" = "restart"))]
    pub requests_per_second: u32,
    /// The largest body of a request, such as manifests that are post-rendered.
    #[schemars(title = "Size of requests", range(min = 1, max = 64))]
    #[schemars(extend("x-title-zh" = "请求大小", "x-help-zh" = "请求正文的最大大小，例如需要后处理的清单。", "x-unit" = "MiB", "x-level" = "expert", "x-mutability" = "restart"))]
    pub body_mebibytes: u32,
    /// How long a request may take, unless something is watched or followed.
    #[schemars(title = "Time of requests", range(min = 5, max = 600))]
    #[schemars(extend("x-title-zh" = "请求时限", "x-help-zh" = "请求允许的时间，观察和跟随除外。", "x-unit" = "s", "x-level" = "expert", "x-mutability" = "restart"))]
    pub request_seconds: u32,
}

/// The server.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Console {
    /// How many pods there are. Each serves by itself; none keeps anything.
    #[schemars(title = "Pods", range(min = 1, max = 20))]
    #[schemars(extend("x-title-zh" = "Pod 数量", "x-help-zh" = "Pod 的数量。每个 Pod 独立服务，不保存任何状态。", "x-level" = "basic", "x-mutability" = "online"))]
    pub replicas: u32,
    /// Namespaces whose releases are listed for those who may not list the releases of all. Whoever signs in with a service account sees
    /// those of its own namespace in any case, and nobody sees what Kubernetes does not show to them.
    #[schemars(title = "Namespaces", inner(regex(pattern = NAME_PATTERN), length(max = 63)), length(max = 500), extend("uniqueItems" = true))]
    #[schemars(extend("x-title-zh" = "命名空间", "x-help-zh" = "为无权列出全部发布的调用者列出哪些命名空间的发布。服务账号总能看到其所在的命名空间；任何人都只能看到 Kubernetes 允许其看到的内容。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub namespaces: Vec<String>,
    /// The path under which a proxy hands requests on, such as `/console`. Empty: none.
    #[schemars(title = "Path prefix", regex(pattern = PREFIX_PATTERN), length(max = 200))]
    #[schemars(extend("x-title-zh" = "路径前缀", "x-help-zh" = "代理转发请求所用的路径，如 /console。空表示没有前缀。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub path_prefix: String,
    /// Header in which a reverse proxy that people sign in at hands on their token, such as `X-Forwarded-Access-Token`. Empty: none is
    /// read. Only such a proxy may reach the server then: anybody else could set the header as well.
    #[schemars(title = "Token header", regex(pattern = HEADER_PATTERN), length(max = 100))]
    #[schemars(extend("x-title-zh" = "令牌请求头", "x-help-zh" = "登录代理转交用户令牌所用的请求头，如 X-Forwarded-Access-Token。空表示不读取。启用后只应允许该代理访问服务器，因为其他人也能设置此请求头。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub token_header: String,
    /// A `ConfigMap` of the same namespace with the policies of post-rendering: its key `NAME.yaml` is the policy NAME. Empty: there are
    /// none. Pods read it when they start.
    #[schemars(title = "Policies", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "后处理策略", "x-help-zh" = "同一命名空间中保存后处理策略的 ConfigMap，键 NAME.yaml 即策略 NAME。空表示没有策略。Pod 启动时读取。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub policies: String,
    /// A `ConfigMap` of the same namespace with files of offerings, by which the page shows the forms of releases that were made from them.
    /// Its keys are `NAME.yaml`, and the pictures that they name. Empty: there are none. Pods read it when they start.
    #[schemars(title = "Offerings", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-title-zh" = "服务目录", "x-help-zh" = "同一命名空间中保存服务目录文件的 ConfigMap，页面据此显示相应发布的表单。键为 NAME.yaml 及其引用的图片。空表示没有。Pod 启动时读取。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub offerings: String,
    /// What one pod takes on.
    #[schemars(title = "Limits", extend("x-title-zh" = "上限", "x-help-zh" = "每个 Pod 的处理上限。"))]
    pub limits: ServerLimits,
    /// Image of the server.
    #[schemars(title = "Image", extend("x-title-zh" = "镜像", "x-help-zh" = "服务器的镜像。"))]
    pub image: Image,
    /// CPU and memory of each pod.
    #[schemars(title = "Resources", extend("x-title-zh" = "资源", "x-help-zh" = "每个 Pod 的 CPU 和内存。"))]
    pub resources: Resources,
    /// Where the pods run, and what is added to them.
    #[schemars(title = "Pod", extend("x-title-zh" = "Pod", "x-help-zh" = "Pod 运行的位置及附加内容。"))]
    pub pod: DeploymentPod,
}

/// The Service by which the server is reached.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Service {
    /// From where the server is reached without an Ingress or a Gateway. Without `tlsSecretName` what goes over it is not encrypted, tokens
    /// among it: choose more than `ClusterIP` only where something before it speaks TLS.
    #[schemars(title = "Type")]
    #[schemars(extend("x-title-zh" = "类型", "x-help-zh" = "不经 Ingress 或 Gateway 时从哪里可以访问服务器。未设置 tlsSecretName 时流量（包括令牌）未加密：只有前面有 TLS 时才选择 ClusterIP 以外的类型。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub r#type: ServiceType,
    /// Secret of the type `kubernetes.io/tls` with the certificate by which the pods speak TLS themselves; one that is renewed is read by
    /// itself. Empty: they speak plain HTTP, and what is before them speaks TLS.
    #[schemars(title = "TLS secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "TLS 密钥", "x-help-zh" = "kubernetes.io/tls 类型的 Secret，Pod 用其证书直接提供 TLS，更新后自动重新读取。空表示使用明文 HTTP，由前面的组件提供 TLS。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub tls_secret_name: String,
}

/// The Ingress before the server.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Ingress {
    /// Whether the chart makes an Ingress.
    #[schemars(title = "Ingress")]
    #[schemars(extend("x-title-zh" = "启用", "x-help-zh" = "是否创建 Ingress。", "x-level" = "basic", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Class of the Ingress. Empty: the cluster's default one.
    #[schemars(title = "Class", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "类", "x-help-zh" = "Ingress 类。空表示集群默认。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub class_name: String,
    /// Host name by which people open the console.
    #[schemars(title = "Host", regex(pattern = HOST_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-required" = true, "x-title-zh" = "主机名", "x-help-zh" = "打开控制台所用的主机名。", "x-level" = "basic", "x-mutability" = "online"))]
    pub host: String,
    /// Secret with the certificate of that name. Tokens go over this connection, so that there has to be one.
    #[schemars(title = "TLS secret", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-required" = true, "x-widget" = "secret", "x-title-zh" = "TLS 密钥", "x-help-zh" = "保存该主机名证书的 Secret。令牌经此连接传输，因此必须填写。", "x-level" = "basic", "x-mutability" = "online"))]
    pub tls_secret_name: String,
    /// Annotations of the Ingress, by which its controller is configured.
    #[schemars(title = "Annotations", schema_with = "annotations_schema")]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "注解", "x-help-zh" = "Ingress 的注解，用于配置其控制器。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub annotations: BTreeMap<String, String>,
}

/// The route of a Gateway before the server.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Route {
    /// Whether the chart makes an `HTTPRoute`, which the cluster has to know. The listener of the Gateway speaks TLS.
    #[schemars(title = "Gateway route")]
    #[schemars(extend("x-title-zh" = "启用", "x-help-zh" = "是否创建 HTTPRoute（集群须支持 Gateway API）。TLS 由 Gateway 的监听器提供。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub enabled: bool,
    /// Name of the Gateway.
    #[schemars(title = "Gateway", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-required" = true, "x-title-zh" = "Gateway", "x-help-zh" = "Gateway 的名称。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub gateway: String,
    /// Namespace of the Gateway. Empty: that of the release.
    #[schemars(title = "Namespace of the Gateway", regex(pattern = NAME_OR_EMPTY_PATTERN), length(max = 63))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "Gateway 的命名空间", "x-help-zh" = "空表示本发布的命名空间。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub gateway_namespace: String,
    /// Host name by which people open the console. Empty: all of the Gateway's.
    #[schemars(title = "Host", regex(pattern = HOST_OR_EMPTY_PATTERN), length(max = 253))]
    #[schemars(extend("x-visible-if" = ".enabled == true", "x-title-zh" = "主机名", "x-help-zh" = "打开控制台所用的主机名。空表示 Gateway 的所有主机名。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub host: String,
}

/// Every value of the chart `midships-console`.
#[derive(Clone, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(transform = adapted)]
pub struct Values {
    /// Registry that goes before each image's repository. Empty: the repositories stand as they are.
    #[schemars(
        title = "Image registry",
        regex(pattern = IMAGE_REGISTRY_PATTERN),
        length(max = 255)
    )]
    #[schemars(extend("x-title-zh" = "镜像服务器", "x-help-zh" = "加在每个镜像仓库之前的服务器地址。", "x-level" = "basic", "x-mutability" = "restart"))]
    pub image_registry: String,
    /// Names of the Secrets with which images are pulled.
    #[schemars(title = "Pull secrets", inner(regex(pattern = NAME_PATTERN), length(max = 253)), extend("uniqueItems" = true))]
    #[schemars(extend("x-widget" = "secret", "x-title-zh" = "拉取密钥", "x-help-zh" = "拉取镜像所用 Secret 的名称。", "x-level" = "advanced", "x-mutability" = "restart"))]
    pub image_pull_secrets: Vec<String>,
    /// Labels that all objects get in addition, but not pods.
    #[schemars(title = "Labels of objects", schema_with = "labels_schema")]
    #[schemars(extend("x-title-zh" = "对象标签", "x-help-zh" = "所有对象（不含 Pod）的附加标签。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_labels: BTreeMap<String, String>,
    /// Annotations of all objects, but not of pods.
    #[schemars(title = "Annotations of objects", schema_with = "annotations_schema")]
    #[schemars(extend("x-title-zh" = "对象注解", "x-help-zh" = "所有对象（不含 Pod）的注解。", "x-level" = "advanced", "x-mutability" = "online"))]
    pub common_annotations: BTreeMap<String, String>,
    /// The server.
    #[schemars(title = "Console", extend("x-title-zh" = "控制台", "x-help-zh" = "服务器。"))]
    pub console: Console,
    /// The Service by which the server is reached.
    #[schemars(title = "Service", extend("x-title-zh" = "服务", "x-help-zh" = "访问服务器所用的 Service。"))]
    pub service: Service,
    /// The Ingress before the server.
    #[schemars(title = "Ingress", extend("x-title-zh" = "Ingress", "x-help-zh" = "服务器之前的 Ingress。"))]
    pub ingress: Ingress,
    /// The route of a Gateway before the server.
    #[schemars(title = "Gateway route", extend("x-title-zh" = "Gateway 路由", "x-help-zh" = "服务器之前的 Gateway 路由。"))]
    pub route: Route,
    /// Who may connect to the server.
    #[schemars(title = "Network policy", extend("x-title-zh" = "网络策略", "x-help-zh" = "谁可以连接服务器。"))]
    pub network_policy: NetworkPolicy,
}

/// What is different from other charts in fields that they share.
fn adapted(schema: &mut Schema) {
    rolled_out(schema);
    let texts = [
        (
            "console.image.tag",
            "Tag, with a digest after it if wanted (`0.1.0@sha256:…`).",
            "镜像标签，可在其后附加摘要。",
        ),
        (
            "console.resources.limits.memory",
            "Memory that the container may use at most.",
            "容器最多使用的内存。",
        ),
        (
            "networkPolicy.enabled",
            "Whether the chart makes a network policy, with which only pods of the cluster connect, unless the type of the Service lets \
             others in.",
            "是否创建网络策略。启用后只有集群内的 Pod 可以连接，除非 Service 的类型对外开放。",
        ),
    ];
    for (path, english, chinese) in texts {
        reword(schema, path, english, chinese);
    }
}

impl ChartValues for Values {
    const CHART: &'static str = CHART;
    const RULES: &'static [Rule<Self>] = rules::RULES;
}

impl Default for Values {
    /// The chart's defaults: the only place where they stand.
    fn default() -> Self {
        Self {
            image_registry: "docker.io".to_owned(),
            image_pull_secrets: Vec::new(),
            common_labels: BTreeMap::new(),
            common_annotations: BTreeMap::new(),
            console: Console {
                replicas: 2,
                namespaces: Vec::new(),
                path_prefix: String::new(),
                token_header: String::new(),
                policies: String::new(),
                offerings: String::new(),
                limits: ServerLimits {
                    connections: 2_000,
                    watchers: 1_000,
                    requests_per_second: 200,
                    body_mebibytes: 8,
                    request_seconds: 30,
                },
                image: Image {
                    repository: "midships/console".to_owned(),
                    tag: env!("CARGO_PKG_VERSION").to_owned(),
                    pull_policy: PullPolicy::IfNotPresent,
                },
                resources: Resources {
                    requests: Requests {
                        cpu: Cpu("20m".to_owned()),
                        memory: Bytes("64Mi".to_owned()),
                    },
                    limits: Limits {
                        cpu: Cpu(String::new()),
                        memory: Bytes("256Mi".to_owned()),
                    },
                },
                pod: DeploymentPod::default(),
            },
            service: Service {
                r#type: ServiceType::ClusterIP,
                tls_secret_name: String::new(),
            },
            ingress: Ingress {
                enabled: false,
                class_name: String::new(),
                host: String::new(),
                tls_secret_name: String::new(),
                annotations: BTreeMap::new(),
            },
            route: Route {
                enabled: false,
                gateway: String::new(),
                gateway_namespace: String::new(),
                host: String::new(),
            },
            network_policy: NetworkPolicy {
                enabled: true,
                clients: Vec::new(),
            },
        }
    }
}
