//! Programs that sign in with a secret (docs/decisions/security.md).
//!
//! ```text
//! Register, NewSecret, a wider Regrant ─► Confirm, by a second person ─► IssueToken, each hour ─► End
//!
//! a4 program[16]      ProgramRow
//! ```
//! A program's name is stored with the asserted names, so all code that looks up an actor's name finds it.

use super::approval::{
    PartyBarredFromApproving, check_different_person, check_first_approver_role, check_signed_in_person,
};
use super::manage::{check_oversees, check_units_exist};
use super::rows::{add_ms, asserted_name_row_key};
use crate::base::id::{ActorId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_6, LEVEL_7, LEVEL_8, level};
use crate::model::limits::{check_content_sizes, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{Edit, ViewResult, prefix, put, read, read_all, row_keys};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult, requires_right};
use crate::model::time_of_day::time_of_day;
use crate::model::values::{Actor, Role, Sealed, Tag};
use crate::ops::members::countries::{check_transfer_basis, is_country};
use crate::ops::notices::{SensitiveKind, announce_sensitive_change};
use minicbor::{Decode, Encode};

/// The lifetime of an access token.
pub const TOKEN_MS: i64 = 3_600_000;
/// A secret stops working after this many days without use, as a program's certificate does.
pub const IDLE_DAYS_MAX: u32 = 90;
/// Each of a vendor's servers may have its own token. A token beyond this limit evicts the oldest.
const TOKENS_MAX: usize = 64;
/// Includes programs whose access has ended.
const PROGRAMS_MAX: usize = 500;

/// A program's permissions.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProgramGrant {
    /// `Integration` or `Reception`.
    #[n(0)]
    pub role: Role,
    /// `None` means the whole cluster.
    #[n(1)]
    pub unit: Option<UnitId>,
    /// The program may not write, whatever its role allows.
    #[n(2)]
    pub is_read_only: bool,
    /// Whether the program may also read its patients' allergies in other units. `None` until a manager has decided, and below
    /// level 7.
    #[n(3)]
    pub all_allergies: Option<bool>,
}

impl ProgramGrant {
    /// Whether the program reads one unit's charts, and nobody has decided whether it may read the other units' allergies.
    pub fn awaits_allergy_decision(self) -> bool {
        self.role == Role::Integration && self.unit.is_some() && self.all_allergies.is_none()
    }

    /// Returns this grant without the rights that `other` takes away. If the two name different units, this grant's unit stays.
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

/// A program that signs in with a secret. The row stays after its access ends, for reviews and incidents.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProgramRow {
    /// A keyed digest of the program's name.
    #[n(0)]
    pub id: ActorId,
    /// Grows with each change by a person, so that a confirmation can name the version that its author saw.
    #[n(1)]
    pub version: u32,
    /// The country in which the program's vendor keeps the data.
    #[n(2)]
    pub country: String,
    /// Takes effect only while the program has a confirmed secret.
    #[n(3)]
    pub grant: ProgramGrant,
    /// The digest of the confirmed secret.
    #[n(4)]
    pub secret: Option<Tag>,
    /// A change that awaits a second person's confirmation.
    #[n(5)]
    pub proposal: Option<ProposedGrant>,
    /// The digest and the expiry of each access token, oldest first.
    #[n(6)]
    pub tokens: Vec<(Tag, ClusterTime)>,
    /// When the last token was issued, or the secret was confirmed.
    #[n(7)]
    pub used_at: ClusterTime,
    /// The program's access was ended. Only a new registration clears this flag.
    #[n(8)]
    pub is_ended: bool,
    /// The manager to whom the web app has shown the secret. This field and the next need format level 8.
    #[n(9)]
    pub seen_by: Option<ActorId>,
    /// Set while a former manager may know the secret.
    #[n(10)]
    pub is_exposed: Option<bool>,
}

/// A proposal of a new secret or a wider grant.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProposedGrant {
    #[n(0)]
    pub grant: ProgramGrant,
    /// `None` keeps the secret.
    #[n(1)]
    pub secret: Option<Tag>,
    #[n(2)]
    pub by: Actor,
}

impl ProgramRow {
    /// Returns the whole days since the program's last use.
    pub fn idle_days(&self, now: ClusterTime) -> u32 {
        u32::try_from((now.millis() - self.used_at.millis()) / 86_400_000).unwrap_or(0)
    }

    /// Whether the program's secret can obtain a token at `now`.
    pub fn has_access(&self, now: ClusterTime) -> bool {
        self.secret.is_some() && self.idle_days(now) < IDLE_DAYS_MAX
    }

    /// Whether the program has access with a secret that a former manager may know.
    pub fn needs_new_secret(&self, now: ClusterTime) -> bool {
        self.has_access(now) && self.is_exposed.is_some()
    }

