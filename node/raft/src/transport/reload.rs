//! Reloads certificates, keys, roots and revocation lists while the node runs. The reloader reads and validates new
//! files completely before it swaps anything. Bad files change nothing, and it reports them until they are fixed.
//!
//! ```text
//! every few seconds:  certificate, key, roots ─► valid and new? ─► swapped together   ┐ each keeps what is in use
//!                     revocation list ─► trusted, current, not older? ─► in force     ┘ when its new file is bad
//! ```
//!
//! A node ignores the end date of a revocation list, and reloads the files at least once a minute.

use super::pending_files::finish_interrupted_replacement;
use super::system_time;
use super::tls::{PreparedServerTls, ServerTls, ServerTlsError, prepare_server_tls};
use crate::locked::Locked as _;
use plantao_net::identity::Identity;
use plantao_net::transport::{
    ClientTls, Credentials, CredentialsError, CredentialsPaths, REVOCATION_BYTES_MAX, RevocationError, RevocationList,
    Revocations, TimeFloor, TlsVersions, unix_seconds,
};
use plantao_node_base::clock::SharedClock;
use plantao_text::{Phrase, error_chain_text};
use std::fmt;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};
use tokio::sync::watch;
use tracing::{error, info};

/// The default file name of the revocation list, which lies beside the roots.
pub const REVOKED_FILE: &str = "revoked.pem";

/// Why credentials were rejected, at the start or at a reload.
#[derive(Debug, thiserror::Error)]
pub enum ReloadError {
    /// The certificate, key or roots are unreadable or invalid.
    #[error("{}", Phrase("raft-reload-credentials"))]
    Credentials(#[source] CredentialsError),
    /// The credentials are valid, but cannot be used for a TLS server.
    #[error("{}", Phrase("raft-reload-server"))]
    Server(#[source] ServerTlsError),
    /// The credentials name another identity, and a running node cannot change its identity.
    #[error("{}", Phrase("raft-reload-identity-changed"))]
    IdentityChanged,
    /// An installation that a crash interrupted cannot be completed or rolled back.
    #[error("{}", Phrase("raft-reload-installation"))]
    Installation(#[source] io::Error),
    /// The file of the revocation list exists, but cannot be read.
    #[error("{}", Phrase("raft-reload-read-revocations"))]
    ReadRevocations(#[source] io::Error),
    /// The file of the revocation list has disappeared. The last list stays in force.
    #[error("{}", Phrase("raft-reload-revocations-gone"))]
    RevocationsGone,
    /// The revocation list is invalid, or has become invalid.
    #[error("{}", Phrase("raft-reload-revocations"))]
    Revocations(#[source] RevocationError),
}

/// The result of a successful reload.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReloadOutcome {
    /// The files match the credentials and the revocation list in use.
    Unchanged,
    /// New credentials are in use from the next connection on.
    Swapped,
}

/// The state of the credentials, for `status`, metrics and alerts.
#[derive(Clone, Debug)]
pub struct ReloadStatus {
    /// The number of times that the credentials were swapped since the start.
    pub generation: u64,
    /// First second of the certificate in use, Unix time.
    pub not_before: i64,
    /// Last second of the certificate in use, Unix time.
    pub not_after: i64,
    /// When the certificate should be renewed, in Unix seconds.
    pub renewal_due: i64,
    /// Whether the revocation list names this node's own certificate, in which case the other nodes refuse this node.
    pub revoked: bool,
    /// Set while the credentials on disk are rejected, which includes an expired certificate that has not been replaced.
    pub failure: Option<Arc<ReloadError>>,
    /// Set while the revocation list on disk is rejected or has disappeared.
    pub list_failure: Option<Arc<ReloadError>>,
    /// Reloads that failed since the start.
    pub failures: u64,
}

impl ReloadStatus {
    /// Whether at most a third of the certificate's lifetime is left at `now` (Unix seconds). `status`, `doctor`, renewal and
    /// alerts all use this threshold.
    pub fn is_renewal_due(&self, now: i64) -> bool {
        now >= self.renewal_due
    }

    /// Returns the fraction of the certificate's lifetime that is left at `now` (Unix seconds), from 1 down to 0.
    pub fn remaining_lifetime_share(&self, now: i64) -> f64 {
        let seconds = |from: i64| self.not_after.saturating_sub(from).max(0) as f64;
        (seconds(now) / seconds(self.not_before).max(1.0)).min(1.0)
    }

    /// Whether the last reload failed for the credentials or for the revocation list.
    pub fn is_failing(&self) -> bool {
        self.failure.is_some() || self.list_failure.is_some()
    }
}

type ReloadResult = Result<ReloadOutcome, Arc<ReloadError>>;

/// The two parts that are reloaded independently of each other.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ReloadPart {
    /// Certificate, key and roots.
    Credentials,
    /// The revocation list.
    RevocationList,
}

/// The failures of the previous reload.
#[derive(Default)]
struct ReloadHistory {
    /// The text of the last failure, so that each failure is logged only once.
    failure: Option<String>,
    list_failure: Option<String>,
}

/// Owns the credentials of a node.
pub struct TlsReloader {
    pub(super) paths: CredentialsPaths,
    pub(super) revoked: PathBuf,
    pub(super) versions: TlsVersions,
    pub(super) clock: SharedClock,
    pub(super) client: ClientTls,
    server: ServerTls,
    pub(super) revocations: Revocations,
    /// The lock allows only one reload at a time.
    reloading: Mutex<ReloadHistory>,
    status: watch::Sender<ReloadStatus>,
}

impl fmt::Debug for TlsReloader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TlsReloader").field("client", &self.client).finish_non_exhaustive()
    }
}

impl TlsReloader {
    /// As [`Self::start_with_time_floor`], without a floor, and with the revocation list in [`REVOKED_FILE`] beside the roots.
    pub fn start(paths: CredentialsPaths, versions: TlsVersions, clock: SharedClock) -> Result<Arc<Self>, ReloadError> {
        let revoked = paths.roots.with_file_name(REVOKED_FILE);
        Self::start_with_time_floor(None, paths, revoked, versions, clock)
    }

