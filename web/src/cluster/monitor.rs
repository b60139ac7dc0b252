//! Polls the unit's node for its state and for changes. While that node is unhealthy, the monitor also polls other units' nodes,
//! and pages use the best. Pages stay with a node that holds provisional work, because no other node can show that work.
//!
//! The monitor asks every 150 ms which hours have changed, and browsers wait for that by long polling.

use crate::cluster::saved_time::SavedTime;
use crate::cluster::service_state::ServiceState;
use crate::cluster::view::{ClusterView, OtherWebApp, provisional_change_count};
use crate::common::time;
use crate::common::time::TIME_FLOOR;
use crate::server::options::Options;
use anyhow::{Context as _, ensure};
use futures_util::future::join_all;
use plantao_client::retry::RetryPolicy;
use plantao_client::{Cluster, ConnectOptions};
use plantao_net::config::NodePorts;
use plantao_net::identity::ClientRole;
use plantao_net::pki::WebAppTlsUpdater;
use plantao_net::transport::{
    CertificateFailure, ClientTls, Credentials, CredentialsError, CredentialsPaths, TlsVersions,
};
use plantao_proto::public::v1::{BackupDisk, GetConditionRequest, GetConditionResponse};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, SystemTime};
use tokio::sync::watch;

const POLL_INTERVAL: Duration = Duration::from_millis(150);
const ANSWER_TIME_MAX: Duration = Duration::from_millis(700);
/// The node counts as down only after this much silence, because one late response is not an outage.
const SILENCE_MAX: Duration = Duration::from_secs(2);
const RELOAD_EVERY: Duration = Duration::from_secs(60);
/// Credentials are reloaded more often while the node does not answer, because a new certificate may fix that.
const RELOAD_WHILE_DOWN_EVERY: Duration = Duration::from_secs(5);
const FOLLOW_ROOT_EVERY: Duration = Duration::from_secs(2);
const CACHE_FILE: &str = "network.json";
const OTHER_NODES_MAX: usize = 4;
/// The unit's node gets this long to rejoin. Other nodes are reachable sooner, but lack the sign-ins made during the outage.
const REJOIN_TIME_MAX: Duration = Duration::from_secs(20);

/// Name, contact and the other units' peer addresses. They are needed most when the node does not start, so a file keeps them.
type CachedClusterInfo = (String, String, Vec<String>);

pub(crate) struct ClusterMonitor {
    cluster_view: watch::Sender<ClusterView>,
    tls: ClientTls,
    credentials: CredentialsPaths,
    configured_nodes: Vec<String>,
    file: PathBuf,
    cached_info: CachedClusterInfo,
    index: u64,
    last_heard: Instant,
    /// Since when another node has been healthy while pages still work provisionally with this unit's node.
    other_healthy_since: Option<Instant>,
    /// The web app's address, which tells this unit's node that the web app is running.
    address: String,
    fault: Option<NodeOutage>,
    time: SavedTime,
    trusts_router: Arc<AtomicBool>,
}

/// A period in which this unit's node does not answer.
struct NodeOutage {
    since: Instant,
    logged: Option<Instant>,
}

impl ClusterMonitor {
    pub(crate) async fn start(options: &Options) -> anyhow::Result<(Self, watch::Receiver<ClusterView>)> {
        let time = SavedTime::load(options);
        let tls = ClientTls::new(load_credentials(&options.credentials())?, TlsVersions::Only13)
            .with_time_floor(TIME_FLOOR.clone());
        let (cluster_view, receiver) = watch::channel(ClusterView {
            service_state: ServiceState::Down,
            since_ms: time::now_ms(),
            data_ms: 0,
            name: String::new(),
            contact: String::new(),
            other_web_app: (options.other_page.as_ref())
                .map(|named| OtherWebApp { address: named.trim_end_matches('/').to_owned(), needs_code: false }),
            other_units: Vec::new(),
            disk: BackupDisk::Unspecified,
            progress: Default::default(),
            outbox: None,
            writes_stall: false,
            has_bad_disk: false,
            is_date_unchecked: false,
            manager_waits: false,
            staff_await_readmission: false,
            gaps: Vec::new(),
            node_id: 0,
            nodes: connect(&tls, &options.node)?,
            own_node: connect_for_backups(&tls, &options.node)?,
            serving_node: 0,
            changes: Arc::default(),
        });
        let mut monitor = Self {
            cluster_view,
            tls,
            credentials: options.credentials(),
            configured_nodes: options.node.clone(),
            file: options.dir.join(CACHE_FILE),
            cached_info: cached_info(options),
            index: 0,
            last_heard: Instant::now(),
            other_healthy_since: None,
            address: options.origin("").trim_start_matches("https://").to_owned(),
            fault: None,
            time,
            trusts_router: Arc::clone(&options.networks.trusts_router),
        };
        monitor.publish_cached_node_info();
        monitor.poll().await;
        Ok((monitor, receiver))
    }

