//! The invented people of the demonstration, and what each of them can try.

use super::agenda::WAITING_PATIENT;
use super::fhir::FhirSandbox;
use super::{UnitSessions, agenda};
use crate::printer::Printer;
use anyhow::Context as _;
use plantao_client::services::{ActingPerson, LINEARIZABLE};
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_messages::say;
use plantao_net::identity::{ClientRole, IdentityScope};
use plantao_net::time::unix_ms;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_node_store::crypto::login_factors;
use plantao_proto::public::v1;
use plantao_text::Phrase;
use std::time::SystemTime;

pub(crate) const WEB_APP_IDENTITY: &str = "pagina";
pub(crate) const PASSWORD: &str = "sexta de plantao";
/// Login, name and role of those who sign in with the password alone.
const STAFF: [(&str, &str, ClientRole); 3] = [
    ("julia", "Júlia Prado", ClientRole::Reception),
    ("eduardo", "Eduardo Rocha", ClientRole::Clinician),
    ("helena", "Helena Almeida", ClientRole::Clinician),
];

/// The other roles, in the invented clinic. The manager comes first, because she confirms the others.
const OFFICE: [(&str, &str, ClientRole); 5] = [
    ("sonia", "Sônia Campos", ClientRole::Manager),
    ("marcos", "Marcos Teles", ClientRole::Finance),
    ("denise", "Denise Alves", ClientRole::Dpo),
    ("artur", "Artur Mendes", ClientRole::Auditor),
    ("tiago", "Tiago Farias", ClientRole::Operator),
];
/// This prefix plus a digit is a recovery code of each office user, so a visitor needs no authenticator app.
pub(crate) const RECOVERY_CODE_PREFIX: &str = "demo-codigo-";
/// A fixed authenticator key, so that the demo can sign the office users in again in a cluster kept from an earlier run.
const AUTHENTICATOR_KEY: &[u8; 20] = b"plantao demonstracao";

pub(crate) struct WelcomeInfo {
    /// One manager gets an invitation, which shows how an authenticator app is set up.
    invitation: String,
    /// `None` for an imported clinic.
    today: Option<anyhow::Result<FhirSandbox>>,
}

impl WelcomeInfo {
    pub(crate) fn sandbox(&self) -> Option<FhirSandbox> {
        self.today.as_ref()?.as_ref().ok().cloned()
    }

    pub(crate) fn text(&self, address: &str, printer: &Printer) -> String {
        let tasks = match &self.today {
            None => String::new(),
            Some(Err(error)) => say!(printer.lang, "demo-day-incomplete", why = printer.format_error(error)),
            Some(Ok(_)) => say!(printer.lang, "demo-tasks", patient = WAITING_PATIENT, code = RECOVERY_CODE_PREFIX),
        };
        let invitation = format!("https://{address}/convite/{}", self.invitation);
        say!(printer.lang, "demo-logins", password = PASSWORD, invitation, tasks)
    }
}

/// Invites the people, or resets them. In the invented clinic they also fill today.
pub(crate) async fn invite_people(cluster: &LocalCluster, is_invented: bool) -> anyhow::Result<WelcomeInfo> {
    let web_app = connect_as(cluster, WEB_APP_IDENTITY, ClientRole::Web)?;
    let manager = connect_as(cluster, "gerencia", ClientRole::Manager)?;
    let read = Some(LINEARIZABLE);
    let accounts = manager.list_people(v1::ListPeopleRequest { read }).await?.people;
    let units = manager.list_units(v1::ListUnitsRequest { read, page: None }).await?.units;
    let invite = async |(login, name, role): (&str, &str, ClientRole), second_person: &Cluster| {
        let works_in = |unit: &&v1::Unit| match login {
            "helena" if is_invented => unit.slug == "jardins",
            // A cluster kept from an earlier run also has the units that the control room's load created.
            _ => is_staff(role) && !unit.slug.starts_with("carga-"),
        };
        let request = v1::InvitePersonRequest {
            login: login.into(),
            name: name.into(),
            role: role.to_string(),
            unit_ids: units.iter().filter(works_in).map(|unit| unit.id.clone()).collect(),
            ..Default::default()
        };
        let invited = match accounts.iter().find(|person| person.login == login) {
            Some(person) => manager.reset_sign_in(Id::from_wire(&person.id)?).await?,
            None => manager.invite(request).await?,
        };
        if invited.person.state() == v1::PersonState::Unconfirmed {
            let person_id = invited.person.id;
            let change = v1::PersonChange::Confirm.into();
            second_person.manage_person(v1::ManagePersonRequest { person_id, change, ..Default::default() }).await?;
        }
        anyhow::Ok(invited.token)
    };
    let mut second_person = connect_as(cluster, "operador", ClientRole::Operator)?;
    for person @ (login, _, role) in STAFF.into_iter().chain(OFFICE.into_iter().filter(|_| is_invented)) {
        // Nobody could confirm a reset of the manager.
        let is_active = |one: &v1::Person| one.login == login && one.state() == v1::PersonState::Active;
        if role != ClientRole::Manager || !accounts.iter().any(is_active) {
            web_app.enrol(enrol_request(invite(person, &second_person).await?, role)).await?;
        }
        if role == ClientRole::Manager {
            second_person = sign_in_with_code(&web_app, login).await?;
        }
    }
    let invitation = invite(("renata", "Renata Lima", ClientRole::Manager), &second_person).await?;
    let today = if is_invented { Some(Box::pin(fill_clinic(&web_app, &second_person, &units)).await) } else { None };
    Ok(WelcomeInfo { invitation, today })
}

