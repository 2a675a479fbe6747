//! The masters that a restore writes to: their limits and capabilities, and the checks before and after writing.

use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_client_redis::{SLOTS, Slots, slot_of};
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_rdb::RdbVersion;

use super::tally::{MemoryOverhead, RestoreTotals};
use crate::connection::{Connection, put_command, unavailable};
use crate::topology::{Server, ServerEndpoints, Shard, key_counts};
use crate::{gate, pattern, threads};

/// The advice in the error for a restore target that already has data.
pub const KEEP_DATA: &str = "its data may be newer than the source, so restore into an empty release; `overwrite` would discard that data";
pub(super) const MORE_MEMORY: &str = "raise server.resources.limits.memory or memory.percent of the target, or add shards, then retry";

/// The masters that a restore writes to, with their limits and capabilities.
pub(super) struct RestoreTarget<'a> {
    control: &'a TaskHandle,
    pub servers: &'a ServerEndpoints,
    pub shards: Vec<Shard>,
    /// The index of each slot's shard; empty without cluster mode.
    owners: Vec<usize>,
    /// The oldest RDB version among the masters.
    pub format: RdbVersion,
    /// The longest argument that all masters accept.
    pub max_payload: u64,
    /// The longest string value, which may be built from several arguments.
    pub max_string: u64,
    /// Whether `maxmemory` can be changed.
    pub is_configurable: bool,
    /// Whether the source nearly fills a master.
    pub is_tight: bool,
    pub overhead: MemoryOverhead,
    /// Whether existing keys are kept instead of being replaced by those of the source.
    pub keeps_keys: bool,
    /// The patterns of the keys to restore; empty for all keys.
    pub patterns: Vec<String>,
    modules: Vec<Vec<u8>>,
}

impl<'a> RestoreTarget<'a> {
    pub(crate) fn observe(control: &'a TaskHandle, servers: &'a ServerEndpoints) -> Result<Self> {
        let shards = servers.shards(control)?;
        let (mut owners, mut version, mut max_payload) = (Vec::new(), u16::MAX, u64::MAX);
        let (mut max_string, mut is_configurable) = (u64::MAX, true);
        for (index, Shard { head, slots, .. }) in shards.iter().enumerate() {
            if !head.is_master() {
                return Err(Problem::new(
                    &head.address,
                    "the target is a replica or a standby",
                    "restore into its primary, or promote it",
                ));
            }
            for slot in slots.iter().flat_map(Slots::iter) {
                owners.resize(SLOTS.into(), 0);
                owners[usize::from(u16::from(slot))] = index;
            }
            let mut connection = servers.connect(head)?;
            version = version.min(rdb_version(&mut connection)?);
            let [bulk, query] = ["proto-max-bulk-len", "client-query-buffer-limit"]
                .map(|limit| connection.setting(limit).unwrap_or(512 << 20));
            (max_string, max_payload) = (max_string.min(bulk), max_payload.min(bulk).min(query));
            // Test `CONFIG SET` with the current value, because hosted servers often allow reading
            // settings but not changing them.
            is_configurable &= connection
                .try_call(&["CONFIG", "SET", "maxmemory", head.text("maxmemory")])?
                .is_ok();
        }
        let first = &shards[0].head;
        let modules = fields(&mut servers.connect(first)?, &["MODULE", "LIST"], "name")?;
        let overhead = MemoryOverhead::of(first.product());
        Ok(Self {
            control,
            servers,
            shards,
            owners,
            format: RdbVersion(version),
            max_payload,
            max_string,
            is_configurable,
            is_tight: false,
            overhead,
            keeps_keys: false,
            patterns: Vec::new(),
            modules,
        })
    }

    pub(crate) fn connect(&self, master: usize) -> Result<Connection> {
        let mut connection = self.servers.connect(&self.shards[master].head)?;
        gate::pass(&mut connection)?;
        Ok(connection)
    }

    /// Whether there were keys when the target was observed.
    pub(crate) fn has_keys(&self) -> bool {
        self.shards.iter().any(|shard| shard.keys() > 0)
    }

    /// Whether there are keys or functions now.
    pub(crate) fn has_data(&self) -> Result<bool> {
        let mut found = false;
        self.each(&mut |_, connection| {
            found |= !key_counts(&connection.info()?).is_empty()
                || !fields(connection, &["FUNCTION", "LIST"], "library_name")?.is_empty();
            Ok(())
        })?;
        Ok(found)
    }

    /// Whether the ACL of every master still keeps clients away from all keys until the restore
    /// finishes.
    pub(crate) fn is_gated(&self) -> bool {
        self.shards.iter().all(|shard| {
            self.servers
                .connect(&shard.head)
                .and_then(|mut it| gate::is_closed(&mut it))
                == Ok(true)
        })
    }

    /// The RDB version for the footer of a file's `RESTORE` payloads. Servers reject a version that they do not know.
    pub(crate) fn footer(&self, file: RdbVersion) -> RdbVersion {
        if self.format.reads(file) {
            file
        } else {
            self.format
        }
    }

