//! `run`: the work of a hook Job.

mod actions;
mod components;
mod connection_secret;
mod consent;
#[cfg(test)]
mod crossing;
mod grown_claims;
mod guards;
mod installation;
mod job;
mod new_pods;
mod probe;
mod rebuild;
mod stages;
mod stop;
mod turn;
mod volume_change;
mod volume_order;
mod zones;

pub use self::job::run;
