//! Imports: what the network has for the items of a source, the writes that only an import makes, their list and their undo.

mod convert_imports;

pub(super) use convert_imports::put_draft;

use super::{PublicServices, caller, convert, refuse, writes};
use plantao_node_data::requests::Error;
use plantao_node_data::requests::imports::{ImportDraft, UndoMode};
use plantao_proto::public::v1;
use tonic::{Request, Response, Status};

writes! {
    v1::import_service_server::ImportService;
    note_import: NoteImportRequest -> NoteImportResponse, "NoteImport", convert_imports::note_draft;
    note_objection: NoteObjectionRequest -> NoteObjectionResponse, "NoteObjection", convert_imports::objection_draft;
    note_label: NoteLabelRequest -> NoteLabelResponse, "NoteLabel", convert_imports::label_draft;
    ;
    async fn compare_items(
        &self,
        request: Request<v1::CompareItemsRequest>,
    ) -> Result<Response<v1::CompareItemsResponse>, Status> {
        let (source, queries) = convert_imports::queries(request.get_ref()).map_err(refuse)?;
        let (actor, reading) = self.begin(&request, request.get_ref().read.as_ref()).await?;
        let comparison = self.0.compare_items(&actor, source, queries).await.map_err(refuse)?;
        let as_of = convert::as_of(&reading, self.0.node());
        Ok(Response::new(v1::CompareItemsResponse { as_of, ..convert_imports::comparison(comparison, &actor) }))
    }

    async fn put_appointment(
        &self,
        request: Request<v1::PutAppointmentRequest>,
    ) -> Result<Response<v1::PutAppointmentResponse>, Status> {
        let (header, draft) = (request.get_ref().header.as_ref(), put_draft(request.get_ref()));
        let outcome = self.write_for_import(&request, header, "PutAppointment", draft).await?;
        Ok(Response::new(v1::PutAppointmentResponse { outcome }))
    }

    async fn retract_item(
        &self,
        request: Request<v1::RetractItemRequest>,
    ) -> Result<Response<v1::RetractItemResponse>, Status> {
        let (header, draft) = (request.get_ref().header.as_ref(), convert_imports::retraction_draft(request.get_ref()));
        let outcome = self.write_for_import(&request, header, "RetractItem", draft).await?;
        Ok(Response::new(v1::RetractItemResponse { outcome }))
    }

    async fn list_imports(
        &self,
        request: Request<v1::ListImportsRequest>,
    ) -> Result<Response<v1::ListImportsResponse>, Status> {
        let (actor, reading) = self.begin(&request, request.get_ref().read.as_ref()).await?;
        let (size, token) = convert::page(request.get_ref().page.as_ref()).map_err(refuse)?;
        let after = convert_imports::import_cursor(&token).map_err(refuse)?;
        let page = self.0.list_imports(&actor, after, size).await.map_err(refuse)?;
        let (as_of, now) = (convert::as_of(&reading, self.0.node()), self.0.consensus().time());
        Ok(Response::new(v1::ListImportsResponse { as_of, ..convert_imports::imports(page, now) }))
    }

    async fn undo_import(
        &self,
        request: Request<v1::UndoImportRequest>,
    ) -> Result<Response<v1::UndoImportResponse>, Status> {
        let message = request.get_ref();
        let import = convert::import_id("import_id", &message.import_id).map_err(refuse)?;
        let after = convert::optional(&message.token, convert_imports::item_cursor).map_err(refuse)?;
        let mode = if message.dry_run { UndoMode::Count } else { UndoMode::Apply };
        let (actor, _) = self.begin(&request, None).await?;
        let part = Box::pin(self.0.undo_import(&actor, import, mode, after)).await.map_err(refuse)?;
        Ok(Response::new(convert_imports::undo_part(part)))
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
        let (who, header) = (caller(request)?, convert::header(header, self.0.clock().now()).map_err(refuse)?);
        let canonical = request.get_ref().encode_to_vec();
        let written = self.0.write_for_import(&who, header, method, &canonical, draft.map_err(refuse)?).await;
        Ok(convert::outcome(written.map_err(refuse)?))
    }
}
