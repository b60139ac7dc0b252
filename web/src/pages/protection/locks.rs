//! The section of *Proteção* about a stolen server: each unit's lock, and the manager's two buttons.

use crate::common::fields::FormFields;
use crate::common::problem::{PageResult, Problem};
use crate::pages::privacy::check_acknowledged;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_client::Error;
use plantao_messages::{Lang, say};
use plantao_net::identity::ClientRole;
use plantao_privacy::theft::{lock_state_texts, unresponsive_unlock_servers, with_lock_timeouts};
use plantao_proto::public::v1::{self, LockState};

#[derive(Template)]
#[template(path = "protection_locks.html")]
pub(super) struct LocksSection {
    /// One tile for each server. `None` if the node did not answer.
    tiles: Option<Vec<LockTile>>,
    is_through_gateway: bool,
}

struct LockTile {
    node_id: u64,
    name: String,
    tone: &'static str,
    word: String,
    facts: Vec<String>,
    can_block: bool,
    can_allow: bool,
    /// This web app runs on the tile's server, and so can check its unlock code.
    takes_unlock_code: bool,
}

/// The section as its own page, without the protection report, which may take long while a server is missing.
#[derive(Template)]
#[template(path = "protection_order.html")]
struct LocksOnlyPage {
    outcome: Option<LockOrderOutcome>,
    section: LocksSection,
}

pub(super) struct LockOrderOutcome {
    is_complete: bool,
    title: String,
    lines: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum UnlockPermissionOrder {
    Block,
    Allow,
}

impl LocksSection {
    pub(super) async fn read(req: &StaffRequest) -> Self {
        let answer = with_lock_timeouts(&req.client).list_locks(v1::ListLocksRequest { since_ms: 0 }).await;
        let tiles = |all: v1::ListLocksResponse| {
            all.computers.iter().filter(|one| !one.is_removed).map(|one| LockTile::new(req, one)).collect()
        };
        Self { tiles: answer.ok().map(tiles), is_through_gateway: req.http.gateway_client().is_some() }
    }

    /// Returns the CSS class and label of a server's lock, for that server's row.
    pub(super) fn node_lock_label(&self, node_id: u64) -> Option<(&'static str, String)> {
        let tile = self.tiles.iter().flatten().find(|tile| tile.node_id == node_id)?;
        Some((tile.tone, tile.word.to_lowercase()))
    }

    pub(super) fn has_buttons(&self) -> bool {
        self.tiles.iter().flatten().any(|tile| tile.can_block || tile.can_allow)
    }

    pub(super) fn render_as_page(self, req: &StaffRequest, outcome: Option<LockOrderOutcome>) -> PageResult {
        req.page("Proteção", &LocksOnlyPage { outcome, section: self })
    }
}

impl LockTile {
    fn new(req: &StaffRequest, server: &v1::ComputerLock) -> Self {
        let state = server.state();
        let (word, meaning) = lock_state_texts(Lang::PtBr, server.state());
        let has_lock = matches!(state, LockState::Locked | LockState::OldKeysMayRemain);
        let mut facts = vec![meaning];
        match state {
            LockState::Locked => {}
            LockState::OldKeysMayRemain => facts.push("Para resolver, a TI o reinstala em um disco novo.".to_owned()),
            _ => facts.push("Peça à TI para trancá-lo. Se ele foi furtado, ligue para ela agora.".to_owned()),
        }
        if has_lock {
            facts.extend(describe_lock_state(req, server));
        }
        let decides = has_lock && req.has_role(ClientRole::Manager);
        let http = &req.http;
        let is_agreed = server.keepers.iter().all(|unlock_server| unlock_server.answers);
        Self {
            node_id: server.node_id,
            name: server.name.clone(),
            tone: if state == LockState::Locked && !server.is_blocked && !server.has_moved { "good" } else { "warn" },
            word: if server.is_blocked { format!("Desbloqueio suspenso · {word}") } else { word },
            facts,
            can_block: decides && !(server.is_blocked && is_agreed),
            can_allow: decides && (server.is_blocked || server.has_moved || !server.is_running),
            takes_unlock_code: has_lock
                && server.name == http.cluster_view.name
                && http.gateway_client().is_none()
                && !http.is_outside(),
        }
    }
}

/// Describes the current state of a server that has a lock.
fn describe_lock_state(req: &StaffRequest, server: &v1::ComputerLock) -> Vec<String> {
    let mut facts = vec![match server.last_open_ms {
        _ if server.is_running => "Está ligado e funcionando.".to_owned(),
        0 => "Não responde.".to_owned(),
        ms => format!("Não responde desde {}.", req.zone.format_short_datetime(ms)),
    }];
    if server.has_moved {
        facts.push(
            "Ele pediu o desbloqueio a partir de outro roteador. Se a unidade não trocou de roteador, pode ser um furto.".to_owned(),
        );
    }
    match unresponsive_unlock_servers(server).as_str() {
        _ if server.keepers.is_empty() => {
            facts.push("Depois de uma falta de energia, é preciso digitar o código de desbloqueio.".to_owned())
        }
        "" if server.has_portable_router => facts.push(say!(Lang::PtBr, "change-portable-router", name = server.name)),
        "" if server.has_router => {}
        "" => facts.push("A rede não conhece o roteador dele, e não percebe se ele mudar de lugar.".to_owned()),
        names if server.is_blocked => facts.push(format!("A suspensão pode não ter chegado a: {names}.")),
        names => facts.push(format!("Dos computadores que podem desbloqueá-lo, falta a resposta de: {names}.")),
    }
    facts
}

impl UnlockPermissionOrder {
    /// Parses this section's forms. Returns `None` if the form belongs to another section.
    pub(super) fn from_fields(fields: &FormFields) -> Option<Self> {
        match fields.get("acao") {
            "bloquear" => Some(Self::Block),
            "liberar" => Some(Self::Allow),
            _ => None,
        }
    }

