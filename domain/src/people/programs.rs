//! Programs that sign in with a secret (docs/decisions/security.md).
//!
//! ```text
//! Register, NewSecret, a wider Regrant ─► Confirm, by a second person ─► IssueToken, each hour ─► End
//!
//! a4 program[16]      ProgramRow
//! ```
//! A program's name is in the row of asserted names, so everything that names an actor finds it.

use super::approval::{Party, check_another_person, check_first_person, check_own_session};
use super::manage::{check_oversees, check_units};
use super::rows::{asserted_name_key, later};
use crate::bounds::{contents, hold};
use crate::id::{ActorId, UnitId};
use crate::level::{LEVEL_6, LEVEL_7, LEVEL_8, level};
use crate::members::abroad::{check_basis, is_country};
use crate::notices::{Sensitive, announce};
use crate::outcome::{Field, Rejection, What};
use crate::row::{Edit, KeyRange, all, key, prefix, put, read};
use crate::rule::{Case, Done, Right, Rule, Ruling, Stop};
use crate::terms::{Actor, Role, Sealed, Tag};
use crate::time::ClusterTime;
use crate::time_of_day::time_of_day;
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, Order, View, ViewFault};
use minicbor::{Decode, Encode};

/// For how long a token works.
pub const TOKEN_MS: i64 = 3_600_000;
/// As for the certificates of programs.
pub const IDLE_DAYS_MAX: u32 = 90;
/// Each of a vendor's servers may have its own. One more ends the oldest.
const TOKENS_MAX: usize = 64;
/// With those that have ended.
const PROGRAMS_MAX: usize = 500;

/// What a program may do.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Grant {
    /// `Integration` or `Reception`.
    #[n(0)]
    pub role: Role,
    /// `None`: the whole network.
    #[n(1)]
    pub unit: Option<UnitId>,
    /// It changes nothing, whatever its role allows.
    #[n(2)]
    pub is_read_only: bool,
    /// Whether it reads its patients' allergies in the other units too. `None` until a manager has decided, and below level 7.
    #[n(3)]
    pub all_allergies: Option<bool>,
}

impl Grant {
    /// Whether it reads charts, and nobody has decided about the other units' allergies.
    pub fn awaits_allergies(self) -> bool {
        self.role == Role::Integration && self.unit.is_some() && self.all_allergies.is_none()
    }

    /// Without the rights that `other` takes away. Of two different units, its own stays.
    fn narrowed_by(self, other: Self) -> Self {
        Self {
            role: if self.role == Role::Integration { other.role } else { self.role },
            unit: self.unit.or(other.unit),
            is_read_only: self.is_read_only || other.is_read_only,
            all_allergies: match other.all_allergies {
                Some(true) if self.unit.is_some() => self.all_allergies,
                narrower => narrower,
            },
        }
    }
}

/// A program. The row stays after its end, for reviews and incidents.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProgramRow {
    /// A keyed digest of its name.
    #[n(0)]
    pub id: ActorId,
    /// Grows with each step of a person, so that a confirmation names what its author saw.
    #[n(1)]
    pub version: u32,
    /// Where its vendor keeps the data.
    #[n(2)]
    pub country: String,
    /// It counts only while there is a secret.
    #[n(3)]
    pub grant: Grant,
    /// The digest of the confirmed secret.
    #[n(4)]
    pub secret: Option<Tag>,
    /// What waits for a second person.
    #[n(5)]
    pub proposal: Option<Proposed>,
    /// The digest and the end of each, oldest first.
    #[n(6)]
    pub tokens: Vec<(Tag, ClusterTime)>,
    /// The last token, or the confirmation of the secret.
    #[n(7)]
    pub used_at: ClusterTime,
    /// Only a new registration clears it.
    #[n(8)]
    pub is_ended: bool,
    /// The manager to whom the web app has shown the secret. This field and the next need format level 8.
    #[n(9)]
    pub seen_by: Option<ActorId>,
    /// Set while somebody may know the secret who is no manager any more.
    #[n(10)]
    pub is_exposed: Option<bool>,
}

/// A new secret or a wider grant.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Proposed {
    /// What the program is to hold.
    #[n(0)]
    pub grant: Grant,
    /// `None` keeps the secret.
    #[n(1)]
    pub secret: Option<Tag>,
    /// Who asked for it.
    #[n(2)]
    pub by: Actor,
}

impl ProgramRow {
    /// Whole days since its last use.
    pub fn idle_days(&self, now: ClusterTime) -> u32 {
        u32::try_from((now.millis() - self.used_at.millis()) / 86_400_000).unwrap_or(0)
    }

    /// Whether its secret gets a token now.
    pub fn has_access(&self, now: ClusterTime) -> bool {
        self.secret.is_some() && self.idle_days(now) < IDLE_DAYS_MAX
    }

    /// Whether it works with a secret that a former manager may know.
    pub fn needs_new_secret(&self, now: ClusterTime) -> bool {
        self.has_access(now) && self.is_exposed.is_some()
    }

