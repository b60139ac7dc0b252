//! The invented people of the demonstration, and what each of them can try.

use super::today::{self, Unit, WAITING};
use crate::local_network::LocalNetwork;
use anyhow::Context as _;
use plantao_client::identity::{Kind, Scope};
use plantao_client::services::{Acting, LINEARIZABLE};
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_proto::public::v1;

pub(super) const PAGE_IDENTITY: &str = "pagina";
const PASSWORD: &str = "sexta de plantao";
/// Login, name and role of those who sign in with the password alone.
const STAFF: [(&str, &str, Kind); 3] = [
    ("julia", "Júlia Prado", Kind::Reception),
    ("eduardo", "Eduardo Rocha", Kind::Clinician),
    ("helena", "Helena Almeida", Kind::Clinician),
];

pub(super) struct Welcome {
    /// The manager gets an invitation, because she needs an authenticator app.
    invitation: String,
    /// `None` for an imported clinic.
    today: Option<anyhow::Result<()>>,
}

impl Welcome {
    pub(super) fn text(&self, address: &str) -> String {
        let tasks = match &self.today {
            None => String::new(),
            Some(Err(error)) => format!("  O dia de hoje ficou incompleto: {error:#}\n"),
            Some(Ok(())) => format!(
                "    julia    registre uma chegada e desfaça; busque \"santanna\" ou \"bianca\"\n    \
                 eduardo  {WAITING} chegou: veja a alergia, escreva a evolução, compare as fotos\n    \
                 helena   atende em Jardins, onde também há um paciente esperando\n    \
                 gerente  {WAITING} tem dois cadastros: junte-os\n"
            ),
        };
        format!(
            "  Entre como julia (recepção), eduardo ou helena (prontuários). Senha: {PASSWORD}\n  \
             Convite da gerente: https://{address}/convite/{}\n{tasks}  \
             O navegador avisa sobre o certificado até você instalar o que a primeira página oferece.",
            self.invitation
        )
    }
}

/// Invites the people, or resets them. In the invented clinic they also fill today.
pub(super) async fn invite(network: &LocalNetwork, is_invented: bool) -> anyhow::Result<Welcome> {
    let (page, manager) = (connect(network, PAGE_IDENTITY, Kind::Web)?, connect(network, "gerencia", Kind::Manager)?);
    let read = Some(LINEARIZABLE);
    let known = manager.list_people(v1::ListPeopleRequest { read }).await?.people;
    let units = manager.list_units(v1::ListUnitsRequest { read, page: None }).await?.units;
    let invite = async |login: &str, name: &str, role: Kind| {
        let works_in = |unit: &&v1::Unit| match login {
            "helena" if is_invented => unit.slug == "jardins",
            _ => role != Kind::Manager,
        };
        let request = v1::InvitePersonRequest {
            login: login.into(),
            name: name.into(),
            role: role.to_string(),
            unit_ids: units.iter().filter(works_in).map(|unit| unit.id.clone()).collect(),
            ..Default::default()
        };
        anyhow::Ok(match known.iter().find(|person| person.login == login) {
            Some(person) => manager.reset(Id::from_wire(&person.id)?).await?.token,
            None => manager.invite(request).await?.token,
        })
    };
    for (login, name, role) in STAFF {
        let token = invite(login, name, role).await?;
        page.enrol(v1::EnrolRequest { token, password: PASSWORD.into(), ..Default::default() }).await?;
    }
    let invitation = invite("renata", "Renata Lima", Kind::Manager).await?;
    let today = if is_invented { Some(Box::pin(work(&page, &manager, &units)).await) } else { None };
    Ok(Welcome { invitation, today })
}

async fn work(page: &Cluster, manager: &Cluster, units: &[v1::Unit]) -> anyhow::Result<()> {
    let sign_in = async |login: &str| {
        let request = v1::SignInRequest { login: login.into(), password: PASSWORD.into(), ..Default::default() };
        let token = page.sign_in(request).await?;
        let session =
            page.get_session(v1::GetSessionRequest { read: Some(LINEARIZABLE), token: token.clone() }).await?;
        anyhow::Ok((token, session.person.unwrap_or_default().id))
    };
    let (reception, _) = sign_in("julia").await?;
    let open = async |slug: &'static str, login: &str| {
        let (token, person_id) = sign_in(login).await?;
        let practitioner_id = today::practitioner_id(slug, 1);
        manager.amend_person(v1::AmendPersonRequest { person_id, practitioner_id, ..Default::default() }).await?;
        anyhow::Ok(Unit {
            slug,
            id: Id::from_wire(&units.iter().find(|unit| unit.slug == slug).context("a unit is missing")?.id)?,
            reception: page.acting_for(&Acting::Session { token: &reception, unit: slug })?,
            clinician: page.acting_for(&Acting::Session { token: &token, unit: slug })?,
        })
    };
    today::fill(&open("centro", "eduardo").await?, &open("jardins", "helena").await?).await
}

fn connect(network: &LocalNetwork, name: &str, kind: Kind) -> anyhow::Result<Cluster> {
    if !network.context(name).cert.exists() {
        network.issue(name, Scope::Network, kind)?;
    }
    Ok(Cluster::open(&network.context(name), &ConnectOptions::default())?)
}
