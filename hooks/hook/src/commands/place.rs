//! `place`: copies this program into a pod, for Jobs that run it in a server's image.

use std::path::Path;

use crate::output::exit::Exit;
use crate::output::log;

/// Copies this program into a directory.
pub(crate) fn place(directory: &Path) -> Exit {
    let target = directory.join("midships-hook");
    if let Err(error) = std::env::current_exe().and_then(|program| std::fs::copy(program, &target))
    {
        log::complain(&format!(
            "{}: cannot write the file: {error}",
            target.display()
        ));
        return Exit::Crash;
    }
    Exit::Done
}
