//! *Cadastro*: registering and correcting a patient, beside the patient's bookings and merged registrations.

use crate::cluster::service_state::ServiceState;
use crate::common::fields::{FormFields, id_text};
use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::pages::shared::patient_bookings::{BookingListLimits, PatientBookings};
use crate::pages::shared::patient_header::{PatientHeader, PatientTab};
use crate::pages::shared::patients::{PatientMatches, PatientView, read_patient, read_registration};
use crate::pages::shared::units::UnitDirectory;
use crate::pages::shared::{patients, words};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::body::Bytes;
use jiff::civil::Date;
use plantao_fhir::readable;
use plantao_fhir::readable::Fact;
use plantao_net::identity::ClientRole;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1;
use plantao_proto::public::v1::find_patients_request::By;
use plantao_text::code;

/// The fields of the form with their labels, in the order of [`form_values`].
const FIELDS: [(&str, &str); 6] = [
    ("nome", "Nome completo"),
    ("social", "Nome social"),
    ("nascimento", "Nascimento"),
    ("cpf", "CPF"),
    ("telefones", "Telefones"),
    ("email", "E-mail"),
];
const BOOKING_LIMITS: BookingListLimits = BookingListLimits { coming: 24, past: 8, has_cancelled: true };

#[derive(Template)]
#[template(path = "new_patient.html")]
struct NewPatientPage<'a> {
    req: &'a StaffRequest,
    /// Probable duplicates.
    matches: PatientMatches,
}

#[derive(Template)]
#[template(path = "patient.html")]
struct RegistrationPage<'a> {
    req: &'a StaffRequest,
    header: PatientHeader<'a>,
    patient: &'a PatientView,
    duplicates: &'a [PatientView],
    /// The registration that the form corrects: the main one, or a duplicate.
    edited: &'a PatientView,
    /// The extra data that another program stored with the edited registration.
    other_data: Vec<Fact>,
    /// The registration has further extra data, which is hidden because it may be clinical.
    has_closed_data: bool,
    visits: Option<PatientBookings>,
    /// Whether a similar registration waits for a decision. `None` if there is none at all.
    has_open_pair: Option<bool>,
}

pub(crate) async fn form(mut req: StaffRequest) -> PageResult {
    if !req.http.fields.has("id") {
        return render_new_patient_form(req, PatientMatches::default());
    }
    let patient = read_patient(&req, req.http.fields.id("id")?).await?;
    let duplicates = patient.read_duplicates(&req).await?;
    let edited = duplicates.iter().find(|one| one.id == req.http.fields.get("cadastro")).unwrap_or(&patient);
    for ((name, _), value) in FIELDS.into_iter().zip(form_values(&edited.own_demographics())) {
        req.http.fields.set_if_empty(name, value);
    }
    req.http.fields.set_if_empty("versao", edited.stored.version);
    let mut visits = None;
    if req.offers_page("/agenda") {
        let places = UnitDirectory::read(&req).await?;
        visits = Some(PatientBookings::read(&req, &places, &patient.stored.id, BOOKING_LIMITS).await?);
    }
    let header = PatientHeader::new(&req, &patient, PatientTab::Registration);
    let (other_data, has_closed_data) = crate::pages::chart::imported_columns::facts_for_reception(&req, edited).await;
    let pairs = super::duplicates::list(&req, patient.stored.id.clone(), 0).await.unwrap_or_default().pairs;
    let page = RegistrationPage {
        req: &req,
        header,
        patient: &patient,
        duplicates: &duplicates,
        edited,
        other_data,
        has_closed_data,
        visits,
        has_open_pair: pairs.first().map(|pair| !pair.told_apart),
    };
    req.page("Pacientes", &page)
}

fn render_new_patient_form(mut req: StaffRequest, matches: PatientMatches) -> PageResult {
    let searched = req.http.fields.get("busca").to_owned();
    if let Some((name, value)) = field_for_search_text(&searched) {
        req.http.fields.set_if_empty(name, value);
    }
    req.http.fields.suggest_new_id()?;
    req.page("Pacientes", &NewPatientPage { req: &req, matches })
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    let fields = &req.http.fields;
    if fields.has("obito") {
        return req.run_change(Box::pin(super::death::save_death_status(&req))).await.or_show(req, form).await;
    }
    if fields.has("id") {
        return save_correction(req).await;
    }
    // The search posts its text here, which keeps a name out of the browser's history.
    if fields.has("abrir") {
        return form(req).await;
    }
    if !fields.has("outra") {
        // A failed search is ignored, because the registration below reports an invalid field.
        let mut matches =
            patients::find_patients(&req, By::Like(demographics_from_form(fields))).await.unwrap_or_default();
        matches.found.retain(|one| one.id != fields.get("novo"));
        if !matches.found.is_empty() {
            return render_new_patient_form(req, matches);
        }
    }
    match req.run_change(register_patient(&req)).await {
        Err(problem) if problem.code == Some(code::ALREADY_EXISTS) => ask_correct_or_new(req).await,
        outcome => outcome.or_show(req, form).await,
    }
}

