//! Certificate handling that several commands share: the CA, the operator's certificate, and those of a leaving server.

pub(crate) mod ca;
pub(crate) mod current_ca;
pub(crate) mod leaving_server;
pub(crate) mod operator_certificate;
