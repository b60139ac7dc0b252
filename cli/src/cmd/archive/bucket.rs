//! Warnings about a bucket. They change no exit code, because the copy works.

use crate::session::Session;
use plantao_client::archive::BucketWarning;
use plantao_text::say;

/// Prints each on the standard error, also with `--quiet`: a timer keeps that in its log.
pub(super) fn warn(warnings: &[BucketWarning], session: &Session) {
    for warning in warnings {
        session.out.line(&say!(session.out.lang, "cli-warning", warning));
    }
}