    fn each(&self, visit: &mut dyn FnMut(&Server, &mut Connection) -> Result<()>) -> Result<()> {
        self.shards
            .iter()
            .enumerate()
            .try_for_each(|(master, shard)| visit(&shard.head, &mut self.connect(master)?))
    }

    pub(crate) fn digest(&self) -> String {
        digest(&self.shards)
    }

    /// Returns a key's master, and its slot if that restricts multi-key commands.
    ///
    /// `None` means that the key is not restored: it matches no requested pattern, or it is outside the slots of its file's shard,
    /// where clients could not see it.
    pub(crate) fn route(&self, name: &[u8], within: Option<&Slots>) -> Option<(usize, u16)> {
        if !self.patterns.is_empty() && !pattern::matches_any(&self.patterns, name) {
            return None;
        }
        self.place(name, within)
    }

    /// Like [`RestoreTarget::route`], but ignores the key patterns.
    pub(crate) fn place(&self, name: &[u8], within: Option<&Slots>) -> Option<(usize, u16)> {
        if self.owners.is_empty() && within.is_none() {
            return Some((0, 0));
        }
        let slot = u16::from(
            Some(slot_of(name)).filter(|slot| within.is_none_or(|slots| slots.contains(*slot)))?,
        );
        Some(
            self.owners
                .get(usize::from(slot))
                .map_or((0, 0), |master| (*master, slot)),
        )
    }

    /// Whether the target certainly lacks a module type. Servers list their modules but not their types, so `false` proves nothing.
    pub(crate) fn lacks_module_type(&self, name: &str) -> bool {
        self.modules.iter().all(|module| match &module[..] {
            // Valkey 9.1 lists `lua` and Redis 8 lists `vectorset` as built-in modules, so the
            // types that these provide are known.
            b"lua" => true,
            b"vectorset" => name != "vectorset",
            _ => name == "vectorset",
        })
    }

    /// Refuses a target that has keys.
    pub(crate) fn require_empty(&self) -> Result<()> {
        self.each(&mut |master, connection| {
            let keys: u64 = key_counts(&connection.info()?).values().sum();
            if keys > 0 && self.is_gated() {
                return Err(Problem::new(
                    &master.address,
                    format!("the target is not empty: it has {keys} keys of an unfinished restore, and has not admitted clients"),
                    "resume with the earlier values, or replace these keys with the redis-restore chart",
                ));
            }
            if keys > 0 {
                return Err(Problem::new(
                    &master.address,
                    format!("the target is not empty: it has {keys} keys"),
                    KEEP_DATA,
                ));
            }
            Ok(())
        })
    }

    /// Refuses function libraries that one of `functions` would change.
    pub(crate) fn require_same_libraries(&self, functions: &[Vec<u8>]) -> Result<()> {
        self.each(&mut |master, connection| {
            for code in fields(
                connection,
                &["FUNCTION", "LIST", "WITHCODE"],
                "library_code",
            )? {
                let name = library_name(&code);
                if functions
                    .iter()
                    .any(|new| *new != code && library_name(new) == name)
                {
                    return Err(Problem::new(
                        &master.address,
                        format!("the target has a different function library {name}"),
                        KEEP_DATA,
                    ));
                }
            }
            Ok(())
        })
    }

    pub(crate) fn load_functions(&self, functions: &[Vec<u8>]) -> Result<()> {
        self.each(&mut |_, connection| {
            for code in functions {
                self.control.permit()?;
                let loaded = connection.try_call(&[&b"FUNCTION"[..], b"LOAD", b"REPLACE", code])?;
                loaded.map_err(|error| {
                    connection.problem(format!(
                        "cannot load function library {}: {error}",
                        library_name(code)
                    ))
                })?;
            }
            Ok(())
        })
    }

    /// Deletes all keys and functions, and waits until their memory is free.
    pub(crate) fn flush(&self) -> Result<()> {
        self.control.begin("deleting all keys of the target", 0);
        self.each(&mut |_, connection| {
            self.control.permit()?;
            if self.format.0 >= 10 {
                connection.call(&["FUNCTION", "FLUSH"])?;
            }
            if connection.try_call(&["FLUSHALL", "ASYNC"])?.is_err() {
                self.unlink_all(connection)?;
            }
            await_free(self.control, connection)
        })
    }

    /// Deletes all keys with `SCAN` and `UNLINK`, for servers on which `FLUSHALL` is disabled.
    fn unlink_all(&self, connection: &mut Connection) -> Result<()> {
        for database in key_counts(&connection.info()?).keys() {
            connection.call(&["SELECT", &database.to_string()])?;
            let mut cursor = Some(b"0".to_vec());
            while let Some(position) = cursor {
                let page = connection.try_call(&[&b"SCAN"[..], &position, b"COUNT", b"1000"])?;
                let mut page = page.map_err(|error| connection.problem(error))?.into_iter();
                cursor = page.next().filter(|next| next != b"0");
                let (mut batch, count) = (Vec::new(), page.len());
                page.for_each(|key| put_command(&mut batch, &[&b"UNLINK"[..], &key]));
                self.control.permit()?;
                connection.send(&batch)?;
                if let Some(error) = connection.first_error(count)? {
                    return Err(connection.problem(error));
                }
            }
        }
        Ok(())
    }

