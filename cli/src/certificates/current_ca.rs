//! Decides whether a CA directory is the cluster's current one, by comparing its roots with a node's. A restore or a change of
//! the root leaves copies behind that have the right name and the wrong roots. If no node answers, the context's roots decide.

use crate::failure::{Failure, Result};
use crate::session::{Session, context};
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use plantao_net::config::Context;
use plantao_net::pki::{CertificateAuthority, root_fingerprints};
use plantao_net::transport::Fingerprint;
use plantao_proto::admin::v1::{GetCertificateRequest, GetCertificateResponse};
use plantao_text::{Phrase, text};
use std::time::Duration;

/// A command that also works while the cluster is down waits this long for a node.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(10);

/// How a CA directory compares with the cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CaStatus {
    Current,
    /// The CA succeeds a lost one, and the nodes do not trust its root before `rotate-ca start`.
    AwaitsStart,
    /// The copy has the newest root, but `rotate-ca switch` or `finish` ran with another copy.
    MissedStep,
    /// The copy still signs for the nodes, but `rotate-ca start` made a new root on another copy.
    LacksPendingRoot,
    /// The nodes have moved on to a root that the copy lacks.
    Outdated,
    /// The nodes trust none of the CA's roots.
    Foreign,
}

impl CaStatus {
    pub(crate) fn compare(ca: &CertificateAuthority, node: &GetCertificateResponse) -> Result<Self> {
        let roots = root_fingerprints(ca.roots_pem().as_bytes())?;
        let trusted = Vec::from_iter(node.trusted_roots.iter().filter_map(|root| Fingerprint::from_bytes(root)));
        let in_use = Fingerprint::from_bytes(&node.root);
        // `start` appends the new root. After an interrupted `finish`, the CA has only the key of the old one.
        let has_newest = trusted.last().is_some_and(|root| roots.contains(root) || ca.has_root_key(root));
        let missed_switch = in_use.is_some() && in_use == ca.next_root();
        let missed_finish = roots.iter().any(|root| !trusted.contains(root) && Some(*root) != ca.next_root());
        Ok(if !roots.iter().any(|root| trusted.contains(root)) {
            Self::Foreign
        } else if in_use.is_some_and(|root| !roots.contains(&root)) {
            Self::Outdated
        } else if missed_switch || missed_finish {
            if has_newest { Self::MissedStep } else { Self::Outdated }
        } else if !has_newest {
            Self::LacksPendingRoot
        } else if trusted.contains(&ca.root_fingerprint()) {
            Self::Current
        } else {
            Self::AwaitsStart
        })
    }

    /// Fails unless the CA is current, or the command can work with its status.
    pub(crate) fn ensure_current(self, also_accepted: &[Self]) -> Result<()> {
        match self {
            _ if self == Self::Current || also_accepted.contains(&self) => Ok(()),
            Self::LacksPendingRoot => Err(Failure::bad_value("--dir", Phrase("cli-ca-lacks-pending-root"))),
            _ => Err(Failure::bad_value("--dir", Phrase("cli-ca-belongs-to-another-cluster"))),
        }
    }
}

/// Checks the CA for a command that needs the cluster.
pub(crate) async fn check(ca: &CertificateAuthority, also_accepted: &[CaStatus], session: &Session) -> Result<()> {
    CaStatus::compare(ca, &fetch_from_any_node(session).await?)?.ensure_current(also_accepted)
}

/// Checks the CA for a command that also works without a cluster: against a node, or else against the context's roots.
pub(crate) async fn check_against_node_or_context(
    ca: &CertificateAuthority,
    also_accepted: &[CaStatus],
    session: &Session,
) -> Result<()> {
    if check_if_cluster_answers(ca, also_accepted, session).await? {
        return Ok(());
    }
    let Some(context) = context_of_cluster(ca, session) else { return Ok(()) };
    // The context may name a file that this command has yet to write.
    let trusted = root_fingerprints(&std::fs::read(&context.ca).unwrap_or_default()).unwrap_or_default();
    if lacks_trusted_root(ca, &trusted)? {
        let own_roots = ca.directory().join("ca.crt");
        let why = text!("cli-ca-lacks-root-of-context", file = context.ca.display(), own_roots = own_roots.display());
        return Err(Failure::bad_value("--dir", why));
    }
    Ok(())
}