    /// Whether the secret with this digest gets a token now.
    pub fn takes_secret(&self, digest: Tag, now: ClusterTime) -> bool {
        self.has_access(now) && self.secret == Some(digest)
    }

    /// A token that is dated by clocks that were ahead has ended.
    pub fn takes_token(&self, digest: Tag, now: ClusterTime) -> bool {
        self.tokens.iter().any(|(token, until)| *token == digest && now < *until && *until < later(now, 2 * TOKEN_MS))
    }

    /// The trail and the rules see it as they see a program with a certificate.
    pub const fn actor(&self) -> Actor {
        Actor { id: self.id, role: self.grant.role, unit: self.grant.unit, through: None }
    }

    fn confirmed(self, case: &Case<'_>, seen_version: u32) -> Result<Self, Stop> {
        let waiting = self.proposal.filter(|_| self.version == seen_version);
        let Proposed { grant, secret, by } = waiting.ok_or(Rejection::OtherProposal)?;
        check_oversees(case, grant.unit.as_slice())?;
        check_another_person(case, Party::Login(by.id))?;
        check_first_person(case.view, &by)?;
        check_basis(case.view, &self.country)?;
        let row = Self { grant, proposal: None, ..self };
        if secret.is_none() {
            return Ok(row);
        }
        let (used_at, seen_by) = (time_of_day(case.view, case.at)?, (level(case.view)? >= LEVEL_8).then_some(by.id));
        Ok(Self { secret, tokens: Vec::new(), used_at, seen_by, is_exposed: None, ..row })
    }
}

fn program_key(id: ActorId) -> Vec<u8> {
    key(prefix::PROGRAM, &[id.as_bytes()])
}

/// One program.
pub fn program(view: &dyn View, id: ActorId) -> Result<Option<ProgramRow>, ViewFault> {
    read(view, &program_key(id))
}

/// All that were ever registered.
pub fn programs(view: &dyn View) -> Result<Vec<ProgramRow>, ViewFault> {
    all(view, KeyRange::with_start(key(prefix::PROGRAM, &[])), Order::Ascending, PROGRAMS_MAX)
}

/// For a restore. A backup does not know which secrets leaked and were ended after it was made.
pub fn without_secrets(restored: &dyn View) -> Result<Changes, ViewFault> {
    let mut changes = Changes::new();
    for then in programs(restored)? {
        let row = ProgramRow { secret: None, proposal: None, tokens: Vec::new(), ..then };
        put(&mut changes, program_key(row.id), &row);
    }
    Ok(changes)
}

pub(crate) fn end_proposals_by(_: &Case<'_>, edit: &mut Edit<'_>, author: ActorId) -> Result<(), ViewFault> {
    for row in programs(edit)?.into_iter().filter(|row| row.proposal.is_some_and(|asked| asked.by.id == author)) {
        edit.put(program_key(row.id), &ProgramRow { proposal: None, ..row });
    }
    Ok(())
}

/// Ending a secret would stop its program, so it is only marked. Any manager may have seen a secret from below level 8.
pub(crate) fn expose_secrets(edit: &mut Edit<'_>, former_manager: ActorId) -> Result<(), ViewFault> {
    for row in programs(edit)? {
        if row.secret.is_some() && row.seen_by.is_none_or(|manager| manager == former_manager) {
            edit.put(program_key(row.id), &ProgramRow { is_exposed: Some(true), ..row });
        }
    }
    Ok(())
}

/// A person's decision about a program.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ManageProgram(#[n(0)] pub ActorId, #[n(1)] pub ProgramStep);