    /// Loads the files for the first time; a node does not start with invalid ones. The file at `revoked` may be absent. A list
    /// past its next update stays in force, and a list of an untrusted root is only reported. Neither prevents the start, because
    /// a stopped node protects nobody. Blocks for four small reads.
    /// `confirmed` is a saved time that a majority agreed on.
    pub fn start_with_time_floor(
        confirmed: Option<SystemTime>,
        paths: CredentialsPaths,
        revoked: PathBuf,
        versions: TlsVersions,
        clock: SharedClock,
    ) -> Result<Arc<Self>, ReloadError> {
        finish_interrupted_replacement(&paths).map_err(ReloadError::Installation)?;
        let (credentials, now, confirmed) =
            Credentials::load_with_time_floor(confirmed, &paths, system_time(clock.now()))
                .map_err(ReloadError::Credentials)?;
        let credentials = Arc::new(credentials);
        let revocations = Revocations::default();
        let bytes = read_revocation_file(&revoked)?;
        match bytes.map(|bytes| RevocationList::from_pem(&bytes, credentials.root_certificates())) {
            Some(Ok(list)) => revocations.replace(Arc::new(list)),
            Some(Err(RevocationError::Foreign)) | None => {}
            Some(Err(error)) => return Err(ReloadError::Revocations(error)),
        }
        let server = ServerTls::new(&credentials, versions, revocations.clone(), now).map_err(ReloadError::Server)?;
        let leaf = credentials.leaf();
        let (status, _) = watch::channel(ReloadStatus {
            generation: 0,
            not_before: leaf.not_before,
            not_after: leaf.not_after,
            renewal_due: leaf.renewal_due(),
            revoked: is_revoked(&credentials, &revocations),
            failure: None,
            list_failure: None,
            failures: 0,
        });
        let floor = server.admissions().time_floor();
        floor.set(confirmed);
        let client = ClientTls::new(credentials, versions).with_revocations(revocations.clone()).with_time_floor(floor);
        let reloading = Mutex::default();
        Ok(Arc::new(Self { paths, revoked, versions, clock, client, server, revocations, reloading, status }))
    }

    /// Returns the time floor. Certificates are never checked against an earlier time.
    pub fn time_floor(&self) -> &TimeFloor {
        self.client.time_floor()
    }

