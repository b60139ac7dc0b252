//! One request of a browser, before anybody is known.

use crate::App;
use crate::fields::Fields;
use crate::guard::{authority, is_outside};
use crate::monitor::Sight;
use crate::networks::Peer;
use crate::problem::Problem;
use crate::unit_links;
use crate::visit::Visit;
use askama::Template;
use axum::extract::{FromRequest, Request};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{Html, IntoResponse as _, Response};
use plantao_client::Error;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1::{GetSessionRequest, GetSessionResponse};
use std::sync::Arc;
use std::time::{Duration, Instant};

const FORM_BYTES_MAX: usize = 32 << 10;
const FORM_TIME_MAX: Duration = Duration::from_secs(10);

pub(crate) type Answer = Result<Response, Problem>;

#[derive(Clone, Copy)]
pub(crate) enum Cookie {
    /// The ticket of the desk. It ends with the browser.
    Desk,
    /// The sessions of those who share this browser.
    People,
    /// The authenticator key that an invitation has shown. It belongs to the address of that invitation.
    Key,
}

pub(crate) struct Call {
    pub(crate) app: Arc<App>,
    pub(crate) sight: Sight,
    pub(crate) head: Parts,
    pub(crate) fields: Fields,
    /// Shown above the form that caused it.
    pub(crate) problem: Option<Problem>,
    peer: Peer,
}

#[derive(Template)]
#[template(path = "frame.html")]
struct Frame<'a> {
    call: &'a Call,
    visit: Option<&'a Visit>,
    title: &'a str,
    content: String,
}

impl FromRequest<Arc<App>> for Call {
    type Rejection = Problem;

    async fn from_request(request: Request, app: &Arc<App>) -> Result<Self, Problem> {
        let (head, body) = request.into_parts();
        let Ok(Ok(body)) = tokio::time::timeout(FORM_TIME_MAX, axum::body::to_bytes(body, FORM_BYTES_MAX)).await else {
            return Err(Problem::invalid("O formulário é grande demais ou chegou incompleto."));
        };
        let (peer, sight) = (*head.extensions.get().ok_or_else(Problem::denied)?, app.sight.borrow().clone());
        Ok(Self {
            fields: Fields::parse(&body, head.uri.query().unwrap_or_default()),
            app: Arc::clone(app),
            sight,
            head,
            problem: None,
            peer,
        })
    }
}

impl Call {
    pub(crate) fn page(&self, visit: Option<&Visit>, title: &str, content: &impl Template) -> Answer {
        let status = self.problem.as_ref().map_or(StatusCode::OK, |problem| problem.status);
        let page = Frame { call: self, visit, title, content: content.render()? }.render()?;
        let page = unit_links::in_page(page, visit.map_or("", |visit| &visit.unit.slug));
        Ok((status, Html(page)).into_response())
    }

    pub(crate) fn origin(&self) -> String {
        self.app.options.origin(authority(&self.head.uri, &self.head.headers))
    }

    pub(crate) fn is_outside(&self) -> bool {
        is_outside(self.peer, &self.head.headers)
    }

    pub(crate) fn count_attempt(&self) -> Result<(), Problem> {
        self.app.attempts.count(self.peer, &self.head.headers, Instant::now())
    }

    pub(crate) async fn session(&self, token: &str) -> Result<GetSessionResponse, Error> {
        self.sight.cluster().get_session(GetSessionRequest { read: Some(LOCAL), token: token.to_owned() }).await
    }

    /// Pages read the node's own copy. After a write, this waits until the copy has it.
    pub(crate) async fn catch_up(&self, token: &str) {
        if self.sight.can_write() {
            // The write is done either way, and the open page follows when the copy does.
            let _ = self
                .sight
                .cluster()
                .get_session(GetSessionRequest {
                    read: Some(plantao_client::services::LINEARIZABLE),
                    token: token.to_owned(),
                })
                .await;
        }
    }

    pub(crate) fn cookie(&self, cookie: Cookie) -> &str {
        let (start, lines) = (self.cookie_start(cookie), self.head.headers.get_all("cookie").into_iter());
        lines
            .filter_map(|line| line.to_str().ok())
            .flat_map(|line| line.split("; "))
            .find_map(|pair| pair.strip_prefix(&start))
            .unwrap_or_default()
    }

    pub(crate) fn set_cookie(&self, cookie: Cookie, value: &str) -> (&'static str, String) {
        let (path, rest) = match cookie {
            Cookie::Desk => ("/", "SameSite=Strict"),
            Cookie::People => ("/", "SameSite=Strict; Max-Age=86400"),
            Cookie::Key if value.is_empty() => (self.head.uri.path(), "SameSite=Lax; Max-Age=0"),
            // The link is opened from an e-mail or a messenger, where a browser withholds strict cookies.
            Cookie::Key => (self.head.uri.path(), "SameSite=Lax; Max-Age=86400"),
        };
        ("set-cookie", format!("{}{value}; Path={path}; Secure; HttpOnly; {rest}", self.cookie_start(cookie)))
    }

    /// Browsers share cookies between the ports of a host.
    fn cookie_start(&self, cookie: Cookie) -> String {
        let name = match cookie {
            Cookie::Desk => "__Host-mesa",
            Cookie::People => "__Host-pessoas",
            // `__Host-` allows no path of its own.
            Cookie::Key => "__Secure-convite",
        };
        format!("{name}-{}=", self.app.options.https.port())
    }
}
