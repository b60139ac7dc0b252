//! `--request` of `plantao member add` and `replace`: admits the server that wrote a request file, and writes the answer for it.
//!
//! The CA drive keeps each answer, which shows the key that a node id belongs to. So a repeated command tells the same server
//! from one that was wiped and asks again under the same name, and no request gets a second node id.

use super::admission::{Admission, Place};
use super::{answers, growth, leader};
use crate::authority::refuse_untrusted;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::input;
use crate::repeat::Differences;
use clap::Args;
use plantao_client::identity::Identity;
use plantao_client::pki::{Authority, JoinFile, Request, Terms, applicant_of, certifies, confirmation_code, roots_in};
use plantao_client::transport::unix_seconds;
use plantao_message::text;
use plantao_proto::admin::v1::{AcceptApplicantRequest, Applicant};
use plantao_proto::peer::v1::{ApplyRequest, ApplyResponse, JoinRequest};
use plantao_text::say;
use prost::Message as _;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

/// A request or an answer has a few KiB, and fifty members add less than 20.
const FILE_BYTES_MAX: u64 = 256 << 10;
/// The folder of the answers on the CA drive.
const ANSWERS: &str = "answers";

#[derive(Debug, Args)]
pub(super) struct FileArgs {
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
pub(super) struct Files {
    request: ApplyRequest,
    node: JoinRequest,
    pub(super) applicant: Applicant,
    out: PathBuf,
    /// The answer that is at `out` already.
    earlier: Option<ApplyResponse>,
}

impl FileArgs {
    pub(super) fn read(&self) -> Result<Option<Files>, Failure> {
        let Some((file, out)) = self.request.as_ref().zip(self.answer.clone()) else { return Ok(None) };
        let request = ApplyRequest::from_text(&input::file(file, FILE_BYTES_MAX)?).unwrap_or_default();
        let Some((node, applicant)) = request.node.clone().zip(applicant_of(&request)) else {
            let why = text!("install-not-a-join-file", file, label = ApplyRequest::LABEL).to_string();
            return Err(Failure::BadValue { field: "--request", why });
        };
        let earlier = out.exists().then(|| input::file(&out, FILE_BYTES_MAX)).transpose()?;
        let refusal =
            || Failure::BadValue { field: "--answer", why: text!("install-not-overwritten", file = out).to_string() };
        let earlier = earlier.map(|bytes| ApplyResponse::from_text(&bytes).ok_or_else(refusal)).transpose()?;
        // A node id is used up by the time that the answer is written, so an unwritable place must fail now.
        let draft = draft_of(&out);
        let tried = fs::write(&draft, "").and_then(|()| fs::remove_file(&draft));
        tried.map_err(|source| Failure::WriteFile { path: out.clone(), source })?;
        Ok(Some(Files { request, node, applicant, out, earlier }))
    }
}

impl Files {
    /// Returns the node id that an earlier run has given to this request.
    pub(super) fn answered_node(&self, authority: &Authority) -> Option<u64> {
        Some(self.kept_answer(authority)?.joined?.node_id)
    }

