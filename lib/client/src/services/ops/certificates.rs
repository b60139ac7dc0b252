//! Calls about node certificates, roots and revocation lists. Each goes to one node without retries, and is safe to repeat.

use super::single_attempt::admin_calls;
use crate::Cluster;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_net::pki::IssuedCertificate;
use plantao_proto::admin::v1;
use plantao_proto::rpc::Call;
use std::time::Duration;

/// An installation waits for a few synced writes on a disk that may be slow.
const INSTALL_TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum number of certificates in one revocation request.
const REVOKED_AT_ONCE: usize = 100;

admin_calls! {
    /// Returns the certificate that this node presents, and the roots that it trusts.
    get_certificate(GetCertificateRequest) -> GetCertificateResponse, INSTALL_TIMEOUT;
    /// Makes this node create a key and a certificate request.
    request_certificate(RequestCertificateRequest) -> RequestCertificateResponse, INSTALL_TIMEOUT;
    /// Installs the certificate that was issued for this node's request.
    install_certificate(InstallCertificateRequest) -> InstallCertificateResponse, INSTALL_TIMEOUT;
    /// Gives this node another bundle of roots.
    install_roots(InstallRootsRequest) -> InstallRootsResponse, INSTALL_TIMEOUT;
    /// Gives this node newer revocation lists.
    install_revocations(InstallRevocationsRequest) -> InstallRevocationsResponse, INSTALL_TIMEOUT;
    /// Lists the web apps that have recently called this node.
    list_pages{ListPagesRequest} -> ListPagesResponse;
    /// Gives this node the certificate that was issued for a web app's request.
    install_page_certificate(InstallPageCertificateRequest) -> InstallPageCertificateResponse;
}

impl Cluster {
    /// Starts the lease of a certificate. Waits for a leader.
    pub fn admit_certificate(&self, certificate: v1::Certificate) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            let request = v1::AdmitCertificateRequest { certificate: Some(certificate) };
            self.call_any_admin_node(Call::new(request)).await.map(drop)
        })
    }

    /// Revokes certificates on every node. Waits for a leader.
    pub fn revoke_certificates(&self, certificates: Vec<v1::Certificate>) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            for batch in certificates.chunks(REVOKED_AT_ONCE) {
                self.call_any_admin_node(Call::new(v1::RevokeCertificatesRequest { certificates: batch.to_vec() }))
                    .await?;
            }
            Ok(())
        })
    }

    /// Lists the certificates that the cluster knows, from the first node that responds.
    pub fn certificates(&self) -> BoxFuture<'_, Result<Vec<v1::KnownCertificate>, Error>> {
        Box::pin(async move {
            let listed = self.call_any_admin_node(Call::new(v1::ListCertificatesRequest {})).await?;
            Ok(listed.response_to::<v1::ListCertificatesRequest>().certificates)
        })
    }

    /// Whether the cluster accepts this certificate: it is not revoked, and has a lease if it needs one.
    pub fn accepts_certificate<'a>(&'a self, record: &'a IssuedCertificate) -> BoxFuture<'a, Result<bool, Error>> {
        Box::pin(async move {
            let is_it =
                |known: &v1::KnownCertificate| known.certificate.as_ref().is_some_and(|it| it.serial == record.serial);
            let known = self.certificates().await?.into_iter().find(is_it);
            Ok(known
                .map_or(!record.marks().leased, |known| known.revoked_ms.is_none() && known.lease_days_left != Some(0)))
        })
    }
}
