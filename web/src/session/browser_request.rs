//! One HTTP request from a browser, before its user is identified.

use crate::App;
use crate::cluster::view::ClusterView;
use crate::common::fields::FormFields;
use crate::common::problem::Problem;
use crate::gateway::GatewayClient;
use crate::server::cookies::{Cookie, read_cookie, set_cookie_header};
use crate::server::middleware::{authority, is_outside};
use crate::server::networks::{ConnectionPeer, NetworkSide};
use axum::body::Bytes;
use axum::extract::{FromRequest, Request};
use axum::http::StatusCode;
use axum::http::request::Parts;
use plantao_client::Error;
use plantao_client::services::{LINEARIZABLE, LOCAL};
use plantao_proto::public::v1::{GetSessionRequest, GetSessionResponse, ReadOptions};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The maximum size of a form, and the timeout for receiving it.
pub(crate) const FORM_LIMITS: (usize, Duration) = (32 << 10, Duration::from_secs(10));
/// URL encoding can triple a note's 48 KiB. A note that is too long must also arrive, so that its refusal can show the text.
const NOTE_LIMITS: (usize, Duration) = (512 << 10, Duration::from_secs(30));
/// The forms that get the limits of a note. An incident's entry and the officer's statement can be just as long.
const NOTE_PATHS: [&str; 4] = ["/prontuario", "/registro", "/privacidade/incidente", "/privacidade/declaracao"];

pub(crate) struct BrowserRequest {
    pub(crate) app: Arc<App>,
    pub(crate) cluster_view: ClusterView,
    pub(crate) head: Parts,
    pub(crate) fields: FormFields,
    /// An error to show above the form that caused it.
    pub(crate) problem: Option<Problem>,
    /// The address that a browser without JavaScript opens a second later.
    pub(crate) reload_url: Option<String>,
    peer: ConnectionPeer,
}

impl FromRequest<Arc<App>> for BrowserRequest {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &Arc<App>) -> Result<Self, Problem> {
        let (head, body) = request.into_parts();
        let peer = *head.extensions.get().ok_or_else(Problem::denied)?;
        let mut cluster_view = app.cluster_view.borrow().clone();
        cluster_view.nodes = cluster_view.nodes.for_new_task();
        let fields = FormFields::parse(b"", "");
        let mut http = Self { fields, app: Arc::clone(app), cluster_view, head, problem: None, reload_url: None, peer };
        // Only an unlocked session gets the larger limit, so strangers cannot make this process buffer large forms.
        let is_note = NOTE_PATHS.contains(&http.head.uri.path()) && http.has_unlocked_session();
        let (bytes_max, time_max) = if is_note { NOTE_LIMITS } else { FORM_LIMITS };
        let Ok(Ok(body)) = tokio::time::timeout(time_max, axum::body::to_bytes(body, bytes_max)).await else {
            return Err(Problem::invalid("O formulário é grande demais ou chegou incompleto."));
        };
        http.fields = FormFields::parse(&body, http.head.uri.query().unwrap_or_default());
        Ok(http)
    }
}

impl BrowserRequest {
    pub(crate) fn help_address(&self) -> String {
        crate::help::help_url_for_path(self.head.uri.path())
    }

    pub(crate) fn origin(&self) -> String {
        self.app.options.origin(authority(&self.head.uri, &self.head.headers))
    }

    pub(crate) fn origin_for_links(&self) -> String {
        let own = || self.app.options.origin_for_links(authority(&self.head.uri, &self.head.headers));
        self.gateway_client().map_or_else(own, |gateway_client| gateway_client.origin.clone())
    }

    /// Returns the root certificate that this browser should trust. Fails at the gateway: a serving unit has only its own root.
    pub(crate) fn root_pem(&self) -> Result<&str, Problem> {
        if self.gateway_client().is_some() {
            let what = "O certificado só vem do computador da própria unidade.";
            let fix =
                "Quando ele estiver ligado, abra o endereço dele com http:// e a porta 7480, em uma janela anônima.";
            return Err(Problem::new(StatusCode::NOT_FOUND, what, fix));
        }
        self.app.root_pem.as_deref().ok_or_else(Problem::not_found)
    }

    /// Returns `Some` if the browser belongs to another unit and has come through the gateway.
    pub(crate) fn gateway_client(&self) -> Option<&GatewayClient> {
        self.head.extensions.get()
    }

    /// Returns the warning, shown at the gateway, that the browser's own server may hold undelivered changes.
    pub(crate) fn undelivered_work_warning(&self) -> Option<String> {
        let gateway_client = self.gateway_client()?;
        gateway_client.last_heard.warning().or_else(|| gateway_client.missing_work_warning().map(str::to_owned))
    }

    /// Returns the short name of the unit where the browser is located.
    pub(crate) fn home_unit(&self) -> &str {
        self.gateway_client().map_or(&self.cluster_view.name, |gateway_client| &gateway_client.unit)
    }

    pub(crate) fn has_unlocked_session(&self) -> bool {
        self.app.unlocked_sessions.get(self.cookie(Cookie::Ticket)).is_some()
    }

    pub(crate) fn is_outside(&self) -> bool {
        is_outside(self.peer, &self.head.headers)
    }

    /// Returns the browser's id if it comes through the gateway from an address other than its unit's.
    pub(crate) fn away_browser(&self) -> Option<&Bytes> {
        self.gateway_client().filter(|client| client.is_away).map(|client| &client.browser)
    }

    /// Returns the client's IP address if it counts as inside the clinic only until the upgrade is finalized.
    pub(crate) fn router_address(&self) -> Option<String> {
        (self.peer.side == NetworkSide::Router).then(|| self.peer.address.to_string())
    }

    pub(crate) fn count_password_attempt(&self) -> Result<(), Problem> {
        self.app.attempts.count_attempt(self.peer, &self.head.headers, Instant::now())
    }

    pub(crate) async fn fetch_session(&self, token: &str) -> Result<GetSessionResponse, Error> {
        self.cluster_view.client().get_session(GetSessionRequest { read: Some(LOCAL), token: token.to_owned() }).await
    }

    /// Waits until the node that serves the pages has applied the preceding writes, because pages read that node's local state.
    pub(crate) async fn wait_for_own_writes(&self, token: &str) {
        let read = self.cluster_view.nodes.read_your_writes_options().unwrap_or(LINEARIZABLE);
        self.wait_until_readable(read, token).await;
    }

    /// Waits until the node that answers the pages can serve `read`.
    pub(crate) async fn wait_until_readable(&self, read: ReadOptions, token: &str) {
        // The link may have failed during the write. A provisional change is readable on the node at once, so it needs no wait.
        let works_fully = self.app.cluster_view.borrow().works_fully();
        if works_fully {
            // The write succeeded even if this wait fails, and the open page refreshes when the node catches up.
            let request = GetSessionRequest { read: Some(read), token: token.to_owned() };
            let _ = self.cluster_view.client().get_session(request).await;
        }
    }

    /// Whether the change that led to this page was saved only in this unit.
    pub(crate) fn follows_provisional_change(&self) -> bool {
        self.fields.has("provisorio")
    }

    pub(crate) fn cookie(&self, cookie: Cookie) -> &str {
        read_cookie(&self.head.headers, &self.app.options, cookie)
    }

    pub(crate) fn set_cookie(&self, cookie: Cookie, value: &str) -> (&'static str, String) {
        ("set-cookie", set_cookie_header(&self.app.options, cookie, value, self.head.uri.path()))
    }
}
