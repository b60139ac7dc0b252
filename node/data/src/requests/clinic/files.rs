//! Lists images and documents for staff, and encrypts the reason of a withdrawal.

use super::images::{REASON_VERSION, binding};
use crate::requests::pipeline::content::ImageContent;
use crate::requests::pipeline::read::of_person;
use crate::requests::{Error, Requests};
use plantao_domain::access::{Decision, decide};
use plantao_domain::audit::{Action, Module, Object};
use plantao_domain::images::{self, FileCategory, Withdraw};
use plantao_domain::outcome::ObjectKind;
use plantao_domain::rows::{self, ImageCursor, ImageRow};
use plantao_domain::view::Order;
use plantao_domain::{Actor, ActorId, Command, ImageId, PatientId, Rejection, Role, UnitId};
use std::collections::BTreeSet;

/// Whose files a list shows.
#[derive(Clone, Copy)]
pub enum FilesOf {
    Images(PatientId),
    Documents(PatientId),
    /// The unit's own documents.
    Unit(UnitId),
}

/// A query for one page of files.
#[derive(Clone, Copy)]
pub struct FilesQuery {
    pub of: FilesOf,
    /// Whether the list has the withdrawn files instead of those in use.
    pub withdrawn: bool,
    pub order: Order,
    pub after: Option<ImageCursor>,
    /// How many rows are scanned. The page leaves out the rows that the query or the caller's permissions exclude.
    pub limit: usize,
}

/// A file in a list.
pub struct ListedFile {
    pub id: ImageId,
    pub row: ImageRow,
    /// Name, remarks and digest of a document. For an image, the caller must read the image to get them.
    pub content: Option<ImageContent>,
    /// The reason why reading the file would be refused, if any.
    pub closed: Option<Rejection>,
    pub sender: String,
    pub withdrawer: String,
    pub reason: String,
}

impl ListedFile {
    /// Returns an entry that shows that the file exists, without any encrypted field.
    fn unopened(id: ImageId, row: ImageRow) -> Self {
        let (sender, withdrawer, reason) = Default::default();
        Self { id, row, content: None, closed: Some(Rejection::Denied), sender, withdrawer, reason }
    }
}

/// A person sees the whole chart. A program with a certificate of one unit may open no file of another unit.
fn is_closed_to_program(actor: &Actor, row: &ImageRow) -> bool {
    actor.through.is_none() && decide(actor, row.shelf().module(), Action::Read, Some(row.unit)) != Decision::Allowed
}

pub struct FilesPage {
    pub files: Vec<ListedFile>,
    /// Where the next page begins, if there may be one.
    pub next: Option<ImageCursor>,
}

impl Requests {
    /// Returns a page of files, audited as one read. Reception and the data protection officer may not read the chart: they get
    /// the signed consent forms, and the documents that they added themselves.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn files(&self, actor: &Actor, query: FilesQuery) -> Result<FilesPage, Error> {
        let is_chart = matches!(query.of, FilesOf::Documents(_));
        // A professional who also works at reception keeps reception's view of a chart that is closed to them.
        let is_closed = match query.of {
            FilesOf::Documents(patient) if actor.through.is_some() => !self.treats(actor, patient)?,
            _ => false,
        };
        let fits = |role| !is_chart || (role == Role::Clinician && !is_closed) || images::is_limited_to_terms(role);
        let actor = &self.in_role(actor, fits)?;
        let sees_terms_only = is_chart && images::is_limited_to_terms(actor.role);
        self.begin_list(actor, query.of, sees_terms_only).await?;
        let found = self.page_of(query)?;
        let last = found.last().filter(|_| found.len() == query.limit);
        let next = last.map(|(id, row)| ImageCursor { at: row.taken_at, image: *id });

