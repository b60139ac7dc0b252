//! The people and programs that have access, as the inventory and the review list them.

use super::{problem, words};
use crate::pages::words::roles;
use crate::problem::Problem;
use crate::visit::Visit;
use askama::Template;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;

/// A program that was not used for a whole quarter probably needs no access.
const IDLE_DAYS_MAX: u32 = 91;

#[derive(Template)]
#[template(path = "privacy/actors.html")]
pub(super) struct Actors {
    /// Each with its heading.
    groups: [(String, Vec<Line>); 2],
}

struct Line {
    name: String,
    about: String,
    /// Word and class.
    state: Option<(String, &'static str)>,
}

/// Also the former ones.
pub(super) async fn all(visit: &Visit) -> Result<Vec<v1::KnownActor>, Problem> {
    Ok(visit.cluster.list_actors(v1::ListActorsRequest { read: Some(LOCAL) }).await.map_err(problem)?.actors)
}

impl Actors {
    pub(super) fn new(actors: &[v1::KnownActor]) -> Self {
        let group = |is_program: bool, one, many| {
            let lines: Vec<Line> = actors.iter().filter(|actor| actor.program == is_program).map(line).collect();
            (words::counted(lines.len(), one, many), lines)
        };
        Self {
            groups: [
                group(false, "pessoa com acesso", "pessoas com acesso"),
                group(true, "programa ou certificado com acesso", "programas e certificados com acesso"),
            ],
        }
    }
}

fn line(actor: &v1::KnownActor) -> Line {
    let units = if actor.units.is_empty() { "toda a rede".to_owned() } else { actor.units.join(", ") };
    let login = if actor.program { String::new() } else { format!("{} · ", actor.login) };
    let state = match actor.idle_days {
        _ if !actor.program => actor.unreviewed.then(|| ("Revisão trimestral pendente".to_owned(), "warn")),
        None => Some(("Uso não registrado".to_owned(), "mute")),
        Some(0) => Some(("Último uso há menos de 1 dia".to_owned(), "booked")),
        Some(days) => Some((
            format!("Último uso há {}", words::counted(days as usize, "dia", "dias")),
            if days > IDLE_DAYS_MAX { "warn" } else { "booked" },
        )),
    };
    // An officer who does not recognise the page's own certificate would ask to have it revoked.
    let roles = if actor.roles == ["web"] { "página do próprio Plantão".to_owned() } else { roles(&actor.roles) };
    Line { name: actor.name.clone(), about: format!("{login}{roles} · {units}"), state }
}
