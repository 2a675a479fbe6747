//! The console's HTTP server: a web page and an API to inspect and operate midships releases.
//!
//! The server has no RBAC permissions of its own. Every Kubernetes API request carries the caller's token, so Kubernetes decides
//! what each caller may see and do. The token is kept only for the duration of the request. Caller input is never used as an
//! address, a file path or a command, except for the input of the optional pod terminal.
//!
//! Start reading at [`server::application`], which assembles the routes and middleware. Handlers share the state in
//! [`server::SharedState`], call Kubernetes through [`cluster::KubernetesConnection`] with the token in [`request::CallerToken`], and report
//! errors as a [`problem::ProblemDetails`].
//!
//! | To change | Edit |
//! | --- | --- |
//! | An endpoint | Its handler, and a route in `routes.rs`; `MIDSHIPS_UPDATE=1` regenerates the `OpenAPI` file |
//! | Which token a cluster receives | `fleet.rs`, `caller.rs`, and `clusters.js` in `page` |
//! | A view or label | `release.jsx`, `families.js` (a family's tabs) and `words.js` in `page` |
//! | The form renderer | `values-form.jsx` and `install.jsx` in `page`; `form-sections.js` has the category of each section |

mod actions;
pub(crate) mod archive;
mod backups;
mod caller;
mod catalogue;
pub mod certificate;
pub mod charts;
pub mod cluster;
pub mod configuration;
mod event_list;
pub(crate) mod events;
mod features;
pub mod fleet;
mod floods;
mod form_input;
mod health;
mod jobs;
mod key_report;
mod keys;
mod listener;
pub mod live;
pub mod local_form;
pub(crate) mod logs;
mod looks;
pub mod measures;
mod messages;
mod metrics;
mod monitoring;
pub mod mounted;
pub mod offerings;
pub(crate) mod page;
pub(crate) mod pods;
pub mod policies;
pub mod problem;
pub(crate) mod products;
mod prometheus;
pub(crate) mod releases;
pub mod request;
mod review;
pub(crate) mod rotated;
mod routes;
pub mod server;
mod sites;
pub(crate) mod starting;
mod state;
mod stored_logs;
mod terminal;
