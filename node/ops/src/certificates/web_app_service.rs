//! Relays certificate requests between the CLI and the web apps that call this node, while the root certificate is replaced.
//!
//! ```text
//! app:  FollowRoot ─► the node's roots            app:  FollowRoot(request) ─►│◄─ CLI: ListPages
//!                                                 app:  FollowRoot ◄─ certificate ─│◄─ CLI: InstallPageCertificate
//! ```
//! Nothing is stored. The CLI decides which requests it signs, and the web app checks what it receives.

use plantao_net::transport::{Fingerprint, Leaf};
use plantao_proto::admin::v1::{CallingPage, InstallPageCertificateRequest};
use plantao_proto::public::v1::FollowRootRequest;
use plantao_proto::refusal::localized_status;
use plantao_text::Phrase;
use prost::Message as _;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;
use tonic::{Code, Status};

/// A mailbox expires this long after its web app's last call. A web app calls every two seconds.
const MAILBOX_TTL: Duration = Duration::from_secs(10);
/// A node usually has one web app.
const WEB_APPS_MAX: usize = 64;
/// A request and a certificate are each below one KiB.
const MESSAGE_BYTES_MAX: usize = 16 << 10;

/// The mailboxes, keyed by the web app's public key, which stays the same when the web app gets a new certificate.
#[derive(Clone, Default)]
pub(super) struct CertificateMailboxes {
    by_key: Arc<Mutex<BTreeMap<Fingerprint, CertificateMailbox>>>,
}

struct CertificateMailbox {
    expires_at: Instant,
    web_app: CallingPage,
    certificate_pem: String,
}

impl CertificateMailboxes {
    pub(super) fn web_apps(&self) -> Vec<CallingPage> {
        self.live_mailboxes().values().map(|mailbox| mailbox.web_app.clone()).collect()
    }

    pub(super) fn deliver_certificate(&self, answer: InstallPageCertificateRequest) -> Result<(), Status> {
        check_message_size(answer.encoded_len())?;
        let mut all = self.live_mailboxes();
        let mailbox = all.values_mut().find(|mailbox| mailbox.web_app.fingerprint == answer.fingerprint);
        mailbox
            .ok_or_else(|| localized_status(Code::NotFound, Phrase("service-no-web-app-with-certificate")))?
            .certificate_pem = answer.certificate_pem;
        Ok(())
    }

    /// Records a web app's call, and returns the certificate that is waiting for that web app.
    pub(super) fn record_call(&self, leaf: &Leaf, request: FollowRootRequest) -> Result<String, Status> {
        check_message_size(request.encoded_len())?;
        let web_app = CallingPage {
            identity: leaf.identity.to_string(),
            fingerprint: leaf.fingerprint.as_bytes().to_vec().into(),
            trusted_roots: request.trusted_roots,
            request_pem: request.request_pem,
        };
        let mut all = self.live_mailboxes();
        let before = all.remove(&leaf.key).filter(|before| before.web_app.fingerprint == web_app.fingerprint);
        if all.len() >= WEB_APPS_MAX {
            return Err(Status::resource_exhausted("too many web apps are connected to this node"));
        }
        let certificate_pem = before.map(|before| before.certificate_pem).unwrap_or_default();
        let expires_at = Instant::now() + MAILBOX_TTL;
        all.insert(leaf.key, CertificateMailbox { expires_at, web_app, certificate_pem: certificate_pem.clone() });
        Ok(certificate_pem)
    }

    fn live_mailboxes(&self) -> MutexGuard<'_, BTreeMap<Fingerprint, CertificateMailbox>> {
        let mut all = self.by_key.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, mailbox| mailbox.expires_at > Instant::now());
        all
    }
}

fn check_message_size(bytes: usize) -> Result<(), Status> {
    if bytes > MESSAGE_BYTES_MAX { Err(Status::invalid_argument("the message is larger than 16 KiB")) } else { Ok(()) }
}
