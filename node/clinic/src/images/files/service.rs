//! Lists, withdraws and restores images and documents.

use super::convert::{file_to_wire, parse_query, removal_draft, restoration_draft, withdrawal_draft};
use crate::grpc::convert::ApiResult;
use crate::grpc::{PublicServices, convert};
use crate::images::Files;
use crate::writes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};

impl rpc::public::FileService for PublicServices {
    writes! {
        withdraw_file: WithdrawFileRequest => withdrawal_draft;
        remove_file: RemoveFileRequest => removal_draft;
        restore_file: RestoreFileRequest => restoration_draft;
    }

    async fn list_files(&self, request: call::ListFiles) -> Reply<v1::ListFilesResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let query = parse_query(request.get_ref())?;
        let page = Files::new(&requests).read_page(&actor, query).await?;
        let files = page.files.into_iter().map(|file| file_to_wire(file, &requests));
        let next = page.next.map(|next| convert::encode_page_token(next.at, next.image.as_bytes()));
        Ok(v1::ListFilesResponse {
            as_of,
            files: files.collect::<ApiResult<_>>()?,
            next_page_token: next.unwrap_or_default(),
        })
    }
}
