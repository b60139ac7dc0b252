//! A clinician's part of other people's imports: records that a manager could not write, and questions that wait in charts.

use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::pages::shared::patients::read_patient;
use crate::session::menu::import_tasks::{self, HeldKind};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::body::Bytes;
use plantao_proto::public::v1::{self, HeldReason};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

const COUNTED_PAGES: usize = 20;
/// Only this many patients are named, because each name is an audited read.
const PATIENTS_SHOWN: usize = 10;
/// One click approves records for at most this long. The page then shows the remaining records.
const APPROVING_TIME: Duration = Duration::from_secs(15);

#[derive(Template, Default)]
#[template(path = "import_tasks.html")]
pub(super) struct ClinicianTasks {
    /// How many records of each source wait for an approval.
    routine: BTreeMap<String, u64>,
    has_more: bool,
    /// Id and name of the first patients whose chart has a question.
    questions: Vec<(String, String)>,
    /// The number of all patients whose chart has a question.
    question_count: usize,
    /// The number of patients whose consents or files need a clinician's own import.
    with_files: usize,
}

impl ClinicianTasks {
    pub(super) async fn read(req: &StaffRequest) -> Result<Self, Problem> {
        if !req.is_clinician() {
            return Ok(Self::default());
        }
        let (records, has_more) = import_tasks::read_held_items(req, HeldKind::WithRecord, COUNTED_PAGES).await?;
        req.http.app.held_records.insert(req, records.len());
        let mut tasks = Self { has_more, ..Self::default() };
        let mut asked = BTreeSet::new();
        for item in records {
            match item.reason() {
                HeldReason::Clinician => *tasks.routine.entry(item.source).or_default() += 1,
                _ => drop(asked.insert(item.patient_id)),
            }
        }
        tasks.question_count = asked.len();
        for id in asked.into_iter().take(PATIENTS_SHOWN) {
            tasks.questions.push((id_text(&id), read_patient(req, id).await?.name));
        }
        let (markers, _) = import_tasks::read_held_items(req, HeldKind::WithoutRecord, COUNTED_PAGES).await?;
        let own =
            markers.into_iter().filter(|item| item.reason() == HeldReason::Clinician && item.unit_id == req.unit.id);
        tasks.with_files = own.map(|item| item.patient_id).collect::<BTreeSet<_>>().len();
        Ok(tasks)
    }
}

pub(crate) async fn approve_held_records(req: StaffRequest) -> PageResult {
    deny_unless(req.is_clinician())?;
    let approving = async {
        let source = req.http.fields.get("origem");
        let began = Instant::now();
        let mut token = Bytes::new();
        loop {
            let v1::ListHeldResponse { mut items, next_page_token, .. } =
                import_tasks::read_page(&req, HeldKind::WithRecord, &token).await?;
            items.retain(|item| item.reason() == HeldReason::Clinician && item.source == source);
            req.client.settle_held(v1::SettleHeldRequest { verdict: v1::HeldVerdict::Approved.into(), items }).await?;
            token = next_page_token;
            if token.is_empty() || began.elapsed() >= APPROVING_TIME {
                req.http.app.held_records.clear();
                req.wait_for_confirmed_writes().await;
                return Ok("/importar?salvo=1".to_owned());
            }
        }
    };
    req.run_majority_change(approving).await.or_show(req, super::show).await
}
