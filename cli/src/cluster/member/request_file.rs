//! `--request` of `plantao member add` and `replace`: admits the server that wrote a request file, and writes the answer for it.
//!
//! The serial numbers that the cluster knows tell which key each node id went to. So a repeated command tells the same server from
//! one that was wiped and asks again under the same name, and no request gets a second node id.
//!
//! The serial number of a certificate for a request file ends with 7 bytes of its key's SHA-256, so a request gets no
//! second node id even from a spare CA drive. If the server spent the token itself, the CA would be needed once more,
//! to sign for the resulting id.

use super::admission::{JoinKind, NodeAdmission};
use super::catch_up;
use crate::failure::{Failure, Result};
use crate::input;
use crate::output::Report;
use crate::session::Session;
use crate::session::idempotence::Differences;
use crate::session::members::{is_reachable, leader_and_members};
use clap::Args;
use plantao_json::object;
use plantao_net::identity::Identity;
use plantao_net::pki::{
    CertificateAuthority, CertificateTerms, IssuedCertificate, JoinFile, LeafSpec, applicant_of,
    certificate_matches_csr, confirmation_code, root_fingerprints, serial_suffix_for_csr,
};
use plantao_net::transport::unix_seconds;
use plantao_proto::admin::v1::{AcceptApplicantRequest, Applicant};
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse, JoinRequest};
use plantao_text::text;
use prost::Message as _;
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

/// A request or an answer has a few KiB, and fifty members add less than 20.
const FILE_BYTES_MAX: u64 = 256 << 10;

#[derive(Debug, Args)]
pub(super) struct RequestFileArgs {
    #[arg(
        long,
        value_name = "FILE",
        requires = "answer",
        conflicts_with = "call",
        help = "help-member-join-add-request"
    )]
    request: Option<PathBuf>,
    #[arg(long, value_name = "FILE", requires = "request", help = "help-member-join-add-answer")]
    answer: Option<PathBuf>,
}

/// A request file that was read, and the place for its answer.
pub(super) struct RequestFile {
    request: ApplyRequest,
    node: JoinRequest,
    pub(super) applicant: Applicant,
    out: PathBuf,
    /// The answer that is at `out` already.
    existing_answer: Option<ApplyResponse>,
}

impl RequestFileArgs {
    pub(super) fn read(&self) -> Result<Option<RequestFile>> {
        let Some((file, out)) = self.request.as_ref().zip(self.answer.clone()) else { return Ok(None) };
        let request = ApplyRequest::from_text(&input::read_file(file, FILE_BYTES_MAX)?).unwrap_or_default();
        let Some((node, applicant)) = request.node.clone().zip(applicant_of(&request)) else {
            let why = text!("install-not-a-join-file", file, label = ApplyRequest::LABEL);
            return Err(Failure::bad_value("--request", why));
        };
        let existing_answer = out.exists().then(|| input::read_file(&out, FILE_BYTES_MAX)).transpose()?;
        let refusal = || Failure::bad_value("--answer", text!("install-not-overwritten", file = out));
        let existing_answer =
            existing_answer.map(|bytes| ApplyResponse::from_text(&bytes).ok_or_else(refusal)).transpose()?;
        // A node id is used up by the time that the answer is written, so an unwritable place must fail now.
        let draft = out.with_added_extension("new");
        let tried = fs::write(&draft, "").and_then(|()| fs::remove_file(&draft));
        tried.map_err(|source| Failure::WriteFile { path: out.clone(), source })?;
        Ok(Some(RequestFile { request, node, applicant, out, existing_answer }))
    }
}

impl RequestFile {
    /// Returns the node id that an earlier run has given to this request.
    pub(super) async fn answered_node(&self, session: &Session) -> Result<Option<u64>> {
        let Some(ending) = serial_suffix_for_csr(&self.applicant.request_pem) else { return Ok(None) };
        let known = session.admin_cluster()?.certificates().await?.into_iter().filter_map(|known| known.certificate);
        Ok(known.filter(|known| known.serial.ends_with(&ending)).find_map(|known| match known.identity.parse() {
            Ok(Identity::Node { id, .. }) => Some(id),
            _ => None,
        }))
    }

