//! Links the hook statically and keeps it small, because its image is pulled during every upgrade.

#[path = "../../src/build/static_link.rs"]
mod static_link;

fn main() -> std::io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let target = std::env::var("TARGET").unwrap_or_default();
    // These options need LLD, which Rust uses by default only on this target.
    if target == "x86_64-unknown-linux-gnu" {
        println!("cargo::rustc-link-arg-bins=-Wl,--icf=all");
        println!("cargo::rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
    }
    if target.contains("linux") {
        println!("cargo::rustc-link-arg-bins=-Wl,--strip-all");
    }
    static_link::configure()
}
