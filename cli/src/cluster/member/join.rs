//! Adds nodes, as additional members or as replacements. Each node needs a token, which is shown once and only on standard
//! output, and a command that somebody runs on the new server.

use super::admission::{JoinKind, NodeAdmission};
use super::catch_up::{self, wait_for_root_key};
use super::invite::{self, DialNewServerArgs};
use super::removal::{self, ForcedRemovalArgs, RemoveArgs};
use super::request_file::{self, RequestFile, RequestFileArgs};
use super::{change, find_node_to_remove, warn_of_outbox};
use crate::certificates::ca::CaArgs;
use crate::certificates::leaving_server::{LeavingCertificates, warn_if_own_certificate};
use crate::certificates::operator_certificate;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Report, Table};
use crate::security::lock::departing_servers::DepartingServers;
use crate::session::country::{CountryArgs, CountryPrompt};
use crate::session::idempotence::Differences;
use crate::session::members::{find_node, is_reachable, leader_and_members};
use crate::session::reachability::MAJORITY_WAIT;
use crate::session::{ConfirmationSubject, Session};
use crate::time;
use clap::{ArgGroup, Args};
use plantao_json::{Object, object};
use plantao_messages::say;
use plantao_net::identity::Slug;
use plantao_net::pki::CertificateAuthority;
use plantao_proto::admin::v1::{
    ChangeMembersRequest, CreateJoinTokenRequest, GetMembersResponse, MemberChange, NodeStanding,
    PlanReplacementRequest, Standing,
};
use plantao_text::{Phrase, text};
use std::time::Duration;

const HOUR_MS: u64 = 3_600_000;

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("residence").args(["country", "basis"]).multiple(true).requires("invitation")))]
#[command(group(ArgGroup::new("by_files").arg("request").requires("invitation")))]
pub(crate) struct AddArgs {
    #[arg(conflicts_with = "voter", group = "invitation", help = "help-member-join-add-name")]
    name: Option<Slug>,
    #[command(flatten)]
    ca: CaArgs,
    #[command(flatten)]
    call: DialNewServerArgs,
    #[command(flatten)]
    files: RequestFileArgs,
    #[command(flatten)]
    country: CountryArgs,
    #[arg(long, help = "help-token-create-off-site")]
    off_site: bool,
    #[arg(long, help = "help-member-join-add-voter")]
    voter: bool,
    #[arg(long, value_name = "HOURS", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=168), help = "help-token-create-hours")]
    hours: u64,
    #[arg(long, help = "help-door-close-yes")]
    yes: bool,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("residence").args(["country", "basis"]).multiple(true).requires("invitation")))]
