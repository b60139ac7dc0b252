//! The prefixes of all stored keys. Only the state machine interprets domain rows. This module separates their
//! keys from the store's own, so that they cannot collide.
//!
//! ```text
//! 0x00                                        the meta row, one
//! 0x00 0x01                                   the membership row, one
//! 0x00 0x02                                   the checksum row, one
//! 0x01 | key length u16 BE | key | part u16 BE   one part of a row whose value is longer than PART_BYTES
//! 0x02 | snapshot id[16] | part u32 BE        never a row: the context under which a snapshot part is encrypted
//! 0x10 ..= 0xEF                               domain rows, under the key that the domain chose
//! 0xF0 ..= 0xFF                               kept free
//! ```

/// Key of the meta row.
pub const META_KEY: &[u8] = &[0x00];
/// Key of the membership row.
pub const MEMBERSHIP_KEY: &[u8] = &[0x00, 0x01];
/// Key of the checksum row.
pub const CHECKSUM_KEY: &[u8] = &[0x00, 0x02];
/// First byte of the meta, membership and checksum rows.
pub const META_PREFIX: u8 = 0x00;
/// First byte of a part row.
pub const PART_PREFIX: u8 = 0x01;
/// First byte of the encryption context of a snapshot part.
pub const SNAPSHOT_PART_PREFIX: u8 = 0x02;
/// Smallest domain key.
pub const DOMAIN_FROM: &[u8] = &[0x10];
/// Exclusive upper bound of the domain keys.
pub const DOMAIN_TO: &[u8] = &[0xF0];
/// First key bytes at which an engine may start a separate tree: those of row kinds that grow large and are written in key order,
/// and of the kind after each. docs/decisions/storage.md explains why they are split.
pub const TREE_RANGE_STARTS: &[u8] = &[0x00, 0x40, 0x50, 0x51, 0x52, 0x58, 0x60, 0x61, 0x70, 0x71, 0x72];
/// Longest domain key, in bytes. The rules make far shorter keys, and both engines accept 64 KiB.
pub const KEY_BYTES_MAX: usize = 1024;

/// Whether the rules may store a row under this key.
pub fn is_rules_row_key(key: &[u8]) -> bool {
    key.len() <= KEY_BYTES_MAX && key.first().is_some_and(|first| (0x10..=0xEF).contains(first))
}

/// Key of part `part` of the row `key`. The length in front keeps one row's parts apart from those of a longer key.
pub fn part_key(key: &[u8], part: u16) -> Vec<u8> {
    let length = u16::try_from(key.len()).expect("domain keys are at most KEY_BYTES_MAX long");
    [&[PART_PREFIX][..], &length.to_be_bytes(), key, &part.to_be_bytes()].concat()
}

/// Returns the smallest key greater than `key`.
pub(crate) fn next_key(key: &[u8]) -> Vec<u8> {
    [key, &[0]].concat()
}

/// Returns the context to which the encryption of part `part` of snapshot `id` is bound.
pub fn snapshot_part_context(id: &[u8; 16], part: u32) -> [u8; 21] {
    let mut bytes = [SNAPSHOT_PART_PREFIX; 21];
    bytes[1..17].copy_from_slice(id);
    bytes[17..].copy_from_slice(&part.to_be_bytes());
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn domain_keys_never_collide_with_internal_keys() {
        assert!(!is_rules_row_key(&[]));
        assert!(!is_rules_row_key(META_KEY));
        assert!(!is_rules_row_key(&part_key(&[0x10], 0)));
        assert!(!is_rules_row_key(&snapshot_part_context(&[0x10; 16], 0)));
        assert!(!is_rules_row_key(DOMAIN_TO));
        assert!(is_rules_row_key(DOMAIN_FROM) && is_rules_row_key(&[0xEF, 0xFF]));
        assert!(is_rules_row_key(&[0x10; KEY_BYTES_MAX]) && !is_rules_row_key(&[0x10; KEY_BYTES_MAX + 1]));
        let mut keys =
            vec![part_key(b"\x10a", 0), part_key(b"\x10a", 256), part_key(b"\x10a\0", 0), part_key(b"\x10", 0)];
        keys.sort();
        keys.dedup();
        assert_eq!(keys.len(), 4);
    }
}