    /// Sets the time floor to `now`, which a majority agrees on. A time outside this node's certificate's lifetime is wrong, and
    /// is ignored.
    pub fn set_agreed_time(&self, now: SystemTime) {
        let credentials = self.client.credentials();
        if (credentials.leaf().not_before..=credentials.leaf().not_after).contains(&unix_seconds(now)) {
            self.time_floor().set(Some(now));
        }
    }

    /// Returns the time against which certificates are checked: the clock, raised to the time floor.
    pub(super) fn now(&self) -> SystemTime {
        self.time_floor().raise_to_floor(system_time(self.clock.now()))
    }

    /// Returns the TLS configuration for outgoing connections.
    pub fn client(&self) -> ClientTls {
        self.client.clone()
    }

    /// Returns the TLS configuration for acceptors and plane layers.
    pub fn server(&self) -> ServerTls {
        self.server.clone()
    }

    /// Returns the identity in the current certificate.
    pub fn identity(&self) -> Identity {
        self.client.credentials().leaf().identity.clone()
    }

    /// The revocation list in force.
    pub fn revocations(&self) -> &Revocations {
        &self.revocations
    }

    /// Subscribes to the state of the credentials.
    pub fn status(&self) -> watch::Receiver<ReloadStatus> {
        self.status.subscribe()
    }

    /// Reads the files, and swaps them in if they are new and valid. Blocks for four small reads. The credentials and the
    /// revocation list are reloaded independently, and each keeps its current value after an error.
    pub fn reload(&self) -> Result<ReloadOutcome, Arc<ReloadError>> {
        let mut history = self.reloading.locked();
        let (credentials, list) = self.reload_credentials_and_list(&mut history);
        match (credentials?, list?) {
            (ReloadOutcome::Unchanged, ReloadOutcome::Unchanged) => Ok(ReloadOutcome::Unchanged),
            _ => Ok(ReloadOutcome::Swapped),
        }
    }

    /// Runs `change` while no reload runs, then reloads. Returns the result of `change` only if the reload accepted `part`.
    pub(super) fn change_and_reload<T, E: From<Arc<ReloadError>>>(
        &self,
        part: ReloadPart,
        change: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, E> {
        let mut history = self.reloading.locked();
        let changed = change()?;
        let (credentials, list) = self.reload_credentials_and_list(&mut history);
        match part {
            ReloadPart::Credentials => credentials?,
            ReloadPart::RevocationList => list?,
        };
        Ok(changed)
    }

    fn reload_credentials_and_list(&self, history: &mut ReloadHistory) -> (ReloadResult, ReloadResult) {
        let credentials = self.reload_credentials(history);
        let list = self.reload_revocation_list(history);
        let revoked = is_revoked(&self.client.credentials(), &self.revocations);
        self.status.send_if_modified(|status| std::mem::replace(&mut status.revoked, revoked) != revoked);
        (credentials, list)
    }

    fn reload_credentials(&self, history: &mut ReloadHistory) -> Result<ReloadOutcome, Arc<ReloadError>> {
        match self.load_if_changed() {
            Err(error) => {
                let error = Arc::new(error);
                if record_failure_if_new(&mut history.failure, &error) {
                    error!(error = %error_chain_text(error.as_ref()), "credentials not reloaded, the old ones stay in use");
                }
                self.status.send_modify(|status| {
                    status.failure = Some(Arc::clone(&error));
                    status.failures += 1;
                });
                Err(error)
            }
            Ok(None) => {
                history.failure = None;
                self.status.send_if_modified(|status| status.failure.take().is_some());
                Ok(ReloadOutcome::Unchanged)
            }
            Ok(Some((credentials, prepared))) => {
                history.failure = None;
                let leaf = credentials.leaf().clone();
                self.server.replace(prepared);
                self.client.replace(Arc::new(credentials));
                info!(fingerprint = %leaf.fingerprint, not_after = leaf.not_after, "credentials reloaded");
                self.status.send_modify(|status| {
                    status.generation += 1;
                    status.not_before = leaf.not_before;
                    status.not_after = leaf.not_after;
                    status.renewal_due = leaf.renewal_due();
                    status.failure = None;
                });
                Ok(ReloadOutcome::Swapped)
            }
        }
    }

    fn reload_revocation_list(&self, history: &mut ReloadHistory) -> Result<ReloadOutcome, Arc<ReloadError>> {
        match self.load_revocation_list() {
            Err(error) => {
                let error = Arc::new(error);
                if record_failure_if_new(&mut history.list_failure, &error) {
                    error!(error = %error_chain_text(error.as_ref()), "the revocation list needs attention; what it said last holds");
                }
                self.status.send_modify(|status| {
                    status.list_failure = Some(Arc::clone(&error));
                    status.failures += 1;
                });
                Err(error)
            }
            Ok(outcome) => {
                history.list_failure = None;
                self.status.send_if_modified(|status| status.list_failure.take().is_some());
                Ok(outcome)
            }
        }
    }

    /// Validates the revocation list on disk, even if it is unchanged, and puts it in force if it is newer.
    fn load_revocation_list(&self) -> Result<ReloadOutcome, ReloadError> {
        let current = self.revocations.current();
        let Some(bytes) = read_revocation_file(&self.revoked)? else {
            return (current.crl_number() == 0).then_some(ReloadOutcome::Unchanged).ok_or(ReloadError::RevocationsGone);
        };
        let credentials = self.client.credentials();
        let roots = credentials.root_certificates();
        let list = RevocationList::from_pem(&bytes, roots).map_err(ReloadError::Revocations)?;
        list.check_validity_has_begun(unix_seconds(self.now())).map_err(ReloadError::Revocations)?;
        if list == *current {
            return Ok(ReloadOutcome::Unchanged);
        }
        list.check_may_replace(&current, roots).map_err(ReloadError::Revocations)?;
        info!(number = list.crl_number(), revoked = list.len(), "revocation list in force");
        self.revocations.replace(Arc::new(list));
        Ok(ReloadOutcome::Swapped)
    }

    /// Reloads every `interval` and never returns; the supervisor runs it. Comparing contents instead of modification times costs
    /// a fraction of a millisecond and misses no change.
    pub async fn run(self: Arc<Self>, interval: Duration) {
        let mut ticks = tokio::time::interval(interval.max(Duration::from_millis(10)));
        ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            let this = Arc::clone(&self);
            // A failure is already in the status and the log. A panic is ignored here, and the next tick retries.
            let _ = plantao_node_base::work::blocking(move || this.reload()).await;
        }
    }

