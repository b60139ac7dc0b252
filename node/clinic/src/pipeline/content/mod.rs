//! The plaintext inside encrypted frames: small CBOR structures around the client's own bytes. Their field indexes are part of
//! the stored format.

pub(crate) mod documents;
pub(crate) mod former_names;
pub(crate) mod phones;

use former_names::FormerNames;
use minicbor::{Decode, Encode};

/// Schema number of every structure here, bound into each frame.
pub(crate) const SCHEMA: u16 = 1;

/// A unit, a professional or a room.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
pub struct DirectoryContent {
    #[n(0)]
    pub name: String,
    /// The clinic's own label for the object; may be empty.
    #[n(1)]
    pub label: String,
    /// The document as the client sent it.
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    pub document: Vec<u8>,
    /// Stored from format level 5 on.
    #[n(3)]
    pub former_names: FormerNames,
}

/// A patient's demographics.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
pub struct DemographicsContent {
    /// Full name.
    #[n(0)]
    pub name: String,
    /// 11 digits, or empty.
    #[n(1)]
    pub cpf: String,
    /// Telephone numbers, as digits only.
    #[n(2)]
    pub phones: Vec<String>,
    /// May be empty.
    #[n(3)]
    pub email: String,
    /// `YYYY-MM-DD`, or empty.
    #[n(4)]
    pub birth_date: String,
    /// The document as the client sent it.
    #[n(5)]
    #[cbor(with = "minicbor::bytes")]
    pub document: Vec<u8>,
    /// The name by which the patient is called; never stored empty.
    /// In the draft of an amendment, `None` keeps the stored name and an empty one removes it.
    #[n(6)]
    pub social_name: Option<String>,
    /// The day of death, or `unknown`. In a draft, `None` keeps the stored value and an empty string removes it.
    #[n(7)]
    pub death: Option<String>,
}

impl DemographicsContent {
    /// The social name, or else the civil one.
    pub fn display_name(&self) -> &str {
        self.social_name.as_deref().unwrap_or(&self.name)
    }

    /// Returns the day of death that staff have entered, or that the document states.
    pub fn day_of_death(&self) -> Option<String> {
        plantao_client::clinical::date_of_death(self.death.as_deref(), &self.document)
    }

    /// Copies from `stored` the optional fields that this draft leaves out, so a program unaware of them does not remove them.
    pub(crate) fn inherit_omitted_fields(&mut self, stored: Self) {
        // The stored document is kept, because other programs find the patient by its identifiers.
        if self.document.is_empty() && documents::identifier_values(&stored.document).next().is_some() {
            self.document = stored.document;
        }
        self.social_name = self.social_name.take().or(stored.social_name);
        self.death = self.death.take().or(stored.death);
    }

    /// Appends a name suffix that only the document has. It does so only in version 1, because staff may have removed the suffix
    /// on purpose later.
    pub(crate) fn with_name_suffix(self, version: u32) -> Self {
        match plantao_client::clinical::missing_name_suffix(&self.name, &self.document) {
            Some(suffix) if version == 1 => Self { name: format!("{} {suffix}", self.name), ..self },
            _ => self,
        }
    }

    /// Turns empty optional fields into `None`.
    pub(crate) fn clear_empty_fields(&mut self) {
        self.social_name.take_if(|name| name.is_empty());
        self.death.take_if(|day| day.is_empty());
    }

    /// Fills this registration's missing fields from another registration of the same person.
    pub fn fill_missing_from(&mut self, other: Self) {
        self.death = self.death.take().or_else(|| other.day_of_death());
        for (ours, theirs) in
            [(&mut self.cpf, other.cpf), (&mut self.email, other.email), (&mut self.birth_date, other.birth_date)]
        {
            if ours.is_empty() {
                *ours = theirs;
            }
        }
        self.social_name = self.social_name.take().or(other.social_name);
        for phone in other.phones {
            if !self.phones.iter().any(|known| phones::phone_matches(&phone, known)) {
                self.phones.push(phone);
            }
        }
    }
}

/// An image's metadata, as its sender gave it.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
pub struct ImageContent {
    /// The file name; may be empty.
    #[n(0)]
    pub name: String,
    /// May be empty.
    #[n(1)]
    pub remarks: String,
    /// SHA-256 of the whole file, 32 bytes; empty if the sender gave it only at the end of the upload.
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    pub sha256: Vec<u8>,
    /// A FHIR `DocumentReference` without the file's bytes. Rows written below format level 7 have none.
    #[n(3)]
    pub document: Option<minicbor::bytes::ByteVec>,
}

impl ImageContent {
    /// Returns the FHIR document, which is empty if there is none.
    pub fn document(&self) -> &[u8] {
        self.document.as_ref().map_or(&[], |bytes| bytes.as_slice())
    }

    pub fn is_preliminary(&self) -> bool {
        serde_json::from_slice::<serde_json::Value>(self.document()).is_ok_and(|it| it["docStatus"] == "preliminary")
    }
}

/// The digests that the receiving node computed from an image's bytes.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
pub struct ImageDigests {
    /// SHA-256 of the whole file, 32 bytes.
    #[n(0)]
    #[cbor(with = "minicbor::bytes")]
    pub sha256: Vec<u8>,
    /// SHA-256 of the exported file if that differs, as for DICOM, whose preamble an export zeroes. Empty otherwise.
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    pub export_sha256: Vec<u8>,
}

macro_rules! redacted {
    ($($name:ident),*) => {$(
        impl std::fmt::Debug for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(concat!(stringify!($name), "(..)"))
            }
        }
    )*};
}
redacted!(DirectoryContent, DemographicsContent, ImageContent, ImageDigests);

pub(crate) fn encode<T: Encode<()>>(value: &T) -> Vec<u8> {
    minicbor::to_vec(value).expect("writing to memory does not fail")
}

pub(crate) fn decode<T: for<'b> Decode<'b, ()>>(bytes: &[u8]) -> Option<T> {
    let mut decoder = minicbor::Decoder::new(bytes);
    let value = decoder.decode().ok()?;
    (decoder.position() == bytes.len()).then_some(value)
}

/// A person's login and name.
#[derive(Clone, Default, Encode, Decode)]
pub struct Profile {
    #[n(0)]
    pub login: String,
    #[n(1)]
    pub name: String,
    /// Stored from format level 5 on.
    #[n(2)]
    pub former_names: FormerNames,
}
