//! Reporting outages, and filling and emptying the outbox.

use super::outbox::enqueue_notices;
use super::rows::{self, MailSettings, Notice, Outage, Password};
use super::{NoticeIncident, SensitiveKind, announce_sensitive_change};
use crate::base::id::NodeId;
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, Order};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_4, LEVEL_5, LEVEL_7};
use crate::model::limits::{check_reason, check_time_range, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{delete, prefix, put};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};

const OUTAGES_KEPT_MS: i64 = 400 * 86_400_000;
const RECIPIENTS_MAX: usize = 20;
const TEXT_BYTES_MAX: usize = 16 << 10;

impl Rule for Outage {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_time_range(&[self.during.start, self.during.end])?;
        if self.during.start < self.during.end { Ok(()) } else { Err(Rejection::EmptyInterval) }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        require(self.node == context.via, Field::Node)?;
        let mut changes = Changes::new();
        let kept_from = ClusterTime::saturating_from_millis(context.now.millis() - OUTAGES_KEPT_MS);
        let kept = rows::outage_row_key(kept_from, NodeId(0));
        for (old, _) in context.view.range(&[prefix::OUTAGE.byte()], &kept, Order::Ascending, 2)? {
            delete(&mut changes, old);
        }
        put(&mut changes, rows::outage_row_key(self.during.end, self.node), self);
        Ok(Effects::unaudited(changes))
    }
}

impl Rule for MailSettings {
    requires_right!(Module::Cluster, Action::Amend, Object::Cluster);

    fn required_level(&self) -> u32 {
        if self.monitor.is_some() { LEVEL_7 } else { LEVEL_4 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.to.len() <= RECIPIENTS_MAX && self.roots.len() <= TEXT_BYTES_MAX, Field::Content)?;
        let texts = [self.server.as_str(), &self.user, self.password.as_str(), &self.from, &self.contact];
        let listed = self.to.iter().map(String::as_str).chain(self.monitor.iter().map(Password::as_str));
        texts.into_iter().chain(listed).try_for_each(check_reason)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut changes = Changes::new();
        let mut former = Self { contact: self.contact.clone(), ..rows::mail_settings(context.view)? };
        // Adding the first monitor cuts nobody off from notices, so it is not a sensitive change.
        former.monitor = former.monitor.or_else(|| self.monitor.clone());
        if !former.server.is_empty() && former != *self {
            let kind = if self.server.is_empty() { SensitiveKind::MailEnded } else { SensitiveKind::MailChanged };
            announce_sensitive_change(context, &mut changes, kind)?;
        }
        put(&mut changes, rows::mail_settings_row_key(), self);
        Ok(Effects::changed(0, changes))
    }
}

/// Puts a notice into the outbox, unless another node has changed the incident meanwhile.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct QueueNotice {
    /// The topic's row as the proposer saw it.
    #[n(0)]
    pub seen: Option<NoticeIncident>,
    /// The topic's new row.
    #[n(1)]
    pub incident: NoticeIncident,
    /// `None` changes only the row.
    #[n(2)]
    pub notice: Option<Notice>,
}

impl Rule for QueueNotice {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn required_level(&self) -> u32 {
        match &self.notice {
            None | Some(Notice { done_recipients: None, change: None, former_mail: None, .. }) => LEVEL_4,
            Some(_) => LEVEL_5,
        }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_reason(&self.incident.topic)?;
        if let Some(notice) = &self.notice {
            // Only the rules may set `change` and `former_mail`.
            require(notice.change.is_none() && notice.former_mail.is_none(), Field::Content)?;
            check_recipients(notice.done_recipients.as_deref().unwrap_or_default())?;
        }
        let texts = self.notice.iter().flat_map(|notice| [&notice.id, &notice.subject, &notice.body]);
        require(texts.chain([&self.incident.title]).map(String::len).sum::<usize>() <= TEXT_BYTES_MAX, Field::Content)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut changes = Changes::new();
        if rows::incident(context.view, &self.incident.topic)? == self.seen {
            put(&mut changes, rows::incident_row_key(&self.incident.topic), &self.incident);
            if let Some(notice) = &self.notice {
                enqueue_notices(context.view, &mut changes, std::slice::from_ref(notice))?;
            }
        }
        Ok(Effects::unaudited(changes))
    }
}

/// Takes a notice out of the outbox, by its date and id.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteSent(#[n(0)] pub ClusterTime, #[n(1)] pub String);

impl Rule for NoteSent {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_reason(&self.1)
    }

    fn decide(&self, _: &RuleContext<'_>) -> RuleResult {
        Ok(Effects::unaudited(Changes::from([(rows::notice_row_key(self.0, &self.1), None)])))
    }
}

/// Notes which recipients of a notice, named by its date and id, need no further attempt while others still wait.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteServed(#[n(0)] pub ClusterTime, #[n(1)] pub String, #[n(2)] pub Vec<String>);

impl Rule for NoteServed {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_reason(&self.1)?;
        check_recipients(&self.2)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut changes = Changes::new();
        if let Some(notice) = rows::notice(context.view, self.0, &self.1)? {
            let mut served = notice.mail_settings(&rows::mail_settings(context.view)?).to.clone();
            served.retain(|to| notice.is_done_for(to) || self.2.contains(to));
            let notice = Notice { done_recipients: Some(served), ..notice };
            put(&mut changes, rows::notice_row_key(self.0, &self.1), &notice);
        }
        Ok(Effects::unaudited(changes))
    }
}

fn check_recipients(addresses: &[String]) -> Result<(), Rejection> {
    require(addresses.len() <= RECIPIENTS_MAX, Field::Content)?;
    addresses.iter().try_for_each(|address| check_reason(address))
}