    fn load_if_changed(&self) -> Result<Option<(Credentials, PreparedServerTls)>, ReloadError> {
        let now = self.now();
        let credentials = Credentials::load(&self.paths, now).map_err(ReloadError::Credentials)?;
        let current = self.client.credentials();
        if credentials.certified_key().cert == current.certified_key().cert
            && credentials.roots_digest() == current.roots_digest()
        {
            return Ok(None);
        }
        // A node that has joined replaces its first certificate with one that has its id. This is the only allowed change of
        // identity.
        let has_joined = matches!(current.leaf().identity, Identity::NewNode { .. })
            && credentials.leaf().identity.node_id().is_some()
            && credentials.leaf().identity.cluster() == current.leaf().identity.cluster();
        if credentials.leaf().identity != current.leaf().identity && !has_joined {
            return Err(ReloadError::IdentityChanged);
        }
        let prepared =
            prepare_server_tls(&credentials, self.versions, &self.revocations, self.server.admissions(), now);
        Ok(Some((credentials, prepared.map_err(ReloadError::Server)?)))
    }
}

/// Reads the file of the revocation list, or returns `None` if it does not exist.
fn read_revocation_file(path: &Path) -> Result<Option<Vec<u8>>, ReloadError> {
    let file = match File::open(path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(ReloadError::ReadRevocations(error)),
    };
    let mut bytes = Vec::new();
    let bytes_max = u64::try_from(REVOCATION_BYTES_MAX).unwrap_or(u64::MAX).saturating_add(1);
    file.take(bytes_max).read_to_end(&mut bytes).map_err(ReloadError::ReadRevocations)?;
    Ok(Some(bytes))
}

pub(super) fn is_revoked(credentials: &Credentials, revocations: &Revocations) -> bool {
    credentials.certified_key().cert.first().is_some_and(|leaf| revocations.is_revoked(leaf))
}

/// Records `error` in `last`, and returns whether it differs from the previous failure.
fn record_failure_if_new(last: &mut Option<String>, error: &ReloadError) -> bool {
    let text = format!("{error:?}");
    last.replace(text) != *last
}
