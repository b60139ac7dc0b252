//! Warnings about a bucket. They change no exit code, because the copy works.

use crate::session::Session;
use plantao_client::archive::BucketWarning;
use plantao_text::say;

/// Prints each warning on standard error, even with `--quiet`, so that a timer's log keeps it.
pub(super) fn warn(warnings: &[BucketWarning], session: &Session) {
    for warning in warnings {
        session.out.line(&say!(session.out.lang, "cli-warning", warning));
    }
}
