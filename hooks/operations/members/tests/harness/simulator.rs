//! One group whose master acknowledges a write at every tick, and whose replicas lag by one.

use midships_client_kubernetes::Pvc;
use midships_engine::simulation::Simulation;
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;
use midships_operations_members::{
    Command, GroupKind, GroupMember, LogComparison, ReplicationGroup, ReplicationRole,
    ServerInstruction,
};

const REPLICA: ReplicationRole = ReplicationRole::Replica { is_in_sync: true };
const TICK: Moment = 700;

#[derive(Clone, Debug)]
pub(crate) struct Servers {
    pub group: ReplicationGroup,
    /// A second failure, right after a PVC is deleted.
    pub after_deletion: Option<fn(&mut Self)>,
    /// A second failure, at the first tick.
    pub after_planning: Option<fn(&mut Self)>,
    /// The offset of the last acknowledged write.
    acknowledged: u64,
    ticked: Option<Moment>,
    violation: Option<String>,
}

fn claim(uid: &str) -> Pvc {
    Pvc {
        uid: uid.to_owned(),
        ..Pvc::default()
    }
}

fn lacks_metadata(member: &GroupMember) -> bool {
    member.backlog.is_some() || member.lacks_offsets
}

impl Servers {
    /// The pods `a`, `b` and so on. In a group with roles, `a` is the master.
    pub(crate) fn new(kind: GroupKind, size: usize) -> Self {
        let mut group = ReplicationGroup::new(
            "group",
            kind,
            ["a", "b", "c"].into_iter().take(size).map(str::to_owned),
        );
        for member in &mut group.members {
            (member.uid, member.is_ready, member.claim, member.offset) =
                (Some("old".to_owned()), true, Some(claim("old")), Some(1));
            (member.lineage, member.has_kept_writes) = (LogComparison::Shared, true);
            if !matches!(kind, GroupKind::Voters | GroupKind::Peers) {
                member.role = if member.pod == "a" {
                    ReplicationRole::Master
                } else {
                    REPLICA
                };
            }
        }
        group.announced = Some("a".to_owned());
        Self {
            group,
            after_deletion: None,
            after_planning: None,
            acknowledged: 1,
            ticked: None,
            violation: None,
        }
    }

    pub(crate) fn member(&mut self, pod: &str) -> &mut GroupMember {
        self.group
            .members
            .iter_mut()
            .find(|member| member.pod == pod)
            .unwrap()
    }

    fn promote(&mut self, pod: &str) {
        let acknowledged = self.acknowledged;
        // Redis pauses writes until the replica has them. RocketMQ elects at once.
        if self.group.kind != GroupKind::Elected {
            self.member(pod).offset = Some(acknowledged);
        }
        if self.member(pod).offset < Some(acknowledged) || lacks_metadata(self.member(pod)) {
            self.violation = Some(format!("{pod} was elected without all writes"));
        }
        for member in self
            .group
            .members
            .iter_mut()
            .filter(|member| member.role == ReplicationRole::Master)
        {
            member.role = REPLICA;
        }
        self.member(pod).role = ReplicationRole::Master;
    }

    fn tick(&mut self) {
        if let Some(change) = self.after_planning.take() {
            change(self);
        }
        let (kind, copied) = (self.group.kind, self.acknowledged);
        for member in &mut self.group.members {
            member.is_favorite = member.is_preferred;
            match member.role {
                _ if member.uid.is_none() && member.is_claim_deleted => {
                    (member.claim, member.is_claim_deleted) = (None, false);
                }
                _ if member.claim.is_none() => {
                    (member.claim, member.uid) = (Some(claim("new")), Some("new".to_owned()));
                }
                ReplicationRole::Unknown
                    if member.uid.as_deref() == Some("new") && !member.is_ready =>
                {
                    (member.is_ready, member.offset) = (true, Some(copied));
                    member.role = match kind {
                        GroupKind::Voters | GroupKind::Peers => ReplicationRole::Unknown,
                        GroupKind::Fixed if member.pod == "a" => ReplicationRole::Master,
                        _ => REPLICA,
                    };
                }
                ReplicationRole::Master if member.fenced_until.is_none() => {
                    self.acknowledged += 1;
                    member.offset = Some(self.acknowledged);
                }
                REPLICA => {
                    member.offset = Some(copied);
                    // Each character is a tick until the next fetch.
                    member.backlog.take_if(|ticks| ticks.pop().is_none());
                }
                _ => {}
            }
        }
    }
}