    pub(crate) fn cluster_view(&self) -> watch::Sender<ClusterView> {
        self.cluster_view.clone()
    }

    pub(crate) async fn run(mut self) {
        let mut follower = WebAppTlsUpdater::new(self.credentials.clone());
        let mut followed = Instant::now();
        loop {
            let began = Instant::now();
            let mut unfollowed = None;
            while began.elapsed() < if self.fault.is_some() { RELOAD_WHILE_DOWN_EVERY } else { RELOAD_EVERY } {
                tokio::time::sleep(POLL_INTERVAL).await;
                self.poll().await;
                if followed.elapsed() >= FOLLOW_ROOT_EVERY {
                    unfollowed = self.refresh_certificates(&mut follower).await.err();
                    followed = Instant::now();
                }
            }
            if let Some(error) = unfollowed {
                crate::log(format_args!(
                    "warning: the web app cannot follow the rotation of the root certificate: {error:#}"
                ));
            }
            match load_credentials(&self.credentials) {
                Ok(credentials) => self.tls.replace(credentials),
                Err(error) => crate::log(format_args!("warning: {error:#}")),
            }
        }
    }

    /// Fetches new root certificates and a new certificate from the unit's node. A silent node changes nothing.
    async fn refresh_certificates(&self, follower: &mut WebAppTlsUpdater) -> anyhow::Result<()> {
        let current = self.tls.credentials();
        let Ok(answer) = self.node_client(0)?.follow_root(follower.next_request(&current)?).await else {
            return Ok(());
        };
        if let Some(credentials) = follower.install(&current, &answer, time::now())? {
            crate::log(format_args!(
                "the root certificate is being rotated: certificate {} is in use",
                credentials.leaf().serial
            ));
            self.tls.replace(Arc::new(credentials));
            // Reconnect, because open connections would keep presenting the old certificate.
            self.publish_cached_node_info();
        }
        Ok(())
    }

    async fn poll(&mut self) {
        let own = self.poll_node(0).await;
        self.log_node_outage(own.as_ref().err()).await;
        let mut answers = vec![own.ok()];
        let disk = answers[0].as_ref().map(GetConditionResponse::backup_disk).unwrap_or_default();
        let progress = answers[0].as_ref().and_then(|own| own.backup_progress).unwrap_or_default();
        self.cluster_view.send_if_modified(|cluster_view| {
            (std::mem::replace(&mut cluster_view.disk, disk), std::mem::replace(&mut cluster_view.progress, progress))
                != (disk, progress)
        });
        if let Some(own) = answers[0].as_ref().filter(|own| !own.passed_on) {
            self.cache_node_info(own);
            if own.removed {
                // The node was removed. A restarted process has no unlocked sessions and no keys, and knows no other unit.
                let _ = std::fs::remove_file(&self.file);
                crate::log(format_args!(
                    "the web app cannot restart: {}",
                    plantao_net::system::process::program::exec_installed_program()
                ));
                std::process::exit(1);
            }
        }
        let needs_others = match &answers[0] {
            Some(own) => !((own.confirmed && own.unsealed) || holds_provisional_work(own)),
            None => self.cluster_view.borrow().provisional_count() == 0 || self.last_heard.elapsed() > SILENCE_MAX,
        };
        if needs_others {
            let began = Instant::now();
            let is_accepting =
                answers[0].as_ref().is_some_and(|own| ServiceState::from_condition(own) == ServiceState::Provisional);
            tokio::select! {
                others = self.poll_other_nodes() => answers.extend(others),
                // Stop waiting for other nodes, because other browsers must see the first provisional change without delay.
                () = self.wait_for_provisional_work(), if is_accepting => {}
            }
            // Ask this unit's node again, because its response grew stale while silent units timed out.
            if answers[0].is_some() && began.elapsed() > POLL_INTERVAL {
                answers[0] = self.poll_node(0).await.ok();
            }
        }
        match self.choose_node(&answers) {
            Some((index, answer)) => {
                (self.last_heard, self.index) = (Instant::now(), answer.index);
                self.time.update(answer.time_floor_ms);
                self.trusts_router.store(!answer.router_is_outside, Ordering::Relaxed);
                self.publish_cluster_view(index, answer);
            }
            None if self.last_heard.elapsed() > SILENCE_MAX => {
                self.publish_cluster_view(0, &GetConditionResponse::default())
            }
            None => {}
        }
    }

