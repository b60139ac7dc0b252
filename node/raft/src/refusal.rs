//! Builds the error that every listener of a node returns: a gRPC status with an error code and advice.

use bytes::Bytes;
use plantao_proto::refusal::{CODE_KEY, HELP_KEY, NOT_DONE, OUTCOME_KEY};
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Code, Status};

/// The status of a failed call. `is_not_done` tells the client that the request certainly had no effect.
pub fn error_status(grpc: Code, text: String, code: u16, help: &str, is_not_done: bool) -> Status {
    let mut metadata = MetadataMap::new();
    metadata.insert(CODE_KEY, MetadataValue::from(code));
    metadata.insert_bin(HELP_KEY, MetadataValue::from_bytes(help.as_bytes()));
    if is_not_done {
        metadata.insert(OUTCOME_KEY, MetadataValue::from_static(NOT_DONE));
    }
    Status::with_details_and_metadata(grpc, text, Bytes::new(), metadata)
}
