//! The table of `row/table.rs` as values, for code that treats all kinds of rows alike.

use crate::base::cbor::{DecodeError, decode_row, encode_row};
use crate::base::id::{ImportId, KeyId, NodeId, PatientId, UnitId, UploadId};
use crate::base::time::ClusterTime;
use crate::clinic::{agenda, audit, people};
use crate::command::Sealed;
use crate::model::level::{LEVEL_FIRST, LEVEL_NEWEST};
use crate::model::row::with_table;
use crate::model::time_of_day;
use crate::ops::keys::rows::WrappedKey;
use crate::ops::members::{cluster, layout};
use crate::ops::{gateway, leadership, lock, notices, purge, todo, upgrade};
use crate::rows;
use crate::security::{computers, dpo, privacy, rotation};
use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};
use std::fmt;

/// The declaration of one kind of row.
#[derive(Clone, Copy, Debug)]
pub struct RowKind {
    /// The name of the kind's constant in [`prefix`].
    pub name: &'static str,
    /// The first byte of the kind's keys.
    pub prefix: u8,
    /// The second byte of the kind's keys, if several kinds share the first.
    pub second: Option<u8>,
    /// The row is a marker: its key holds all the information, and its value is empty.
    pub is_mark: bool,
    /// A cluster below this format level has no such row.
    pub level: u32,
    pub on_erasure: OnErasure,
    reencode: fn(&[u8]) -> Result<ReencodedValue, DecodeError>,
}

/// The effect of a patient's erasure on a kind of row. A *patient's row* holds the id of the patient, or that of one of their
/// bookings, records, consents, files or pending items.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OnErasure {
    /// No row belongs to a patient, and an erasure changes none.
    Untouched,
    /// No row belongs to a patient, but an erasure changes counters or records its own progress here.
    Updated,
    /// The patient's rows are gone after the last sweep.
    Deleted,
    /// The patient's rows are deleted after the sweep, when the nodes delete the chunks or when a stored outcome expires.
    DeletedLater,
    /// Some of the patient's rows are deleted. The others stay, and hold no encrypted content.
    PartlyDeleted,
    /// The patient's row is replaced by one that says "erased".
    Stub,
    /// The patient's rows stay. They hold no encrypted content.
    Kept,
    /// The patient's rows stay with their encrypted content, which becomes unreadable only if the patient's key encrypted it.
    KeptSealed,
}

macro_rules! kinds {
    ($($name:ident = $byte:literal: $($($second:literal)? ($value:ty, $level:literal, $on_erasure:ident)),+;)*) => {
        /// First bytes of keys.
        pub mod prefix {
            $($(#[doc = concat!("- `", stringify!($value), "`")])+ pub const $name: u8 = $byte;)*
        }

        /// Every kind of row, in the order of the keys.
        pub const ROW_KINDS: &[RowKind] = &[$($(RowKind {
            name: stringify!($name),
            prefix: $byte,
            second: [$($second)?].first().copied(),
            is_mark: <$value as RowValue>::IS_MARK,
            level: $level,
            on_erasure: OnErasure::$on_erasure,
            reencode: <$value as RowValue>::reencode,
        },)+)*];
    };
}
with_table!(kinds);

const _: () = {
    let mut kinds = ROW_KINDS;
    while let [kind, rest @ ..] = kinds {
        assert!(matches!(kind.prefix, 0x10..=0xef), "the other first bytes belong to the storage");
        assert!(LEVEL_FIRST <= kind.level && kind.level <= LEVEL_NEWEST, "this format level does not exist");
        if let [next, ..] = rest {
            let second_ascends = matches!((kind.second, next.second), (Some(one), Some(other)) if one < other);
            let ascends = kind.prefix < next.prefix || kind.prefix == next.prefix && second_ascends;
            assert!(ascends, "declare each kind once, in the order of the keys");
        }
        kinds = rest;
    }
};

impl RowKind {
    /// The kind of the row with this key.
    pub fn for_key(key: &[u8]) -> Option<&'static Self> {
        Self::with_prefix(*key.first()?).find(|kind| kind.second.is_none_or(|second| key.get(1) == Some(&second)))
    }

    /// The kinds whose keys begin with this byte.
    pub fn with_prefix(prefix: u8) -> impl Iterator<Item = &'static Self> {
        let first = ROW_KINDS.partition_point(|kind| kind.prefix < prefix);
        ROW_KINDS.iter().skip(first).take_while(move |kind| kind.prefix == prefix)
    }

    /// Decodes a value as the declared type, and encodes it again.
    ///
    /// # Errors
    /// The bytes are not a value of this kind.
    pub fn reencode(&self, value: &[u8]) -> Result<ReencodedValue, DecodeError> {
        (self.reencode)(value)
    }
}

impl fmt::Display for RowKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)?;
        self.second.map_or(Ok(()), |second| write!(f, " {second}"))
    }
}

/// A value that was decoded and encoded again.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReencodedValue {
    /// The value as this binary encodes it.
    pub bytes: Vec<u8>,
    /// Whether `bytes` decode to an equal value. If not, the encoder loses something.
    pub is_same_value: bool,
}

impl ReencodedValue {
    /// Decodes a `T`, and encodes it again.
    ///
    /// # Errors
    /// The bytes are not a `T`.
    pub fn from_bytes<T: PartialEq + Encode<()> + for<'b> Decode<'b, ()>>(bytes: &[u8]) -> Result<Self, DecodeError> {
        let value: T = decode_row(bytes)?;
        let bytes = encode_row(&value);
        Ok(Self { is_same_value: decode_row(&bytes) == Ok(value), bytes })
    }
}

/// A type that the table may name.
trait RowValue {
    const IS_MARK: bool;

    fn reencode(bytes: &[u8]) -> Result<ReencodedValue, DecodeError>;
}

impl<T: PartialEq + Encode<()> + for<'b> Decode<'b, ()>> RowValue for T {
    const IS_MARK: bool = false;

    fn reencode(bytes: &[u8]) -> Result<ReencodedValue, DecodeError> {
        ReencodedValue::from_bytes::<T>(bytes)
    }
}

/// The empty value of a marker row, whose key holds all the information.
enum Marker {}

impl RowValue for Marker {
    const IS_MARK: bool = true;

    fn reencode(bytes: &[u8]) -> Result<ReencodedValue, DecodeError> {
        let empty = ReencodedValue { bytes: Vec::new(), is_same_value: true };
        if bytes.is_empty() { Ok(empty) } else { Err(DecodeError::Trailing) }
    }
}