    async fn poll_other_nodes(&self) -> Vec<Option<GetConditionResponse>> {
        let count = self.cluster_view.borrow().nodes.addresses().len();
        join_all((1..count).map(|index| self.poll_node(index))).await.into_iter().map(Result::ok).collect()
    }

    async fn wait_for_provisional_work(&self) {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            if self.poll_node(0).await.is_ok_and(|own| holds_provisional_work(&own)) {
                return;
            }
        }
    }

    /// Returns the best node. After provisional work, this unit's node is preferred for a while, so that it can rejoin.
    fn choose_node<'a>(
        &mut self,
        answers: &'a [Option<GetConditionResponse>],
    ) -> Option<(usize, &'a GetConditionResponse)> {
        let best @ (best_index, _) = best_response(answers)?;
        let was_provisional = self.cluster_view.borrow().service_state == ServiceState::Provisional;
        let own = answers[0].as_ref().filter(|own| own.unsealed && was_provisional && best_index != 0);
        self.other_healthy_since = own.map(|_| self.other_healthy_since.unwrap_or_else(Instant::now));
        let is_patient = self.other_healthy_since.is_some_and(|since| since.elapsed() < REJOIN_TIME_MAX);
        Some(own.filter(|_| is_patient).map_or(best, |own| (0, own)))
    }

    /// Logs once a minute why this unit's node does not answer, and logs when it answers again.
    async fn log_node_outage(&mut self, error: Option<&anyhow::Error>) {
        let Some(error) = error else {
            if self.fault.take().is_some_and(|fault| fault.logged.is_some()) {
                crate::log(format_args!("the node answers again"));
            }
            return;
        };
        let fault = self.fault.get_or_insert(NodeOutage { since: Instant::now(), logged: None });
        if fault.since.elapsed() > SILENCE_MAX
            && fault.logged.is_none_or(|logged_at| logged_at.elapsed() >= RELOAD_EVERY)
        {
            fault.logged = Some(Instant::now());
            let node = self.configured_nodes.first().map_or("", String::as_str);
            let nodes = self.cluster_view.borrow().nodes.clone();
            // A refused certificate reaches a call only as a closed connection.
            let distrust =
                tokio::time::timeout(ANSWER_TIME_MAX, nodes.diagnose_certificates_at(node)).await.ok().flatten();
            let why =
                distrust.map_or_else(|| format!("{error:#}; see plantao status"), |it| distrust_reason(it).to_owned());
            crate::log(format_args!("warning: this web app cannot use its node {node}: {why}"));
        }
    }

    async fn poll_node(&self, index: usize) -> anyhow::Result<GetConditionResponse> {
        let web_app_address = if index == 0 { self.address.clone() } else { String::new() };
        Ok(self
            .node_client(index)?
            .get_condition(GetConditionRequest { changes_after: self.index, page_address: web_app_address })
            .await?)
    }

    fn node_client(&self, index: usize) -> anyhow::Result<Cluster> {
        let nodes = self.cluster_view.borrow().nodes.clone();
        // A deadline of zero means a single attempt.
        let once =
            RetryPolicy { read_deadline: Duration::ZERO, attempt_timeout: ANSWER_TIME_MAX, ..RetryPolicy::default() };
        let node = nodes
            .addresses()
            .get(index)
            .and_then(|address| nodes.with_only_endpoint(address))
            .context("no such node")?;
        Ok(node.with_policy(once))
    }

    fn publish_cluster_view(&self, index: usize, answer: &GetConditionResponse) {
        let service_state = service_state_for_this_unit(index, answer);
        let now_ms = time::now_ms();
        self.cluster_view.send_if_modified(|cluster_view| {
            let is_new = cluster_view.service_state != service_state;
            if is_new {
                let knows_since = service_state == ServiceState::CutOff
                    || (service_state == ServiceState::Works && cluster_view.data_ms == 0);
                cluster_view.since_ms = match &answer.outbox {
                    Some(outbox) if service_state == ServiceState::Provisional => outbox.cut_off_since_ms,
                    _ => now_ms.saturating_sub_unsigned(if knows_since { answer.lasting_ms } else { 0 }),
                };
            }
            if service_state != ServiceState::Works {
                // A leader reports that writes work again a moment before this node sees it.
                cluster_view.writes_stall = answer.writes_stall || (cluster_view.writes_stall && !is_new);
            }
            (cluster_view.has_bad_disk, cluster_view.is_date_unchecked) =
                (answer.own_disk_fails, answer.date_unchecked);
            (cluster_view.manager_waits, cluster_view.gaps) = (answer.manager_waits, answer.gaps.clone());
            cluster_view.staff_await_readmission = answer.staff_await_readmission;
            let has_new_outbox = cluster_view.outbox != answer.outbox;
            (cluster_view.outbox, cluster_view.node_id) = (answer.outbox.clone(), answer.node_id);
            (cluster_view.service_state, cluster_view.serving_node, cluster_view.data_ms) =
                (service_state, index, now_ms.saturating_sub_unsigned(answer.data_age_ms));
            cluster_view.update_change_counters(answer);
            is_new || has_new_outbox || !answer.changed_unit_ids.is_empty()
        });
    }

    fn cache_node_info(&mut self, own: &GetConditionResponse) {
        let others = own.other_units.iter().take(OTHER_NODES_MAX).map(|unit| unit.peer_address.clone()).collect();
        let info = (own.node_name.clone(), own.contact.clone(), others);
        if info != self.cached_info {
            // A failed write is harmless: after a restart, the web app only knows less until the node answers.
            let _ = std::fs::write(&self.file, serde_json::json!(info).to_string());
            self.cached_info = info;
            self.publish_cached_node_info();
        }
    }

    fn publish_cached_node_info(&self) {
        let (name, contact, peers) = self.cached_info.clone();
        let others: Vec<NodePorts> = peers
            .iter()
            .filter(|_| self.configured_nodes.len() == 1)
            .filter_map(|peer| NodePorts::from_peer_address(peer))
            .collect();
        let addresses: Vec<String> =
            self.configured_nodes.iter().cloned().chain(others.iter().map(NodePorts::public)).collect();
        self.cluster_view.send_modify(|cluster_view| {
            (cluster_view.name, cluster_view.contact) = (name, contact);
            cluster_view.other_units = others;
            if let Ok(nodes) = connect(&self.tls, &addresses) {
                cluster_view.nodes = nodes;
            }
            if let Ok(node) = connect_for_backups(&self.tls, &addresses) {
                cluster_view.own_node = node;
            }
        });
    }
}

