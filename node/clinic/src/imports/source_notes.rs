//! Encrypts and decrypts the notes that the cluster keeps about an import source.

use super::Imports;
use crate::calls::Calls;
use crate::pipeline::frames::FrameBinding;
use crate::pipeline::{Caller, Draft, Error, RequestHeader, Result, WriteResult};
use plantao_node_rules::clinic::audit::Module;
use plantao_node_rules::clinic::imports::{ImportSubject, NoteSource};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{ImportOmissionCounts, KeyOwner, SourceNotes};
use plantao_node_rules::{Actor, Command, PatientId, UnitId, rows};
use plantao_node_store::crypto::{FrameKind, FrameOwner};

/// How a caller names a source.
pub enum SourceSelector {
    Name(String),
    /// The source whose import last wrote this registration.
    Patient(PatientId),
}

pub struct ImportSourceDetails {
    pub name: String,
    /// Empty for a caller who may not import.
    pub notes: Vec<u8>,
    pub shortfall: ImportOmissionCounts,
    pub open_titles: Vec<String>,
}

impl Imports<'_> {
    /// # Errors
    /// The caller may not read patients.
    pub(crate) async fn read_import_source(&self, actor: &Actor, of: SourceSelector) -> Result<ImportSourceDetails> {
        self.authorize_list(actor, Module::Patients, actor.unit).await?;
        let name = match of {
            SourceSelector::Name(name) => name,
            SourceSelector::Patient(id) => {
                let mark = rows::import_mark(self.view(), ImportSubject::Patient(id))?;
                mark.map(|mark| mark.source(self.view())).transpose()?.flatten().unwrap_or_default()
            }
        };
        let memory = rows::source_state(self.view(), &name)?;
        let may_import = self.actors_by_role(actor)?.may_import();
        let notes = match memory.notes.filter(|_| may_import) {
            Some(SourceNotes { unit, content }) => {
                let key = self.data_key_of(KeyOwner::Unit(unit))?.ok_or(Error::NotFound(ObjectKind::Unit))?;
                self.decrypt(&key, source_binding(unit, &source_object_id(&name)), &content)?.to_vec()
            }
            None => Vec::new(),
        };
        Ok(ImportSourceDetails { name, notes, shortfall: memory.shortfall, open_titles: memory.non_clinical_titles })
    }

    /// As `Calls::write`. `notes` are encrypted into `note`.
    ///
    /// # Errors
    /// As `Calls::write`.
    pub(crate) async fn update_import_source(
        &self,
        caller: &Caller,
        header: RequestHeader,
        request_bytes: &[u8],
        mut note: NoteSource,
        notes: Option<Vec<u8>>,
    ) -> Result<WriteResult> {
        if let Some(notes) = notes {
            // Any unit's key will do: no unit is ever removed, and every node with keys has them all.
            let (unit, _) = rows::units(self.view(), None, 1)?.pop().ok_or(Error::NotFound(ObjectKind::Unit))?;
            let key = self.existing_key(KeyOwner::Unit(unit)).await?;
            let content = self.encrypt(&key, source_binding(unit, &source_object_id(&note.source)), &notes);
            note.notes = Some(SourceNotes { unit, content });
        }
        let draft = Draft::Plain(Command::NoteSource(note));
        Calls::new(self).write(caller, header, "NoteSource", request_bytes, draft).await
    }
}

pub(crate) fn source_object_id(source: &str) -> [u8; 16] {
    let digest = blake3::derive_key("plantao 2026-12 notes of a source", source.as_bytes());
    digest.first_chunk().copied().unwrap_or_default()
}

fn source_binding(unit: UnitId, object: &[u8; 16]) -> FrameBinding<'_> {
    FrameBinding { owner: FrameOwner::Unit(unit), object, version: 1, kind: FrameKind::Directory }
}
