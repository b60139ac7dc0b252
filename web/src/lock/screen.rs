//! *Computador trancado*, and the form for the unit's unlock code. The typed code appears in no response and in no log line.

use super::{Scheme, ServerLock, ServerLockState};
use crate::cluster::monitor::cached_info;
use crate::common::fields::FormFields;
use crate::common::problem::{PageResult, Problem};
use crate::server::UNLOCK_CODE_PATH;
use crate::server::middleware::{authority, is_outside};
use crate::server::networks::ConnectionPeer;
use crate::session::browser_request::FORM_LIMITS;
use askama::Template;
use axum::body::{Body, to_bytes};
use axum::extract::State;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::{Html, IntoResponse as _, Redirect};
use plantao_messages::Lang;
use plantao_messages::lock::LockReason;
use plantao_net::system::key_store::UnlockCodeResult;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::timeout;

/// Several times the length of an unlock code with all its spaces.
const TYPED_BYTES_MAX: usize = 256;
/// [`ServerLock::wait_for_key`] notices an unlocked key store well within this time.
const NOTICE_TIME_MAX: Duration = Duration::from_secs(3);

#[derive(Template)]
#[template(path = "card.html")]
struct LockScreen {
    phase: ServerLockState,
    has_lock: bool,
    is_inside: bool,
    is_secure: bool,
    /// The URL of the unlock code's form.
    address: String,
    name: String,
    contact: String,
    problem: Option<Problem>,
    is_code_correct: bool,
    /// The page does not reload by itself, because somebody has to read that a form was not saved.
    stays_open: bool,
}

pub(super) async fn show(State((lock, scheme)): State<(Arc<ServerLock>, Scheme)>, head: Parts) -> PageResult {
    let screen = LockScreen::new(&lock, scheme, &head);
    if !head.method.is_safe() {
        let unsaved = Problem::retry_later("Isto não foi salvo.", "Repita depois que o computador for desbloqueado.");
        return LockScreen { problem: Some(unsaved), stays_open: true, ..screen }.render_response();
    }
    if screen.phase == ServerLockState::Unlocked && head.uri.query() == Some("aberto") {
        return Ok(Redirect::to("/").into_response());
    }
    screen.render_response()
}

pub(super) async fn submit_unlock_code(
    State((lock, scheme)): State<(Arc<ServerLock>, Scheme)>,
    head: Parts,
    body: Body,
) -> PageResult {
    let screen = LockScreen::new(&lock, scheme, &head);
    let problem = match check_unlock_code(&lock, &screen, &head, body).await {
        Ok(UnlockCodeResult::Right) if screen.phase == ServerLockState::Unlocked => {
            return LockScreen { is_code_correct: true, ..screen }.render_response();
        }
        Ok(UnlockCodeResult::Opened | UnlockCodeResult::Right) => {
            let mut phase = lock.phase.subscribe();
            drop(timeout(NOTICE_TIME_MAX, phase.wait_for(|phase| !matches!(phase, ServerLockState::Locked(_)))).await);
            // After a redirect, the browser's history cannot submit the unlock code again.
            return Ok(Redirect::to(&format!("{UNLOCK_CODE_PATH}?aberto")).into_response());
        }
        Ok(UnlockCodeResult::Mistyped) => {
            Problem::refused("Há um erro de digitação.", "Confira cada grupo do código e digite de novo.")
        }
        Ok(UnlockCodeResult::Foreign) => Problem::refused(
            "Este não é o código de desbloqueio deste computador.",
            "Você digitou certo, mas isto é o código de outra unidade, um código antigo ou a chave de recuperação.",
        ),
        Err(problem) => problem,
    };
    LockScreen { problem: Some(problem), ..screen }.render_response()
}

