//! Reports of problems to the clinic: outages that nodes measured, incidents, and e-mails that wait to be sent.
//!
//! ```text
//! QueueNotice: an incident's row changes and its message enters the outbox, in one entry ──► mail server ──► NoteSent
//! ```
//! So two leaders cannot both announce one incident, and a message outlives the leader that wrote it.

mod commands;
mod incident;
mod outages;
mod outbox;
pub(crate) mod rows;
mod sensitive;

pub use commands::{NoteSent, NoteServed, QueueNotice};
pub use incident::{NoticeIncident, NoticeTopicHealth};
pub use outages::{WriteStoppage, merge_outages};
pub(crate) use outbox::queue_notice_if_mail_is_on;
pub use rows::{MailSettings, MailTlsMode, Notice, Outage, Password};
pub use sensitive::{SensitiveChange, SensitiveKind};
pub(crate) use sensitive::{announce_in_edit, announce_sensitive_change};
