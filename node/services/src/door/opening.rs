//! An operator's orders to open and to close the door.
//!
//! ```text
//! name ─► account, kept at once ─► CAA record ─► ports open ─► certificate ─► a visit ─► the exposed certificate is revoked
//!                                                 └── after a failure from here on, the door is as it was before ──┘
//! ```
//! The account is kept even if its record is missing, so that the record which the refusal prints stays right.

use super::acme::{self, Session};
use super::upkeep::{is_renewal_due, validity};
use super::{Door, caa};
use crate::monitoring::signs::Sign;
use plantao_client_core::transport::{DoorKey, Network, certificate_at};
use plantao_domain::door::{Door as Row, Ports};
use plantao_domain::upgrade::LEVEL_DOOR;
use plantao_domain::{Actor, Command, Rejection, Sealed};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_data::requests::Error;
use plantao_node_data::requests::people::door::{AcmeAccount, DoorSecrets};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout_at};

/// The off-site node and the pages take a few seconds to follow the row.
const FOLLOW_TIME_MAX: Duration = Duration::from_secs(15);
const TRY_EVERY: Duration = Duration::from_millis(250);

pub(crate) struct Wish {
    pub(crate) name: String,
    pub(crate) ports: Ports,
    pub(crate) source: Source,
}

/// Where the certificate comes from.
pub(crate) enum Source {
    Acme { directory: String, roots_pem: String, needs_caa: bool },
    Supplied { certificate_pem: String, key_pem: String },
}

/// Why the door stays as it was.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Obstacle {
    #[error("the door needs an off-site node that answers")]
    NoGate,
    #[error("the name {0} has no address")]
    Name(String),
    #[error("the DNS needs this record, and no other CAA record with issue for that name: {0}")]
    Caa(String),
    #[error("the door does not answer at {0}: {1}")]
    Port(String, String),
    #[error("the certificate authority gave no certificate: {0:#}")]
    Authority(anyhow::Error),
    #[error("the supplied certificate cannot be used: {0}")]
    Certificate(String),
    #[error(transparent)]
    Request(#[from] Error),
}

/// A row whose secrets are open.
#[derive(Clone)]
struct Draft {
    row: Row,
    secrets: DoorSecrets,
}

impl Draft {
    fn key(&self) -> Option<DoorKey> {
        DoorKey::from_pem(&self.row.name, &self.secrets.certificate_pem, &self.secrets.key_pem).ok()
    }

    fn closed(mut self) -> Self {
        self.row.is_open = false;
        self
    }
}

