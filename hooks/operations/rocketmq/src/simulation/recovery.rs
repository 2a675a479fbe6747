//! Tests that a release recovers from mistakes without losing data.

mod cases;
mod helm;
mod platform;
mod property;
mod transfers;
