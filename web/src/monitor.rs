//! Keeps asking the unit's node how it is and what changed. While that node is not well, other units are asked too, and pages
//! use the best one.

use crate::options::Options;
use crate::standing::Standing;
use anyhow::{Context as _, ensure};
use futures_util::future::join_all;
use plantao_client::config::Ports;
use plantao_client::identity::Kind;
use plantao_client::pki::RootFollower;
use plantao_client::retry::RetryPolicy;
use plantao_client::transport::{ClientTls, Credentials, CredentialsPaths, Distrust, TlsVersions};
use plantao_client::{Cluster, ConnectOptions};
use plantao_proto::public::v1::{BackupDisk, GetConditionRequest, GetConditionResponse};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};
use tokio::sync::watch;

const ASK_EVERY: Duration = Duration::from_millis(150);
const ANSWER_TIME_MAX: Duration = Duration::from_millis(700);
/// One late answer is no outage.
const SILENCE_MAX: Duration = Duration::from_secs(2);
const RELOAD_EVERY: Duration = Duration::from_secs(60);
/// While its node does not answer, a new certificate may be the cure.
const RELOAD_UNHEARD_EVERY: Duration = Duration::from_secs(5);
const FOLLOW_ROOT_EVERY: Duration = Duration::from_secs(2);
const OTHERS_MAX: usize = 4;

/// What pages know of the network.
#[derive(Clone)]
pub(crate) struct Sight {
    pub(crate) standing: Standing,
    pub(crate) since_ms: i64,
    /// Up to when the node's data is complete.
    pub(crate) data_ms: i64,
    pub(crate) name: String,
    pub(crate) contact: String,
    pub(crate) other_page: Option<String>,
    pub(crate) other_units: Vec<Ports>,
    /// At the computer of this unit, whichever node answers the pages.
    pub(crate) disk: BackupDisk,
    nodes: Cluster,
    best: usize,
    /// Counts changes for each unit; the empty id counts those that concern all.
    changes: BTreeMap<Vec<u8>, u64>,
}

impl Sight {
    pub(crate) fn cluster(&self) -> Cluster {
        self.nodes.spread(self.best)
    }

    pub(crate) fn can_write(&self) -> bool {
        self.standing == Standing::Works
    }

    /// Differs whenever an open page of this unit is outdated.
    pub(crate) fn version(&self, unit: Option<&[u8]>) -> String {
        let changes: u64 = unit.into_iter().flat_map(|unit| [unit, &[]]).filter_map(|id| self.changes.get(id)).sum();
        // "For 3 min" ages too, but an agenda that works shows no such words.
        let minutes =
            if unit.is_some() && self.can_write() { 0 } else { (crate::when::now_ms() - self.since_ms) / 60_000 };
        let disk = if unit.is_some() { 0 } else { i32::from(self.disk) };
        format!("{}-{changes}-{minutes}-{disk}", self.since_ms)
    }
}

/// Name, contact and the other units' peer addresses. They are needed most when the node does not start, so a file keeps them.
type Remembered = (String, String, Vec<String>);

pub(crate) struct Monitor {
    sight: watch::Sender<Sight>,
    tls: ClientTls,
    credentials: CredentialsPaths,
    given_nodes: Vec<String>,
    file: PathBuf,
    remembered: Remembered,
    index: u64,
    heard: Instant,
    /// Tells the own node that this page runs.
    address: String,
    /// Older nodes refuse a request with the address, so the page sends it only to a node that offered to watch.
    is_watched: bool,
    fault: Option<Fault>,
}

/// A time in which the own node gives no answer.
struct Fault {
    since: Instant,
    logged: Option<Instant>,
}

impl Monitor {
    pub(crate) async fn start(options: &Options) -> anyhow::Result<(Self, watch::Receiver<Sight>)> {
        let tls = ClientTls::new(load(&options.credentials())?, TlsVersions::Only13);
        let (sight, receiver) = watch::channel(Sight {
            standing: Standing::Down,
            since_ms: crate::when::now_ms(),
            data_ms: 0,
            name: String::new(),
            contact: String::new(),
            other_page: options.other_page.clone(),
            other_units: Vec::new(),
            disk: BackupDisk::Unspecified,
            nodes: connect(&tls, &options.node)?,
            best: 0,
            changes: BTreeMap::new(),
        });
        let file = options.dir.join("network.json");
        let remembered = serde_json::from_slice(&std::fs::read(&file).unwrap_or_default()).unwrap_or_default();
        let mut monitor = Self {
            sight,
            tls,
            credentials: options.credentials(),
            given_nodes: options.node.clone(),
            file,
            remembered,
            index: 0,
            heard: Instant::now(),
            address: options.origin("").trim_start_matches("https://").to_owned(),
            is_watched: false,
            fault: None,
        };
        monitor.publish_remembered();
        monitor.look().await;
        if monitor.is_watched {
            // An invitation that follows the installation at once needs this page's address.
            monitor.look().await;
        }
        Ok((monitor, receiver))
    }