    /// Returns the answer that is there already, if it gives `node` to this request.
    fn matching_answer(&self, node: u64) -> Option<&ApplyResponse> {
        self.existing_answer.as_ref().filter(|answer| {
            answer.joined.as_ref().is_some_and(|joined| joined.node_id == node)
                && certificate_matches_csr(answer.certificate_pem.as_bytes(), &self.applicant.request_pem)
        })
    }
}

/// Returns the report for a program, and whether anything has changed.
pub(super) async fn run(
    admission: &NodeAdmission<'_>,
    files: RequestFile,
    lifetime: Duration,
) -> Result<(Report, bool)> {
    let (NodeAdmission { session, ca, name, .. }, applicant) = (admission, &files.applicant);
    check_matches_request(admission, &files)?;
    let cluster = session.admin_cluster()?;
    let (_, members) = leader_and_members(&cluster).await?;
    let Applicant { request_pem, page_request_pem, peer_address, hosts, .. } = applicant;
    let code = confirmation_code([request_pem, page_request_pem], peer_address, hosts);
    session.hint(text!("install-request-is-from", name, address = applicant.peer_address, code));

    let answered_node = files.answered_node(session).await?;
    let member =
        catch_up::find_member_by_name(&members, name.as_str()).filter(|member| Some(member.node_id) == answered_node);
    if let (Some(node), None) = (answered_node, member) {
        return Err(request_used_failure(node));
    }
    let started = member.filter(|member| member.voter || is_reachable(&members, member));
    let (id, has_changed, answer) = match started {
        None => ensure_answer(admission, &files, answered_node, lifetime).await?,
        Some(member) => {
            if !is_reachable(&members, member) {
                catch_up::wait_for_existing_member(member, session).await?;
            }
            let why = text!("install-needs-no-answer", name).to_string();
            let answer = files.matching_answer(member.node_id).ok_or(Failure::bad_value("--answer", why))?;
            (member.node_id, false, answer.clone())
        }
    };

    let expiry = find_issued_record(ca, &answer.new_node_certificate_pem).map(|record| record.not_after);
    let until_ms = expiry.unwrap_or_default().saturating_mul(1_000);
    let (_, members_after) = leader_and_members(&cluster).await?;
    let mut report = catch_up::report(id, &members_after);
    report.head.extend(object! { not_after: Option<String> = crate::time::rfc3339(until_ms) });
    if started.is_none() {
        let until = session.zone.format_minute_with_zone(until_ms, session.out.lang);
        let flags = if admission.gets_root_key() { "" } else { " --off-site" };
        session.hint(text!("install-answered", name, node = id, file = files.out.display(), until, flags));
    }
    Ok((report, has_changed))
}

