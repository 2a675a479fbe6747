//! The guards against a simulated Kubernetes API.
#![cfg(test)]

mod cases;
mod simulator;
mod volumes;
