//! The web app on a locked server (`docs/decisions/security.md`). Its key is in the locked key store, so it can call no node.
//!
//! ```text
//! Locked ── the key appears ─► Unlocking ─ a node answers ► Unlocked
//! └───── `screen` answers every request with 503 ─────┘     the usual pages, and `screen` checks an unlock code
//! ```
//! The manual is available in every phase.

mod screen;

use crate::cluster::service_state::ServiceState;
use crate::cluster::view::ClusterView;
use crate::help;
use crate::pages::asset;
use crate::server::middleware::PasswordAttempts;
use crate::server::options::Options;
use crate::server::{UNLOCK_CODE_PATH, middleware};
use axum::Router;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::middleware::{from_fn, map_response};
use axum::response::Response;
use axum::routing::{any, get};
use plantao_messages::lock::LockReason;
use plantao_net::system::key_store::{KeyFolder, UnlockCodeResult};
use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::{Semaphore, watch};
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};
use tower::ServiceExt as _;

/// A locked server sets this header: it executed nothing. The service worker forwards it for the serving unit's banner.
pub(crate) const LOCKED_HEADER: &str = "plantao-locked";
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The node starts after the key store is unlocked. For this long, a silent node is no reason to call IT.
const NODE_START_MAX: Duration = Duration::from_secs(30);
/// The longest wait for the permit to try an unlock code. The service tries one code at a time.
const PERMIT_TIMEOUT: Duration = Duration::from_secs(15);
const CSS: &str = "text/css; charset=utf-8";
const STYLE: &str = include_str!("../../assets/style.css");