#[command(group(ArgGroup::new("invitation").args(["invite", "request"]).conflicts_with("with")))]
pub(crate) struct ReplaceArgs {
    #[arg(value_name = "NODE", help = "help-member-join-replace-old")]
    old: String,
    #[command(flatten)]
    call: DialNewServerArgs,
    #[arg(long, value_name = "NODE", help = "help-member-join-replace-with")]
    with: Option<String>,
    #[arg(long, value_name = "TEXT", help = "help-upgrade-finalize-reason")]
    reason: String,
    #[arg(long, value_name = "HOURS", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=168), help = "help-token-create-hours")]
    hours: u64,
    #[arg(long, value_name = "NAME", help = "help-member-join-replace-confirm")]
    confirm: Option<String>,
    #[arg(long, help = "help-member-join-replace-invite")]
    invite: bool,
    #[command(flatten)]
    files: RequestFileArgs,
    #[command(flatten)]
    country: CountryArgs,
    #[command(flatten)]
    haste: ForcedRemovalArgs,
    #[command(flatten)]
    ca: CaArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ReinitArgs {
    #[arg(value_name = "NODE", help = "help-member-join-reinit-node")]
    node: String,
    #[arg(long, value_name = "TEXT", help = "help-upgrade-finalize-reason")]
    reason: String,
    #[arg(long, value_name = "HOURS", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=168), help = "help-token-create-hours")]
    hours: u64,
    #[arg(long, value_name = "NAME", help = "help-member-join-reinit-confirm")]
    confirm: Option<String>,
}

/// Runs `member add`.
pub(super) async fn add_member(args: AddArgs, session: &Session) -> Result<Exit> {
    if let Some(name) = args.name.clone() {
        let (_, members) = leader_and_members(&session.admin_cluster()?).await?;
        let files = args.files.read()?;
        if let Some(node) = catch_up::find_member_by_name(&members, name.as_str()) {
            check_matches_request(node, &args)?;
            if files.is_none() {
                return catch_up::resume_member_add(node, session).await;
            }
        }
        let named_there = files.as_ref().and_then(|files| files.applicant.country.parse().ok());
        let country = args.country.clone().with_default_country(named_there);
        let country = country.choose_country(name.as_str(), country_prompt(session), session).await?;
        let place = JoinKind::New { keyed: !args.off_site };
        let ca = &args.ca.open_for_cluster(session).await?;
        let admission = NodeAdmission { session, ca, name, join_kind: place, country };
        if let Some(files) = files {
            let (report, has_changed) = request_file::run(&admission, files, Duration::from_hours(args.hours)).await?;
            return session.report_change(report, has_changed).map(|()| Exit::Done);
        }
        invite::run(&admission, &args.call, Duration::from_hours(args.hours)).await?;
        return wait_for_root_key(|unit| unit == admission.name.as_str(), session).await;
    }
    let (cluster, label) = session.admin_cluster_and_label()?;
    session.confirm(args.yes, &text!("cli-ask", label))?;
    let (leader, members) = leader_and_members(&cluster).await?;
    let lifetime_ms = args.hours.saturating_mul(HOUR_MS);
    let request = CreateJoinTokenRequest { keyed: !args.off_site, voter: args.voter, lifetime_ms };
    let created = leader.create_join_token(request).await?;
    session.out.print_report(&token_report(session, &created.token, created.not_after_ms, &members))?;
    session.note(text!("cli-token-once"));
    Ok(Exit::Done)
}

/// Fails if the member that has the name is not as the command describes it.
fn check_matches_request(node: &NodeStanding, args: &AddArgs) -> Result<()> {
    let mut differences = Differences::default();
    if node.keyed == args.off_site {
        differences.add(text!("install-other-purpose", is = if node.keyed { "unit" } else { "off-site" }));
    }
    if let Some(country) = args.country.given_country() {
        differences.add_if_different("--country", &node.country, country);
    }
    if node.standing() == Standing::Leaving {
        differences.add(text!("install-is-leaving", name = node.name));
    }
    differences.ensure_none(text!("cli-node-name", name = node.name))
}

fn country_prompt(session: &Session) -> CountryPrompt {
    if session.may_prompt() { CountryPrompt::Ask } else { CountryPrompt::Skip }
}

/// Runs `member replace`: a learner, or a node that has yet to join, replaces another node.
pub(super) async fn replace_member(args: ReplaceArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let (_, members) = leader_and_members(&cluster).await?;
    if let Some(files) = args.files.read()? {
        return replace_by_request_file(args, files, &members, &label, session).await;
    }
    let old = find_node_to_remove(&members, &args.old)?;
    let with = args.with.as_ref().map(|with| find_node(&members, with)).transpose()?;
    if old.standing() == Standing::Leaving {
        // The old node has already been replaced, so a repeated command only follows its removal.
        let ReplaceArgs { reason, haste, confirm, ca, .. } = args;
        let node = old.node_id.to_string();
        let dir = ca.dir;
        return removal::remove(RemoveArgs { node, reason, allow_fewer_voters: false, haste, confirm, dir }, session)
            .await;
    }
    let Some(new) = with else {
        // With `--call`, the new server joins only if the cluster can connect to it.
        if args.call.address().is_none() {
            removal::refuse_replacing_needed_relay(session, old).await?;
        } else {
            let is_silent =
                |node: &&NodeStanding| node.member && node.node_id != old.node_id && !is_reachable(&members, node);
            for node in members.nodes.iter().filter(is_silent) {
                session.note(text!("change-misses-new-hub", name = node.name));
            }
        }
        return if args.invite {
            warn_of_outbox(session, &members, old);
            let removal = args.haste.preview_removal(session, &members, old).await?;
            replace_by_invitation(args, old, removal, &label, session).await
        } else {
            args.haste.refuse_if_given()?;
            let ca = args.ca.open_for_listing();
            let certificates = ReplacedCertificates::find(session, old, &members, ca.as_ref()).await?;
            let ReplaceArgs { old: node, reason, hours, confirm, .. } = args;
            create_reinit_token(ReinitArgs { node, reason, hours, confirm }, session).await?;
            certificates.revoke_or_advise(session).await
        };
    };
    session.note(text!("member-plan-replace", old = old.name, new = new.name));
    warn_of_outbox(session, &members, old);
    let mut request = args.haste.preview_removal(session, &members, old).await?;
    (request.layout_version, request.reason) = (members.layout_version, args.reason);
    if old.standing() != Standing::Removed {
        request.changes.insert(0, MemberChange { node_id: new.node_id, to: old.standing });
    }
    change::preview_change(&cluster, session, &request).await?;
    let certificates = removal::find_leaving_certificates(session, old, args.ca.dir.as_deref()).await?;
    session.confirm_name(args.confirm.as_deref(), ConfirmationSubject::Node, &old.name, &label)?;
    change::commit_change(&cluster, session, request, &certificates).await
}

/// Replaces a node by invitation. `removal` removes the old node once the new node has taken its place.
async fn replace_by_invitation(
    args: ReplaceArgs,
    old: &NodeStanding,
    removal: ChangeMembersRequest,
    label: &str,
    session: &Session,
) -> Result<Exit> {
    let listed = args.ca.open_for_listing();
    let certificates = LeavingCertificates::find(session, vec![old.clone()], listed.as_ref()).await?;
    certificates.print_list(session);
    // If the old node answers, this computer may be its server, and no new key may stay behind there.
    let is_exchanged =
        certificates.includes_own_certificate(session) && !answers_status_request(session, old.node_id).await?;
    let exchanged = operator_certificate::context_created_by_setup(session).filter(|_| is_exchanged);
    match exchanged {
        Some(_) => session.warn(text!("member-own-is-exchanged", name = old.name)),
        None => warn_if_own_certificate(session, &certificates.certificates),
    }
    session.confirm_name(args.confirm.as_deref(), ConfirmationSubject::Node, &old.name, label)?;
    let name = old.name.parse().map_err(|_| Failure::BadId { what: Phrase("node"), text: old.name.clone() })?;
    let country = args.country.choose_country(&old.name, country_prompt(session), session).await?;
    let ca = args.ca.open_for_cluster(session).await?;
    let locks = block_unlocking(session, old).await?;
    let replaced = async {
        let reason = args.reason.clone();
        let place = JoinKind::Replacement { old: Box::new(old.clone()), reason, verdicts: locks.json_head() };
        let admission = NodeAdmission { session, ca: &ca, name, join_kind: place, country };
        let joined = invite::run(&admission, &args.call, Duration::from_hours(args.hours)).await;
        locks.undo_if_removal_failed(session, joined).await?;
        if let Some(context) = &exchanged {
            let name =
                operator_certificate::choose_certificate_name(&ca, operator_certificate::context_directory(context))?;
            operator_certificate::renew_operator_certificate(session, &ca, context, &name).await?;
            session.note(text!("install-access-named", name));
        }
        if old.keyed {
            session.note(text!("member-browsers-trust-anew", name = old.name));
        }
        let cluster = session.admin_cluster()?;
        let request = ChangeMembersRequest { reason: args.reason.clone(), ..removal };
        let (leader, _) = leader_and_members(&cluster).await?;
        let decided = change::send_to_leader(&cluster, leader, request).await?;
        Ok::<_, Failure>((cluster, decided.layout_version))
    };
    let (cluster, version) = replaced.await.inspect_err(|_| certificates.print_revoke_hint(session))?;
    change::wait_until_complete(&cluster, session, version, &certificates).await?;
    certificates.revoke(session).await?;
    locks.print_verdicts(session);
    wait_for_root_key(|_| old.keyed, session).await
}

/// Replaces a node with the server that wrote a request file. As with a token, the command ends before the new node starts, and
/// the leader removes the old node once the new one has caught up.
async fn replace_by_request_file(
    args: ReplaceArgs,
    files: RequestFile,
    members: &GetMembersResponse,
    label: &str,
    session: &Session,
) -> Result<Exit> {
    args.haste.refuse_if_given()?;
    // A repeated command finds two nodes of this name, or only the new one, which it must not replace again.
    let stays = |node: &NodeStanding| matches!(node.standing(), Standing::Voter | Standing::Learner);
    let oldest = members.nodes.iter().find(|node| node.name == args.old && stays(node));
    let old = oldest.map_or_else(|| find_node(members, &args.old), Ok)?;
    let name = old.name.parse().map_err(|_| Failure::BadId { what: Phrase("node"), text: old.name.clone() })?;
    let ca = &args.ca.open_for_cluster(session).await?;
    let lifetime = Duration::from_hours(args.hours);
    let answered_node = files.answered_node(session).await?;
    let is_done = answered_node.is_some_and(|new| new == old.node_id || !stays(old));
    let country = args.country.with_default_country(files.applicant.country.parse().ok());
    let country = country.choose_country(&old.name, country_prompt(session), session).await?;
    refuse_wrong_request(&files, answered_node, old, members)?;
    if is_done {
        let admission = NodeAdmission { session, ca, name, join_kind: JoinKind::New { keyed: old.keyed }, country };
        let (report, has_changed) = request_file::run(&admission, files, lifetime).await?;
        let new = members.nodes.iter().find(|node| Some(node.node_id) == answered_node);
        let has_revoked = finish_replacement(new.unwrap_or(old), members, ca, session).await?;
        return session.report_change(report, has_changed || has_revoked).map(|()| Exit::Done);
    }
    removal::refuse_replacing_needed_relay(session, old).await?;
    warn_of_outbox(session, members, old);
    let is_immediate = false;
    removal::print_files_at_risk(session, old, is_immediate).await?;
    let certificates = ReplacedCertificates::find(session, old, members, Some(ca)).await?;
    session.confirm_name(args.confirm.as_deref(), ConfirmationSubject::Node, &old.name, label)?;
    let place = JoinKind::Replacement { old: Box::new(old.clone()), reason: args.reason, verdicts: Object::default() };
    let (report, has_changed) =
        request_file::run(&NodeAdmission { session, ca, name, join_kind: place, country }, files, lifetime).await?;
    session.report_change(report, has_changed)?;
    block_unlocking(session, old).await?.print_verdicts(session);
    certificates.revoke_or_advise(session).await
}

/// Locks out the server that `new` has replaced, if the first run was interrupted or that server still worked then.
/// Returns whether it has revoked anything.
async fn finish_replacement(
    new: &NodeStanding,
    members: &GetMembersResponse,
    ca: &CertificateAuthority,
    session: &Session,
) -> Result<bool> {
    let Some(old) = members.nodes.iter().find(|node| node.node_id == new.replaces_node_id) else { return Ok(false) };
    let mut certificates = LeavingCertificates::find(session, vec![old.clone()], Some(ca)).await?;
    certificates.exclude_successor_certificates(new, ca)?;
    if certificates.certificates.is_empty() {
        return Ok(false);
    }
    let certificates = ReplacedCertificates::new(certificates, old, members, session);
    let revoke_now = certificates.revoke_now;
    block_unlocking(session, old).await?.print_verdicts(session);
    certificates.revoke_or_advise(session).await.map(|_| revoke_now)
}

/// Refuses the files with which a lost server once joined, and a request that was meant to replace another node.
fn refuse_wrong_request(
    files: &RequestFile,
    answered_node: Option<u64>,
    old: &NodeStanding,
    members: &GetMembersResponse,
) -> Result<()> {
    let address = &files.applicant.peer_address;
    let is_match = |node: &&NodeStanding| node.member && node.peer_address == *address && !is_reachable(members, node);
    let why = if !is_reachable(members, old) {
        (answered_node == Some(old.node_id)).then(|| text!("install-request-is-used", name = old.name))
    } else {
        let meant =
            members.nodes.iter().find(is_match).filter(|node| old.peer_address != *address && node.name != old.name);
        meant.map(|meant| text!("install-request-is-for-another", name = old.name, silent = meant.name))
    };
    why.map_or(Ok(()), |why| Err(Failure::bad_value("--request", why)))
}

/// The certificates of a replaced server, for a command that ends before the new node starts. An old server that still works
/// keeps its certificates until then, and so does the caller, who has more steps to do.
struct ReplacedCertificates {
    certificates: LeavingCertificates,
    revoke_now: bool,
}

impl ReplacedCertificates {
    async fn find(
        session: &Session,
        old: &NodeStanding,
        members: &GetMembersResponse,
        ca: Option<&CertificateAuthority>,
    ) -> Result<Self> {
        Ok(Self::new(LeavingCertificates::find(session, vec![old.clone()], ca).await?, old, members, session))
    }

