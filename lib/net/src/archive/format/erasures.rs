//! The erasure list: the patient keys that a cluster has destroyed. The list identifies no patient.
//!
//! ```text
//! # plantao erasures 1
//! # network-id 0198…                  Heads carry only the lines `# erased`, in a list of their own.
//! # network-key 9c41…
//! # until 2026-12-27T12:00:00Z
//! # erased 2026-12-20T09:30:00Z 5f0e…
//! # signature 77ab…                   Ed25519, of all lines before it
//! ```

use super::signature::PublicKey;
use super::sums::{from_hex, header_field};
use crate::id::Id;
use crate::time::{format_rfc3339, parse_rfc3339};
use data_encoding::HEXLOWER;
use plantao_formats::text_file;
use plantao_text::Phrase;

const FIRST_LINE: &str = "# plantao erasures 1";

/// One key that was destroyed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ErasedKey {
    /// The id of the destroyed key.
    pub key: [u8; 16],
    /// The time of the erasure.
    pub at_ms: i64,
}

impl ErasedKey {
    pub(crate) fn line(&self) -> String {
        format!("# erased {} {}\n", format_rfc3339(self.at_ms).unwrap_or_default(), HEXLOWER.encode(&self.key))
    }

    /// Parses an `# erased` line. Returns `None` for any other line.
    pub(crate) fn parse(line: &str) -> Option<Self> {
        let (at, key) = line.strip_prefix("# erased ")?.split_once(' ')?;
        Some(Self { key: from_hex(key)?, at_ms: parse_rfc3339(at).ok()? })
    }
}

/// The erasure list as a file, which the clinic keeps outside the cluster.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ErasureList {
    /// The id of the cluster that wrote the list.
    pub cluster_id: Id,
    /// The cluster key that the list claims as its signer.
    pub cluster_key: PublicKey,
    /// The list contains every erasure up to this time.
    pub until_ms: i64,
    /// The destroyed keys, in the order in which they were signed.
    pub keys: Vec<ErasedKey>,
    /// The signature of [`Self::signed_text`].
    pub signature: Vec<u8>,
}

impl ErasureList {
    /// A file of this size lists 250,000 patients.
    pub const BYTES_MAX: u64 = 16 << 20;

    /// Returns the text that the signature covers.
    pub fn signed_text(&self) -> String {
        let Self { cluster_id, cluster_key, .. } = self;
        let until = format_rfc3339(self.until_ms).unwrap_or_default();
        let head = format!("{FIRST_LINE}\n# network-id {cluster_id}\n# network-key {cluster_key}\n# until {until}\n");
        self.keys.iter().fold(head, |text, key| text + &key.line())
    }

    /// Returns the content of the file, including the signature.
    pub fn text(&self) -> String {
        format!("{}# signature {}\n", self.signed_text(), HEXLOWER.encode(&self.signature))
    }

    /// Whether this key has signed exactly this list.
    pub fn is_signed_by(&self, key: &PublicKey) -> bool {
        key.verifies(self.signed_text().as_bytes(), &self.signature)
    }

    /// Reads a file that a person has supplied as the erasure list of `cluster`.
    ///
    /// The key that the list names must have signed it. A changed list may lack a patient, so it cannot serve even to hide
    /// patients. The caller decides whether to trust that key.
    ///
    /// # Errors
    /// The file is incomplete, was changed after it was signed, or belongs to another cluster.
    pub fn read(bytes: &[u8], cluster: &[u8; 16]) -> Result<Self, Phrase> {
        let list = Self::parse(bytes).ok_or(Phrase("request-read-no-erasure-list"))?;
        if !list.is_signed_by(&list.cluster_key) {
            return Err(Phrase("request-read-damaged-erasure-list"));
        }
        if list.cluster_id.as_bytes() != cluster {
            return Err(Phrase("request-read-foreign-erasure-list"));
        }
        Ok(list)
    }

    /// Parses the file, even if a mail program or an editor changed its encoding or line ends. Does not verify the signature.
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let text = text_file::decode_unicode(bytes)?;
        let lines: Vec<&str> = text.split(['\r', '\n']).map(str::trim).filter(|line| !line.is_empty()).collect();
        let [FIRST_LINE, id, key, until, ref erased @ .., signature] = lines[..] else { return None };
        Some(Self {
            cluster_id: header_field(id, "network-id")?.parse().ok()?,
            cluster_key: PublicKey(from_hex(header_field(key, "network-key")?)?),
            until_ms: parse_rfc3339(header_field(until, "until")?).ok()?,
            keys: erased.iter().map(|line| ErasedKey::parse(line)).collect::<Option<_>>()?,
            signature: from_hex::<64>(header_field(signature, "signature")?)?.to_vec(),
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::archive::ArchiveSigner;

    #[test]
    fn erasure_list_verifies_in_any_encoding_but_not_after_an_edit() {
        let signer = ArchiveSigner::from_seed(&[7; 32]);
        let keys = vec![ErasedKey { key: [1; 16], at_ms: 1_500 }, ErasedKey { key: [2; 16], at_ms: 2_000 }];
        let (cluster_id, cluster_key) = (Id::from_bytes([3; 16]), signer.public_key());
        let mut list = ErasureList { cluster_id, cluster_key, until_ms: 9_000, keys, signature: Vec::new() };
        list.signature = signer.sign(list.signed_text().as_bytes());
        let text = list.text();

        let utf16: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        for saved in
            [text.clone().into_bytes(), format!("\u{feff}{}\r\n", text.replace('\n', "\r\n")).into_bytes(), utf16]
        {
            assert!(ErasureList::read(&saved, &[3; 16]).unwrap().is_signed_by(&cluster_key));
        }
        let shorter = text.replace(&list.keys[0].line(), "");
        for edited in [shorter, text.replace(" 0101", " 0111")] {
            let refusal = ErasureList::read(edited.as_bytes(), &[3; 16]).unwrap_err();
            assert_eq!(refusal.0, "request-read-damaged-erasure-list");
        }
        assert_eq!(ErasureList::read(text.as_bytes(), &[4; 16]).unwrap_err().0, "request-read-foreign-erasure-list");
        assert_eq!(ErasureList::parse(list.signed_text().as_bytes()), None, "a list that was cut off");
    }
}
