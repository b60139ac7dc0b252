//! The admin service for certificates. It shows a node's certificate and roots, renews the certificate with a key that
//! stays on the node, installs roots and revocation lists, and supplies the certificate warnings in `status`.
//! `transport` validates and installs certificates; this module reads no file.

use super::{convert, web_app_service};
use crate::certificates::leases::LOAD_INTERVAL;
use crate::operator::{operator_of, propose_for_operator};
use plantao_net::identity::ClientRole;
use plantao_net::pki::KeyWithCsr;
use plantao_net::transport::{CertificateId, Fingerprint};
use plantao_node_clinic::grpc::convert::error_to_status as status_of;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_raft::transport::{InstallError, TlsReloader, peer_identity};
use plantao_proto::admin::v1;
use plantao_proto::public::v1::{FollowRootRequest, FollowRootResponse};
use plantao_proto::refusal::{localized_status, refusal_status};
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use plantao_proto::rpc::public;
use plantao_text::{Phrase, error_chain_text};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tonic::{Code, Request, Status};

/// A certificate request stays valid for this long. After that, the node generates a new key.
const REQUEST_TTL: Duration = Duration::from_secs(3600);

/// A pending certificate request and the time of its creation.
type PendingRequest = (Instant, Arc<KeyWithCsr>);

/// The certificate service of one node.
#[derive(Clone)]
pub struct CertificateServices {
    pub(super) requests: Requests,
    pub(super) tls: Arc<TlsReloader>,
    /// The pending certificate request. Its private key is not written to disk until the certificate arrives.
    pending: Arc<Mutex<Option<PendingRequest>>>,
    pub(super) mailboxes: web_app_service::CertificateMailboxes,
}

impl CertificateServices {
    pub fn new(requests: Requests, tls: Arc<TlsReloader>) -> Self {
        Self { requests, tls, pending: Arc::default(), mailboxes: web_app_service::CertificateMailboxes::default() }
    }

    /// Runs `work` on a blocking thread, because it waits for the disk.
    async fn run_blocking_install<T: Send + 'static>(
        &self,
        work: impl FnOnce(&TlsReloader) -> Result<T, InstallError> + Send + 'static,
    ) -> Result<T, Status> {
        let tls = Arc::clone(&self.tls);
        let done = plantao_node_base::work::blocking(move || work(&tls)).await;
        done.map_err(|_| localized_status(Code::Internal, Phrase("service-installation-interrupted")))?
            .map_err(to_status)
    }

    pub(super) fn pending_key_request(&self) -> Result<Arc<KeyWithCsr>, InstallError> {
        let mut pending = self.pending.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((key_request, request)) = pending.as_ref()
            && key_request.elapsed() < REQUEST_TTL
        {
            return Ok(Arc::clone(request));
        }
        let request = Arc::new(self.tls.generate_key_and_csr()?);
        *pending = Some((Instant::now(), Arc::clone(&request)));
        Ok(request)
    }

    fn pending_signing_request(&self) -> Option<Arc<KeyWithCsr>> {
        let pending = self.pending.lock().unwrap_or_else(PoisonError::into_inner);
        pending.as_ref().map(|(_, request)| Arc::clone(request))
    }

    fn clear_pending_request(&self, answered: &Arc<KeyWithCsr>) {
        let mut pending = self.pending.lock().unwrap_or_else(PoisonError::into_inner);
        if pending.as_ref().is_some_and(|(_, request)| Arc::ptr_eq(request, answered)) {
            *pending = None;
        }
    }
}

fn to_status(error: InstallError) -> Status {
    let grpc = match &error {
        InstallError::Key(_) | InstallError::Write { .. } | InstallError::Read { .. } | InstallError::Reload(_) => {
            Code::Internal
        }
        _ => Code::FailedPrecondition,
    };
    // After a failed write, the files on disk may be half replaced, but the credentials in use are unchanged.
    refusal_status(grpc, error_chain_text(&error), error.code())
}

impl rpc::admin::CertificateService for CertificateServices {
    async fn get_certificate(&self, _: call::GetCertificate) -> Reply<v1::GetCertificateResponse> {
        let credentials = self.tls.client().credentials();
        let leaf = credentials.leaf();
        let list = self.tls.revocations().current();
        let certified = credentials.certified_key();
        let id = certified.cert.first().and_then(CertificateId::from_der);
        let status = self.tls.status().borrow().clone();
        let failures = [&status.failure, &status.list_failure].into_iter().flatten();
        let ms = |seconds: i64| seconds.saturating_mul(1000);
        let trusted = credentials.root_certificates().iter();
        Ok(v1::GetCertificateResponse {
            node_id: leaf.identity.node_id().unwrap_or(0),
            identity: leaf.identity.to_string(),
            serial: id.map(|id| id.serial()).unwrap_or_default(),
            not_before_ms: ms(leaf.not_before),
            not_after_ms: ms(leaf.not_after),
            renewal_due_ms: ms(leaf.renewal_due()),
            root: credentials.issuing_root().map(|root| root.as_bytes().to_vec()).unwrap_or_default().into(),
            trusted_roots: trusted.map(|root| Fingerprint::of_der(root).as_bytes().to_vec().into()).collect(),
            revocation_number: list.crl_number(),
            revoked_count: u32::try_from(list.len()).unwrap_or(u32::MAX),
            revocation_next_update_ms: ms(list.next_update()),
            revoked: status.revoked,
            failures: failures.map(|error| error_chain_text(error.as_ref()).english()).collect(),
        })
    }

