//! Admits a server whose request the operator has accepted, whether an invitation or a file has brought that request.
//!
//! ```text
//! token ─► node id ─► certificates ─► their leases, and the country
//! ```
//! These are the steps of a join by hand. The CLI spends the token for the server, which may have no way to call a member yet.
//! No node keeps anything in memory between the steps, so they go on after a change of leader.

use super::catch_up::{self, POLL_INTERVAL, next_node_gets_vote};
use crate::certificates::ca::start_certificate_lease;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::idempotence::Differences;
use crate::session::members::{is_reachable, leader_and_members};
use crate::session::{Session, country};
use plantao_client::AdminNode;
use plantao_client::country::Country;
use plantao_json::Object;
use plantao_net::identity::{Identity, Slug};
use plantao_net::pki::{CertificateAuthority, CertificateTerms, IssuedCertificate, LeafSpec, serial_suffix_for_csr};
use plantao_proto::admin::v1::{self, AcceptApplicantRequest, Applicant, GetMembersResponse, NodeStanding};
use plantao_proto::peer::v1::{ApplyResponse, JoinRequest};
use plantao_proto::public::v1::declare_country_request::Place as Declared;
use plantao_text::{code, text};
use prost::Message as _;
use std::time::{Duration, SystemTime};
use tokio::time::{Instant, sleep};

/// Outlasts an election, and the restart of a node.
pub(super) const OUTAGE_MAX: Duration = Duration::from_secs(30);

/// Whether the server joins as an additional node or as a replacement.
pub(super) enum JoinKind {
    New { keyed: bool },
    Replacement { old: Box<NodeStanding>, reason: String, verdicts: Object },
}

pub(super) struct NodeAdmission<'a> {
    pub(super) session: &'a Session,
    pub(super) ca: &'a CertificateAuthority,
    pub(super) name: Slug,
    pub(super) join_kind: JoinKind,
    /// The country that the operator has given to the CLI.
    pub(super) country: Option<Country>,
}

