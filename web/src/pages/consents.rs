//! *Termos*: a patient's consents with their signed forms. Professionals record them, and the data protection officer reads them.
//! Any staff member whom the patient may ask can revoke a consent, and sees only its purposes and dates to do so.

use super::files::{self, FileView};
use super::patient_header::{Header, Tab};
use super::patients;
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::upload::{self, Files, Upload, UploadedFile};
use crate::visit::StaffRequest;
use crate::when::{add_days, now_ms};
use askama::Template;
use axum::body::Bytes;
use axum::http::StatusCode;
use futures_util::TryStreamExt as _;
use jiff::civil::{Date, Time};
use plantao_client::Id;
use plantao_client::clinical::file_named_by;
use plantao_client::id::{LabelKind, id_for_label};
use plantao_client::identity::Kind;
use plantao_client::images::{KIND_OF_TERM, NewDocument};
use plantao_client::readable::Summary;
use plantao_client::services::{FRESHEST, LOCAL};
use plantao_message::code;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1::{self, Purpose, list_files_request::Of};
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
const VALID: (&str, &str) = ("Válido", "good");

struct Row {
    id: String,
    consent: v1::Consent,
    purposes: String,
    period: String,
    state: &'static str,
    tone: &'static str,
    terms: Vec<FileView>,
    /// The titles of the files that are embedded in the consent's document.
    inline_terms: Vec<String>,
    /// Only the unit that owns a consent can attach its signed form. The patient may revoke the consent in any unit.
    may_attach: bool,
    may_revoke: bool,
}

#[derive(Template)]
#[template(path = "consents.html")]
struct Page<'a> {
    visit: &'a StaffRequest,
    fields: &'a Fields,
    header: String,
    address: String,
    duplicates: String,
    rows: Vec<Row>,
    /// The chart is closed to this person, who can only revoke.
    is_brief: bool,
}

impl Page<'_> {
    fn may_add(&self) -> bool {
        !self.is_brief && self.visit.is_clinician() && self.visit.can_write()
    }

    /// Counts the valid consents for images. Any one of them keeps all photographs accessible.
    fn terms_for_images(&self) -> usize {
        self.rows.iter().filter(|row| row.allows_images()).count()
    }

    /// Whether the person has just revoked a consent, and another consent keeps the photographs accessible despite a revoked one.
    fn is_revoked_in_part(&self) -> bool {
        let is_withdrawn = |row: &Row| row.consent.revoked && names_images(&row.consent);
        self.fields.get("feito") == "revogar" && self.terms_for_images() > 0 && self.rows.iter().any(is_withdrawn)
    }

    /// Returns each purpose's form value, its caption, and whether it is ticked.
    fn choices(&self) -> Vec<(&'static str, &'static str, bool)> {
        let ticked = ticked(self.fields);
        PURPOSES.iter().map(|(purpose, value, caption)| (*value, *caption, ticked.contains(purpose))).collect()
    }
}

/// Returns the label and CSS class of the consent's state.
fn state(consent: &v1::Consent) -> (&'static str, &'static str) {
    match now_ms() {
        _ if consent.revoked => ("Revogado", "bad"),
        now if now < consent.valid_from_ms => ("Ainda não vale", "mute"),
        now if (1..=now).contains(&consent.valid_until_ms) => ("Vencido", "mute"),
        _ => VALID,
    }
}

fn captions(consent: &v1::Consent) -> String {
    let named = PURPOSES.iter().filter(|(purpose, ..)| consent.purposes().any(|given| given == *purpose));
    Vec::from_iter(named.map(|(.., caption)| *caption)).join(" · ")
}

fn names_images(consent: &v1::Consent) -> bool {
    consent.purposes().any(|purpose| purpose == Purpose::ClinicalImages)
}

pub(super) fn covers_images(consent: &v1::Consent) -> bool {
    state(consent) == VALID && names_images(consent)
}

impl Row {
    fn is_provisional(&self) -> bool {
        is_provisional(self.consent.version)
    }

