//! Chooses among the roles of a person who has several. An actor always acts in one role, so the rules and the trail know
//! nothing of the others.
//!
//! A call begins in the person's first role by use (`Duties::roles_by_precedence`). Where that role lacks a right, the node tries
//! the next one.
//!
//! `clinician` comes first, so that the rule about who opens a chart always applies. The audit trail records a write
//! under the role that allowed it, and a read under the first role.

use crate::pipeline::{Requests, Result};
use plantao_node_rules::clinic::audit::{Action, Module};
use plantao_node_rules::engine::access::{RightScope, scope};
use plantao_node_rules::{Actor, Envelope, Role, actor_has_right, rows};

impl Requests {
    /// Returns the actor in each of the person's other roles. Certificates, and people whom a program names, have no other roles.
    pub(crate) fn actors_in_other_roles(&self, actor: &Actor) -> Result<Vec<Actor>> {
        if actor.via_program.is_none_or(|through| through.is_asserted) {
            return Ok(Vec::new());
        }
        let row = rows::person(self.view(), actor.id)?.filter(|row| row.ended_at.is_none());
        let roles = row.map(|row| row.duties().roles_by_precedence()).unwrap_or_default();
        Ok(roles.into_iter().filter(|role| *role != actor.role).map(|role| Actor { role, ..*actor }).collect())
    }

    /// Returns the actor in a suitable role. If no role is suitable, returns the actor unchanged, and the caller's check refuses it.
    pub fn actor_in_role(&self, actor: &Actor, is_suitable: impl Fn(Role) -> bool) -> Result<Actor> {
        if is_suitable(actor.role) {
            return Ok(*actor);
        }
        Ok(self.actors_in_other_roles(actor)?.into_iter().find(|other| is_suitable(other.role)).unwrap_or(*actor))
    }

    /// As [`Self::actor_in_role`], for a role that has the given permission.
    pub(crate) fn actor_permitted_to(&self, actor: &Actor, module: Module, action: Action) -> Result<Actor> {
        self.actor_in_role(actor, |role| scope(role, module, action) != RightScope::Nowhere)
    }

    /// Puts the envelope's actor into a role that may send its command, if there is one.
    pub(crate) fn choose_role(&self, envelope: &mut Envelope) -> Result {
        let first = envelope.actor;
        let others = self.actors_in_other_roles(&first)?;
        if others.is_empty() {
            return Ok(());
        }
        for actor in std::iter::once(first).chain(others) {
            envelope.actor = actor;
            if actor_has_right(self.view(), envelope)? {
                return Ok(());
            }
        }
        envelope.actor = first;
        Ok(())
    }
}
