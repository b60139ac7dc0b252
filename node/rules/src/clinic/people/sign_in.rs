//! Enrolling, signing in, changing one's password and signing out.

use super::is_staff;
use super::rows::{self, Credentials, ExpiringSecret, PersonRow, add_ms};
use crate::base::digest;
use crate::base::id::ActorId;
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_4, LEVEL_5, LEVEL_6, LEVEL_7, LEVEL_8, level};
use crate::model::limits::{check_content_sizes, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{ViewResult, read};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::time_of_day::time_of_day;
use crate::model::values::{Sealed, Tag};
use crate::ops::notices::{SensitiveKind, announce_sensitive_change};
use minicbor::{Decode, Encode};

const FAILURES_MAX: u32 = 10;
/// Ten consecutive failures lock a login for this long.
pub const LOCKOUT_MS: i64 = 15 * 60_000;
/// A session lasts a day, so that a unit that is cut off in the morning still knows yesterday's sessions. An idle web app locks
/// much earlier.
const SESSION_MS: i64 = 24 * 3_600_000;
const SESSIONS_MAX: usize = 16;
const RECOVERY_CODES_MAX: usize = 16;

/// The result of a node's check of the credentials that a person typed. The third field is set for an attempt from outside the
/// clinic.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Authenticate(#[n(0)] pub ActorId, #[n(1)] pub AuthStep, #[n(2)] pub Option<bool>);

impl Authenticate {
    /// Below level 8, failures from outside the clinic count like those from inside.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn new(view: &dyn View, person: ActorId, step: AuthStep, is_outside: bool) -> ViewResult<Self> {
        Ok(Self(person, step, (is_outside && level(view)? >= LEVEL_8).then_some(true)))
    }

    /// For an attempt from outside, swaps the inside and outside counts of failures. A second call swaps them back.
    fn swap_failures_if_outside(&self, mut row: PersonRow) -> PersonRow {
        if self.is_from_outside() {
            let access = &mut row.access;
            let swapped_in = access.outside_failures.unwrap_or_default();
            access.outside_failures =
                Some((access.failures, access.locked_until)).filter(|counted| *counted != (0, None));
            (access.failures, access.locked_until) = swapped_in;
        }
        row
    }

    /// Rejects the attempt, and counts it for the day and for the person, if the login exists.
    fn record_failure(&self, view: &dyn View, row: Option<PersonRow>, at: ClusterTime) -> ViewResult<Effects> {
        let day_key = rows::failed_sign_ins_row_key(at);
        let failures_of_day = read::<u32>(view, &day_key)?.unwrap_or(0).saturating_add(1);
        let mut effects = Effects::row(1, day_key, &failures_of_day);
        // Attempts during a lockout do not prolong it.
        if let Some(mut row) = row.filter(|row| !row.is_locked(at)) {
            row.access.failures += 1;
            if row.access.failures == FAILURES_MAX {
                row.access.failures = 0;
                row.access.locked_until = Some(add_ms(at, LOCKOUT_MS));
            }
            effects.changes.extend(self.save_person(row).changes);
        }
        Ok(Effects { refusal: Some(Rejection::SignInRefused), ..effects })
    }

    const fn is_from_outside(&self) -> bool {
        self.2.is_some()
    }

    fn save_person(&self, row: PersonRow) -> Effects {
        Effects::row(1, rows::person_row_key(row.id), &self.swap_failures_if_outside(row))
    }
}

/// Whether clients with the address of the router or of the server itself still count as inside the clinic. The operator learns
/// who those clients are before finalizing the upgrade to level 8.
///
/// # Errors
/// The rows cannot be read.
pub fn router_counts_as_inside(view: &dyn View) -> ViewResult<bool> {
    Ok(level(view)? < LEVEL_8)
}

