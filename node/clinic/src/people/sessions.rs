//! Checks passwords, codes and sessions. `rules::clinic::people` decides what follows from a check.

use super::People;
use crate::calls::Calls;
use crate::outbox::{OutboxRequests, PreparedWrite};
use crate::people::SECRETS_PART;
use crate::pipeline::caller::SecretToken;
use crate::pipeline::deadline::deadline_within;
use crate::pipeline::write::rejection_as_outcome;
use crate::pipeline::{Caller, Draft, Error, REQUEST_TIME_MAX, RequestHeader, Result, WriteResult};
use plantao_node_base::entropy::random;
use plantao_node_rules::base::digest;
use plantao_node_rules::clinic::people::{AuthStep, Authenticate, SecondFactor, is_staff};
use plantao_node_rules::command::Tag;
use plantao_node_rules::ops::gateway::rows::has_signed_in_at_clinic;
use plantao_node_rules::rows::PersonRow;
use plantao_node_rules::{ActorId, Command, Outcome, Rejection, rows};
use plantao_node_store::crypto::login_factors::{LoginSecrets, is_password_guessable};
use plantao_text::Phrase;
use std::sync::{Arc, PoisonError};
use std::time::Duration;
use tokio::time::Instant;
use zeroize::Zeroizing;

/// Failed attempts before a local lockout, on a node that cannot count failures in the log.
const CUT_OFF_TRIES_MAX: u32 = 10;
const CUT_OFF_LOCKOUT: Duration = Duration::from_secs(15 * 60);

pub struct Enrolment {
    pub token: SecretToken,
    pub password: Zeroizing<String>,
    pub authenticator: Vec<u8>,
    pub code: String,
    pub recovery_codes: Vec<String>,
}

pub struct PasswordChange {
    pub token: SecretToken,
    pub password: Zeroizing<String>,
    pub new_password: Zeroizing<String>,
}

pub struct SignInAttempt {
    pub claim: SignInCredential,
    pub password: Zeroizing<String>,
    pub is_outside: bool,
    /// Identifies the browser, if the attempt comes through the gateway from an address outside the clinic.
    pub away_browser: Option<Tag>,
    /// Whether the person also wants to extend provisional work.
    pub extends: bool,
}

pub enum SignInCredential {
    New { login: String, code: String, session: Tag },
    Unlock(SecretToken),
}

/// A password, compared with the secrets that this node's rows have for a person.
struct PasswordCheck {
    id: ActorId,
    row: Option<PersonRow>,
    /// The digest of the secrets against which the password was checked.
    checked: Tag,
    secrets: LoginSecrets,
    fits: bool,
}

/// The parts of a call that make it safe to retry.
pub struct RetryableCall {
    pub caller: Caller,
    pub header: RequestHeader,
    pub canonical: Vec<u8>,
}

