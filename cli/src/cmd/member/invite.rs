//! The operator's side of an invitation, from the printed line until the new node has caught up.
//!
//! ```text
//! invitation ─► a machine applies ─► operator compares the code ─► token ─► number ─► certificate ─► caught up ─► votes
//! ```

use super::growth::{self, ASK_EVERY, SILENCE_MAX, gets_vote, machines, silent};
use super::join::plain;
use super::leader;
use crate::authority::admit;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::{Items, Report, Table};
use crate::session::Session;
use crate::{input, residence, when};
use clap::Args;
use plantao_client::config::Ports;
use plantao_client::country::Country;
use plantao_client::identity::{Identity, Slug};
use plantao_client::pki::{Authority, Invitation, Request, SubjectName, Terms, confirmation_code};
use plantao_client::{AdminNode, Cluster};
use plantao_message::Phrase;
use plantao_proto::admin::v1::{self, Applicant, GetStatusResponse, InviteRequest, InviteResponse, NodeStanding};
use plantao_proto::public::v1::declare_country_request::Place as Declared;
use plantao_text::say;
use serde_json::{Map, Value, json};
use std::net::Ipv4Addr;
use std::time::{Duration, SystemTime};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

/// For a network of which no machine can be called.
#[derive(Debug, Args)]
pub(super) struct CallArgs {
    #[arg(long, value_name = "HOST", requires = "invitation", help = "help-member-invite-call")]
    call: Option<SubjectName>,
    #[arg(long, requires = "call", value_parser = clap::value_parser!(u16).range(1024..=65_455), help = "help-member-invite-call-port")]
    port: Option<u16>,
}

impl CallArgs {
    /// Returns the new server's peer address, if the cluster is to connect to that server.
    pub(super) fn address(&self) -> Option<String> {
        Some(Ports { host: self.call.as_ref()?.to_string(), first: self.port.unwrap_or(Ports::FIRST) }.peer())
    }
}

/// Whether the server joins as an additional node or as a replacement.
pub(super) enum Place {
    New { keyed: bool, country: Option<Country> },
    Of { old: Box<NodeStanding>, country: Option<Country>, reason: String, verdicts: Map<String, Value> },
}

struct InvitationFlow<'a> {
    session: &'a Session,
    cluster: Cluster,
    leader: AdminNode,
    /// The node that passes the messages.
    host: AdminNode,
    authority: &'a Authority,
    name: Slug,
    place: Place,
    /// The request that [`Self::keep_open`] sends, and the latest response to it.
    request: watch::Sender<InviteRequest>,
    answer: watch::Sender<InviteResponse>,
}

pub(super) async fn run(
    name: Slug,
    place: Place,
    call: &CallArgs,
    authority: &Authority,
    hours: u64,
    session: &Session,
) -> Result<Exit, Failure> {
    let ((cluster, _), lang) = (session.admin()?, session.out.lang);
    let (leader, members) = leader(&cluster).await?;
    let (host, host_id) = match call.address() {
        Some(_) => (leader.clone(), members.node_id),
        None => most_reachable_node(&cluster, &leader).await?,
    };
    let trusted = host.get_certificate(v1::GetCertificateRequest {}).await?.trusted_roots;
    if !trusted.iter().any(|root| **root == *authority.root().as_bytes()) {
        return Err(Failure::BadValue { field: "--dir", why: Phrase("cli-ca-belongs-to-another-cluster").to_string() });
    }
    let address = machines(&members).find(|node| node.node_id == host_id).map(|node| node.peer_address.clone());
    let address = call.address().or(address).filter(|address| plain(address)).unwrap_or_default();
    let mut invitation = Invitation::new(name.clone(), address)?;
    invitation.is_called = call.address().is_some();
    let (keyed, site, country, head) = match &place {
        Place::New { keyed, country } => (*keyed, String::new(), country.clone(), Map::new()),
        Place::Of { old, country, verdicts, .. } => (old.keyed, old.site.clone(), country.clone(), verdicts.clone()),
    };
    let key = invitation.key()?.as_bytes().to_vec().into();
    let call_address = call.address().unwrap_or_default();
    let request = InviteRequest { key, name: name.to_string(), keyed, site, call_address, ..InviteRequest::default() };
    let answer = host.invite(request.clone()).await?;
    invitation.pin = answer.node_fingerprint.first_chunk().copied().unwrap_or_default();
    let lifetime = Duration::from_secs(hours * 3_600);
    show(&invitation, country.as_ref(), lifetime, head, session)?;
    if !invitation.is_called && machines(&members).count() == 1 && is_local(&invitation.address) {
        session.out.remark(&say!(lang, "install-maybe-behind-nat", name, address = invitation.address));
    }

    let (request, answer) = (watch::Sender::new(request), watch::Sender::new(answer));
    let inviting = InvitationFlow { session, cluster, leader, host, authority, name, place, request, answer };
    let node = tokio::select! {
        node = inviting.welcome(lifetime) => node?,
        failure = inviting.keep_open() => return Err(failure),
    };
    let named_there = inviting.answer.borrow().applicant.as_ref().and_then(|applicant| applicant.country.parse().ok());
    if let Some(country) = named_there.or(country) {
        residence::confirm(Declared::NodeId(node), &country, session).await;
    }
    let members = match inviting.place {
        Place::New { .. } => growth::settle(node, inviting.name.as_str(), |_| true, session).await?.0,
        Place::Of { .. } => growth::caught_up(node, inviting.name.as_str(), session).await?.1,
    };
    growth::advise(inviting.name.as_str(), &members, session).await?;
    Ok(Exit::Done)
}

