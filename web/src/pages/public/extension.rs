//! A manager extends provisional work. The form needs no session, so it works in any browser, with a single authenticator code.

use crate::common::problem::{PageResult, Problem};
use crate::common::time::Zone;
use crate::session::browser_request::BrowserRequest;
use askama::Template;
use axum::response::{IntoResponse as _, Redirect};
use plantao_proto::public::v1;

#[derive(Template)]
#[template(path = "extension.html")]
struct ProvisionalExtensionForm<'a> {
    http: &'a BrowserRequest,
    until: String,
    is_done: bool,
}

fn render_page(http: &BrowserRequest, is_done: bool) -> PageResult {
    let (Some(until_ms), Some(outbox)) = (http.cluster_view.extended_deadline_ms(), &http.cluster_view.outbox) else {
        return Ok(Redirect::to("/").into_response());
    };
    let until = Zone::from_name(&outbox.time_zone).format_weekday_datetime(until_ms);
    http.page(None, "Prorrogar", &ProvisionalExtensionForm { http, until, is_done })
}

pub(crate) async fn form(http: BrowserRequest) -> PageResult {
    let is_done = false;
    render_page(&http, is_done)
}

pub(crate) async fn save(mut http: BrowserRequest) -> PageResult {
    if http.cluster_view.extended_deadline_ms().is_some() {
        http.problem = extend_provisional_work(&http).await.err();
    }
    render_page(&http, http.problem.is_none())
}

async fn extend_provisional_work(http: &BrowserRequest) -> Result<String, Problem> {
    http.count_password_attempt()?;
    let [login, password, code] = ["usuario", "senha", "codigo"].map(|name| http.fields.get(name).to_owned());
    let request =
        v1::SignInRequest { login, password, code, outside: http.is_outside(), extend: true, ..Default::default() };
    Ok(http.cluster_view.client().sign_in(request).await?)
}
