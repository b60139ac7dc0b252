//! The plaintext inside sealed frames: small CBOR structures around the client's own bytes. Their field indexes are
//! part of the stored format.

use crate::requests::clinic::former_names::FormerNames;
use minicbor::{Decode, Encode};

/// Schema number of every structure here, bound into each frame.
pub(in crate::requests) const SCHEMA: u16 = 1;

/// A unit, a professional or a room.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
pub struct DirectoryContent {
    #[n(0)]
    pub name: String,
    /// The label by which a clinic knows it; may be empty.
    #[n(1)]
    pub label: String,
    /// The sender's bytes.
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    pub document: Vec<u8>,
    /// From format level 5 on.
    #[n(3)]
    pub former_names: FormerNames,
}

/// Who a patient is.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
pub struct DemographicsContent {
    /// Full name.
    #[n(0)]
    pub name: String,
    /// 11 digits, or empty.
    #[n(1)]
    pub cpf: String,
    /// Digits.
    #[n(2)]
    pub phones: Vec<String>,
    /// May be empty.
    #[n(3)]
    pub email: String,
    /// `YYYY-MM-DD`, or empty.
    #[n(4)]
    pub birth_date: String,
    /// The sender's bytes.
    #[n(5)]
    #[cbor(with = "minicbor::bytes")]
    pub document: Vec<u8>,
    /// The name by which the patient is called; never stored empty.
    /// In the draft of an amendment, `None` keeps the stored name and an empty one removes it.
    #[n(6)]
    pub social_name: Option<String>,
    /// A day, or `unknown`. A draft treats it as it treats the social name.
    #[n(7)]
    pub death: Option<String>,
}

impl DemographicsContent {
    /// The social name, or else the civil one.
    pub fn called(&self) -> &str {
        self.social_name.as_deref().unwrap_or(&self.name)
    }

    /// As staff or the document say it.
    pub fn day_of_death(&self) -> Option<String> {
        plantao_client_core::clinical::death(self.death.as_deref(), &self.document)
    }

    /// Takes the optional fields that this draft leaves out, because a program that knows nothing of them must not remove them.
    pub(in crate::requests) fn inherit(&mut self, stored: Self) {
        // Other programs find the patient by the identifiers in that document.
        if self.document.is_empty() && crate::requests::programs::identifier_values(&stored.document).next().is_some() {
            self.document = stored.document;
        }
        self.social_name = self.social_name.take().or(stored.social_name);
        self.death = self.death.take().or(stored.death);
    }

    /// In a later version, staff may have removed the suffix on purpose.
    pub(in crate::requests) fn with_whole_name(self, version: u32) -> Self {
        match plantao_client_core::clinical::lost_suffix(&self.name, &self.document) {
            Some(suffix) if version == 1 => Self { name: format!("{} {suffix}", self.name), ..self },
            _ => self,
        }
    }

    /// An empty optional field is none.
    pub(in crate::requests) fn drop_empty(&mut self) {
        self.social_name.take_if(|name| name.is_empty());
        self.death.take_if(|day| day.is_empty());
    }

    /// Takes from another registration of this person what this one lacks.
    pub fn complete(&mut self, other: Self) {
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
            if !self.phones.iter().any(|known| crate::requests::clinic::phones::finds(&phone, known)) {
                self.phones.push(phone);
            }
        }
    }
}

/// What describes an image, as its sender says.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
pub struct ImageContent {
    /// Of the file; may be empty.
    #[n(0)]
    pub name: String,
    /// May be empty.
    #[n(1)]
    pub remarks: String,
    /// SHA-256 of the whole, 32 bytes; empty where the sender said it at the end only.
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    pub sha256: Vec<u8>,
    /// A FHIR `DocumentReference` without the file's bytes. Rows written below format level 7 have none.
    #[n(3)]
    pub document: Option<minicbor::bytes::ByteVec>,
}

impl ImageContent {
    /// Empty if there is none.
    pub fn document(&self) -> &[u8] {
        self.document.as_ref().map_or(&[], |bytes| bytes.as_slice())
    }

    pub fn is_preliminary(&self) -> bool {
        serde_json::from_slice::<serde_json::Value>(self.document()).is_ok_and(|it| it["docStatus"] == "preliminary")
    }
}

/// What the node that took an image found in its bytes.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
pub struct ImageFound {
    /// SHA-256 of the whole, 32 bytes.
    #[n(0)]
    #[cbor(with = "minicbor::bytes")]
    pub sha256: Vec<u8>,
    /// SHA-256 of what an export gives, where that differs: DICOM whose preamble is zeroed. Empty otherwise.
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
redacted!(DirectoryContent, DemographicsContent, ImageContent, ImageFound);

pub(in crate::requests) fn encode<T: Encode<()>>(value: &T) -> Vec<u8> {
    minicbor::to_vec(value).expect("writing to memory does not fail")
}

pub(in crate::requests) fn decode<T: for<'b> Decode<'b, ()>>(bytes: &[u8]) -> Option<T> {
    let mut decoder = minicbor::Decoder::new(bytes);
    let value = decoder.decode().ok()?;
    (decoder.position() == bytes.len()).then_some(value)
}
