//! Warnings about a bucket. They change no exit code, because the copy works.

use crate::session::Session;
use plantao_net::archive::BucketWarning;
use plantao_text::text;

/// Prints each warning on standard error, even with `--quiet`, so that a timer's log keeps it.
pub(crate) fn print_bucket_warnings(warnings: &[BucketWarning], session: &Session) {
    for warning in warnings {
        session.warn(text!("cli-warning", warning));
    }
}