/// Tags are digests of secrets.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[expect(missing_docs, reason = "the names say it")]
pub enum ProgramStep {
    /// Also of a program that has ended.
    #[n(0)]
    Register {
        #[n(0)]
        name: Sealed,
        #[n(1)]
        country: String,
        #[n(2)]
        grant: Grant,
        #[n(3)]
        secret: Tag,
    },
    /// The former secret works until this one is confirmed.
    #[n(1)]
    NewSecret(#[n(0)] Tag),
    /// What it takes away ends at once, and what it adds waits for a second person.
    #[n(2)]
    Regrant(#[n(0)] Grant),
    /// Agrees to the proposal of this version.
    #[n(3)]
    Confirm(#[n(0)] u32),
    /// Drops the proposal.
    #[n(4)]
    Decline,
    #[n(5)]
    End,
}

impl Rule for ManageProgram {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        let action = match self.1 {
            ProgramStep::Register { .. } => Action::Create,
            ProgramStep::NewSecret(_) => Action::Reset,
            ProgramStep::Regrant(_) => Action::ChangeState,
            ProgramStep::Confirm(_) => Action::Confirm,
            ProgramStep::Decline => Action::Discard,
            ProgramStep::End => Action::Revoke,
        };
        Ok(Right::new(Module::People, action, Object::Person(self.0)))
    }

    fn level(&self) -> u32 {
        if self.1.grant().is_some_and(|grant| grant.all_allergies.is_some()) { LEVEL_7 } else { LEVEL_6 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        if let ProgramStep::Register { name, country, .. } = &self.1 {
            hold(is_country(country), Field::Country).and(contents(&[name]))?;
        }
        hold(self.1.grant().is_none_or(|grant| matches!(grant.role, Role::Integration | Role::Reception)), Field::Kind)
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        // A secret opens charts, which operators must not read. They may only take access away.
        if self.1 != ProgramStep::End {
            check_own_session(case.view, &case.actor)?;
            if case.actor.role == Role::Operator {
                return Err(Rejection::Denied.into());
            }
        }
        let stored = program(case.view, self.0)?;
        for grant in stored.iter().map(|row| row.grant).chain(self.1.grant()) {
            check_oversees(case, grant.unit.as_slice())?;
            check_units(case.view, grant.unit.as_slice())?;
        }
        let version = stored.as_ref().map_or(1, |row| row.version.saturating_add(1));
        hold(stored.is_some() || programs(case.view)?.len() < PROGRAMS_MAX, Field::Content)?;
        let row = ProgramRow { version, ..self.changed(case, stored.filter(|row| !row.is_ended))? };
        let mut done = Done::row(program_key(self.0), &row);
        if let ProgramStep::Register { name, .. } = &self.1 {
            put(&mut done.changes, asserted_name_key(self.0), name);
        }
        let news = match self.1 {
            ProgramStep::Confirm(_) => Sensitive::ProgramConfirmed,
            ProgramStep::End => Sensitive::ProgramEnded,
            _ if row.proposal.is_some() => Sensitive::ProgramProposed,
            _ => return Ok(done),
        };
        announce(case, &mut done.changes, news)?;
        Ok(done)
    }
}

impl ManageProgram {
    /// A proposal replaces the one that waits. If it took over its secret, the person who knows that secret could confirm it.
    fn changed(&self, case: &Case<'_>, current: Option<ProgramRow>) -> Result<ProgramRow, Stop> {
        let propose = |grant, secret| Some(Proposed { grant, secret, by: case.actor });
        Ok(match (self.1.clone(), current) {
            (ProgramStep::Register { country, grant, secret, .. }, None) => {
                check_basis(case.view, &country)?;
                let (id, proposal, tokens) = (self.0, propose(grant, Some(secret)), Vec::new());
                ProgramRow {
                    id,
                    version: 0,
                    country,
                    grant,
                    secret: None,
                    proposal,
                    tokens,
                    used_at: case.at,
                    is_ended: false,
                    seen_by: None,
                    is_exposed: None,
                }
            }
            (ProgramStep::Register { .. }, Some(_)) => return Err(Rejection::Exists { what: What::Person }.into()),
            (_, None) => return Err(Rejection::Unknown { what: What::Person }.into()),
            (ProgramStep::NewSecret(secret), Some(row)) => {
                ProgramRow { proposal: propose(row.grant, Some(secret)), ..row }
            }
            (ProgramStep::Regrant(asked), Some(row)) => {
                let asked = Grant { all_allergies: asked.all_allergies.or(row.grant.all_allergies), ..asked };
                let grant = row.grant.narrowed_by(asked);
                ProgramRow { grant, proposal: propose(asked, None).filter(|_| grant != asked), ..row }
            }
            (ProgramStep::Confirm(seen_version), Some(row)) => row.confirmed(case, seen_version)?,
            (ProgramStep::Decline, Some(row)) => ProgramRow { proposal: None, ..row },
            (ProgramStep::End, Some(row)) => {
                ProgramRow { secret: None, proposal: None, tokens: Vec::new(), is_ended: true, ..row }
            }
        })
    }
}

impl ProgramStep {
    const fn grant(&self) -> Option<Grant> {
        match self {
            Self::Register { grant, .. } | Self::Regrant(grant) => Some(*grant),
            _ => None,
        }
    }
}

/// A program trades its secret for a token.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct IssueToken {
    /// Whose.
    #[n(0)]
    pub program: ActorId,
    /// The digest of what it has sent.
    #[n(1)]
    pub secret: Tag,
    /// The digest of what it gets.
    #[n(2)]
    pub token: Tag,
}

impl Rule for IssueToken {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::People, Action::SignIn, Object::Person(self.program)))
    }

    fn level(&self) -> u32 {
        LEVEL_6
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let now = time_of_day(case.view, case.at)?;
        let row = program(case.view, self.program)?.filter(|row| row.takes_secret(self.secret, now));
        let mut row = ProgramRow { used_at: now, ..row.ok_or(Rejection::SignInRefused)? };
        row.tokens.retain(|(token, until)| now < *until && *token != self.token);
        row.tokens.push((self.token, later(now, TOKEN_MS)));
        row.tokens.drain(..row.tokens.len().saturating_sub(TOKENS_MAX));
        Ok(Done::row(program_key(row.id), &row))
    }
}