impl Simulation for Servers {
    type Query = String;
    type Answer = ReplicationGroup;
    type Command = Command;

    fn ask(&mut self, _: Moment, _: &String) -> Result<ReplicationGroup, RequestFailure> {
        Ok(self.group.clone())
    }

    fn perform(&mut self, _: Moment, command: &Command) -> Result<(), CommandFault> {
        match command {
            Command::Server(pod, ServerInstruction::Prefer)
                if self.group.kind != GroupKind::Monitored =>
            {
                self.member(pod).lacks_offsets = false;
            }
            Command::Server(pod, ServerInstruction::Prefer) => self.member(pod).is_preferred = true,
            Command::Server(pod, ServerInstruction::Fence(_))
                if self.member(pod).role != ReplicationRole::Master =>
            {
                self.member(pod).is_excluded = true;
            }
            Command::Server(pod, ServerInstruction::Fence(until)) => {
                self.member(pod).fenced_until = Some(*until);
            }
            Command::Server(pod, ServerInstruction::Release) => {
                (self.member(pod).is_preferred, self.member(pod).fenced_until) = (false, None);
            }
            Command::Server(pod, ServerInstruction::Promote) => self.promote(pod),
            Command::Server(pod, ServerInstruction::Announce) => {
                if self.group.announced.as_ref() != Some(pod) && !self.member(pod).is_favorite {
                    self.violation =
                        Some("the monitors may have promoted another replica".to_owned());
                }
                self.group.announced = Some(pod.clone());
            }
            Command::DeleteClaim(claim) => {
                if self.member(&claim.name).role == ReplicationRole::Master
                    && self.group.members.iter().any(lacks_metadata)
                {
                    self.violation = Some("the master's metadata is lost".to_owned());
                }
                let member = self.member(&claim.name);
                member.is_claim_deleted |= member
                    .claim
                    .as_ref()
                    .is_some_and(|own| own.uid == claim.uid);
                if let Some(change) = self.after_deletion {
                    change(self);
                }
            }
            Command::Evict(pod, _) if self.member(pod).eviction_refusal.is_some() => {
                let (object, why) = (pod.clone(), "the budget allows no eviction".to_owned());
                return Err(CommandFault::Declined(RequestFailure { object, why }));
            }
            Command::Evict(pod, uid) if self.member(pod).uid.as_ref() == Some(uid) => {
                let member = self.member(pod);
                (member.uid, member.is_ready, member.role) =
                    (None, false, ReplicationRole::Unknown);
                (member.offset, member.fenced_until) = (None, None);
            }
            Command::Evict(..) => {}
        }
        Ok(())
    }

    fn advance(&mut self, to: Moment) {
        while *self.ticked.get_or_insert(to) + TICK <= to {
            self.ticked = self.ticked.map(|time| time + TICK);
            self.tick();
        }
        for member in &mut self.group.members {
            if let Some(claim) = &mut member.claim {
                claim.name.clone_from(&member.pod);
            }
        }
    }

    fn fingerprint(&self) -> String {
        let state = |it: &GroupMember| {
            (
                it.claim.as_ref().map(|claim| claim.uid.clone()),
                it.is_preferred,
                it.fenced_until.is_some(),
            )
        };
        let master = self
            .group
            .members
            .iter()
            .find(|it| it.role == ReplicationRole::Master && self.group.kind != GroupKind::Fixed)
            .map(|it| &it.pod);
        format!(
            "{master:?} {:?} {:?}",
            self.group.announced,
            self.group.members.iter().map(state).collect::<Vec<_>>()
        )
    }

    fn appearance(&self) -> String {
        let states: Vec<_> = self
            .group
            .members
            .iter()
            .map(|it| {
                (
                    &it.uid,
                    it.role,
                    it.is_claim_deleted,
                    it.is_favorite,
                    it.lacks_offsets,
                )
            })
            .collect();
        format!("{} {states:?}", self.fingerprint())
    }

    fn invariant(&self) -> Result<(), String> {
        if self
            .group
            .members
            .iter()
            .all(|member| member.offset < Some(self.acknowledged))
        {
            return Err("no member has the last acknowledged write".to_owned());
        }
        self.violation.clone().map_or(Ok(()), Err)
    }
}