    async fn request_certificate(&self, request: call::RequestCertificate) -> Reply<v1::RequestCertificateResponse> {
        operator_of(&self.requests, &request)?;
        let key_request = self.pending_key_request().map_err(to_status)?;
        Ok(v1::RequestCertificateResponse { request_pem: key_request.request_pem().to_owned() })
    }

    async fn install_certificate(&self, request: call::InstallCertificate) -> Reply<v1::InstallCertificateResponse> {
        operator_of(&self.requests, &request)?;
        let pending = self.pending_signing_request().ok_or_else(|| to_status(InstallError::NotRequested))?;
        let pem = request.into_inner().certificate_pem;
        let key = Arc::clone(&pending);
        let leaf = self.run_blocking_install(move |tls| tls.install_certificate(&key, pem.as_bytes())).await?;
        self.clear_pending_request(&pending);
        let credentials = self.tls.client().credentials();
        let id = credentials.certified_key().cert.first().and_then(CertificateId::from_der);
        let serial = id.map(|id| id.serial()).unwrap_or_default();
        tracing::info!(serial, not_after = leaf.not_after, "a new certificate was installed");
        let not_after_ms = leaf.not_after.saturating_mul(1000);
        Ok(v1::InstallCertificateResponse { serial, not_after_ms })
    }

    async fn install_roots(&self, request: call::InstallRoots) -> Reply<v1::InstallRootsResponse> {
        operator_of(&self.requests, &request)?;
        let pem = request.into_inner().roots_pem;
        self.run_blocking_install(move |tls| tls.install_roots(pem.as_bytes())).await?;
        tracing::info!("new roots were installed");
        Ok(v1::InstallRootsResponse {})
    }

    async fn install_revocations(&self, request: call::InstallRevocations) -> Reply<v1::InstallRevocationsResponse> {
        operator_of(&self.requests, &request)?;
        let pem = request.into_inner().lists_pem;
        let list = self.run_blocking_install(move |tls| tls.install_revocations(pem.as_bytes())).await?;
        tracing::info!(number = list.crl_number(), revoked = list.len(), "a revocation list was installed");
        let revoked_count = u32::try_from(list.len()).unwrap_or(u32::MAX);
        Ok(v1::InstallRevocationsResponse { number: list.crl_number(), revoked_count })
    }

    async fn list_certificates(&self, _: call::ListCertificates) -> Reply<v1::ListCertificatesResponse> {
        let certificates = convert::known_certificates(&**self.requests.state())?;
        Ok(v1::ListCertificatesResponse { certificates })
    }

    async fn admit_certificate(&self, request: call::AdmitCertificate) -> Reply<v1::AdmitCertificateResponse> {
        propose_for_operator(&self.requests, &request, convert::admit_certificate_command).await?;
        // Wait until the TLS ports have the new lease, because the caller uses the certificate next.
        tokio::time::sleep(2 * LOAD_INTERVAL).await;
        Ok(v1::AdmitCertificateResponse {})
    }

    async fn revoke_certificates(&self, request: call::RevokeCertificates) -> Reply<v1::RevokeCertificatesResponse> {
        propose_for_operator(&self.requests, &request, convert::revoke_certificates_command).await?;
        Ok(v1::RevokeCertificatesResponse {})
    }

    async fn list_pages(&self, request: call::ListPages) -> Reply<v1::ListPagesResponse> {
        operator_of(&self.requests, &request)?;
        Ok(v1::ListPagesResponse { pages: self.mailboxes.web_apps() })
    }

    async fn install_page_certificate(
        &self,
        request: call::InstallPageCertificate,
    ) -> Reply<v1::InstallPageCertificateResponse> {
        operator_of(&self.requests, &request)?;
        self.mailboxes.deliver_certificate(request.into_inner())?;
        Ok(v1::InstallPageCertificateResponse {})
    }
}

impl public::PageService for CertificateServices {
    async fn follow_root(&self, request: Request<FollowRootRequest>) -> public::Reply<FollowRootResponse> {
        let leaf = Arc::clone(&peer_identity(&request)?.leaf);
        if leaf.identity.role() != Some(ClientRole::Web) {
            return Err(status_of(&Error::Denied));
        }
        let credentials = self.tls.client().credentials();
        Ok(FollowRootResponse {
            certificate_pem: self.mailboxes.record_call(&leaf, request.into_inner())?,
            roots: credentials.root_certificates().iter().map(|root| root.to_vec().into()).collect(),
            root: credentials.issuing_root().map(|root| root.as_bytes().to_vec()).unwrap_or_default().into(),
        })
    }
}