/// Makes sure that a server that has not started has a node id and a valid answer. Also returns whether that changed anything.
async fn ensure_answer(
    admission: &NodeAdmission<'_>,
    files: &RequestFile,
    answered_node: Option<u64>,
    lifetime: Duration,
) -> Result<(u64, bool, ApplyResponse)> {
    let NodeAdmission { ca, name, .. } = admission;
    let applicant = &files.applicant;
    let now = SystemTime::now();
    // The certificate of a node without an id, as in a join by hand, carries the answer's expiry under the CA's signature.
    let new_node = LeafSpec {
        identity: Identity::NewNode { cluster: ca.cluster().clone(), name: name.clone() },
        names: Vec::new(),
        terms: CertificateTerms { lifetime: Some(lifetime), ..CertificateTerms::default() },
    };
    let expiring =
        files.existing_answer.as_ref().and_then(|answer| find_issued_record(ca, &answer.new_node_certificate_pem));
    if expiring.as_ref().is_some_and(|record| record.identity != new_node.identity.to_string()) {
        return Err(Failure::bad_value("--answer", text!("install-not-overwritten", file = files.out)));
    }
    if let Some(node) = answered_node {
        refuse_revoked_node(admission, node).await?;
    }
    let is_current = |record: &IssuedCertificate| {
        (record.not_before..record.not_after).contains(&unix_seconds(now))
            && LeafSpec::from_record(record).is_ok_and(|found| found.terms.lifetime == Some(lifetime))
    };
    let own_answer = answered_node.and_then(|node| files.matching_answer(node));
    if let Some((id, answer)) = answered_node.zip(own_answer).filter(|_| expiring.iter().any(is_current)) {
        return Ok((id, admission.register(applicant, id, answer).await?, answer.clone()));
    }

    let request = AcceptApplicantRequest {
        applicant: Some(applicant.clone()),
        node: files.node.encode_to_vec().into(),
        node_id: answered_node.unwrap_or_default(),
        ..Default::default()
    };
    let (id, mut answer) = admission.assign_node_id(request, None).await?;
    match own_answer {
        Some(own) => {
            answer.certificate_pem.clone_from(&own.certificate_pem);
            answer.page_certificate_pem.clone_from(&own.page_certificate_pem);
        }
        None => admission.sign_certificates(applicant, id, &mut answer)?,
    }
    answer.new_node_certificate_pem = ca.sign_request(&applicant.request_pem, &new_node, now)?.certificate_pem;
    // The cluster knows every answer that exists.
    admission.register(applicant, id, &answer).await?;
    answer.save(&files.out).map_err(|source| Failure::WriteFile { path: files.out.clone(), source })?;
    Ok((id, true, answer))
}

/// Returns the CA's record of a certificate, unless it is revoked.
fn find_issued_record(ca: &CertificateAuthority, pem: &str) -> Option<IssuedCertificate> {
    ca.find_index_entry(pem.as_bytes()).ok().flatten()
}

async fn refuse_revoked_node(NodeAdmission { session, ca, .. }: &NodeAdmission<'_>, node: u64) -> Result<()> {
    let identity = Identity::Node { cluster: ca.cluster().clone(), id: node }.to_string();
    let revoked = session.admin_cluster()?.certificates().await?.into_iter().filter(|known| known.revoked_ms.is_some());
    if revoked.filter_map(|known| known.certificate).any(|known| known.identity == identity)
        || ca.issued_certificates()?.iter().any(|record| record.identity == identity && record.revoked.is_some())
    {
        return Err(request_used_failure(node));
    }
    Ok(())
}

fn request_used_failure(node: u64) -> Failure {
    Failure::bad_value("--request", text!("install-request-is-spent", node))
}

/// Fails if the request is not for the node that the operator has described. Only the operator decides who gets the root key.
fn check_matches_request(admission: &NodeAdmission<'_>, RequestFile { request, node, .. }: &RequestFile) -> Result<()> {
    let mut differences = Differences::default();
    // The new server trusts every root of its request, so a retired one must not be among them.
    let [trusted, current] = [request.roots_pem.as_str(), admission.ca.roots_pem()]
        .map(|pem| root_fingerprints(pem.as_bytes()).unwrap_or_default());
    if !trusted.contains(&admission.ca.root_fingerprint()) || !trusted.iter().all(|root| current.contains(root)) {
        differences.add(text!("install-other-ca", file = "--ca"));
    }
    differences.add_if_different("--name", &node.name, &admission.name);
    if request.keyed != admission.gets_root_key() {
        differences.add(text!("install-other-purpose", is = if request.keyed { "unit" } else { "off-site" }));
    }
    // A request without `--site` has the node's name there. Two nodes in one building would then count as two sites.
    if let JoinKind::Replacement { old, .. } = &admission.join_kind
        && node.site == node.name
        && old.site != node.site
    {
        differences.add(text!("install-site-is-inherited", name = old.name, site = old.site));
    }
    admission.country.iter().for_each(|country| differences.add_if_different("--country", &node.country, country));
    differences.ensure_none_for_flag("--request")
}
