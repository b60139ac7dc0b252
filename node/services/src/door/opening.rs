//! Opens and closes the gateway at an operator's request.
//!
//! ```text
//! name ─► account, kept aside ─► CAA record ─► certificate ─► new settings ─► a probe ─► the exposed certificate is revoked
//! ```
//! An open gateway keeps its name and certificate until the new certificate has arrived. New ports can be tested only by opening
//! them, so a failure there restores the former settings. A new ACME account is kept even if its CAA record is missing, so that
//! the record printed in the error stays correct.

use super::acme::{self, Session};
use super::renewal::{renewal_time, validity};
use super::{Door, caa};
use crate::monitoring::signs::Sign;
use plantao_client_core::transport::{DoorKey, Network, certificate_at};
use plantao_domain::door::{Door as Row, Ports};
use plantao_domain::{Actor, Command, Sealed};
use plantao_message::{Phrase, Text, cause, text};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_data::requests::Error;
use plantao_node_data::requests::people::door::{AcmeAccount, DoorSecrets};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout_at};

/// The off-site node and the web apps take a few seconds to act on a changed row.
const FOLLOW_TIME_MAX: Duration = Duration::from_secs(15);
const TRY_EVERY: Duration = Duration::from_millis(250);

pub(crate) struct Wish {
    pub(crate) name: String,
    pub(crate) ports: Ports,
    pub(crate) source: Source,
}

/// The source of the gateway's certificate.
pub(crate) enum Source {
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
    Kept,
}

/// The reason why a request left the gateway unchanged.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Obstacle {
    #[error("{}", Phrase("service-obstacle-no-gate"))]
    NoGate,
    #[error("{}", text!("service-obstacle-name", value = _0))]
    Name(String),
    #[error("{}", text!("service-obstacle-caa", value = _0))]
    Caa(String),
    #[error("{}", text!("service-obstacle-dns", value = _0))]
    Dns(String),
    #[error("{}", text!("service-obstacle-port", address = _0, why = _1))]
    Port(String, Text),
    #[error("{}", text!("service-obstacle-authority", value = format_args!("{_0:#}")))]
    Authority(anyhow::Error),
    #[error("{}", text!("service-obstacle-certificate", value = _0))]
    Certificate(Text),
    #[error(transparent)]
    Request(#[from] Error),
}

/// The gateway's row with its secrets decrypted.
#[derive(Clone)]
struct Draft {
    row: Row,
    secrets: DoorSecrets,
}

/// The ACME account with which a certificate is ordered.
struct Account {
    stored: AcmeAccount,
    session: Session,
    caa_record: String,
}

impl Draft {
    fn key(&self) -> Option<DoorKey> {
        DoorKey::from_pem(&self.row.name, &self.secrets.certificate_pem, &self.secrets.key_pem).ok()
    }

    fn adopt(&mut self, Account { stored, session, caa_record }: &Account) {
        self.row.validity.take_if(|_| self.row.account != session.url());
        (self.row.account, self.row.thumbprint) = (session.url().to_owned(), session.thumbprint().to_owned());
        (self.row.caa_record, self.secrets.account) = (caa_record.clone(), Some(stored.clone()));
        self.secrets.next_account.take_if(|next| next.credentials == stored.credentials);
    }

    fn closed(mut self) -> Self {
        self.row.is_open = false;
        self
    }
}

impl Door {
    /// Opens the gateway. `Ok(Some(reason))` means that it is open, but an exposed certificate could not be revoked.
    pub(crate) async fn open_for(&self, operator: Actor, wish: Wish) -> Result<Option<String>, Obstacle> {
        let _turn = self.0.orders.lock().await;
        let mut before = self.prepare(&wish).await?;
        let account = match &wish.source {
            Source::Acme { directory, roots_pem, .. } => {
                Some(self.keep_account(operator, &mut before, directory, roots_pem).await?)
            }
            Source::Supplied { .. } | Source::Kept => None,
        };
        let mut next = self.draft(&before, account.as_ref(), wish).await?;
        let exposed =
            before.secrets.account.clone().filter(|own| own.generation != self.generation() && account.is_some());
        let exposed = before.secrets.exposed_account.clone().or(exposed);
        if let Err(obstacle) = self.finish(operator, &before, &mut next, account.as_ref().map(|it| &it.session)).await {
            // Keep a first certificate despite the failure, because CAs issue only a few for one name.
            let is_first = before.key().is_none() && next.key().is_some();
            self.store(operator, &if is_first { next.closed() } else { before }).await?;
            return Err(obstacle);
        }
        let Some(exposed) = &exposed else { return Ok(None) };
        let key = before.key();
        let retiring = async { Session::open(exposed).await?.retire(key.as_ref().map(DoorKey::leaf)).await };
        Ok(retiring.await.err().map(|error| format!("{error:#}")))
    }

