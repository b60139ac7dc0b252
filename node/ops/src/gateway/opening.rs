//! Opens and closes the gateway at an operator's request.
//!
//! ```text
//! name ─► account, kept aside ─► CAA record ─► certificate ─► new settings ─► a probe ─► the exposed certificate is revoked
//! ```
//! An open gateway keeps its name and certificate until the new certificate has arrived. New ports can be tested only by opening
//! them, so a failure there restores the former settings. A new ACME account is kept even if its CAA record is missing, so that
//! the record printed in the error stays correct.

use super::acme::{self, AcmeSession};
use super::renewal::{certificate_validity, renewal_time};
use super::{Gateway, caa};
use crate::signals::self_checks::SelfCheck;
use plantao_net::transport::{GatewayCertificate, Network, fetch_certificate};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_clinic::people::People;
use plantao_node_clinic::people::gateway_secrets::{AcmeAccount, GatewaySecrets};
use plantao_node_clinic::pipeline::Error;
use plantao_node_rules::ops::gateway::{GatewayConfig, GatewayPorts};
use plantao_node_rules::{Actor, Command, Sealed};
use plantao_text::{Phrase, Text, error_text, text};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout_at};

/// The off-site node and the web apps take a few seconds to act on a changed row.
const PROPAGATION_TIME_MAX: Duration = Duration::from_secs(15);
const RETRY_INTERVAL: Duration = Duration::from_millis(250);

pub(crate) struct OpenRequest {
    pub(crate) name: String,
    pub(crate) ports: GatewayPorts,
    pub(crate) source: CertificateSource,
}

/// The source of the gateway's certificate.
pub(crate) enum CertificateSource {
    Acme {
        directory: String,
        roots_pem: String,
        needs_caa: bool,
    },
    Supplied {
        certificate_pem: String,
        key_pem: String,
    },
    /// Reuse the certificate that the operator supplied last.
    LastSupplied,
}

/// The reason why a request left the gateway unchanged.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OpenError {
    #[error("{}", Phrase("service-obstacle-no-gate"))]
    NoOffSiteNode,
    #[error("{}", text!("service-obstacle-name", value = _0))]
    Name(String),
    #[error("{}", text!("service-obstacle-caa", value = _0))]
    Caa(String),
    #[error("{}", text!("service-obstacle-dns", value = _0))]
    Dns(String),
    #[error("{}", text!("service-obstacle-port", address = _0, why = _1))]
    Port(String, Text),
    #[error("{}", text!("service-obstacle-authority", value = format_args!("{_0:#}")))]
    CertificateAuthority(anyhow::Error),
    #[error("{}", text!("service-obstacle-certificate", value = _0))]
    Certificate(Text),
    #[error(transparent)]
    Request(#[from] Error),
}

/// The gateway's row with its secrets decrypted.
#[derive(Clone)]
struct GatewayDraft {
    row: GatewayConfig,
    secrets: GatewaySecrets,
}

/// The ACME account with which a certificate is ordered.
struct AcmeOrderAccount {
    stored: AcmeAccount,
    session: AcmeSession,
    caa_record: String,
}

impl GatewayDraft {
    fn gateway_certificate(&self) -> Option<GatewayCertificate> {
        GatewayCertificate::from_pem(&self.row.name, &self.secrets.certificate_pem, &self.secrets.key_pem).ok()
    }

    fn use_account(&mut self, AcmeOrderAccount { stored, session, caa_record }: &AcmeOrderAccount) {
        self.row.validity.take_if(|_| self.row.account != session.account_url());
        (self.row.account, self.row.thumbprint) = (session.account_url().to_owned(), session.thumbprint().to_owned());
        (self.row.caa_record, self.secrets.account) = (caa_record.clone(), Some(stored.clone()));
        self.secrets.next_account.take_if(|next| next.credentials == stored.credentials);
    }

    fn into_closed(mut self) -> Self {
        self.row.is_open = false;
        self
    }
}

