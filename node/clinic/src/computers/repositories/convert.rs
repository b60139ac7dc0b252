//! Converts the messages about restic repositories.

use super::{RepositoryError, ResticAccess};
use crate::grpc::convert::{ApiResult, invalid};
use crate::map_variants;
use crate::pipeline::Error;
use plantao_node_rules::security::computers::{FileKind, FileName, ResticServerRow};
use plantao_node_rules::{ClusterTime, Rejection};
use plantao_proto::public::v1;
use plantao_proto::refusal::refusal_status;
use plantao_text::Phrase;
use tonic::{Code, Status};

/// This limit exceeds every account name, and is short enough for a row's key.
const USER_BYTES_MAX: usize = 64;

pub(super) fn parse_access(access: Option<v1::RepositoryAccess>) -> ResticAccess {
    let v1::RepositoryAccess { repository, user, password, as_of_ms, reports, installation } =
        access.unwrap_or_default();
    let as_of = (as_of_ms != 0).then(|| ClusterTime::saturating_from_millis(as_of_ms));
    let user = if user.len() <= USER_BYTES_MAX { user } else { String::new() };
    let digest = (!installation.is_empty()).then(|| plantao_node_rules::base::digest::of_bytes(&installation));
    let installation = digest.and_then(|digest| digest.first_chunk().copied()).map(u64::from_be_bytes);
    ResticAccess { as_of, repository, user, password, reports, installation }
}

pub(super) fn parse_snapshot_prefix(snapshot: &[u8]) -> ApiResult<&[u8]> {
    let is_id = (4..=32).contains(&snapshot.len());
    is_id.then_some(snapshot).ok_or(Error::Invalid { field: "snapshot", why: Phrase("service-must-4-to-32-bytes") })
}

pub(super) fn parse_restic_server(offer: v1::OfferRepositoriesRequest) -> ResticServerRow {
    ResticServerRow { address: offer.address, ca_pem: offer.ca_pem }
}

pub(super) fn parse_file_kind(kind: v1::RepositoryFileKind) -> ApiResult<FileKind> {
    Ok(map_variants!(kind, v1::RepositoryFileKind => FileKind { Config, Key, Lock, Snapshot, Index, Pack },
        v1::RepositoryFileKind::Unspecified => return invalid("kind", Phrase("request-missing"))))
}

pub(super) fn parse_file_name(file: Option<v1::RepositoryFile>) -> ApiResult<FileName> {
    let file = file.unwrap_or_default();
    match (parse_file_kind(file.kind())?, <[u8; 32]>::try_from(&*file.name)) {
        (kind @ FileKind::Config, _) if file.name.is_empty() => Ok(FileName { kind, sha256: [0; 32] }),
        (kind, Ok(sha256)) if kind != FileKind::Config => Ok(FileName { kind, sha256 }),
        _ => invalid("file.name", Phrase("service-must-32-bytes-and-empty")),
    }
}

impl From<RepositoryError> for Status {
    /// The client library retries `Unavailable`, and no other code.
    fn from(error: RepositoryError) -> Self {
        let grpc = match error {
            RepositoryError::Storage(error) => return crate::images::service::to_status(error),
            RepositoryError::WrongPassword => Code::Unauthenticated,
            RepositoryError::DigestMismatch | RepositoryError::Refused(Rejection::Invalid { .. }) => {
                Code::InvalidArgument
            }
            RepositoryError::NoSuchFile => Code::NotFound,
            // The members or their stores changed during the file's upload.
            RepositoryError::Refused(
                Rejection::Unknown { .. } | Rejection::StoreRefused | Rejection::ReceiptRefused | Rejection::WrongStage,
            ) => Code::Unavailable,
            RepositoryError::OtherRepository
            | RepositoryError::ReadOnly
            | RepositoryError::SecondWriter
            | RepositoryError::Refused(_)
            | RepositoryError::NoRoom => Code::PermissionDenied,
        };
        refusal_status(grpc, &error, error.code())
    }
}