    pub(crate) async fn close_for(&self, operator: Actor) -> Result<(), Error> {
        let _turn = self.0.orders.lock().await;
        self.requests().up_to_date().await?;
        let Some(row) = self.row()?.filter(|row| row.is_open) else { return Ok(()) };
        self.propose(operator, Row { is_open: false, ..row }).await
    }

    /// Runs the checks that change nothing, and returns the current gateway. If none ever existed, it is closed and has no
    /// secrets.
    async fn prepare(&self, wish: &Wish) -> Result<Draft, Obstacle> {
        let requests = self.requests();
        requests.up_to_date().await?;
        if !self.hears_gate(&requests.consensus().status()) {
            return Err(Obstacle::NoGate);
        }
        let lookup =
            timeout_at(Instant::now() + FOLLOW_TIME_MAX, tokio::net::lookup_host((wish.name.as_str(), 0))).await;
        if !matches!(lookup, Ok(Ok(_))) {
            return Err(Obstacle::Name(wish.name.clone()));
        }
        let Some(row) = self.row()? else {
            let row = Row {
                is_open: false,
                name: wish.name.clone(),
                ports: wish.ports,
                account: String::new(),
                thumbprint: String::new(),
                caa_record: String::new(),
                needs_caa: false,
                validity: None,
                generation: self.generation(),
                secrets: Sealed::default(),
            };
            return Ok(Draft { row, secrets: DoorSecrets::default() });
        };
        Ok(Draft { secrets: requests.open_door(&row.secrets)?, row })
    }

    /// Registers an ACME account, unless the gateway has one at this CA that no key rotation has marked as exposed.
    async fn keep_account(
        &self,
        operator: Actor,
        door: &mut Draft,
        directory: &str,
        roots_pem: &str,
    ) -> Result<Account, Obstacle> {
        let generation = self.generation();
        let mut own = door.secrets.account.iter().chain(&door.secrets.next_account);
        let known = own.find(|own| own.directory == directory && own.generation == generation).cloned();
        let former = known.as_ref().or(door.secrets.account.as_ref()).filter(|own| own.directory == directory);
        let roots_pem = former.filter(|_| roots_pem.is_empty()).map_or(roots_pem, |own| &own.roots_pem).to_owned();
        let opening = async {
            let stored = match known.clone() {
                Some(own) => AcmeAccount { roots_pem, ..own },
                None => Session::register(directory, &roots_pem, generation).await?,
            };
            let session = Session::open(&stored).await?;
            Ok(Account { caa_record: caa::record(&session.caa_identity().await?, session.url()), stored, session })
        };
        let account = opening.await.map_err(Obstacle::Authority)?;
        if known.is_none() {
            door.secrets.next_account = Some(account.stored.clone());
            if door.key().is_none() && door.secrets.account.is_none() {
                door.adopt(&account);
            }
            self.store(operator, door).await?;
        }
        Ok(account)
    }

    /// Builds the requested gateway, without ordering a new certificate yet.
    async fn draft(&self, before: &Draft, account: Option<&Account>, wish: Wish) -> Result<Draft, Obstacle> {
        let (Wish { name, ports, source }, mut next) = (wish, before.clone());
        account.into_iter().for_each(|account| next.adopt(account));
        let Draft { mut row, mut secrets } = next;
        let generation = self.generation();
        let is_exposed = row.generation != generation;
        if is_exposed || !row.is_open {
            secrets.pass_key = random(&SystemEntropy);
        }
        if is_exposed || row.name != name {
            row.validity = None;
        }
        let (certificate_pem, key_pem) = match source {
            Source::Acme { needs_caa, .. } => {
                let record = || format!("{name}. CAA {}", row.caa_record);
                if needs_caa && !caa::binds(&name, &row.caa_record).await.map_err(|_| Obstacle::Dns(record()))? {
                    return Err(Obstacle::Caa(record()));
                }
                return Ok(Draft { row: Row { is_open: true, name, ports, needs_caa, ..row }, secrets });
            }
            Source::Supplied { certificate_pem, key_pem } => (certificate_pem, key_pem),
            Source::Kept if row.account.is_empty() => (secrets.certificate_pem.clone(), secrets.key_pem.clone()),
            Source::Kept => {
                return Err(
                    Error::Invalid { field: "acme_directory", why: Phrase("service-must-begin-with-https") }.into()
                );
            }
        };
        let key = DoorKey::from_pem(&name, &certificate_pem, &key_pem)
            .map_err(|error| Obstacle::Certificate(Text::of(&error)))?;
        let (from, until) = validity(&key);
        if !(from..until).contains(&self.requests().consensus().clock_time()) {
            return Err(Obstacle::Certificate(Phrase("service-not-valid-today").into()));
        }
        if is_exposed && key_pem == secrets.key_pem {
            return Err(Obstacle::Certificate(Phrase("service-key-in-use-before-key").into()));
        }
        secrets = DoorSecrets { certificate_pem, key_pem, account: None, ..secrets };
        (row.account, row.thumbprint, row.caa_record) = Default::default();
        (row.needs_caa, row.validity) = (false, Some((from, until)));
        Ok(Draft { row: Row { is_open: true, name, ports, ..row }, secrets })
    }

