//! Signing in, unlocking a session, switching users and signing out.

use crate::cluster::service_state::ServiceState;
use crate::common::problem::{PageResult, Problem};
use crate::pages::shared::words;
use crate::server::cookies::Cookie;
use crate::session::browser_request::BrowserRequest;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::response::{AppendHeaders, IntoResponse as _, Redirect};
use plantao_client::services::new_secret;
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1;
use plantao_text::code;
use std::collections::BTreeSet;

const PEOPLE_MAX: usize = 8;

#[derive(Template)]
#[template(path = "sign_in.html")]
struct SignInForm<'a> {
    http: &'a BrowserRequest,
    unlockable_sessions: Vec<v1::Person>,
}

pub(crate) async fn form(http: BrowserRequest) -> PageResult {
    if http.cluster_view.service_state == ServiceState::Down {
        return Ok(Redirect::to("/").into_response());
    }
    let known = unlockable_sessions(&http).await.into_iter().map(|(_, person)| person).collect();
    http.page(None, "Entrar", &SignInForm { http: &http, unlockable_sessions: known })
}

pub(crate) async fn sign_in(mut http: BrowserRequest) -> PageResult {
    let mut problem = match unlock_session(&http).await {
        Err(problem) => problem,
        done => return done,
    };
    if problem.code == Some(code::NEEDS_MANAGER) {
        problem.what = "Os dados vieram de um backup, e o seu acesso ainda não foi liberado.".into();
        problem.fix = "Peça a um gestor que o confirme na página Pessoas. A senha continua a mesma.".into();
    }
    http.problem = Some(problem);
    form(http).await
}

pub(crate) async fn redirect_home(req: StaffRequest) -> Redirect {
    if req.http.cluster_view.staff_await_readmission && req.has_any_role(&[ClientRole::Manager]) {
        return req.redirect("/pessoas");
    }
    // A data protection officer starts on the page of due duties.
    if req.offers_page("/privacidade") && !req.offers_page("/agenda") {
        return req.redirect("/privacidade");
    }
    req.redirect(req.menu().next().map_or("/", |(path, _)| path))
}

pub(crate) async fn lock_session(http: BrowserRequest) -> Redirect {
    http.app.unlocked_sessions.lock(http.cookie(Cookie::Ticket));
    Redirect::to("/entrar")
}

pub(crate) async fn sign_out(http: BrowserRequest) -> PageResult {
    let token =
        http.app.unlocked_sessions.lock(http.cookie(Cookie::Ticket)).map(|unlocked| unlocked.token).unwrap_or_default();
    http.app.imports.discard(&token);
    let others: Vec<&str> = session_tokens(&http).filter(|other| *other != token).collect();
    if http.cluster_view.can_sign_in() {
        // If this fails, the browser has forgotten the token all the same, and it is useless without the password.
        let _ = http.cluster_view.client().sign_out(v1::SignOutRequest { header: None, token }).await;
    }
    Ok(([http.set_cookie(Cookie::People, &others.join("|"))], Redirect::to("/entrar")).into_response())
}

async fn unlock_session(http: &BrowserRequest) -> PageResult {
    http.count_password_attempt()?;
    let fields = &http.fields;
    let login = http.fields.get("usuario").to_lowercase();
    let (own, others): (Vec<_>, Vec<_>) =
        unlockable_sessions(http).await.into_iter().partition(|(_, person)| person.login == login);
    // The unlock form has no field for the code. Refuse early, so that a correct password does not count as a failed attempt.
    if own.is_empty() && fields.has("sessao") {
        let fix = "Entre com o usuário, a senha e o código do aplicativo.";
        return Err(Problem::refused("Desta vez, é preciso também o código.", fix));
    }
    // A new session lasts longer, so staff get one whenever the password alone is enough for it.
    let renews = |person: &v1::Person| fields.has("codigo") || !needs_authenticator_code(http, person);
    // A new session would end the old one, and with it an import that outlasted the lock.
    let stays = |token: &str, person: &v1::Person| {
        http.app.imports.of_session(token).is_some() || !(http.cluster_view.works_fully() && renews(person))
    };
    let unlock = own.first().filter(|(token, person)| stays(token, person)).map_or("", |(token, _)| token);
    if unlock.is_empty() && !http.cluster_view.can_sign_in() {
        return Err(Problem::unavailable());
    }
    let request = v1::SignInRequest {
        login,
        password: fields.get("senha").into(),
        code: fields.get("codigo").into(),
        outside: http.is_outside(),
        away_browser: http.away_browser().cloned().unwrap_or_default(),
        router_address: http.router_address().unwrap_or_default(),
        unlock: unlock.into(),
        ..Default::default()
    };
    let token = http.cluster_view.client().sign_in(request).await?;
    let ticket = new_secret()?;
    if let Some((replaced, _)) = own.first().filter(|(old, _)| *old != token) {
        // Sign out in the background: the browser forgets the old token, which is useless without the password anyway.
        let client = http.cluster_view.client().for_new_task();
        let token = (*replaced).to_owned();
        tokio::spawn(async move { client.sign_out(v1::SignOutRequest { header: None, token }).await });
    }
    http.wait_for_own_writes(&token).await;
    let people: Vec<&str> =
        [token.as_str()].into_iter().chain(others.iter().map(|(token, _)| *token)).take(PEOPLE_MAX).collect();
    let cookies = [http.set_cookie(Cookie::Ticket, &ticket), http.set_cookie(Cookie::People, &people.join("|"))];
    http.app.unlocked_sessions.lock(http.cookie(Cookie::Ticket));
    http.app.unlocked_sessions.unlock(ticket, token);
    // Return only to the agenda, because the next person must not land in a chart that the previous person had open.
    let back = Some(fields.get("volta")).filter(|path| path.starts_with("/agenda?") && path.is_ascii());
    Ok((AppendHeaders(cookies), Redirect::to(back.unwrap_or("/inicio"))).into_response())
}

fn needs_authenticator_code(http: &BrowserRequest, person: &v1::Person) -> bool {
    http.is_outside()
        || http.away_browser().is_some()
        || !matches!(person.role.parse(), Ok(ClientRole::Reception | ClientRole::Clinician | ClientRole::Finance))
}

/// Returns the cookie that lists the `brought` sessions before the browser's others. Only each person's first session is kept.
pub(crate) fn session_list_cookie<'a>(
    http: &'a BrowserRequest,
    new_tokens: impl Iterator<Item = &'a str>,
) -> (&'static str, String) {
    let mut people = BTreeSet::new();
    let kept = new_tokens.chain(session_tokens(http)).filter(|token| people.insert(token.split('.').next()));
    http.set_cookie(Cookie::People, &Vec::from_iter(kept.take(PEOPLE_MAX)).join("|"))
}

/// Returns this browser's sessions that a password alone can unlock, most recent first.
async fn unlockable_sessions(http: &BrowserRequest) -> Vec<(&str, v1::Person)> {
    let mut sessions = Vec::new();
    for token in session_tokens(http) {
        let session =
            http.fetch_session(token).await.ok().filter(|session| session.has_second_factor || !http.is_outside());
        sessions.extend(session.and_then(|session| Some((token, session.person?))));
    }
    sessions
}

fn session_tokens(http: &BrowserRequest) -> impl Iterator<Item = &str> {
    http.cookie(Cookie::People).split_terminator('|').take(PEOPLE_MAX)
}
