//! The public service for imports: comparing a source's items with stored data, import-only writes, listing and undoing.

pub(super) use super::convert::put_draft;

use super::{ImportDraft, Imports, UndoMode, convert_held, convert_origins};
use crate::grpc::{PublicServices, caller, convert, to_status};
use crate::pipeline::Error;
use crate::records;
use crate::writes;
use plantao_proto::public::v1;
use tonic::{Request, Response, Status};

writes! {
    ImportService for PublicServices;
    note_import: NoteImportRequest -> NoteImportResponse, "NoteImport", super::convert::note_draft;
    note_objection: NoteObjectionRequest -> NoteObjectionResponse, "NoteObjection", super::convert::objection_draft;
    note_label: NoteLabelRequest -> NoteLabelResponse, "NoteLabel", super::convert::label_draft;
    ;
    async fn compare_items(
        &self,
        request: Request<v1::CompareItemsRequest>,
    ) -> Result<Response<v1::CompareItemsResponse>, Status> {
        let (source, queries) = super::convert::queries(request.get_ref()).map_err(to_status)?;
        let (actor, reading) = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        let comparison = Imports::new(&self.requests).compare_items(&actor, source, queries).await.map_err(to_status)?;
        let as_of = convert::as_of(&reading, self.requests.node());
        Ok(Response::new(v1::CompareItemsResponse { as_of, ..super::convert::comparison(comparison, &actor) }))
    }

    async fn put_appointment(
        &self,
        request: Request<v1::PutAppointmentRequest>,
    ) -> Result<Response<v1::PutAppointmentResponse>, Status> {
        let header = request.get_ref().header.as_ref();
let draft = put_draft(request.get_ref());
        let outcome = self.write_for_import(&request, header, "PutAppointment", draft).await?;
        Ok(Response::new(v1::PutAppointmentResponse { outcome }))
    }

    async fn retract_item(
        &self,
        request: Request<v1::RetractItemRequest>,
    ) -> Result<Response<v1::RetractItemResponse>, Status> {
        let header = request.get_ref().header.as_ref();
let draft = super::convert::retraction_draft(request.get_ref());
        let outcome = self.write_for_import(&request, header, "RetractItem", draft).await?;
        Ok(Response::new(v1::RetractItemResponse { outcome }))
    }

    async fn list_imports(
        &self,
        request: Request<v1::ListImportsRequest>,
    ) -> Result<Response<v1::ListImportsResponse>, Status> {
        let (actor, reading) = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        let (size, token) = convert::page(request.get_ref().page.as_ref()).map_err(to_status)?;
        let after = super::convert::import_cursor(&token).map_err(to_status)?;
        let page = Imports::new(&self.requests).list_imports(&actor, after, size).await.map_err(to_status)?;
        let as_of = convert::as_of(&reading, self.requests.node());
let now = self.requests.consensus().cluster_time();
        Ok(Response::new(v1::ListImportsResponse { as_of, ..super::convert::imports(page, now) }))
    }

    async fn undo_import(
        &self,
        request: Request<v1::UndoImportRequest>,
    ) -> Result<Response<v1::UndoImportResponse>, Status> {
        let message = request.get_ref();
        let import = convert::import_id("import_id", &message.import_id).map_err(to_status)?;
        let after = convert::optional(&message.token, super::convert::item_cursor).map_err(to_status)?;
        let mode = if message.dry_run { UndoMode::Count } else { UndoMode::Apply };
        let (actor, _) = self.begin_read(&request, None).await?;
        let part = Box::pin(Imports::new(&self.requests).undo_import(&actor, import, mode, after)).await.map_err(to_status)?;
        Ok(Response::new(super::convert::undo_part(part)))
    }

    async fn hold_items(&self, request: Request<v1::HoldItemsRequest>) -> Result<Response<v1::HoldItemsResponse>, Status> {
        let import = convert::import_id("import_id", &request.get_ref().import_id).map_err(to_status)?;
        let drafts = convert_held::drafts(request.get_ref()).map_err(to_status)?;
        let (actor, _) = self.begin_read(&request, None).await?;
        Box::pin(Imports::new(&self.requests).hold_items(&actor, import, drafts)).await.map_err(to_status)?;
        Ok(Response::new(v1::HoldItemsResponse {}))
    }

    async fn note_origins(&self, request: Request<v1::NoteOriginsRequest>) -> Result<Response<v1::NoteOriginsResponse>, Status> {
        let message = request.get_ref();
        let import = convert::import_id("import_id", &message.import_id).map_err(to_status)?;
        let drafts = convert_origins::drafts(message).map_err(to_status)?;
        let erased = convert_origins::erased(message).map_err(to_status)?;
        let (actor, _) = self.begin_read(&request, None).await?;
        Box::pin(Imports::new(&self.requests).note_origins((&actor, import), drafts, erased)).await.map_err(to_status)?;
        Ok(Response::new(v1::NoteOriginsResponse {}))
    }

    async fn settle_held(&self, request: Request<v1::SettleHeldRequest>) -> Result<Response<v1::SettleHeldResponse>, Status> {
        let (verdict, keys) = convert_held::settlement(request.get_ref()).map_err(to_status)?;
        let (actor, _) = self.begin_read(&request, None).await?;
        Box::pin(Imports::new(&self.requests).resolve_held(&actor, verdict, keys)).await.map_err(to_status)?;
        Ok(Response::new(v1::SettleHeldResponse {}))
    }

    async fn list_held(&self, request: Request<v1::ListHeldRequest>) -> Result<Response<v1::ListHeldResponse>, Status> {
        let message = request.get_ref();
        let (requests, (actor, reading)) = self.open_read(&request, message.read.as_ref()).await?;
        let (size, token) = convert::page(message.page.as_ref()).map_err(to_status)?;
        let shelf = convert_held::held_list(message);
        let listed = Imports::new(&requests).list_held(&actor, (shelf, message.source.as_deref()), (&token, size)).await;
        let (items, next) = listed.map_err(to_status)?;
let as_of = convert::as_of(&reading, self.requests.node());
        let items = items.into_iter().map(records::convert::held_item).collect();
        Ok(Response::new(v1::ListHeldResponse { as_of, items, next_page_token: next.into() }))
    }

    async fn get_source(&self, request: Request<v1::GetSourceRequest>) -> Result<Response<v1::GetSourceResponse>, Status> {
        let of = convert_held::source_of(request.get_ref()).map_err(to_status)?;
        let (requests, (actor, reading)) = self.open_read(&request, request.get_ref().read.as_ref()).await?;
        let source = Imports::new(&requests).source(&actor, of).await.map_err(to_status)?;
        Ok(Response::new(convert_held::wire_source(source, convert::as_of(&reading, self.requests.node()))))
    }

    async fn note_source(&self, request: Request<v1::NoteSourceRequest>) -> Result<Response<v1::NoteSourceResponse>, Status> {
        let who = caller(&request)?;
let message = request.get_ref();
        let header = convert::header(message.header.as_ref(), self.requests.clock().now()).map_err(to_status)?;
        let (note, notes) = convert_held::source_note(message).map_err(to_status)?;
        let canonical = prost::Message::encode_to_vec(message);
        let written = Box::pin(Imports::new(&self.requests).note_source((&who, header, &canonical), note, notes)).await;
        Ok(Response::new(v1::NoteSourceResponse { outcome: convert::outcome(written.map_err(to_status)?) }))
    }
}

impl PublicServices {
    async fn write_for_import(
        &self,
        request: &Request<impl prost::Message>,
        header: Option<&v1::RequestHeader>,
        method: &'static str,
        draft: Result<ImportDraft, Error>,
    ) -> Result<Option<v1::WriteOutcome>, Status> {
        let who = caller(request)?;
        let header = convert::header(header, self.requests.clock().now()).map_err(to_status)?;
        let canonical = request.get_ref().encode_to_vec();
        let written = Imports::new(&self.requests)
            .write_for_import(&who, header, method, &canonical, draft.map_err(to_status)?)
            .await;
        Ok(convert::outcome(written.map_err(to_status)?))
    }
}
