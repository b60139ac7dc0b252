//! Ids of what a source calls by labels of its own. Those of patients come from the network, which derives them with a secret
//! key; the others are public hashes. With a source's name before them, labels of two sources never meet.

use crate::id::{Id, LabelKind, id_of};
use sha2::{Digest, Sha256};
use std::fmt::Write as _;

#[derive(Clone, Default)]
pub(super) struct Labels {
    source: Option<String>,
}

/// A UUID names the same thing everywhere; a label only where it comes from.
pub(super) fn is_uuid(text: &str) -> bool {
    text.parse::<Id>().is_ok()
}

impl Labels {
    pub(super) fn of_source(source: Option<String>) -> Self {
        Self { source }
    }

    /// The id of a record, a consent, a booking or a file.
    pub(super) fn own(&self, kind: LabelKind, text: &str) -> Id {
        id_of(kind, &self.named(text))
    }

    /// The label as the network knows it.
    pub(super) fn named(&self, text: &str) -> String {
        match &self.source {
            Some(source) if !is_uuid(text) => format!("{source}:{text}"),
            _ => text.to_owned(),
        }
    }
}

/// SHA-256 of parts that cannot run into each other.
pub(super) fn digest(parts: &[&[u8]]) -> [u8; 32] {
    let mut hasher = Sha256::new();
    for part in parts {
        hasher.update((part.len() as u64).to_be_bytes());
        hasher.update(part);
    }
    hasher.finalize().into()
}

/// A label for something that has none, from what it consists of. Such a label may reveal its parts to somebody who can guess
/// them, so its id must be a secret one.
pub(super) fn derived(kind: &str, parts: &[&[u8]]) -> String {
    of_digest(kind, &digest(parts))
}

pub(super) fn of_digest(kind: &str, digest: &[u8]) -> String {
    digest.iter().take(16).fold(format!("{kind}#"), |mut label, byte| {
        let _ = write!(label, "{byte:02x}");
        label
    })
}

/// The first `N` bytes of [`digest`], for tables in memory.
pub(super) fn short<const N: usize>(parts: &[&[u8]]) -> [u8; N] {
    let digest = digest(parts);
    std::array::from_fn(|at| digest[at])
}

/// Of a document, as `CompareItems` takes it.
pub(super) fn sha256(document: &[u8]) -> bytes::Bytes {
    bytes::Bytes::copy_from_slice(&Sha256::digest(document))
}
