//! `run`: the work of a hook Job.

mod actions;
mod components;
mod connection_secret;
mod guards;
mod installation;
mod new_pods;
mod probe;
mod stages;
mod stop;
mod zones;

pub use self::stages::run;
