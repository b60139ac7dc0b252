//! Turns a refusal into the status that restic acts on, and a sentence for people.

use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use plantao_client::Error;
use plantao_text::code;
use std::borrow::Cow;

/// From 0.18.1 on, restic gives up at once on 401, 403, 404, 416 and 507, and retries after any other status.
pub(super) struct ResticError {
    status: StatusCode,
    text: Cow<'static, str>,
}

impl ResticError {
    pub(super) const NO_SUCH_PATH: Self = Self::new(
        StatusCode::NOT_FOUND,
        "a restic repository has no such path; use the address that `plantao computer add` printed",
    );
    /// The response names no authentication scheme, so that no browser offers to remember the password.
    pub(super) const NO_LOGIN: Self = Self::new(
        StatusCode::UNAUTHORIZED,
        "the request has no user and password; use the address that `plantao computer add` printed",
    );
    pub(super) const OTHER_METHOD: Self =
        Self::new(StatusCode::METHOD_NOT_ALLOWED, "restic's protocol has no such method for this path");
    pub(super) const WHOLE_REPOSITORY: Self = Self::new(
        StatusCode::FORBIDDEN,
        "a computer cannot delete its repository; an operator uses `plantao computer remove`",
    );
    pub(super) const NO_LENGTH: Self =
        Self::new(StatusCode::LENGTH_REQUIRED, "the request does not say its length; send Content-Length");
    pub(super) const BROKEN_BODY: Self =
        Self::new(StatusCode::BAD_REQUEST, "the file did not arrive whole and in time; send it again");
    pub(super) const PAST_THE_END: Self =
        Self::new(StatusCode::RANGE_NOT_SATISFIABLE, "the range begins after the end of the file");
    pub(super) const BUSY: Self =
        Self::new(StatusCode::SERVICE_UNAVAILABLE, "too many backups are running in this unit; send it again");
    pub(super) const TOO_MANY_ATTEMPTS: Self =
        Self::new(StatusCode::TOO_MANY_REQUESTS, "too many wrong passwords came from this address; wait a minute");

    const fn new(status: StatusCode, text: &'static str) -> Self {
        Self { status, text: Cow::Borrowed(text) }
    }

    pub(super) fn into_response(self) -> Response {
        (self.status, format!("{}\n", self.text)).into_response()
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
            Error::Invalid(answer) | Error::Denied(answer) | Error::NotFound(answer) => answer.message.clone(),
            _ => "the node of this unit cannot serve backups at the moment".to_owned(),
        };
        let code = error.code().map(|code| format!("PLT-{code}: ")).unwrap_or_default();
        Self { status, text: format!("{code}{reason}; {}", error.help()).into() }
    }
}
