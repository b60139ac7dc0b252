//! Commands that open and close the gateway, renew its certificate, and maintain the list of known browsers.

use super::rows::{self, BROWSERS_MAX, Browser, BrowserStatus, GATEWAY_USES_MAX, GatewayConfig, GatewayUse};
use crate::base::digest;
use crate::base::id::{ActorId, NodeId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_6, LEVEL_7, LEVEL_8, level};
use crate::model::limits::{check_content_sizes, check_reason, reject_if, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{ViewResult, delete, put, read};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult, requires_right};
use crate::model::time_of_day::time_of_day;
use crate::model::values::{Role, Sealed, Tag};
use crate::ops::lock::rows::unlock_order;
use crate::ops::notices::{SensitiveKind, announce_sensitive_change};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// A DNS name has at most 253 bytes, and a CAA record holds a URL.
const TEXT_BYTES_MAX: usize = 512;

impl Rule for GatewayConfig {
    requires_right!(Module::Cluster, Action::Amend, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        let is_single_line = |text: &&String| text.len() <= TEXT_BYTES_MAX && !text.chars().any(char::is_control);
        let texts = [&self.name, &self.account, &self.thumbprint, &self.caa_record];
        require(!self.name.is_empty() && texts.iter().all(is_single_line), Field::Content)?;
        check_content_sizes(&[&self.secrets])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut changes = Changes::new();
        let former = rows::gateway_config(context.view)?.filter(|former| former.is_open);
        if self.is_open && former.as_ref().is_none_or(|former| (&former.name, former.ports) != (&self.name, self.ports))
        {
            announce_sensitive_change(context, &mut changes, SensitiveKind::GatewayEnabled)?;
        } else if !self.is_open && former.is_some() {
            announce_sensitive_change(context, &mut changes, SensitiveKind::GatewayDisabled)?;
            for browser in rows::browsers(context.view)? {
                delete(&mut changes, rows::browser_row_key(&browser.id));
            }
        }
        put(&mut changes, rows::gateway_config_row_key(), self);
        Ok(Effects::changed(0, changes))
    }
}

/// Stores a gateway certificate that a unit has renewed. Changes nothing if an operator has changed the secrets meanwhile.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RenewGateway {
    /// The digest of the encrypted secrets that this command replaces.
    #[n(0)]
    pub seen: Tag,
    /// The new certificate's validity period.
    #[n(1)]
    pub validity: (ClusterTime, ClusterTime),
    /// The secrets with the new certificate.
    #[n(2)]
    pub secrets: Sealed,
    /// The thumbprint of the ACME account in `secrets`. Set if an interrupted `gateway open` has stored a different one.
    #[n(3)]
    pub thumbprint: Option<String>,
}

impl Rule for RenewGateway {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn required_level(&self) -> u32 {
        if self.thumbprint.is_some() { LEVEL_7 } else { LEVEL_6 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        self.thumbprint.as_deref().map_or(Ok(()), check_reason)?;
        check_content_sizes(&[&self.secrets])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let gateway = rows::gateway_config(context.view)?
            .filter(|gateway| digest::of_bytes(gateway.secrets.as_bytes()) == self.seen.to_bytes());
        let renewed = gateway.map(|gateway| GatewayConfig {
            validity: Some(self.validity),
            secrets: self.secrets.clone(),
            thumbprint: self.thumbprint.clone().unwrap_or(gateway.thumbprint),
            ..gateway
        });
        Ok(renewed.map_or(Effects::unchanged(1), |gateway| Effects::row(1, rows::gateway_config_row_key(), &gateway)))
    }
}

/// Records that somebody has signed in with this browser at the proposing node's web app.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteBrowser {
    /// See [`Browser`].
    #[n(0)]
    pub id: Tag,
    /// See [`Browser`].
    #[n(1)]
    pub kind: String,
    /// The person who signed in. Needs format level 8.
    #[n(2)]
    pub person: Option<ActorId>,
}

impl NoteBrowser {
    /// Builds the command, and omits the person below format level 8.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn new(view: &dyn View, id: Tag, kind: String, person: ActorId) -> ViewResult<Self> {
        Ok(Self { id, kind, person: (level(view)? >= LEVEL_8).then_some(person) })
    }
}

