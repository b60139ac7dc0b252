//! *Computador trancado*, and the form for the unit's unlock code. The typed code appears in no response and in no log line.

use super::{CARD_PATH, Lock, Phase, Scheme};
use crate::call::{Answer, FORM_MAX};
use crate::fields::Fields;
use crate::guard::{authority, is_outside};
use crate::monitor::remembered;
use crate::networks::Peer;
use crate::problem::Problem;
use askama::Template;
use axum::body::{Body, to_bytes};
use axum::extract::State;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{Html, IntoResponse as _, Redirect};
use plantao_client::lock::CardVerdict;
use plantao_text::Lang;
use plantao_text::lock::Closure;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::timeout;

/// Several times the length of an unlock code with all its spaces.
const TYPED_BYTES_MAX: usize = 256;
/// [`Lock::wait_for_key`] notices an unlocked key store well within this time.
const NOTICE_TIME_MAX: Duration = Duration::from_secs(3);

#[derive(Template)]
#[template(path = "card.html")]
struct Screen {
    phase: Phase,
    has_lock: bool,
    is_inside: bool,
    is_secure: bool,
    /// The URL of the unlock code's form.
    address: String,
    name: String,
    contact: String,
    problem: Option<Problem>,
    is_right: bool,
    /// The page does not reload by itself, because somebody has to read that a form was not saved.
    stays: bool,
}

pub(super) async fn show(State((lock, scheme)): State<(Arc<Lock>, Scheme)>, head: Parts) -> Answer {
    let screen = Screen::of(&lock, scheme, &head);
    if !head.method.is_safe() {
        let unsaved = Problem::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "Isto não foi salvo.",
            "Repita depois que o computador for desbloqueado.",
        );
        return Screen { problem: Some(unsaved), stays: true, ..screen }.answer();
    }
    if screen.phase == Phase::Open && head.uri.query() == Some("aberto") {
        return Ok(Redirect::to("/").into_response());
    }
    screen.answer()
}

pub(super) async fn take_card(State((lock, scheme)): State<(Arc<Lock>, Scheme)>, head: Parts, body: Body) -> Answer {
    let screen = Screen::of(&lock, scheme, &head);
    let refusal = |what, fix| Problem::new(StatusCode::UNPROCESSABLE_ENTITY, what, fix);
    let problem = match judge(&lock, &screen, &head, body).await {
        Ok(CardVerdict::Right) if screen.phase == Phase::Open => return Screen { is_right: true, ..screen }.answer(),
        Ok(CardVerdict::Opened | CardVerdict::Right) => {
            let mut phase = lock.phase.subscribe();
            drop(timeout(NOTICE_TIME_MAX, phase.wait_for(|phase| !matches!(phase, Phase::Closed(_)))).await);
            // After a redirect, the browser's history cannot submit the unlock code again.
            return Ok(Redirect::to(&format!("{CARD_PATH}?aberto")).into_response());
        }
        Ok(CardVerdict::Mistyped) => {
            refusal("Há um erro de digitação.", "Confira cada grupo do código e digite de novo.")
        }
        Ok(CardVerdict::Foreign) => refusal(
            "Este não é o código de desbloqueio deste computador.",
            "Você digitou certo, mas isto é o código de outra unidade, um código antigo ou a chave de recuperação.",
        ),
        Err(problem) => problem,
    };
    Screen { problem: Some(problem), ..screen }.answer()
}

