//! `run`: the work of a hook Job.

mod components;
mod connection_secret;
mod guards;
mod installation;
mod probe;
mod stages;
mod zones;

pub use self::stages::run;
