//! Links the generator statically, so that a release archive runs on any Linux distribution.

#[path = "../build/static_link.rs"]
mod static_link;

fn main() -> std::io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    static_link::configure()
}