/// Asks whether a changed, resubmitted form corrects the registered patient or describes a new one. Only the person knows.
async fn ask_correct_or_new(mut req: StaffRequest) -> PageResult {
    req.wait_for_confirmed_writes().await;
    let found = vec![read_patient(&req, req.http.fields.id("novo")?).await?];
    req.http.fields.remove("novo");
    let what = "Este cadastro já tinha sido salvo, com outros dados.";
    let fix = "A sua mudança não foi salva. Se é a mesma pessoa, clique no nome dela e corrija o cadastro.";
    let problem = Problem::refused(what, fix);
    render_new_patient_form(req.with_problem(problem), PatientMatches { found, ..PatientMatches::default() })
}

async fn register_patient(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let who = demographics_from_form(&req.http.fields);
    check_for_typos(&who, &v1::Demographics::default(), req.zone.today())?;
    let patient_id = fields.id("novo")?;
    let next = patients::next_page_href(fields, &id_text(&patient_id)) + "&salvo=1";
    let unit_id = req.unit.id.clone();
    let sent = form_values(&who);
    let request = v1::RegisterPatientRequest { header: None, patient_id, unit_id, demographics: Some(who) };
    if !req.track_write(req.client.register_patient(request).await?).changed {
        // The name is encrypted, so the rules would treat a different patient on the same form as a retry.
        req.wait_for_confirmed_writes().await;
        if form_values(&read_registration(req, fields.id("novo")?, 0).await?.own_demographics()) != sent {
            return Err(Problem::id_in_use());
        }
    }
    Ok(next)
}

async fn save_correction(mut req: StaffRequest) -> PageResult {
    match req.run_change(amend_patient(&req)).await {
        Err(problem) if problem.code == Some(code::STALE_VERSION) => {
            let problem = merge_concurrent_change(&mut req).await?;
            form(req.with_problem(problem)).await
        }
        outcome => outcome.or_show(req, form).await,
    }
}

async fn amend_patient(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let patient_id = edited_registration_id(fields)?;
    let stored = read_registration(req, patient_id.clone(), 0).await?.own_demographics();
    let mut who = demographics_from_form(fields);
    check_for_typos(&who, &stored, req.zone.today())?;
    if stored.social_name.is_some() && fields.get_all("social").next().is_some() {
        who.social_name.get_or_insert_default();
    }
    let is_as_stored = form_values(&who) == form_values(&stored);
    // Keep the document that other programs stored with the patient.
    let demographics = Some(v1::Demographics { document: stored.document, ..who });
    let request =
        v1::AmendPatientRequest { header: None, patient_id, seen_version: fields.parsed("versao")?, demographics };
    match req.client.amend_patient(request).await {
        // The form was sent twice.
        Err(error) if error.code() == Some(code::STALE_VERSION) && is_as_stored => {}
        other => _ = req.track_write(other?),
    }
    Ok(patients::next_page_href(fields, &id_text(&fields.id("id")?)) + "&salvo=1")
}

/// Merges a concurrent change of the registration into the form, which can then be saved again. In fields that both people
/// changed, this person's input stays.
async fn merge_concurrent_change(req: &mut StaffRequest) -> Result<Problem, Problem> {
    let id = edited_registration_id(&req.http.fields)?;
    let seen_version = req.http.fields.parsed("versao")?;
    req.wait_for_confirmed_writes().await;
    let current = read_registration(req, id.clone(), 0).await?;
    let seen_values = match read_registration(req, id, seen_version).await {
        // The node may no longer have a provisional version. The person is then shown every difference.
        Err(_) if is_provisional(seen_version) => None,
        seen => Some(form_values(&seen?.own_demographics())),
    };
    let theirs = form_values(&current.own_demographics());
    let ours = form_values(&demographics_from_form(&req.http.fields));
    let before = seen_values.as_ref().unwrap_or(&ours);
    let mut changes = Vec::new();
    for (at, (name, label)) in FIELDS.into_iter().enumerate().filter(|(at, _)| theirs[*at] != before[*at]) {
        changes.push(format!("{label} para “{}”", theirs[at]));
        if seen_values.is_some() && ours[at] == before[at] {
            req.http.fields.replace(name, &theirs[at]);
        }
    }
    req.http.fields.replace("versao", current.stored.version);
    let what = match changes.join(", ") {
        changes if changes.is_empty() => "Alguém salvou este cadastro depois que você abriu".to_owned(),
        changes => format!("Alguém mudou isto depois que você abriu: {changes}"),
    };
    let fix = "O que você digitou continua abaixo e ainda não foi salvo. Confira e clique em Salvar.";
    Ok(Problem::refused(&what, fix))
}