impl InvitationFlow<'_> {
    async fn keep_open(&self) -> Failure {
        let mut heard = Instant::now();
        loop {
            sleep(ASK_EVERY).await;
            let request = self.request.borrow().clone();
            match self.host.invite(request).await {
                Ok(answer) => {
                    self.answer.send_replace(answer);
                    heard = Instant::now();
                }
                Err(error) if heard.elapsed().as_secs() >= self.session.global.timeout => return error.into(),
                Err(_) => {}
            }
        }
    }

    async fn wait_for(&self, condition: impl FnMut(&InviteResponse) -> bool) -> InviteResponse {
        self.answer.subscribe().wait_for(condition).await.map(|answer| answer.clone()).unwrap_or_default()
    }

    /// Returns the new node's id once its server has its certificate.
    async fn welcome(&self, lifetime: Duration) -> Result<u64, Failure> {
        let applicant = timeout(lifetime, self.confirmed_applicant()).await.map_err(|_| Failure::InvitationOver)??;
        let names = applicant.hosts.iter().map(|host| host.parse()).collect::<Result<_, _>>()?;
        let (token, key) = (self.token().await?, self.request.borrow().key.clone());
        let accept = v1::AcceptApplicantRequest { key, applicant: Some(applicant.clone()), token };
        let id = self.host.accept_applicant(accept).await.map_err(Failure::of_order)?.node_id;

        let wanted = Request { identity: self.identity(id), names, terms: Terms::leased() };
        let signed = self.authority.answer(&applicant.request_pem, &wanted, SystemTime::now())?;
        admit(&self.cluster, &signed.record).await?;
        let mut page_pem = String::new();
        if self.request.borrow().keyed {
            let page = self.authority.answer(
                &applicant.page_request_pem,
                &Request::of_page(self.authority.cluster(), id),
                SystemTime::now(),
            )?;
            admit(&self.cluster, &page.record).await?;
            page_pem = page.certificate_pem;
        }
        self.request.send_modify(|request| {
            request.page_certificate_pem = page_pem;
            (request.certificate_pem, request.roots_pem) =
                (signed.certificate_pem, self.authority.roots_pem().to_owned());
        });
        timeout(SILENCE_MAX, self.wait_for(|answer| answer.delivered)).await.map_err(|_| silent(id))?;
        Ok(id)
    }

    /// Confirms the applicant. A person answers yes or no; a script writes the code that it read on the new server.
    async fn confirmed_applicant(&self) -> Result<Applicant, Failure> {
        let applicant = self.wait_for(|answer| answer.applicant.is_some()).await.applicant.unwrap_or_default();
        let (code, lang) = (
            confirmation_code(
                [&applicant.request_pem, &applicant.page_request_pem],
                &applicant.peer_address,
                &applicant.hosts,
            ),
            self.session.out.lang,
        );
        self.session.out.line(&say!(
            lang,
            "install-applicant",
            name = self.name,
            address = applicant.peer_address,
            code
        ));
        let typed = tokio::task::spawn_blocking(move || input::line(&say!(lang, "install-ask-code")))
            .await
            .map_err(|_| Failure::Interrupted)??;
        if typed == code || (input::interactive() && input::is_yes(&typed)) {
            return Ok(applicant);
        }
        if !input::interactive() {
            self.session.advise(&say!(lang, "install-script-sends-code"));
        }
        Err(Failure::Declined)
    }

    async fn token(&self) -> Result<String, Failure> {
        let made = match &self.place {
            Place::New { keyed, .. } => {
                let voter = gets_vote(&self.leader.get_members().await?);
                let request = v1::CreateJoinTokenRequest { keyed: *keyed, voter, lifetime_ms: 0 };
                self.leader.create_join_token(request).await.map(|made| made.token)
            }
            Place::Of { old, reason, .. } => {
                let request =
                    v1::PlanReplacementRequest { node_id: old.node_id, reason: reason.clone(), lifetime_ms: 0 };
                self.leader.plan_replacement(request).await.map(|made| made.token)
            }
        };
        made.map_err(Failure::of_order)
    }

    fn identity(&self, id: u64) -> Identity {
        Identity::Node { cluster: self.authority.cluster().clone(), id }
    }
}