    /// Whether the secret with this digest can obtain a token at `now`.
    pub fn accepts_secret(&self, digest: Tag, now: ClusterTime) -> bool {
        self.has_access(now) && self.secret == Some(digest)
    }

    /// Whether the token is valid. A token that expires too far ahead, because the clocks were ahead when it was issued, is not.
    pub fn accepts_token(&self, digest: Tag, now: ClusterTime) -> bool {
        self.tokens.iter().any(|(token, until)| *token == digest && now < *until && *until < add_ms(now, 2 * TOKEN_MS))
    }

    /// Returns the program as an actor. The audit trail and the rules treat it like a program with a certificate.
    pub const fn actor(&self) -> Actor {
        Actor { id: self.id, role: self.grant.role, unit: self.grant.unit, via_program: None }
    }

    fn confirm_proposal(self, context: &RuleContext<'_>, seen_version: u32) -> Result<Self, RuleError> {
        let waiting = self.proposal.filter(|_| self.version == seen_version);
        let ProposedGrant { grant, secret, by } = waiting.ok_or(Rejection::OtherProposal)?;
        check_oversees(context, grant.unit.as_slice())?;
        check_different_person(context, PartyBarredFromApproving::Login(by.id))?;
        check_first_approver_role(context.view, &by)?;
        check_transfer_basis(context.view, &self.country)?;
        let row = Self { grant, proposal: None, ..self };
        if secret.is_none() {
            return Ok(row);
        }
        let used_at = time_of_day(context.view, context.now)?;
        let seen_by = (level(context.view)? >= LEVEL_8).then_some(by.id);
        Ok(Self { secret, tokens: Vec::new(), used_at, seen_by, is_exposed: None, ..row })
    }
}

row_keys! { fn program_row_key(id: ActorId) = PROGRAM; }

pub fn program(view: &dyn View, id: ActorId) -> ViewResult<Option<ProgramRow>> {
    read(view, &program_row_key(id))
}

/// Returns all programs that were ever registered.
pub fn programs(view: &dyn View) -> ViewResult<Vec<ProgramRow>> {
    read_all(view, prefix::PROGRAM, PROGRAMS_MAX)
}

/// Returns the changes that clear every program's secret in a restore. A backup cannot know which secrets leaked and were revoked
/// after it was made.
pub fn clear_program_secrets(restored: &dyn View) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    for restored_row in programs(restored)? {
        let row = ProgramRow { secret: None, proposal: None, tokens: Vec::new(), ..restored_row };
        put(&mut changes, program_row_key(row.id), &row);
    }
    Ok(changes)
}

pub(crate) fn drop_grant_proposals_by(_: &RuleContext<'_>, edit: &mut Edit<'_>, author: ActorId) -> ViewResult {
    for row in programs(edit)?.into_iter().filter(|row| row.proposal.is_some_and(|proposal| proposal.by.id == author)) {
        edit.put(program_row_key(row.id), &ProgramRow { proposal: None, ..row });
    }
    Ok(())
}

/// Marks the secrets that a former manager may know. Revoking a secret would stop its program, so it is only marked. Any manager
/// may have seen a secret from below level 8.
pub(crate) fn mark_secrets_exposed(edit: &mut Edit<'_>, former_manager: ActorId) -> ViewResult {
    for row in programs(edit)? {
        if row.secret.is_some() && row.seen_by.is_none_or(|manager| manager == former_manager) {
            edit.put(program_row_key(row.id), &ProgramRow { is_exposed: Some(true), ..row });
        }
    }
    Ok(())
}

/// Registers, confirms, changes or ends a client program's access.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ManageProgram(#[n(0)] pub ActorId, #[n(1)] pub ProgramStep);