impl Gateway {
    /// Opens the gateway. `Ok(Some(reason))` means that it is open, but an exposed certificate could not be revoked.
    pub(crate) async fn open(&self, operator: Actor, request: OpenRequest) -> Result<Option<String>, OpenError> {
        let _turn = self.shared.operator_lock.lock().await;
        let mut previous = self.check_and_load_gateway(&request).await?;
        let account = match &request.source {
            CertificateSource::Acme { directory, roots_pem, .. } => {
                Some(self.ensure_acme_account(operator, &mut previous, directory, roots_pem).await?)
            }
            CertificateSource::Supplied { .. } | CertificateSource::LastSupplied => None,
        };
        let mut next = self.build_draft(&previous, account.as_ref(), request).await?;
        let is_exposed = |own: &AcmeAccount| own.generation != self.first_epoch_after_exposure() && account.is_some();
        let exposed = previous.secrets.exposed_account.clone().or(previous.secrets.account.clone().filter(is_exposed));
        let session = account.as_ref().map(|it| &it.session);
        if let Err(obstacle) = self.activate_gateway(operator, &previous, &mut next, session).await {
            // Keep a first certificate despite the failure, because CAs issue only a few for one name.
            let is_first = previous.gateway_certificate().is_none() && next.gateway_certificate().is_some();
            self.store_draft(operator, &if is_first { next.into_closed() } else { previous }).await?;
            return Err(obstacle);
        }
        let Some(exposed) = &exposed else { return Ok(None) };
        let key = previous.gateway_certificate();
        let leaf = key.as_ref().map(GatewayCertificate::leaf_der);
        let retiring = async { AcmeSession::open(exposed).await?.revoke_and_deactivate(leaf).await };
        Ok(retiring.await.err().map(|error| format!("{error:#}")))
    }

    pub(crate) async fn close(&self, operator: Actor) -> Result<(), Error> {
        let _turn = self.shared.operator_lock.lock().await;
        self.requests().catch_up().await?;
        let Some(row) = self.config_row()?.filter(|row| row.is_open) else { return Ok(()) };
        self.propose_config_row(operator, GatewayConfig { is_open: false, ..row }).await
    }

    /// Runs the checks that change nothing, and returns the current gateway. If none ever existed, it is closed and has no
    /// secrets.
    async fn check_and_load_gateway(&self, request: &OpenRequest) -> Result<GatewayDraft, OpenError> {
        let requests = self.requests();
        requests.catch_up().await?;
        if !self.reaches_off_site_node(&requests.consensus().status()) {
            return Err(OpenError::NoOffSiteNode);
        }
        let lookup = tokio::net::lookup_host((request.name.as_str(), 0));
        if !matches!(timeout_at(Instant::now() + PROPAGATION_TIME_MAX, lookup).await, Ok(Ok(_))) {
            return Err(OpenError::Name(request.name.clone()));
        }
        let Some(row) = self.config_row()? else {
            let row = GatewayConfig {
                is_open: false,
                name: request.name.clone(),
                ports: request.ports,
                account: String::new(),
                thumbprint: String::new(),
                caa_record: String::new(),
                needs_caa: false,
                validity: None,
                generation: self.first_epoch_after_exposure(),
                secrets: Sealed::default(),
            };
            return Ok(GatewayDraft { row, secrets: GatewaySecrets::default() });
        };
        Ok(GatewayDraft { secrets: People::new(requests).decrypt_gateway_secrets(&row.secrets)?, row })
    }

