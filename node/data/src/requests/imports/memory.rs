//! Encrypts and decrypts the notes that the cluster keeps about an import source.

use crate::requests::pipeline::seal::Binding;
use crate::requests::{Caller, Draft, Error, Header, Requests, Written};
use plantao_domain::audit::{Module, Object};
use plantao_domain::imports::{NoteSource, Subject};
use plantao_domain::outcome::ObjectKind;
use plantao_domain::rows::{self, KeyOwner, Shortfall, SourceNotes};
use plantao_domain::{Actor, Command, PatientId, UnitId};
use plantao_node_store::crypto::{Kind, Owner};

/// How a caller names a source.
pub enum SourceOf {
    Name(String),
    /// The source whose import last wrote this registration.
    Patient(PatientId),
}

pub struct OpenSource {
    pub name: String,
    /// Empty for a caller who may not import.
    pub notes: Vec<u8>,
    pub shortfall: Shortfall,
    pub open_titles: Vec<String>,
}

impl Requests {
    /// # Errors
    /// The caller may not read patients.
    pub async fn source(&self, actor: &Actor, of: SourceOf) -> Result<OpenSource, Error> {
        self.may_read(actor, Module::Patients, actor.unit, Object::Many, None).await?;
        let name = match of {
            SourceOf::Name(name) => name,
            SourceOf::Patient(id) => {
                let mark = rows::import_mark(self.view(), Subject::Patient(id))?;
                mark.map(|mark| mark.source(self.view())).transpose()?.flatten().unwrap_or_default()
            }
        };
        let (memory, may_import) = (rows::source_memory(self.view(), &name)?, self.rights_of(actor)?.may_import());
        let notes = match memory.notes.filter(|_| may_import) {
            Some(SourceNotes { unit, content }) => {
                let key = self.key(KeyOwner::Unit(unit))?.ok_or(Error::NotFound(ObjectKind::Unit))?;
                self.open(&key, binding(unit, &object(&name)), &content)?.to_vec()
            }
            None => Vec::new(),
        };
        Ok(OpenSource { name, notes, shortfall: memory.shortfall, open_titles: memory.open_titles })
    }

    /// As [`Requests::write`]. `notes` are encrypted into `note`.
    ///
    /// # Errors
    /// As `Requests::write`.
    pub async fn note_source(
        &self,
        (caller, header, canonical): (&Caller, Header, &[u8]),
        mut note: NoteSource,
        notes: Option<Vec<u8>>,
    ) -> Result<Written, Error> {
        if let Some(notes) = notes {
            // Any unit's key will do: no unit is ever removed, and every node with keys has them all.
            let (unit, _) = rows::units(self.view(), None, 1)?.pop().ok_or(Error::NotFound(ObjectKind::Unit))?;
            let key = self.existing_key(KeyOwner::Unit(unit), ObjectKind::Unit).await?;
            note.notes =
                Some(SourceNotes { unit, content: self.seal(&key, binding(unit, &object(&note.source)), &notes) });
        }
        self.write(caller, header, "NoteSource", canonical, Draft::Plain(Command::NoteSource(note))).await
    }
}

pub(in crate::requests) fn object(source: &str) -> [u8; 16] {
    blake3::derive_key("plantao 2026-12 notes of a source", source.as_bytes())
        .first_chunk()
        .copied()
        .unwrap_or_default()
}

fn binding(unit: UnitId, object: &[u8; 16]) -> Binding<'_> {
    Binding { owner: Owner::Unit(unit), object, version: 1, kind: Kind::Directory }
}
