//! `plantao file put`. The same command again finds the same document, so it is safe to repeat after any failure.

use super::{file_id, view};
use crate::clinic::image::files::{modified_ms, plain_file_metadata};
use crate::clinic::image::{
    TransferProgress, check_kind, outbox_request_id, pick_consent, upload_failure, warn_of_unconfirmed_patient,
};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::files::read_failure;
use crate::session::calls::ClusterCalls;
use crate::session::{Session, ids};
use clap::{ArgGroup, Args};
use plantao_client::Cluster;
use plantao_client::images::{
    self, FileSource, IMAGE_BYTES_MAX, ImageSource, KIND_CONSENT_FORM, NewDocument, PutError, PutOptions,
    UploadProgress,
};
use plantao_net::id::Id;
use plantao_proto::public::v1;
use plantao_text::{Phrase, code};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// The most distinct files of one owner that can have the same kind, date and size.
const ID_CANDIDATES_MAX: u32 = 1_000;
/// Error codes that mean that the id is taken: by another description, a removed file, other bytes, or another digest.
const CODES_OF_TAKEN_ID: [u32; 4] = [code::ALREADY_EXISTS, code::FILE_WITHDRAWN, code::OTHER_BYTES, code::OTHER_DIGEST];

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("owner").required(true).multiple(true)))]
pub(crate) struct PutArgs {
    #[arg(value_name = "FILE", help = "help-file-put-path")]
    path: PathBuf,
    #[arg(long, value_name = "PATIENT", group = "owner", help = "help-file-put-patient")]
    patient: Option<String>,
    #[arg(long, value_name = "UNIT", group = "owner", help = "help-file-put-unit")]
    unit: Option<String>,
    #[arg(long, help = "help-file-put-kind")]
    kind: Option<String>,
    #[arg(long, value_name = "CONSENT", requires = "patient", conflicts_with = "kind", help = "help-file-put-consent")]
    consent: Option<String>,
    #[arg(long, value_name = "TIME", help = "help-file-put-date")]
    date: Option<String>,
    #[arg(long, value_name = "ID", help = "help-agenda-book-id")]
    id: Option<String>,
    #[arg(long, value_name = "TEXT", help = "help-file-put-remarks")]
    remarks: Option<String>,
    #[arg(long, value_name = "SEC", default_value_t = 600, value_parser = crate::time::seconds_parser(1..=86_400), help = "help-image-put-wait")]
    wait: u64,
}

/// An open file that can become a document, or the content of a record or a consent.
pub(crate) struct DocumentFile {
    path: PathBuf,
    source: Arc<dyn ImageSource>,
    changed_ms: i64,
}

impl DocumentFile {
    pub(crate) fn open(path: &Path) -> Result<Self> {
        let metadata = plain_file_metadata(path)?;
        if !(1..=IMAGE_BYTES_MAX).contains(&metadata.len()) {
            return Err(Failure::bad_value("FILE", Phrase("cli-document-from-1-byte")));
        }
        let source = Arc::new(File::open(path).and_then(FileSource::new).map_err(read_failure(path))?);
        Ok(Self { path: path.to_owned(), source, changed_ms: modified_ms(&metadata) })
    }

    /// Wraps the [`images::embedded_images`] of a record or a consent for [`Self::check`].
    pub(crate) fn embedded_in(path: &Path, content: &[u8], stored: &[u8]) -> Vec<Self> {
        let sources = images::embedded_images(content, stored).into_iter();
        sources.map(|source| Self { path: path.to_owned(), source, changed_ms: 0 }).collect()
    }

    /// Asks the client library whether the file may be stored, and warns if its header does not confirm the patient.
    pub(crate) async fn check(&self, session: &Session, cluster: &Cluster, patient: Option<Id>) -> Result<()> {
        let checked = cluster.check_file(&self.source, patient).await;
        if checked.map_err(|error| upload_failure(&self.path, error.into()))?.unconfirmed.is_some() {
            warn_of_unconfirmed_patient(&self.path, session);
        }
        Ok(())
    }

    /// Describes the document for this file. [`store_document`] assigns the id.
    pub(crate) fn to_new_document(&self, patient_id: Option<Id>, unit_id: Id, kind: &str) -> NewDocument {
        NewDocument {
            id: Id::from_bytes([0; 16]),
            patient_id,
            unit_id,
            consent_id: None,
            kind: kind.to_owned(),
            date_ms: self.changed_ms,
            name: self.path.file_name().unwrap_or_default().to_string_lossy().into_owned(),
            remarks: String::new(),
        }
    }

