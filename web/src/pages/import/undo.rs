//! *Desfazer uma importação*: previews the undo of an import, and afterwards lists the items that remain.

use super::{TITLE, check_role, list_imports, words};
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem};
use crate::pages::shared::booking_history::read_booking;
use crate::pages::shared::patient_list::PatientList;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::body::Bytes;
use plantao_client::Id;
use plantao_import::{UndoMode, undo_import};
use plantao_proto::public::v1::{self, ItemKind, UndoStep};
use std::time::Duration;

/// A request waits this long for the undo. A longer undo continues in the background, and the next page says how much is left.
const TIMEOUT: Duration = Duration::from_secs(20);
const PAGE_SIZE: u32 = 100;
/// Enough pages for several years of nightly imports.
const PAGES_MAX: usize = 50;

#[derive(Template)]
#[template(path = "import_undo.html")]
struct UndoPage<'a> {
    req: &'a StaffRequest,
    import: v1::Import,
    /// The items that the undo changes.
    steps: Vec<UndoRow>,
    /// The items that the undo leaves in place.
    left: Vec<UndoRow>,
}

struct UndoRow {
    text: String,
    /// The caption and URL of the first few items that remain.
    links: Vec<(String, String)>,
    /// The number of further items, which have no link.
    unnamed: u64,
}

pub(crate) async fn show(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    req.require_majority()?;
    let id: Id = req.http.fields.parsed("id")?;
    let import = find_import(&req, id).await?;
    let counts = undo_import(&req.import_client_in(&req.unit)?, id, UndoMode::Count, &|_| {}).await?;
    let present = counts.iter().filter(|count| count.count > 0);
    let (steps, left) = present.partition(|count| matches!(count.step(), UndoStep::Withdrawn | UndoStep::Restored));
    let (steps, left) = (build_undo_table_rows(&req, steps).await?, build_undo_table_rows(&req, left).await?);
    req.page(TITLE, &UndoPage { req: &req, import, steps, left })
}

pub(crate) async fn apply(req: StaffRequest) -> PageResult {
    check_role(&req)?;
    req.run_majority_change(apply_undo(&req)).await.or_show(req, show).await
}

async fn apply_undo(req: &StaffRequest) -> Result<String, Problem> {
    let (id, imports): (Id, _) = (req.http.fields.parsed("id")?, &req.http.app.imports);
    if imports.of_session(req.token()).is_some_and(|job| job.state().stage.is_confirmed()) {
        let what = "Você tem uma importação em andamento.";
        return Err(Problem::conflict(what, "Nada foi desfeito. Espere que ela termine, ou pare-a."));
    }
    let permit = imports.try_permit()?;
    let client = req.import_client_in(&req.unit)?;
    // Drop the job, because its result page would keep saying that the rows are imported.
    imports.discard_result(id);
    // The undo runs in its own task, so that it continues if the tab is closed.
    let undoing = tokio::spawn(async move {
        let _permit = permit;
        undo_import(&client, id, UndoMode::Apply, &|_| {}).await
    });
    if let Ok(ended) = tokio::time::timeout(TIMEOUT, undoing).await {
        ended.map_err(|_| Problem::unavailable())??;
    }
    Ok(format!("/importar/desfazer?id={id}"))
}

async fn find_import(req: &StaffRequest, id: Id) -> Result<v1::Import, Problem> {
    let mut token = Bytes::new();
    for _ in 0..PAGES_MAX {
        let page = list_imports(req, PAGE_SIZE, token).await?;
        if let Some(import) = page.imports.into_iter().find(|import| import.id == id.to_wire()) {
            return Ok(import);
        }
        token = page.next_page_token;
        if token.is_empty() {
            break;
        }
    }
    Err(Problem::not_found())
}

async fn build_undo_table_rows(req: &StaffRequest, counts: Vec<&v1::UndoCount>) -> Result<Vec<UndoRow>, Problem> {
    let mut lines = Vec::new();
    for count in counts {
        let mut links = match count.kind() {
            _ if count.step() == UndoStep::LeftDenied => Vec::new(),
            ItemKind::Patient => patient_links(req, &count.ids).await?,
            ItemKind::Appointment => booking_links(req, &count.ids).await?,
            _ => Vec::new(),
        };
        links.sort();
        let unnamed = count.count.saturating_sub(links.len() as u64);
        lines.push(UndoRow { text: words::undo_count(count), links, unnamed });
    }
    Ok(lines)
}

async fn patient_links(req: &StaffRequest, ids: &[Bytes]) -> Result<Vec<(String, String)>, Problem> {
    let patients = PatientList::read(req, ids.iter().cloned().collect()).await?;
    Ok(ids.iter().map(|id| (patients.name(id), format!("/paciente?id={}", id_text(id)))).collect())
}

async fn booking_links(req: &StaffRequest, ids: &[Bytes]) -> Result<Vec<(String, String)>, Problem> {
    let client = req.client_for_all_units()?;
    let mut bookings = Vec::new();
    for id in ids {
        // A booking that the person may not read is counted in `unnamed`.
        bookings.extend(read_booking(&client, id.clone()).await.ok().flatten());
    }
    let patients = PatientList::read(req, bookings.iter().map(|one| one.patient_id.clone()).collect()).await?;
    let link = |booking: v1::Appointment| {
        let day = req.zone.date(booking.slot.unwrap_or_default().start_ms);
        (format!("{}, {day}", patients.name(&booking.patient_id)), format!("/agendamento?id={}", id_text(&booking.id)))
    };
    Ok(bookings.into_iter().map(link).collect())
}
