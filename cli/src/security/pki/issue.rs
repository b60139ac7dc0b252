//! `plantao pki issue`: a certificate for a node, a person or a program.

use super::{issued_certificate_report, parse};
use crate::certificates::ca::{CaArgs, start_certificate_lease};
use crate::failure::{Failure, Result};
use crate::input;
use crate::session::Session;
use crate::session::idempotence::{CHANGED, Differences, UNCHANGED};
use crate::session::options::role_parser;
use clap::Args;
use plantao_client::Cluster;
use plantao_net::identity::{ClientRole, Identity, IdentityScope, Slug};
use plantao_net::pki::{CertificateAuthority, CertificateTerms, Error, IssuedCertificate, LeafSpec};
use plantao_net::transport::{CertificateProperties, CredentialsPaths};
use plantao_text::text;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

const DAY_SECONDS: u64 = 86_400;
/// Outlasts an election, and still lets an operator issue certificates while the cluster is down.
const RECORD_TIME_MAX: Duration = Duration::from_secs(10);
const REQUEST_BYTES_MAX: u64 = 16 << 10;

/// The subject, the lifetime and the output directory of a new certificate.
#[derive(Debug, Args)]
pub(crate) struct IssueArgs {
    #[command(flatten)]
    ca: CaArgs,
    #[arg(long, value_name = "DIR", help = "help-pki-issue-out")]
    out: PathBuf,
    #[command(flatten)]
    whom: SubjectArguments,
    #[arg(long, value_name = "ROLE", requires = "name", value_parser = role_parser(), help = "help-pki-issue-role")]
    role: Option<ClientRole>,
    #[arg(long, value_name = "UNIT", requires = "name", default_value = "rede", help = "help-pki-issue-unit")]
    unit: String,
    #[arg(long, value_name = "HOST", conflicts_with = "name", help = "help-pki-issue-host")]
    host: Vec<String>,
    #[arg(long, value_name = "DAYS", value_parser = clap::value_parser!(u64).range(1..=398), help = "help-pki-issue-days")]
    days: Option<u64>,
    #[arg(long, conflicts_with_all = ["days", "new_node"], help = "help-pki-issue-leased")]
    leased: bool,
    #[arg(long, value_name = "FILE", help = "help-pki-issue-request")]
    request: Option<PathBuf>,
    #[arg(long, value_name = "ROLE", requires = "name", value_delimiter = ',', value_parser = crate::session::options::person_role_parser(), help = "help-pki-issue-may-name")]
    may_name: Vec<ClientRole>,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
struct SubjectArguments {
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..), help = "help-pki-issue-whom-node")]
    node: Option<u64>,
    #[arg(long, value_name = "NAME", help = "help-pki-issue-whom-new-node")]
    new_node: Option<String>,
    #[arg(long, requires = "role", help = "help-pki-issue-whom-name")]
    name: Option<String>,
}

pub(super) async fn run(args: &IssueArgs, session: &Session) -> Result<()> {
    let ca =
        if args.leased { args.ca.open_for_cluster(session).await? } else { args.ca.open_for_signing(session).await? };
    let lang = session.out.lang;
    let now = SystemTime::now();
    let (request, file) = build_leaf_spec(args, &ca)?;
    let cluster = request.terms.marks.leased.then(|| session.admin_cluster()).transpose()?;
    let pem = args.request.as_ref().map(|path| input::read_file(path, REQUEST_BYTES_MAX)).transpose()?;
    let pem = pem.as_ref().map(|pem| String::from_utf8_lossy(pem));
    if let Some(issued) = ca.find_reusable_leaf(&request, pem.as_deref(), &args.out, &file, now)?
        && is_accepted_by_cluster(&issued.record, cluster.as_ref()).await?
    {
        return session.report_change(issued_certificate_report(lang, &session.zone, &issued), UNCHANGED);
    }
    let leaf = match &pem {
        Some(pem) => ca.prepare_leaf_for_csr(pem, &request, &args.out, &file, now)?,
        None => {
            check_matches_existing_files(&request, &ca, &args.out, &file)?;
            ca.prepare_leaf(&request, &args.out, &file, now).map_err(|error| match error {
                Error::AlreadyExists { path } => {
                    let why = text!("pki-key-exists", path, out = args.out.display(), name = file.as_str());
                    Failure::CaError { why: why.to_string() }
                }
                error => error.into(),
            })?
        }
    };
    if let Some(cluster) = cluster {
        start_certificate_lease(&cluster, leaf.index_entry()).await?;
        session.note(text!("install-leased"));
    } else if ca.is_protected() && args.whom.name.is_some() {
        let is_recorded = has_leader(&ca, session).await && record_in_cluster(leaf.index_entry(), session).await;
        if !is_recorded {
            session.note(text!("install-not-recorded"));
        }
    }
    if args.whom.node.is_some() && args.host.is_empty() {
        session.note(text!("install-without-host"));
    }
    session.report_change(issued_certificate_report(lang, &session.zone, &leaf.write()?), CHANGED)?;
    if args.whom.name.is_some() && args.request.is_none() {
        session.hint(text!("install-how-to-use", files = args.out.join(file.as_str()).display()));
    }
    Ok(())
}

