//! *Termos*: a patient's consents with their signed forms. Professionals record them, and the data protection officer reads them.
//! Any staff member whom the patient may ask can revoke a consent, and sees only its purposes and dates to do so.

use super::list;
use super::list::FileView;
use crate::common::fields::{FormFields, id_text};
use crate::common::problem::{PageResult, Problem, deny_unless, refuse_if};
use crate::common::time::{add_days, now_ms};
use crate::pages::shared::patient_header::{PatientHeader, PatientTab};
use crate::pages::shared::patients::read_patient;
use crate::pages::shared::separation::check_patients_still_merged;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use crate::upload::{self, StoreAs, Upload, UploadedFile, UploadedFiles};
use askama::Template;
use axum::body::Bytes;
use axum::http::StatusCode;
use futures_util::TryStreamExt as _;
use jiff::civil::{Date, Time};
use plantao_client::Id;
use plantao_client::clinical::referenced_file_id;
use plantao_client::images::{KIND_CONSENT_FORM, NewDocument};
use plantao_client::services::{FRESHEST, LOCAL};
use plantao_fhir::readable::RecordSummary;
use plantao_net::id::{LabelKind, id_for_label};
use plantao_net::identity::ClientRole;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1::{self, Consent, Purpose, list_files_request::Of};
use plantao_text::code;
use std::collections::BTreeSet;

/// Each purpose with its form value and its caption.
const PURPOSES: [(Purpose, &str, &str); 7] = [
    (Purpose::Treatment, "tratamento", "Tratamento"),
    (Purpose::ClinicalImages, "fotos", "Fotos para o tratamento"),
    (Purpose::Publication, "publicacao", "Publicar fotos, como as de antes e depois"),
    (Purpose::Privacy, "dados", "Uso de dados pessoais (LGPD)"),
    (Purpose::Sharing, "unidades", "Compartilhar entre as unidades"),
    (Purpose::Research, "pesquisa", "Pesquisa e ensino"),
    (Purpose::Marketing, "divulgacao", "Mensagens de divulgação"),
];
const VALID_BADGE: (&str, &str) = ("Válido", "good");

struct ConsentRow {
    id: String,
    consent: Consent,
    purposes: String,
    period: String,
    state: &'static str,
    tone: &'static str,
    consent_forms: Vec<FileView>,
    /// The titles of the files that are embedded in the consent's document.
    inline_consent_forms: Vec<String>,
    /// Only the unit that owns a consent can attach its signed form. The patient may revoke the consent in any unit.
    may_attach: bool,
    may_revoke: bool,
}

#[derive(Template)]
#[template(path = "consents.html")]
struct ConsentsPage<'a> {
    req: &'a StaffRequest,
    header: String,
    address: String,
    duplicates: String,
    rows: Vec<ConsentRow>,
    /// The chart is closed to this person, who can only revoke.
    is_brief: bool,
}

impl ConsentsPage<'_> {
    fn may_add(&self) -> bool {
        !self.is_brief && self.req.is_clinician() && self.req.can_write()
    }

    /// Counts the valid consents for images. Any one of them keeps all photographs accessible.
    fn image_consent_count(&self) -> usize {
        self.rows.iter().filter(|row| row.allows_images()).count()
    }

    /// Whether the person has just revoked a consent, and another consent keeps the photographs accessible despite a revoked one.
    fn is_revoked_in_part(&self) -> bool {
        let is_withdrawn = |row: &ConsentRow| row.consent.revoked && has_images_purpose(&row.consent);
        let has_revoked = self.req.http.fields.get("feito") == "revogar";
        has_revoked && self.image_consent_count() > 0 && self.rows.iter().any(is_withdrawn)
    }

    /// Returns each purpose's form value, its caption, and whether it is ticked.
    fn purpose_options(&self) -> Vec<(&'static str, &'static str, bool)> {
        let ticked = ticked_purposes(&self.req.http.fields);
        PURPOSES.iter().map(|(purpose, value, caption)| (*value, *caption, ticked.contains(purpose))).collect()
    }
}

/// Returns the label and CSS class of the consent's state.
fn state_badge(consent: &Consent) -> (&'static str, &'static str) {
    match now_ms() {
        _ if consent.revoked => ("Revogado", "bad"),
        now if now < consent.valid_from_ms => ("Ainda não vale", "mute"),
        now if (1..=now).contains(&consent.valid_until_ms) => ("Vencido", "mute"),
        _ => VALID_BADGE,
    }
}

