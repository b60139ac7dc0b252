//! Converts the writes of a batch, with the same validation as when each write is sent alone.

use crate::agenda;
use crate::batches::write::BatchDraft;
use crate::grpc::convert::invalid;
use crate::imports::convert::put_booking_draft;
use crate::patients;
use crate::pipeline::Error;
use crate::records;
use plantao_node_rules::command::{Batch, BatchGrouping};
use plantao_proto::limits;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::{self, BatchMode};
use plantao_text::Phrase;

const _: () = assert!(limits::BATCH_WRITES_MAX == Batch::PARTS_MAX);
const _: () = assert!(limits::BATCH_BYTES_MAX == plantao_node_rules::codec::ENTRY_BYTES_MAX);

/// Parses the batch's mode. Also checks the batch's size, as far as that is known before encryption.
pub(super) fn parse_grouping(request: &v1::WriteBatchRequest) -> Result<BatchGrouping, Error> {
    if !(1..=Batch::PARTS_MAX).contains(&request.writes.len()) {
        return invalid("writes", Phrase("service-must-1-to-256"));
    }
    if prost::Message::encoded_len(request) > limits::BATCH_BYTES_MAX {
        return invalid("writes", Phrase("request-too-large-for-one-log-entry"));
    }
    match request.mode() {
        BatchMode::Each => Ok(BatchGrouping::Each),
        BatchMode::AllOrNothing => Ok(BatchGrouping::AllOrNothing),
        BatchMode::Unspecified => invalid("mode", Phrase("request-missing")),
    }
}

pub(super) fn parse_batch_write(write: &v1::BatchWrite) -> Result<BatchDraft, Error> {
    let Some(write) = &write.write else { return invalid("write", Phrase("request-missing")) };
    let (header, draft) = match write {
        Write::RegisterPatient(request) => (&request.header, patients::convert::patient_draft(request)?),
        Write::AmendPatient(request) => (&request.header, patients::convert::amend_patient_draft(request)?),
        Write::Book(request) => (&request.header, agenda::convert::book_draft(request)?),
        Write::MoveAppointment(request) => (&request.header, agenda::convert::move_draft(request)?),
        Write::ChangeAppointmentState(request) => (&request.header, agenda::convert::state_change_draft(request)?),
        Write::AmendAppointment(request) => (&request.header, agenda::convert::amendment_draft(request)?),
        Write::AddRecord(request) => (&request.header, records::convert::record_draft(request)?),
        Write::AmendRecord(request) => (&request.header, records::convert::amend_record_draft(request)?),
        Write::WithdrawRecord(request) => (&request.header, records::convert::withdraw_record_draft(request)?),
        Write::GrantConsent(request) => (&request.header, patients::consents::convert::consent_draft(request)?),
        Write::RevokeConsent(request) => (&request.header, patients::consents::convert::revoke_consent_draft(request)?),
        Write::PutAppointment(request) => {
            return refuse_per_write_header(request.header.as_ref(), BatchDraft::Import(put_booking_draft(request)?));
        }
    };
    refuse_per_write_header(header.as_ref(), BatchDraft::Write(draft))
}

/// Rejects a write with its own header, because the client would wrongly rely on that request id for a retry.
fn refuse_per_write_header(header: Option<&v1::RequestHeader>, draft: BatchDraft) -> Result<BatchDraft, Error> {
    header.map_or(Ok(draft), |_| invalid("header", Phrase("service-belongs-to-batch")))
}
