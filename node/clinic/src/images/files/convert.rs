//! Converts lists and withdrawals of files between protobuf messages and the rules' types.

use super::list::{FileOwner, FilesQuery, ListedFile};
use crate::grpc::convert;
use crate::grpc::convert::Checked;
use crate::grpc::validate::{REASON_CHARS_MAX, line};
use crate::images::convert::{cursor, wire_image_with_details};
use crate::pipeline::{Draft, Requests};
use plantao_node_rules::clinic::images::{ReinstateFile, WithdrawFile};
use plantao_node_rules::{ClusterTime, Command};
use plantao_proto::public::v1;
use plantao_proto::public::v1::list_files_request::Of;
use plantao_text::Phrase;

pub(super) fn withdrawal_draft(request: &v1::WithdrawFileRequest) -> Checked<Draft> {
    let reason = line("reason", &request.reason, 1, REASON_CHARS_MAX)?;
    Ok(Draft::WithdrawFile(convert::image_id("file_id", &request.file_id)?, reason))
}

pub(super) fn removal_draft(request: &v1::RemoveFileRequest) -> Checked<Draft> {
    let image = convert::image_id("file_id", &request.file_id)?;
    Ok(Draft::Plain(Command::WithdrawFile(WithdrawFile { image, reason: None })))
}

pub(super) fn restoration_draft(request: &v1::RestoreFileRequest) -> Checked<Draft> {
    let image = convert::image_id("file_id", &request.file_id)?;
    Ok(Draft::Plain(Command::ReinstateFile(ReinstateFile { image })))
}

pub(super) fn query(request: &v1::ListFilesRequest) -> Checked<FilesQuery> {
    let of = match &request.of {
        Some(Of::ImagesOfPatientId(id)) => FileOwner::Images(convert::patient_id("images_of_patient_id", id)?),
        Some(Of::DocumentsOfPatientId(id)) => FileOwner::Documents(convert::patient_id("documents_of_patient_id", id)?),
        Some(Of::DocumentsOfUnitId(id)) => FileOwner::Unit(convert::unit_id("documents_of_unit_id", id)?),
        None => return convert::invalid("of", Phrase("request-missing")),
    };
    let (limit, token) = convert::page(request.page.as_ref())?;
    let order = convert::order(request.newest_first);
    Ok(FilesQuery { of, withdrawn: request.withdrawn, order, after: cursor(&token)?, limit })
}

pub(super) fn wire_file(file: ListedFile, requests: &Requests) -> Checked<v1::File> {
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
            ..wire_image_with_details(id, &row, content.as_ref(), requests)?
        }),
        sender_name: sender,
        closed_code: closed.map_or(0, |rejection| rejection.code()),
        withdrawal,
    })
}
