//! The public service for imports: comparing a source's items with stored data, import-only writes, listing and undoing.

use super::convert::{put_booking_draft, retraction_draft};
use plantao_proto::rpc::WriteRequest;

use super::{ImportDraft, Imports, UndoMode, convert_held, convert_origins};
use crate::grpc::{PublicServices, caller_of, convert, header_of};
use crate::pipeline::Error;
use crate::records;
use crate::writes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};
use tonic::Request;

impl rpc::public::ImportService for PublicServices {
    writes! {
        note_import: NoteImportRequest => super::convert::import_note_draft;
        note_objection: NoteObjectionRequest => super::convert::photo_objection_draft;
        note_label: NoteLabelRequest => super::convert::patient_label_draft;
    }

    async fn compare_items(&self, request: call::CompareItems) -> Reply<v1::CompareItemsResponse> {
        let (source, queries) = super::convert::parse_queries(request.get_ref())?;
        let (actor, as_of) = self.begin_read(&request).await?;
        let comparison = Imports::new(&self.requests).compare_items(&actor, source, queries).await?;
        Ok(v1::CompareItemsResponse { as_of, ..super::convert::comparison_to_wire(comparison, &actor) })
    }

    async fn put_appointment(&self, request: call::PutAppointment) -> Reply<v1::PutAppointmentResponse> {
        Ok(v1::PutAppointmentResponse { outcome: self.write_for_import(&request, put_booking_draft).await? })
    }

    async fn retract_item(&self, request: call::RetractItem) -> Reply<v1::RetractItemResponse> {
        Ok(v1::RetractItemResponse { outcome: self.write_for_import(&request, retraction_draft).await? })
    }

    async fn list_imports(&self, request: call::ListImports) -> Reply<v1::ListImportsResponse> {
        let (actor, as_of) = self.begin_read(&request).await?;
        let (size, token) = convert::parse_page(request.get_ref().page.as_ref())?;
        let after = super::convert::parse_import_cursor(&token)?;
        let page = Imports::new(&self.requests).list_imports(&actor, after, size).await?;
        let now = self.requests.consensus().cluster_time();
        Ok(v1::ListImportsResponse { as_of, ..super::convert::imports_to_wire(page, now) })
    }

    async fn undo_import(&self, request: call::UndoImport) -> Reply<v1::UndoImportResponse> {
        let message = request.get_ref();
        let import = convert::import_id("import_id", &message.import_id)?;
        let after = convert::parse_optional(&message.token, super::convert::parse_item_cursor)?;
        let mode = if message.dry_run { UndoMode::Count } else { UndoMode::Apply };
        let (actor, _) = self.begin_default_read(&request).await?;
        let part = Box::pin(Imports::new(&self.requests).undo_import(&actor, import, mode, after)).await?;
        Ok(super::convert::undo_part_to_wire(part))
    }

    async fn hold_items(&self, request: call::HoldItems) -> Reply<v1::HoldItemsResponse> {
        let import = convert::import_id("import_id", &request.get_ref().import_id)?;
        let drafts = convert_held::parse_held_items(request.get_ref())?;
        let (actor, _) = self.begin_default_read(&request).await?;
        Box::pin(Imports::new(&self.requests).hold_for_review(&actor, import, drafts)).await?;
        Ok(v1::HoldItemsResponse {})
    }

    async fn note_origins(&self, request: call::NoteOrigins) -> Reply<v1::NoteOriginsResponse> {
        let message = request.get_ref();
        let import = convert::import_id("import_id", &message.import_id)?;
        let drafts = convert_origins::parse_import_origins(message)?;
        let erased = convert_origins::parse_foreign_erasures(message)?;
        let (actor, _) = self.begin_default_read(&request).await?;
        Box::pin(Imports::new(&self.requests).record_origins(&actor, import, drafts, erased)).await?;
        Ok(v1::NoteOriginsResponse {})
    }

    async fn settle_held(&self, request: call::SettleHeld) -> Reply<v1::SettleHeldResponse> {
        let (verdict, keys) = convert_held::parse_verdict_and_keys(request.get_ref())?;
        let (actor, _) = self.begin_default_read(&request).await?;
        Box::pin(Imports::new(&self.requests).resolve_held(&actor, verdict, keys)).await?;
        Ok(v1::SettleHeldResponse {})
    }

    async fn list_held(&self, request: call::ListHeld) -> Reply<v1::ListHeldResponse> {
        let message = request.get_ref();
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let (size, token) = convert::parse_page(message.page.as_ref())?;
        let category = convert_held::requested_held_item_kind(message);
        let source = message.source.as_deref();
        let (items, next) = Imports::new(&requests).list_held_items(&actor, category, source, &token, size).await?;
        let items = items.into_iter().map(records::convert::held_item_to_wire).collect();
        Ok(v1::ListHeldResponse { as_of, items, next_page_token: next.into() })
    }

    async fn get_source(&self, request: call::GetSource) -> Reply<v1::GetSourceResponse> {
        let of = convert_held::parse_source_selector(request.get_ref())?;
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let source = Imports::new(&requests).read_import_source(&actor, of).await?;
        Ok(convert_held::source_to_wire(source, as_of))
    }

    async fn note_source(&self, request: call::NoteSource) -> Reply<v1::NoteSourceResponse> {
        let who = caller_of(&request)?;
        let message = request.get_ref();
        let header = header_of(&self.requests, message)?;
        let (note, notes) = convert_held::parse_source_note(message)?;
        let request_bytes = prost::Message::encode_to_vec(message);
        let imports = Imports::new(&self.requests);
        let written = Box::pin(imports.update_import_source(&who, header, &request_bytes, note, notes)).await?;
        Ok(v1::NoteSourceResponse { outcome: convert::outcome_to_wire(written) })
    }
}

impl PublicServices {
    async fn write_for_import<T: WriteRequest>(
        &self,
        request: &Request<T>,
        parse: fn(&T) -> Result<ImportDraft, Error>,
    ) -> Reply<Option<v1::WriteOutcome>> {
        let who = caller_of(request)?;
        let message = request.get_ref();
        let header = header_of(&self.requests, message)?;
        let imports = Imports::new(&self.requests);
        let written =
            imports.write_for_import(&who, header, T::METHOD, &message.encode_to_vec(), parse(message)?).await?;
        Ok(convert::outcome_to_wire(written))
    }
}
