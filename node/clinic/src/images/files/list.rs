//! Lists images and documents for staff, and encrypts the reason of a withdrawal.

use crate::images::Files;
use crate::pipeline::frames::{REASON_VERSION, image_binding};
use crate::pipeline::read::page_across_registrations;
use crate::pipeline::{Error, ImageContent, Result, is_allowed};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::images;
use plantao_node_rules::clinic::images::FileCategory;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{ImageCursor, ImageRow};
use plantao_node_rules::{Actor, ActorId, ImageId, PatientId, Rejection, Role, UnitId, rows};
use std::collections::BTreeSet;

/// Whose files a list shows.
#[derive(Clone, Copy)]
pub enum FileOwner {
    Images(PatientId),
    Documents(PatientId),
    /// The unit's own documents.
    Unit(UnitId),
}

/// A query for one page of files.
#[derive(Clone, Copy)]
pub struct FilesQuery {
    pub owner: FileOwner,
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
    pub blocked_by: Option<Rejection>,
    pub sender: String,
    pub withdrawer: String,
    pub reason: String,
}

impl ListedFile {
    /// Returns an entry that shows that the file exists, without any encrypted field.
    fn without_content(id: ImageId, row: ImageRow) -> Self {
        let (sender, withdrawer, reason) = Default::default();
        Self { id, row, content: None, blocked_by: Some(Rejection::Denied), sender, withdrawer, reason }
    }
}

/// A person sees the whole chart. A program with a certificate of one unit may open no file of another unit.
fn is_outside_programs_unit(actor: &Actor, row: &ImageRow) -> bool {
    actor.via_program.is_none() && !is_allowed(actor, row.category().module(), Action::Read, Some(row.unit))
}

pub struct FilesPage {
    pub files: Vec<ListedFile>,
    /// Where the next page begins, if there may be one.
    pub next: Option<ImageCursor>,
}

impl Files<'_> {
    /// Returns a page of files, audited as one read. Reception and the data protection officer may not read the chart: they get
    /// the signed consent forms, and the documents that they added themselves.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) async fn read_page(&self, actor: &Actor, query: FilesQuery) -> Result<FilesPage> {
        let is_chart = matches!(query.owner, FileOwner::Documents(_));
        // A professional who also works at reception keeps reception's view of a chart that is closed to them.
        let is_closed = match query.owner {
            FileOwner::Documents(patient) if actor.via_program.is_some() => !self.has_chart_access(actor, patient)?,
            _ => false,
        };
        let fits =
            |role| !is_chart || (role == Role::Clinician && !is_closed) || images::is_limited_to_consent_forms(role);
        let actor = &self.actor_in_role(actor, fits)?;
        let sees_consent_forms_only = is_chart && images::is_limited_to_consent_forms(actor.role);
        self.authorize_and_audit_list(actor, query.owner, sees_consent_forms_only).await?;
        let rows_page = self.page_of_rows(query)?;
        let last = rows_page.last().filter(|_| rows_page.len() == query.limit);
        let next = last.map(|(id, row)| ImageCursor { at: row.taken_at, image: *id });

        let now = self.consensus().cluster_time();
        let is_wanted = |row: &ImageRow| {
            row.withdrawal.is_some() == query.withdrawn && row.restorable_until().is_none_or(|until| now < until)
        };
        let mut files = Vec::new();
        for (id, row) in rows_page.into_iter().filter(|(_, row)| is_wanted(row)) {
            if !sees_consent_forms_only && is_outside_programs_unit(actor, &row) {
                files.push(ListedFile::without_content(id, row));
            } else if !sees_consent_forms_only || images::may_read_consent_form(actor, &row) {
                let blocked_by = images::file_read_rejection(self.view(), &row, now)?;
                files.push(self.decrypt_file(id, row, blocked_by).await?);
            } else if row.sent_by == actor.id {
                files.push(self.decrypt_file(id, row, Some(Rejection::Denied)).await?);
            }
        }
        self.fill_in_names(&mut files)?;
        Ok(FilesPage { files, next })
    }

    /// Checks the permission to list the files, and records the read in the audit trail.
    async fn authorize_and_audit_list(&self, actor: &Actor, owner: FileOwner, sees_consent_forms_only: bool) -> Result {
        let (module, patient) = match owner {
            FileOwner::Images(patient) => (Module::Images, patient),
            FileOwner::Documents(patient) if sees_consent_forms_only => (Module::Patients, patient),
            FileOwner::Documents(patient) => (Module::Documents, patient),
            FileOwner::Unit(unit) => {
                self.authorize_read(actor, Module::UnitDocuments, Some(unit), Object::Unit(unit), None).await?;
                rows::unit(self.view(), unit)?.ok_or(Error::NotFound(ObjectKind::Unit))?;
                return self.audit_read(actor, Object::Unit(unit), None, Some(0)).await;
            }
        };
        let unit = rows::patient(self.view(), patient)?.map(|row| row.unit);
        if self.majority().expired_limit_restricts(actor) {
            return Err(Error::CutOffTooLong);
        }
        self.authorize_read(actor, module, unit, Object::Many, Some(patient)).await?;
        unit.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.check_not_erased(patient)?;
        let object = if sees_consent_forms_only { Object::Patient(patient) } else { Object::Many };
        self.audit_read(actor, object, Some(patient), Some(0)).await
    }

    fn page_of_rows(&self, query: FilesQuery) -> Result<Vec<(ImageId, ImageRow)>> {
        let FilesQuery { owner, order, after, limit, .. } = query;
        let view = self.view();
        let place = |(id, row): &(ImageId, ImageRow)| (row.taken_at, *id);
        Ok(match owner {
            FileOwner::Images(patient) => {
                let list = |id| rows::images_of_patient(view, id, None, order, after, limit);
                page_across_registrations(view, patient, order, limit, list, place)?
            }
            FileOwner::Documents(patient) => {
                let list = |id| rows::documents_of_patient(view, id, order, after, limit);
                page_across_registrations(view, patient, order, limit, list, place)?
            }
            FileOwner::Unit(unit) => rows::documents_of_unit(view, unit, order, after, limit)?,
        })
    }

    async fn decrypt_file(&self, id: ImageId, row: ImageRow, blocked_by: Option<Rejection>) -> Result<ListedFile> {
        let key = self.key_of_owner(row.owner()).await?;
        let content = match row.category() {
            FileCategory::Images => None,
            FileCategory::Documents | FileCategory::UnitDocuments => Some(self.decrypt_file_details(&key, id, &row)?),
        };
        let frame = row.withdrawal.as_ref().and_then(|withdrawal| withdrawal.reason.as_ref());
        let reason = frame.map(|frame| self.decrypt(&key, image_binding(row.owner(), &id, REASON_VERSION), frame));
        let reason = String::from_utf8_lossy(&reason.transpose()?.unwrap_or_default()).into_owned();
        Ok(ListedFile { id, row, content, blocked_by, reason, sender: String::new(), withdrawer: String::new() })
    }

    fn fill_in_names(&self, files: &mut [ListedFile]) -> Result {
        let withdrawer = |file: &ListedFile| file.row.withdrawal.as_ref().map(|withdrawal| withdrawal.by);
        let people: BTreeSet<ActorId> =
            files.iter().flat_map(|file| [Some(file.row.sent_by), withdrawer(file)]).flatten().collect();
        for person in people {
            let name = self.profiles().name_of(person)?;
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
}