/// Whether the context leads to the CA's cluster, and its leader answers in time.
async fn has_leader(ca: &CertificateAuthority, session: &Session) -> bool {
    let Ok(cluster) = session.admin_cluster() else { return false };
    let leader = tokio::time::timeout(RECORD_TIME_MAX, cluster.find_leader()).await;
    leader.ok().flatten().is_some_and(|(_, status)| status.cluster_name == ca.cluster().as_str())
}

/// `cluster` is given if the certificate needs a lease.
async fn is_accepted_by_cluster(record: &IssuedCertificate, cluster: Option<&Cluster>) -> Result<bool> {
    let Some(cluster) = cluster else { return Ok(true) };
    Ok(cluster.accepts_certificate(record).await?)
}

/// Fails if `directory` has a certificate and a key of this name with other content.
fn check_matches_existing_files(
    requested: &LeafSpec,
    ca: &CertificateAuthority,
    directory: &Path,
    name: &Slug,
) -> Result<()> {
    let paths = CredentialsPaths::in_directory(directory, name.as_str());
    let record = ca.find_index_entry(&std::fs::read(paths.certificate).unwrap_or_default())?;
    let Some(record) = record.filter(|_| paths.key.exists()) else { return Ok(()) };
    let existing = LeafSpec::from_record(&record)?;
    let mut differences = Differences::default();
    let names = |request: &LeafSpec| Vec::from_iter(request.names.iter().map(ToString::to_string)).join(",");
    differences.add_if_different("--role, --unit", &existing.identity, &requested.identity);
    differences.add_if_different("--host", names(&existing), names(requested));
    differences.add_if_different("--leased, --may-name", &existing.terms.marks, &requested.terms.marks);
    if let Some((existing, requested)) = existing.terms.lifetime.zip(requested.terms.lifetime) {
        differences.add_if_different("--days", existing.as_secs() / DAY_SECONDS, requested.as_secs() / DAY_SECONDS);
    }
    differences.ensure_none(text!("install-change-certificate"))
}

/// Records a certificate that needs no lease in the cluster, so that `pki list`, `pki revoke` and histories know its name. The
/// certificate also works without this record.
async fn record_in_cluster(issued: &IssuedCertificate, session: &Session) -> bool {
    let Ok(cluster) = session.admin_cluster() else { return false };
    matches!(tokio::time::timeout(RECORD_TIME_MAX, cluster.admit_certificate(issued.into())).await, Ok(Ok(())))
}

/// Returns the certificate request, and the name for its files.
fn build_leaf_spec(args: &IssueArgs, ca: &CertificateAuthority) -> Result<(LeafSpec, Slug)> {
    let cluster = ca.cluster().clone();
    let (identity, file) = match (&args.whom.node, &args.whom.new_node, &args.whom.name) {
        (Some(id), ..) => (Identity::Node { cluster, id: *id }, format!("node-{id}")),
        (_, Some(name), _) => (Identity::NewNode { cluster, name: parse("--new-node", name)? }, name.clone()),
        (.., name) => {
            let name = name.clone().unwrap_or_default();
            let identity = Identity::Unit {
                cluster,
                unit: parse::<IdentityScope>("--unit", &args.unit)?,
                kind: args.role.expect("--name requires --role"),
                name: parse("--name", &name)?,
            };
            (identity, name)
        }
    };
    let names = args.host.iter().map(|host| parse("--host", host)).collect::<Result<_, _>>()?;
    let lifetime = args.days.map(|days| Duration::from_secs(days * DAY_SECONDS));
    let leased = args.leased || (ca.is_protected() && lifetime.is_none() && args.whom.new_node.is_none());
    let terms = CertificateTerms { lifetime, marks: CertificateProperties { leased, may_name: args.may_name.clone() } };
    Ok((LeafSpec { identity, names, terms }, parse("--name", &file)?))
}