    pub(crate) fn sight(&self) -> watch::Sender<Sight> {
        self.sight.clone()
    }

    pub(crate) async fn run(mut self) {
        let (mut follower, mut followed) = (RootFollower::new(self.credentials.clone()), Instant::now());
        loop {
            let (began, mut unfollowed) = (Instant::now(), None);
            while began.elapsed() < if self.fault.is_some() { RELOAD_UNHEARD_EVERY } else { RELOAD_EVERY } {
                tokio::time::sleep(ASK_EVERY).await;
                self.look().await;
                if followed.elapsed() >= FOLLOW_ROOT_EVERY {
                    unfollowed = self.follow_root(&mut follower).await.err();
                    followed = Instant::now();
                }
            }
            if let Some(error) = unfollowed {
                crate::log(format_args!("warning: the page cannot follow a change of the root: {error:#}"));
            }
            match load(&self.credentials) {
                Ok(credentials) => self.tls.replace(credentials),
                Err(error) => crate::log(format_args!("warning: {error:#}")),
            }
        }
    }

    /// Takes new roots and a new certificate from the unit's node. A node that is silent or older has none.
    async fn follow_root(&self, follower: &mut RootFollower) -> anyhow::Result<()> {
        let current = self.tls.credentials();
        let Ok(answer) = self.node(0)?.follow_root(follower.request(&current)?).await else { return Ok(()) };
        if let Some(credentials) = follower.take(&current, &answer, SystemTime::now())? {
            crate::log(format_args!("the root changes: certificate {} is in use", credentials.leaf().serial));
            self.tls.replace(Arc::new(credentials));
            // Open connections would go on showing the old certificate.
            self.publish_remembered();
        }
        Ok(())
    }

    async fn look(&mut self) {
        let own = self.ask(0).await;
        self.is_watched = own.as_ref().is_ok_and(|own| own.watches_pages);
        self.log_fault(own.as_ref().err()).await;
        let mut answers = vec![own.ok()];
        let disk = answers[0].as_ref().map(GetConditionResponse::backup_disk).unwrap_or_default();
        self.sight.send_if_modified(|sight| std::mem::replace(&mut sight.disk, disk) != disk);
        if let Some(own) = &answers[0] {
            self.remember(own);
        }
        if !answers[0].as_ref().is_some_and(|own| own.confirmed && own.unsealed) {
            let (count, began) = (self.sight.borrow().nodes.addresses().len(), Instant::now());
            answers.extend(join_all((1..count).map(|at| self.ask(at))).await.into_iter().map(Result::ok));
            // Silent units took their time, and the first answer has aged.
            if answers[0].is_some() && began.elapsed() > ASK_EVERY {
                answers[0] = self.ask(0).await.ok();
            }
        }
        let answers = answers.into_iter().enumerate().filter_map(|(at, answer)| Some((at, answer?)));
        match answers.min_by_key(|(_, answer)| (Standing::of(answer), !answer.confirmed)) {
            Some((at, answer)) => {
                (self.heard, self.index) = (Instant::now(), answer.index);
                self.publish(at, &answer);
            }
            None if self.heard.elapsed() > SILENCE_MAX => self.publish(0, &GetConditionResponse::default()),
            None => {}
        }
    }

    /// Logs why the own node does not answer, once a minute, and when it answers again.
    async fn log_fault(&mut self, error: Option<&anyhow::Error>) {
        let Some(error) = error else {
            if self.fault.take().is_some_and(|fault| fault.logged.is_some()) {
                crate::log(format_args!("the node answers again"));
            }
            return;
        };
        let fault = self.fault.get_or_insert(Fault { since: Instant::now(), logged: None });
        if fault.since.elapsed() > SILENCE_MAX && fault.logged.is_none_or(|at| at.elapsed() >= RELOAD_EVERY) {
            fault.logged = Some(Instant::now());
            let (node, nodes) =
                (self.given_nodes.first().map_or("", String::as_str), self.sight.borrow().nodes.clone());
            // A refused certificate reaches a call only as a closed connection.
            let distrust = tokio::time::timeout(ANSWER_TIME_MAX, nodes.distrust_at(node)).await.ok().flatten();
            let why = distrust.map_or_else(|| format!("{error:#}; see plantao status"), |it| reason(it).to_owned());
            crate::log(format_args!("warning: this page cannot use its node {node}: {why}"));
        }
    }

