//! Configures running servers and Sentinels with the passwords of the Secret.

use midships_client_redis::{Holder, Password, Passwords, Request};
use midships_engine::step::{Limits, Verdict};
use midships_operations_workloads::verdict::{remembering, wait};
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, Condition, KUBELET_SECONDS, limits};
use crate::desired::{Server, Shown, Watch};
use crate::query::Observation;
use crate::view::{View, ask_passwords, told};
use crate::vocabulary::{Command, Query};

/// Within how many milliseconds HAProxy has read a Secret that has changed: the kubelet brings it within a minute and a half.
const READ: i64 = 100_000;

/// What is remembered of the moment from which on all take the password.
pub(crate) const TAKEN: &str = "taken";

/// Those who are told of passwords.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Told {
    /// The servers.
    pub servers: Vec<Server>,
    /// The Sentinels, where there are some.
    #[serde(default)]
    pub watch: Option<Watch>,
    /// Whether HAProxy shows servers a password too, which it reads from the Secret by itself.
    #[serde(default)]
    pub has_haproxy: bool,
}

impl Told {
    /// Everybody with what they are.
    fn holders(&self) -> impl Iterator<Item = (&Server, Holder)> {
        let servers = self.servers.iter().map(|server| (server, Holder::Server));
        let sentinels = self.watch.iter().flat_map(|watch| {
            let of_master = || Holder::Sentinel(watch.master_name.clone());
            watch
                .sentinels
                .iter()
                .map(move |sentinel| (sentinel, of_master()))
        });
        servers.chain(sentinels)
    }

    /// The questions by which they are judged.
    pub(crate) fn queries(&self) -> impl Iterator<Item = Query> {
        self.holders()
            .map(|(server, holder)| ask_passwords(server, holder))
    }

    /// Judges whether all take the passwords of the Secret, and no others.
    pub(crate) fn assess(&self, shown: Shown, seen: &Observation) -> Verdict<Command> {
        let view = View::new(seen);
        let (mut found, mut silent) = (Vec::new(), Vec::new());
        for (server, holder) in self.holders() {
            match view.passwords(server, &holder) {
                Ok(passwords) => found.push((server, holder, passwords)),
                Err(unanswered) => silent.push(unanswered),
            }
        }
        let keeps_previous = shown == Shown::WithPrevious;
        let takes = |one: &Passwords, password| one.taken.contains(&password);
        let lacks = |one: &Passwords| {
            !takes(one, Password::Current) || (keeps_previous && !takes(one, Password::Previous))
        };
        let is_left = |one: &Passwords| takes(one, Password::Other);
        let shows_another = |one: &Passwords| !one.shows;
        let telling = |differs: &dyn Fn(&Passwords) -> bool,
                       request: &dyn Fn(Holder) -> Request,
                       why| {
            let others = found.iter().filter(|(_, _, passwords)| differs(passwords));
            let commands: Vec<Command> = others
                .map(|(server, holder, _)| Command::redis(&server.address, request(holder.clone())))
                .collect();
            (!commands.is_empty()).then(|| Verdict::Act {
                why: format!("{} servers {why}", commands.len()),
                commands,
            })
        };
        let take = |only| move |holder| Request::TakePasswords { holder, only };
        if let Some(act) = telling(&lacks, &take(false), "do not accept the new password yet") {
            return act;
        }
        // What follows may turn somebody away who has not heard of it.
        if !silent.is_empty() {
            return wait(told(&silent));
        }
        // That all servers show the password says that HAProxy has read it, too: the previous one may go then.
        let mut servers = found.iter().filter(|(_, one, _)| *one == Holder::Server);
        if servers.any(|(_, _, passwords)| shows_another(passwords))
            && let Some(wait) = self.unread(seen)
        {
            return wait;
        }
        if let Some(act) = telling(
            &shows_another,
            &Request::ShowPassword,
            "still authenticate to their peers with the old password",
        ) {
            return act;
        }
        telling(
            &is_left,
            &take(true),
            "still accept a password that is no longer in the Secret",
        )
        .unwrap_or(Verdict::Done)
    }

    /// The wait until HAProxy has read the Secret, if it may not have yet.
    fn unread(&self, seen: &Observation) -> Option<Verdict<Command>> {
        let now = i64::try_from(seen.now).unwrap_or(i64::MAX);
        let since = seen.memory.get(TAKEN).copied().unwrap_or(now);
        (self.has_haproxy && now - since < READ).then(|| {
            remembering(
                "HAProxy may not have loaded the new password yet",
                TAKEN,
                since,
            )
        })
    }
}

/// Rotates the passwords.
pub(crate) struct PasswordsRotated<'a> {
    pub everybody: &'a Told,
    pub shown: Shown,
}

impl Condition for PasswordsRotated<'_> {
    /// HAProxy reads the Secret only after the kubelet has synced it.
    fn limits(&self) -> Limits {
        limits(KUBELET_SECONDS)
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        self.everybody.queries().collect()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(self.everybody.assess(self.shown, seen))
    }
}