fn edited_registration_id(fields: &FormFields) -> Result<Bytes, Problem> {
    fields.id(if fields.has("cadastro") { "cadastro" } else { "id" })
}

fn form_values(who: &v1::Demographics) -> [String; FIELDS.len()] {
    let digits = |text: &str| text.replace(|c: char| !c.is_ascii_digit(), "");
    let phones: Vec<String> = who.phones.iter().map(|phone| digits(phone)).collect();
    [
        who.name.clone(),
        who.social_name.clone().unwrap_or_default(),
        who.birth_date.clone(),
        readable::format_cpf(&digits(&who.cpf)),
        words::format_phones(&phones),
        who.email.clone(),
    ]
}

fn demographics_from_form(fields: &FormFields) -> v1::Demographics {
    let phones = fields.get("telefones").split([',', ';', '/']).map(str::trim).filter(|phone| !phone.is_empty());
    let [name, cpf, email, birth_date] = ["nome", "cpf", "email", "nascimento"].map(|name| fields.get(name).to_owned());
    let social_name = fields.has("social").then(|| fields.get("social").to_owned());
    let phones = phones.map(str::to_owned).collect();
    v1::Demographics { name, social_name, cpf, phones, email, birth_date, ..Default::default() }
}

/// Refuses typos that the node accepts because imports contain them. A value that is already stored may stay.
fn check_for_typos(who: &v1::Demographics, stored: &v1::Demographics, today: Date) -> Result<(), Problem> {
    let is_unborn = who.birth_date != stored.birth_date && who.birth_date.parse().is_ok_and(|born: Date| born > today);
    refuse_if(is_unborn, "A data de nascimento está no futuro.")?;
    let has_letters = who.phones.iter().any(|phone| phone.contains(char::is_alphabetic));
    refuse_if(has_letters, "Em Telefones, digite só os números, separados por vírgula.")?;
    let is_incomplete = who.email != stored.email && !who.email.is_empty() && !is_email(&who.email);
    refuse_if(is_incomplete, "O e-mail está incompleto. Ele deve ser como maria@exemplo.com.br.")
}

fn is_email(text: &str) -> bool {
    let Some((mailbox, domain)) = text.split_once('@') else { return false };
    let is_domain = domain.contains('.') && !domain.contains('@') && domain.split('.').all(|label| !label.is_empty());
    !mailbox.is_empty() && is_domain && !text.contains(char::is_whitespace)
}

/// Chooses the form field to prefill with a search text. Bare digits may be a CPF or part of a phone number, so they fill none.
fn field_for_search_text(text: &str) -> Option<(&'static str, String)> {
    let digits = text.matches(|c: char| c.is_ascii_digit()).count();
    if text.contains('@') {
        Some(("email", text.to_owned()))
    } else if let Ok(born) = Date::strptime("%d/%m/%Y", text) {
        Some(("nascimento", born.to_string()))
    } else if (8..=10).contains(&digits) || digits == 11 && plantao_import_read::values::parse_cpf(text).is_err() {
        Some(("telefones", text.to_owned()))
    } else {
        (!text.contains(|c: char| c.is_ascii_digit())).then(|| ("nome", text.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_typo_is_refused_and_stored_typo_does_not_block_a_correction() {
        let who = |born: &str, email: &str| v1::Demographics {
            birth_date: born.into(),
            email: email.into(),
            ..Default::default()
        };
        let today = jiff::civil::date(2026, 12, 4);
        for wrong in [who("2085-01-01", ""), who("", "maria@"), who("", "maria@exemplo"), who("", "a b@c.d")] {
            assert!(
                check_for_typos(&wrong, &who("", ""), today).is_err() && check_for_typos(&wrong, &wrong, today).is_ok(),
                "{wrong:?}"
            );
        }
        assert!(check_for_typos(&who("2026-12-04", "maria+1@exemplo.com.br"), &who("", ""), today).is_ok());
    }
}
