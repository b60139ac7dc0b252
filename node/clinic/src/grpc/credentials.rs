//! Parses the metadata that names a call's person or program.

use crate::grpc::convert::invalid;
use crate::grpc::validate::{NAME_CHARS_MAX, check_single_line_text};
use crate::pipeline::caller::{CallerCredential, SecretToken};
use crate::pipeline::{Caller, Error};
use plantao_node_raft::transport::PeerIdentity;
use plantao_node_rules::command::Tag;
use plantao_proto::person::{PROGRAM_KEY, SESSION_KEY, UNIT_KEY, USER_ID_KEY, USER_NAME_KEY, USER_ROLE_KEY};
use plantao_proto::provisional;
use plantao_text::Phrase;
use tonic::metadata::MetadataMap;

/// Identifies the caller. Refuses a call that names a person incompletely, so that it cannot fall back to the program's own
/// rights.
pub(crate) fn parse_caller(peer: &PeerIdentity, metadata: &MetadataMap) -> Result<Caller, Error> {
    let text = |key| metadata.get(key).map(|value| value.to_str().unwrap_or("\0"));
    if let Some(program_token) = text(PROGRAM_KEY) {
        let person = Some(CallerCredential::Program(parse_token(program_token)?));
        return Ok(Caller { leaf: peer.leaf.clone(), person, unit: None, accepts_provisional: false, import: None });
    }
    let name = metadata
        .get_bin(USER_NAME_KEY)
        .map(|name| String::from_utf8_lossy(&name.to_bytes().unwrap_or_default()).into_owned());
    let person = match (text(SESSION_KEY), text(USER_ID_KEY), text(USER_ROLE_KEY), name) {
        (None, None, None, None) => None,
        (Some(session), None, None, None) => Some(CallerCredential::Session(parse_token(session)?)),
        (None, Some(id), Some(kind), Some(name)) => Some(CallerCredential::Asserted {
            id: check_single_line_text(USER_ID_KEY, id, 1, 128)?,
            kind: kind.parse().map_err(|_| Error::Denied)?,
            name: check_single_line_text(USER_NAME_KEY, &name, 1, NAME_CHARS_MAX)?,
        }),
        _ => return invalid(USER_ID_KEY, Phrase("service-comes-with-plantao-user-role")),
    };
    let import = match text(plantao_proto::imports::KEY).map(str::parse::<plantao_node_rules::ImportId>) {
        None => None,
        Some(Ok(import)) => Some(import),
        Some(Err(_)) => return invalid(plantao_proto::imports::KEY, Phrase("service-not-valid-uuid")),
    };
    let accepts_provisional = match text(provisional::KEY) {
        None => false,
        Some(provisional::OPT_IN) => import.is_none(),
        Some(_) => return invalid(provisional::KEY, Phrase("service-must-1")),
    };
    let unit = text(UNIT_KEY).filter(|unit| !unit.is_empty()).map(str::to_owned);
    Ok(Caller { leaf: peer.leaf.clone(), person, unit, accepts_provisional, import })
}

pub(crate) fn secret_digest(secret: &str) -> Result<Tag, Error> {
    if !(32..=64).contains(&secret.len()) {
        return invalid("secret", Phrase("service-needs-32-to-64-random"));
    }
    Ok(Tag(blake3::derive_key("plantao 2026-12 secret of a person", secret.as_bytes())))
}

pub fn parse_token(text: &str) -> Result<SecretToken, Error> {
    let (person, secret) = text.split_once('.').ok_or(Error::NoSession)?;
    let person = person.parse().map_err(|_| Error::NoSession)?;
    Ok(SecretToken { person, digest: secret_digest(secret).map_err(|_| Error::NoSession)? })
}
