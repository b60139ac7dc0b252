//! The web app of one unit, in Portuguese. This process stores no patient data and has no rights of its own: each call carries
//! the user's session, and the node decides.
//!
//! ```text
//! browser ─► listener ─► middleware ─► BrowserRequest ─► StaffRequest ─► pages ─► client ─► node
//!                                                        ▲ session: who is unlocked   ▲ cluster: which node, and can it work?
//! restic  ─► listener ─► restic ─► client ─► the own node, which checks the computer's account
//! program ─► listener ─► fhir ─► client ─► node, which checks the token
//! another unit's browser ─► gateway ─► the own node ─► listener ─► `routes`, which unwraps the request ─► middleware
//! ```
//! While this server is locked, `lock` answers all requests instead.
//!
//! Each module imports only those before it: `common`, `server`, `cluster`, `gateway`, `help`, `session`, `upload`, `import_jobs`,
//! `pages`, `fhir`, `restic`, `lock`, `routes`. All of them reach the shared state through [`App`].

mod cluster;
mod common;
mod fhir;
mod gateway;
mod help;
mod import_jobs;
mod lock;
mod pages;
mod restic;
mod routes;
mod server;
mod session;
mod upload;

pub use plantao_manual::embed as embed_manual;

use clap::Parser as _;
use lock::Scheme;
use plantao_net::system::process::{program, recent_log};
use std::process::ExitCode;
use std::sync::Arc;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{Semaphore, watch};

/// Bounds memory when one booking wakes every browser.
const AGENDAS_AT_ONCE: usize = 4;
/// A patient's copy and the list of an incident may each take 100 MiB, and the service has 256.
const EXPORTS_AT_ONCE: usize = 1;

/// The state that all requests share.
struct App {
    options: Arc<server::options::Options>,
    cluster_view: watch::Receiver<cluster::view::ClusterView>,
    unlocked_sessions: server::unlocked::UnlockedSessions,
    gateway: gateway::Gateway,
    address: cluster::own_address::AddressChecker,
    fhir: fhir::AccessControl,
    attempts: server::middleware::PasswordAttempts,
    agenda_permits: Semaphore,
    export_permits: Arc<Semaphore>,
    uploads: upload::UploadLimits,
    imports: import_jobs::ImportJobs,
    receipts: session::receipts::Receipts,
    privacy: session::menu::privacy_tasks::PrivacyTaskCache,
    handovers: session::menu::cache::PerPersonCache<usize>,
    copy_requests: session::menu::cache::PerPersonCache<Option<usize>>,
    held_records: session::menu::cache::PerPersonCache<usize>,
    blocked: session::menu::blocked_bookings::BlockedBookingCountCache,
    restic: restic::UploadMemory,
    /// A separate limit from `attempts`, so that a backup script with an old password blocks no sign-in at the same computer.
    restic_attempts: server::middleware::PasswordAttempts,
    /// The root certificate for browsers. `None` if the clinic supplies its own certificate.
    root_pem: Option<String>,
}

impl App {
    fn new(
        options: Arc<server::options::Options>,
        cluster_view: watch::Receiver<cluster::view::ClusterView>,
        root_pem: Option<String>,
    ) -> Arc<Self> {
        Arc::new(Self {
            unlocked_sessions: server::unlocked::UnlockedSessions::new(options.idle_timeout()),
            gateway: gateway::Gateway::default(),
            address: cluster::own_address::AddressChecker::new(&options, root_pem.as_deref()),
            fhir: fhir::AccessControl::default(),
            attempts: server::middleware::PasswordAttempts::default(),
            agenda_permits: Semaphore::new(AGENDAS_AT_ONCE),
            export_permits: Arc::new(Semaphore::new(EXPORTS_AT_ONCE)),
            uploads: upload::UploadLimits::default(),
            imports: import_jobs::ImportJobs::default(),
            receipts: session::receipts::Receipts::default(),
            privacy: session::menu::privacy_tasks::PrivacyTaskCache::default(),
            handovers: session::menu::cache::PerPersonCache::default(),
            copy_requests: session::menu::cache::PerPersonCache::default(),
            held_records: session::menu::cache::PerPersonCache::default(),
            blocked: session::menu::blocked_bookings::BlockedBookingCountCache::default(),
            restic: restic::UploadMemory::default(),
            restic_attempts: server::middleware::PasswordAttempts::default(),
            root_pem,
            cluster_view,
            options,
        })
    }
}

