//! The cards beside a chart: its newest photographs and documents, and what the patient has consented to.

use crate::common::fields::id_text;
use crate::common::time;
use crate::pages::files::{consents, photos};
use crate::pages::shared::patients::PatientView;
use crate::pages::shared::words;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use futures_util::TryStreamExt as _;
use plantao_client::services::LOCAL;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1::list_files_request::Of;
use plantao_proto::public::v1::{self, Purpose};

const FILES_SHOWN: usize = 3;
/// More files are requested than shown, because the node drops withdrawn files only after it has filled the page.
const FILES_REQUESTED: u32 = 8;
const PURPOSES: [(Purpose, &str); 3] = [
    (Purpose::ClinicalImages, "Fotos para tratamento"),
    (Purpose::Publication, "Publicação de fotos"),
    (Purpose::Marketing, "Mensagens de divulgação"),
];

/// A list that could not be read is `None`. Its card says so, and the chart opens all the same.
#[derive(Template)]
#[template(path = "chart_cards.html")]
pub(super) struct ChartCards<'a> {
    req: &'a StaffRequest,
    patient: String,
    duplicates: String,
    photographs: Option<NewestFiles>,
    documents: Option<NewestFiles>,
    consents: Option<Vec<v1::Consent>>,
}

struct NewestFiles {
    /// The files, each with whether this person may open it.
    files: Vec<(v1::Image, bool)>,
    has_more: bool,
}

impl<'a> ChartCards<'a> {
    pub(crate) async fn read(req: &'a StaffRequest, patient_view: &PatientView) -> Self {
        let patient = &patient_view.stored.id;
        let duplicates = patient_view.merged_ids();
        let consents =
            v1::ListConsentsRequest { read: Some(LOCAL), patient_id: patient.clone(), page: None, to_revoke: false };
        let (photographs, documents, consents) = tokio::join!(
            read_newest_files(req, Of::ImagesOfPatientId(patient.clone())),
            read_newest_files(req, Of::DocumentsOfPatientId(patient.clone())),
            req.client.consents(consents).try_collect::<Vec<_>>(),
        );
        Self { req, patient: id_text(patient), duplicates, photographs, documents, consents: consents.ok() }
    }

    fn upload_form(&self) -> photos::PhotoUploadForm<'_> {
        let has_consent = self.consents.iter().flatten().any(consents::is_valid_for_images);
        let duplicates = self.duplicates.clone();
        photos::PhotoUploadForm { req: self.req, patient: &self.patient, duplicates, page: "/prontuario", has_consent }
    }

    /// Whether the patient has revoked the consent to share between units, and has given no newer one.
    pub(super) fn refuses_sharing(&self) -> bool {
        let sharing = self.consents.iter().flatten().filter(|one| one.purposes.contains(&Purpose::Sharing.into()));
        sharing.max_by_key(|one| (one.valid_from_ms, !one.revoked)).is_some_and(|newest| newest.revoked)
    }

    /// Returns the label, state and CSS class for each purpose of consent. `None` if the consents could not be read.
    fn consent_states(&self) -> Option<Vec<(&'static str, &'static str, &'static str)>> {
        let consents = self.consents.as_ref()?;
        let now = time::now_ms();
        let holds = |one: &v1::Consent| {
            !one.revoked && one.valid_from_ms <= now && (one.valid_until_ms == 0 || now < one.valid_until_ms)
        };
        let consent_state = |(purpose, label): (Purpose, &'static str)| {
            let for_purpose = || consents.iter().filter(move |one| one.purposes.contains(&purpose.into()));
            if for_purpose().any(|one| holds(one) && !is_provisional(one.version)) {
                (label, "Assinado", "good")
            } else if for_purpose().any(holds) {
                (label, "Assinado, a confirmar", "warn")
            } else if for_purpose().any(|one| one.revoked && is_provisional(one.version)) {
                (label, "Revogado, a confirmar", "bad")
            } else if for_purpose().any(|one| one.revoked) {
                (label, "Revogado", "bad")
            } else if for_purpose().next().is_some() {
                (label, "Fora da validade", "mute")
            } else {
                (label, "Sem termo", "mute")
            }
        };
        Some(PURPOSES.map(consent_state).to_vec())
    }
}

async fn read_newest_files(req: &StaffRequest, of: Of) -> Option<NewestFiles> {
    let page = Some(v1::Page { size: FILES_REQUESTED, token: Bytes::new() });
    let request = v1::ListFilesRequest { read: Some(LOCAL), of: Some(of), newest_first: true, page, withdrawn: false };
    let list = req.client.list_files(request).await.ok()?;
    let has_more = list.files.len() > FILES_SHOWN || !list.next_page_token.is_empty();
    let files =
        list.files.into_iter().take(FILES_SHOWN).map(|file| (file.stored.unwrap_or_default(), file.closed_code == 0));
    Some(NewestFiles { files: files.collect(), has_more })
}