impl NodeAdmission<'_> {
    pub(super) fn gets_root_key(&self) -> bool {
        match &self.join_kind {
            JoinKind::New { keyed } => *keyed,
            JoinKind::Replacement { old, .. } => old.keyed,
        }
    }

    /// Gets the server its node id, and returns that id with the cluster's part of the answer. The request goes to `host`, or
    /// else to the leader.
    pub(super) async fn assign_node_id(
        &self,
        mut request: AcceptApplicantRequest,
        host: Option<&AdminNode>,
    ) -> Result<(u64, ApplyResponse)> {
        // A request that the CA cannot sign must not use up a node id.
        let applicant = request.applicant.clone().unwrap_or_default();
        let wanted = self.certificate_requests(&applicant, 1)?;
        wanted.iter().try_for_each(|(pem, wanted)| self.ca.check_request(pem, wanted, SystemTime::now()))?;
        let mut retry = OutageRetry::new(self.session);
        loop {
            match self.try_assign_node_id(&mut request, host).await {
                Ok(accepted) => {
                    return Ok((accepted.node_id, ApplyResponse::decode(accepted.answer).unwrap_or_default()));
                }
                Err(failure) => retry.wait_or_fail(failure).await?,
            }
        }
    }

    /// Every attempt uses the same token, so at most one of them creates a node.
    async fn try_assign_node_id(
        &self,
        request: &mut AcceptApplicantRequest,
        host: Option<&AdminNode>,
    ) -> Result<v1::AcceptApplicantResponse> {
        let (leader, members) = leader_and_members(&self.session.admin_cluster()?).await?;
        let host = host.unwrap_or(&leader);
        let interrupted = match request.node_id {
            0 => self.find_node_of_interrupted_run(&members, &request.applicant.clone().unwrap_or_default()).await?,
            id => members.nodes.iter().find(|node| node.node_id == id),
        };
        if request.key.is_empty() || interrupted.is_some() {
            refuse_unsupported_node_version(host).await?;
        }
        if let Some(node) = interrupted {
            let join_request = JoinRequest::decode(request.node.clone()).unwrap_or_default();
            let mut differences = Differences::default();
            differences.add_if_different("--host, --port", &node.peer_address, &join_request.peer_address);
            differences.add_if_different("--site", &node.site, &join_request.site);
            differences.add_if_different("--country", &node.country, &join_request.country);
            if node.keyed != self.gets_root_key() {
                differences.add(text!("install-other-purpose", is = if node.keyed { "unit" } else { "off-site" }));
            }
            differences.ensure_none(text!("cli-node-name", name = node.name))?;
            request.node_id = node.node_id;
        } else if request.token.is_empty() {
            request.token = self.create_token(&leader, &members).await?;
        }
        host.accept_applicant(request.clone()).await.map_err(Failure::from_admin_error)
    }

    /// Returns the node that an earlier attempt has created for this server. Fails if another server has the name of a new node.
    async fn find_node_of_interrupted_run<'a>(
        &self,
        members: &'a GetMembersResponse,
        applicant: &Applicant,
    ) -> Result<Option<&'a NodeStanding>> {
        let Some(node) = catch_up::find_member_by_name(members, self.name.as_str()) else { return Ok(None) };
        let is_free = self.never_had_certificate(node, members, applicant).await?;
        match &self.join_kind {
            JoinKind::Replacement { old, .. } => Ok((is_free && node.replaces_node_id == old.node_id).then_some(node)),
            JoinKind::New { .. } if is_free => Ok(Some(node)),
            JoinKind::New { .. } => Err(Failure::ExistsWithOtherValues {
                why: text!("install-name-is-taken", name = node.name, node = node.node_id).to_string(),
                remedy: text!("cli-node-name", name = node.name).to_string(),
            }),
        }
    }

    /// Whether `node` has never had a certificate that works. No server can then have run under its id, so the id is still free.
    async fn never_had_certificate(
        &self,
        node: &NodeStanding,
        members: &GetMembersResponse,
        applicant: &Applicant,
    ) -> Result<bool> {
        let identity = Identity::Node { cluster: self.ca.cluster().clone(), id: node.node_id }.to_string();
        // An interrupted run may have signed the applicant's key, and not have started the lease.
        let ending = serial_suffix_for_csr(&applicant.request_pem);
        let is_for_another_key = |serial: &str| ending.as_ref().is_none_or(|ending| !serial.ends_with(ending));
        let is_used = |record: &IssuedCertificate| record.identity == identity && is_for_another_key(&record.serial);
        if node.voter || is_reachable(members, node) || self.ca.issued_certificates()?.iter().any(is_used) {
            return Ok(false);
        }
        // Another copy of the CA drive may have issued the certificate.
        let known = self.session.admin_cluster()?.certificates().await?;
        Ok(known.into_iter().filter_map(|known| known.certificate).all(|known| known.identity != identity))
    }

    async fn create_token(&self, leader: &AdminNode, members: &GetMembersResponse) -> Result<String> {
        let token = match &self.join_kind {
            JoinKind::New { keyed } => {
                let request =
                    v1::CreateJoinTokenRequest { keyed: *keyed, voter: next_node_gets_vote(members), lifetime_ms: 0 };
                leader.create_join_token(request).await.map(|token| token.token)
            }
            JoinKind::Replacement { old, reason, .. } => {
                let request =
                    v1::PlanReplacementRequest { node_id: old.node_id, reason: reason.clone(), lifetime_ms: 0 };
                leader.plan_replacement(request).await.map(|token| token.token)
            }
        };
        token.map_err(Failure::from_admin_error)
    }

    /// Describes the node's certificate and, for a unit, that of its web app, each with the request for its key.
    fn certificate_requests<'a>(&self, applicant: &'a Applicant, id: u64) -> Result<Vec<(&'a str, LeafSpec)>> {
        let cluster = self.ca.cluster();
        let names = applicant.hosts.iter().map(|host| host.parse()).collect::<Result<_, _>>()?;
        let identity = Identity::Node { cluster: cluster.clone(), id };
        let node = LeafSpec { identity, names, terms: CertificateTerms::leased() };
        let web_app = self.gets_root_key().then(|| (&*applicant.page_request_pem, LeafSpec::for_web_app(cluster, id)));
        Ok([(&*applicant.request_pem, node)].into_iter().chain(web_app).collect())
    }

    /// Adds the certificates to the answer.
    pub(super) fn sign_certificates(&self, applicant: &Applicant, id: u64, answer: &mut ApplyResponse) -> Result<()> {
        let fields = [&mut answer.certificate_pem, &mut answer.page_certificate_pem];
        for (field, (pem, wanted)) in fields.into_iter().zip(self.certificate_requests(applicant, id)?) {
            *field = self.ca.sign_request(pem, &wanted, SystemTime::now())?.certificate_pem;
        }
        Ok(())
    }

    /// Confirms the node's country, and starts the leases of the answer's certificates. Returns whether a lease was missing.
    pub(super) async fn register(&self, applicant: &Applicant, id: u64, answer: &ApplyResponse) -> Result<bool> {
        let mut retry = OutageRetry::new(self.session);
        loop {
            match self.try_register(applicant, id, answer).await {
                Ok(changed) => return Ok(changed || retry.has_waited),
                Err(failure) => retry.wait_or_fail(failure).await?,
            }
        }
    }

    async fn try_register(&self, applicant: &Applicant, id: u64, answer: &ApplyResponse) -> Result<bool> {
        let cluster = self.session.admin_cluster()?;
        let mut missing = Vec::new();
        for pem in [&answer.certificate_pem, &answer.page_certificate_pem] {
            if let Some(record) = self.ca.find_index_entry(pem.as_bytes())?
                && !cluster.accepts_certificate(&record).await?
            {
                missing.push(record);
            }
        }
        let country = applicant.country.parse().ok().or_else(|| self.country.clone());
        if let Some(country) = country.filter(|_| !missing.is_empty()) {
            country::declare_country_or_warn(Declared::NodeId(id), &country, self.session).await;
        }
        for record in &missing {
            start_certificate_lease(&cluster, record).await?;
        }
        Ok(!missing.is_empty())
    }
}

/// A node of 0.4.0 admits only the applicant of an open invitation, with a new token.
async fn refuse_unsupported_node_version(node: &AdminNode) -> Result<()> {
    let v1::GetStatusResponse { node_name, version, .. } = node.get_status().await?;
    if !version.starts_with("0.4.") {
        return Ok(());
    }
    let why = text!("install-needs-newer-node", name = node_name, version).to_string();
    Err(Failure::Refused { code: code::NODE_TOO_OLD, why, help: None })
}

/// Decides whether to repeat a step that has failed.
struct OutageRetry {
    until: Instant,
    has_waited: bool,
}

impl OutageRetry {
    fn new(session: &Session) -> Self {
        Self { until: Instant::now() + session.timeout().max(OUTAGE_MAX), has_waited: false }
    }

    /// Waits, or returns the failure if it is final. After an outage, a refusal may only mean that an earlier attempt succeeded.
    async fn wait_or_fail(&mut self, failure: Failure) -> Result<()> {
        let is_outage = matches!(failure.exit(), Exit::NoLeader | Exit::Connect | Exit::Unknown);
        if Instant::now() >= self.until || !(is_outage || self.has_waited && failure.exit() == Exit::Denied) {
            return Err(failure);
        }
        self.has_waited = true;
        sleep(POLL_INTERVAL).await;
        Ok(())
    }
}
