//! Turns a refusal into the status that restic acts on, and a sentence for people.

use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use plantao_client::Error;
use plantao_messages::Lang;
use plantao_text::{Phrase, Text, code};
use std::borrow::Cow;

/// From 0.18.1 on, restic gives up at once on 401, 403, 404, 416 and 507, and retries after any other status.
pub(super) struct ResticError {
    status: StatusCode,
    text: Text,
}

impl ResticError {
    pub(super) const NO_SUCH_PATH: Self = Self::new(StatusCode::NOT_FOUND, Phrase("computer-restic-no-such-path"));
    /// The response names no authentication scheme, so that no browser offers to remember the password.
    pub(super) const NO_LOGIN: Self = Self::new(StatusCode::UNAUTHORIZED, Phrase("computer-restic-no-login"));
    pub(super) const OTHER_METHOD: Self =
        Self::new(StatusCode::METHOD_NOT_ALLOWED, Phrase("computer-restic-other-method"));
    pub(super) const WHOLE_REPOSITORY: Self =
        Self::new(StatusCode::FORBIDDEN, Phrase("computer-restic-whole-repository"));
    pub(super) const NO_LENGTH: Self = Self::new(StatusCode::LENGTH_REQUIRED, Phrase("computer-restic-no-length"));
    pub(super) const BROKEN_BODY: Self = Self::new(StatusCode::BAD_REQUEST, Phrase("computer-restic-broken-body"));
    pub(super) const PAST_THE_END: Self =
        Self::new(StatusCode::RANGE_NOT_SATISFIABLE, Phrase("computer-restic-past-the-end"));
    pub(super) const BUSY: Self = Self::new(StatusCode::SERVICE_UNAVAILABLE, Phrase("computer-restic-busy"));
    pub(super) const TOO_MANY_ATTEMPTS: Self =
        Self::new(StatusCode::TOO_MANY_REQUESTS, Phrase("computer-restic-too-many-attempts"));

    const fn new(status: StatusCode, phrase: Phrase) -> Self {
        Self { status, text: Text::Message { id: Cow::Borrowed(phrase.0), values: Vec::new() } }
    }

    pub(super) fn into_response(self, lang: Lang) -> Response {
        (self.status, lang.say(self.text) + "\n").into_response()
    }
}

impl From<Error> for ResticError {
    fn from(error: Error) -> Self {
        // Send 404 only if the node says so, because restic takes it to mean that the file or the repository does not exist.
        let status = match error.code() {
            Some(code::WRONG_PASSWORD | code::ACCOUNT_EXPIRED) => StatusCode::UNAUTHORIZED,
            Some(
                code::OTHER_REPOSITORY
                | code::APPEND_ONLY
                | code::TOO_MANY_KEYS_OR_LOCKS
                | code::COMPUTER_REMOVED
                | code::ONLY_READS
                | code::SECOND_WRITER,
            ) => StatusCode::FORBIDDEN,
            Some(code::QUOTA_FULL | code::NO_ROOM_FOR_BACKUPS) => StatusCode::INSUFFICIENT_STORAGE,
            Some(code::INVALID_VALUE | code::FILE_NAME_MISMATCH) => StatusCode::BAD_REQUEST,
            Some(code::NO_SUCH_FILE) => StatusCode::NOT_FOUND,
            _ => StatusCode::SERVICE_UNAVAILABLE,
        };
        let reason = match &error {
            Error::Invalid(answer) | Error::Denied(answer) | Error::NotFound(answer) => answer.text.clone(),
            _ => Phrase("computer-restic-node-unavailable").into(),
        };
        let code = error.code().map(|code| format!("PLT-{code}: ")).unwrap_or_default();
        Self { status, text: Text::from_display(&format_args!("{code}{reason}; {}", error.advice())) }
    }
}
