//! Derives ids from a source's own labels. The cluster derives patient ids with a secret key, and the other ids are public
//! hashes. Labels are prefixed with the source's name, so the labels of two sources never collide.

use data_encoding::HEXLOWER;
use plantao_net::id::{Id, LabelKind, uuid_or_label_id};
use sha2::{Digest, Sha256};

#[derive(Clone, Default)]
pub(super) struct SourceLabels {
    pub(super) source: Option<String>,
}

/// A UUID means the same thing everywhere, whereas a label has a meaning only within its source.
pub(super) fn is_uuid(text: &str) -> bool {
    text.parse::<Id>().is_ok()
}

impl SourceLabels {
    /// The id of a record, a consent, a booking or a file.
    pub(super) fn item_id(&self, kind: LabelKind, text: &str) -> Id {
        uuid_or_label_id(kind, &self.qualify_label(text))
    }

    /// Returns the label as the cluster knows it: prefixed with the source's name, unless it is a UUID.
    pub(super) fn qualify_label(&self, text: &str) -> String {
        match &self.source {
            Some(source) if !is_uuid(text) => format!("{source}:{text}"),
            _ => text.to_owned(),
        }
    }
}

/// Returns the SHA-256 of length-prefixed parts, so that the boundaries between the parts count.
pub(super) fn digest_parts(parts: &[&[u8]]) -> [u8; 32] {
    let mut hasher = Sha256::new();
    for part in parts {
        hasher.update((part.len() as u64).to_be_bytes());
        hasher.update(part);
    }
    hasher.finalize().into()
}

/// Derives a label from an item's content. Such a label can confirm a guess at its parts, so its id must be a secret id.
pub(super) fn content_label(kind: &str, parts: &[&[u8]]) -> String {
    digest_label(kind, &digest_parts(parts))
}

/// Returns the label of a patient whom only an agenda names. `name_key` is the name's comparison key.
pub(super) fn agenda_label(unit: Id, name_key: &str, birth_date: &str, cpf: &str) -> String {
    content_label("agenda", &[unit.as_bytes(), name_key.as_bytes(), birth_date.as_bytes(), cpf.as_bytes()])
}

fn digest_label(kind: &str, digest: &[u8]) -> String {
    format!("{kind}#{}", HEXLOWER.encode(&digest[..digest.len().min(16)]))
}

/// The first `N` bytes of [`digest_parts`], for tables in memory.
pub(super) fn short_digest<const N: usize>(parts: &[&[u8]]) -> [u8; N] {
    let digest = digest_parts(parts);
    std::array::from_fn(|at| digest[at])
}

/// Returns a document's digest in the form that `CompareItems` takes.
pub(super) fn sha256(document: &[u8]) -> bytes::Bytes {
    bytes::Bytes::copy_from_slice(&Sha256::digest(document))
}

/// Returns the digest that identifies a file which has no id in its source.
pub fn content_digest(owner: Id, sha256: &[u8]) -> [u8; 32] {
    digest_parts(&[owner.as_bytes(), sha256])
}

/// Returns the label of a file that is identified by its content digest.
pub fn label_by_content(content_digest: &[u8]) -> String {
    digest_label("file", content_digest)
}
