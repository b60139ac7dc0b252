//! *Cópias*: the clinician whom a request names downloads the patient's copy.
//!
//! ```text
//! node ─► the copy's export ─► Pipe (a blocking thread) ─► a few pieces in a channel ─► browser
//! ```
//! The body ends cleanly only after the export has succeeded. Any other end breaks the connection, so that the browser reports a
//! failed download instead of saving half a ZIP.

use super::copies::{self, CopyRequestRow};
use super::{export_permit, privacy_problem};
use crate::common::problem::{PageResult, Problem, deny_unless};
use crate::session::menu::copy_tasks;
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use axum::body::{Body, Bytes};
use axum::http::StatusCode;
use axum::response::IntoResponse as _;
use futures_util::{Stream, StreamExt as _, stream};
use plantao_fhir::patient_copy::{ExportError, export_patient_copy};
use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

pub(super) const PATH: &str = "/copias";
const PIECE_BYTES_MAX: usize = 256 << 10;
const PIECES_MAX: usize = 8;
/// A browser that reads nothing for this long loses its download and its permit.
const STALL_MAX: Duration = Duration::from_secs(60);

#[derive(Template)]
#[template(path = "privacy/export.html")]
struct CopyExportPage<'a> {
    req: &'a StaffRequest,
    lines: Vec<CopyRequestRow>,
}

type ExportTask = JoinHandle<Result<(), Problem>>;

struct ChannelWriter {
    pieces: mpsc::Sender<Bytes>,
    runtime: Handle,
}

pub(super) async fn show(mut req: StaffRequest) -> PageResult {
    deny_unless(req.is_clinician())?;
    let own = copy_tasks::list_exportable_copy_requests(&req).await.map_err(privacy_problem)?;
    if req.works_fully() {
        req.copy_tasks = copy_tasks::count_and_cache(&req, &own);
    }
    let lines = copies::request_rows(&req, &own).await?;
    req.page("Cópias", &CopyExportPage { req: &req, lines })
}

/// The download is a `POST`, because the cluster records the export.
pub(super) async fn download(req: StaffRequest) -> PageResult {
    start_export(&req).await.or_show(req, show).await
}

async fn start_export(req: &StaffRequest) -> PageResult {
    req.require_majority()?;
    let number: u32 = req.http.fields.parsed("pedido")?;
    let own = if req.is_clinician() { copy_tasks::list_exportable_copy_requests(req).await } else { Ok(Vec::new()) };
    if !own.map_err(privacy_problem)?.iter().any(|one| one.number == number) {
        let what = "Este pedido não está com você, ou já foi encerrado.";
        return Err(Problem::new(StatusCode::FORBIDDEN, what, "Fale com o encarregado de dados."));
    }
    let permit = export_permit(req).await?;
    let (pieces, mut received) = mpsc::channel(PIECES_MAX);
    let work =
        export_patient_copy(req.client.clone(), number, ChannelWriter { pieces, runtime: Handle::current() }, |_| {});
    let app = Arc::clone(&req.http.app);
    // When the browser leaves, the next write fails, and that ends the task.
    let task = tokio::spawn(async move {
        let outcome = work.await;
        app.copy_requests.clear();
        drop(permit);
        outcome.map(drop).map_err(export_problem)
    });
    // A failure before the first byte can still be shown as an error page.
    let Some(first) = received.recv().await else {
        return Err(task.await.ok().and_then(Result::err).unwrap_or_else(Problem::unavailable));
    };
    let disposition = format!("attachment; filename=\"copia-{number}.zip\"");
    let headers = [("content-type", "application/zip".to_owned()), ("content-disposition", disposition)];
    Ok((headers, Body::from_stream(stream::iter([Ok(first)]).chain(remaining_stream(received, task)))).into_response())
}

fn remaining_stream(mut received: mpsc::Receiver<Bytes>, task: ExportTask) -> impl Stream<Item = io::Result<Bytes>> {
    let end = stream::once(task).filter_map(|outcome| {
        let has_failed = !matches!(outcome, Ok(Ok(())));
        std::future::ready(has_failed.then(|| Err(io::Error::other("the copy is incomplete"))))
    });
    stream::poll_fn(move |context| received.poll_recv(context)).map(Ok).chain(end)
}

/// Converts the error and logs its reason, because a download that has begun cannot show one.
fn export_problem(error: ExportError) -> Problem {
    match error {
        ExportError::Write(_) => Problem::unavailable(),
        ExportError::Call(error) | ExportError::File { source: error, .. } => {
            crate::log(format_args!("warning: the export of a patient's copy failed: {error}"));
            privacy_problem(error)
        }
    }
}

impl Write for ChannelWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let length = bytes.len().min(PIECE_BYTES_MAX);
        let sent = self.runtime.block_on(self.pieces.send_timeout(Bytes::copy_from_slice(&bytes[..length]), STALL_MAX));
        sent.map(|()| length).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Returns, for each item of the response body, whether it is data and not an error.
    async fn body_of(outcome: Result<(), Problem>) -> Vec<bool> {
        let (pieces, received) = mpsc::channel(1);
        let mut pipe = ChannelWriter { pieces, runtime: Handle::current() };
        let task = tokio::task::spawn_blocking(move || {
            pipe.write_all(&vec![0; PIECE_BYTES_MAX + 1]).unwrap();
            outcome
        });
        remaining_stream(received, task).map(|item| item.is_ok()).collect().await
    }

    #[tokio::test]
    async fn download_ends_cleanly_only_after_a_complete_export() {
        assert_eq!(body_of(Ok(())).await, [true, true]);
        assert_eq!(body_of(Err(Problem::unavailable())).await, [true, true, false]);
    }
}
