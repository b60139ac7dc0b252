//! The web app of one unit, in Portuguese. This process stores no patient data and has no rights of its own: each call carries
//! the user's session, and the node decides.
//!
//! ```text
//! browser ─► listener ─► middleware ─► BrowserRequest ─► StaffRequest ─► pages ─► client ─► node
//!                                                        ▲ session: who is unlocked   ▲ cluster: which node, and can it work?
//! restic  ─► listener ─► restic ─► client ─► the own node, which checks the computer's account
//! program ─► listener ─► fhir ─► client ─► node, which checks the token
//! another unit's browser ─► gateway ─► the own node ─► listener ─► `gateway`, which unwraps the request ─► middleware
//! ```
//! While this server is locked, `lock` answers all requests instead.

mod banner;
mod blocked_tasks;
mod call;
mod copy_tasks;
mod desks;
mod door;
mod fhir;
mod fields;
mod gaps;
mod guard;
mod handover_tasks;
mod help;
mod import_tasks;
mod imports;
mod lock;
mod monitor;
mod networks;
mod options;
mod other_page;
mod own_address;
mod pages;
mod per_person;
mod privacy_tasks;
mod problem;
mod receipts;
mod restic;
mod saved_time;
mod sight;
mod standing;
mod transport;
mod unit_links;
mod upkeep;
mod upload;
mod visit;
mod when;

pub use plantao_manual::embed as embed_manual;

use clap::Parser as _;
use lock::Scheme;
use plantao_client::process::{program, recent_log};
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
    options: Arc<options::Options>,
    sight: watch::Receiver<sight::ClusterView>,
    desks: desks::Desks,
    door: door::Door,
    address: own_address::OwnAddress,
    fhir: fhir::Access,
    attempts: guard::Attempts,
    agendas: Semaphore,
    exports: Arc<Semaphore>,
    uploads: upload::Limits,
    imports: imports::Imports,
    receipts: receipts::Receipts,
    privacy: privacy_tasks::Cache,
    handovers: per_person::PerPerson<usize>,
    copy_requests: per_person::PerPerson<Option<usize>>,
    held_records: per_person::PerPerson<usize>,
    blocked: blocked_tasks::Counts,
    restic: restic::Memory,
    /// A separate limit from `attempts`, so that a backup script with an old password blocks no sign-in at the same computer.
    restic_attempts: guard::Attempts,
    /// The root certificate for browsers. `None` if the clinic supplies its own certificate.
    root_pem: Option<String>,
}

impl App {
    fn new(
        options: Arc<options::Options>,
        sight: watch::Receiver<sight::ClusterView>,
        root_pem: Option<String>,
    ) -> Arc<Self> {
        Arc::new(Self {
            desks: desks::Desks::new(options.idle()),
            door: door::Door::default(),
            address: own_address::OwnAddress::new(&options, root_pem.as_deref()),
            fhir: fhir::Access::default(),
            attempts: guard::Attempts::default(),
            agendas: Semaphore::new(AGENDAS_AT_ONCE),
            exports: Arc::new(Semaphore::new(EXPORTS_AT_ONCE)),
            uploads: upload::Limits::default(),
            imports: imports::Imports::default(),
            receipts: receipts::Receipts::default(),
            privacy: privacy_tasks::Cache::default(),
            handovers: per_person::PerPerson::default(),
            copy_requests: per_person::PerPerson::default(),
            held_records: per_person::PerPerson::default(),
            blocked: blocked_tasks::Counts::default(),
            restic: restic::Memory::default(),
            restic_attempts: guard::Attempts::default(),
            root_pem,
            sight,
            options,
        })
    }
}

/// Runs `plantao-web` until a signal ends it.
/// The program passes [`embed_manual!`], so that an edit of the manual does not recompile this library.
pub fn main(manual: plantao_manual::Embedded) -> ExitCode {
    plantao_client::process::program::forbid_dumps();
    help::set_files(manual);
    let options = options::Options::parse();
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    match runtime.map_err(Into::into).and_then(|runtime| runtime.block_on(serve(options))) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            log(format_args!("error: {error:#}"));
            ExitCode::FAILURE
        }
    }
}

async fn serve(options: options::Options) -> anyhow::Result<()> {
    if options.check {
        return upkeep::check_start(&options);
    }
    plantao_client::process::watchdog::start();
    recent_log::recall(&options.dir);
    let options = Arc::new(options);
    let lock = lock::Lock::new(Arc::clone(&options));
    // The certificate needs the cluster time, which the monitor learns. A locked server cannot ask, and uses the saved time.
    let started = if lock.is_closed() { None } else { Some(monitor::Monitor::start(&options).await?) };
    if started.is_none() {
        saved_time::recall_without_key(&options);
    }
    let certificate = transport::Certificate::open(&options)?;
    let (plain, secure) = (transport::bind(options.http).await?, transport::bind(options.https).await?);
    log(format_args!("ready http={} https={}", options.http, options.https));
    let (root_pem, mut terminate) = (certificate.root_pem(), signal(SignalKind::terminate())?);
    let [plain_routes, secure_routes] =
        [Scheme::Http, Scheme::Https].map(|scheme| lock.front(scheme, root_pem.clone()));
    let working = async {
        let (monitor, sight) = match started {
            Some(started) => started,
            None => {
                lock.wait_for_key().await;
                monitor::Monitor::start(&options).await?
            }
        };
        let app = App::new(Arc::clone(&options), sight, root_pem);
        tokio::select! {
            biased;
            () = work(&app, monitor, &lock) => {}
            () = upkeep::report_until_restart(&app) => log(format_args!("restarting")),
        }
        recent_log::save(&options.dir);
        Err(program::start_anew().into())
    };
    tokio::select! {
        // Polling in order makes an unlocked server install its routes before it accepts the first connection.
        biased;
        _ = terminate.recv() => Ok(()),
        ended = working => ended,
        () = transport::serve(&plain, None, &options.networks, plain_routes) => Ok(()),
        () = transport::serve(&secure, Some(certificate), &options.networks, secure_routes) => Ok(()),
    }
}

/// Runs all tasks that need the web app's private key. Never returns.
async fn work(app: &Arc<App>, monitor: monitor::Monitor, lock: &Arc<lock::Lock>) {
    /// Discards all import jobs when dropped, so that no upload remains when the process ends.
    struct Imports<'a>(&'a imports::Imports);
    impl Drop for Imports<'_> {
        fn drop(&mut self) {
            self.0.discard_all();
        }
    }
    let imports = Imports(&app.imports);
    let plain = guard::plain(pages::public().merge(lock.card_routes(Scheme::Http)), app);
    let secure =
        door::local::routes(app, lock.card_routes(Scheme::Https)).merge(restic::routes(app)).merge(fhir::routes(app));
    tokio::join!(
        lock.hand_over(app.sight.clone(), plain, secure),
        other_page::follow(monitor.sight(), &app.options),
        monitor.run(),
        imports.0.sweep(),
        restic::offer(app),
        door::follow(app),
        app.address.follow(app),
    );
}

/// Writes a line to the log. Requests are never logged, because their URLs contain names and invitation tokens.
fn log(line: std::fmt::Arguments<'_>) {
    use std::io::Write as _;
    recent_log::push(&format!("{} {line}", plantao_client::time::format_rfc3339(when::now_ms()).unwrap_or_default()));
    // Errors are ignored, because a full log must not take the web app down.
    // A single write keeps the lines of two programs on one terminal from interleaving.
    let _ = std::io::stderr().write_all(format!("{line}\n").as_bytes());
}
