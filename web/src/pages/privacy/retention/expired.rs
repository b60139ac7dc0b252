//! *Prazos vencidos*: the patients whose retention period is over. The officer selects some, and `request` continues from there.

use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem};
use crate::pages::privacy::{acts_as_officer, check_role, privacy_problem, render_page, requested_page, words};
use crate::pages::shared::patient_list::{PatientList, name_and_birth};
use crate::session::staff_request::StaffRequest;
use askama::Template;
use data_encoding::HEXLOWER;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{self, Retention};

pub(crate) const PATH: &str = "/privacidade/vencidos";
/// The node looks at a limited number of patients in each call, which takes a second or two, and may find nobody.
const CALLS_MAX: usize = 5;

#[derive(Template)]
#[template(path = "privacy/expired.html")]
struct ExpiredRetentionPage {
    lines: Vec<RetentionRow>,
    chooses: bool,
    /// The value of `depois` for the next page; empty on the last one.
    next: String,
    is_first_page: bool,
}

/// One patient and their retention period.
pub(crate) struct RetentionRow {
    pub(crate) id: String,
    pub(crate) name: String,
    /// The details that tell namesakes apart.
    pub(crate) about: String,
    pub(crate) retention: String,
    pub(super) on_hold: bool,
    /// The undecided erasure that names the person; 0 for none.
    pub(crate) erasure: u32,
}

pub(crate) async fn show(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let mut token = requested_page(&req, 0)?.token;
    let mut retentions = Vec::new();
    let is_first_page = token.is_empty();
    for _ in 0..CALLS_MAX {
        let page = Some(v1::Page { size: (PEOPLE_MAX - retentions.len()) as u32, token });
        let request = v1::ListExpiredRequest { read: Some(LOCAL), page };
        let answer = req.client.list_expired(request).await.map_err(privacy_problem)?;
        retentions.extend(answer.expired);
        token = answer.next_page_token;
        if token.is_empty() || retentions.len() >= PEOPLE_MAX {
            break;
        }
    }
    let mut lines = retention_rows(&req, &retentions).await?;
    lines.sort_by_cached_key(|line| plantao_net::normalize::fold_case_and_accents(&line.name));
    let chooses = acts_as_officer(&req) && lines.iter().any(RetentionRow::is_free);
    render_page(&req, PATH, &ExpiredRetentionPage { lines, chooses, next: HEXLOWER.encode(&token), is_first_page })
}

pub(super) async fn retention_rows(req: &StaffRequest, retentions: &[Retention]) -> Result<Vec<RetentionRow>, Problem> {
    let main = |retention: &Retention| retention.patient_ids.first().cloned().unwrap_or_default();
    let patients = PatientList::read(req, retentions.iter().map(main).collect()).await?;
    let line = |retention: &Retention| {
        let id = main(retention);
        let (name, about) = name_and_birth(&patients, &id);
        RetentionRow {
            id: id_text(&id),
            name,
            about,
            retention: words::last_entry(&req.zone, retention.has_chart, retention.last_entry_ms),
            on_hold: retention.on_hold,
            erasure: retention.erasure,
        }
    };
    Ok(retentions.iter().map(line).collect())
}

impl RetentionRow {
    const fn is_free(&self) -> bool {
        !self.on_hold && self.erasure == 0
    }
}

/// The most patients that the node accepts in one erasure.
pub(super) const PEOPLE_MAX: usize = 100;
