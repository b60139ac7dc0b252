//! Signs and sends the S3 calls that `object_store` has no method for.

use super::{BoxError, RETRIES_MAX, xml};
use crate::archive::format::sums::sha256;
use bytes::Bytes;
use data_encoding::BASE64;
use futures_util::TryStreamExt as _;
use http::{Method, StatusCode};
use object_store::aws::{AwsAuthorizer, AwsCredentialProvider};
use object_store::client::{HttpClient, HttpRequestBody};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use plantao_text::{Phrase, Text, text};
use std::time::Duration;

/// The longest response is a page of 1,000 versions, each with a key of up to 1 KiB.
const ANSWER_BYTES_MAX: usize = 8 << 20;
const FIRST_RETRY_AFTER: Duration = Duration::from_millis(100);

/// Why an S3 call failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum CallError {
    /// The server refused the call. `code` is its S3 error code.
    #[error("{}", text!("client-call-refused", status = status.as_u16(), code))]
    Refused { status: StatusCode, code: String },
    #[error("{0}")]
    Unanswered(BoxError),
}

impl CallError {
    /// Whether a retry is useless: the access key lacks a permission, or the provider does not implement the call.
    pub(super) fn is_permanent(&self) -> bool {
        matches!(self, Self::Refused { status, .. } if *status == StatusCode::NOT_IMPLEMENTED
            || (status.is_client_error() && *status != StatusCode::TOO_MANY_REQUESTS))
    }

    /// Whether the S3 error code contains `word`.
    pub(super) fn code_contains(&self, word: &str) -> bool {
        matches!(self, Self::Refused { code, .. } if code.contains(word))
    }
}

pub(super) struct S3Api {
    /// The bucket's URL.
    pub(super) url: String,
    pub(super) region: String,
    pub(super) credentials: AwsCredentialProvider,
    pub(super) client: HttpClient,
}

impl S3Api {
    /// Sends a GET request for the object `key`, or for the bucket if `key` is empty.
    pub(super) async fn get(&self, key: &str, query: &[(&str, &str)]) -> Result<String, CallError> {
        self.send_with_retries(Method::GET, &self.uri(key, query), Bytes::new()).await
    }

    pub(super) async fn put(&self, key: &str, query: &[(&str, &str)], xml: String) -> Result<(), CallError> {
        self.send_with_retries(Method::PUT, &self.uri(key, query), xml.into()).await.map(drop)
    }

    fn uri(&self, key: &str, query: &[(&str, &str)]) -> String {
        let parts = key.split('/').filter(|part| !part.is_empty());
        let path: String = parts.map(|part| format!("/{}", percent_encode(part))).collect();
        let query = Vec::from_iter(query.iter().map(|(name, value)| format!("{name}={}", percent_encode(value))));
        format!("{}{path}?{}", self.url, query.join("&"))
    }

    async fn send_with_retries(&self, method: Method, uri: &str, body: Bytes) -> Result<String, CallError> {
        let mut retries = 0;
        loop {
            let error = match self.send(method.clone(), uri, body.clone()).await {
                Ok((status, answer)) if status.is_success() => return Ok(answer),
                Ok((status, answer)) => {
                    CallError::Refused { status, code: xml::display_text(&answer, "Code").unwrap_or_default() }
                }
                Err(error) => CallError::Unanswered(error),
            };
            if error.is_permanent() || retries == RETRIES_MAX {
                return Err(error);
            }
            tokio::time::sleep(FIRST_RETRY_AFTER * (1 << retries)).await;
            retries += 1;
        }
    }

    async fn send(&self, method: Method, uri: &str, body: Bytes) -> Result<(StatusCode, String), BoxError> {
        let mut request = http::Request::builder().method(method).uri(uri);
        if !body.is_empty() {
            // S3 refuses to change an object lock if the request has no checksum.
            request = request
                .header(http::header::CONTENT_TYPE, "application/xml")
                .header("x-amz-sdk-checksum-algorithm", "SHA256")
                .header("x-amz-checksum-sha256", BASE64.encode(&sha256(&body)));
        }
        let mut request = request.body(HttpRequestBody::from(body))?;
        let credential = self.credentials.get_credential().await?;
        AwsAuthorizer::new(&credential, "s3", &self.region).try_authorize(&mut request, None)?;
        let response = self.client.execute(request).await?;
        let status = response.status();
        let mut pieces = response.into_body().bytes_stream();
        let mut answer = Vec::new();
        while let Some(piece) = pieces.try_next().await? {
            answer.extend_from_slice(&piece);
            if answer.len() > ANSWER_BYTES_MAX {
                return Err(Text::from(Phrase("client-answer-of-server-too-long")).into());
            }
        }
        Ok((status, String::from_utf8_lossy(&answer).into_owned()))
    }
}

/// Percent-encodes everything but the unreserved characters of a URI, as the S3 signature requires.
fn percent_encode(text: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
    utf8_percent_encode(text, RESERVED).to_string()
}
