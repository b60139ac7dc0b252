//! A manager extends provisional work. The form needs no session, so it works in any browser, with a single authenticator code.

use crate::call::{Answer, Call};
use crate::problem::Problem;
use crate::when::Zone;
use askama::Template;
use axum::response::{IntoResponse as _, Redirect};
use plantao_proto::public::v1;

#[derive(Template)]
#[template(path = "extension.html")]
struct Form<'a> {
    call: &'a Call,
    until: String,
    is_done: bool,
}

fn page(call: &Call, is_done: bool) -> Answer {
    let (Some(until_ms), Some(outbox)) = (call.sight.extension(), &call.sight.outbox) else {
        return Ok(Redirect::to("/").into_response());
    };
    call.page(
        None,
        "Prorrogar",
        &Form { call, until: Zone::named(&outbox.time_zone).weekday_moment(until_ms), is_done },
    )
}

pub(super) async fn form(call: Call) -> Answer {
    page(&call, false)
}

pub(super) async fn save(mut call: Call) -> Answer {
    if call.sight.extension().is_some() {
        call.problem = extend(&call).await.err();
    }
    page(&call, call.problem.is_none())
}

async fn extend(call: &Call) -> Result<String, Problem> {
    call.count_attempt()?;
    let [login, password, code] = ["usuario", "senha", "codigo"].map(|name| call.fields.get(name).to_owned());
    let request =
        v1::SignInRequest { login, password, code, outside: call.is_outside(), extend: true, ..Default::default() };
    Ok(call.sight.cluster().sign_in(request).await?)
}