    /// Tests the ports from this unit, orders a certificate if one is needed, and probes the gateway as a browser would.
    async fn finish(
        &self,
        operator: Actor,
        before: &Draft,
        door: &mut Draft,
        session: Option<&Session>,
    ) -> Result<(), Obstacle> {
        let (name, ports) = (door.row.name.clone(), door.row.ports);
        let mut meanwhile = if before.row.is_open { before.clone() } else { door.clone() };
        if session.is_some() {
            (meanwhile.row.thumbprint, meanwhile.row.ports.challenge) = (door.row.thumbprint.clone(), ports.challenge);
        }
        if meanwhile.row != before.row {
            self.store(operator, &meanwhile).await?;
        }
        let open = meanwhile.row.ports;
        try_ports(&name, ports, |port| [open.pages, open.programs].contains(&port)).await?;
        if let Some(session) = session {
            retry_until_reachable(&name, ports.challenge, || {
                acme::try_challenge(&name, ports.challenge, session.thumbprint())
            })
            .await?;
            let (own, now) = (door.row.validity.and(door.key()), self.requests().consensus().clock_time());
            let advice = async { session.renewal_advice(own.as_ref()?).await }.await.map(|(from, _)| from);
            if door.row.validity.is_none_or(|validity| renewal_time(validity, advice) <= now) {
                (door.secrets.certificate_pem, door.secrets.key_pem) =
                    session.order(&name, own.as_ref()).await.map_err(Obstacle::Authority)?;
            }
        }
        let key = door
            .key()
            .ok_or_else(|| Obstacle::Authority(anyhow::anyhow!(Phrase("service-certificate-for-another-name"))))?;
        (door.row.validity, door.row.generation) = (Some(validity(&key)), self.generation());
        door.secrets.exposed_account = None;
        self.store(operator, door).await?;
        try_ports(&name, ports, |_| true).await?;
        // A cluster that serves only programs has no web app that could answer the probe.
        if self.offering(&self.requests().consensus().status(), Sign::OwnStaff).is_empty() {
            return Ok(());
        }
        let visit = || async {
            let (shown, open) = (certificate_at(&name, ports.pages).await?, self.open());
            // A unit may have renewed the certificate already, if the CA advised that.
            let current = open.as_ref().and_then(|open| open.secrets.as_ref()).map_or(&key, |(_, current)| current);
            anyhow::ensure!(shown == current.leaf(), Phrase("service-another-server-answers"));
            Ok(())
        };
        retry_until_reachable(&name, ports.pages, visit).await
    }

    async fn store(&self, operator: Actor, door: &Draft) -> Result<(), Error> {
        self.propose(operator, Row { secrets: self.requests().seal_door(&door.secrets)?, ..door.row.clone() }).await
    }

    async fn propose(&self, operator: Actor, row: Row) -> Result<(), Error> {
        self.requests().propose_once(operator, Command::SetDoor(row)).await?.confirmed()?;
        self.requests().up_to_date().await?;
        self.read_row();
        Ok(())
    }
}

async fn try_ports(name: &str, ports: Ports, is_open: impl Fn(u16) -> bool) -> Result<(), Obstacle> {
    for port in [ports.pages, ports.programs] {
        if port != 0 && is_open(port) {
            let address = format!("{name}:{port}");
            retry_until_reachable(name, port, || async {
                Ok(Network::System.connect(&address, None).await.map(drop)?)
            })
            .await?;
        }
    }
    Ok(())
}

async fn retry_until_reachable<F>(name: &str, port: u16, attempt: impl Fn() -> F) -> Result<(), Obstacle>
where
    F: Future<Output = anyhow::Result<()>>,
{
    let (deadline, mut why) = (Instant::now() + FOLLOW_TIME_MAX, Phrase("service-no-answer-in-time").into());
    while let Ok(tried) = timeout_at(deadline, attempt()).await {
        let Err(error) = tried else { return Ok(()) };
        why = cause(error.root_cause());
        if timeout_at(deadline, sleep(TRY_EVERY)).await.is_err() {
            break;
        }
    }
    Err(Obstacle::Port(format!("{name}:{port}"), why))
}
