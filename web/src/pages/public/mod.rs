//! Pages that need no session: the status, the root certificate, and the extension of provisional work.

pub(super) mod extension;
pub(super) mod root_certificate;
pub(super) mod status;
