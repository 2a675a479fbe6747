//! The API's routes and their `OpenAPI` summaries.

use aide::axum::ApiRouter;
use aide::axum::routing::{delete_with, get_with, post_with};
use aide::openapi::{MediaType, ReferenceOr, Response as Answer, StatusCode as DescribedStatus};
use aide::transform::TransformOperation;
use axum::extract::{DefaultBodyLimit, State};
use midships_questions_releases::families::FAMILIES;

use crate::caller::CallerToken;
use crate::releases::{self, ReleasePath};
use crate::request::PathParameters;
use crate::state::SharedState;
use crate::{
    actions, archive, backups, charts, events, features, form_input, health, key_report, keys,
    live, logs, messages, monitoring, pods, policies, products, review, rotated, sites, starting,
    terminal,
};

const RELEASE: &str = "/api/v1/namespaces/{namespace}/releases/{release}";
/// The body size limits of an operation request (`ORDER`) and of a values preview (`PREVIEW`), in bytes.
///
/// They are small because JSON with many short numbers grows many times over when parsed, and an operation request is parsed before
/// its first Kubernetes API call authenticates the caller.
const ORDER: usize = 64 << 10;
const PREVIEW: usize = 1 << 20;

/// Sets an endpoint's `operationId` and summary.
fn documented(
    id: &'static str,
    about: &'static str,
) -> impl FnOnce(TransformOperation) -> TransformOperation {
    move |operation| operation.id(id).summary(about)
}

/// Like `documented`, for an endpoint whose response has the media type `media` and no schema in this API.
fn documented_with_media(
    id: &'static str,
    about: &'static str,
    media: &'static str,
) -> impl FnOnce(TransformOperation) -> TransformOperation {
    move |operation| {
        let mut operation = documented(id, about)(operation);
        let answer = Answer {
            description: "Successful response.".to_owned(),
            content: std::iter::once((media.to_owned(), MediaType::default())).collect(),
            ..Answer::default()
        };
        let described = operation.inner_mut();
        let responses = described.responses.get_or_insert_default();
        responses
            .responses
            .insert(DescribedStatus::Code(200), ReferenceOr::Item(answer));
        // Mark the request body as optional, because an empty body is a valid, empty stream of
        // manifests.
        if let Some(ReferenceOr::Item(body)) = &mut described.request_body {
            body.required = false;
        }
        operation
    }
}

/// The endpoints of the API.
pub(crate) fn endpoints() -> ApiRouter<SharedState> {
    release_routes()
        .merge(pod_routes())
        .merge(stored_log_routes())
        .api_route(
            &format!("{RELEASE}/diagnosis"),
            get_with(
                health::diagnosis,
                documented(
                    "getDiagnosis",
                    "List what is wrong with a release, worst first.",
                ),
            ),
        )
        .api_route(
            &format!("{RELEASE}/actions"),
            post_with(
                actions::start,
                documented(
                    "startAction",
                    "Start a switchover, rebalance, rebuild or restart.",
                ),
            )
            .layer(DefaultBodyLimit::max(ORDER)),
        )
        .merge(product_routes())
        .merge(data_routes())
        .merge(family_routes())
        .merge(optional())
        .merge(fleet_routes())
        .api_route(
            "/api/v1/charts",
            get_with(
                charts::charts,
                documented("listCharts", "List charts and offerings."),
            ),
        )
        .api_route(
            "/api/v1/forms/{file}",
            get_with(
                charts::file,
                documented_with_media(
                    "getForm",
                    "Get a form's JSON Schema, UI schema or translations.",
                    "application/json",
                ),
            ),
        )
        .api_route(
            "/api/v1/charts/{chart}/changes",
            post_with(
                charts::changes,
                documented("previewChange", "Preview the impact of a values change."),
            )
            .layer(DefaultBodyLimit::max(PREVIEW)),
        )
        .api_route(
            "/api/v1/charts/{chart}/check",
            post_with(
                review::check,
                documented("checkValues", "Validate values and add up their resources."),
            )
            .layer(DefaultBodyLimit::max(PREVIEW)),
        )
        .merge(form_routes())
        .api_route(
            "/api/v1/releases",
            get_with(
                health::releases,
                documented(
                    "listReleases",
                    "List the releases that the caller can read.",
                ),
            ),
        )
        .api_route(
            "/api/v1/post-render/{policy}",
            post_with(
                policies::render,
                documented_with_media(
                    "postRender",
                    "Apply a post-render policy to manifests.",
                    "application/yaml",
                ),
            ),
        )
}

/// The endpoints that only the forms use.
fn form_routes() -> ApiRouter<SharedState> {
    ApiRouter::new()
        .api_route(
            "/api/v1/charts/{chart}/settings",
            get_with(
                charts::settings,
                documented(
                    "listServerSettings",
                    "List the servers' settings, and their fields.",
                ),
            ),
        )
        .api_route(
            "/api/v1/charts/{chart}/load",
            post_with(
                form_input::file,
                documented(
                    "loadValues",
                    "Merge a values file over the chart's defaults.",
                ),
            ),
        )
        .api_route(
            "/api/v1/yaml",
            post_with(
                form_input::field,
                documented("readYaml", "Read YAML as Helm does."),
            ),
        )
        .layer(DefaultBodyLimit::max(PREVIEW))
}

