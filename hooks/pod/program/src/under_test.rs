//! `midships-pod`, as this crate's tests run it.

fn main() -> std::process::ExitCode {
    midships_pod::main()
}
