//! Identifiers as programs outside the cluster handle them: 16 opaque bytes, shown as a UUID. Ids of things whose
//! source has no UUID are derived from its label, so that the same file gives the same ids each time.
//!
//! No id is ever derived from anything that names a person.

use bytes::Bytes;
use plantao_text::Phrase;
use std::fmt;
use std::str::FromStr;
use std::time::SystemTime;
use uuid::Uuid;
use uuid::fmt::Hyphenated;

/// An identifier of 16 bytes. The field that holds it determines what kind of object it names.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, derive_more::Display)]
#[display("{}", Uuid::from_bytes(*_0))]
pub struct Id([u8; 16]);

/// Why a text or a byte string is not a valid id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ParseIdError {
    /// Not a UUID: 32 hexadecimal digits, either bare or with hyphens after 8, 12, 16 and 20 of them.
    #[error("{}", Phrase("client-parse-id-text"))]
    Text,
    /// The byte string does not have 16 bytes.
    #[error("{}", Phrase("client-parse-id-length"))]
    Length,
}

impl Id {
    /// Takes 16 bytes as they are.
    pub const fn from_bytes(bytes: [u8; 16]) -> Self {
        Self(bytes)
    }

    /// Parses the id field of a Protobuf message.
    pub fn from_wire(bytes: &[u8]) -> Result<Self, ParseIdError> {
        bytes.try_into().map(Self).map_err(|_| ParseIdError::Length)
    }

    /// 16 random bytes from the operating system.
    ///
    /// # Errors
    /// The operating system's random number generator fails.
    pub fn random() -> Result<Self, getrandom::Error> {
        let mut bytes = [0; 16];
        getrandom::fill(&mut bytes)?;
        Ok(Self(bytes))
    }

    /// Returns a UUID of version 7 (RFC 9562): this computer's Unix time in milliseconds, then 74 random bits. Consecutive ids
    /// are adjacent in a store, so they share pages; nothing depends on their order. Use it for requests and other objects that
    /// are created at a high rate. The id reveals its creation time.
    ///
    /// # Errors
    /// As [`Self::random`].
    pub fn new_time_ordered(now: SystemTime) -> Result<Self, getrandom::Error> {
        let Self(mut bytes) = Self::random()?;
        let ms = now.duration_since(SystemTime::UNIX_EPOCH).map_or(0, |since| since.as_millis() as u64);
        bytes[..6].copy_from_slice(&ms.to_be_bytes()[2..]);
        bytes[6] = 0x70 | bytes[6] & 0x0f;
        bytes[8] = 0x80 | bytes[8] & 0x3f;
        Ok(Self(bytes))
    }

    /// The 16 bytes.
    pub const fn as_bytes(&self) -> &[u8; 16] {
        &self.0
    }

    /// Returns the id as a field of a Protobuf message.
    pub fn to_wire(self) -> Bytes {
        Bytes::copy_from_slice(&self.0)
    }
}

impl FromStr for Id {
    type Err = ParseIdError;

    fn from_str(text: &str) -> Result<Self, ParseIdError> {
        // The library also reads `{…}` and `urn:uuid:…`, which are longer, and which an import takes for labels.
        let uuid = Uuid::try_parse(text).ok().filter(|_| text.len() <= Hyphenated::LENGTH);
        uuid.map(|uuid| Self(uuid.into_bytes())).ok_or(ParseIdError::Text)
    }
}

