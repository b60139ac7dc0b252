//! The file that counts the chunks of a copy, so that a lost chunk list is noticed.

use crate::archive::format::sums::sha256;
use bytes::Bytes;
use data_encoding::HEXLOWER;

/// The numbers of listed and missing chunks at the time when a head was written to a copy.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub(crate) struct ChunkCount {
    /// A lower bound for the listed chunks. Deleting chunks lowers this count first, so a shortfall means a lost list.
    pub(crate) listed: u64,
    pub(crate) missing: u64,
}

impl ChunkCount {
    pub(crate) fn encode(self) -> Bytes {
        let counts = format!("listed {}\nmissing {}\n", self.listed, self.missing);
        format!("{counts}sha256 {}\n", HEXLOWER.encode(&sha256(counts.as_bytes()))).into()
    }

    pub(crate) fn decode(file: &[u8]) -> Option<Self> {
        let mut lines = std::str::from_utf8(file).ok()?.lines();
        let mut number = |name: &str| lines.next()?.strip_prefix(name)?.parse().ok();
        Some(Self { listed: number("listed ")?, missing: number("missing ")? }).filter(|count| count.encode() == file)
    }
}