    fn kept_answer(&self, authority: &Authority) -> Option<ApplyResponse> {
        let files = fs::read_dir(authority.directory().join(ANSWERS)).ok()?.flatten();
        let mut answers = files.filter_map(|file| ApplyResponse::from_text(&fs::read(file.path()).ok()?));
        answers.find(|answer| certifies(answer.certificate_pem.as_bytes(), &self.applicant.request_pem))
    }
}

pub(super) async fn run(admission: &Admission<'_>, files: Files, lifetime: Duration) -> Result<Exit, Failure> {
    let Admission { session, authority, name, .. } = admission;
    compare(admission, &files)?;
    let kept = files.kept_answer(authority);
    let (Files { node, applicant, out, earlier, .. }, lang) = (files, session.out.lang);
    let (cluster, _) = session.admin()?;
    let (leader, members) = leader(&cluster).await?;
    refuse_untrusted(authority, &leader).await?;
    let code = confirmation_code(
        [&applicant.request_pem, &applicant.page_request_pem],
        &applicant.peer_address,
        &applicant.hosts,
    );
    session.advise(&say!(lang, "install-request-is-from", name, address = applicant.peer_address, code));

    let member = growth::member_named(&members, name.as_str());
    let issued = |pem: &str| authority.record_of(pem.as_bytes()).ok().flatten();
    let new_node = Identity::NewNode { cluster: authority.cluster().clone(), name: name.clone() };
    let holder = earlier.as_ref().and_then(|answer| issued(&answer.new_node_certificate_pem));
    if holder.is_some_and(|record| record.identity != new_node.to_string()) {
        let why = text!("install-not-overwritten", file = out).to_string();
        return Err(Failure::BadValue { field: "--answer", why });
    }
    let kept_id = kept.as_ref().and_then(|answer| answer.joined.as_ref()).map(|joined| joined.node_id);
    let member = member.filter(|member| Some(member.node_id) == kept_id);
    let has_started = member.is_some_and(|member| member.voter || answers(&members, member));
    let (id, mut answer) = match (kept_id.zip(kept), member) {
        (Some((node, _)), None) => {
            let why = text!("install-request-is-spent", node).to_string();
            return Err(Failure::BadValue { field: "--request", why });
        }
        (Some(kept), Some(member)) => {
            if has_started && !answers(&members, member) {
                growth::caught_up_again(member, session).await?;
            }
            kept
        }
        (None, _) => {
            let (applicant_sent, node) = (Some(applicant.clone()), node.encode_to_vec().into());
            let request = AcceptApplicantRequest { applicant: applicant_sent, node, ..Default::default() };
            let (id, mut answer) = admission.assign_id(request, None).await?;
            admission.sign(&applicant, id, &mut answer)?;
            (id, answer)
        }
    };

    // The certificate of a node without an id, as in a join by hand, carries the answer's expiry under the CA's signature.
    let (now, mut expiry) =
        (SystemTime::now(), issued(&answer.new_node_certificate_pem).map(|record| record.not_after));
    let is_due = !has_started && expiry.is_none_or(|expiry| expiry <= unix_seconds(now));
    if is_due {
        let terms = Terms { lifetime: Some(lifetime), ..Terms::default() };
        let signed =
            authority.answer(&applicant.request_pem, &Request { identity: new_node, names: Vec::new(), terms }, now)?;
        (answer.new_node_certificate_pem, expiry) = (signed.certificate_pem, Some(signed.record.not_after));
        write(&authority.directory().join(ANSWERS).join(format!("{id}.answer")), &answer.to_text())?;
    }
    let is_missing = earlier.as_ref() != Some(&answer);
    if is_missing {
        write(&out, &answer.to_text())?;
    }
    let changed = admission.record(&applicant, id, &answer).await? | is_missing;

    let until_ms = expiry.unwrap_or_default().saturating_mul(1_000);
    let mut report = growth::report(id, &super::leader(&cluster).await?.1);
    report.head.insert("not_after".to_owned(), crate::when::rfc3339(until_ms).into());
    session.report_change(report, changed)?;
    if !has_started {
        let (until, flags) =
            (session.zone.minute(until_ms, lang), if admission.is_keyed() { "" } else { " --off-site" });
        session.advise(&say!(lang, "install-answered", name, node = id, file = out.display(), until, flags));
    }
    Ok(Exit::Done)
}

/// Fails if the request is not for the node that the operator has described. Only the operator decides who gets the root key.
fn compare(admission: &Admission<'_>, Files { request, node, .. }: &Files) -> Result<(), Failure> {
    let mut differences = Differences::default();
    // The new server trusts every root of its request, so a retired one must not be among them.
    let [trusted, current] = [request.roots_pem.as_str(), admission.authority.roots_pem()]
        .map(|pem| roots_in(pem.as_bytes()).unwrap_or_default());
    if !trusted.contains(&admission.authority.root()) || !trusted.iter().all(|root| current.contains(root)) {
        differences.add(text!("install-other-ca", file = "--ca"));
    }
    differences.compare("--name", &node.name, &admission.name);
    if request.keyed != admission.is_keyed() {
        differences.add(text!("install-other-purpose", is = if request.keyed { "unit" } else { "off-site" }));
    }
    // A request without `--site` has the node's name there. Two nodes in one building would then count as two sites.
    if let Place::Of { old, .. } = &admission.place
        && node.site == node.name
        && old.site != node.site
    {
        differences.add(text!("install-site-is-inherited", name = old.name, site = old.site));
    }
    admission.country.iter().for_each(|country| differences.compare("--country", &node.country, country));
    differences.refuse_value("--request")
}

fn write(path: &Path, text: &str) -> Result<(), Failure> {
    let durably = || {
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        let mut file = fs::File::create(draft_of(path))?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        fs::rename(draft_of(path), path)
    };
    durably().map_err(|source| Failure::WriteFile { path: path.to_owned(), source })
}

fn draft_of(out: &Path) -> PathBuf {
    out.with_added_extension("new")
}