    /// Prints the certificates if they are to be revoked now.
    fn new(leaving: LeavingCertificates, old: &NodeStanding, members: &GetMembersResponse, session: &Session) -> Self {
        let revoke_now = !is_reachable(members, old) && !leaving.includes_own_certificate(session);
        if revoke_now {
            leaving.print_list(session);
        }
        Self { certificates: leaving, revoke_now }
    }

    /// Revokes the certificates, or says how to do that later.
    async fn revoke_or_advise(self, session: &Session) -> Result<Exit> {
        if self.revoke_now {
            self.certificates.revoke(session).await?;
        } else {
            self.certificates.print_revoke_hint(session);
        }
        Ok(Exit::Done)
    }
}

/// Blocks automatic unlocking of the replaced server, if it is locked.
async fn block_unlocking(session: &Session, old: &NodeStanding) -> Result<DepartingServers> {
    let (_, status) = session.admin_cluster()?.find_leader().await.ok_or(Failure::NoLeader)?;
    Ok(DepartingServers::block_unlocking(session, &status.members, &[old.node_id]).await)
}

/// Asks the node itself, because the leader may have heard from it just before it was switched off.
async fn answers_status_request(session: &Session, node: u64) -> Result<bool> {
    let cluster = session.admin_cluster()?;
    let requests = cluster.admin_nodes().iter().map(|admin| tokio::time::timeout(MAJORITY_WAIT, admin.get_status()));
    let statuses = futures_util::future::join_all(requests).await;
    Ok(statuses.into_iter().flatten().flatten().any(|status| status.node_id == node))
}

/// Creates a token for a new node that replaces the named node once it has caught up.
pub(super) async fn create_reinit_token(args: ReinitArgs, session: &Session) -> Result<Exit> {
    let (cluster, label) = session.admin_cluster_and_label()?;
    let (leader, members) = leader_and_members(&cluster).await?;
    let node = find_node(&members, &args.node)?;
    session.note(text!("member-plan-token", old = node.name));
    warn_of_outbox(session, &members, node);
    let is_immediate = false;
    removal::print_files_at_risk(session, node, is_immediate).await?;
    session.confirm_name(args.confirm.as_deref(), ConfirmationSubject::Node, &node.name, &label)?;
    let lifetime_ms = args.hours.saturating_mul(HOUR_MS);
    let request = PlanReplacementRequest { node_id: node.node_id, reason: args.reason, lifetime_ms };
    let locks = block_unlocking(session, node).await?;
    let planned = leader.plan_replacement(request).await.map_err(Failure::from_admin_error);
    let planned = locks.undo_if_removal_failed(session, planned).await?;
    let report = token_report(session, &planned.token, planned.not_after_ms, &members);
    session.out.print_report(&locks.add_to_report(session, report))?;
    session.note(text!("cli-token-once"));
    session.note(text!("member-old-stays", old = node.name));
    Ok(Exit::Done)
}

/// Reports the token and the command that uses it.
fn token_report(session: &Session, token: &str, not_after_ms: i64, members: &GetMembersResponse) -> Report {
    let lang = session.out.lang;
    let leader = members.nodes.iter().find(|node| node.node_id == members.leader_id);
    let peer = leader.map(|node| node.peer_address.as_str());
    let peer = peer.filter(|address| invite::is_shell_safe(address)).unwrap_or("HOST:PORT");
    let command = format!(
        "plantaod join --config /etc/plantao/plantaod.toml --peer {peer} --token-file TOKEN --certificate new.crt --key new.key"
    );
    let fields = vec![
        (Phrase("token"), token.into()),
        (Phrase("not-after"), session.zone.format_minute_with_zone(not_after_ms, lang).into()),
        (Phrase("fix"), say!(lang, "member-join", command).into()),
    ];
    let item = object! {
        token: &str = token,
        not_after: Option<String> = time::rfc3339(not_after_ms),
        command: &str = &command,
    };
    Report::one("join_token", "join_token", item, Table::from_fields(lang, fields))
}
