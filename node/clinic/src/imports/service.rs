//! The public service for imports: comparing a source's items with stored data, import-only writes, listing and undoing.

pub(super) use super::convert::put_booking_draft;

use super::{ImportDraft, Imports, UndoMode, convert_held, convert_origins};
use crate::grpc::{PublicServices, caller_of, convert, to_status};
use crate::pipeline::Error;
use crate::records;
use crate::writes;
use plantao_proto::public::v1;
use tonic::{Request, Response, Status};

writes! {
    ImportService for PublicServices;
    note_import: NoteImportRequest -> NoteImportResponse, "NoteImport", super::convert::import_note_draft;
    note_objection: NoteObjectionRequest -> NoteObjectionResponse, "NoteObjection", super::convert::photo_objection_draft;
    note_label: NoteLabelRequest -> NoteLabelResponse, "NoteLabel", super::convert::patient_label_draft;
    ;
    async fn compare_items(
        &self,
        request: Request<v1::CompareItemsRequest>,
    ) -> Result<Response<v1::CompareItemsResponse>, Status> {
        let (source, queries) = super::convert::parse_queries(request.get_ref()).map_err(to_status)?;
        let (actor, position) = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        let comparison = Imports::new(&self.requests).compare_items(&actor, source, queries).await.map_err(to_status)?;
        let as_of = convert::position_to_wire(&position, self.requests.node());
        Ok(Response::new(v1::CompareItemsResponse { as_of, ..super::convert::comparison_to_wire(comparison, &actor) }))
    }

    async fn put_appointment(
        &self,
        request: Request<v1::PutAppointmentRequest>,
    ) -> Result<Response<v1::PutAppointmentResponse>, Status> {
        let header = request.get_ref().header.as_ref();
let draft = put_booking_draft(request.get_ref());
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
        let (actor, position) = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        let (size, token) = convert::parse_page(request.get_ref().page.as_ref()).map_err(to_status)?;
        let after = super::convert::parse_import_cursor(&token).map_err(to_status)?;
        let page = Imports::new(&self.requests).list_imports(&actor, after, size).await.map_err(to_status)?;
        let as_of = convert::position_to_wire(&position, self.requests.node());
let now = self.requests.consensus().cluster_time();
        Ok(Response::new(v1::ListImportsResponse { as_of, ..super::convert::imports_to_wire(page, now) }))
    }

    async fn undo_import(
        &self,
        request: Request<v1::UndoImportRequest>,
    ) -> Result<Response<v1::UndoImportResponse>, Status> {
        let message = request.get_ref();
        let import = convert::import_id("import_id", &message.import_id).map_err(to_status)?;
        let after = convert::parse_optional(&message.token, super::convert::parse_item_cursor).map_err(to_status)?;
        let mode = if message.dry_run { UndoMode::Count } else { UndoMode::Apply };
        let (actor, _) = self.begin_read(&request, None).await?;
        let part = Box::pin(Imports::new(&self.requests).undo_import(&actor, import, mode, after)).await.map_err(to_status)?;
        Ok(Response::new(super::convert::undo_part_to_wire(part)))
    }

    async fn hold_items(&self, request: Request<v1::HoldItemsRequest>) -> Result<Response<v1::HoldItemsResponse>, Status> {
        let import = convert::import_id("import_id", &request.get_ref().import_id).map_err(to_status)?;
        let drafts = convert_held::parse_held_items(request.get_ref()).map_err(to_status)?;
        let (actor, _) = self.begin_read(&request, None).await?;
        Box::pin(Imports::new(&self.requests).hold_for_review(&actor, import, drafts)).await.map_err(to_status)?;
        Ok(Response::new(v1::HoldItemsResponse {}))
    }

    async fn note_origins(&self, request: Request<v1::NoteOriginsRequest>) -> Result<Response<v1::NoteOriginsResponse>, Status> {
        let message = request.get_ref();
        let import = convert::import_id("import_id", &message.import_id).map_err(to_status)?;
        let drafts = convert_origins::parse_import_origins(message).map_err(to_status)?;
        let erased = convert_origins::parse_foreign_erasures(message).map_err(to_status)?;
        let (actor, _) = self.begin_read(&request, None).await?;
        Box::pin(Imports::new(&self.requests).record_origins(&actor, import, drafts, erased)).await.map_err(to_status)?;
        Ok(Response::new(v1::NoteOriginsResponse {}))
    }

    async fn settle_held(&self, request: Request<v1::SettleHeldRequest>) -> Result<Response<v1::SettleHeldResponse>, Status> {
        let (verdict, keys) = convert_held::parse_held_verdict_and_items(request.get_ref()).map_err(to_status)?;
        let (actor, _) = self.begin_read(&request, None).await?;
        Box::pin(Imports::new(&self.requests).resolve_held(&actor, verdict, keys)).await.map_err(to_status)?;
        Ok(Response::new(v1::SettleHeldResponse {}))
    }

    async fn list_held(&self, request: Request<v1::ListHeldRequest>) -> Result<Response<v1::ListHeldResponse>, Status> {
        let message = request.get_ref();
        let (requests, (actor, position)) = self.begin_read_with_view(&request, message.read.as_ref()).await?;
        let (size, token) = convert::parse_page(message.page.as_ref()).map_err(to_status)?;
        let category = convert_held::requested_held_item_kind(message);
        let listed = Imports::new(&requests).list_held_items(&actor, category, message.source.as_deref(), &token, size).await;
        let (items, next) = listed.map_err(to_status)?;
let as_of = convert::position_to_wire(&position, self.requests.node());
        let items = items.into_iter().map(records::convert::held_item_to_wire).collect();
        Ok(Response::new(v1::ListHeldResponse { as_of, items, next_page_token: next.into() }))
    }

    async fn get_source(&self, request: Request<v1::GetSourceRequest>) -> Result<Response<v1::GetSourceResponse>, Status> {
        let of = convert_held::parse_source_selector(request.get_ref()).map_err(to_status)?;
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let source = Imports::new(&requests).read_import_source(&actor, of).await.map_err(to_status)?;
        Ok(Response::new(convert_held::source_to_wire(source, convert::position_to_wire(&position, self.requests.node()))))
    }

    async fn note_source(&self, request: Request<v1::NoteSourceRequest>) -> Result<Response<v1::NoteSourceResponse>, Status> {
        let who = caller_of(&request)?;
let message = request.get_ref();
        let header = convert::parse_header(message.header.as_ref(), self.requests.clock().now()).map_err(to_status)?;
        let (note, notes) = convert_held::parse_source_note(message).map_err(to_status)?;
        let request_bytes = prost::Message::encode_to_vec(message);
        let written = Box::pin(Imports::new(&self.requests).update_import_source(&who, header, &request_bytes, note, notes)).await;
        Ok(Response::new(v1::NoteSourceResponse { outcome: convert::outcome_to_wire(written.map_err(to_status)?) }))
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
        let who = caller_of(request)?;
        let header = convert::parse_header(header, self.requests.clock().now()).map_err(to_status)?;
        let request_bytes = request.get_ref().encode_to_vec();
        let written = Imports::new(&self.requests)
            .write_for_import(&who, header, method, &request_bytes, draft.map_err(to_status)?)
            .await;
        Ok(convert::outcome_to_wire(written.map_err(to_status)?))
    }
}