/// Returns the node that a new server can most likely reach, and its id: the leader, unless its peers cannot call it directly.
async fn most_reachable_node(cluster: &Cluster, leader: &AdminNode) -> Result<(AdminNode, u64), Failure> {
    let status = leader.get_status().await?;
    let wanted = best_host(&status);
    if wanted == status.node_id {
        return Ok((leader.clone(), wanted));
    }
    let asked = cluster.admin_nodes().iter().map(|node| {
        Box::pin(async move {
            node.get_status().await.ok().filter(|status| status.node_id == wanted).map(|_| node).ok_or(())
        })
    });
    let found = futures_util::future::select_ok(asked).await;
    Ok(found.map_or_else(|()| (leader.clone(), status.node_id), |(node, _)| (node.clone(), wanted)))
}

fn best_host(leader: &GetStatusResponse) -> u64 {
    let calls = |node: u64| leader.links.iter().filter(move |link| link.to_node_id == node && link.reachable);
    let is_direct = |link: &v1::Link| !link.reverse && link.relay_node_id == 0;
    let is_callable = |node: u64| calls(node).next().is_some() && calls(node).all(is_direct);
    let callable = leader.members.iter().filter(|member| is_callable(member.node_id));
    // A unit is preferred to the off-site server, which is less trusted.
    let best = callable.max_by_key(|member| (member.node_id == leader.node_id, member.keyed));
    best.map_or(leader.node_id, |member| member.node_id)
}

/// Whether only servers in the same local network or VPN can reach this peer address.
fn is_local(address: &str) -> bool {
    let ip = Ports::of_peer(address).and_then(|ports| ports.host.parse::<Ipv4Addr>().ok());
    ip.is_some_and(|ip| ip.is_private() || matches!(ip.octets(), [100, 64..=127, ..]))
}

fn show(
    invitation: &Invitation,
    country: Option<&Country>,
    lifetime: Duration,
    head: Map<String, Value>,
    session: &Session,
) -> Result<(), Failure> {
    let (out, until_ms) = (&session.out, when::now_ms().saturating_add_unsigned(lifetime.as_secs() * 1_000));
    // The new server writes its own configuration, which says Brazil unless this flag names another country.
    let abroad = country.filter(|country| country.is_abroad()).map(|country| format!(" --country {country}"));
    let command = format!("plantaod join {invitation}{}", abroad.unwrap_or_default());
    out.remark(&say!(
        out.lang,
        "install-invite",
        name = invitation.name,
        until = session.zone.minute(until_ms, out.lang)
    ));
    if !out.format.is_json() {
        return out.raw(format!("    {command}\n").as_bytes());
    }
    let item = json!({"invitation": invitation.to_string(), "not_after": when::rfc3339(until_ms), "command": command});
    let table = Table::new(Vec::new(), Vec::new());
    session.report_change(Report { kind: "invitation", head, items: Items::One("invitation", item), table }, true)
}