/// The endpoints for the page that shows the releases of several Kubernetes clusters.
fn fleet_routes() -> ApiRouter<SharedState> {
    let about_inventory = "List each release's version, last backup and certificate expiry.";
    let about_sites = "List the releases that may be linked to other sites.";
    let about_groups = "Join the sites of several clusters into groups, with their links, findings and switchover plans.";
    ApiRouter::new()
        .api_route(
            "/api/v1/inventory",
            get_with(
                health::inventory,
                documented("getInventory", about_inventory),
            ),
        )
        .api_route(
            "/api/v1/sites",
            get_with(sites::survey, documented("listSites", about_sites)),
        )
        .api_route(
            "/api/v1/site-groups",
            post_with(sites::connect, documented("joinSites", about_groups))
                .layer(DefaultBodyLimit::max(4 * PREVIEW)),
        )
}

/// The endpoints that inspect and operate a release.
fn release_routes() -> ApiRouter<SharedState> {
    ApiRouter::new()
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}",
            get_with(
                releases::release,
                documented(
                    "getRelease",
                    "Get the desired and current state of a release.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/events",
            get_with(
                live::watch,
                documented_with_media(
                    "watchRelease",
                    "Watch a release for changes, as server-sent events.",
                    "text/event-stream",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/operations",
            get_with(
                starting::offers,
                documented(
                    "listOperations",
                    "List the operations that can be started manually.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/operations/{operation}",
            post_with(
                starting::order,
                documented(
                    "orderOperation",
                    "Dry-run, start, stop or roll back an operation.",
                ),
            )
            .layer(DefaultBodyLimit::max(ORDER)),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/restart",
            post_with(
                pods::restart,
                documented(
                    "restartRelease",
                    "Start a rolling restart of a release.",
                ),
            )
            .layer(DefaultBodyLimit::max(ORDER)),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/kubernetes-events",
            get_with(
                events::events,
                |operation| {
                    let about = "List a release's Kubernetes Events, newest first, omitting routine Events of self-healing Jobs. \
                                 Send `Accept: text/event-stream` to watch for changes.";
                    documented("listKubernetesEvents", about)(operation).response::<200, axum::Json<Vec<events::ListedEvent>>>()
                },
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/logs",
            get_with(
                archive::archive,
                documented_with_media(
                    "getLogs",
                    "Download an archive of a release's state and all container logs.",
                    "application/gzip",
                ),
            ),
        )
}

/// The endpoints for evicting a pod and reading its logs.
fn pod_routes() -> ApiRouter<SharedState> {
    ApiRouter::new()
        .api_route(
            "/api/v1/namespaces/{namespace}/pods/{pod}",
            delete_with(
                pods::evict,
                documented(
                    "evictPod",
                    "Evict a pod gracefully.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/pods/{pod}/log",
            get_with(
                logs::log,
                documented_with_media(
                    "getLog",
                    "Get or follow a container log. Send `Accept: text/event-stream` for server-sent events.",
                    "text/plain",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/pods/{pod}/rotated-logs/{container}",
            get_with(
                rotated::list,
                documented(
                    "listRotatedLogs",
                    "List a container's rotated log files. Requires `get` permission on `nodes/proxy`.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/pods/{pod}/rotated-logs/{container}/{log}",
            get_with(
                rotated::log,
                documented_with_media(
                    "getRotatedLog",
                    "Get a rotated log file as stored on the node, usually compressed.",
                    "text/plain",
                ),
            ),
        )
}

/// The endpoints for saved logs and log files.
fn stored_log_routes() -> ApiRouter<SharedState> {
    use crate::stored_logs::{file, list_files, list_saved, saved};

    let about_saved = "List the logs that Jobs saved before they replaced pods.";
    let about_files =
        "List a pod's log files. Requires `create` and `get` permission on `pods/exec`.";
    let about_file = "Get a log file, decompressed and with credentials and user data masked.";
    ApiRouter::new()
        .api_route(
            &format!("{RELEASE}/saved-logs"),
            get_with(list_saved, documented("listSavedLogs", about_saved)),
        )
        .api_route(
            &format!("{RELEASE}/saved-logs/{{id}}"),
            get_with(
                saved,
                documented_with_media("getSavedLog", "Get a saved log.", "text/plain"),
            ),
        )
        .api_route(
            &format!("{RELEASE}/pods/{{pod}}/log-files"),
            get_with(list_files, documented("listLogFiles", about_files)),
        )
        .api_route(
            &format!("{RELEASE}/pods/{{pod}}/log-file"),
            get_with(
                file,
                documented_with_media("getLogFile", about_file, "text/plain"),
            ),
        )
}

/// The endpoints that query a release's servers.
fn product_routes() -> ApiRouter<SharedState> {
    ApiRouter::new()
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/topology",
            get_with(
                products::topology,
                documented(
                    "getTopology",
                    "Get the topology that the servers report: roles, replication links, lag and slots.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/topics",
            get_with(
                products::topics,
                documented("listTopics", "List RocketMQ topics."),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/groups",
            get_with(
                products::groups,
                documented(
                    "listGroups",
                    "List RocketMQ consumer groups with their members and lag.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/offsets",
            get_with(
                products::offsets,
                documented(
                    "listOffsets",
                    "List RocketMQ consumer offsets for each queue.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/queues",
            get_with(
                products::queues,
                documented(
                    "listQueues",
                    "List RabbitMQ queues and streams with their depth, consumers and replicas.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/keys",
            get_with(
                keys::search,
                documented(
                    "listKeys",
                    "Search Redis or Valkey keys.",
                ),
            ),
        )
        .api_route(
            "/api/v1/namespaces/{namespace}/releases/{release}/value",
            get_with(
                keys::value,
                documented(
                    "getValue",
                    "Get a key's type, TTL, memory usage and a preview of its value.",
                ),
            )
            .post_with(
                keys::posted_value,
                documented(
                    "readValue",
                    "Like GET, for a key that is too long for a URL. It changes nothing.",
                ),
            )
            .layer(DefaultBodyLimit::max(PREVIEW)),
        )
}

/// The endpoints for RocketMQ messages and the Redis key report.
fn data_routes() -> ApiRouter<SharedState> {
    let about_find =
        "Find RocketMQ messages by ID, key or time, with the groups that have consumed them.";
    let about_letters = "List a RocketMQ consumer group's dead letters.";
    let about_preview = "Preview a resend of a consumer group's dead letters. It changes nothing.";
    let about_resend = "Start a Job that resends the previewed dead letters to their group only.";
    let about_report = "Get the result of the last key report.";
    let about_start = "Start a Job that reports the largest keys of the newest Redis backup.";
    ApiRouter::new()
        .api_route(
            &format!("{RELEASE}/messages"),
            get_with(messages::find, documented("findMessages", about_find)),
        )
        .api_route(
            &format!("{RELEASE}/dead-letters"),
            get_with(
                messages::dead_letters,
                documented("listDeadLetters", about_letters),
            ),
        )
        .api_route(
            &format!("{RELEASE}/resend"),
            get_with(
                messages::preview,
                documented("previewResend", about_preview),
            )
            .post_with(messages::resend, documented("startResend", about_resend))
            .layer(DefaultBodyLimit::max(ORDER)),
        )
        .api_route(
            &format!("{RELEASE}/key-report"),
            get_with(key_report::status, documented("getKeyReport", about_report))
                .post_with(key_report::start, documented("startKeyReport", about_start))
                .layer(DefaultBodyLimit::max(ORDER)),
        )
}

/// One endpoint for each list query that a product family declares in `FAMILIES`.
fn family_routes() -> ApiRouter<SharedState> {
    let mut router = ApiRouter::new();
    for family in FAMILIES {
        for listing in family.listings {
            let handler =
                move |State(shared): State<SharedState>,
                      caller: CallerToken,
                      PathParameters(which): PathParameters<ReleasePath>| {
                    products::listing(shared, caller, which, family, listing)
                };
            router = router.api_route(
                &format!("{RELEASE}/{}", listing.path),
                get_with(handler, documented(listing.id, listing.summary)),
            );
        }
    }
    router
}

/// The endpoints of optional features, which work only if the console's configuration or the
/// release's values enable them.
fn optional() -> ApiRouter<SharedState> {
    ApiRouter::new()
        .api_route(
            "/api/v1/features",
            get_with(
                features::features,
                documented("getFeatures", "Get the console's optional features."),
            ),
        )
        .api_route(
            &format!("{RELEASE}/alerts"),
            get_with(
                monitoring::alerts,
                documented("listAlerts", "List a release's firing alerts."),
            ),
        )
        .api_route(
            &format!("{RELEASE}/metrics"),
            get_with(
                monitoring::metrics,
                documented(
                    "getMetrics",
                    "Get the last hour of a release's key metrics.",
                ),
            ),
        )
        .api_route(
            &format!("{RELEASE}/backups"),
            get_with(
                backups::status,
                documented(
                    "getBackups",
                    "Get the backup schedule and the results of recent backup Jobs.",
                ),
            )
            .post_with(
                backups::start,
                documented(
                    "startBackupJob",
                    "Start a Job that creates, lists, verifies or test-restores backups.",
                ),
            )
            .layer(DefaultBodyLimit::max(ORDER)),
        )
        .api_route(
            &format!("{RELEASE}/pods/{{pod}}/terminal"),
            get_with(terminal::open, |operation| {
                let about = "Open a shell over WebSocket. Without `Upgrade`, only check access.";
                documented("openTerminal", about)(operation)
                    .response::<200, axum::Json<terminal::TerminalAccess>>()
            }),
        )
}