async fn judge(lock: &Lock, screen: &Screen, head: &Parts, body: Body) -> Result<CardVerdict, Problem> {
    let unchecked = |status, why| Problem::new(status, "O código de desbloqueio não foi conferido.", why);
    let Some(peer) = head.extensions.get::<Peer>().filter(|_| screen.is_inside && screen.is_secure) else {
        return Err(unchecked(
            StatusCode::FORBIDDEN,
            "Ele só vale dentro da clínica, no endereço que começa com https.",
        ));
    };
    let folder = lock
        .folder()
        .ok_or_else(|| unchecked(StatusCode::CONFLICT, "Este computador não usa código de desbloqueio."))?;
    lock.attempts.count(*peer, &head.headers, Instant::now())?;
    let Ok(Ok(body)) = timeout(FORM_MAX.1, to_bytes(body, FORM_MAX.0)).await else {
        return Err(Problem::invalid("O formulário é grande demais ou chegou incompleto."));
    };
    // An unlock code in the URL is ignored, because it would stay in the browser's history.
    let typed = Fields::parse(&body, "").get("cartao").to_owned();
    if !(1..=TYPED_BYTES_MAX).contains(&typed.len()) {
        return Ok(CardVerdict::Mistyped);
    }
    lock.try_card(folder, typed).await.map_err(|_| {
        unchecked(
            StatusCode::SERVICE_UNAVAILABLE,
            "O serviço plantao-unlock falhou ou não respondeu. Tente de novo. Se continuar, avise a TI.",
        )
    })
}

impl Screen {
    fn of(lock: &Lock, scheme: Scheme, head: &Parts) -> Self {
        let (name, contact, _) = remembered(&lock.options);
        Self {
            phase: lock.phase(),
            has_lock: lock.folder().is_some(),
            is_inside: head.extensions.get::<Peer>().is_some_and(|peer| !is_outside(*peer, &head.headers)),
            is_secure: scheme == Scheme::Https,
            address: format!("{}{CARD_PATH}", lock.options.origin(authority(&head.uri, &head.headers))),
            name,
            contact,
            problem: None,
            is_right: false,
            stays: false,
        }
    }

    fn answer(self) -> Answer {
        let usual = if self.phase == Phase::Open { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
        Ok((self.problem.as_ref().map_or(usual, |problem| problem.status), Html(self.render()?)).into_response())
    }

    /// Returns the heading's CSS class and title.
    const fn heading(&self) -> (&'static str, &'static str) {
        match self.phase {
            Phase::Closed(_) => ("bad", "Computador trancado"),
            Phase::Opening => ("good", "O computador foi desbloqueado"),
            Phase::Open if self.is_right => ("good", "O código de desbloqueio está certo"),
            Phase::Open => ("booked", "Conferir o código de desbloqueio"),
        }
    }

    /// Returns the cause and the next step. Outside clients learn neither the cause nor whether an unlocked server has a lock.
    fn sentences(&self) -> [String; 2] {
        match self.phase {
            Phase::Opening => ["O Plantão está iniciando, e esta página segue sozinha.", "Se demorar mais de dois minutos, avise a TI."],
            _ if !self.is_inside => ["O código de desbloqueio só pode ser digitado dentro da clínica.", "Fale com alguém que esteja na unidade."],
            Phase::Closed(Some(closure)) => return [closure.why(Lang::PtBr).to_owned(), closure.remedy(Lang::PtBr).replace("na página dela", "abaixo")],
            Phase::Closed(None) => [
                "O serviço de desbloqueio não está funcionando.",
                "Espere um minuto. Se continuar assim, reinicie o computador, ou peça à TI: systemctl restart plantao-unlock",
            ],
            Phase::Open if !self.has_lock => ["Este computador não tem tranca, e por isso não tem código de desbloqueio.", "A TI pode trancá-lo com plantaod lock."],
            Phase::Open if self.is_right => ["Ele desbloqueia este computador.", "Guarde-o longe daqui, e confira de novo em seis meses."],
            Phase::Open => ["Este computador está desbloqueado.", "A cada seis meses, digite o código de desbloqueio para ter certeza de que ele ainda serve."],
        }
        .map(str::to_owned)
    }

    fn wants_card(&self) -> bool {
        let is_of_use = !matches!(self.phase, Phase::Opening | Phase::Closed(Some(Closure::Damaged)));
        self.has_lock && self.is_inside && !self.is_right && is_of_use
    }

    fn moves_on(&self) -> bool {
        self.phase != Phase::Open && !self.stays
    }
}
