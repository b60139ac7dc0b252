//! Converts lists and withdrawals of files between protobuf messages and the rules' types.

use super::list::{FileOwner, FilesQuery, ListedFile};
use crate::grpc::convert;
use crate::grpc::convert::ApiResult;
use crate::grpc::validate::{REASON_CHARS_MAX, check_single_line_text};
use crate::images::convert::{detailed_image_to_wire, parse_cursor};
use crate::pipeline::{Draft, Requests};
use plantao_node_rules::clinic::images::{ReinstateFile, WithdrawFile};
use plantao_node_rules::{ClusterTime, Command};
use plantao_proto::public::v1;
use plantao_proto::public::v1::list_files_request::Of;
use plantao_text::Phrase;

pub(super) fn withdrawal_draft(request: &v1::WithdrawFileRequest) -> ApiResult<Draft> {
    let reason = check_single_line_text("reason", &request.reason, 1, REASON_CHARS_MAX)?;
    Ok(Draft::WithdrawFile(convert::image_id("file_id", &request.file_id)?, reason))
}

pub(super) fn removal_draft(request: &v1::RemoveFileRequest) -> ApiResult<Draft> {
    let image = convert::image_id("file_id", &request.file_id)?;
    Ok(Draft::Plain(Command::WithdrawFile(WithdrawFile { image, reason: None })))
}

pub(super) fn restoration_draft(request: &v1::RestoreFileRequest) -> ApiResult<Draft> {
    let image = convert::image_id("file_id", &request.file_id)?;
    Ok(Draft::Plain(Command::ReinstateFile(ReinstateFile { image })))
}

pub(super) fn parse_query(request: &v1::ListFilesRequest) -> ApiResult<FilesQuery> {
    let of = match &request.of {
        Some(Of::ImagesOfPatientId(id)) => FileOwner::Images(convert::patient_id("images_of_patient_id", id)?),
        Some(Of::DocumentsOfPatientId(id)) => FileOwner::Documents(convert::patient_id("documents_of_patient_id", id)?),
        Some(Of::DocumentsOfUnitId(id)) => FileOwner::Unit(convert::unit_id("documents_of_unit_id", id)?),
        None => return convert::invalid("of", Phrase("request-missing")),
    };
    let (limit, token) = convert::parse_page(request.page.as_ref())?;
    let order = convert::list_order(request.newest_first);
    Ok(FilesQuery { owner: of, withdrawn: request.withdrawn, order, after: parse_cursor(&token)?, limit })
}

pub(super) fn file_to_wire(file: ListedFile, requests: &Requests) -> ApiResult<v1::File> {
    let ListedFile { id, row, content, blocked_by: closed, sender, withdrawer, reason } = file;
    let withdrawal = row.withdrawal.as_ref().map(|withdrawal| v1::FileWithdrawal {
        at_ms: withdrawal.at.millis(),
        by_name: withdrawer,
        reason,
        restorable_until_ms: row.restorable_until().map_or(0, ClusterTime::millis),
    });
    Ok(v1::File {
        stored: Some(v1::Image {
            document: Default::default(),
            ..detailed_image_to_wire(id, &row, content.as_ref(), requests)?
        }),
        sender_name: sender,
        closed_code: closed.map_or(0, |rejection| rejection.code()),
        withdrawal,
    })
}