fn purpose_captions(consent: &Consent) -> String {
    let named = PURPOSES.iter().filter(|(purpose, ..)| consent.purposes().any(|given| given == *purpose));
    Vec::from_iter(named.map(|(.., caption)| *caption)).join(" · ")
}

fn has_images_purpose(consent: &Consent) -> bool {
    consent.purposes().any(|purpose| purpose == Purpose::ClinicalImages)
}

pub(crate) fn is_valid_for_images(consent: &Consent) -> bool {
    state_badge(consent) == VALID_BADGE && has_images_purpose(consent)
}

impl ConsentRow {
    fn is_provisional(&self) -> bool {
        is_provisional(self.consent.version)
    }

    fn has_sharing_purpose(&self) -> bool {
        self.consent.purposes().any(|purpose| purpose == Purpose::Sharing)
    }

    fn allows_images(&self) -> bool {
        is_valid_for_images(&self.consent)
    }

    fn new(req: &StaffRequest, consent: Consent, documents: &[v1::File]) -> Self {
        let mut period = format!("Desde {}", req.zone.date(consent.valid_from_ms));
        if consent.valid_until_ms != 0 {
            period += &format!(" até {}", req.zone.date(consent.valid_until_ms - 1));
        }
        let sent: serde_json::Value = serde_json::from_slice(&consent.document).unwrap_or_default();
        let references = [&sent["sourceAttachment"]["url"], &sent["sourceReference"]["reference"]];
        let source = references.into_iter().find_map(referenced_file_id);
        let is_source = |it: &v1::Image| it.consent_id == consent.id || source.is_some_and(|id| it.id == id.to_wire());
        let forms = documents.iter().filter(|file| file.stored.as_ref().is_some_and(is_source));
        let embedded = RecordSummary::from_document("", &consent.document, 0, &req.zone).files;
        let (state, tone) = state_badge(&consent);
        Self {
            id: id_text(&consent.id),
            purposes: purpose_captions(&consent),
            consent_forms: forms.map(|file| FileView::new(req, file.clone())).collect(),
            inline_consent_forms: embedded.into_iter().map(|it| it.title).collect(),
            may_revoke: !consent.revoked && req.can_write(),
            may_attach: !consent.revoked && req.is_clinician() && list::may_write_in(req, &consent.unit_id),
            period,
            state,
            tone,
            consent,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ListPurpose {
    Read,
    /// The brief list, for a person who may revoke consents but not read them.
    Revoke,
}

async fn list_consents(
    req: &StaffRequest,
    patient_id: Bytes,
    read: v1::ReadOptions,
    purpose: ListPurpose,
) -> Result<Vec<Consent>, Problem> {
    let to_revoke = purpose == ListPurpose::Revoke;
    let request = v1::ListConsentsRequest { read: Some(read), patient_id, page: None, to_revoke };
    let mut all: Vec<Consent> = req.client.consents(request).try_collect().await?;
    all.sort_by_key(|consent| (consent.revoked, std::cmp::Reverse(consent.valid_from_ms)));
    Ok(all)
}

/// The consent that covers a new photograph, if there is one. In a merged chart the registration's own consent comes first,
/// because only that one stays with the photograph after a separation.
pub(super) async fn find_image_consent(req: &StaffRequest, patient_id: Bytes) -> Result<Option<Id>, Problem> {
    let find = async |read| {
        let all = list_consents(req, patient_id.clone(), read, ListPurpose::Read).await?;
        let best = all.into_iter().filter(is_valid_for_images).min_by_key(|it| it.patient_id != patient_id);
        Ok(best.and_then(|it| Id::from_wire(&it.id).ok()))
    };
    // A stale read is safe, because the rules refuse a consent that was revoked meanwhile. But it may miss a consent that the
    // previous form granted a moment ago, through a node that has failed since.
    match find(LOCAL).await? {
        None if !req.http.head.method.is_safe() && req.can_write() => find(FRESHEST).await,
        found => Ok(found),
    }
}

pub(crate) fn ticked_purposes(fields: &FormFields) -> BTreeSet<Purpose> {
    let is_ticked = |value: &str| fields.get_all("finalidade").any(|ticked| ticked == value);
    PURPOSES.iter().filter(|(_, value, _)| is_ticked(value)).map(|(purpose, ..)| *purpose).collect()
}

/// Derives a consent's id, so that a resubmitted form grants one consent. After a revocation, the same form can grant another.
pub(super) fn derive_consent_id(fields: &FormFields, revoked: usize) -> Result<Id, Problem> {
    Ok(id_for_label(LabelKind::Consent, &format!("{} {revoked}", fields.parsed::<Id>("novo")?)))
}

pub(super) async fn revoked_count(req: &StaffRequest) -> Result<usize, Problem> {
    let read = if req.can_write() { FRESHEST } else { LOCAL };
    let consents = list_consents(req, req.http.fields.id("paciente")?, read, ListPurpose::Read).await?;
    Ok(consents.iter().filter(|consent| consent.revoked).count())
}

/// Adds to a form's error that its consent was saved nevertheless, if it was.
pub(super) async fn mention_saved_consent(req: &StaffRequest, consent: Id, problem: Problem) -> Problem {
    req.wait_for_confirmed_writes().await;
    let request = v1::GetConsentRequest { read: Some(LOCAL), consent_id: consent.to_wire() };
    let Ok(Some(stored)) = req.client.get_consent(request).await.map(|found| found.consent) else { return problem };
    let purposes = purpose_captions(&stored);
    let advice = "Se saiu errado, revogue-o em Termos e registre outro.";
    let saved = format!("Este termo já foi registrado, e vale para: {purposes}. {advice}");
    match problem.code {
        Some(code::ALREADY_EXISTS) => Problem::new(problem.status, "As novas opções não foram salvas.", &saved),
        _ => Problem { fix: format!("{} {saved}", problem.fix), ..problem },
    }
}

/// Registers a consent that was signed by hand.
pub(crate) async fn grant_consent(
    req: &StaffRequest,
    id: Id,
    purposes: BTreeSet<Purpose>,
    signed: Date,
    last_day: Option<Date>,
) -> Result<Id, Problem> {
    let start_of = |day| req.zone.to_instant_ms(day, Time::midnight());
    let request = v1::GrantConsentRequest {
        header: None,
        consent_id: id.to_wire(),
        patient_id: req.http.fields.id("paciente")?,
        unit_id: req.unit.id.clone(),
        purposes: purposes.into_iter().map(Into::into).collect(),
        valid_from_ms: start_of(signed)?,
        valid_until_ms: last_day.map_or(Ok(0), |day| start_of(add_days(day, 1)))?,
        document: format!("Termo assinado em papel em {}.", signed.strftime("%d/%m/%Y")).into(),
    };
    req.track_write(req.client.grant_consent(request).await?);
    Ok(id)
}

/// Stores scans or photographs of a signed consent form.
pub(super) async fn attach_consent_forms(
    req: &StaffRequest,
    consent: Id,
    consent_forms: &[&UploadedFile],
    date_ms: i64,
) -> Result<(), Problem> {
    for consent_form in consent_forms {
        let document = NewDocument {
            id: consent_form.derive_id(req, &format!("{KIND_CONSENT_FORM} {consent}")).await?,
            patient_id: Some(req.http.fields.parsed("paciente")?),
            unit_id: list::owning_unit(req)?,
            consent_id: Some(consent),
            kind: KIND_CONSENT_FORM.to_owned(),
            date_ms,
            name: consent_form.name.clone(),
            remarks: String::new(),
        };
        consent_form.store_as_document(req, &document).await?;
    }
    Ok(())
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    list::prefill_upload_form(&mut req)?;
    list::redirect_if_chart_closed(&req, render_page(&req).await)
}

async fn render_page(req: &StaffRequest) -> PageResult {
    let patient_id = req.http.fields.id("paciente")?;
    let whole = match req.has_any_role(&[ClientRole::Clinician, ClientRole::Dpo]) {
        true => Box::pin(read_with_forms(req, &patient_id)).await,
        false => Err(Problem::denied()),
    };
    let is_brief = whole.as_ref().is_err_and(|problem| problem.status == StatusCode::FORBIDDEN);
    let (consents, documents) = match whole {
        _ if is_brief => (list_consents(req, patient_id.clone(), LOCAL, ListPurpose::Revoke).await?, Vec::new()),
        whole => whole?,
    };
    let patient = read_patient(req, patient_id).await?;
    let page = ConsentsPage {
        is_brief,
        req,
        header: PatientHeader::new(req, &patient, PatientTab::Consents).render()?,
        address: format!("/termos?paciente={}", patient.id),
        duplicates: patient.merged_ids(),
        rows: consents.into_iter().map(|consent| ConsentRow::new(req, consent, &documents)).collect(),
    };
    req.page("Pacientes", &page)
}

async fn read_with_forms(req: &StaffRequest, patient_id: &Bytes) -> Result<(Vec<Consent>, Vec<v1::File>), Problem> {
    let mut consents = list_consents(req, patient_id.clone(), LOCAL, ListPurpose::Read).await?;
    for consent in &mut consents {
        match read_consent_document(req, consent.id.clone()).await {
            // Another unit owns the consent, so its document is left out.
            Err(problem) if problem.status == StatusCode::FORBIDDEN => {}
            found => consent.document = found?,
        }
    }
    let of = Some(Of::DocumentsOfPatientId(patient_id.clone()));
    let request = v1::ListFilesRequest { read: Some(LOCAL), of, ..Default::default() };
    Ok((consents, req.client.files(request).try_collect().await?))
}

async fn read_consent_document(req: &StaffRequest, consent_id: Bytes) -> Result<Bytes, Problem> {
    let response = req.client.get_consent(v1::GetConsentRequest { read: Some(LOCAL), consent_id }).await?;
    Ok(response.consent.unwrap_or_default().document)
}

pub(crate) async fn inline_consent_form(req: StaffRequest) -> PageResult {
    super::download::send_attachment(&req, &read_consent_document(&req, req.http.fields.id("id")?).await?)
}

/// Records a new consent or, if the form names an existing consent, attaches its signed form.
pub(crate) async fn add(Upload(mut req, body): Upload) -> PageResult {
    deny_unless(req.is_clinician())?;
    let sent = body.read(&mut req).await;
    let outcome = req.run_change(async { store_consent(&req, &sent?).await }).await;
    let outcome = upload::to_script_response(&req, outcome);
    if outcome.is_err() && !req.http.fields.has("id") {
        req.http.fields.set_if_empty("adicionar", 1);
    }
    outcome.or_show(req, show).await
}

async fn store_consent(req: &StaffRequest, sent: &UploadedFiles) -> Result<String, Problem> {
    Box::pin(check_patients_still_merged(req)).await?;
    let fields = &req.http.fields;
    let is_new = !fields.has("id");
    let consent_forms = sent.in_field("arquivo");
    let consent = if is_new { derive_consent_id(fields, 0)? } else { fields.parsed("id")? };
    let saving = async {
        for consent_form in &consent_forms {
            consent_form.check_storable(req, StoreAs::Document).await?;
        }
        let patient = fields.parsed::<Id>("paciente")?;
        let date_ms = fields.parsed("agora")?;
        if is_new {
            grant_from_form(req, consent).await?;
        }
        attach_consent_forms(req, consent, &consent_forms, date_ms).await?;
        Ok(format!("/termos?paciente={patient}&feito={}", if is_new { "termo" } else { "documento" }))
    };
    match Box::pin(saving).await {
        Err(problem) if is_new => Err(mention_saved_consent(req, consent, problem).await),
        done => done,
    }
}

async fn grant_from_form(req: &StaffRequest, id: Id) -> Result<Id, Problem> {
    let fields = &req.http.fields;
    let purposes = ticked_purposes(fields);
    let signed = req.zone.day(list::form_date_ms(req)?);
    let last_day: Option<Date> = fields.optional("validade")?;
    refuse_if(purposes.is_empty(), "Marque o que o paciente autorizou.")?;
    refuse_if(last_day.is_some_and(|day| day < signed), "A validade termina antes da assinatura.")?;
    grant_consent(req, id, purposes, signed, last_day).await
}

pub(crate) async fn revoke(req: StaffRequest) -> PageResult {
    let revoking = async {
        let fields = &req.http.fields;
        let request = v1::RevokeConsentRequest {
            header: None,
            consent_id: fields.id("id")?,
            seen_version: fields.parsed("versao")?,
            reason: fields.get("motivo").to_owned(),
        };
        let client = list::client_in_owning_unit(&req).unwrap_or_else(|_| req.client.clone());
        req.track_write(client.revoke_consent(request).await?);
        Ok(format!("/termos?paciente={}&feito=revogar", fields.parsed::<Id>("paciente")?))
    };
    req.run_change(revoking).await.or_show(req, show).await
}
