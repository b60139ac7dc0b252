//! A *run* stores audit entries of one log entry in a single row. The entries mostly repeat the actor, time and request, and
//! their sequence and `previous` follow from the preceding entry. So the row stores only the fields that differ.
//!
//! ```text
//! count | first entry | (mask | the fields whose bits are set)*        each a CBOR item; bit n stands for the field n
//! ```
//! A run of one entry has no count. Below format level 6, every run has one entry.

use crate::base::{cbor, digest};
use crate::model::audit_entry::AuditEntry;
use minicbor::data::Type;
use minicbor::{Decode, Decoder, Encode, Encoder, decode, encode};

/// Runs are kept short, because reading one entry decodes its whole row.
pub(super) const RUN_ENTRIES_MAX: u16 = 32;

/// The value of an audit trail row. It has at least one entry.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AuditRun(pub Vec<AuditEntry>);

/// Calls `$each!(field, bit)` for every field. The pattern makes the compiler refuse a field that is missing here.
macro_rules! for_fields {
    ($each:ident) => {
        for_fields!($each: sequence 0, index 1, at 2, actor 3, via 4, module 5, action 6, object 7, version 8, patient 9, unit 10,
            request_id 11, refusal 12, previous 13, made_at 14)
    };
    ($each:ident: $($field:ident $bit:literal),*) => {{
        let _ = |AuditEntry { $($field: _),* }| ();
        $($each!($field, 1_u16 << $bit);)*
    }};
}

/// Computes the digest that the next entry stores in `previous`.
pub fn entry_digest(entry: &AuditEntry) -> [u8; 32] {
    digest::of_bytes(&cbor::encode_row(entry))
}

/// Predicts the entry that follows `entry`. A run stores only the fields that differ from this prediction.
fn predicted_next_entry(entry: &AuditEntry, digest: [u8; 32]) -> AuditEntry {
    AuditEntry { sequence: entry.sequence.saturating_add(1), previous: digest, ..entry.clone() }
}

impl Encode<()> for AuditRun {
    fn encode<W: encode::Write>(&self, encoder: &mut Encoder<W>, (): &mut ()) -> Result<(), encode::Error<W::Error>> {
        let digests = Vec::from_iter(self.0.iter().map(entry_digest));
        encoder.encode(RunWithDigests { entries: &self.0, digests: &digests })?.ok()
    }
}

/// A run to encode, with the entry digests that the caller has already computed for the chain.
pub(super) struct RunWithDigests<'a> {
    pub(super) entries: &'a [AuditEntry],
    pub(super) digests: &'a [[u8; 32]],
}

impl Encode<()> for RunWithDigests<'_> {
    fn encode<W: encode::Write>(&self, encoder: &mut Encoder<W>, (): &mut ()) -> Result<(), encode::Error<W::Error>> {
        let Self { entries, digests } = *self;
        if entries.len() > 1 {
            encoder.encode(entries.len())?;
        }
        encoder.encode(entries.first())?;
        for ((before, digest), entry) in entries.iter().zip(digests).zip(entries.iter().skip(1)) {
            let expected = predicted_next_entry(before, *digest);
            let mut mask = 0;
            macro_rules! compare {
                ($field:ident, $bit:expr) => {
                    if entry.$field != expected.$field {
                        mask |= $bit;
                    }
                };
            }
            for_fields!(compare);
            encoder.u16(mask)?;
            macro_rules! write_field {
                ($field:ident, $bit:expr) => {
                    if mask & $bit != 0 {
                        encoder.encode(entry.$field)?;
                    }
                };
            }
            for_fields!(write_field);
        }
        Ok(())
    }
}

impl<'b> Decode<'b, ()> for AuditRun {
    fn decode(decoder: &mut Decoder<'b>, (): &mut ()) -> Result<Self, decode::Error> {
        let count = match decoder.datatype()? {
            Type::U8 => Some(decoder.u16()?).filter(|count| (2..=RUN_ENTRIES_MAX).contains(count)),
            _ => Some(1),
        };
        let count = count.ok_or_else(|| decode::Error::message("no run has this length"))?;
        let mut entries = Vec::new();
        let mut entry = decoder.decode::<AuditEntry>()?;
        for _ in 1..count {
            let mask = decoder.u16()?;
            let mut next = predicted_next_entry(&entry, entry_digest(&entry));
            macro_rules! read_field {
                ($field:ident, $bit:expr) => {
                    if mask & $bit != 0 {
                        next.$field = decoder.decode()?;
                    }
                };
            }
            for_fields!(read_field);
            entries.push(std::mem::replace(&mut entry, next));
        }
        entries.push(entry);
        Ok(Self(entries))
    }
}