    fn names_sharing(&self) -> bool {
        self.consent.purposes().any(|purpose| purpose == Purpose::Sharing)
    }

    fn allows_images(&self) -> bool {
        covers_images(&self.consent)
    }

    fn of(visit: &StaffRequest, consent: v1::Consent, documents: &[v1::File]) -> Self {
        let mut period = format!("Desde {}", files::day(visit, consent.valid_from_ms));
        if consent.valid_until_ms != 0 {
            period += &format!(" até {}", files::day(visit, consent.valid_until_ms - 1));
        }
        let sent: serde_json::Value = serde_json::from_slice(&consent.document).unwrap_or_default();
        let source = [&sent["sourceAttachment"]["url"], &sent["sourceReference"]["reference"]]
            .into_iter()
            .find_map(file_named_by);
        let is_its_term = |file: &&v1::File| {
            file.stored
                .as_ref()
                .is_some_and(|it| it.consent_id == consent.id || source.is_some_and(|id| it.id == id.to_wire()))
        };
        let (state, tone) = state(&consent);
        Self {
            id: id_text(&consent.id),
            purposes: captions(&consent),
            terms: documents.iter().filter(is_its_term).map(|file| FileView::of(visit, file.clone())).collect(),
            inline_terms: Summary::of("", &consent.document, 0, &visit.zone)
                .files
                .into_iter()
                .map(|it| it.title)
                .collect(),
            may_revoke: !consent.revoked && visit.can_write(),
            may_attach: !consent.revoked && visit.is_clinician() && files::may_write_in(visit, &consent.unit_id),
            period,
            state,
            tone,
            consent,
        }
    }
}

async fn list(
    visit: &StaffRequest,
    patient_id: Bytes,
    read: v1::ReadOptions,
    to_revoke: bool,
) -> Result<Vec<v1::Consent>, Problem> {
    let request = v1::ListConsentsRequest { read: Some(read), patient_id, page: None, to_revoke };
    let mut all: Vec<v1::Consent> = visit.cluster.consents(request).try_collect().await?;
    all.sort_by_key(|consent| (consent.revoked, std::cmp::Reverse(consent.valid_from_ms)));
    Ok(all)
}

/// The consent that covers a new photograph, if there is one.
pub(super) async fn for_images(visit: &StaffRequest, patient_id: Bytes) -> Result<Option<Id>, Problem> {
    let find = async |read| {
        let all = list(visit, patient_id.clone(), read, false).await?;
        Ok(all.into_iter().find(covers_images).and_then(|it| Id::from_wire(&it.id).ok()))
    };
    // A stale read is safe, because the rules refuse a consent that was revoked meanwhile. But it may miss a consent that the
    // previous form granted a moment ago, through a node that has failed since.
    match find(LOCAL).await? {
        None if !visit.call.head.method.is_safe() && visit.can_write() => find(FRESHEST).await,
        found => Ok(found),
    }
}

pub(super) fn ticked(fields: &Fields) -> BTreeSet<Purpose> {
    let is_ticked = |value: &str| fields.all("finalidade").any(|ticked| ticked == value);
    PURPOSES.iter().filter(|(_, value, _)| is_ticked(value)).map(|(purpose, ..)| *purpose).collect()
}

/// Derives a consent's id, so that a resubmitted form grants one consent. After a revocation, the same form can grant another.
pub(super) fn id_of_form(fields: &Fields, revoked: usize) -> Result<Id, Problem> {
    Ok(id_for_label(LabelKind::Consent, &format!("{} {revoked}", fields.parsed::<Id>("novo")?)))
}

pub(super) async fn revoked_count(visit: &StaffRequest) -> Result<usize, Problem> {
    let read = if visit.can_write() { FRESHEST } else { LOCAL };
    Ok(list(visit, visit.call.fields.id("paciente")?, read, false).await?.iter().filter(|one| one.revoked).count())
}

