//! Adds notices to the outbox, and keeps it within its limit.

use super::rows::{self, Notice, OUTBOX_MAX};
use crate::base::view::{Changes, View};
use crate::model::row::{ViewResult, delete, put};

/// Adds notices to the outbox. If the outbox is full, drops its oldest notices.
pub(super) fn enqueue_notices(view: &dyn View, changes: &mut Changes, notices: &[Notice]) -> ViewResult {
    let waiting = rows::unsent_notices(view)?;
    for oldest in waiting.iter().take((waiting.len() + notices.len()).saturating_sub(OUTBOX_MAX)) {
        delete(changes, rows::notice_row_key(oldest.at, &oldest.id));
    }
    for notice in notices {
        put(changes, rows::notice_row_key(notice.at, &notice.id), notice);
    }
    Ok(())
}

/// Returns the changes that queue one notice. They are empty if the clinic has no mail server.
pub(crate) fn queue_notice_if_mail_is_on(view: &dyn View, notice: Notice) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    if !rows::mail_settings(view)?.server.is_empty() {
        enqueue_notices(view, &mut changes, &[notice])?;
    }
    Ok(changes)
}
