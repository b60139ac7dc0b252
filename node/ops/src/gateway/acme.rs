//! Orders and revokes the gateway's certificate at an ACME CA, such as Let's Encrypt.

use super::challenge;
use anyhow::{Context as _, bail, ensure};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use instant_acme::{
    Account, AuthorizationStatus, BodyWrapper, BytesResponse, CertificateIdentifier, ChallengeType, HttpClient,
    Identifier, NewAccount, NewOrder, OrderStatus, RetryPolicy, RevocationRequest,
};
use plantao_net::transport::{self, GatewayCertificate};
use plantao_node_clinic::people::gateway_secrets::AcmeAccount;
use plantao_node_rules::ClusterTime;
use plantao_text::Phrase;
use std::time::Duration;

const REQUEST_TIME_MAX: Duration = Duration::from_secs(15);
/// The time allowed for the CA to validate the challenge, and again for it to issue the certificate.
const VALIDATION_WAIT: RetryPolicy = RetryPolicy::new().timeout(Duration::from_secs(40));
/// The largest ACME response is a certificate chain.
const BODY_BYTES_MAX: usize = 32 << 10;

/// An ACME account that is ready for requests.
pub(super) struct AcmeSession {
    account: Account,
    http: AcmeHttpClient,
    directory: String,
}

impl AcmeSession {
    /// Creates an ACME account, which also accepts the CA's terms of service.
    pub(super) async fn register(directory: &str, roots_pem: &str, generation: u32) -> anyhow::Result<AcmeAccount> {
        let terms = NewAccount { contact: &[], terms_of_service_agreed: true, only_return_existing: false };
        let builder = Account::builder_with_http(Box::new(AcmeHttpClient::new(roots_pem)?));
        let (_, credentials) = builder.create(&terms, directory.to_owned(), None).await?;
        let credentials = serde_json::to_string(&credentials)?;
        Ok(AcmeAccount { directory: directory.to_owned(), roots_pem: roots_pem.to_owned(), credentials, generation })
    }

    pub(super) async fn open(stored: &AcmeAccount) -> anyhow::Result<Self> {
        let http = AcmeHttpClient::new(&stored.roots_pem)?;
        let builder = Account::builder_with_http(Box::new(http.clone()));
        let account = builder.from_credentials(serde_json::from_str(&stored.credentials)?).await?;
        Ok(Self { account, http, directory: stored.directory.clone() })
    }

    pub(super) fn account_url(&self) -> &str {
        self.account.id()
    }

    pub(super) fn thumbprint(&self) -> &str {
        self.account.key_thumbprint()
    }

    /// Returns the name that the CA expects in CAA records, or the CA's host name if it states none.
    pub(super) async fn caa_identity(&self) -> anyhow::Result<String> {
        let answer = self.http.client.get(&self.directory).send().await?.error_for_status()?;
        let host = answer.url().host_str().unwrap_or_default().to_owned();
        let directory: serde_json::Value = serde_json::from_slice(&read_body(answer).await?)?;
        ensure!(directory["newOrder"].is_string(), Phrase("service-answer-not-acme-directory"));
        Ok(directory["meta"]["caaIdentities"][0].as_str().map_or(host, str::to_owned))
    }

    /// Returns when the CA wants this certificate renewed, and when to ask again (RFC 9773). Returns `None` if the CA gives no
    /// advice.
    pub(super) async fn suggested_renewal_time(&self, key: &GatewayCertificate) -> Option<(ClusterTime, Duration)> {
        let (advice, pause) = self.account.renewal_info(&certificate_identifier(key)?).await.ok()?;
        let from_ms = advice.suggested_window.start.unix_timestamp().saturating_mul(1_000);
        Some((ClusterTime::saturating_from_millis(from_ms), pause))
    }