impl People<'_> {
    pub async fn find_invited_person(&self, token: &SecretToken) -> Result<PersonRow> {
        self.catch_up().await?;
        let now = self.time_of_day()?;
        rows::person(self.view(), token.person)?
            .filter(|row| row.accepts_invitation(&token.digest, now))
            .ok_or(Error::NoSession)
    }

    pub async fn enrol(&self, call: &RetryableCall, enrolment: Enrolment) -> Result<WriteResult> {
        OutboxRequests::new(self).require_majority(&call.caller)?;
        let Enrolment { token, password, authenticator, code, recovery_codes } = enrolment;
        let row = match self.find_invited_person(&token).await {
            // The first attempt may have used up the invitation and lost its response.
            Err(Error::NoSession) => return self.stored_outcome(call)?.ok_or(Error::NoSession),
            other => other?,
        };
        self.check_new_password(&row, &password)?;
        let salt = random(self.entropy());
        let is_without = authenticator.is_empty() && is_staff(row.role);
        let secrets = self.run_password_hash(move || LoginSecrets::new(&password, salt, authenticator)).await?;
        let step = self.totp_step(&secrets, &code).or(is_without.then_some(0));
        let step =
            step.ok_or(Error::Invalid { field: "code", why: Phrase("request-not-one-authenticator-shows-now") })?;
        let codes = recovery_codes.iter().filter(|_| !is_without);
        let recovery_codes = codes.map(|code| self.recovery_code_digest(code)).collect::<Result<_, _>>()?;
        let secrets = self.profiles().encrypt_with_people_key(row.id, SECRETS_PART, &secrets)?;
        let (enrol, is_outside) = (AuthStep::Enrol { invitation: token.digest, secrets, recovery_codes, step }, false);
        self.propose_auth_step(call, row.id, enrol, is_outside).await
    }

    /// Signs a person in. Every attempt costs one password hash and one log entry, regardless of why it fails.
    pub async fn sign_in(&self, call: &RetryableCall, attempt: SignInAttempt) -> Result<(WriteResult, ActorId)> {
        // The permission to sign in from outside must be checked against the cluster's current state.
        let with_view_for = self.with_view_for(&call.caller);
        if attempt.is_outside && matches!(attempt.claim, SignInCredential::New { .. }) && with_view_for.skips_leader() {
            // With slow round trips, a node can count as cut off while its last confirmation is still valid.
            OutboxRequests::new(self).require_majority(&call.caller)?;
            if !self.majority().has_majority() {
                return Err(Error::NeedsMajority);
            }
        }
        People::new(&with_view_for).check_sign_in(call, attempt).await
    }

    async fn check_sign_in(&self, call: &RetryableCall, attempt: SignInAttempt) -> Result<(WriteResult, ActorId)> {
        let SignInAttempt { claim, password, is_outside, away_browser, extends } = attempt;
        let is_inside = !is_outside && away_browser.is_none();
        let mut tried = self.try_password(&claim, &password, None).await?;
        // The rules recheck a success, so only a failure must be judged on current rows. All failures take equally long.
        if matches!(claim, SignInCredential::New { .. }) && !(is_inside && self.will_sign_in(&claim, &tried)?) {
            self.catch_up().await?;
            tried = self.try_password(&claim, &password, Some(tried)).await?;
        }
        let PasswordCheck { id, row, checked, secrets, fits } = tried;
        let (factor, session) = match &claim {
            SignInCredential::Unlock(token) => (
                (!is_outside || Calls::new(self).find_session(token).map(|(_, session)| session.has_second_factor)?)
                    .then_some(SecondFactor::Session),
                token.digest,
            ),
            SignInCredential::New { code, session, .. } if code.is_empty() => {
                let is_own =
                    away_browser.map_or(Ok(true), |browser| has_signed_in_at_clinic(self.view(), &browser, id))?;
                ((is_own && !is_outside).then_some(SecondFactor::None), *session)
            }
            SignInCredential::New { code, session, .. } => {
                let step = self.totp_step(&secrets, code);
                let recovery = SecondFactor::Recovery(self.recovery_code_digest(code)?);
                (Some(step.map_or(recovery, SecondFactor::Code)), *session)
            }
        };
        // The rules below format level 8 know no readmission. A correct password must not count as a failure here, or staff would
        // be locked out at the moment of their confirmation.
        let waiting = row.as_ref().filter(|row| row.awaits_readmission());
        if fits && is_inside && waiting.is_some_and(|row| self.time_of_day().is_ok_and(|now| !row.is_locked(now))) {
            return Ok((WriteResult::rejected(Rejection::NeedsManager, 0), id));
        }
        let step = match (factor.filter(|_| fits && waiting.is_none()), &row) {
            (Some(factor), _) if !extends => AuthStep::SignIn { checked, factor, session },
            (Some(factor @ (SecondFactor::Code(_) | SecondFactor::Recovery(_))), Some(row)) => {
                match self.majority().extension_granted_by(row) {
                    // A distinct error would confirm the password, even during a lockout.
                    Err(Error::Denied) => AuthStep::Fail,
                    term_ms => AuthStep::Extend { checked, factor, session, duration_ms: term_ms? },
                }
            }
            _ => AuthStep::Fail,
        };
        let is_read_only =
            self.consensus().status().leader.is_none() || self.consensus().low_disk_voters_if_blocking().is_some();
        let unlocking = row.filter(|_| matches!(claim, SignInCredential::Unlock(_)));
        if let Some(row) = unlocking.as_ref().filter(|_| is_read_only && !self.skips_leader()) {
            return Ok((self.unlock_session_locally(row, &step), id));
        }
        match (self.propose_auth_step(call, id, step.clone(), !is_inside).await, unlocking) {
            (Err(Error::OutboxFull { .. }), Some(row)) => Ok((self.unlock_session_locally(&row, &step), id)),
            (written, _) => Ok((written?, id)),
        }
    }

    /// Hashes the password, unless `earlier` has tried it against the same secrets.
    async fn try_password(
        &self,
        claim: &SignInCredential,
        password: &Zeroizing<String>,
        earlier: Option<PasswordCheck>,
    ) -> Result<PasswordCheck> {
        let id = match claim {
            SignInCredential::New { login, .. } => self.profiles().derive_person_id("login", login)?,
            SignInCredential::Unlock(token) => Calls::new(self).find_session(token).map(|(person, _)| person.id)?,
        };
        let row = rows::person(self.view(), id)?;
        let sealed = row.as_ref().map(|row| row.access.secrets.clone()).unwrap_or_default();
        let checked = Tag(digest::of_bytes(sealed.as_bytes()));
        if let Some(earlier) = earlier.filter(|earlier| earlier.id == id && earlier.checked == checked) {
            return Ok(PasswordCheck { row, ..earlier });
        }
        let secrets: LoginSecrets = if sealed.as_bytes().is_empty() {
            LoginSecrets::default()
        } else {
            self.profiles().decrypt_with_people_key(id, SECRETS_PART, &sealed)?
        };
        let password = password.clone();
        let (fits, secrets) = self.run_password_hash(move || (secrets.matches_password(&password), secrets)).await?;
        Ok(PasswordCheck { id, row, checked, secrets, fits })
    }

    /// Whether the sign-in would succeed according to this node's rows.
    fn will_sign_in(&self, claim: &SignInCredential, tried: &PasswordCheck) -> Result<bool> {
        let (SignInCredential::New { code, .. }, Some(row), true) = (claim, &tried.row, tried.fits) else {
            return Ok(false);
        };
        let step = self.totp_step(&tried.secrets, code);
        let has_factor = if code.is_empty() { is_staff(row.role) } else { step > Some(row.access.last_totp_step) };
        Ok(has_factor && row.ended_at.is_none() && !row.awaits_readmission() && !row.is_locked(self.time_of_day()?))
    }

    /// Changes a password. A wrong old password counts as a failed sign-in, so an unlocked session cannot be used to guess it.
    pub async fn change_password(&self, call: &RetryableCall, change: PasswordChange) -> Result<WriteResult> {
        let PasswordChange { token, password, new_password } = change;
        OutboxRequests::new(self).require_majority(&call.caller)?;
        self.catch_up().await?;
        let (row, _) = Calls::new(self).find_session(&token)?;
        self.check_new_password(&row, &new_password)?;
        let secrets: LoginSecrets =
            self.profiles().decrypt_with_people_key(row.id, SECRETS_PART, &row.access.secrets)?;
        let salt = random(self.entropy());
        let change = move || secrets.matches_password(&password).then(|| secrets.with_password(&new_password, salt));
        let step = match self.run_password_hash(change).await? {
            Some(secrets) => AuthStep::ChangePassword {
                checked: Tag(digest::of_bytes(row.access.secrets.as_bytes())),
                secrets: self.profiles().encrypt_with_people_key(row.id, SECRETS_PART, &secrets)?,
                session: token.digest,
            },
            None => AuthStep::Fail,
        };
        let is_outside = false;
        rejection_as_outcome(self.propose_auth_step(call, row.id, step, is_outside).await)
    }

    fn totp_step(&self, secrets: &LoginSecrets, code: &str) -> Option<u64> {
        secrets.matching_totp_step(code, self.consensus().corrected_clock_time().millis())
    }

    fn check_new_password(&self, row: &PersonRow, password: &str) -> Result {
        let profile = self.profiles().decrypt_profile(row)?;
        if is_password_guessable(password, &format!("{} {}", profile.login, profile.name)) {
            return Err(Error::Invalid { field: "password", why: Phrase("request-too-easy-to-guess") });
        }
        Ok(())
    }

    pub async fn sign_out(&self, call: &RetryableCall, token: SecretToken) -> Result<WriteResult> {
        let is_outside = false;
        self.propose_auth_step(call, token.person, AuthStep::SignOut(token.digest), is_outside).await
    }

    fn unlock_session_locally(&self, row: &PersonRow, step: &AuthStep) -> WriteResult {
        let mut tries_by_person = self.shared.sessions.cut_off_tries.lock().unwrap_or_else(PoisonError::into_inner);
        tries_by_person.retain(|_, (_, last)| last.elapsed() < CUT_OFF_LOCKOUT);
        let tries = tries_by_person.get(&row.id).map_or(0, |(tries, _)| *tries);
        if tries < CUT_OFF_TRIES_MAX && self.time_of_day().is_ok_and(|now| !row.is_locked(now)) {
            if *step != AuthStep::Fail {
                tries_by_person.remove(&row.id);
                return WriteResult::new(Outcome::Confirmed { version: 1, changed: false, node: None }, 0);
            }
            tries_by_person.insert(row.id, (tries + 1, Instant::now()));
        }
        WriteResult::rejected(Rejection::SignInRefused, 0)
    }

    async fn propose_auth_step(
        &self,
        call: &RetryableCall,
        id: ActorId,
        step: AuthStep,
        is_outside: bool,
    ) -> Result<WriteResult> {
        let tag = self.content_tag_of(call)?;
        let command = Command::Authenticate(Authenticate::new(self.view(), id, step, is_outside)?);
        let actor = Calls::new(self).this_node_actor(&call.caller);
        let draft = Draft::Plain(command);
        let _permit = self.acquire_permit()?;
        Calls::new(self).send_or_queue(&call.caller, PreparedWrite { header: call.header, tag, actor, draft }).await
    }

    fn stored_outcome(&self, call: &RetryableCall) -> Result<Option<WriteResult>> {
        let tag = self.content_tag_of(call)?;
        let stored = rows::outcome(self.view(), call.header.request_id)?;
        let index = self.applied_index();
        Ok(stored.filter(|stored| stored.content_tag == tag).map(|stored| WriteResult::new(stored.outcome, index)))
    }

    /// Returns the request's tag. It is the same on all nodes, because a retry through another must get the same outcome.
    fn content_tag_of(&self, call: &RetryableCall) -> Result<Tag> {
        self.with_keys(|| self.keyring().account_digest("request", &call.canonical))
    }

    fn recovery_code_digest(&self, code: &str) -> Result<Tag> {
        self.with_keys(|| self.keyring().account_digest("recovery", code.as_bytes()))
    }

    /// Runs a password hash. The permit moves into the task, because the task continues if the caller disconnects.
    async fn run_password_hash<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
        let deadline = deadline_within(REQUEST_TIME_MAX);
        let waiting = tokio::time::timeout_at(deadline, Arc::clone(&self.shared.sessions.checks).acquire_owned());
        let permit = waiting.await.map_err(|_| Error::Busy)?;
        let work_with_permit = move || {
            let _permit = permit;
            work()
        };
        plantao_node_base::work::blocking(work_with_permit).await.map_err(|_| Error::Busy)
    }
}
