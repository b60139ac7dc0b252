//! The operator's side of an invitation, from the printed line until the new node has caught up.
//!
//! ```text
//! invitation ─► a server applies ─► operator compares the code ─► admission ─► caught up ─► votes
//! ```

use super::admission::{JoinKind, NodeAdmission, OUTAGE_MAX};
use super::catch_up::{self, POLL_INTERVAL, current_members};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Report, Table};
use crate::session::Session;
use crate::session::idempotence::CHANGED;
use crate::session::members::leader_and_members;
use crate::{input, time};
use clap::Args;
use plantao_client::country::Country;
use plantao_client::{AdminNode, Cluster};
use plantao_json::{Object, object};
use plantao_messages::say;
use plantao_net::config::NodePorts;
use plantao_net::pki::{NodeInvitation, SubjectName, confirmation_code};
use plantao_proto::admin::v1::{self, Applicant, GetStatusResponse, InviteRequest, InviteResponse};
use plantao_text::text;
use prost::Message as _;
use std::net::Ipv4Addr;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

/// Makes the cluster connect to the new server, if no member accepts incoming connections.
#[derive(Debug, Args)]
pub(super) struct DialNewServerArgs {
    #[arg(long, value_name = "HOST", requires = "invitation", help = "help-member-invite-call")]
    call: Option<SubjectName>,
    #[arg(long, requires = "call", value_parser = clap::value_parser!(u16).range(1024..=65_455), help = "help-member-invite-call-port")]
    port: Option<u16>,
}

impl DialNewServerArgs {
    /// Returns the new server's peer address, if the cluster is to connect to that server.
    pub(super) fn address(&self) -> Option<String> {
        Some(NodePorts { host: self.call.as_ref()?.to_string(), first: self.port.unwrap_or(NodePorts::FIRST) }.peer())
    }
}

struct InvitationFlow<'a> {
    admission: &'a NodeAdmission<'a>,
    /// The node that passes the messages.
    host: AdminNode,
    /// The request that [`Self::keep_invitation_open`] sends.
    request: watch::Sender<InviteRequest>,
    /// The latest response to that request.
    answer: watch::Sender<InviteResponse>,
}

pub(super) async fn run(admission: &NodeAdmission<'_>, call: &DialNewServerArgs, lifetime: Duration) -> Result<Exit> {
    let NodeAdmission { session, name, join_kind: place, country, .. } = admission;
    let cluster = session.admin_cluster()?;
    let (leader, members) = leader_and_members(&cluster).await?;
    let (host, host_id) = match call.address() {
        Some(_) => (leader.clone(), members.node_id),
        None => most_reachable_node(&cluster, &leader).await?,
    };
    let address = current_members(&members).find(|node| node.node_id == host_id).map(|node| node.peer_address.clone());
    let address = call.address().or(address).filter(|address| is_shell_safe(address)).unwrap_or_default();
    let mut invitation = NodeInvitation::new(name.clone(), address)?;
    invitation.waits_for_inviter = call.address().is_some();
    let (site, head) = match place {
        JoinKind::New { .. } => (String::new(), Object::default()),
        JoinKind::Replacement { old, verdicts, .. } => (old.site.clone(), verdicts.clone()),
    };
    let key = invitation.key_fingerprint()?.as_bytes().to_vec().into();
    let keyed = admission.gets_root_key();
    let call_address = call.address().unwrap_or_default();
    let request = InviteRequest { key, name: name.to_string(), keyed, site, call_address, ..InviteRequest::default() };
    let answer = host.invite(request.clone()).await?;
    invitation.pin = answer.node_fingerprint.first_chunk().copied().unwrap_or_default();
    print_invitation(&invitation, country.as_ref(), lifetime, head, session)?;
    if !invitation.waits_for_inviter && current_members(&members).count() == 1 && is_local_address(&invitation.address)
    {
        session.note(text!("install-maybe-behind-nat", name, address = invitation.address));
    }

    let (request, answer) = (watch::Sender::new(request), watch::Sender::new(answer));
    let inviting = InvitationFlow { admission, host, request, answer };
    let joining = async {
        let node = inviting.admit_applicant(lifetime).await?;
        let (leader, mut members) = catch_up::wait_until_caught_up(node, name.as_str(), session).await?;
        if matches!(place, JoinKind::New { .. }) {
            (members, _) =
                catch_up::promote_needed_voters(node, name.as_str(), (leader, members), |_| true, session).await?;
        }
        Ok::<_, Failure>(members)
    };
    let members = tokio::select! {
        members = joining => members?,
        Err(failure) = inviting.keep_invitation_open() => return Err(failure),
    };
    catch_up::print_next_steps(name.as_str(), &members, session).await?;
    Ok(Exit::Done)
}