const fn is_staff(role: ClientRole) -> bool {
    matches!(role, ClientRole::Reception | ClientRole::Clinician | ClientRole::Finance)
}

fn enrol_request(token: String, role: ClientRole) -> v1::EnrolRequest {
    let mut request = v1::EnrolRequest { token, password: PASSWORD.into(), ..Default::default() };
    if !is_staff(role) {
        request.authenticator_key = AUTHENTICATOR_KEY.to_vec().into();
        request.code = login_factors::totp_code(&request.authenticator_key, unix_ms(SystemTime::now()));
        request.recovery_codes = (0..8).map(|digit| format!("{RECOVERY_CODE_PREFIX}{digit}")).collect();
    }
    request
}

fn password_request(login: &str) -> v1::SignInRequest {
    v1::SignInRequest { login: login.into(), password: PASSWORD.into(), ..Default::default() }
}

/// Each code works once, so this tries the first recovery code, and then the authenticator's current and next code.
async fn sign_in_with_code(web_app: &Cluster, login: &str) -> anyhow::Result<Cluster> {
    let with = |code| web_app.sign_in(v1::SignInRequest { code, ..password_request(login) });
    let mut token = with(format!("{RECOVERY_CODE_PREFIX}0")).await;
    for ahead_ms in [0, 30_000] {
        if token.is_err() {
            token = with(login_factors::totp_code(AUTHENTICATOR_KEY, unix_ms(SystemTime::now()) + ahead_ms)).await;
        }
    }
    Ok(web_app.acting_for(&ActingPerson::Session { token: &token?, unit: "" })?)
}

async fn fill_clinic(web_app: &Cluster, manager: &Cluster, units: &[v1::Unit]) -> anyhow::Result<FhirSandbox> {
    let sign_in = async |login: &str| {
        let token = web_app.sign_in(password_request(login)).await?;
        let session =
            web_app.get_session(v1::GetSessionRequest { read: Some(LINEARIZABLE), token: token.clone() }).await?;
        anyhow::Ok((token, session.person.unwrap_or_default().id))
    };
    let (reception, _) = sign_in("julia").await?;
    let open = async |slug: &'static str, login: &str| {
        let (token, person_id) = sign_in(login).await?;
        let practitioner_id = agenda::practitioner_id(slug, 1);
        manager.amend_person(v1::AmendPersonRequest { person_id, practitioner_id, ..Default::default() }).await?;
        anyhow::Ok(UnitSessions {
            slug,
            id: Id::from_wire(&units.iter().find(|unit| unit.slug == slug).context(Phrase("server-unit-missing"))?.id)?,
            reception: web_app.acting_for(&ActingPerson::Session { token: &reception, unit: slug })?,
            clinician: web_app.acting_for(&ActingPerson::Session { token: &token, unit: slug })?,
        })
    };
    let centro = open("centro", "eduardo").await?;
    agenda::fill_todays_agenda(&centro, &open("jardins", "helena").await?).await?;
    let officer = sign_in_with_code(web_app, "denise").await?;
    let curious = web_app.acting_for(&ActingPerson::Session { token: &reception, unit: "centro" })?;
    super::privacy::create_sample_dpo_data(&officer, &curious).await?;
    FhirSandbox::register(manager, &officer, centro.id).await
}

fn connect_as(cluster: &LocalCluster, name: &str, kind: ClientRole) -> anyhow::Result<Cluster> {
    if !cluster.context(name).cert.exists() {
        cluster.issue_certificate(name, IdentityScope::Cluster, kind)?;
    }
    Ok(Cluster::open(&cluster.context(name), &ConnectOptions::default())?)
}
