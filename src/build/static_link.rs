//! Build script support that links a binary statically, as an image built `FROM scratch` requires.
//!
//! In a checkout, `.cargo/config.toml` enables `crt-static`. `cargo install --git` ignores that file, `RUSTFLAGS` overrides it, and a
//! manifest cannot set target features. This module gets the same result from linker arguments alone.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

/// The shared libraries that the standard library links on GNU/Linux, and the archives that replace them.
const REPLACEMENTS: [(&str, &str); 7] = [
    ("gcc_s", "-l:libgcc_eh.a -l:libgcc.a"),
    ("util", "-l:libutil.a"),
    ("rt", "-l:librt.a"),
    ("pthread", "-l:libpthread.a"),
    ("m", "-l:libm.a"),
    ("dl", "-l:libdl.a"),
    ("c", "-l:libc.a -l:libgcc_eh.a -l:libgcc.a"),
];

/// The directory for the build script's output.
pub(crate) fn out_directory() -> io::Result<PathBuf> {
    env::var_os("OUT_DIR")
        .map(PathBuf::from)
        .ok_or_else(|| io::Error::other("OUT_DIR is not set"))
}

/// Links the package's binaries statically, unless they already are or the target is not GNU/Linux. Sets `cfg(static_glibc)` if
/// they are static in the end.
pub(crate) fn configure() -> io::Result<()> {
    println!("cargo::rustc-check-cfg=cfg(static_glibc)");
    let target = |key: &str| env::var(format!("CARGO_CFG_TARGET_{key}")).unwrap_or_default();
    if target("OS") != "linux" || target("ENV") != "gnu" {
        return Ok(());
    }
    if target("FEATURE").contains("crt-static") {
        println!("cargo::rustc-cfg=static_glibc");
        return Ok(());
    }
    if !has_static_libc() {
        println!(
            "cargo::warning=libc.a was not found, so this binary is linked dynamically and cannot go into an image; \
             install libc6-dev or glibc-static and build again"
        );
        return Ok(());
    }
    // The linker finds these scripts before the system's shared libraries of the same names.
    let directory = out_directory()?.join("static");
    fs::create_dir_all(&directory)?;
    for (library, archives) in REPLACEMENTS {
        let script = format!("GROUP({archives})\n");
        fs::write(directory.join(format!("lib{library}.so")), script)?;
    }
    println!("cargo::rustc-link-arg-bins=-L{}", directory.display());
    println!("cargo::rustc-link-arg-bins=-static-pie");
    println!("cargo::rustc-cfg=static_glibc");
    Ok(())
}

fn has_static_libc() -> bool {
    let linker = env::var_os("RUSTC_LINKER").unwrap_or_else(|| "cc".into());
    let output = Command::new(linker).arg("-print-file-name=libc.a").output();
    // The compiler prints the bare name when it does not find the file.
    output
        .is_ok_and(|output| Path::new(String::from_utf8_lossy(&output.stdout).trim()).is_absolute())
}
