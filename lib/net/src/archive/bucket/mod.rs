//! Stores an archive in an S3 bucket. Object lock preserves each version of a file, even against a thief of the access keys.
//!
//! ```text
//! api        the calls that `object_store` lacks
//! versions   reads past what a stolen key deleted or overwrote
//! lock       checks the lock, and renews that of the images
//! lifecycle  finds rules by which the provider would remove what a restore needs, or put it into cold storage
//! ```
//! A program that has claimed the bucket for writing sees only current versions, so it uploads hidden files again.

mod api;
mod lifecycle;
mod lock;
mod versions;
mod xml;

use super::backend::{ArchiveBackend, FileMetadata};
use super::format::source::ArchiveSource;
use super::format::sums::{Digest, sha256};
use super::{BucketWarning, Error, FILE_BYTES_MAX, KEPT_DAYS_MIN, UnsuitableLocation};
use api::{CallError, S3Api};
use bytes::Bytes;
use futures_util::TryStreamExt as _;
use object_store::aws::{AmazonS3, AmazonS3Builder, Checksum};
use object_store::client::{HttpConnector as _, ReqwestConnector};
use object_store::path::Path;
use object_store::{ClientOptions, GetOptions, ObjectStore as _, ObjectStoreExt as _, RetryConfig};
use std::collections::BTreeMap;
use std::io;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Long enough for several concurrent files of 3 MiB on an internet link of 1 Mbit/s.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(300);
const RETRIES_MAX: usize = 4;

type BoxError = Box<dyn std::error::Error + Send + Sync>;

pub(super) struct Bucket {
    store: AmazonS3,
    name: String,
    /// The key prefix, which is empty or ends with `/`.
    prefix: String,
    api: S3Api,
    is_claimed: AtomicBool,
    read_problems: Mutex<versions::ReadProblems>,
}

impl Bucket {
    /// `location` is `BUCKET` or `BUCKET/PREFIX`.
    pub(super) fn open(location: &str) -> Result<Self, Error> {
        let name = format!("s3://{location}");
        let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        // Without access keys, `object_store` would ask a cloud's metadata service, which a clinic's server does not have.
        let (Some(key), Some(secret)) = (variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY")) else {
            return Err(Error::unsuitable(name, UnsuitableLocation::NoCredentials));
        };
        let region = variable("AWS_REGION").or_else(|| variable("AWS_DEFAULT_REGION")).unwrap_or("sa-east-1".into());
        let endpoint = variable("AWS_ENDPOINT_URL").or_else(|| variable("AWS_ENDPOINT"));
        let endpoint = endpoint.unwrap_or_else(|| format!("https://s3.{region}.amazonaws.com"));
        let endpoint = endpoint.trim_end_matches('/');
        let (bucket, prefix) = location.split_once('/').unwrap_or((location, ""));
        let prefix = Path::from(prefix).parts().map(|part| format!("{}/", part.as_ref())).collect();
        let url = format!("{endpoint}/{bucket}");
        let invalid = |error: BoxError| Error::Io { path: name.clone(), source: io::Error::other(error) };
        reqwest::Url::parse(&url).map_err(|error| invalid(error.into()))?;
        url.parse::<http::Uri>().map_err(|error| invalid(error.into()))?;
        http::HeaderValue::try_from(format!("{key}{region}")).map_err(|error| invalid(error.into()))?;

        // The HTTP client uses the process-wide crypto provider. An error means that an earlier call installed the provider.
        let _ = (*crate::transport::crypto_provider()).clone().install_default();
        let options = ClientOptions::new().with_allow_http(url.starts_with("http://")).with_timeout(REQUEST_TIME_MAX);
        let mut builder = AmazonS3Builder::new()
            .with_endpoint(endpoint)
            .with_region(&region)
            .with_bucket_name(bucket)
            .with_access_key_id(key)
            .with_secret_access_key(secret)
            .with_client_options(options.clone())
            .with_retry(RetryConfig { max_retries: RETRIES_MAX, ..RetryConfig::default() })
            // A bucket with object lock refuses uploads without a checksum.
            .with_checksum_algorithm(Checksum::SHA256);
        if let Some(token) = variable("AWS_SESSION_TOKEN") {
            builder = builder.with_token(token);
        }
        let store = builder.build().map_err(|error| invalid(error.into()))?;
        let client = ReqwestConnector::default().connect(&options).map_err(|error| invalid(error.into()))?;
        let api = S3Api { url, region, credentials: store.credentials().clone(), client };
        Ok(Self { store, name, prefix, api, is_claimed: AtomicBool::new(false), read_problems: Mutex::default() })
    }

    fn object_key(&self, path: &str) -> Result<Path, Error> {
        Path::parse(format!("{}{path}", self.prefix)).map_err(|error| self.io_error(path, error))
    }

