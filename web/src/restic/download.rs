//! Serves restic's lists and files. An error midway aborts the response, so restic never takes a part for the whole.

use super::request::RequestedRange;
use super::{Repository, ResticError};
use axum::body::{Body, Bytes};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use data_encoding::HEXLOWER;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use plantao_client::Error;
use plantao_proto::public::v1;

const VERSION_1: &str = "application/vnd.x.restic.rest.v1";
const VERSION_2: &str = "application/vnd.x.restic.rest.v2";
const OCTET_STREAM: &str = "application/octet-stream";
const CHUNK_BYTES: u64 = 1 << 20;
/// The number of chunks that are prefetched for each file. restic reads several files at a time.
const PREFETCHED_CHUNKS: usize = 2;

impl Repository {
    /// Version 1 of the protocol lists only names, and version 2 sizes too.
    pub(super) async fn list_files(
        self,
        kind: v1::RepositoryFileKind,
        headers: &HeaderMap,
    ) -> Result<Response, ResticError> {
        let has_sizes = headers.get("accept").is_some_and(|accept| accept == VERSION_2);
        let first = self.list_files_page(kind, Bytes::new()).await?;
        let further = stream::try_unfold(first.next_page_token.clone(), move |token| {
            let repository = self.clone();
            async move {
                if token.is_empty() {
                    return Ok::<_, Error>(None);
                }
                let page = repository.list_files_page(kind, token).await?;
                Ok(Some((page.files, page.next_page_token)))
            }
        });
        let mut separator = "";
        let entries = stream::iter([Ok(first.files)]).chain(further).map_ok(move |files| {
            let entry = |file: &v1::ListedRepositoryFile| {
                let before = std::mem::replace(&mut separator, ",");
                let name = HEXLOWER.encode(&file.name);
                match has_sizes {
                    true => format!(r#"{before}{{"name":"{name}","size":{}}}"#, file.bytes),
                    false => format!(r#"{before}"{name}""#),
                }
            };
            files.iter().map(entry).collect::<String>()
        });
        let [open, close] = ["[", "]"].map(|sign| stream::iter([Ok(sign.to_owned())]));
        let content_type = [("content-type", if has_sizes { VERSION_2 } else { VERSION_1 })];
        Ok((content_type, Body::from_stream(open.chain(entries).chain(close))).into_response())
    }

    pub(super) async fn list_files_page(
        &self,
        kind: v1::RepositoryFileKind,
        page_token: Bytes,
    ) -> Result<v1::ListRepositoryResponse, Error> {
        let request = v1::ListRepositoryRequest { access: Some(self.access.clone()), kind: kind.into(), page_token };
        self.node.list_repository(request).await
    }

    pub(super) async fn file_size_response(self, file: v1::RepositoryFile) -> Result<Response, ResticError> {
        let bytes = self.read_range(file, 0, 0).await?.bytes;
        Ok([("content-type", OCTET_STREAM.to_owned()), ("content-length", bytes.to_string())].into_response())
    }

    pub(super) async fn download_file(
        self,
        file: v1::RepositoryFile,
        headers: &HeaderMap,
    ) -> Result<Response, ResticError> {
        let requested_range = headers.get("range").and_then(|range| RequestedRange::parse(range.to_str().ok()?));
        let wanted = match requested_range.unwrap_or(RequestedRange::Between(0, u64::MAX)) {
            last @ RequestedRange::Last(_) => {
                last.clamp_to_file(self.clone().read_range(file.clone(), 0, 0).await?.bytes)
            }
            between => between.clamp_to_file(u64::MAX),
        };
        let first = self.clone().read_range(file.clone(), wanted.start, wanted.end - wanted.start).await?;
        let start = wanted.start;
        let end = wanted.end.min(first.bytes);
        if start >= end {
            return Err(ResticError::PAST_THE_END);
        }
        let further = stream::iter((start + first.data.len() as u64..end).step_by(CHUNK_BYTES as usize))
            .map(move |offset| self.clone().read_range(file.clone(), offset, end - offset))
            .buffered(PREFETCHED_CHUNKS)
            .map_ok(|read| read.data);
        let body = Body::from_stream(stream::iter([Ok(first.data)]).chain(further));
        let head = [("content-type", OCTET_STREAM.to_owned()), ("content-length", (end - start).to_string())];
        let range = [("content-range", format!("bytes {start}-{}/{}", end - 1, first.bytes))];
        Ok(match requested_range {
            Some(_) => (StatusCode::PARTIAL_CONTENT, head, range, body).into_response(),
            None => (head, body).into_response(),
        })
    }

    async fn read_range(
        self,
        file: v1::RepositoryFile,
        offset: u64,
        length: u64,
    ) -> Result<v1::ReadRepositoryFileResponse, Error> {
        let request = v1::ReadRepositoryFileRequest { access: Some(self.access), file: Some(file), offset, length };
        self.node.read_repository_file(request).await
    }
}