    /// Checks that the same masters hold at least the expected keys, and returns their total.
    pub(crate) fn confirm(&self, tally: &RestoreTotals) -> Result<u64> {
        let shards = self.servers.shards(self.control)?;
        if digest(&shards) != self.digest() {
            return Err(unavailable(
                "the target",
                "a master restarted or failed over during the restore",
            ));
        }
        let mut total = 0;
        for (Shard { head, .. }, share) in shards.iter().zip(&tally.shares) {
            let counts = key_counts(&head.info);
            for (database, expected) in share.expected() {
                let found = counts.get(&database).copied().unwrap_or(0);
                if found < expected {
                    let why = format!(
                        "database {database} has {found} keys after the restore instead of {expected}"
                    );
                    return Err(Problem::new(
                        &head.address,
                        why,
                        "stop clients that delete keys, check the target's memory, then retry",
                    ));
                }
            }
            total += counts.values().sum::<u64>();
        }
        shards
            .iter()
            .try_for_each(|shard| self.await_replicas(shard))?;
        Ok(total)
    }

    /// Saves a snapshot on masters that have no AOF. Their next save point may be an hour away, and a restore is never repeated.
    pub(crate) fn persist(&self) -> Result<()> {
        self.each(&mut |master, connection| {
            let save_points = fields(connection, &["CONFIG", "GET", "save"], "save")?.concat();
            if master.number("aof_enabled") > 0 || save_points.is_empty() {
                return Ok(());
            }
            self.control
                .begin(&format!("saving a snapshot on {}", master.address), 0);
            let await_save = |connection: &mut Connection| {
                let mut is_idle =
                    || Ok(connection.info()?.value("rdb_bgsave_in_progress") == Some(0_u8));
                threads::poll(
                    self.control,
                    Instant::now() + Duration::from_mins(30),
                    &mut is_idle,
                )
            };
            // Wait for a running save to end, and then start a new one, because the running save
            // may lack the last restored keys.
            let is_saved = await_save(connection)?
                && connection.try_call(&["BGSAVE"])?.is_ok()
                && await_save(connection)?
                && connection.info()?.text("rdb_last_bgsave_status") == Some("ok");
            if !is_saved {
                self.control.log(&format!(
                    "WARNING: {} has not saved the restored keys; check its log and run BGSAVE",
                    master.address
                ));
            }
            Ok(())
        })
    }

    fn await_replicas(&self, shard: &Shard) -> Result<()> {
        let deadline = Instant::now() + self.servers.patience;
        for replica in &shard.replicas {
            let offset = || {
                self.servers
                    .connect(replica)
                    .ok()?
                    .info()
                    .ok()?
                    .value("master_repl_offset")
            };
            if !threads::poll(self.control, deadline, &mut || {
                Ok(offset() >= Some(shard.head.offset()))
            })? {
                self.control.log(&format!(
                    "WARNING: replica {} does not have all restored keys yet",
                    replica.address
                ));
            }
        }
        Ok(())
    }
}

/// Waits until deleted values no longer count towards `maxmemory`.
pub(super) fn await_free(control: &TaskHandle, connection: &mut Connection) -> Result<()> {
    let mut is_free = || Ok(connection.info()?.value("lazyfree_pending_objects") <= Some(0_u64));
    threads::poll(
        control,
        Instant::now() + Duration::from_mins(10),
        &mut is_free,
    )
    .map(drop)
}

fn digest(shards: &[Shard]) -> String {
    let parts = shards.iter().flat_map(|shard| {
        [
            shard.head.text("run_id").to_owned(),
            shard.slots.clone().unwrap_or_default().into(),
        ]
    });
    hash(&parts.collect::<Vec<String>>().join(" "))
}

/// The footer of `FUNCTION DUMP` has the server's RDB version. Redis 5.0 to 6.2 lack the command and use version 9.
fn rdb_version(connection: &mut Connection) -> Result<u16> {
    match connection
        .try_call(&["FUNCTION", "DUMP"])?
        .map(|reply| reply.concat().last_chunk::<10>().copied())
    {
        Ok(Some([low, high, ..])) => Ok(u16::from_le_bytes([low, high])),
        Err(error) if !error.contains("unknown command") => Err(connection.problem(error)),
        _ => Ok(9),
    }
}

/// The values of one field in a list of maps. Empty if the server lacks the command.
fn fields(connection: &mut Connection, command: &[&str], field: &str) -> Result<Vec<Vec<u8>>> {
    let reply = connection.try_call(command)?.unwrap_or_default();
    Ok(reply
        .windows(2)
        .filter(|pair| pair[0] == field.as_bytes())
        .map(|pair| pair[1].clone())
        .collect())
}

pub(super) fn library_name(code: &[u8]) -> String {
    let code = String::from_utf8_lossy(code);
    code.split_whitespace()
        .find_map(|word| word.strip_prefix("name="))
        .unwrap_or_default()
        .to_owned()
}
