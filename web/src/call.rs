//! One HTTP request from a browser, before its user is identified.

use crate::App;
use crate::banner::Banner;
use crate::door::GatewayClient;
use crate::fields::Fields;
use crate::guard::{authority, is_outside};
use crate::networks::{Peer, Side};
use crate::options::Options;
use crate::problem::Problem;
use crate::sight::ClusterView;
use crate::standing::Standing;
use crate::unit_links;
use crate::visit::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use axum::extract::{FromRequest, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{Html, IntoResponse as _, Response};
use plantao_client::Error;
use plantao_client::services::{LINEARIZABLE, LOCAL};
use plantao_proto::public::v1::{GetSessionRequest, GetSessionResponse, ReadOptions};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The maximum size of a form, and the timeout for receiving it.
pub(crate) const FORM_MAX: (usize, Duration) = (32 << 10, Duration::from_secs(10));
/// URL encoding can triple a note's 48 KiB. A note that is too long must also arrive, so that its refusal can show the text.
const NOTE_MAX: (usize, Duration) = (512 << 10, Duration::from_secs(30));
/// The forms that get the limits of a note. An incident's entry and the officer's statement can be just as long.
const NOTE_PATHS: [&str; 4] = ["/prontuario", "/registro", "/privacidade/incidente", "/privacidade/declaracao"];

pub(crate) type Answer = Result<Response, Problem>;

#[derive(Clone, Copy)]
pub(crate) enum Cookie {
    /// The ticket of the unlocked session. The cookie expires when the browser closes.
    Desk,
    /// The session tokens of the people who share this browser.
    People,
    /// The authenticator key that an invitation has shown. The cookie is scoped to the invitation's path.
    Key,
    /// Identifies this browser in the list of browsers in use. The cookie grants no access.
    Device,
}

pub(crate) struct Call {
    pub(crate) app: Arc<App>,
    pub(crate) sight: ClusterView,
    pub(crate) head: Parts,
    pub(crate) fields: Fields,
    /// An error to show above the form that caused it.
    pub(crate) problem: Option<Problem>,
    /// The address that a browser without JavaScript opens a second later.
    pub(crate) reloads: Option<String>,
    peer: Peer,
}

#[derive(Template)]
#[template(path = "frame.html")]
struct Frame<'a> {
    call: &'a Call,
    visit: Option<&'a StaffRequest>,
    title: &'a str,
    standing: Standing,
    banner: Banner,
    content: String,
}

impl FromRequest<Arc<App>> for Call {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &Arc<App>) -> Result<Self, Problem> {
        let (head, body) = request.into_parts();
        let (peer, mut sight) = (*head.extensions.get().ok_or_else(Problem::denied)?, app.sight.borrow().clone());
        sight.nodes = sight.nodes.for_new_task();
        let mut call = Self {
            fields: Fields::parse(b"", ""),
            app: Arc::clone(app),
            sight,
            head,
            problem: None,
            reloads: None,
            peer,
        };
        // Only an unlocked session gets the larger limit, so strangers cannot make this process buffer large forms.
        let is_note = NOTE_PATHS.contains(&call.head.uri.path()) && app.desks.get(call.cookie(Cookie::Desk)).is_some();
        let (bytes_max, time_max) = if is_note { NOTE_MAX } else { FORM_MAX };
        let Ok(Ok(body)) = tokio::time::timeout(time_max, axum::body::to_bytes(body, bytes_max)).await else {
            return Err(Problem::invalid("O formulário é grande demais ou chegou incompleto."));
        };
        call.fields = Fields::parse(&body, call.head.uri.query().unwrap_or_default());
        Ok(call)
    }
}