    /// Returns the new chain and key, both in PEM. CAs exempt an order from their rate limits if it names the `former`
    /// certificate.
    pub(super) async fn order_certificate(
        &self,
        name: &str,
        former: Option<&GatewayCertificate>,
    ) -> anyhow::Result<(String, String)> {
        let names = [Identifier::Dns(name.to_owned())];
        let replacing = async {
            self.account.new_order(&NewOrder::new(&names).replaces(certificate_identifier(former?)?)).await.ok()
        };
        let mut order = match replacing.await {
            Some(order) => order,
            None => self.account.new_order(&NewOrder::new(&names)).await?,
        };
        let mut authorizations = order.authorizations();
        while let Some(mut authorization) = authorizations.next().await.transpose()? {
            if authorization.status == AuthorizationStatus::Pending {
                let challenge = authorization.challenge(ChallengeType::Http01);
                challenge.context(Phrase("service-ca-offers-no-http-challenge"))?.set_ready().await?;
            }
        }
        if !matches!(order.poll_ready(&VALIDATION_WAIT).await, Ok(OrderStatus::Ready)) {
            let mut authorizations = order.authorizations();
            while let Some(mut authorization) = authorizations.next().await.transpose()? {
                let challenges = &authorization.refresh().await?.challenges;
                if let Some(problem) = challenges.iter().find_map(|challenge| challenge.error.as_ref()) {
                    bail!("{problem}");
                }
            }
            bail!(Phrase("service-ca-did-not-confirm-name"));
        }
        let key = order.finalize().await?;
        Ok((order.poll_certificate(&VALIDATION_WAIT).await?, key))
    }

    /// Revokes a certificate that this account ordered, and deactivates the account.
    pub(super) async fn revoke_and_deactivate(self, certificate: Option<&[u8]>) -> anyhow::Result<()> {
        if let Some(certificate) = certificate {
            self.account.revoke(&RevocationRequest { certificate: &certificate.into(), reason: None }).await?;
        }
        Ok(self.account.deactivate().await?)
    }
}

fn certificate_identifier(key: &GatewayCertificate) -> Option<CertificateIdentifier<'static>> {
    CertificateIdentifier::try_from(&key.leaf_der().into()).ok()
}

/// Requests a challenge from the gateway, as the CA will. This uses up none of the few failed validations that a CA allows.
pub(super) async fn probe_http_challenge(name: &str, port: u16, thumbprint: &str) -> anyhow::Result<()> {
    const TOKEN: &str = "plantao";
    let url = format!("http://{name}:{port}{}{TOKEN}", challenge::CHALLENGE_PATH);
    let body = read_body(AcmeHttpClient::new("")?.client.get(url).send().await?).await?;
    ensure!(body == format!("{TOKEN}.{thumbprint}").as_bytes(), Phrase("service-another-server-answers"));
    Ok(())
}

type AcmeRequest = http::Request<BodyWrapper<Bytes>>;

#[derive(Clone)]
struct AcmeHttpClient {
    client: reqwest::Client,
}

impl AcmeHttpClient {
    fn new(roots_pem: &str) -> anyhow::Result<Self> {
        let builder = transport::http::client_builder(REQUEST_TIME_MAX).user_agent("plantao");
        let roots = reqwest::Certificate::from_pem_bundle(roots_pem.as_bytes())?;
        Ok(Self { client: builder.tls_certs_merge(roots).build()? })
    }

    async fn send(self, request: AcmeRequest) -> anyhow::Result<BytesResponse> {
        let answer = self.client.execute(request.map(reqwest::Body::wrap).try_into()?).await?;
        let (mut parts, ()) = http::Response::new(()).into_parts();
        (parts.status, parts.headers) = (answer.status(), answer.headers().clone());
        Ok(BytesResponse { parts, body: Box::new(Bytes::from(read_body(answer).await?)) })
    }
}

impl HttpClient for AcmeHttpClient {
    fn request(&self, request: AcmeRequest) -> BoxFuture<'static, Result<BytesResponse, instant_acme::Error>> {
        let sending = self.clone().send(request);
        Box::pin(async { sending.await.map_err(|error| instant_acme::Error::Other(format!("{error:#}").into())) })
    }
}

async fn read_body(mut answer: reqwest::Response) -> anyhow::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    while let Some(piece) = answer.chunk().await? {
        bytes.extend_from_slice(&piece);
        ensure!(bytes.len() <= BODY_BYTES_MAX, Phrase("service-answer-too-long"));
    }
    Ok(bytes)
}
