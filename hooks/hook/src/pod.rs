//! The `midships-pod` program, the first process of the Redis and RocketMQ containers. It is in this package so that whatever builds or
//! installs the hook also yields the other binary of its image.

use std::process::ExitCode;

#[cfg(target_os = "linux")]
fn main() -> ExitCode {
    // It runs in the server's image, whose name service modules belong to another C library.
    #[cfg(static_glibc)]
    midships_resolver::skip_modules();
    midships_pod::main()
}

#[cfg(not(target_os = "linux"))]
fn main() -> ExitCode {
    eprintln!("midships-pod runs only in Linux pods");
    ExitCode::FAILURE
}
