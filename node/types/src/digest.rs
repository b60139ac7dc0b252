//! Unkeyed digests: the chain of applied log entries, which replicas compare to detect divergence, and the digest of an audit
//! entry. Keyed digests (tokens and tags) are computed in the crates that hold the keys.

use crate::id::LogId;

/// The chain's value before the first entry.
pub const CHAIN_START: [u8; 32] = [0; 32];

/// Extends the chain by one entry: BLAKE3 over
/// `previous | term u64 BE | index u64 BE | payload length u64 BE | payload | outcome length u64 BE | outcome`.
/// `payload` is the entry's bytes in the log and `outcome` its encoded outcome. Blank and membership entries leave them empty.
pub fn extend_chain_digest(previous: &[u8; 32], log_id: LogId, payload: &[u8], outcome: &[u8]) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(previous);
    hasher.update(&log_id.term.to_be_bytes());
    hasher.update(&log_id.index.to_be_bytes());
    for part in [payload, outcome] {
        hasher.update(&(part.len() as u64).to_be_bytes());
        hasher.update(part);
    }
    *hasher.finalize().as_bytes()
}

/// BLAKE3 of some bytes.
pub fn of_bytes(bytes: &[u8]) -> [u8; 32] {
    *blake3::hash(bytes).as_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chain_digest_depends_on_every_field_of_an_entry() {
        let at = LogId { term: 1, index: 2 };
        let base = extend_chain_digest(&CHAIN_START, at, b"ab", b"c");
        assert_eq!(base, extend_chain_digest(&CHAIN_START, at, b"ab", b"c"));
        let others = [
            extend_chain_digest(&base, at, b"ab", b"c"),
            extend_chain_digest(&CHAIN_START, LogId { term: 2, index: 2 }, b"ab", b"c"),
            extend_chain_digest(&CHAIN_START, LogId { term: 1, index: 3 }, b"ab", b"c"),
            extend_chain_digest(&CHAIN_START, at, b"a", b"bc"),
            extend_chain_digest(&CHAIN_START, at, b"abc", b""),
        ];
        for other in others {
            assert_ne!(base, other);
        }
    }
}