    fn io_error(&self, path: &str, error: impl Into<BoxError>) -> Error {
        let mut error: BoxError = error.into();
        // The error message of `object_store` contains the server's whole response.
        if matches!(error.downcast_ref(), Some(object_store::Error::PermissionDenied { .. })) {
            let code = xml::display_text(&error.to_string(), "Code").unwrap_or_default();
            if code == "InvalidObjectState" {
                return self.cold_storage_error();
            }
            error = CallError::Refused { status: http::StatusCode::FORBIDDEN, code }.into();
        }
        Error::Io { path: format!("{}/{path}", self.name), source: io::Error::other(error) }
    }

    fn cold_storage_error(&self) -> Error {
        Error::unsuitable(&self.name, UnsuitableLocation::ColdStorage)
    }

    /// Downloads the given version of a file, or the current version if `version` is `None`.
    async fn get(&self, path: &str, version: Option<String>) -> Result<Option<Bytes>, Error> {
        match self.store.get_opts(&self.object_key(path)?, GetOptions { version, ..GetOptions::default() }).await {
            Ok(found) if found.meta.size > FILE_BYTES_MAX => Ok(None),
            Ok(found) => found.bytes().await.map(Some).map_err(|error| self.io_error(path, error)),
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(self.io_error(path, error)),
        }
    }
}

#[tonic::async_trait]
impl ArchiveSource for Bucket {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, Error> {
        let current = self.get(path, None).await?;
        if self.is_claimed.load(Ordering::Relaxed)
            || current.as_ref().is_some_and(|bytes| versions::can_trust_current_version(path, bytes))
        {
            return Ok(current);
        }
        self.read_genuine_version(path, current, &|bytes| versions::matches_file_name(path, bytes) != Some(false)).await
    }

    async fn read_verified(&self, path: &str, digest: &Digest) -> Result<Option<Bytes>, Error> {
        let is_good = |bytes: &Bytes| sha256(bytes) == *digest;
        let mut content = self.get(path, None).await?;
        if !self.is_claimed.load(Ordering::Relaxed) && !content.as_ref().is_some_and(is_good) {
            content = self.read_genuine_version(path, content, &is_good).await?;
        }
        Ok(content.filter(is_good))
    }
}

#[tonic::async_trait]
impl ArchiveBackend for Bucket {
    async fn write(&self, path: &str, bytes: Bytes) -> Result<(), Error> {
        let key = self.object_key(path)?;
        self.store.put(&key, bytes.into()).await.map(drop).map_err(|error| self.io_error(path, error))
    }

    async fn remove(&self, path: &str) -> Result<(), Error> {
        self.store.delete(&self.object_key(path)?).await.map_err(|error| self.io_error(path, error))
    }

    async fn list(&self, folder: &str) -> Result<BTreeMap<String, FileMetadata>, Error> {
        if !self.is_claimed.load(Ordering::Relaxed)
            && let Some(files) = self.list_with_hidden(folder).await?
        {
            return Ok(files);
        }
        let mut files = BTreeMap::new();
        let mut objects = self.store.list(Some(&self.object_key(folder)?));
        while let Some(object) = objects.try_next().await.map_err(|error| self.io_error(folder, error))? {
            if let Some(path) = object.location.as_ref().strip_prefix(&self.prefix) {
                let written_ms = object.last_modified.timestamp_millis();
                files.insert(path.to_owned(), FileMetadata { bytes: object.size, written_ms });
            }
        }
        // If old versions are unreadable, an empty listing does not prove "no archive": a thief may have deleted the files.
        let unread = self.read_problems().unreadable_versions_warning();
        match unread.filter(|_| files.is_empty() && folder == "archive" && !self.is_claimed.load(Ordering::Relaxed)) {
            Some(unread) => Err(self.io_error(folder, unread)),
            None => Ok(files),
        }
    }

    async fn lock_for_writing(&self) -> Result<Option<std::fs::File>, Error> {
        if self.default_retention().await.map_err(|error| self.io_error("", error))?.days < KEPT_DAYS_MIN {
            return Err(Error::unsuitable(&self.name, UnsuitableLocation::NoObjectLock));
        }
        self.is_claimed.store(true, Ordering::Relaxed);
        Ok(None)
    }

    async fn renew_object_locks(&self, now_ms: i64) -> Result<Vec<BucketWarning>, Error> {
        let mut warnings = self.check_lifecycle().await;
        warnings.extend(self.extend_image_locks(now_ms).await);
        // `extend_image_locks` has already warned if the access key may not list versions.
        let files = self.list_versions_if_allowed("").await?.unwrap_or_default();
        let is_cold = files.values().any(versions::ObjectVersions::is_cold);
        if is_cold { Err(self.cold_storage_error()) } else { Ok(warnings) }
    }

    fn read_warnings(&self) -> Vec<BucketWarning> {
        self.read_problems().warnings()
    }
}
