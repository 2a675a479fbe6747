//! Lets a server start from what remains of its damaged files, which may lack writes. Only an operator runs it. It deletes no data file.

use midships_pod_decisions::redis::files::{
    DIRECTORY, HAD_AOF, HAD_RDB, MANIFEST, SNAPSHOT, Salvage,
};
use midships_pod_decisions::redis::history::{self, History};

use crate::outcome::Result;
use crate::redis::nodes_file;
use crate::redis::session::Session;
use crate::{files, log, status, volume};

pub(crate) async fn run(arguments: &[&str]) -> Result {
    let prefers_aof = match arguments {
        [] => None,
        [source @ ("aof" | "rdb")] => Some(*source == "aof"),
        _ => return Err("the argument must be aof or rdb".into()),
    };
    if Session::at_socket(status::SOCKET, std::time::Duration::ZERO)
        .await
        .is_ok()
    {
        return Err("the server is running, so nothing was changed".into());
    }
    volume::need_space(0, "the repair")?;
    // One fault at a time, because the operator has seen only the first.
    if nodes_file::is_lost() {
        return nodes_file::restore();
    }
    let found = super::store::scan();
    if found.damage().is_none() {
        if let Some(fault) =
            Some(files::read(&status::UNREADY)).filter(|it| it.starts_with("[aof-corrupt"))
        {
            return Err(format!("no file is missing, so nothing was changed. {fault}").into());
        }
        log::say("no file is missing, so nothing was changed");
        return Ok(());
    }
    let choice = found.salvage(prefers_aof)?;
    // Among servers that all restart, any other copy is preferred. The terms stay, so that the next one is higher.
    if let Some(recorded) = History::parse(&files::read(history::FILE)) {
        let mut salvaged = History::default();
        salvaged.age.time = history::SALVAGED;
        salvaged.follow_terms(std::iter::once(recorded));
        files::write(history::FILE, &salvaged.text(false))?;
    }
    match choice {
        Salvage::Snapshot => {
            log::say(&format!("starting from /data/{SNAPSHOT}"));
            files::set_aside(DIRECTORY)?;
        }
        Salvage::Aof {
            manifest,
            new_increment,
            unused,
        } => {
            log::say("starting from the remaining files of the AOF");
            // The server overwrites it.
            files::set_aside(SNAPSHOT)?;
            files::mark(&new_increment)?;
            if files::exists(MANIFEST) {
                files::copy(MANIFEST, &files::name_aside(MANIFEST))?;
            }
            files::write(MANIFEST, &manifest)?;
            unused.iter().try_for_each(|base| files::set_aside(base))?;
        }
        Salvage::Empty => {
            log::say("no usable file remains: starting empty");
            [SNAPSHOT, DIRECTORY]
                .into_iter()
                .try_for_each(files::set_aside)?;
        }
    }
    [HAD_AOF, HAD_RDB].into_iter().try_for_each(files::remove)
}