impl InvitationFlow<'_> {
    /// Polls the host until the new server has its answer. Once the answer is sent, only the new node shows whether it arrived,
    /// because the host may fail just after it has passed it on.
    async fn keep_invitation_open(&self) -> Result<()> {
        let mut heard_at = Instant::now();
        let timeout = self.admission.session.timeout().max(OUTAGE_MAX);
        while !self.answer.borrow().delivered {
            sleep(POLL_INTERVAL).await;
            let request = self.request.borrow().clone();
            let is_answered = !request.certificate_pem.is_empty();
            match self.host.invite(request).await {
                Ok(answer) => {
                    self.answer.send_replace(answer);
                    heard_at = Instant::now();
                }
                Err(error) if !is_answered && heard_at.elapsed() >= timeout => return Err(error.into()),
                Err(_) => {}
            }
        }
        Ok(())
    }

    /// Admits the server that the operator confirms, sends it the answer, and returns its node id.
    async fn admit_applicant(&self, lifetime: Duration) -> Result<u64> {
        let confirmed = timeout(lifetime, self.confirm_applicant()).await.map_err(|_| Failure::InvitationExpired)??;
        let InviteResponse { applicant, node, .. } = confirmed;
        let key = self.request.borrow().key.clone();
        let accept = v1::AcceptApplicantRequest { key, applicant: applicant.clone(), node, ..Default::default() };
        let applicant = applicant.unwrap_or_default();
        let (id, mut answer) = self.admission.assign_node_id(accept, Some(&self.host)).await?;
        self.admission.sign_certificates(&applicant, id, &mut answer)?;
        self.admission.register(&applicant, id, &answer).await?;
        self.request.send_modify(|request| {
            // A host of 0.4.0 has kept its part of the answer, and refuses a field that it does not know.
            if answer.joined.is_some() {
                request.answer = answer.encode_to_vec().into();
            }
            (request.certificate_pem, request.page_certificate_pem) =
                (answer.certificate_pem, answer.page_certificate_pem);
            self.admission.ca.roots_pem().clone_into(&mut request.roots_pem);
        });
        Ok(id)
    }

    /// Confirms the applicant. A person answers yes or no; a script writes the code that it read on the new server.
    async fn confirm_applicant(&self) -> Result<InviteResponse> {
        let NodeAdmission { session, name, .. } = self.admission;
        let mut answers = self.answer.subscribe();
        let first_answer = answers.wait_for(|answer| answer.applicant.is_some()).await.map(|answer| answer.clone());
        let first_answer = first_answer.unwrap_or_default();
        let lang = session.out.lang;
        let Applicant { peer_address, hosts, request_pem, page_request_pem, .. } =
            first_answer.applicant.clone().unwrap_or_default();
        let code = confirmation_code([&request_pem, &page_request_pem], &peer_address, &hosts);
        session.warn(text!("install-applicant", name, address = peer_address, code));
        let typed = tokio::task::spawn_blocking(move || input::prompt_line(&say!(lang, "install-ask-code")))
            .await
            .map_err(|_| Failure::Interrupted)??;
        if typed == code || (input::is_interactive() && input::is_yes(&typed)) {
            return Ok(first_answer);
        }
        if !input::is_interactive() {
            session.hint(text!("install-script-sends-code"));
        }
        Err(Failure::Declined)
    }
}

/// Returns the node that a new server can most likely reach, and its id: the leader, unless its peers cannot call it directly.
async fn most_reachable_node(cluster: &Cluster, leader: &AdminNode) -> Result<(AdminNode, u64)> {
    let status = leader.get_status().await?;
    let wanted = best_invitation_host(&status);
    if wanted == status.node_id {
        return Ok((leader.clone(), wanted));
    }
    let requests = cluster.admin_nodes().iter().map(|node| {
        Box::pin(async move {
            node.get_status().await.ok().filter(|status| status.node_id == wanted).map(|_| node).ok_or(())
        })
    });
    let result = futures_util::future::select_ok(requests).await;
    Ok(result.map_or_else(|()| (leader.clone(), status.node_id), |(node, _)| (node.clone(), wanted)))
}

fn best_invitation_host(leader: &GetStatusResponse) -> u64 {
    let calls = |node: u64| leader.links.iter().filter(move |link| link.to_node_id == node && link.reachable);
    let is_direct = |link: &v1::Link| !link.reverse && link.relay_node_id == 0;
    let is_callable = |node: u64| calls(node).next().is_some() && calls(node).all(is_direct);
    let callable = leader.members.iter().filter(|member| is_callable(member.node_id));
    // A unit is preferred to the off-site server, which is less trusted.
    let best = callable.max_by_key(|member| (member.node_id == leader.node_id, member.keyed));
    best.map_or(leader.node_id, |member| member.node_id)
}

/// Whether only servers in the same local network or VPN can reach this peer address.
fn is_local_address(address: &str) -> bool {
    let ip = NodePorts::from_peer_address(address).and_then(|ports| ports.host.parse::<Ipv4Addr>().ok());
    ip.is_some_and(|ip| ip.is_private() || matches!(ip.octets(), [100, 64..=127, ..]))
}

fn print_invitation(
    invitation: &NodeInvitation,
    country: Option<&Country>,
    lifetime: Duration,
    head: Object,
    session: &Session,
) -> Result<()> {
    let out = &session.out;
    let until_ms = time::now_ms().saturating_add_unsigned(lifetime.as_secs() * 1_000);
    // The new server writes its own configuration, which says Brazil unless this flag names another country.
    let abroad = country.filter(|country| country.is_abroad()).map(|country| format!(" --country {country}"));
    let command = format!("plantaod join {invitation}{}", abroad.unwrap_or_default());
    let until = session.zone.format_minute_with_zone(until_ms, out.lang);
    session.note(text!("install-invite", name = invitation.name, until));
    if !out.format.is_json() {
        return out.write_raw(format!("    {command}\n").as_bytes());
    }
    let item = object! {
        invitation: String = invitation.to_string(),
        not_after: Option<String> = time::rfc3339(until_ms),
        command: &str = &command,
    };
    session.report_change(Report::one("invitation", "invitation", item, Table::default()).with_head(head), CHANGED)
}

/// Whether an address is safe inside a command that somebody will paste into a shell.
pub(super) fn is_shell_safe(address: &str) -> bool {
    address.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | ':' | '[' | ']'))
}
