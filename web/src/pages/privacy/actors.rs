//! The people and programs that have access, as the inventory and the review list them.

use super::{privacy_problem, words};
use crate::common::problem::Problem;
use crate::pages::shared::words::format_roles;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_client::services::LOCAL;
use plantao_messages::Lang;
use plantao_proto::public::v1;
use plantao_text::Phrase;

/// Access that was not used for a whole quarter is probably not needed.
const IDLE_DAYS_MAX: u32 = 91;

const ONLY_OWN_UNITS: Phrase = Phrase("privacy-only-own-units");
const UNUSED_CERTIFICATES: Phrase = Phrase("privacy-unused-certificates");

#[derive(Template)]
#[template(path = "privacy/actors.html")]
pub(super) struct ActorList {
    /// The groups of actors, each with its heading.
    groups: Vec<(String, Vec<ActorRow>)>,
    pub(super) is_partial: bool,
}

struct ActorRow {
    name: String,
    about: String,
    /// The label and CSS class of the actor's state.
    state: (String, &'static str),
    is_unreviewed: bool,
}

/// Returns all actors, including those whose access has ended.
pub(super) async fn list_actors(req: &StaffRequest) -> Result<Vec<v1::KnownActor>, Problem> {
    Ok(req.client.list_actors(v1::ListActorsRequest { read: Some(LOCAL) }).await.map_err(privacy_problem)?.actors)
}

impl ActorList {
    pub(super) fn new(actors: &[v1::KnownActor], is_partial: bool) -> Self {
        let group = |belongs: fn(&v1::KnownActor) -> bool, one, many| {
            let lines: Vec<ActorRow> = actors.iter().filter(|actor| belongs(actor)).map(actor_row).collect();
            (words::pluralize(lines.len(), one, many), lines)
        };
        let mut groups = vec![
            group(|one| !one.program && !one.invited, "pessoa com acesso", "pessoas com acesso"),
            group(|one| one.invited, "pessoa convidada, ainda sem acesso", "pessoas convidadas, ainda sem acesso"),
            group(|one| one.program, "programa ou certificado com acesso", "programas e certificados com acesso"),
        ];
        groups.retain(|(_, lines)| !lines.is_empty());
        Self { groups, is_partial }
    }
}

fn actor_row(actor: &v1::KnownActor) -> ActorRow {
    let units = if actor.units.is_empty() { "toda a rede".to_owned() } else { actor.units.join(", ") };
    let login = if actor.program { String::new() } else { format!("{} · ", actor.login) };
    let last = if actor.program { "Último uso" } else { "Última entrada" };
    let tone = |idle_days| if idle_days > IDLE_DAYS_MAX { "warn" } else { "booked" };
    let state = match actor.idle_days {
        _ if actor.invited => ("Convite não usado".to_owned(), "mute"),
        None if actor.program => ("Uso não registrado".to_owned(), "mute"),
        None => ("Nenhuma entrada registrada".to_owned(), "mute"),
        Some(0) => (format!("{last} há menos de 1 dia"), "booked"),
        Some(days) => (format!("{last} há {}", words::pluralize(days as usize, "dia", "dias")), tone(days)),
    };
    // Label the web app's own certificate, because an officer who does not recognise it would ask to have it revoked.
    let roles =
        if actor.roles == ["web"] { "página do próprio Plantão".to_owned() } else { format_roles(&actor.roles) };
    let country =
        if actor.country.is_empty() { String::new() } else { format!(" · país dos dados: {}", actor.country) };
    let about = format!("{login}{roles} · {units}{country}");
    ActorRow { name: actor.name.clone(), about, state, is_unreviewed: actor.unreviewed }
}
