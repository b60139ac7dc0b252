//! Determines the actor whose rights apply to a call, from the certificate and from the person that the call names.

use super::Calls;
use crate::outbox::PreparedWrite;
use crate::pipeline::caller::{Caller, CallerCredential, SecretToken};
use crate::pipeline::profiles::{PROFILE_PART, Profile};
use crate::pipeline::{Consistency, Draft, Error, ReadContext, RequestHeader, Result, node_actor, role_of};
use futures_util::future::BoxFuture;
use plantao_net::identity::{Identity, IdentityScope};
use plantao_node_rules::clinic::people::NoteName;
use plantao_node_rules::clinic::people::programs::{ProgramRow, program};
use plantao_node_rules::command::ViaProgram;
use plantao_node_rules::rows::{ExpiringSecret, PersonRow};
use plantao_node_rules::{Actor, ActorId, ClusterTime, Command, Role, UnitId, rows};

/// Sessions stop working once a node has been cut off for this long, because it does not learn who was dismissed. With
/// provisional work, `pipeline::provisional::time_limit` sets the limits instead.
const CUT_OFF_MS_MAX: i64 = 12 * 3_600_000;

impl Calls<'_> {
    /// Waits until this node is fresh enough for `consistency`. Returns the caller's actor, and the log position that the
    /// response will reflect.
    ///
    /// # Errors
    /// As `Requests::wait_for_consistency` and [`Self::identify_caller`].
    pub async fn begin_read(&self, caller: &Caller, consistency: Consistency) -> Result<ReadContext> {
        let position = self.wait_for_consistency(consistency).await?;
        Ok((self.identify_caller(caller).await?, position))
    }

    /// Returns the actor of a call. If the call's unit is unknown, the node catches up once, because the unit may be new.
    pub fn identify_caller<'a>(&'a self, caller: &'a Caller) -> BoxFuture<'a, Result<Actor>> {
        Box::pin(async move {
            if let Some(program) = self.calling_program(caller).await? {
                return Ok(program.actor());
            }
            // A session may have begun or ended while this unit was cut off.
            let requests = self.with_view_for(caller);
            let actor = match Calls::new(&requests).resolve_actor(caller) {
                Err(Error::UnknownUnit) => {
                    requests.catch_up().await.and_then(|_| Calls::new(&requests).resolve_actor(caller))?
                }
                other => other?,
            };
            // Record the asserted person's name. With neither a leader nor an outbox, that is left to a later call.
            if let Some(CallerCredential::Asserted { id, name, .. }) = &caller.person
                && rows::program_asserted_name(requests.view(), actor.id)?.is_none()
                && (requests.skips_leader() || self.consensus().status().leader.is_some())
            {
                let profile = Profile { login: id.clone(), name: name.clone(), former_names: None };
                let encrypted = self.profiles().encrypt_with_people_key(actor.id, PROFILE_PART, &profile)?;
                Box::pin(self.record_asserted_name(caller, NoteName(actor.id, encrypted))).await?;
            }
            Ok(actor)
        })
    }

    async fn record_asserted_name(&self, caller: &Caller, name: NoteName) -> Result {
        let actor = self.this_node_actor(caller);
        let envelope = self.one_time_envelope(actor, Command::NoteName(name));
        let header = RequestHeader { request_id: envelope.request_id, not_after: envelope.not_after };
        let prepared =
            PreparedWrite { header, tag: envelope.content_tag, actor, draft: Draft::Plain(envelope.command) };
        match self.send_or_queue(caller, prepared).await {
            Ok(_) | Err(Error::NeedsMajority | Error::CutOffTooLong | Error::OutboxFull { .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }

    fn resolve_actor(&self, caller: &Caller) -> Result<Actor> {
        let Some(credential) = &caller.person else { return self.actor_of_identity(&caller.leaf.identity) };
        let program = ActorId::from_bytes(caller.leaf.identity.actor_id());
        let (id, role, units): (_, _, Vec<UnitId>) = match credential {
            CallerCredential::Session(token) => {
                caller.check_is_web_app()?;
                let (row, _) = self.find_session(token)?;
                (row.id, row.duties().roles_by_precedence().first().copied().unwrap_or(row.role), row.units)
            }
            CallerCredential::Program(_) => return Err(Error::Denied),
            CallerCredential::Asserted { id, kind, .. } => {
                let role = role_of(*kind)
                    .filter(|role| *role != Role::Integration && caller.leaf.marks.may_name.contains(kind));
                let id = self.profiles().derive_person_id("asserted", &format!("{program} {id}"))?;
                (id, role.ok_or(Error::Denied)?, Vec::new())
            }
        };
        let unit = self.acting_unit(caller, &units)?;
        let is_asserted = matches!(credential, CallerCredential::Asserted { .. });
        Ok(Actor { id, role, unit, via_program: Some(ViaProgram { program, is_asserted }) })
    }

    /// Returns the unit in which a person acts: the one that the call names, else the certificate's, else the person's first.
    /// Both the certificate and the person must be allowed there. An empty `person_units` allows every unit.
    fn acting_unit(&self, caller: &Caller, person_units: &[UnitId]) -> Result<Option<UnitId>> {
        let certificate_unit = match &caller.leaf.identity {
            Identity::Unit { unit: IdentityScope::Unit(slug), .. } => Some(self.unit_by_slug(slug.as_str())?),
            _ => None,
        };
        let named_unit = caller.unit.as_deref().map(|slug| self.unit_by_slug(slug)).transpose()?;
        let Some(unit) = named_unit.or(certificate_unit).or(person_units.first().copied()) else { return Ok(None) };
        let person_allows = person_units.is_empty() || person_units.contains(&unit);
        let certificate_allows = certificate_unit.is_none_or(|allowed| allowed == unit);
        if person_allows && certificate_allows { Ok(Some(unit)) } else { Err(Error::Denied) }
    }

    pub(crate) fn this_node_actor(&self, caller: &Caller) -> Actor {
        node_actor(&Identity::Node { cluster: caller.leaf.identity.cluster().clone(), id: self.node().get() })
    }

    pub fn find_session(&self, token: &SecretToken) -> Result<(PersonRow, ExpiringSecret)> {
        let is_recent_enough = self.majority().data_age_ms() <= CUT_OFF_MS_MAX || self.skips_leader();
        let row = rows::person(self.view(), token.person)?.filter(|row| is_recent_enough && !row.awaits_readmission());
        let now = self.time_of_day()?;
        row.and_then(|row| row.session(&token.digest, now).map(|session| (row, session))).ok_or(Error::NoSession)
    }

    /// Returns the calling program, or `None` for a call without a program's token.
    pub async fn calling_program(&self, caller: &Caller) -> Result<Option<ProgramRow>> {
        let Some(CallerCredential::Program(token)) = &caller.person else { return Ok(None) };
        caller.check_is_web_app()?;
        let accepts = |row: &ProgramRow, now| row.accepts_token(token.digest, now);
        Box::pin(self.find_program_where(token.person, &accepts)).await.map(Some)
    }

    /// Another node may just have confirmed the secret or issued the token, so this one catches up before it refuses.
    pub(crate) async fn find_program_where(
        &self,
        id: ActorId,
        accepts: &(dyn Fn(&ProgramRow, ClusterTime) -> bool + Sync),
    ) -> Result<ProgramRow> {
        let find = || {
            let now = self.time_of_day()?;
            program(self.view(), id)?.filter(|row| accepts(row, now)).ok_or(Error::NoSession)
        };
        match find() {
            Err(Error::NoSession) => self.catch_up().await.and_then(|_| find()),
            found => found,
        }
    }
}
