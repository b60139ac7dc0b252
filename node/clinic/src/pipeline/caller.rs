//! Determines the actor whose rights apply to a call, from the certificate and from the person that the call names.

use crate::outbox::PreparedWrite;
use crate::people::sessions::Token;
use crate::people::{PROFILE, Profile};
use crate::pipeline::handle::{Draft, Error, RequestHeader, Requests, role_of};
use futures_util::future::BoxFuture;
use plantao_net::identity::{Identity, Kind, Scope};
use plantao_net::transport::Leaf;
use plantao_node_rules::clinic::people::NoteName;
use plantao_node_rules::command::ViaProgram;
use plantao_node_rules::{Actor, ActorId, Command, ImportId, Role, UnitId, rows};
use std::borrow::Cow;
use std::sync::Arc;

/// The caller of a request on the public port.
#[derive(Clone)]
pub struct Caller {
    pub leaf: Arc<Leaf>,
    pub person: Option<CallerCredential>,
    /// The short name of the unit in which the person acts.
    pub unit: Option<String>,
    /// Whether the call opts in to provisional work.
    pub accepts_provisional: bool,
    /// The import that the call's writes belong to. Such a call never opts in to provisional work.
    pub import: Option<ImportId>,
}

#[derive(Clone)]
pub enum CallerCredential {
    Session(Token),
    /// A program that has signed in with its secret, and not a person.
    Program(Token),
    Asserted {
        id: String,
        kind: Kind,
        name: String,
    },
}

impl Caller {
    /// Returns the bytes that a request's tag covers. The same message in another import is a different request.
    pub(crate) fn canonical<'a>(&self, message: &'a [u8]) -> Cow<'a, [u8]> {
        self.import.map_or(Cow::Borrowed(message), |import| [message, import.as_bytes()].concat().into())
    }

    /// Refuses every caller except the web app, because only the web app may handle passwords and sessions.
    pub fn check_is_web_app(&self) -> Result<(), Error> {
        if self.leaf.identity.kind() == Some(Kind::Web) { Ok(()) } else { Err(Error::Denied) }
    }
}

impl Requests {
    /// Returns the actor of a call. If the call's unit is unknown, the node catches up once, because the unit may be new.
    pub fn caller<'a>(&'a self, caller: &'a Caller) -> BoxFuture<'a, Result<Actor, Error>> {
        Box::pin(async move {
            if let Some(program) = self.calling_program(caller).await? {
                return Ok(program.actor());
            }
            // A session may have begun or ended while this unit was cut off.
            let with_view_for = self.with_view_for(caller);
            let actor = match with_view_for.resolve_actor(caller) {
                Err(Error::UnknownUnit) => {
                    with_view_for.catch_up().await.and_then(|_| with_view_for.resolve_actor(caller))?
                }
                other => other?,
            };
            // Record the asserted person's name. With neither a leader nor an outbox, that is left to a later call.
            if let Some(CallerCredential::Asserted { id, name, .. }) = &caller.person
                && rows::asserted_name(with_view_for.view(), actor.id)?.is_none()
                && (with_view_for.is_local() || self.consensus().status().leader.is_some())
            {
                let profile = Profile { login: id.clone(), name: name.clone(), former_names: None };
                let sealed = self.encrypt_person(actor.id, PROFILE, &profile)?;
                Box::pin(self.note_name(caller, NoteName(actor.id, sealed))).await?;
            }
            Ok(actor)
        })
    }

    async fn note_name(&self, caller: &Caller, name: NoteName) -> Result<(), Error> {
        let (actor, now) = (self.own_actor(caller), self.consensus().cluster_time());
        let own = crate::pipeline::handle::node_envelope(
            self.node(),
            actor,
            Command::NoteName(name),
            now,
            &*self.0.parts.entropy,
        );
        let header = RequestHeader { request_id: own.request_id, not_after: own.not_after };
        match self
            .send_or_queue(
                caller,
                PreparedWrite { header, tag: own.content_tag, actor, draft: Draft::Plain(own.command) },
            )
            .await
        {
            Ok(_) | Err(Error::NeedsMajority | Error::CutOffTooLong | Error::OutboxFull { .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }

    fn resolve_actor(&self, caller: &Caller) -> Result<Actor, Error> {
        let Some(named) = &caller.person else { return self.actor(&caller.leaf.identity) };
        let program = ActorId::from_bytes(caller.leaf.identity.actor_id());
        let (id, role, units): (_, _, Vec<UnitId>) = match named {
            CallerCredential::Session(token) => {
                caller.check_is_web_app()?;
                let (row, _) = self.session(token)?;
                (row.id, row.duties().roles_by_precedence().first().copied().unwrap_or(row.role), row.units)
            }
            CallerCredential::Program(_) => return Err(Error::Denied),
            CallerCredential::Asserted { id, kind, .. } => {
                let role = role_of(*kind)
                    .filter(|role| *role != Role::Integration && caller.leaf.marks.may_name.contains(kind));
                (self.person_id("asserted", &format!("{program} {id}"))?, role.ok_or(Error::Denied)?, Vec::new())
            }
        };
        let limit = match &caller.leaf.identity {
            Identity::Unit { unit: Scope::Unit(slug), .. } => Some(self.unit_of(slug.as_str())?),
            _ => None,
        };
        let unit =
            caller.unit.as_deref().map(|slug| self.unit_of(slug)).transpose()?.or(limit).or(units.first().copied());
        if unit.is_some_and(|unit| {
            !(units.is_empty() || units.contains(&unit)) || limit.is_some_and(|limit| limit != unit)
        }) {
            return Err(Error::Denied);
        }
        Ok(Actor {
            id,
            role,
            unit,
            via_program: Some(ViaProgram { program, is_asserted: matches!(named, CallerCredential::Asserted { .. }) }),
        })
    }

    pub(crate) fn own_actor(&self, caller: &Caller) -> Actor {
        crate::pipeline::handle::node_actor(&Identity::Node {
            cluster: caller.leaf.identity.cluster().clone(),
            id: self.node().0,
        })
    }
}
