//! Bundles the web page into the console and links it statically.
//!
//! Without Node.js the console is built with its API only. `MIDSHIPS_REQUIRE_PAGE=1` turns that into an error.

use std::path::Path;
use std::process::Command;
use std::{env, fs, io};

#[path = "../../src/build/static_link.rs"]
mod static_link;

fn main() -> io::Result<()> {
    let out = static_link::out_directory()?;
    let page = match bundle(&out.join("page")) {
        Ok(page) => page,
        Err(error) if env::var_os("MIDSHIPS_REQUIRE_PAGE").is_some() => return Err(error),
        Err(error) => {
            println!(
                "cargo::warning=building the console without its web page, which needs Node.js 20 or later and npm: {error}"
            );
            // Watch a file that never exists, so that Cargo reruns this script and tries to bundle
            // the page again on the next build.
            println!("cargo::rerun-if-changed=page/missing");
            Vec::new()
        }
    };
    fs::write(out.join("page.js.gz"), page)?;
    static_link::configure()
}

/// Builds the page in a copy of its sources, because a build script must not write to its package.
fn bundle(copy: &Path) -> io::Result<Vec<u8>> {
    fs::create_dir_all(copy)?;
    for entry in fs::read_dir("page")? {
        let entry = entry?;
        if entry.file_type()?.is_file() {
            println!("cargo::rerun-if-changed={}", entry.path().display());
            fs::copy(entry.path(), copy.join(entry.file_name()))?;
        }
    }
    let output = Command::new("sh").arg(copy.join("build")).output()?;
    if !output.status.success() {
        let details = String::from_utf8_lossy(&output.stderr).replace('\n', " ");
        let status = output.status;
        return Err(io::Error::other(format!(
            "page/build failed ({status}): {details}"
        )));
    }
    fs::read(copy.join("built/page.js.gz"))
}
