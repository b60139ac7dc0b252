//! An S3 bucket as a place. Its object lock keeps each file for 30 days, even against somebody who has our keys.

use super::place::{Backend, Entry, Files};
use super::{Error, FILE_BYTES_MAX, KEPT_DAYS_MIN, Unfit};
use bytes::Bytes;
use futures_util::TryStreamExt as _;
use object_store::aws::{AmazonS3, AmazonS3Builder, AwsAuthorizer, Checksum};
use object_store::client::{HttpConnector as _, HttpRequestBody, ReqwestConnector};
use object_store::path::Path;
use object_store::{ClientOptions, ObjectStore as _, ObjectStoreExt as _, RetryConfig};
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

/// Several files of 3 MiB share a line of 1 Mbit/s in this time.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(300);
const RETRIES_MAX: usize = 4;

type Failure = Box<dyn std::error::Error + Send + Sync>;

pub(super) struct Bucket {
    store: AmazonS3,
    name: String,
    /// Empty, or ends with `/`.
    prefix: String,
    url: String,
    region: String,
    options: ClientOptions,
}

impl Bucket {
    /// `location` is `BUCKET` or `BUCKET/PREFIX`.
    pub(super) fn open(location: &str) -> Result<Self, Error> {
        let name = format!("s3://{location}");
        let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        // Without keys the library would ask the metadata service of a cloud, which a clinic's computer does not have.
        let (Some(key), Some(secret)) = (variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY")) else {
            return Err(Error::Unfit { place: name, why: Unfit::NoCredentials });
        };
        let region = variable("AWS_REGION").or_else(|| variable("AWS_DEFAULT_REGION")).unwrap_or("sa-east-1".into());
        let endpoint = variable("AWS_ENDPOINT_URL").or_else(|| variable("AWS_ENDPOINT"));
        let endpoint = endpoint.unwrap_or_else(|| format!("https://s3.{region}.amazonaws.com"));
        let endpoint = endpoint.trim_end_matches('/');
        let (bucket, prefix) = location.split_once('/').unwrap_or((location, ""));
        let prefix = Path::from(prefix).parts().map(|part| format!("{}/", part.as_ref())).collect();
        let url = format!("{endpoint}/{bucket}");
        let invalid = |error: Failure| Error::Io { path: name.clone(), source: io::Error::other(error) };
        reqwest::Url::parse(&url).map_err(|error| invalid(error.into()))?;
        url.parse::<http::Uri>().map_err(|error| invalid(error.into()))?;
        http::HeaderValue::try_from(format!("{key}{region}")).map_err(|error| invalid(error.into()))?;

        // The HTTP client takes the provider of the process. An error means that an earlier call installed it.
        let _ = (*crate::transport::provider()).clone().install_default();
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
        Ok(Self { store, name, prefix, url, region, options })
    }

    fn key(&self, path: &str) -> Result<Path, Error> {
        Path::parse(format!("{}{path}", self.prefix)).map_err(|error| self.failed(path, error))
    }

    fn failed(&self, path: &str, error: impl Into<Failure>) -> Error {
        Error::Io { path: format!("{}/{path}", self.name), source: io::Error::other(error) }
    }

    /// For how many days the bucket locks each new object. `object_store` has no call for this.
    async fn locked_days(&self) -> Result<u32, Failure> {
        let mut request = http::Request::get(format!("{}?object-lock=", self.url)).body(HttpRequestBody::empty())?;
        let credential = self.store.credentials().get_credential().await?;
        AwsAuthorizer::new(&credential, "s3", &self.region).try_authorize(&mut request, None)?;
        let response = ReqwestConnector::default().connect(&self.options)?.execute(request).await?;
        let status = response.status();
        let body = response.into_body().bytes().await?;
        let body = String::from_utf8_lossy(&body);
        let element = |name: &str| Some(body.split_once(&format!("<{name}>"))?.1.split_once('<')?.0.trim().to_owned());
        let code = element("Code").unwrap_or_default();
        if !status.is_success() && !code.contains("ObjectLock") {
            return Err(format!("HTTP {} {code}", status.as_u16()).into());
        }
        let number = |name| element(name).and_then(|text| text.parse::<u32>().ok()).unwrap_or(0);
        Ok(number("Days").max(number("Years").saturating_mul(365)))
    }
}

#[tonic::async_trait]
impl Files for Bucket {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, Error> {
        match self.store.get(&self.key(path)?).await {
            Ok(found) if found.meta.size > FILE_BYTES_MAX => Ok(None),
            Ok(found) => found.bytes().await.map(Some).map_err(|error| self.failed(path, error)),
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(self.failed(path, error)),
        }
    }
}

#[tonic::async_trait]
impl Backend for Bucket {
    async fn write(&self, path: &str, bytes: Bytes) -> Result<(), Error> {
        self.store.put(&self.key(path)?, bytes.into()).await.map(drop).map_err(|error| self.failed(path, error))
    }

    async fn remove(&self, path: &str) -> Result<(), Error> {
        self.store.delete(&self.key(path)?).await.map_err(|error| self.failed(path, error))
    }

    async fn list(&self, folder: &str) -> Result<BTreeMap<String, Entry>, Error> {
        let (mut found, mut objects) = (BTreeMap::new(), self.store.list(Some(&self.key(folder)?)));
        while let Some(object) = objects.try_next().await.map_err(|error| self.failed(folder, error))? {
            if let Some(path) = object.location.as_ref().strip_prefix(&self.prefix) {
                let written_ms = object.last_modified.timestamp_millis();
                found.insert(path.to_owned(), Entry { bytes: object.size, written_ms });
            }
        }
        Ok(found)
    }

    async fn claim(&self) -> Result<Option<std::fs::File>, Error> {
        if self.locked_days().await.map_err(|error| self.failed("", error))? < KEPT_DAYS_MIN {
            return Err(Error::Unfit { place: self.name.clone(), why: Unfit::NoObjectLock });
        }
        Ok(None)
    }
}
