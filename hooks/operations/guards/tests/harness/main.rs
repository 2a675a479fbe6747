//! The guards against a simulated Kubernetes API.
#![cfg(test)]

mod cases;
mod old_scripts;
mod simulator;
mod volumes;
