//! Rows of notices. None holds patient data, and none is encrypted with the root key, because the off-site node sends mail too.
//!
//! ```text
//! 90                          MailSettings    92 time[8] | id             Notice
//! 91 topic                    NoticeIncident  93 end[8] | node u64        Outage
//! 94 number u64               SensitiveChange
//! ```

use super::{NoticeIncident, SensitiveChange};
use crate::base::id::NodeId;
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Order, View};
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, prefix, read, read_all, read_range, row_keys};
use minicbor::{Decode, Encode};

/// Limits the outbox, so that a mail server that is down for months cannot fill the disks.
pub(super) const OUTBOX_MAX: usize = 500;
const OUTAGES_READ_MAX: usize = 20_000;

/// The settings for sending notices.
#[derive(Clone, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct MailSettings {
    /// The mail server's `host:port`. Empty turns e-mail off.
    #[n(0)]
    pub server: String,
    #[n(1)]
    pub security: MailTlsMode,
    /// PEM roots for a server that the system's roots do not cover.
    #[n(2)]
    pub roots: String,
    /// Empty for a server without login.
    #[n(3)]
    pub user: String,
    #[n(4)]
    pub password: Password,
    /// The sender's address.
    #[n(5)]
    pub from: String,
    /// The recipients' addresses.
    #[n(6)]
    pub to: Vec<String>,
    /// Whom to call, in e-mails and on the status page.
    #[n(7)]
    pub contact: String,
    /// The URL of an outside monitor, which holds a secret. Level 7.
    #[n(8)]
    pub monitor: Option<Password>,
}

/// A secret that is kept out of debug output.
#[derive(Clone, PartialEq, Eq, Default, Encode, Decode)]
#[cbor(transparent)]
pub struct Password(#[n(0)] pub String);

impl Password {
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl std::fmt::Debug for Password {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Password(..)")
    }
}

/// How TLS with the mail server begins.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Encode, Decode)]
#[cbor(index_only)]
pub enum MailTlsMode {
    /// TLS begins after the greeting, usually on port 587. The node sends nothing without TLS.
    #[default]
    #[n(0)]
    StartTls,
    /// TLS begins at once, usually on port 465.
    #[n(1)]
    Tls,
    /// No TLS. Meant for a mail relay on the node's own server.
    #[n(2)]
    Plain,
}

/// One e-mail.
#[derive(Clone, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct Notice {
    /// The local part of the Message-ID, which stays the same across retries.
    #[n(0)]
    pub id: String,
    /// The e-mail's date, which also orders the outbox.
    #[n(1)]
    pub at: ClusterTime,
    /// One line.
    #[n(2)]
    pub subject: String,
    /// Plain text.
    #[n(3)]
    pub body: String,
    /// The recipients who need no further attempt. Level 5.
    #[n(4)]
    pub done_recipients: Option<Vec<String>>,
    /// The sender builds subject and body from this change, because the rules contain no text for people. Level 5.
    #[n(5)]
    pub change: Option<SensitiveChange>,
    /// Replaced settings, which apply to this notice instead of the current ones. Level 5.
    #[n(6)]
    pub former_mail: Option<Box<MailSettings>>,
}

impl Notice {
    /// Returns the settings with which this notice is sent.
    #[must_use]
    pub fn mail_settings<'a>(&'a self, current: &'a MailSettings) -> &'a MailSettings {
        self.former_mail.as_deref().unwrap_or(current)
    }

    /// Whether this recipient needs no further attempt.
    #[must_use]
    pub fn is_done_for(&self, recipient: &str) -> bool {
        self.done_recipients.iter().flatten().any(|address| address == recipient)
    }
}

/// A period in which one node could not confirm a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Outage {
    /// The node that measured the outage.
    #[n(0)]
    pub node: NodeId,
    /// In cluster time.
    #[n(1)]
    pub during: Interval,
    /// How many voters make a majority; `None` if this node has no vote.
    #[n(2)]
    pub majority: Option<u32>,
    /// The node was switched off for part of the outage.
    #[n(3)]
    pub was_stopped: bool,
}

row_keys! {
    pub(crate) fn mail_settings_row_key() = MAIL;
    pub(super) fn incident_row_key(topic: &str) = INCIDENT;
    pub(crate) fn notice_row_key(at: ClusterTime, id: &str) = NOTICE;
    pub(super) fn sensitive_change_row_key(number: u64) = SENSITIVE_CHANGE;
    pub(super) fn outage_row_key(end: ClusterTime, node: NodeId) = OUTAGE;
}

pub fn mail_settings(view: &dyn View) -> ViewResult<MailSettings> {
    Ok(read(view, &mail_settings_row_key())?.unwrap_or_default())
}

/// The latest incident of a topic.
pub fn incident(view: &dyn View, topic: &str) -> ViewResult<Option<NoticeIncident>> {
    read(view, &incident_row_key(topic))
}

/// The latest incident of each topic.
pub fn incidents(view: &dyn View) -> ViewResult<Vec<NoticeIncident>> {
    read_all(view, prefix::INCIDENT, PAGE_ROWS_MAX)
}

/// Returns the unsent notices, oldest first.
pub fn unsent_notices(view: &dyn View) -> ViewResult<Vec<Notice>> {
    read_all(view, prefix::NOTICE, OUTBOX_MAX)
}

pub(super) fn notice(view: &dyn View, at: ClusterTime, id: &str) -> ViewResult<Option<Notice>> {
    read(view, &notice_row_key(at, id))
}

/// The latest sensitive changes, newest first.
pub fn sensitive_changes(view: &dyn View, limit: usize) -> ViewResult<Vec<SensitiveChange>> {
    read_range(view, KeyRange::of_kind(prefix::SENSITIVE_CHANGE), Order::Descending, limit)
}

/// The outages that ended after `since`, newest first.
pub fn outages(view: &dyn View, since: ClusterTime) -> ViewResult<Vec<Outage>> {
    let range = KeyRange::of_kind(prefix::OUTAGE).after(&outage_row_key(since, NodeId(0)));
    read_range(view, range, Order::Descending, OUTAGES_READ_MAX)
}