pub(crate) struct ServerLock {
    options: Arc<Options>,
    phase: watch::Sender<ServerLockState>,
    /// The routers of the unlocked web app, indexed by [`Scheme`].
    pages: OnceLock<[Router; 2]>,
    attempts: PasswordAttempts,
    permit: Arc<Semaphore>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ServerLockState {
    /// The server is locked for this reason. `None` if `plantaod unlock` does not answer.
    Locked(Option<LockReason>),
    Unlocking,
    /// The server is unlocked, or has no lock.
    Unlocked,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scheme {
    Http,
    Https,
}

impl ServerLock {
    pub(crate) fn new(options: Arc<Options>) -> Arc<Self> {
        let phase = watch::Sender::new(ServerLockState::Unlocked);
        let permit = Arc::new(Semaphore::new(1));
        let lock = Self { options, phase, pages: OnceLock::new(), attempts: PasswordAttempts::default(), permit };
        if lock.folder_missing_key().is_some() {
            lock.phase.send_replace(ServerLockState::Locked(None));
        }
        Arc::new(lock)
    }

    pub(crate) fn is_locked(&self) -> bool {
        matches!(self.phase(), ServerLockState::Locked(_))
    }

    /// Waits until the web app's key appears, and meanwhile polls the reason why the server is locked.
    pub(crate) async fn wait_for_key(&self) {
        crate::log(format_args!(
            "this server is locked; type its unlock code at {}{UNLOCK_CODE_PATH}",
            self.options.origin("")
        ));
        while let Some(folder) = self.folder_missing_key() {
            self.phase.send_replace(match spawn_blocking(move || folder.lock_reason()).await {
                Ok(Ok(None)) => ServerLockState::Unlocking,
                Ok(Ok(Some(word))) => ServerLockState::Locked(Some(LockReason::from_wire_name(&word))),
                _ => ServerLockState::Locked(None),
            });
            sleep(POLL_INTERVAL).await;
        }
        self.phase.send_replace(ServerLockState::Unlocking);
        crate::log(format_args!("this server is unlocked"));
    }

    /// Installs the routers of the unlocked web app. They answer all requests once this function returns.
    pub(crate) async fn install_routers(
        &self,
        mut cluster_view: watch::Receiver<ClusterView>,
        plain: Router,
        secure: Router,
    ) {
        if self.phase() != ServerLockState::Unlocked {
            drop(
                timeout(
                    NODE_START_MAX,
                    cluster_view.wait_for(|cluster_view| cluster_view.service_state != ServiceState::Down),
                )
                .await,
            );
        }
        self.pages.get_or_init(|| [plain, secure]);
        self.phase.send_replace(ServerLockState::Unlocked);
    }

    /// Returns a listener's router. It checks the phase on each request, because a browser's connection outlasts the unlocking.
    pub(crate) fn router(self: &Arc<Self>, scheme: Scheme, root_pem: Option<String>) -> Router {
        let lock = Arc::clone(self);
        let locked = self.locked_routes(scheme, root_pem);
        Router::new().fallback(async move |request: Request| {
            let Ok(response) =
                lock.pages.get().map_or(locked, |pages| pages[scheme as usize].clone()).oneshot(request).await;
            response
        })
    }

    /// Returns the routes of the unlock code's form and of its assets.
    pub(crate) fn unlock_code_routes<S: Clone + Send + Sync + 'static>(self: &Arc<Self>, scheme: Scheme) -> Router<S> {
        Router::new()
            .route(UNLOCK_CODE_PATH, get(screen::show).post(screen::submit_unlock_code))
            .route("/cartao/style.css", asset(CSS, STYLE))
            .route("/cartao/icon.svg", asset("image/svg+xml", include_str!("../../assets/icon.svg")))
            .route("/cartao/card.js", asset("text/javascript; charset=utf-8", include_str!("../../assets/card.js")))
            .with_state((Arc::clone(self), scheme))
    }

    fn locked_routes(self: &Arc<Self>, scheme: Scheme, root_pem: Option<String>) -> Router {
        // `/door.js` fails on a locked server, so a browser keeps its current service worker.
        let mut pages = self.unlock_code_routes(scheme).route("/style.css", asset(CSS, STYLE)).fallback(screen::show);
        pages = pages.merge(help::routes::<(Arc<Self>, Scheme)>());
        if let Some(pem) = root_pem {
            // Offer the root certificate, because the unlock code may have to be typed on a device that does not trust it yet.
            let headers = [("content-type", "application/x-pem-file"), ("content-disposition", "attachment")];
            pages = pages.route("/raiz.crt", get((headers, pem)));
        }
        if scheme == Scheme::Http {
            pages = pages.layer(from_fn(middleware::refuse_outside_clients));
        }
        // restic sends no origin, and would take the 403 of that check as final.
        let no_backups =
            (StatusCode::SERVICE_UNAVAILABLE, "this unit's server is locked; its web app says how to unlock it\n");
        pages
            .layer(from_fn(middleware::check_origin_and_add_headers))
            .route("/restic/{*path}", any(no_backups))
            .merge(crate::fhir::routes_while_locked())
            .layer(map_response(async |response: Response| {
                ([("plantao-desk", "down"), (LOCKED_HEADER, "1")], response)
            }))
            .with_state((Arc::clone(self), scheme))
    }

    /// Tries an unlock code. The blocking task holds the permit, because the task continues if the browser disconnects.
    async fn try_unlock_code(&self, folder: KeyFolder, typed: String) -> io::Result<UnlockCodeResult> {
        let permit = timeout(PERMIT_TIMEOUT, Arc::clone(&self.permit).acquire_owned()).await?;
        spawn_blocking(move || {
            let _permit = permit;
            folder.try_unlock_code(&typed)
        })
        .await?
    }

    fn phase(&self) -> ServerLockState {
        *self.phase.borrow()
    }

    /// Reads the key folder on each call, because `plantaod lock` may change it while the web app runs.
    fn key_folder(&self) -> Option<KeyFolder> {
        KeyFolder::of_key_file(&self.options.credentials().key)
    }

    fn folder_missing_key(&self) -> Option<KeyFolder> {
        self.key_folder().filter(|_| !self.options.credentials().key.exists())
    }
}