/// Runs `plantao-web` until a signal ends it.
/// The program passes [`embed_manual!`], so that an edit of the manual does not recompile this library.
pub fn main(manual: plantao_manual::EmbeddedFiles) -> ExitCode {
    plantao_net::system::process::program::disable_core_dumps();
    help::set_manual_files(manual);
    let options = server::options::Options::parse();
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    match runtime.map_err(Into::into).and_then(|runtime| runtime.block_on(serve(options))) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            log(format_args!("error: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

/// Opens both listeners, and serves them until SIGTERM. While the server is locked, they serve the lock screen.
async fn serve(options: server::options::Options) -> anyhow::Result<()> {
    if options.check {
        return cluster::restart::check_start(&options);
    }
    plantao_net::system::process::watchdog::start();
    recent_log::load(&options.dir);
    let options = Arc::new(options);
    let lock = lock::ServerLock::new(Arc::clone(&options));
    // The certificate needs the cluster time, which the monitor learns. A locked server cannot ask, and uses the saved time.
    let started = if lock.is_locked() { None } else { Some(cluster::monitor::ClusterMonitor::start(&options).await?) };
    if started.is_none() {
        cluster::saved_time::load_time_floor_while_locked(&options);
    }
    let certificate = server::listener::ListenerCertificate::open(&options)?;
    let (http_listener, https_listener) =
        (server::listener::bind(options.http).await?, server::listener::bind(options.https).await?);
    log(format_args!("ready http={} https={}", options.http, options.https));
    let root_pem = certificate.root_pem();
    let mut terminate = signal(SignalKind::terminate())?;
    let [http_router, https_router] = [Scheme::Http, Scheme::Https].map(|scheme| lock.router(scheme, root_pem.clone()));
    tokio::select! {
        // Polling in order makes an unlocked server install its routes before it accepts the first connection.
        biased;
        _ = terminate.recv() => Ok(()),
        result = run_app(started, &options, &lock, root_pem) => result,
        () = server::listener::serve(&http_listener, None, &options.networks, http_router) => Ok(()),
        () = server::listener::serve(&https_listener, Some(certificate), &options.networks, https_router) => Ok(()),
    }
}

/// Runs the web app until an operator orders a restart, then replaces this process with the installed program.
/// `started` is `None` on a locked server, where the monitor can start only after the key has appeared.
async fn run_app(
    started: Option<(cluster::monitor::ClusterMonitor, watch::Receiver<cluster::view::ClusterView>)>,
    options: &Arc<server::options::Options>,
    lock: &Arc<lock::ServerLock>,
    root_pem: Option<String>,
) -> anyhow::Result<()> {
    let (monitor, cluster_view) = match started {
        Some(started) => started,
        None => {
            lock.wait_for_key().await;
            cluster::monitor::ClusterMonitor::start(options).await?
        }
    };
    let app = App::new(Arc::clone(options), cluster_view, root_pem);
    tokio::select! {
        biased;
        () = run_tasks(&app, monitor, lock) => {}
        () = cluster::restart::report_until_restart(&app) => log(format_args!("restarting")),
    }
    recent_log::save(&options.dir);
    Err(program::exec_installed_program().into())
}

/// Runs all tasks that need the web app's private key. Never returns.
async fn run_tasks(app: &Arc<App>, monitor: cluster::monitor::ClusterMonitor, lock: &Arc<lock::ServerLock>) {
    /// Discards all import jobs when dropped, so that no upload remains when the process ends.
    struct DiscardImportsOnDrop<'a> {
        jobs: &'a import_jobs::ImportJobs,
    }
    impl Drop for DiscardImportsOnDrop<'_> {
        fn drop(&mut self) {
            self.jobs.discard_all();
        }
    }
    let imports = DiscardImportsOnDrop { jobs: &app.imports };
    let http_router = routes::http_routes(app, lock);
    let https_router = routes::https_routes(app, lock);
    tokio::join!(
        lock.install_routers(app.cluster_view.clone(), http_router, https_router),
        cluster::other_web_app::track_other_web_app(monitor.cluster_view(), &app.options),
        monitor.run(),
        imports.jobs.drop_idle_jobs(),
        restic::announce_address(app),
        routes::gateway_listener::run(app),
        app.address.check_and_report(app),
    );
}

/// Writes a line to the log. Requests are never logged, because their URLs contain names and invitation tokens.
fn log(line: std::fmt::Arguments<'_>) {
    use std::io::Write as _;
    recent_log::push_lines(&format!(
        "{} {line}",
        plantao_net::time::format_rfc3339(common::time::now_ms()).unwrap_or_default()
    ));
    // Errors are ignored, because a full log must not take the web app down.
    // A single write keeps the lines of two programs on one terminal from interleaving.
    let _ = std::io::stderr().write_all(format!("{line}\n").as_bytes());
}
