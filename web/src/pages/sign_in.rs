//! Signing in, unlocking a session, switching users and signing out.

use super::words;
use crate::call::{Answer, Call, Cookie};
use crate::problem::Problem;
use crate::standing::Standing;
use crate::visit::StaffRequest;
use askama::Template;
use axum::http::StatusCode;
use axum::response::AppendHeaders;
use axum::response::{IntoResponse as _, Redirect};
use plantao_client::identity::Kind;
use plantao_client::services::secret;
use plantao_message::code;
use plantao_proto::public::v1;
use std::collections::BTreeSet;

const PEOPLE_MAX: usize = 8;

#[derive(Template)]
#[template(path = "sign_in.html")]
struct Form<'a> {
    call: &'a Call,
    known: Vec<v1::Person>,
}

pub(super) async fn form(call: Call) -> Answer {
    if call.sight.standing == Standing::Down {
        return Ok(Redirect::to("/").into_response());
    }
    let known = known(&call).await.into_iter().map(|(_, person)| person).collect();
    call.page(None, "Entrar", &Form { call: &call, known })
}

pub(super) async fn enter(mut call: Call) -> Answer {
    match open_desk(&call).await {
        Err(mut problem) => {
            if problem.code == Some(code::NEEDS_MANAGER) {
                "Os dados vieram de um backup, e o seu acesso ainda não foi liberado.".clone_into(&mut problem.what);
                "Peça a um gestor que o confirme na página Pessoas. A senha continua a mesma."
                    .clone_into(&mut problem.fix);
            }
            call.problem = Some(problem);
            form(call).await
        }
        done => done,
    }
}

pub(super) async fn home(visit: StaffRequest) -> Redirect {
    if visit.call.sight.staff_await_readmission && visit.has_any_role(&[Kind::Manager]) {
        return visit.redirect("/pessoas");
    }
    // A data protection officer starts on the page of due duties.
    if visit.offers("/privacidade") && !visit.offers("/agenda") {
        return visit.redirect("/privacidade");
    }
    visit.redirect(visit.menu().next().map_or("/", |(path, _)| path))
}

pub(super) async fn lock(call: Call) -> Redirect {
    call.app.desks.close(call.cookie(Cookie::Desk));
    Redirect::to("/entrar")
}

pub(super) async fn leave(call: Call) -> Answer {
    let token = call.app.desks.close(call.cookie(Cookie::Desk)).map(|desk| desk.token).unwrap_or_default();
    call.app.imports.discard(&token);
    let others: Vec<&str> = tokens(&call).filter(|other| *other != token).collect();
    if call.sight.signs_in() {
        // If this fails, the browser has forgotten the token all the same, and it is useless without the password.
        let _ = call.sight.cluster().sign_out(v1::SignOutRequest { header: None, token }).await;
    }
    Ok(([call.set_cookie(Cookie::People, &others.join("|"))], Redirect::to("/entrar")).into_response())
}

async fn open_desk(call: &Call) -> Answer {
    call.count_attempt()?;
    let (fields, login) = (&call.fields, call.fields.get("usuario").to_lowercase());
    let (own, others): (Vec<_>, Vec<_>) = known(call).await.into_iter().partition(|(_, person)| person.login == login);
    // The unlock form has no field for the code. Refuse early, so that a correct password does not count as a failed attempt.
    if own.is_empty() && fields.has("sessao") {
        let fix = "Entre com o usuário, a senha e o código do aplicativo.";
        return Err(Problem::new(StatusCode::UNPROCESSABLE_ENTITY, "Desta vez, é preciso também o código.", fix));
    }
    // A new session lasts longer, so staff get one whenever the password alone is enough for it.
    let renews = |person: &v1::Person| fields.has("codigo") || !needs_code(call, person);
    // A new session would end the old one, and with it an import that outlasted the lock.
    let stays = |token: &str, person: &v1::Person| {
        call.app.imports.of_session(token).is_some() || !(call.sight.works_fully() && renews(person))
    };
    let unlock = own.first().filter(|(token, person)| stays(token, person)).map_or("", |(token, _)| token);
    if unlock.is_empty() && !call.sight.signs_in() {
        return Err(Problem::unavailable());
    }
    let request = v1::SignInRequest {
        login,
        password: fields.get("senha").into(),
        code: fields.get("codigo").into(),
        outside: call.is_outside(),
        away_browser: call.away_browser().cloned().unwrap_or_default(),
        router_address: call.router_address().unwrap_or_default(),
        unlock: unlock.into(),
        ..Default::default()
    };
    let (token, ticket) = (call.sight.cluster().sign_in(request).await?, secret()?);
    if let Some((replaced, _)) = own.first().filter(|(old, _)| *old != token) {
        // Sign out in the background: the browser forgets the old token, which is useless without the password anyway.
        let (cluster, token) = (call.sight.cluster().for_new_task(), (*replaced).to_owned());
        tokio::spawn(async move { cluster.sign_out(v1::SignOutRequest { header: None, token }).await });
    }
    call.follow_writes(&token).await;
    let people: Vec<&str> =
        [token.as_str()].into_iter().chain(others.iter().map(|(token, _)| *token)).take(PEOPLE_MAX).collect();
    let cookies = [call.set_cookie(Cookie::Desk, &ticket), call.set_cookie(Cookie::People, &people.join("|"))];
    call.app.desks.close(call.cookie(Cookie::Desk));
    call.app.desks.open(ticket, token);
    // Return only to the agenda, because the next person must not land in a chart that the previous person had open.
    let back = Some(fields.get("volta")).filter(|path| path.starts_with("/agenda?") && path.is_ascii());
    Ok((AppendHeaders(cookies), Redirect::to(back.unwrap_or("/inicio"))).into_response())
}

fn needs_code(call: &Call, person: &v1::Person) -> bool {
    call.is_outside()
        || call.away_browser().is_some()
        || !matches!(person.role.parse(), Ok(Kind::Reception | Kind::Clinician | Kind::Finance))
}

/// Returns the cookie that lists the `brought` sessions before the browser's others. Only each person's first session is kept.
pub(crate) fn remember_sessions<'a>(call: &'a Call, brought: impl Iterator<Item = &'a str>) -> (&'static str, String) {
    let mut people = BTreeSet::new();
    let kept = brought.chain(tokens(call)).filter(|token| people.insert(token.split('.').next()));
    call.set_cookie(Cookie::People, &Vec::from_iter(kept.take(PEOPLE_MAX)).join("|"))
}

/// Returns this browser's sessions that a password alone can unlock, most recent first.
async fn known(call: &Call) -> Vec<(&str, v1::Person)> {
    let mut known = Vec::new();
    for token in tokens(call) {
        let session = call.session(token).await.ok().filter(|session| session.has_second_factor || !call.is_outside());
        known.extend(session.and_then(|session| Some((token, session.person?))));
    }
    known
}

fn tokens(call: &Call) -> impl Iterator<Item = &str> {
    call.cookie(Cookie::People).split_terminator('|').take(PEOPLE_MAX)
}