/// One step of authentication. Each `Tag` is the digest of a secret.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum AuthStep {
    /// `step` is that of the code with which the person proved the authenticator.
    #[n(0)]
    Enrol {
        #[n(0)]
        invitation: Tag,
        #[n(1)]
        secrets: Sealed,
        #[n(2)]
        recovery_codes: Vec<Tag>,
        #[n(3)]
        step: u64,
    },
    /// The password matches the secrets whose digest is `checked`.
    #[n(1)]
    SignIn {
        #[n(0)]
        checked: Tag,
        #[n(1)]
        factor: SecondFactor,
        #[n(2)]
        session: Tag,
    },
    /// The attempt failed, for any reason. An unknown login takes the same path, and takes as long.
    #[n(2)]
    Fail,
    #[n(3)]
    SignOut(#[n(0)] Tag),
    /// The old password matches the secrets whose digest is `checked`. All sessions but this one end.
    #[n(4)]
    ChangePassword {
        #[n(0)]
        checked: Tag,
        #[n(1)]
        secrets: Sealed,
        #[n(2)]
        session: Tag,
    },
    /// A manager's sign-in that lets a cut-off unit keep working until `duration_ms` after its last contact.
    #[n(5)]
    Extend {
        #[n(0)]
        checked: Tag,
        #[n(1)]
        factor: SecondFactor,
        #[n(2)]
        session: Tag,
        #[n(3)]
        duration_ms: i64,
    },
}

/// The second factor that came with the password.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum SecondFactor {
    #[n(0)]
    None,
    /// The authenticator's code of this time step.
    #[n(1)]
    Code(#[n(0)] u64),
    /// A recovery code with this digest.
    #[n(2)]
    Recovery(#[n(0)] Tag),
    /// An existing session, when the person unlocks the web app.
    #[n(3)]
    Session,
}

impl Rule for Authenticate {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let action = match self.1 {
            AuthStep::Enrol { .. } | AuthStep::ChangePassword { .. } => Action::Amend,
            AuthStep::SignIn { .. } | AuthStep::Fail => Action::SignIn,
            AuthStep::SignOut(_) => Action::SignOut,
            AuthStep::Extend { .. } => Action::Extend,
        };
        Ok(Right::new(Module::People, action, Object::Person(self.0)))
    }

    fn required_level(&self) -> u32 {
        match self.1 {
            _ if self.is_from_outside() => LEVEL_8,
            AuthStep::Extend { .. } => LEVEL_7,
            AuthStep::ChangePassword { .. } => LEVEL_5,
            _ => LEVEL_4,
        }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        match &self.1 {
            AuthStep::Enrol { secrets, recovery_codes, .. } => {
                require(recovery_codes.len() <= RECOVERY_CODES_MAX, Field::Tokens)?;
                check_content_sizes(&[secrets])
            }
            AuthStep::ChangePassword { secrets, .. } => check_content_sizes(&[secrets]),
            AuthStep::SignIn { .. } | AuthStep::Extend { .. } | AuthStep::Fail | AuthStep::SignOut(_) => Ok(()),
        }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Self(person, step, outside) = self;
        if let AuthStep::Extend { checked, factor, session, .. } = *step {
            let mut effects = Self(*person, AuthStep::SignIn { checked, factor, session }, *outside).decide(context)?;
            if effects.refusal.is_none() {
                announce_sensitive_change(context, &mut effects.changes, SensitiveKind::WorkExtended)?;
            }
            return Ok(Effects { changed: true, ..effects });
        }
        // A session that began while its unit was cut off lasts no longer for being delivered late.
        let at = time_of_day(context.view, context.made_at.unwrap_or(context.now))?;
        let row = rows::person(context.view, *person)?.map(|row| self.swap_failures_if_outside(row));
        let records_sign_in_time = matches!(step, AuthStep::SignIn { .. }) && level(context.view)? >= LEVEL_6;
        let signed_in_at = row.as_ref().and_then(|row| row.signed_in_at).max(records_sign_in_time.then_some(at));
        if context.made_at.is_some() && matches!(step, AuthStep::SignIn { .. }) {
            let row = row.and_then(|row| {
                Some(PersonRow { access: step.credentials_after_delivery(&row, at)?, signed_in_at, ..row })
            });
            return Ok(row.map_or(Effects::unchanged(1), |row| self.save_person(row)));
        }
        if let Some(row) = &row
            && let Some(access) = step.credentials_after(row, at)
        {
            return Ok(self.save_person(PersonRow { access, signed_in_at, ..row.clone() }));
        }
        Ok(self.record_failure(context.view, row, at)?)
    }
}