impl fmt::Debug for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl serde::Serialize for Id {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// Kinds of things that a label can name. The lowercase name of a variant is hashed into ids, so it must never change.
#[derive(Clone, Copy, PartialEq, Eq, Debug, strum::AsRefStr)]
#[strum(serialize_all = "lowercase")]
pub enum LabelKind {
    /// A unit, such as `centro`.
    Unit,
    /// A professional, such as `centro-prof-1`.
    Practitioner,
    /// A room, such as `centro-sala-1`.
    Room,
    /// A patient of a source without UUIDs.
    Patient,
    /// A booking from a source without UUIDs.
    Appointment,
    /// A record from a source without UUIDs.
    Record,
    /// A consent from a source without UUIDs.
    Consent,
    /// An image, labelled by its unencrypted metadata.
    Image,
    /// One attempt to upload an image.
    Upload,
}

/// Derives an id from a source's label `text`: the first 16 bytes of `BLAKE3("plantao label" 0x00 kind 0x00 text)`. The zero
/// bytes keep kind and text apart.
pub fn id_for_label(kind: LabelKind, text: &str) -> Id {
    Id(digest_prefix(&["plantao label\0", kind.as_ref(), "\0", text]))
}

/// Returns the first 16 bytes of the BLAKE3 of `parts`, joined.
pub(crate) fn digest_prefix(parts: &[&str]) -> [u8; 16] {
    let mut hasher = blake3::Hasher::new();
    for part in parts {
        hasher.update(part.as_bytes());
    }
    *hasher.finalize().as_bytes().first_chunk().expect("a digest has 32 bytes")
}

/// Parses `text` as a UUID, or else derives an id from it as a label.
pub fn uuid_or_label_id(kind: LabelKind, text: &str) -> Id {
    text.parse().unwrap_or_else(|_| id_for_label(kind, text))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn id_parses_from_and_formats_as_uuid_and_other_text_is_refused() {
        let text = "875ac127-ec8a-41b8-bb68-0c2161c61913";
        let id: Id = text.parse().unwrap();
        assert_eq!(id.to_string(), text);
        assert_eq!(text.replace('-', "").parse(), Ok(id));
        assert_eq!(text.to_uppercase().parse(), Ok(id));
        assert_eq!(Id::from_wire(&id.to_wire()), Ok(id));
        assert_eq!(Id::from_wire(b"short"), Err(ParseIdError::Length));
        for bad in [
            "",
            "centro-prof-1",
            "875ac127-ec8a-41b8-bb68-0c2161c6191",
            "875ac127-ec8a-41b8-bb68-0c2161c6191g",
            "875ac127ec8a-41b8-bb68-0c2161c61913-",
            "875ac127ec8a41b8bb680c2161c6191300",
            "+75ac127ec8a41b8bb680c2161c61913",
            "ééééééééééééééééé",
        ] {
            assert_eq!(bad.parse::<Id>(), Err(ParseIdError::Text), "{bad}");
        }
    }

    // A later id sorts after an earlier id, whatever its random bits. Standard UUID parsers can read the time.
    #[test]
    fn ordered_ids_sort_by_creation_time_and_differ_within_a_millisecond() {
        let at = |ms| SystemTime::UNIX_EPOCH + std::time::Duration::from_millis(ms);
        let [first, same, later] =
            [1_700_000_000_000, 1_700_000_000_000, 1_700_000_000_001].map(|ms| Id::new_time_ordered(at(ms)).unwrap());
        assert!(first != same && first < later && same < later);
        let text = first.to_string();
        assert!(text.starts_with("018bcfe5-6800-7"), "{text}");
        assert!(matches!(text.as_bytes()[19], b'8' | b'9' | b'a' | b'b'), "{text}");
        assert!(
            Id::new_time_ordered(at(1) - std::time::Duration::from_secs(1)).is_ok(),
            "a clock before 1970 is no fault"
        );
    }

    // The ids of an import must be the same for ever, or a second import would double everything.
    #[test]
    fn label_ids_are_stable_and_differ_by_kind() {
        let id = id_for_label(LabelKind::Practitioner, "centro-prof-1");
        assert_eq!(id, uuid_or_label_id(LabelKind::Practitioner, "centro-prof-1"));
        assert_eq!(id.to_string(), "a5e7611e-03a7-39b2-ca8c-e2596e48fada");
        assert_ne!(id, id_for_label(LabelKind::Room, "centro-prof-1"));
        use LabelKind::{Appointment, Consent, Image, Patient, Practitioner, Record, Room, Unit, Upload};
        let kinds = [Unit, Practitioner, Room, Patient, Appointment, Record, Consent, Image, Upload];
        let words = kinds.each_ref().map(AsRef::<str>::as_ref).join(" ");
        assert_eq!(words, "unit practitioner room patient appointment record consent image upload");
    }
}