impl Rule for NoteBrowser {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn required_level(&self) -> u32 {
        if self.person.is_some() { LEVEL_8 } else { LEVEL_6 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_reason(&self.kind)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut changes = Changes::new();
        if rows::gateway_config(context.view)?.is_some_and(|gateway| gateway.is_open) {
            let now = time_of_day(context.view, context.now)?;
            let known = rows::browser(context.view, &self.id)?;
            let used_gateway_at = known.as_ref().and_then(|known| known.used_gateway_at);
            let former = known.and_then(|known| known.people).unwrap_or_default();
            let others = former.into_iter().filter(|other| Some(*other) != self.person);
            let people = Vec::from_iter(self.person.into_iter().chain(others).take(rows::PEOPLE_OF_BROWSER_MAX));
            let people = (!people.is_empty()).then_some(people);
            let others = rows::browsers(context.view)?.into_iter().filter(|other| other.id != self.id);
            let (lapsed, kept): (Vec<_>, Vec<_>) = others.partition(|other| other.has_lapsed(now));
            for stale in lapsed.iter().chain(browser_to_evict(&kept, |other| (other.node, other.signed_in_at))) {
                delete(&mut changes, rows::browser_row_key(&stale.id));
            }
            let Self { id, kind, .. } = self.clone();
            let node = context.via;
            let browser = Browser { id, node, kind, signed_in_at: now, used_gateway_at, confirmed_order: None, people };
            put(&mut changes, rows::browser_row_key(&id), &browser);
        }
        Ok(Effects::unaudited(changes))
    }
}

/// Picks the browser to evict from a full list: the oldest of the node that has the most. So private windows in one unit cannot
/// evict another unit's browsers.
pub(super) fn browser_to_evict<T>(browsers: &[T], last_use: fn(&T) -> (NodeId, ClusterTime)) -> Option<&T> {
    let mut counts = BTreeMap::<NodeId, usize>::new();
    browsers.iter().map(last_use).for_each(|(node, _)| *counts.entry(node).or_default() += 1);
    let (busiest, _) = counts.into_iter().max_by_key(|(_, count)| *count).filter(|_| browsers.len() >= BROWSERS_MAX)?;
    let of_busiest = browsers.iter().filter(|browser| matches!(last_use(browser), (node, _) if node == busiest));
    of_busiest.min_by_key(|browser| last_use(browser))
}

/// Records that a node admits this browser at the gateway.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteGatewayUse {
    /// See [`Browser`].
    #[n(0)]
    pub browser: Tag,
    /// The node has admitted no other browser of that unit in this outage.
    #[n(1)]
    pub is_first: bool,
    /// The person whose session the browser presented.
    #[n(2)]
    pub person: Option<ActorId>,
}

impl Rule for NoteGatewayUse {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let now = time_of_day(context.view, context.now)?;
        let mut changes = Changes::new();
        // Check again, because the node decided from its own rows, which may lack a removal.
        let browser = rows::browser(context.view, &self.browser)?.ok_or(Rejection::Denied)?;
        reject_if(browser.status(context.view, now)? != BrowserStatus::Allowed, Rejection::Denied)?;
        if self.is_first {
            announce_sensitive_change(context, &mut changes, SensitiveKind::GatewayUsed)?;
        }
        let seen = Browser { people: None, ..browser.clone() };
        let mut gateway_use = GatewayUse { browser: seen, person: self.person, first_at: now, last_at: now };
        if let Some(earlier) = read::<GatewayUse>(context.view, &gateway_use.key())? {
            gateway_use = GatewayUse { last_at: now.max(earlier.last_at), ..earlier };
        } else if let Some(oldest) = rows::gateway_uses(context.view)?.iter().nth_back(GATEWAY_USES_MAX - 1) {
            delete(&mut changes, oldest.key());
        }
        put(&mut changes, gateway_use.key(), &gateway_use);
        put(&mut changes, rows::browser_row_key(&self.browser), &Browser { used_gateway_at: Some(now), ..browser });
        Ok(Effects::unaudited(changes))
    }
}

/// A manager revokes browsers, or lifts their suspension.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct JudgeBrowsers {
    /// Unknown browsers are skipped.
    #[n(0)]
    pub browsers: Vec<Tag>,
    /// `true` lifts the browsers' suspension, and `false` revokes them.
    #[n(1)]
    pub lifts_suspension: bool,
}

impl Rule for JudgeBrowsers {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let action = if self.lifts_suspension { Action::Confirm } else { Action::Revoke };
        Ok(Right::new(Module::People, action, Object::Cluster))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.browsers.len() <= BROWSERS_MAX, Field::Tokens)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        check_is_manager(context)?;
        let now = time_of_day(context.view, context.now)?;
        let mut changes = Changes::new();
        for id in &self.browsers {
            let Some(browser) = rows::browser(context.view, id)? else { continue };
            if !self.lifts_suspension {
                delete(&mut changes, rows::browser_row_key(id));
            } else if browser.status(context.view, now)? == BrowserStatus::Suspended {
                let confirmed_order = Some(unlock_order(context.view, browser.node)?);
                put(&mut changes, rows::browser_row_key(id), &Browser { confirmed_order, ..browser });
            }
        }
        Ok(if changes.is_empty() { Effects::unchanged(0) } else { Effects::changed(0, changes) })
    }
}

/// Requires a manager who is signed in. The role alone is not enough, because an operator can issue a manager's certificate.
pub(super) fn check_is_manager(context: &RuleContext<'_>) -> Result<(), Rejection> {
    let is_signed_in = context.actor.via_program.is_some_and(|via_program| !via_program.is_asserted);
    if context.actor.role == Role::Manager && is_signed_in { Ok(()) } else { Err(Rejection::Denied) }
}
