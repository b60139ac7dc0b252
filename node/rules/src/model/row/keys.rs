//! Declares the functions that build row keys. A key is its prefix, followed by the function's arguments in order.
//!
//! ```text
//! id           its bytes               number, node id   big-endian
//! text, tag    its bytes               time              `ClusterTime::to_key`, which sorts
//! ```

use crate::base::id;
use crate::base::time::ClusterTime;
use crate::model::values::Tag;

/// Defines a function for each line `fn name(arguments) = PREFIX;`.
macro_rules! row_keys {
    ($($(#[$comment:meta])* $visibility:vis fn $name:ident($($part:ident: $type:ty),*) = $prefix:ident;)*) => {
        $($(#[$comment])* $visibility fn $name($($part: $type),*) -> Vec<u8> {
            use $crate::model::row;
            row::key(row::prefix::$prefix, &[$(row::KeyPart::key_bytes($part).as_ref()),*])
        })*
    };
}
pub(crate) use row_keys;

/// A value that can be part of a row's key.
pub(crate) trait KeyPart {
    fn key_bytes(self) -> impl AsRef<[u8]>;
}

macro_rules! key_parts {
    ($($($type:ty),+ => |$value:ident| $bytes:expr;)*) => {
        $($(impl KeyPart for $type {
            fn key_bytes(self) -> impl AsRef<[u8]> {
                let $value = self;
                $bytes
            }
        })+)*
    };
}

key_parts! {
    u32, u64 => |number| number.to_be_bytes();
    id::NodeId => |node| node.get().to_be_bytes();
    ClusterTime => |time| time.to_key();
    &Tag => |tag| tag.to_bytes();
    &str => |text| text.as_bytes();
    id::ActorId, id::AppointmentId, id::ChunkId, id::ComputerId, id::ConsentId, id::CopyId, id::ImageId, id::ImportId,
    id::JournalId, id::KeyId, id::PatientId, id::PractitionerId, id::RecordId, id::RequestId, id::RestoreId, id::RoomId,
    id::StoreIncarnation, id::UnitId, id::UploadId => |id| *id.as_bytes();
}