/// Adds to a form's error that its consent was saved nevertheless, if it was.
pub(super) async fn with_what_was_saved(visit: &StaffRequest, consent: Id, problem: Problem) -> Problem {
    visit.catch_up().await;
    let request = v1::GetConsentRequest { read: Some(LOCAL), consent_id: consent.to_wire() };
    let Ok(Some(stored)) = visit.cluster.get_consent(request).await.map(|found| found.consent) else { return problem };
    let saved = format!(
        "Este termo já foi registrado, e vale para: {}. Se saiu errado, revogue-o em Termos e registre outro.",
        captions(&stored)
    );
    match problem.code {
        Some(code::ALREADY_EXISTS) => Problem::new(problem.status, "As novas opções não foram salvas.", &saved),
        _ => Problem { fix: format!("{} {saved}", problem.fix), ..problem },
    }
}

/// Registers a consent that was signed on paper.
pub(super) async fn grant(
    visit: &StaffRequest,
    id: Id,
    purposes: BTreeSet<Purpose>,
    signed: Date,
    last_day: Option<Date>,
) -> Result<Id, Problem> {
    let fields = &visit.call.fields;
    let start_of = |day| visit.zone.instant(day, Time::midnight());
    let request = v1::GrantConsentRequest {
        header: None,
        consent_id: id.to_wire(),
        patient_id: fields.id("paciente")?,
        unit_id: visit.unit.id.clone(),
        purposes: purposes.into_iter().map(Into::into).collect(),
        valid_from_ms: start_of(signed)?,
        valid_until_ms: last_day.map_or(Ok(0), |day| start_of(add_days(day, 1)))?,
        document: format!("Termo assinado em papel em {}.", signed.strftime("%d/%m/%Y")).into(),
    };
    visit.note(visit.cluster.grant_consent(request).await?);
    Ok(id)
}

/// Stores scans or photographs of a signed consent form.
pub(super) async fn attach(
    visit: &StaffRequest,
    consent: Id,
    terms: &[&UploadedFile],
    date_ms: i64,
) -> Result<(), Problem> {
    for term in terms {
        let document = NewDocument {
            id: term.id(visit, &format!("{KIND_OF_TERM} {consent}")).await?,
            patient_id: Some(visit.call.fields.parsed("paciente")?),
            unit_id: files::own_unit(visit)?,
            consent_id: Some(consent),
            kind: KIND_OF_TERM.to_owned(),
            date_ms,
            name: term.name.clone(),
            remarks: String::new(),
        };
        term.store_as_document(visit, &document).await?;
    }
    Ok(())
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    files::suggest_upload(&mut visit)?;
    files::or_closed_chart(&visit, page(&visit).await)
}

async fn page(visit: &StaffRequest) -> Answer {
    let (fields, patient_id) = (&visit.call.fields, visit.call.fields.id("paciente")?);
    let whole = match visit.has_any_role(&[Kind::Clinician, Kind::Dpo]) {
        true => Box::pin(with_documents(visit, &patient_id)).await,
        false => Err(Problem::denied()),
    };
    let is_brief = whole.as_ref().is_err_and(|problem| problem.status == StatusCode::FORBIDDEN);
    let (consents, documents) =
        if is_brief { (list(visit, patient_id.clone(), LOCAL, true).await?, Vec::new()) } else { whole? };
    let patient = patients::get(visit, patient_id).await?;
    let page = Page {
        is_brief,
        visit,
        fields,
        header: Header::new(visit, &patient, Tab::Consents).render()?,
        address: format!("/termos?paciente={}", patient.id),
        duplicates: patient.duplicates(),
        rows: consents.into_iter().map(|consent| Row::of(visit, consent, &documents)).collect(),
    };
    visit.page("Pacientes", &page)
}