impl Credentials {
    /// Caps the expiry of each lockout, invitation and session at what it would be if it had begun at `now`.
    pub(crate) fn cap_expiries(mut self, now: ClusterTime) -> Self {
        let cut = |until: &mut ClusterTime, duration_ms: i64| *until = add_ms(now, duration_ms).min(*until);
        let outside = self.outside_failures.iter_mut().flat_map(|(_, locked_until)| locked_until);
        self.locked_until.iter_mut().chain(outside).for_each(|until| cut(until, LOCKOUT_MS));
        self.invitation.iter_mut().for_each(|ticket| cut(&mut ticket.until, rows::INVITATION_MS));
        self.sessions.iter_mut().for_each(|ticket| cut(&mut ticket.until, SESSION_MS));
        self
    }

    fn add_session(&mut self, digest: Tag, has_second_factor: bool, now: ClusterTime) {
        self.sessions.retain(|running| now < running.until);
        let has_second_factor = has_second_factor && self.is_exposed.is_none();
        self.sessions.push(ExpiringSecret { digest, until: add_ms(now, SESSION_MS), has_second_factor });
        self.sessions.drain(..self.sessions.len().saturating_sub(SESSIONS_MAX));
    }

    /// Whether the person has a password, and `checked` is the digest of the current secrets.
    fn has_secrets(&self, checked: Tag) -> bool {
        self.is_enrolled() && checked.to_bytes() == digest::of_bytes(self.secrets.as_bytes())
    }
}

impl AuthStep {
    /// Returns the access after a sign-in that a cut-off unit accepted. The sign-in did happen, so it never counts as a failure.
    /// `None` ends its session, because the password or the access has changed.
    fn credentials_after_delivery(&self, row: &PersonRow, made_at: ClusterTime) -> Option<Credentials> {
        let Self::SignIn { checked, factor, session } = *self else { return None };
        let mut access = Credentials { failures: 0, ..row.access.clone() };
        if !access.has_secrets(checked) {
            return None;
        }
        // A code that was also used in the rest of the cluster may have been copied. Such a session works only inside the clinic.
        let has_second_factor = match factor {
            SecondFactor::Session => return Some(access),
            SecondFactor::None if !is_staff(row.role) => return None,
            SecondFactor::None => false,
            SecondFactor::Code(step) => {
                std::mem::replace(&mut access.last_totp_step, step.max(row.access.last_totp_step)) < step
            }
            SecondFactor::Recovery(code) => {
                access.recovery_codes.retain(|other| *other != code);
                row.access.recovery_codes.contains(&code)
            }
        };
        access.add_session(session, has_second_factor, made_at);
        Some(access)
    }

    /// Returns the person's access after this step, or `None` if the step is refused.
    fn credentials_after(&self, row: &PersonRow, now: ClusterTime) -> Option<Credentials> {
        let mut access = row.access.clone();
        let is_password_current = |checked| !row.is_locked(now) && row.access.has_secrets(checked);
        match self.clone() {
            Self::Enrol { invitation, secrets, recovery_codes, step } if row.accepts_invitation(&invitation, now) => {
                Some(Credentials { secrets, recovery_codes, last_totp_step: step, ..Credentials::default() })
            }
            Self::ChangePassword { checked, secrets, session } if is_password_current(checked) => {
                Some(Credentials { secrets, failures: 0, sessions: vec![row.session(&session, now)?], ..access })
            }
            Self::SignIn { checked, factor, session } if is_password_current(checked) => {
                access.failures = 0;
                match factor {
                    SecondFactor::Session => return row.session(&session, now).map(|_| access),
                    SecondFactor::None if is_staff(row.role) => {}
                    SecondFactor::Code(step) if step > access.last_totp_step => access.last_totp_step = step,
                    SecondFactor::Recovery(code) if access.recovery_codes.contains(&code) => {
                        access.recovery_codes.retain(|other| *other != code)
                    }
                    _ => return None,
                }
                access.add_session(session, factor != SecondFactor::None, now);
                Some(access)
            }
            Self::SignOut(session) => {
                access.sessions.retain(|running| running.digest != session);
                Some(access)
            }
            _ => None,
        }
    }
}
