//! Programs that sign in with a secret: their tokens and what they read (docs/decisions/security.md).
//!
//! ```text
//! Selection ─► candidates, in a stable order ─► `calls::reach`: may the program see it? ─► decrypt ─► audit each read ─► page
//! ```

mod candidates;
mod changes;
mod convert;
mod convert_selections;
mod document;
mod patient_search;
mod select;
mod selection;
mod service;
mod walk;

pub use selection::{
    BookingQuery, ChartQuery, PageOrCount, PatientQuery, ResourceType, SearchToken, SelectedContent, SelectedObject,
    Selection, SelectionCursor, SelectionPage,
};

use crate::calls::Calls;
use crate::pipeline::caller::SecretToken;
use crate::pipeline::profiles::{PROFILE_PART, Profile};
use crate::pipeline::{Caller, Result, handle};
use plantao_net::normalize::fold_case_and_accents;
use plantao_node_rules::clinic::audit::Module;
use plantao_node_rules::clinic::people::oversees_units;
use plantao_node_rules::clinic::people::programs::{IssueToken, ProgramRow, programs};
use plantao_node_rules::{Actor, ActorId, Command, Sealed};

pub struct ProgramDetails {
    pub row: ProgramRow,
    pub name: String,
    /// The name of the person whose proposal awaits confirmation.
    pub proposer: String,
    pub has_access: bool,
}

handle! {
    /// Lists programs, issues their tokens, and runs their selections.
    pub(crate) struct Programs;
}

impl Programs<'_> {
    /// Returns the id and the encrypted name of the program with this name.
    pub(crate) fn program_id_and_profile(&self, name: &str) -> Result<(ActorId, Sealed)> {
        let id = self.profiles().derive_person_id("program", &fold_case_and_accents(name))?;
        // The suffix keeps a program's notes from looking like a colleague's.
        let profile = Profile { login: name.to_owned(), name: format!("{name} (programa)"), former_names: None };
        Ok((id, self.profiles().encrypt_with_people_key(id, PROFILE_PART, &profile)?))
    }

    pub(crate) async fn list_programs(&self, actor: &Actor) -> Result<Vec<ProgramDetails>> {
        self.authorize_list(actor, Module::People, None).await?;
        let now = self.time_of_day()?;
        let mut details = Vec::new();
        for row in programs(self.view())? {
            if oversees_units(self.view(), actor, row.grant.unit.as_slice())? {
                let name = self.profiles().profile_of(row.id)?.unwrap_or_default().login;
                let proposer =
                    row.proposal.map(|one| self.profiles().name_of(one.by.id)).transpose()?.unwrap_or_default();
                details.push(ProgramDetails { has_access: row.has_access(now), row, name, proposer });
            }
        }
        details.sort_by_cached_key(|one| (one.row.is_ended, fold_case_and_accents(&one.name)));
        Ok(details)
    }

    /// Issues a token for a program's secret. Anybody on the internet can call this, so only a correct secret reaches the log.
    pub(crate) async fn issue_token(&self, caller: &Caller, secret: SecretToken, token: SecretToken) -> Result {
        caller.check_is_web_app()?;
        let _permit = self.acquire_permit()?;
        Calls::new(self).find_program_where(secret.person, &|row, now| row.accepts_secret(secret.digest, now)).await?;
        let issue = IssueToken { program: secret.person, secret: secret.digest, token: token.digest };
        let actor = Calls::new(self).this_node_actor(caller);
        self.propose_once(actor, Command::IssueToken(issue)).await?.confirmed_version().map(drop)
    }
}