    /// Sends the order, which needs no majority. There is no redirect, because only the node's reply says who received the order.
    pub(super) async fn submit(self, req: StaffRequest) -> PageResult {
        match self.send(&req).await {
            Ok(answer) => {
                let tiles = Some(answer.computer.iter().map(|one| LockTile::new(&req, one)).collect());
                LocksSection { tiles, is_through_gateway: req.http.gateway_client().is_some() }
                    .render_as_page(&req, Some(self.outcome(&answer)))
            }
            Err(problem) => LocksSection::read(&req).await.render_as_page(&req.with_problem(problem), None),
        }
    }

    async fn send(self, req: &StaffRequest) -> Result<v1::OrderLockResponse, Problem> {
        if self == Self::Allow {
            check_acknowledged(req)?;
        }
        let request = v1::OrderLockRequest { node_id: req.http.fields.parsed("no")?, block: self == Self::Block };
        with_lock_timeouts(&req.client).order_lock(request).await.map_err(|error| match error {
            Error::Denied(_) | Error::Refused(_) | Error::Invalid(_) | Error::NotFound(_) => error.into(),
            _ => Problem::unknown_outcome("A ordem pode não estar valendo. Repita, e ligue para a TI."),
        })
    }

    fn outcome(self, answer: &v1::OrderLockResponse) -> LockOrderOutcome {
        let server = answer.computer.clone().unwrap_or_default();
        let name = &server.name;
        let silent = unresponsive_unlock_servers(&server);
        let blocks = self == Self::Block;
        if server.is_blocked != blocks {
            let lines = vec!["Outra pessoa pode ter dado a ordem contrária. Repita, e ligue para a TI.".to_owned()];
            return LockOrderOutcome { is_complete: false, title: "A ordem não está valendo".to_owned(), lines };
        }
        let is_complete = silent.is_empty() && answer.is_logged;
        let title = match self {
            Self::Block if is_complete => format!("O desbloqueio automático de {name} foi suspenso"),
            Self::Allow if is_complete => format!("O desbloqueio automático de {name} foi liberado"),
            Self::Block => format!("A suspensão do desbloqueio de {name} está incompleta"),
            Self::Allow => format!("A liberação do desbloqueio de {name} está incompleta"),
        };
        let of_unlock_servers = match self {
            Self::Block if silent.is_empty() => "A rede não desbloqueia mais esse computador.".to_owned(),
            Self::Block => format!(
                "A ordem não chegou a: {silent}. Quem não a recebeu ainda pode desbloqueá-lo. Repita em alguns minutos."
            ),
            Self::Allow if server.keepers.is_empty() => "Ainda é preciso digitar o código de desbloqueio.".to_owned(),
            Self::Allow if silent.is_empty() => {
                "Se está trancado, ele se desbloqueia sozinho ao ser ligado à internet na próxima hora.".to_owned()
            }
            Self::Allow => format!(
                "A ordem não chegou a: {silent}. Se o computador continuar trancado, use o código de desbloqueio."
            ),
        };
        let of_browsers = match (self, answer.is_logged) {
            (Self::Block, true) => {
                "Os navegadores da unidade estão suspensos. Em Proteção, confirme os que continuam na clínica."
            }
            (Self::Block, false) => {
                "A rede ainda não gravou a ordem, e os navegadores da unidade só ficam suspensos depois disso."
            }
            (Self::Allow, true) => "Os navegadores da unidade não estão suspensos.",
            (Self::Allow, false) => {
                "A rede ainda não gravou a ordem. Até lá, os navegadores suspensos continuam assim."
            }
        };
        let mut lines = vec![of_unlock_servers, of_browsers.to_owned()];
        if blocks && server.is_running {
            lines.push("Ele está ligado, e continua desbloqueado até ser desligado.".to_owned());
        }
        if blocks {
            lines.push(
                "Se foi um furto, ligue agora para a TI, que o retira da rede, e avise o encarregado de dados.".into(),
            );
        }
        LockOrderOutcome { is_complete, title, lines }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocking_an_unlock_is_complete_only_when_all_unlock_servers_and_the_log_have_it() {
        let outcome = |is_blocked, answers, is_logged| {
            let unlock_servers = vec![v1::LockKeeper { node_id: 3, name: "cofre".into(), answers }];
            let server = Some(v1::ComputerLock { is_blocked, keepers: unlock_servers, ..Default::default() });
            UnlockPermissionOrder::Block.outcome(&v1::OrderLockResponse { computer: server, is_logged })
        };
        let all = [
            outcome(true, true, true),
            outcome(true, false, true),
            outcome(true, true, false),
            outcome(false, true, true),
        ];
        assert_eq!(all.each_ref().map(|one| one.is_complete), [true, false, false, false]);
        assert!(all[1].lines[0].contains("cofre") && all[2].lines[1].contains("ainda não gravou"));
    }
}
