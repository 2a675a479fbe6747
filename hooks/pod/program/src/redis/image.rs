//! The server's image: its programs, version and modules.

use std::process::Command;

use crate::files;
use crate::outcome::Result;

pub(super) const MODULES: &str = "/usr/local/lib/redis/modules";

/// The path of a Redis program, such as `cli`, or of its Valkey equivalent.
pub(super) fn program(kind: &str) -> Result<String> {
    let directories = std::env::var("PATH").unwrap_or_default();
    let mut paths = ["redis", "valkey"].into_iter().flat_map(|product| {
        directories
            .split(':')
            .map(move |directory| format!("{directory}/{product}-{kind}"))
    });
    let found = paths.find(|path| std::path::Path::new(path).is_file());
    found.ok_or_else(|| format!("this image has neither redis-{kind} nor valkey-{kind}: set server.image to an official or compatible image").into())
}

/// Runs a program with this input. Returns whether it succeeded, and all that it printed.
pub(super) fn run(kind: &str, arguments: &[&str], input: &str) -> Result<(bool, String)> {
    let (reader, mut writer) = std::io::pipe()?;
    // The input is a few lines, which fit into the pipe.
    std::io::Write::write_all(&mut writer, input.as_bytes())?;
    drop(writer);
    let output = Command::new(program(kind)?)
        .args(arguments)
        .stdin(reader)
        .output()?;
    Ok((
        output.status.success(),
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned(),
    ))
}

/// The server's product and version.
#[derive(Clone, Debug)]
pub(super) struct Version {
    /// Such as `Redis`.
    pub product: String,
    /// The first two numbers.
    pub series: (u32, u32),
}

/// The first two numbers of a version.
pub(super) fn series(version: &str) -> Option<(u32, u32)> {
    let mut numbers = version.split(['.', ' ', '"']);
    Some((numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
}

impl Version {
    pub(super) fn of_image() -> Result<Self> {
        let (_, text) = run("server", &["--version"], "")?;
        let parsed = text.lines().find_map(|line| {
            let (product, version) = line.split_once("erver v=")?;
            // Valkey 7.2 prints no product name.
            Some(Self {
                product: product.strip_suffix(" s").unwrap_or("Valkey").to_owned(),
                series: series(version)?,
            })
        });
        parsed.ok_or_else(|| {
            format!("the server of this image does not report its version: {text}").into()
        })
    }

    /// The ACL rule for all channels, which have permissions since 6.2.
    pub(super) fn all_channels(&self) -> &'static str {
        if self.series < (6, 2) { "" } else { " &*" }
    }
}

/// Loads the modules of the official Redis 8 image, as its entry point would, if the configuration asks for them and does not list them.
pub(super) fn module_lines(configuration: &str) -> String {
    let is_wanted = configuration
        .lines()
        .any(|line| line == "# bundled modules");
    let modules = files::list(MODULES)
        .into_iter()
        .filter(|name| is_wanted && name.strip_suffix(".so").is_some());
    let lines = modules.map(|name| {
        format!(
            "loadmodule {}",
            files::spelled(&format!("{MODULES}/{name}"))
        )
    });
    let unlisted =
        lines.filter(|line| !configuration.lines().any(|listed| listed.starts_with(line)));
    unlisted.map(|line| line + "\n").collect()
}