/// Returns the best response and its index. The first of `answers` is from this unit's node.
fn best_response(answers: &[Option<GetConditionResponse>]) -> Option<(usize, &GetConditionResponse)> {
    let given = answers.iter().enumerate().filter_map(|(index, answer)| Some((index, answer.as_ref()?)));
    given.min_by_key(|(index, answer)| {
        (
            !(*index == 0 && holds_provisional_work(answer)),
            service_state_for_this_unit(*index, answer),
            !answer.confirmed,
        )
    })
}

/// Returns a node's state as this unit sees it. Another unit's node accepts no provisional work from this unit.
fn service_state_for_this_unit(index: usize, answer: &GetConditionResponse) -> ServiceState {
    match ServiceState::from_condition(answer) {
        ServiceState::Provisional if index != 0 => ServiceState::CutOff,
        standing => standing,
    }
}

/// Whether the node can show changes that no other node has.
fn holds_provisional_work(node: &GetConditionResponse) -> bool {
    let is_usable = !node.passed_on && ServiceState::from_condition(node) != ServiceState::Down;
    node.outbox.as_ref().is_some_and(|outbox| provisional_change_count(outbox) > 0) && is_usable
}

const fn distrust_reason(distrust: CertificateFailure) -> &'static str {
    match distrust {
        CertificateFailure::Revoked => {
            "the web app's certificate was revoked; issue a new one: plantao pki issue --role web"
        }
        CertificateFailure::Expired => {
            "the web app's certificate has expired; issue a new one: plantao pki issue --role web"
        }
        CertificateFailure::NodeExpired => "the node's certificate has expired; renew it: plantao pki renew",
        CertificateFailure::Clock => "a certificate is not valid at this date; look at both clocks: timedatectl",
        CertificateFailure::OtherCluster => {
            "the web app's certificate and the node's have different roots; give the web app a new one with its ca.crt: plantao pki issue --role web"
        }
    }
}