    fn derive_id(&self, document: &NewDocument, nth: u32) -> Id {
        let owner = document.patient_id.unwrap_or(document.unit_id);
        images::image_id(owner, &format!("document {}", document.kind), document.date_ms, self.source.bytes(), nth)
    }
}

pub(super) async fn run(args: PutArgs, session: &Session) -> Result<Exit> {
    let kind = match args.kind.as_deref() {
        None if args.consent.is_some() => KIND_CONSENT_FORM,
        // The list shows the kinds in Portuguese, so people type those words.
        Some("termo") => KIND_CONSENT_FORM,
        Some("laudo") => "report",
        Some("contrato") => "contract",
        None | Some("outro") => "other",
        Some(kind) => kind,
    };
    check_kind(kind)?;
    let date_ms = args.date.map(|date| session.zone.parse(&date)).transpose()?;
    let explicit_id = args.id.as_deref().map(file_id).transpose()?;
    let file = DocumentFile::open(&args.path)?;

    let calls = session.cluster()?;
    let patient = match &args.patient {
        Some(patient) => Some(ids::resolve_patient(&calls, patient).await?),
        None => None,
    };
    let unit = match (patient, &args.unit) {
        (Some(patient), None) => fetch_patient_unit(&calls, patient).await?,
        (_, unit) => ids::resolve_unit(&calls, unit.as_deref().unwrap_or_default()).await?,
    };
    let mut document = file.to_new_document(patient, unit, kind);
    document.date_ms = date_ms.unwrap_or(document.date_ms);
    document.remarks = args.remarks.unwrap_or_default();
    if let Some((consent, patient)) = args.consent.as_deref().zip(patient) {
        document.consent_id = Some(resolve_consent(&calls, patient, consent).await?);
    }
    let cluster = calls.client().for_related_files();
    file.check(session, &cluster, patient).await?;
    let timeout = Duration::from_secs(args.wait);
    let committed = store_document(session, &cluster, &file, document, explicit_id, timeout).await?;
    session.out.print_report(&view::put_report(session.out.lang, &args.path, &committed))?;
    Ok(outbox_request_id(&committed).map_or(Exit::Done, |request_id| session.print_provisional_notice(request_id)))
}

async fn fetch_patient_unit(calls: &ClusterCalls, patient: Id) -> Result<Id> {
    let (_, response) = calls.patient(patient, 0).await?;
    Id::from_wire(&response.unit_id).map_err(|_| Failure::bad_response(Phrase("cli-id-missing-in-answer")))
}

async fn resolve_consent(calls: &ClusterCalls, patient: Id, text: &str) -> Result<Id> {
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let (_, consents) = calls.consents(patient).await?;
    pick_consent(text, &consents)
}

/// Stores a document, with a progress bar. Without `own_id`, uses the first derived id that is free or holds the same file.
pub(crate) async fn store_document(
    session: &Session,
    cluster: &Cluster,
    file: &DocumentFile,
    mut document: NewDocument,
    explicit_id: Option<Id>,
    timeout: Duration,
) -> Result<v1::ImageCommitted> {
    // With the digest in its intent, an upload that was interrupted cannot be continued with another file.
    let sha256 = images::digest(&file.source).await.map_err(|error| upload_failure(&file.path, error.into()))?;
    let options = PutOptions { stall_timeout: timeout, sha256: Some(sha256), ..PutOptions::default() };
    let bar = TransferProgress::new(session, file.source.bytes());
    let is_taken = |error: &PutError| error.code().is_some_and(|code| CODES_OF_TAKEN_ID.contains(&code));
    let mut nth = 0;
    let stored = loop {
        document.id = explicit_id.unwrap_or_else(|| file.derive_id(&document, nth));
        let tell = |progress: UploadProgress| bar.show(session, 0, &progress);
        match cluster.put_document(&document, Arc::clone(&file.source), &options, tell).await {
            Err(error) if is_taken(&error) && explicit_id.is_none() && nth < ID_CANDIDATES_MAX => nth += 1,
            stored => break stored,
        }
    };
    bar.clear();
    stored.map_err(|error| upload_failure(&file.path, error))
}
