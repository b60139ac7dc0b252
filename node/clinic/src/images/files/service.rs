//! Lists, withdraws and restores images and documents.

use super::convert::{file_to_wire, parse_query, removal_draft, restoration_draft, withdrawal_draft};
use crate::grpc::convert::ApiResult;
use crate::grpc::{PublicServices, convert, to_status};
use crate::images::Files;
use crate::writes;
use plantao_proto::public::v1;
use tonic::{Request, Response, Status};

writes! {
    FileService for PublicServices;
    withdraw_file: WithdrawFileRequest -> WithdrawFileResponse, "WithdrawFile", withdrawal_draft;
    remove_file: RemoveFileRequest -> RemoveFileResponse, "RemoveFile", removal_draft;
    restore_file: RestoreFileRequest -> RestoreFileResponse, "RestoreFile", restoration_draft;
    ;
    async fn list_files(
        &self,
        request: Request<v1::ListFilesRequest>,
    ) -> Result<Response<v1::ListFilesResponse>, Status> {
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let query = parse_query(request.get_ref()).map_err(to_status)?;
        let page = Files::new(&requests).read_page(&actor, query).await.map_err(to_status)?;
        let files = page.files.into_iter().map(|file| file_to_wire(file, &requests));
        let next = page.next.map(|next| convert::encode_page_token(next.at, next.image.as_bytes()));
        Ok(Response::new(v1::ListFilesResponse {
            as_of: convert::position_to_wire(&position, requests.node()),
            files: files.collect::<ApiResult<_>>().map_err(to_status)?,
            next_page_token: next.unwrap_or_default(),
        }))
    }
}
