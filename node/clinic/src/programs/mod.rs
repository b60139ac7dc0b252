//! Programs that sign in with a secret: their tokens, how far they reach, and what they read (docs/decisions/security.md).
//!
//! ```text
//! Selection ─► candidates, in a stable order ─► `reach`: may the program see it? ─► decrypt ─► audit each read ─► page
//! ```

mod candidates;
mod changes;
mod convert;
mod convert_selections;
mod document;
mod reach;
mod select;
mod selection;
mod service;
mod walk;

pub(crate) use document::{ALLERGY, identifier_values, indexed_identifiers, is_chart_member, replaced_files};
pub use selection::{
    Bookings, Chart, Page, Patients, ResourceType, ResultExtent, SearchToken, SelectedContent, SelectedObject,
    Selection, SelectionCursor,
};

use crate::people::sessions::Token;
use crate::people::{PROFILE, Profile};
use crate::pipeline::caller::CallerCredential;
use crate::pipeline::handle::{Caller, Error, Requests};
use plantao_net::normalize::fold;
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::clinic::people::oversees;
use plantao_node_rules::clinic::people::programs::{IssueToken, ProgramRow, program, programs};
use plantao_node_rules::{Actor, ActorId, ClusterTime, Command, Sealed};

pub struct ProgramDetails {
    pub row: ProgramRow,
    pub name: String,
    /// The name of the person whose proposal awaits confirmation.
    pub proposer: String,
    pub has_access: bool,
}

impl Requests {
    /// Returns the id and the encrypted name of the program with this name.
    pub fn program_named(&self, name: &str) -> Result<(ActorId, Sealed), Error> {
        let id = self.person_id("program", &fold(name))?;
        // The suffix keeps a program's notes from looking like a colleague's.
        let profile = Profile { login: name.to_owned(), name: format!("{name} (programa)"), former_names: None };
        Ok((id, self.encrypt_person(id, PROFILE, &profile)?))
    }

    pub async fn programs(&self, actor: &Actor) -> Result<Vec<ProgramDetails>, Error> {
        self.authorize_read(actor, Module::People, None, Object::Many, None).await?;
        let (now, mut found) = (self.time_of_day()?, Vec::new());
        for row in programs(self.view())? {
            if oversees(self.view(), actor, row.grant.unit.as_slice())? {
                let name = self.profile_of(row.id)?.unwrap_or_default().login;
                let proposer = row.proposal.map(|one| self.name_of(one.by.id)).transpose()?.unwrap_or_default();
                found.push(ProgramDetails { has_access: row.has_access(now), row, name, proposer });
            }
        }
        found.sort_by_cached_key(|one| (one.row.is_ended, fold(&one.name)));
        Ok(found)
    }

    /// Issues a token for a program's secret. Anybody on the internet can call this, so only a correct secret reaches the log.
    pub async fn issue_token(&self, caller: &Caller, secret: Token, token: Token) -> Result<(), Error> {
        caller.check_is_web_app()?;
        let _permit = self.acquire_permit()?;
        self.find_program_where(secret.person, &|row, now| row.accepts_secret(secret.digest, now)).await?;
        let issue = IssueToken { program: secret.person, secret: secret.digest, token: token.digest };
        self.propose_once(self.own_actor(caller), Command::IssueToken(issue)).await?.confirmed().map(drop)
    }

    /// Returns the calling program, or `None` for a call without a program's token.
    pub async fn calling_program(&self, caller: &Caller) -> Result<Option<ProgramRow>, Error> {
        let Some(CallerCredential::Program(token)) = &caller.person else { return Ok(None) };
        caller.check_is_web_app()?;
        Box::pin(self.find_program_where(token.person, &|row, now| row.accepts_token(token.digest, now)))
            .await
            .map(Some)
    }

    /// Another node may just have confirmed the secret or issued the token, so this one catches up before it refuses.
    async fn find_program_where(
        &self,
        id: ActorId,
        fits: &(dyn Fn(&ProgramRow, ClusterTime) -> bool + Sync),
    ) -> Result<ProgramRow, Error> {
        let find = || {
            let now = self.time_of_day()?;
            program(self.view(), id)?.filter(|row| fits(row, now)).ok_or(Error::NoSession)
        };
        match find() {
            Err(Error::NoSession) => self.catch_up().await.and_then(|_| find()),
            found => found,
        }
    }
}