async fn with_documents(
    visit: &StaffRequest,
    patient_id: &Bytes,
) -> Result<(Vec<v1::Consent>, Vec<v1::File>), Problem> {
    let mut consents = list(visit, patient_id.clone(), LOCAL, false).await?;
    for consent in &mut consents {
        match document(visit, consent.id.clone()).await {
            // Another unit owns the consent, so its document is left out.
            Err(problem) if problem.status == StatusCode::FORBIDDEN => {}
            found => consent.document = found?,
        }
    }
    let of = Some(Of::DocumentsOfPatientId(patient_id.clone()));
    let request = v1::ListFilesRequest { read: Some(LOCAL), of, ..Default::default() };
    Ok((consents, visit.cluster.files(request).try_collect().await?))
}

async fn document(visit: &StaffRequest, consent_id: Bytes) -> Result<Bytes, Problem> {
    let found = visit.cluster.get_consent(v1::GetConsentRequest { read: Some(LOCAL), consent_id }).await?;
    Ok(found.consent.unwrap_or_default().document)
}

pub(super) async fn inline_term(visit: StaffRequest) -> Answer {
    super::record::download(&visit, &document(&visit, visit.call.fields.id("id")?).await?)
}

/// Records a new consent or, if the form names an existing consent, attaches its signed form.
pub(super) async fn add(Upload(mut visit, body): Upload) -> Answer {
    if !visit.is_clinician() {
        return Err(Problem::denied());
    }
    let sent = body.read(&mut visit).await;
    let done = visit.change(async { store(&visit, &sent?).await }).await;
    match upload::answer_script(&visit, done) {
        Err(problem) => {
            if !visit.call.fields.has("id") {
                visit.call.fields.suggest("adicionar", 1);
            }
            show(visit.with(problem)).await
        }
        done => done,
    }
}

async fn store(visit: &StaffRequest, sent: &Files) -> Result<String, Problem> {
    Box::pin(super::separation::check_form(visit)).await?;
    let fields = &visit.call.fields;
    let (is_new, terms) = (!fields.has("id"), sent.of("arquivo"));
    let consent = if is_new { id_of_form(fields, 0)? } else { fields.parsed("id")? };
    let saving = async {
        for term in &terms {
            term.check(visit, false).await?;
        }
        let (patient, date_ms) = (fields.parsed::<Id>("paciente")?, fields.parsed("agora")?);
        if is_new {
            take(visit, consent).await?;
        }
        attach(visit, consent, &terms, date_ms).await?;
        Ok(format!("/termos?paciente={patient}&feito={}", if is_new { "termo" } else { "documento" }))
    };
    match Box::pin(saving).await {
        Err(problem) if is_new => Err(with_what_was_saved(visit, consent, problem).await),
        done => done,
    }
}

async fn take(visit: &StaffRequest, id: Id) -> Result<Id, Problem> {
    let fields = &visit.call.fields;
    let (purposes, signed) = (ticked(fields), visit.zone.day(files::typed_date(visit)?));
    let last_day: Option<Date> = fields.has("validade").then(|| fields.parsed("validade")).transpose()?;
    if purposes.is_empty() {
        return Err(Problem::invalid("Marque o que o paciente autorizou."));
    }
    if last_day.is_some_and(|day| day < signed) {
        return Err(Problem::invalid("A validade termina antes da assinatura."));
    }
    grant(visit, id, purposes, signed, last_day).await
}

pub(super) async fn revoke(visit: StaffRequest) -> Answer {
    let revoking = async {
        let fields = &visit.call.fields;
        let request = v1::RevokeConsentRequest {
            header: None,
            consent_id: fields.id("id")?,
            seen_version: fields.parsed("versao")?,
            reason: fields.get("motivo").to_owned(),
        };
        let cluster = files::cluster_of_keeper(&visit).unwrap_or_else(|_| visit.cluster.clone());
        visit.note(cluster.revoke_consent(request).await?);
        Ok(format!("/termos?paciente={}&feito=revogar", fields.parsed::<Id>("paciente")?))
    };
    match visit.change(revoking).await {
        Err(problem) => show(visit.with(problem)).await,
        done => done,
    }
}