    /// Registers an ACME account, unless the gateway has one at this CA that no key rotation has marked as exposed.
    async fn ensure_acme_account(
        &self,
        operator: Actor,
        gateway: &mut GatewayDraft,
        directory: &str,
        roots_pem: &str,
    ) -> Result<AcmeOrderAccount, OpenError> {
        let generation = self.first_epoch_after_exposure();
        let mut own = gateway.secrets.account.iter().chain(&gateway.secrets.next_account);
        let existing = own.find(|own| own.directory == directory && own.generation == generation).cloned();
        let former = existing.as_ref().or(gateway.secrets.account.as_ref()).filter(|own| own.directory == directory);
        let roots_pem = former.filter(|_| roots_pem.is_empty()).map_or(roots_pem, |own| &own.roots_pem).to_owned();
        let opening = async {
            let stored = match existing.clone() {
                Some(own) => AcmeAccount { roots_pem, ..own },
                None => AcmeSession::register(directory, &roots_pem, generation).await?,
            };
            let session = AcmeSession::open(&stored).await?;
            let caa_record = caa::caa_record_text(&session.caa_identity().await?, session.account_url());
            Ok(AcmeOrderAccount { caa_record, stored, session })
        };
        let account = opening.await.map_err(OpenError::CertificateAuthority)?;
        if existing.is_none() {
            gateway.secrets.next_account = Some(account.stored.clone());
            if gateway.gateway_certificate().is_none() && gateway.secrets.account.is_none() {
                gateway.use_account(&account);
            }
            self.store_draft(operator, gateway).await?;
        }
        Ok(account)
    }

    /// Builds the requested gateway, without ordering a new certificate yet.
    async fn build_draft(
        &self,
        previous: &GatewayDraft,
        account: Option<&AcmeOrderAccount>,
        request: OpenRequest,
    ) -> Result<GatewayDraft, OpenError> {
        let OpenRequest { name, ports, source } = request;
        let mut next = previous.clone();
        account.into_iter().for_each(|account| next.use_account(account));
        let GatewayDraft { mut row, mut secrets } = next;
        let generation = self.first_epoch_after_exposure();
        let is_exposed = row.generation != generation;
        if is_exposed || !row.is_open {
            secrets.gateway_token_key = random(&SystemEntropy);
        }
        if is_exposed || row.name != name {
            row.validity = None;
        }
        let (certificate_pem, key_pem) = match source {
            CertificateSource::Acme { needs_caa, .. } => {
                let record = || format!("{name}. CAA {}", row.caa_record);
                let lookup_failed = |_| OpenError::Dns(record());
                if needs_caa && !caa::caa_allows_only(&name, &row.caa_record).await.map_err(lookup_failed)? {
                    return Err(OpenError::Caa(record()));
                }
                let row = GatewayConfig { is_open: true, name, ports, needs_caa, ..row };
                return Ok(GatewayDraft { row, secrets });
            }
            CertificateSource::Supplied { certificate_pem, key_pem } => (certificate_pem, key_pem),
            CertificateSource::LastSupplied if row.account.is_empty() => {
                (secrets.certificate_pem.clone(), secrets.key_pem.clone())
            }
            CertificateSource::LastSupplied => {
                let why = Phrase("service-must-begin-with-https");
                return Err(Error::Invalid { field: "acme_directory", why }.into());
            }
        };
        let key = GatewayCertificate::from_pem(&name, &certificate_pem, &key_pem)
            .map_err(|error| OpenError::Certificate(Text::from_display(&error)))?;
        let (from, until) = certificate_validity(&key);
        if !(from..until).contains(&self.consensus().corrected_clock_time()) {
            return Err(OpenError::Certificate(Phrase("service-not-valid-today").into()));
        }
        if is_exposed && key_pem == secrets.key_pem {
            return Err(OpenError::Certificate(Phrase("service-key-in-use-before-key").into()));
        }
        secrets = GatewaySecrets { certificate_pem, key_pem, account: None, ..secrets };
        (row.account, row.thumbprint, row.caa_record) = Default::default();
        (row.needs_caa, row.validity) = (false, Some((from, until)));
        Ok(GatewayDraft { row: GatewayConfig { is_open: true, name, ports, ..row }, secrets })
    }