impl Door {
    /// Returns why an exposed certificate could not be revoked, if that is so.
    pub(crate) async fn open_for(&self, operator: Actor, wish: Wish) -> Result<Option<String>, Obstacle> {
        let _turn = self.0.orders.lock().await;
        let mut before = self.prepare(&wish).await?;
        let session = match &wish.source {
            Source::Acme { directory, roots_pem, .. } => {
                Some(self.keep_account(operator, &mut before, directory, roots_pem).await?)
            }
            Source::Supplied { .. } => None,
        };
        let mut next = self.draft(&before, wish).await?;
        self.store(operator, &next).await?;
        if let Err(obstacle) = self.finish(operator, &mut next, session.as_ref()).await {
            // A door that was closed keeps a certificate that it has just got: authorities give few for one name.
            let undone =
                if before.row.is_open || before.secrets.exposed_account.is_some() { before } else { next.closed() };
            self.store(operator, &undone).await?;
            return Err(obstacle);
        }
        let Some(exposed) = &before.secrets.exposed_account else { return Ok(None) };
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

    /// Checks what needs no change, and gives the door as it is. One that never existed is a closed one without secrets.
    async fn prepare(&self, wish: &Wish) -> Result<Draft, Obstacle> {
        let requests = self.requests();
        requests.up_to_date().await?;
        let level = requests.level()?;
        if level < LEVEL_DOOR {
            return Err(Error::Rejected(Rejection::LevelTooLow { needs: LEVEL_DOOR, level }, 0).into());
        }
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

    /// Registers an account, unless the door has one at this authority that no key rotation has exposed.
    async fn keep_account(
        &self,
        operator: Actor,
        door: &mut Draft,
        directory: &str,
        roots_pem: &str,
    ) -> Result<Session, Obstacle> {
        let (generation, secrets) = (self.generation(), &mut door.secrets);
        let account = match secrets.account.take() {
            Some(own) if own.directory == directory && own.generation == generation => {
                AcmeAccount { roots_pem: roots_pem.to_owned(), ..own }
            }
            former => {
                let exposed = former.filter(|former| former.generation != generation);
                secrets.exposed_account = secrets.exposed_account.take().or(exposed);
                Session::register(directory, roots_pem, generation).await.map_err(Obstacle::Authority)?
            }
        };
        let session = Session::open(&account).await.map_err(Obstacle::Authority)?;
        secrets.account = Some(account);
        if door.row.account != session.url() {
            door.row.caa_record =
                caa::record(&session.caa_identity().await.map_err(Obstacle::Authority)?, session.url());
            (door.row.account, door.row.thumbprint) = (session.url().to_owned(), session.thumbprint().to_owned());
            // The certificate in use is not this account's. It serves until the new one has come.
            door.row.validity = door.row.validity.filter(|_| door.row.generation != generation);
            self.store(operator, door).await?;
        }
        Ok(session)
    }

    /// The open door that `wish` asks for, so far without a new certificate from an authority.
    async fn draft(&self, before: &Draft, Wish { name, ports, source }: Wish) -> Result<Draft, Obstacle> {
        let Draft { mut row, mut secrets } = before.clone();
        let generation = self.generation();
        let is_exposed = row.generation != generation;
        if is_exposed || !row.is_open {
            secrets.pass_key = random(&SystemEntropy);
        }
        if is_exposed || row.name != name {
            row.validity = None;
        }
        match source {
            Source::Acme { needs_caa, .. } => {
                if needs_caa && !caa::binds(&name, &row.account).await.unwrap_or(false) {
                    return Err(Obstacle::Caa(format!("{name}. CAA {}", row.caa_record)));
                }
                row.needs_caa = needs_caa;
            }
            Source::Supplied { certificate_pem, key_pem } => {
                let key = DoorKey::from_pem(&name, &certificate_pem, &key_pem)
                    .map_err(|error| Obstacle::Certificate(error.to_string()))?;
                let (from, until) = validity(&key);
                if !(from..until).contains(&self.requests().consensus().clock_time()) {
                    return Err(Obstacle::Certificate("it is not valid today".to_owned()));
                }
                if is_exposed && key_pem == secrets.key_pem {
                    return Err(Obstacle::Certificate(
                        "a computer from before the key rotation has its key".to_owned(),
                    ));
                }
                secrets = DoorSecrets { certificate_pem, key_pem, account: None, ..secrets };
                (row.account, row.thumbprint, row.caa_record) = Default::default();
                (row.needs_caa, row.validity) = (false, Some((from, until)));
            }
        }
        Ok(Draft { row: Row { is_open: true, name, ports, ..row }, secrets })
    }

    /// Tries the ports from this unit, gets the certificate if one is needed, and visits the door as a browser would.
    async fn finish(&self, operator: Actor, door: &mut Draft, session: Option<&Session>) -> Result<(), Obstacle> {
        let (name, ports) = (door.row.name.clone(), door.row.ports);
        for port in [ports.pages, ports.programs].into_iter().filter(|port| *port != 0) {
            let address = format!("{name}:{port}");
            until_it_answers(&name, port, || async { Ok(Network::System.connect(&address, None).await.map(drop)?) })
                .await?;
        }
        if let Some(session) = session {
            until_it_answers(&name, ports.challenge, || {
                acme::try_challenge(&name, ports.challenge, session.thumbprint())
            })
            .await?;
            if door
                .row
                .validity
                .is_none_or(|validity| is_renewal_due(validity, self.requests().consensus().clock_time()))
            {
                (door.secrets.certificate_pem, door.secrets.key_pem) =
                    session.order(&name).await.map_err(Obstacle::Authority)?;
            }
        }
        let key =
            door.key().ok_or_else(|| Obstacle::Authority(anyhow::anyhow!("the certificate is for another name")))?;
        (door.row.validity, door.row.generation) = (Some(validity(&key)), self.generation());
        door.secrets.exposed_account = None;
        self.store(operator, door).await?;
        // A network of programs alone has no page that could answer.
        if self.offering(&self.requests().consensus().status(), Sign::OwnStaff).is_empty() {
            return Ok(());
        }
        let visit = || async {
            anyhow::ensure!(certificate_at(&name, ports.pages).await? == key.leaf(), "another server answers there");
            Ok(())
        };
        until_it_answers(&name, ports.pages, visit).await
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

async fn until_it_answers<F>(name: &str, port: u16, attempt: impl Fn() -> F) -> Result<(), Obstacle>
where
    F: Future<Output = anyhow::Result<()>>,
{
    let (deadline, mut why) = (Instant::now() + FOLLOW_TIME_MAX, "no answer in time".to_owned());
    while let Ok(tried) = timeout_at(deadline, attempt()).await {
        let Err(error) = tried else { return Ok(()) };
        why = error.root_cause().to_string();
        if timeout_at(deadline, sleep(TRY_EVERY)).await.is_err() {
            break;
        }
    }
    Err(Obstacle::Port(format!("{name}:{port}"), why))
}