    async fn ask(&self, at: usize) -> anyhow::Result<GetConditionResponse> {
        let page_address = if at == 0 && self.is_watched { self.address.clone() } else { String::new() };
        Ok(self.node(at)?.get_condition(GetConditionRequest { changes_after: self.index, page_address }).await?)
    }

    fn node(&self, at: usize) -> anyhow::Result<Cluster> {
        let nodes = self.sight.borrow().nodes.clone();
        // No deadline means one try.
        let once =
            RetryPolicy { read_deadline: Duration::ZERO, attempt_timeout: ANSWER_TIME_MAX, ..RetryPolicy::default() };
        let node = nodes.addresses().get(at).and_then(|address| nodes.only(address)).context("no such node")?;
        Ok(node.with_policy(once))
    }

    fn publish(&self, at: usize, answer: &GetConditionResponse) {
        let (standing, now_ms) = (Standing::of(answer), crate::when::now_ms());
        self.sight.send_if_modified(|sight| {
            let is_new = sight.standing != standing;
            if is_new {
                let knows_since = standing == Standing::CutOff || (standing == Standing::Works && sight.data_ms == 0);
                sight.since_ms = now_ms.saturating_sub_unsigned(if knows_since { answer.lasting_ms } else { 0 });
            }
            (sight.standing, sight.best, sight.data_ms) =
                (standing, at, now_ms.saturating_sub_unsigned(answer.data_age_ms));
            for unit in &answer.changed_unit_ids {
                *sight.changes.entry(unit.to_vec()).or_default() += 1;
            }
            is_new || !answer.changed_unit_ids.is_empty()
        });
    }

    fn remember(&mut self, own: &GetConditionResponse) {
        let others = own.other_units.iter().take(OTHERS_MAX).map(|unit| unit.peer_address.clone()).collect();
        let found = (own.node_name.clone(), own.contact.clone(), others);
        if found != self.remembered {
            // Without the file, a restart merely knows less until the node answers.
            let _ = std::fs::write(&self.file, serde_json::json!(found).to_string());
            self.remembered = found;
            self.publish_remembered();
        }
    }

    fn publish_remembered(&self) {
        let (name, contact, peers) = self.remembered.clone();
        let others: Vec<Ports> =
            peers.iter().filter(|_| self.given_nodes.len() == 1).filter_map(|peer| Ports::of_peer(peer)).collect();
        let addresses: Vec<String> = self.given_nodes.iter().cloned().chain(others.iter().map(Ports::public)).collect();
        self.sight.send_modify(|sight| {
            (sight.name, sight.contact) = (name, contact);
            sight.other_units = others;
            if let Ok(nodes) = connect(&self.tls, &addresses) {
                sight.nodes = nodes;
            }
        });
    }
}

const fn reason(distrust: Distrust) -> &'static str {
    match distrust {
        Distrust::Revoked => "the page's certificate was revoked; issue a new one: plantao pki issue --role web",
        Distrust::Expired => "the page's certificate has expired; issue a new one: plantao pki issue --role web",
        Distrust::NodeExpired => "the node's certificate has expired; renew it: plantao pki renew",
        Distrust::Clock => "a certificate is not valid at this date; look at both clocks: timedatectl",
        Distrust::OtherNetwork => {
            "the page's certificate and the node's have different roots; give the page a new one with its ca.crt: plantao pki issue --role web"
        }
    }
}

fn load(paths: &CredentialsPaths) -> anyhow::Result<Arc<Credentials>> {
    let advice = "the page needs a certificate of the role web (plantao pki issue --name web --role web --out DIR)";
    let credentials = Credentials::load(paths, SystemTime::now()).context(advice)?;
    ensure!(credentials.leaf().identity.kind() == Some(Kind::Web), advice);
    Ok(Arc::new(credentials))
}

fn connect(tls: &ClientTls, addresses: &[String]) -> anyhow::Result<Cluster> {
    // Somebody is waiting at a desk.
    let retry = RetryPolicy {
        write_lifetime: Duration::from_secs(15),
        read_deadline: Duration::from_secs(8),
        ..RetryPolicy::default()
    };
    Ok(Cluster::with_tls(tls, addresses, tls, &[], &ConnectOptions { retry, ..ConnectOptions::default() })?)
}