    /// Tests the ports from this unit, orders a certificate if one is needed, and probes the gateway as a browser would.
    async fn activate_gateway(
        &self,
        operator: Actor,
        previous: &GatewayDraft,
        gateway: &mut GatewayDraft,
        session: Option<&AcmeSession>,
    ) -> Result<(), OpenError> {
        let name = gateway.row.name.clone();
        let ports = gateway.row.ports;
        let mut meanwhile = if previous.row.is_open { previous.clone() } else { gateway.clone() };
        if session.is_some() {
            (meanwhile.row.thumbprint, meanwhile.row.ports.challenge) =
                (gateway.row.thumbprint.clone(), ports.challenge);
        }
        if meanwhile.row != previous.row {
            self.store_draft(operator, &meanwhile).await?;
        }
        let open = meanwhile.row.ports;
        check_ports(&name, ports, |port| [open.browsers, open.programs].contains(&port)).await?;
        if let Some(session) = session {
            let probe = || acme::probe_http_challenge(&name, ports.challenge, session.thumbprint());
            retry_until_reachable(&name, ports.challenge, probe).await?;
            let own = gateway.row.validity.and(gateway.gateway_certificate());
            let now = self.consensus().corrected_clock_time();
            let advice = async { session.suggested_renewal_time(own.as_ref()?).await }.await.map(|(from, _)| from);
            if gateway.row.validity.is_none_or(|validity| renewal_time(validity, advice) <= now) {
                let ordered = session.order_certificate(&name, own.as_ref()).await;
                (gateway.secrets.certificate_pem, gateway.secrets.key_pem) =
                    ordered.map_err(OpenError::CertificateAuthority)?;
            }
        }
        let key = gateway.gateway_certificate().ok_or_else(|| {
            OpenError::CertificateAuthority(anyhow::anyhow!(Phrase("service-certificate-for-another-name")))
        })?;
        (gateway.row.validity, gateway.row.generation) =
            (Some(certificate_validity(&key)), self.first_epoch_after_exposure());
        gateway.secrets.exposed_account = None;
        self.store_draft(operator, gateway).await?;
        check_ports(&name, ports, |_| true).await?;
        // A cluster that serves only programs has no web app that could answer the probe.
        if self.units_reporting_flag(&self.consensus().status(), SelfCheck::ServesOwnStaff).is_empty() {
            return Ok(());
        }
        let probe = || async {
            let shown = fetch_certificate(&name, ports.browsers).await?;
            let open = self.open_state();
            // A unit may have renewed the certificate already, if the CA advised that.
            let current = open.as_ref().and_then(|open| open.secrets.as_ref()).map_or(&key, |(_, current)| current);
            anyhow::ensure!(shown == current.leaf_der(), Phrase("service-another-server-answers"));
            Ok(())
        };
        retry_until_reachable(&name, ports.browsers, probe).await
    }

    async fn store_draft(&self, operator: Actor, gateway: &GatewayDraft) -> Result<(), Error> {
        let secrets = People::new(self.requests()).encrypt_gateway_secrets(&gateway.secrets)?;
        self.propose_config_row(operator, GatewayConfig { secrets, ..gateway.row.clone() }).await
    }

    async fn propose_config_row(&self, operator: Actor, row: GatewayConfig) -> Result<(), Error> {
        self.requests().propose_once(operator, Command::SetGateway(row)).await?.confirmed_version()?;
        self.requests().catch_up().await?;
        self.refresh_cached_row();
        Ok(())
    }
}

async fn check_ports(name: &str, ports: GatewayPorts, is_open: impl Fn(u16) -> bool) -> Result<(), OpenError> {
    for port in [ports.browsers, ports.programs] {
        if port != 0 && is_open(port) {
            let address = format!("{name}:{port}");
            let connect = || async { Ok(Network::System.connect(&address, None).await.map(drop)?) };
            retry_until_reachable(name, port, connect).await?;
        }
    }
    Ok(())
}

async fn retry_until_reachable<F>(name: &str, port: u16, attempt: impl Fn() -> F) -> Result<(), OpenError>
where
    F: Future<Output = anyhow::Result<()>>,
{
    let deadline = Instant::now() + PROPAGATION_TIME_MAX;
    let mut why = Phrase("service-no-answer-in-time").into();
    while let Ok(tried) = timeout_at(deadline, attempt()).await {
        let Err(error) = tried else { return Ok(()) };
        why = error_text(error.root_cause());
        if timeout_at(deadline, sleep(RETRY_INTERVAL)).await.is_err() {
            break;
        }
    }
    Err(OpenError::Port(format!("{name}:{port}"), why))
}