pub(crate) fn cached_info(options: &Options) -> CachedClusterInfo {
    serde_json::from_slice(&std::fs::read(options.dir.join(CACHE_FILE)).unwrap_or_default()).unwrap_or_default()
}

pub(crate) fn load_credentials(paths: &CredentialsPaths) -> anyhow::Result<Arc<Credentials>> {
    let advice = "the web app needs a certificate of the role web (plantao pki issue --name web --role web --out DIR)";
    let (credentials, _, floor) = Credentials::load_with_time_floor(TIME_FLOOR.get(), paths, SystemTime::now())
        .map_err(|error| match error {
            CredentialsError::NotYetValid { .. } | CredentialsError::RootsExpired { .. } => anyhow::Error::new(error),
            error => anyhow::Error::new(error).context(advice),
        })?;
    TIME_FLOOR.set(floor);
    ensure!(credentials.leaf().identity.role() == Some(ClientRole::Web), advice);
    Ok(Arc::new(credentials))
}

/// Connects to the first address only. A call waits while the node restarts, and ends before the node's own limit of 30 s.
fn connect_for_backups(tls: &ClientTls, addresses: &[String]) -> anyhow::Result<Cluster> {
    let time = Duration::from_secs(25);
    let retry = RetryPolicy { read_deadline: time, attempt_timeout: time, ..RetryPolicy::default() };
    Ok(connect(tls, addresses.get(..1).unwrap_or_default())?.with_policy(retry))
}

fn connect(tls: &ClientTls, addresses: &[String]) -> anyhow::Result<Cluster> {
    // Timeouts are short, because a person is waiting for the page.
    let retry = RetryPolicy {
        write_lifetime: Duration::from_secs(15),
        read_deadline: Duration::from_secs(8),
        ..RetryPolicy::default()
    };
    Ok(Cluster::with_tls(tls, addresses, tls, &[], &ConnectOptions { retry, ..ConnectOptions::default() })?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::public::v1::OutboxCondition;

    fn confirmed_node() -> GetConditionResponse {
        GetConditionResponse { confirmed: true, ..unconfirmed_node(None) }
    }

    fn unconfirmed_node(outbox: Option<OutboxCondition>) -> GetConditionResponse {
        GetConditionResponse { unsealed: true, lasting_ms: 60_000, outbox, ..Default::default() }
    }

    #[test]
    fn web_app_switches_to_a_healthy_node_only_if_the_outbox_is_empty() {
        let accepting = |requests, files| {
            unconfirmed_node(Some(OutboxCondition { accepting: true, requests, files, ..Default::default() }))
        };
        let chosen = |own, other| best_response(&[Some(own), Some(other)]).map(|(index, _)| index);
        assert_eq!(chosen(accepting(0, 0), confirmed_node()), Some(1));
        assert_eq!(chosen(accepting(1, 0), confirmed_node()), Some(0));
        assert_eq!(chosen(accepting(0, 1), confirmed_node()), Some(0));
        assert_eq!(chosen(unconfirmed_node(None), accepting(5, 0)), Some(0));
    }
}
