//! The server of the console: releases of this project's charts and what operations do to them, over HTTP.
//!
//! It has no rights of its own. Every call to the Kubernetes API carries the token of whoever asked, so that Kubernetes decides what is
//! shown; the token is kept for the time of the request alone. Nothing that a caller sends becomes an address, a path of a file or a command,
//! except the input of the optional pod terminal.

mod actions;
pub mod archive;
mod backups;
mod caller;
mod catalogue;
pub mod certificate;
pub mod charts;
pub mod cluster;
pub mod configuration;
mod event_list;
pub mod events;
mod features;
pub mod fleet;
mod floods;
mod health;
mod jobs;
mod key_report;
mod listener;
pub mod live;
pub mod local_form;
pub mod logs;
mod looks;
pub mod measures;
mod messages;
mod metrics;
mod monitoring;
pub mod mounted;
pub mod offerings;
pub mod page;
pub mod pods;
pub mod policies;
pub mod problem;
pub mod products;
mod prometheus;
pub mod releases;
pub mod request;
mod review;
pub mod rotated;
mod routes;
pub mod server;
mod sites;
pub mod starting;
mod state;
mod stored_logs;
mod terminal;
