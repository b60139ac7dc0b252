//! The public service that takes many writes in one call.

use super::Batches;
use crate::batches::write::BatchDraft;
use crate::drafts::Drafts;
use crate::grpc::{PublicServices, caller_allowing_token, convert, header_of, to_status};
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};
use prost::Message as _;
use tonic::Status;

impl rpc::public::BatchService for PublicServices {
    async fn write_batch(&self, request: call::WriteBatch) -> Reply<v1::WriteBatchResponse> {
        let caller = caller_allowing_token(&request)?;
        let message = request.get_ref();
        let header = header_of(&self.requests, message)?;
        let grouping = super::convert::parse_grouping(message)?;
        let draft = |(number, write)| {
            super::convert::parse_batch_write(write).map_err(|error| with_write_position(number, &to_status(error)))
        };
        let drafts = message.writes.iter().enumerate().map(draft).collect::<Result<Vec<_>, Status>>()?;
        let batches = Batches::new(&self.requests);
        let answers = batches.write_batch(&caller, header, &message.encode_to_vec(), grouping, &drafts).await?;
        let mut outcomes = Vec::with_capacity(drafts.len());
        for (written, draft) in answers.into_iter().zip(&drafts) {
            let is_kept = match draft {
                BatchDraft::Write(draft) if convert::is_unchanged(&written) => {
                    Drafts::new(&self.requests).has_same_content(written.index, draft).await
                }
                _ => None,
            };
            outcomes.extend(convert::compared_outcome_to_wire(written, is_kept));
        }
        Ok(v1::WriteBatchResponse { outcomes })
    }
}

/// Adds to `status` the position of the failed write in its batch, counted from 0.
fn with_write_position(number: usize, status: &Status) -> Status {
    let message = format!("{} (in writes[{number}])", status.message());
    Status::with_metadata(status.code(), message, status.metadata().clone())
}