/// Whether the CA has never had one of the `trusted` roots. A context that only lags behind a change of the root has no such root.
fn lacks_trusted_root(ca: &CertificateAuthority, trusted: &[Fingerprint]) -> Result<bool> {
    let roots = root_fingerprints(ca.roots_pem().as_bytes())?;
    let is_known = |root: &Fingerprint| roots.contains(root) || ca.has_root_key(root);
    let is_for_trial = !ca.is_protected() && !trusted.iter().any(is_known);
    Ok(!is_for_trial && !trusted.iter().all(is_known))
}

fn context_of_cluster(ca: &CertificateAuthority, session: &Session) -> Option<Context> {
    let context = context::resolve_context(&session.global).ok()?.context;
    (context.cluster == ca.cluster().as_str()).then_some(context)
}

/// Checks the CA if the context leads to a running cluster of the CA's name. Returns whether a node has answered.
pub(crate) async fn check_if_cluster_answers(
    ca: &CertificateAuthority,
    also_accepted: &[CaStatus],
    session: &Session,
) -> Result<bool> {
    if context_of_cluster(ca, session).is_none() {
        return Ok(false);
    }
    let Ok(Ok(node)) = tokio::time::timeout(ANSWER_TIME_MAX, fetch_from_any_node(session)).await else {
        return Ok(false);
    };
    match CaStatus::compare(ca, &node)? {
        // A trial restore gets a CA of the same name from `pki init`, while the real cluster runs.
        CaStatus::Foreign if !ca.is_protected() => Ok(true),
        status => status.ensure_current(also_accepted).map(|()| true),
    }
}

async fn fetch_from_any_node(session: &Session) -> Result<GetCertificateResponse> {
    let cluster = session.admin_cluster()?;
    let mut requests: FuturesUnordered<_> =
        cluster.admin_nodes().iter().map(|node| node.get_certificate(GetCertificateRequest {})).collect();
    let mut failure = Failure::NoLeader;
    while let Some(answer) = requests.next().await {
        match answer {
            Ok(node) => return Ok(node),
            Err(error) => failure = error.into(),
        }
    }
    Err(failure)
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::CaStatus::{Current, Foreign, LacksPendingRoot, MissedStep, Outdated};
    use super::*;
    use std::time::SystemTime;

    #[test]
    fn only_the_copy_that_took_every_step_of_a_root_change_is_current() {
        let directory = tempfile::tempdir().unwrap();
        let now = SystemTime::now();
        let path = directory.path().join("ca");
        let mut ca = CertificateAuthority::create(&"clinica".parse().unwrap(), &path, now).unwrap();
        let copy = |name: &str| {
            let to = directory.path().join(name);
            std::fs::create_dir(&to).unwrap();
            for entry in std::fs::read_dir(&path).unwrap().map(|entry| entry.unwrap()) {
                std::fs::copy(entry.path(), to.join(entry.file_name())).unwrap();
            }
            CertificateAuthority::open(&to).unwrap()
        };
        let (old, before) = (ca.root_fingerprint(), copy("before"));
        let new = ca.add_root(now).unwrap();
        let started = copy("started");
        ca.activate_pending_root().unwrap();
        let switched = copy("switched");
        ca.retire_old_roots().unwrap();
        let statuses = |root: Fingerprint, trusted: &[Fingerprint]| {
            let node = GetCertificateResponse {
                root: root.as_bytes().to_vec().into(),
                trusted_roots: trusted.iter().map(|root| root.as_bytes().to_vec().into()).collect(),
                ..GetCertificateResponse::default()
            };
            [&before, &started, &switched, &ca].map(|ca| CaStatus::compare(ca, &node).unwrap())
        };
        assert_eq!(statuses(old, &[old])[..2], [Current, Current]);
        assert_eq!(statuses(old, &[old, new])[..3], [LacksPendingRoot, Current, Current]);
        assert_eq!(statuses(new, &[old, new]), [Outdated, MissedStep, Current, Current]);
        assert_eq!(statuses(new, &[new, old]), [Outdated, MissedStep, Current, Current]);
        assert_eq!(statuses(new, &[new]), [Foreign, MissedStep, MissedStep, Current]);

        let lacks = |trusted: &[Fingerprint]| [&before, &ca].map(|ca| lacks_trusted_root(ca, trusted).unwrap());
        assert_eq!(lacks(&[old, new]), [true, false]);
        assert_eq!(lacks(&[old]), [false, false]);
    }
}
