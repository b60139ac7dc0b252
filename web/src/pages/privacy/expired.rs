//! *Prazos vencidos*: the patients whose retention period is over. The officer selects some, and `request` continues from there.

use super::{acts_as_officer, asked_page, check_role, page, problem, request, words};
use crate::call::Answer;
use crate::fields::id_text;
use crate::pages::patient_list::PatientList;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use data_encoding::HEXLOWER;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;

pub(super) const PATH: &str = "/privacidade/vencidos";
/// The node looks at a limited number of patients in each call, which takes a second or two, and may find nobody.
const CALLS_MAX: usize = 5;

#[derive(Template)]
#[template(path = "privacy/expired.html")]
struct Expired {
    lines: Vec<Line>,
    chooses: bool,
    /// The value of `depois` for the next page; empty on the last one.
    next: String,
    is_first_page: bool,
}

/// One patient and their retention period.
pub(super) struct Line {
    pub(super) id: String,
    pub(super) name: String,
    /// The details that tell namesakes apart.
    pub(super) about: String,
    pub(super) term: String,
    pub(super) on_hold: bool,
    /// The undecided erasure that names the person; 0 for none.
    pub(super) erasure: u32,
}

pub(super) async fn show(visit: StaffRequest) -> Answer {
    check_role(&visit)?;
    let (mut token, mut terms) = (asked_page(&visit, 0)?.token, Vec::new());
    let is_first_page = token.is_empty();
    for _ in 0..CALLS_MAX {
        let page = Some(v1::Page { size: (request::PEOPLE_MAX - terms.len()) as u32, token });
        let answer =
            visit.cluster.list_expired(v1::ListExpiredRequest { read: Some(LOCAL), page }).await.map_err(problem)?;
        terms.extend(answer.expired);
        token = answer.next_page_token;
        if token.is_empty() || terms.len() >= request::PEOPLE_MAX {
            break;
        }
    }
    let mut lines = lines(&visit, &terms).await?;
    lines.sort_by_cached_key(|line| plantao_client::words::fold(&line.name));
    let chooses = acts_as_officer(&visit) && lines.iter().any(Line::is_free);
    page(&visit, PATH, &Expired { lines, chooses, next: HEXLOWER.encode(&token), is_first_page })
}

pub(super) async fn lines(visit: &StaffRequest, terms: &[v1::Retention]) -> Result<Vec<Line>, Problem> {
    let main = |term: &v1::Retention| term.patient_ids.first().cloned().unwrap_or_default();
    let patients = PatientList::read(visit, terms.iter().map(main).collect()).await?;
    let line = |term: &v1::Retention| {
        let (id, zone) = (main(term), &visit.zone);
        let (name, about) = name_and_birth(&patients, &id);
        Line {
            id: id_text(&id),
            name,
            about,
            term: words::last_entry(zone, term.has_chart, term.last_entry_ms),
            on_hold: term.on_hold,
            erasure: term.erasure,
        }
    };
    Ok(terms.iter().map(line).collect())
}

/// Returns a patient's name and details, or a placeholder: nobody can read the name of a patient whom a doubted erasure hides.
pub(super) fn name_and_birth(patients: &PatientList, id: &axum::body::Bytes) -> (String, String) {
    match patients.get(id) {
        Some(found) => (found.name.clone(), crate::pages::words::about(&found.who)),
        None => ("Paciente oculto".to_owned(), format!("código {}", id_text(id))),
    }
}

impl Line {
    const fn is_free(&self) -> bool {
        !self.on_hold && self.erasure == 0
    }
}