/// A change to a program's access. Each `Tag` is the digest of a secret.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum ProgramStep {
    /// Registers a new program, or one whose access was ended.
    #[n(0)]
    Register {
        #[n(0)]
        name: Sealed,
        #[n(1)]
        country: String,
        #[n(2)]
        grant: ProgramGrant,
        #[n(3)]
        secret: Tag,
    },
    /// The former secret works until this one is confirmed.
    #[n(1)]
    NewSecret(#[n(0)] Tag),
    /// Changes the grant. Removed rights end at once, and added rights wait for a second person.
    #[n(2)]
    Regrant(#[n(0)] ProgramGrant),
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
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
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

    fn required_level(&self) -> u32 {
        if self.1.grant().is_some_and(|grant| grant.all_allergies.is_some()) { LEVEL_7 } else { LEVEL_6 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        if let ProgramStep::Register { name, country, .. } = &self.1 {
            require(is_country(country), Field::Country).and(check_content_sizes(&[name]))?;
        }
        let has_program_role =
            self.1.grant().is_none_or(|grant| matches!(grant.role, Role::Integration | Role::Reception));
        require(has_program_role, Field::Kind)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        // A secret opens charts, which operators must not read. They may only take access away.
        if self.1 != ProgramStep::End {
            check_signed_in_person(context.view, &context.actor)?;
            reject_if(context.actor.role == Role::Operator, Rejection::Denied)?;
        }
        let stored = program(context.view, self.0)?;
        for grant in stored.iter().map(|row| row.grant).chain(self.1.grant()) {
            check_oversees(context, grant.unit.as_slice())?;
            check_units_exist(context.view, grant.unit.as_slice())?;
        }
        let version = stored.as_ref().map_or(1, |row| row.version.saturating_add(1));
        require(stored.is_some() || programs(context.view)?.len() < PROGRAMS_MAX, Field::Content)?;
        let row = ProgramRow { version, ..self.row_after_step(context, stored.filter(|row| !row.is_ended))? };
        let mut effects = Effects::row(1, program_row_key(self.0), &row);
        if let ProgramStep::Register { name, .. } = &self.1 {
            put(&mut effects.changes, asserted_name_row_key(self.0), name);
        }
        let announcement = match self.1 {
            ProgramStep::Confirm(_) => SensitiveKind::ProgramConfirmed,
            ProgramStep::End => SensitiveKind::ProgramEnded,
            _ if row.proposal.is_some() => SensitiveKind::ProgramProposed,
            _ => return Ok(effects),
        };
        announce_sensitive_change(context, &mut effects.changes, announcement)?;
        Ok(effects)
    }
}

impl ManageProgram {
    /// Returns the row after this step. A new proposal replaces the pending one, and does not inherit its secret: otherwise the
    /// person who knows that secret could confirm it.
    fn row_after_step(&self, context: &RuleContext<'_>, current: Option<ProgramRow>) -> Result<ProgramRow, RuleError> {
        let propose = |grant, secret| Some(ProposedGrant { grant, secret, by: context.actor });
        Ok(match (self.1.clone(), current) {
            (ProgramStep::Register { country, grant, secret, .. }, None) => {
                check_transfer_basis(context.view, &country)?;
                ProgramRow {
                    id: self.0,
                    version: 0,
                    country,
                    grant,
                    secret: None,
                    proposal: propose(grant, Some(secret)),
                    tokens: Vec::new(),
                    used_at: context.now,
                    is_ended: false,
                    seen_by: None,
                    is_exposed: None,
                }
            }
            (ProgramStep::Register { .. }, Some(_)) => {
                return Err(Rejection::Exists { what: ObjectKind::Person }.into());
            }
            (_, None) => return Err(Rejection::Unknown { what: ObjectKind::Person }.into()),
            (ProgramStep::NewSecret(secret), Some(row)) => {
                ProgramRow { proposal: propose(row.grant, Some(secret)), ..row }
            }
            (ProgramStep::Regrant(requested), Some(row)) => {
                let requested =
                    ProgramGrant { all_allergies: requested.all_allergies.or(row.grant.all_allergies), ..requested };
                let grant = row.grant.narrowed_by(requested);
                ProgramRow { grant, proposal: propose(requested, None).filter(|_| grant != requested), ..row }
            }
            (ProgramStep::Confirm(seen_version), Some(row)) => row.confirm_proposal(context, seen_version)?,
            (ProgramStep::Decline, Some(row)) => ProgramRow { proposal: None, ..row },
            (ProgramStep::End, Some(row)) => {
                ProgramRow { secret: None, proposal: None, tokens: Vec::new(), is_ended: true, ..row }
            }
        })
    }
}

impl ProgramStep {
    const fn grant(&self) -> Option<ProgramGrant> {
        match self {
            Self::Register { grant, .. } | Self::Regrant(grant) => Some(*grant),
            _ => None,
        }
    }
}

/// A program trades its secret for a token.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct IssueToken {
    #[n(0)]
    pub program: ActorId,
    /// The digest of the secret that the program sent.
    #[n(1)]
    pub secret: Tag,
    /// The digest of the token that the program receives.
    #[n(2)]
    pub token: Tag,
}

impl Rule for IssueToken {
    requires_right!(Module::People, Action::SignIn, Object::Person(self.program));

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let now = time_of_day(context.view, context.now)?;
        let row = program(context.view, self.program)?.filter(|row| row.accepts_secret(self.secret, now));
        let mut row = ProgramRow { used_at: now, ..row.ok_or(Rejection::SignInRefused)? };
        row.tokens.retain(|(token, until)| now < *until && *token != self.token);
        row.tokens.push((self.token, add_ms(now, TOKEN_MS)));
        row.tokens.drain(..row.tokens.len().saturating_sub(TOKENS_MAX));
        Ok(Effects::row(1, program_row_key(row.id), &row))
    }
}
