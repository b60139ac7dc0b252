//! Helpers that split a fuzz input into values, and damage bytes as it directs.

/// Reads bytes from the front of a fuzz input, and yields zeros after its end.
pub(super) struct Input<'a> {
    pub(super) rest: &'a [u8],
}

impl<'a> Input<'a> {
    pub(super) fn byte(&mut self) -> u8 {
        let [byte] = self.array();
        byte
    }

    pub(super) fn array<const N: usize>(&mut self) -> [u8; N] {
        let taken = self.take(N);
        let mut array = [0; N];
        array[..taken.len()].copy_from_slice(taken);
        array
    }

    pub(super) fn next_u16(&mut self) -> usize {
        usize::from(u16::from_be_bytes(self.array()))
    }

    /// Takes at most `count` bytes.
    pub(super) fn take(&mut self, count: usize) -> &'a [u8] {
        let (taken, rest) = self.rest.split_at(count.min(self.rest.len()));
        self.rest = rest;
        taken
    }

    pub(super) fn is_exhausted(&self) -> bool {
        self.rest.is_empty()
    }

    /// Reads the rest of the input as repeated (offset u16, XOR mask u8), and applies each pair to `bytes`. Returns whether
    /// `bytes` changed.
    pub(super) fn damage(mut self, bytes: &mut [u8]) -> bool {
        let before = bytes.to_vec();
        while !self.is_exhausted() && !bytes.is_empty() {
            let at = self.next_u16() % bytes.len();
            bytes[at] ^= self.byte();
        }
        bytes != before
    }
}

/// Asserts that re-encoded bytes survive another round trip unchanged. `reencode` decodes and re-encodes.
pub(super) fn assert_stable_round_trip(made: &[u8], reencode: impl Fn(&[u8]) -> Option<Vec<u8>>) {
    assert_eq!(reencode(made).as_deref(), Some(made), "what was written for it is not read as it was written");
}

/// Asserts that the encoding is canonical: accepted bytes re-encode to themselves.
pub(super) fn assert_canonical(bytes: &[u8], reencode: impl Fn(&[u8]) -> Option<Vec<u8>>) -> bool {
    let reencoded = reencode(bytes);
    if let Some(reencoded) = &reencoded {
        assert_eq!(reencoded, bytes, "other bytes than these were accepted for the same");
        for end in [0, bytes.len() / 2, bytes.len() - 1] {
            assert_eq!(reencode(&bytes[..end]), None, "a part of it, {end} bytes, is accepted too");
        }
    }
    reencoded.is_some()
}