        let now = self.consensus().time();
        let is_wanted = |row: &ImageRow| {
            row.withdrawal.is_some() == query.withdrawn && row.restorable_until().is_none_or(|until| now < until)
        };
        let mut files = Vec::new();
        for (id, row) in found.into_iter().filter(|(_, row)| is_wanted(row)) {
            if !sees_terms_only && is_closed_to_program(actor, &row) {
                files.push(ListedFile::unopened(id, row));
            } else if !sees_terms_only || images::opens_term(actor, &row) {
                let closed = images::read_block(self.view(), &row, now)?;
                files.push(self.listed(id, row, closed).await?);
            } else if row.sent_by == actor.id {
                files.push(self.listed(id, row, Some(Rejection::Denied)).await?);
            }
        }
        self.name_people(&mut files)?;
        Ok(FilesPage { files, next })
    }

    /// Checks the permission to list the files, and records the read in the audit trail.
    async fn begin_list(&self, actor: &Actor, of: FilesOf, sees_terms_only: bool) -> Result<(), Error> {
        let (module, patient) = match of {
            FilesOf::Images(patient) => (Module::Images, patient),
            FilesOf::Documents(patient) if sees_terms_only => (Module::Patients, patient),
            FilesOf::Documents(patient) => (Module::Documents, patient),
            FilesOf::Unit(unit) => {
                self.may_read(actor, Module::UnitDocuments, Some(unit), Object::Unit(unit), None).await?;
                rows::unit(self.view(), unit)?.ok_or(Error::NotFound(ObjectKind::Unit))?;
                return self.note(actor, Object::Unit(unit), None, Some(0)).await;
            }
        };
        let unit = rows::patient(self.view(), patient)?.map(|row| row.unit);
        if self.is_overdue_for(actor) {
            return Err(Error::CutOffTooLong);
        }
        self.may_read(actor, module, unit, Object::Many, Some(patient)).await?;
        unit.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.check_not_erased(patient)?;
        let object = if sees_terms_only { Object::Patient(patient) } else { Object::Many };
        self.note(actor, object, Some(patient), Some(0)).await
    }

    fn page_of(&self, query: FilesQuery) -> Result<Vec<(ImageId, ImageRow)>, Error> {
        let FilesQuery { of, order, after, limit, .. } = query;
        let view = self.view();
        let place = |(id, row): &(ImageId, ImageRow)| (row.taken_at, *id);
        Ok(match of {
            FilesOf::Images(patient) => {
                let list = |id| rows::images_of_patient(view, id, None, order, after, limit);
                of_person(view, patient, (order, limit), list, place)?
            }
            FilesOf::Documents(patient) => {
                let list = |id| rows::documents_of_patient(view, id, order, after, limit);
                of_person(view, patient, (order, limit), list, place)?
            }
            FilesOf::Unit(unit) => rows::documents_of_unit(view, unit, order, after, limit)?,
        })
    }

    async fn listed(&self, id: ImageId, row: ImageRow, closed: Option<Rejection>) -> Result<ListedFile, Error> {
        let key = self.key_of_owner(row.owner()).await?;
        let content = match row.shelf() {
            FileCategory::Images => None,
            FileCategory::Documents | FileCategory::UnitDocuments => Some(ImageContent {
                sha256: self.open_image_found(&key, id, &row)?.sha256,
                ..self.open_image(&key, row.owner(), id, &row.content)?
            }),
        };
        let reason = match row.withdrawal.as_ref().and_then(|withdrawal| withdrawal.reason.as_ref()) {
            Some(frame) => {
                let reason = self.open(&key, binding(row.owner(), &id, REASON_VERSION), frame)?;
                String::from_utf8_lossy(&reason).into_owned()
            }
            None => String::new(),
        };
        Ok(ListedFile { id, row, content, closed, reason, sender: String::new(), withdrawer: String::new() })
    }

    fn name_people(&self, files: &mut [ListedFile]) -> Result<(), Error> {
        let withdrawer = |file: &ListedFile| file.row.withdrawal.as_ref().map(|withdrawal| withdrawal.by);
        let people: BTreeSet<ActorId> =
            files.iter().flat_map(|file| [Some(file.row.sent_by), withdrawer(file)]).flatten().collect();
        for person in people {
            let name = self.name_of(person)?;
            for file in files.iter_mut() {
                if file.row.sent_by == person {
                    file.sender.clone_from(&name);
                }
                if withdrawer(file) == Some(person) {
                    file.withdrawer.clone_from(&name);
                }
            }
        }
        Ok(())
    }

    /// Builds the command that withdraws a file. It encrypts the reason with the key of the file's owner.
    pub(in crate::requests) async fn withdrawal(&self, image: ImageId, reason: &str) -> Result<Command, Error> {
        let row = self.existing_row(ObjectKind::Image, |view| rows::image(view, image)).await?;
        let key = self.key_of_owner(row.owner()).await?;
        let reason = self.seal(&key, binding(row.owner(), &image, REASON_VERSION), reason.as_bytes());
        Ok(Command::WithdrawFile(Withdraw { image, reason: Some(reason) }))
    }
}