impl Call {
    pub(crate) fn page(&self, visit: Option<&StaffRequest>, title: &str, content: &impl Template) -> Answer {
        let status = self.problem.as_ref().map_or(StatusCode::OK, |problem| problem.status);
        let (standing, banner) = (visit.map_or(self.sight.standing, StaffRequest::standing), Banner::of(self, visit));
        // A browser would refill a text box for anyone who presses Back. Forbidding that here means no template can forget to.
        let content = content.render()?.replace("<textarea ", r#"<textarea autocomplete="off" "#);
        let page = Frame { call: self, visit, title, standing, banner, content }.render()?;
        let page = unit_links::in_page(page, visit.map_or("", |visit| &visit.unit.slug));
        Ok((status, Html(page)).into_response())
    }

    pub(crate) fn help_address(&self) -> String {
        crate::help::section_of(self.head.uri.path())
    }

    pub(crate) fn origin(&self) -> String {
        self.app.options.origin(authority(&self.head.uri, &self.head.headers))
    }

    pub(crate) fn origin_for_others(&self) -> String {
        let own = || self.app.options.origin_for_others(authority(&self.head.uri, &self.head.headers));
        self.through().map_or_else(own, |through| through.origin.clone())
    }

    /// Returns the root certificate that this browser should trust. Fails at the gateway: a serving unit has only its own root.
    pub(crate) fn root_pem(&self) -> Result<&str, Problem> {
        if self.through().is_some() {
            let what = "O certificado só vem do computador da própria unidade.";
            let fix =
                "Quando ele estiver ligado, abra o endereço dele com http:// e a porta 7480, em uma janela anônima.";
            return Err(Problem::new(StatusCode::NOT_FOUND, what, fix));
        }
        self.app.root_pem.as_deref().ok_or_else(Problem::not_found)
    }

    /// Returns `Some` if the browser belongs to another unit and has come through the gateway.
    pub(crate) fn through(&self) -> Option<&GatewayClient> {
        self.head.extensions.get()
    }

    /// Returns the warning, shown at the gateway, that the browser's own server may hold undelivered changes.
    pub(crate) fn stranded_warning(&self) -> Option<String> {
        let through = self.through()?;
        through.last_heard.warning().or_else(|| through.doubt().map(str::to_owned))
    }

    /// Returns the short name of the unit where the browser is located.
    pub(crate) fn home(&self) -> &str {
        self.through().map_or(&self.sight.name, |through| &through.unit)
    }

    /// Returns the address of another unit's web app, if this person could sign in there. Returns `None` at the gateway, because
    /// the units that a serving unit can reach are of no use to its visitors.
    pub(crate) fn other_page(&self, visit: Option<&StaffRequest>) -> Option<&str> {
        let has_app = visit.is_some_and(|visit| visit.person.has_authenticator);
        let other =
            self.sight.other_page.as_ref().filter(|other| (has_app || !other.needs_code) && self.through().is_none());
        other.map(|other| other.address.as_str())
    }

    pub(crate) fn is_outside(&self) -> bool {
        is_outside(self.peer, &self.head.headers)
    }

    /// Returns the browser's id if it comes through the gateway from an address other than its unit's.
    pub(crate) fn away_browser(&self) -> Option<&Bytes> {
        self.through().filter(|through| through.is_away).map(|through| &through.browser)
    }

    /// Returns the client's IP address if it counts as inside the clinic only until the upgrade is finalized.
    pub(crate) fn router_address(&self) -> Option<String> {
        (self.peer.side == Side::Router).then(|| self.peer.address.to_string())
    }

    pub(crate) fn count_attempt(&self) -> Result<(), Problem> {
        self.app.attempts.count(self.peer, &self.head.headers, Instant::now())
    }

    pub(crate) async fn session(&self, token: &str) -> Result<GetSessionResponse, Error> {
        self.sight.cluster().get_session(GetSessionRequest { read: Some(LOCAL), token: token.to_owned() }).await
    }

    /// Waits until the node that serves the pages has applied the preceding writes, because pages read that node's local state.
    pub(crate) async fn follow_writes(&self, token: &str) {
        self.wait_for(self.sight.nodes.after_writes().unwrap_or(LINEARIZABLE), token).await;
    }

    /// Waits until the node that answers the pages can serve `read`.
    pub(crate) async fn wait_for(&self, read: ReadOptions, token: &str) {
        // The link may have failed during the write. A provisional change is readable on the node at once, so it needs no wait.
        let works_fully = self.app.sight.borrow().works_fully();
        if works_fully {
            // The write succeeded even if this wait fails, and the open page refreshes when the node catches up.
            let _ =
                self.sight.cluster().get_session(GetSessionRequest { read: Some(read), token: token.to_owned() }).await;
        }
    }

    /// Whether the change that led to this page was saved only in this unit.
    pub(crate) fn follows_provisional_change(&self) -> bool {
        self.fields.has("provisorio")
    }

    pub(crate) fn cookie(&self, cookie: Cookie) -> &str {
        cookie_in(&self.head.headers, &self.app.options, cookie)
    }

    pub(crate) fn set_cookie(&self, cookie: Cookie, value: &str) -> (&'static str, String) {
        ("set-cookie", cookie_line(&self.app.options, cookie, value, self.head.uri.path()))
    }
}

/// `page` is the path of the request.
pub(crate) fn cookie_line(options: &Options, cookie: Cookie, value: &str, page: &str) -> String {
    let (path, rest) = match cookie {
        Cookie::Desk => ("/", "SameSite=Strict"),
        Cookie::People => ("/", "SameSite=Strict; Max-Age=86400"),
        // 400 days are the most that browsers allow.
        Cookie::Device => ("/", "SameSite=Lax; Max-Age=34560000"),
        Cookie::Key if value.is_empty() => (page, "SameSite=Lax; Max-Age=0"),
        // Invitations are opened from an e-mail or a messenger, and browsers withhold strict cookies on such a navigation.
        Cookie::Key => (page, "SameSite=Lax; Max-Age=86400"),
    };
    format!("{}{value}; Path={path}; Secure; HttpOnly; {rest}", cookie_start(options, cookie))
}

/// Returns the cookie's value, or an empty string if the request lacks the cookie.
pub(crate) fn cookie_in<'a>(headers: &'a HeaderMap, options: &Options, cookie: Cookie) -> &'a str {
    let (start, lines) = (cookie_start(options, cookie), headers.get_all("cookie").into_iter());
    lines
        .filter_map(|line| line.to_str().ok())
        .flat_map(|line| line.split("; "))
        .find_map(|pair| pair.strip_prefix(&start))
        .unwrap_or_default()
}

/// Returns `NAME-PORT=`. The name includes the port, because browsers share cookies between the ports of a host.
pub(crate) fn cookie_start(options: &Options, cookie: Cookie) -> String {
    let name = match cookie {
        Cookie::Desk => "__Host-mesa",
        Cookie::People => "__Host-pessoas",
        Cookie::Device => "__Host-aparelho",
        // The prefix `__Host-` would forbid scoping the cookie to the invitation's path.
        Cookie::Key => "__Secure-convite",
    };
    format!("{name}-{}=", options.https.port())
}