async fn check_unlock_code(
    lock: &ServerLock,
    screen: &LockScreen,
    head: &Parts,
    body: Body,
) -> Result<UnlockCodeResult, Problem> {
    let unchecked = |status, why| Problem::new(status, "O código de desbloqueio não foi conferido.", why);
    let Some(peer) = head.extensions.get::<ConnectionPeer>().filter(|_| screen.is_inside && screen.is_secure) else {
        return Err(unchecked(
            StatusCode::FORBIDDEN,
            "Ele só vale dentro da clínica, no endereço que começa com https.",
        ));
    };
    let folder = lock
        .key_folder()
        .ok_or_else(|| unchecked(StatusCode::CONFLICT, "Este computador não usa código de desbloqueio."))?;
    lock.attempts.count_attempt(*peer, &head.headers, Instant::now())?;
    let (bytes_max, time_max) = FORM_LIMITS;
    let Ok(Ok(body)) = timeout(time_max, to_bytes(body, bytes_max)).await else {
        return Err(Problem::invalid("O formulário é grande demais ou chegou incompleto."));
    };
    // An unlock code in the URL is ignored, because it would stay in the browser's history.
    let typed = FormFields::parse(&body, "").get("cartao").to_owned();
    if !(1..=TYPED_BYTES_MAX).contains(&typed.len()) {
        return Ok(UnlockCodeResult::Mistyped);
    }
    lock.try_unlock_code(folder, typed).await.map_err(|_| {
        unchecked(
            StatusCode::SERVICE_UNAVAILABLE,
            "O serviço plantao-unlock falhou ou não respondeu. Tente de novo. Se continuar, avise a TI.",
        )
    })
}

impl LockScreen {
    fn new(lock: &ServerLock, scheme: Scheme, head: &Parts) -> Self {
        let (name, contact, _) = cached_info(&lock.options);
        Self {
            phase: lock.phase(),
            has_lock: lock.key_folder().is_some(),
            is_inside: head.extensions.get::<ConnectionPeer>().is_some_and(|peer| !is_outside(*peer, &head.headers)),
            is_secure: scheme == Scheme::Https,
            address: format!("{}{UNLOCK_CODE_PATH}", lock.options.origin(authority(&head.uri, &head.headers))),
            name,
            contact,
            problem: None,
            is_code_correct: false,
            stays_open: false,
        }
    }

    fn render_response(self) -> PageResult {
        let usual =
            if self.phase == ServerLockState::Unlocked { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
        Ok((self.problem.as_ref().map_or(usual, |problem| problem.status), Html(self.render()?)).into_response())
    }

    /// Returns the heading's CSS class and title.
    const fn heading(&self) -> (&'static str, &'static str) {
        match self.phase {
            ServerLockState::Locked(_) => ("bad", "Computador trancado"),
            ServerLockState::Unlocking => ("good", "O computador foi desbloqueado"),
            ServerLockState::Unlocked if self.is_code_correct => ("good", "O código de desbloqueio está certo"),
            ServerLockState::Unlocked => ("booked", "Conferir o código de desbloqueio"),
        }
    }

    /// Returns the cause and the next step. Outside clients learn neither the cause nor whether an unlocked server has a lock.
    fn cause_and_next_step(&self) -> [String; 2] {
        match self.phase {
            ServerLockState::Unlocking => ["O Plantão está iniciando, e esta página segue sozinha.", "Se demorar mais de dois minutos, avise a TI."],
            _ if !self.is_inside => ["O código de desbloqueio só pode ser digitado dentro da clínica.", "Fale com alguém que esteja na unidade."],
            ServerLockState::Locked(Some(closure)) => return [closure.explanation(Lang::PtBr).to_owned(), closure.remedy(Lang::PtBr).replace("na página dela", "abaixo")],
            ServerLockState::Locked(None) => [
                "O serviço de desbloqueio não está funcionando.",
                "Espere um minuto. Se continuar assim, reinicie o computador, ou peça à TI: systemctl restart plantao-unlock",
            ],
            ServerLockState::Unlocked if !self.has_lock => ["Este computador não tem tranca, e por isso não tem código de desbloqueio.", "A TI pode trancá-lo com plantaod lock."],
            ServerLockState::Unlocked if self.is_code_correct => ["Ele desbloqueia este computador.", "Guarde-o longe daqui, e confira de novo em seis meses."],
            ServerLockState::Unlocked => ["Este computador está desbloqueado.", "A cada seis meses, digite o código de desbloqueio para ter certeza de que ele ainda serve."],
        }
        .map(str::to_owned)
    }

    fn wants_unlock_code(&self) -> bool {
        let is_of_use =
            !matches!(self.phase, ServerLockState::Unlocking | ServerLockState::Locked(Some(LockReason::Damaged)));
        self.has_lock && self.is_inside && !self.is_code_correct && is_of_use
    }

    fn reloads_itself(&self) -> bool {
        self.phase != ServerLockState::Unlocked && !self.stays_open
    }
}
