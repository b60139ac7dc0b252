//! One request of a browser, before anybody is known.

use crate::App;
use crate::banner::Banner;
use crate::door::Through;
use crate::fields::Fields;
use crate::guard::{authority, is_outside};
use crate::networks::{Peer, Side};
use crate::options::Options;
use crate::problem::Problem;
use crate::sight::Sight;
use crate::standing::Standing;
use crate::unit_links;
use crate::visit::Visit;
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

/// The size of a form, and the time in which it must arrive.
pub(crate) const FORM_MAX: (usize, Duration) = (32 << 10, Duration::from_secs(10));
/// A form spends up to three bytes on each of a note's 48 KiB. A longer note must arrive too, to come back with its refusal.
const NOTE_MAX: (usize, Duration) = (512 << 10, Duration::from_secs(30));
/// The entry of an incident and the officer's statement can exceed an ordinary form in the same way.
const NOTE_PATHS: [&str; 4] = ["/prontuario", "/registro", "/privacidade/incidente", "/privacidade/declaracao"];

pub(crate) type Answer = Result<Response, Problem>;

#[derive(Clone, Copy)]
pub(crate) enum Cookie {
    /// The ticket of the desk. It ends with the browser.
    Desk,
    /// The sessions of those who share this browser.
    People,
    /// The authenticator key that an invitation has shown. It belongs to the address of that invitation.
    Key,
    /// Names this browser in the list of those in use. It grants nothing.
    Device,
}

pub(crate) struct Call {
    pub(crate) app: Arc<App>,
    pub(crate) sight: Sight,
    pub(crate) head: Parts,
    pub(crate) fields: Fields,
    /// Shown above the form that caused it.
    pub(crate) problem: Option<Problem>,
    /// The address that a browser without JavaScript opens a second later.
    pub(crate) reloads: Option<String>,
    peer: Peer,
}

#[derive(Template)]
#[template(path = "frame.html")]
struct Frame<'a> {
    call: &'a Call,
    visit: Option<&'a Visit>,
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
        // Strangers cannot make this process hold large forms.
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
    pub(crate) fn page(&self, visit: Option<&Visit>, title: &str, content: &impl Template) -> Answer {
        let status = self.problem.as_ref().map_or(StatusCode::OK, |problem| problem.status);
        let (standing, banner) = (visit.map_or(self.sight.standing, Visit::standing), Banner::of(self, visit));
        // A browser would refill a text box for whoever presses Back, and no template may forget to forbid that.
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

    /// The root that this browser should trust. A stand-in has only its own.
    pub(crate) fn root_pem(&self) -> Result<&str, Problem> {
        if self.through().is_some() {
            let what = "O certificado só vem do computador da própria unidade.";
            let fix =
                "Quando ele estiver ligado, abra o endereço dele com http:// e a porta 7480, em uma janela anônima.";
            return Err(Problem::new(StatusCode::NOT_FOUND, what, fix));
        }
        self.app.root_pem.as_deref().ok_or_else(Problem::not_found)
    }

    /// Set if the browser belongs to another unit, and has come through the door.
    pub(crate) fn through(&self) -> Option<&Through> {
        self.head.extensions.get()
    }

    /// At the door, the sentence about changes that the unit's own computer may not have delivered.
    pub(crate) fn stranded_warning(&self) -> Option<String> {
        let through = self.through()?;
        through.last_heard.warning().or_else(|| through.doubt().map(str::to_owned))
    }

    /// The short name of the unit in which the browser stands.
    pub(crate) fn home(&self) -> &str {
        self.through().map_or(&self.sight.name, |through| &through.unit)
    }

    /// Another unit's page, if this person or anybody at all could sign in there. The other units that a stand-in reaches are of
    /// no use to its visitors.
    pub(crate) fn other_page(&self, visit: Option<&Visit>) -> Option<&str> {
        let has_app = visit.is_some_and(|visit| visit.person.has_authenticator);
        let other =
            self.sight.other_page.as_ref().filter(|other| (has_app || !other.needs_code) && self.through().is_none());
        other.map(|other| other.address.as_str())
    }

    pub(crate) fn is_outside(&self) -> bool {
        is_outside(self.peer, &self.head.headers)
    }

    /// The browser, if it comes through the gateway from a foreign address.
    pub(crate) fn away_browser(&self) -> Option<&Bytes> {
        self.through().filter(|through| through.is_away).map(|through| &through.browser)
    }

    /// The visitor's address, if it counts as inside only until the upgrade is finalized.
    pub(crate) fn router_address(&self) -> Option<String> {
        (self.peer.side == Side::Router).then(|| self.peer.address.to_string())
    }

    pub(crate) fn count_attempt(&self) -> Result<(), Problem> {
        self.app.attempts.count(self.peer, &self.head.headers, Instant::now())
    }

    pub(crate) async fn session(&self, token: &str) -> Result<GetSessionResponse, Error> {
        self.sight.cluster().get_session(GetSessionRequest { read: Some(LOCAL), token: token.to_owned() }).await
    }

    /// Pages read the node's own copy. After a write, this waits until the copy has it.
    pub(crate) async fn follow_writes(&self, token: &str) {
        self.wait_for(self.sight.nodes.after_writes().unwrap_or(LINEARIZABLE), token).await;
    }

    /// Waits until the node that answers the pages can serve `read`.
    pub(crate) async fn wait_for(&self, read: ReadOptions, token: &str) {
        // The link may have fallen during the write. A provisional change is in the node's copy at once.
        let works_fully = self.app.sight.borrow().works_fully();
        if works_fully {
            // The write is done either way, and the open page follows when the copy does.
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
        // The link is opened from an e-mail or a messenger, where a browser withholds strict cookies.
        Cookie::Key => (page, "SameSite=Lax; Max-Age=86400"),
    };
    format!("{}{value}; Path={path}; Secure; HttpOnly; {rest}", cookie_start(options, cookie))
}

/// Empty if the request has no such cookie.
pub(crate) fn cookie_in<'a>(headers: &'a HeaderMap, options: &Options, cookie: Cookie) -> &'a str {
    let (start, lines) = (cookie_start(options, cookie), headers.get_all("cookie").into_iter());
    lines
        .filter_map(|line| line.to_str().ok())
        .flat_map(|line| line.split("; "))
        .find_map(|pair| pair.strip_prefix(&start))
        .unwrap_or_default()
}

/// Browsers share cookies between the ports of a host.
pub(crate) fn cookie_start(options: &Options, cookie: Cookie) -> String {
    let name = match cookie {
        Cookie::Desk => "__Host-mesa",
        Cookie::People => "__Host-pessoas",
        Cookie::Device => "__Host-aparelho",
        // `__Host-` allows no path of its own.
        Cookie::Key => "__Secure-convite",
    };
    format!("{name}-{}=", options.https.port())
}
