//! The one banner above a page. It shows the notice that matters most, with its next step, and folds the others.
//!
//! A browser cannot fetch a notice once the server has stopped. So each page carries those notices, *dormant*, and `banner.js`
//! shows them. Red is for danger to a patient and for work that has stopped. A chart shows its gaps beside its allergies.

use crate::cluster::service_state::ServiceState;
use crate::cluster::view::{ClusterView, provisional_deadline};
use crate::common::time;
use crate::common::time::Zone;
use crate::gateway::{GatewayClient, HomeServerState, MissingWork};
use crate::server;
use crate::server::cookies::Cookie;
use crate::session::browser_request::BrowserRequest;
use crate::session::gaps;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_proto::public::v1::OutboxCondition;

/// The end of provisional work is announced this early: enough to call IT and print the next day's agenda, even overnight.
const END_IS_NEAR_MS: i64 = 24 * 3_600_000;
/// The notice that an outage has ended is shown for this long. Afterwards, only the menu's count of pending items remains.
const OUTAGE_END_SHOWN_MS: i64 = 30 * 60_000;
pub(crate) const CANNOT_SWITCH: &str =
    "Este navegador não continua por outra unidade se o computador do Plantão parar.";
pub(crate) const UPDATE_BROWSER: &str = "Ele é antigo ou está em modo privado. Atualize o navegador, ou use outro.";

/// Each list has its most important notice first.
pub(crate) struct Banner {
    pub(crate) shown: Vec<Notice>,
    pub(crate) dormant: Vec<Notice>,
}

#[derive(Template)]
#[template(path = "notice.html")]
pub(crate) struct Notice {
    topic: Topic,
    tone: &'static str,
    title: String,
    step: String,
    /// The link's URL and caption.
    link: Option<(&'static str, String)>,
}

/// The subject of a notice. Variants are ordered by importance, the most important first.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Topic {
    SessionLocked,
    SessionIdle,
    SaveUnknown,
    SaveUnsent,
    ServerLocked,
    GatewayRefuses,
    ClickUnsent,
    Silent,
    Down,
    SaveAgain,
    ProvisionalEnds,
    StrandedWork,
    WorkElsewhere,
    ReadOnly,
    WrongDay,
    PerhapsElsewhere,
    Provisional,
    Gateway,
    AgendaGaps,
    OutageEnded,
    Clock,
    NoScripts,
    NoWorker,
    GatewayUnready,
}

impl Banner {
    pub(crate) fn new(http: &BrowserRequest, req: Option<&StaffRequest>) -> Self {
        let dormant = Notice::hidden_notices(&http.cluster_view.contact);
        let Some(req) = req else { return Self { shown: Vec::new(), dormant } };
        let cluster_view = &http.cluster_view;
        let zone = &req.zone;
        let now_ms = time::now_ms();
        let mut notices = Vec::new();
        let missing_work = gaps::missing_work_warning(req);
        // After the server was off, the node's cause may mislead: the internet link may have worked for most of that time.
        let cause = if missing_work.is_some() { "Sem contato com a rede" } else { cluster_view.outage_cause() };
        match (req.service_state(), http.gateway_client(), cluster_view.outbox_of(&req.unit.id)) {
            (ServiceState::Works, Some(gateway_client), _) => notices.push(Notice::gateway_notice(gateway_client)),
            (ServiceState::Works, None, None) => {}
            (ServiceState::Works, None, Some(outbox)) => {
                notices.extend(Notice::outage_ended_notice(outbox, req.unit.pending, zone, now_ms));
            }
            (ServiceState::Provisional, None, Some(outbox)) => {
                notices.push(Notice::provisional_notice(outbox, cause, zone));
                notices.extend(Notice::provisional_deadline_notice(outbox, now_ms));
            }
            _ => notices.push(Notice::read_only_notice(req)),
        }
        notices.extend(missing_work.map(|(missing_work, title)| Notice::missing_work_notice(missing_work, &title)));
        notices.extend(Notice::clock_notice(cluster_view));
        if cluster_view.works_fully() && http.app.gateway.is_unready(http.cookie(Cookie::Device)) {
            let link = Some(("/", "Ver o que falta".to_owned()));
            notices.push(Notice { link, ..Notice::new(Topic::GatewayUnready, "mute", CANNOT_SWITCH, "") });
        }
        if !req.agenda_gaps.is_empty() {
            let why = req.agenda_gaps.join(" ");
            notices.push(Notice::new(Topic::AgendaGaps, "warn", "Esta agenda pode estar incompleta.", &why));
        }
        notices.sort_by_key(|notice| notice.topic.rank());
        Self { shown: notices, dormant }
    }
}

impl Topic {
    const fn rank(self) -> u8 {
        self as u8
    }

    /// Returns the name of the condition under which `banner.js` shows the notice.
    const fn banner_script_condition(self) -> &'static str {
        match self {
            Self::SessionLocked => "locked",
            Self::SessionIdle => "idle",
            Self::SaveUnknown => "unknown",
            Self::SaveUnsent => "unsaved",
            Self::ServerLocked => "card",
            Self::GatewayRefuses => "refused",
            Self::ClickUnsent => "unsent",
            Self::Silent => "silent",
            Self::Down => "down",
            Self::SaveAgain => "again",
            Self::NoScripts => "plain",
            Self::NoWorker => "unfit",
            Self::AgendaGaps => "content",
            Self::WorkElsewhere | Self::PerhapsElsewhere | Self::WrongDay => "always",
            Self::ProvisionalEnds
            | Self::StrandedWork
            | Self::ReadOnly
            | Self::Provisional
            | Self::Gateway
            | Self::OutageEnded
            | Self::GatewayUnready
            | Self::Clock => "answer",
        }
    }
}

impl Notice {
    fn new(topic: Topic, tone: &'static str, title: &str, step: &str) -> Self {
        Self { topic, tone, title: title.to_owned(), step: step.to_owned(), link: None }
    }

    fn hidden_notices(contact: &str) -> Vec<Self> {
        const KEEP_TAB: &str = "Não feche nem recarregue esta aba.";
        const UNSENT: &str = "Isto não foi enviado: o computador da unidade não atende.";
        let call_it = format!("{KEEP_TAB} {}", if contact.is_empty() { "Ligue para a TI." } else { contact });
        let plain = "Ele não guarda rascunhos, não atualiza a tela e não continua por outra unidade.";
        let locked = "Página bloqueada. O seu texto reaparece quando o computador da unidade voltar.";
        let all = [
            (Topic::SessionLocked, "bad", locked, KEEP_TAB),
            (
                Topic::SessionIdle,
                "warn",
                "Esta página será bloqueada em menos de um minuto.",
                "Clique nela para continuar.",
            ),
            (
                Topic::SaveUnknown,
                "warn",
                "A confirmação não chegou.",
                "Pode ter sido gravado: confira antes de repetir.",
            ),
            (Topic::SaveUnsent, "bad", UNSENT, KEEP_TAB),
            (Topic::ServerLocked, "bad", "O computador desta unidade está trancado.", KEEP_TAB),
            // The text is empty, because only the service worker knows why the gateway refused.
            (Topic::GatewayRefuses, "bad", "", ""),
            (Topic::ClickUnsent, "bad", UNSENT, KEEP_TAB),
            (Topic::Silent, "bad", "Sem informação: o computador da unidade não responde.", &call_it),
            (Topic::Down, "bad", "O sistema desta unidade não funciona. Anote em papel.", &call_it),
            (Topic::SaveAgain, "warn", "Isto ainda não foi salvo.", "A página voltou a responder. Envie de novo."),
            (Topic::NoScripts, "mute", "Este navegador é antigo. Atualize-o, ou use outro.", plain),
            (Topic::NoWorker, "mute", CANNOT_SWITCH, UPDATE_BROWSER),
        ];
        all.map(|(topic, tone, title, step)| Self::new(topic, tone, title, step)).into()
    }

    fn gateway_notice(gateway_client: &GatewayClient) -> Self {
        // From outside the clinic, a failed internet link looks the same as a stopped server.
        let stopped = if gateway_client.is_away { "caiu da rede ou parou" } else { "parou" };
        let (what, next) = match gateway_client.home_server {
            HomeServerState::Stopped => (stopped, "Avise a TI."),
            HomeServerState::Back => (stopped, "Ele já voltou, e a página volta sozinha."),
            HomeServerState::Moved => ("não atende no endereço de sempre", "Avise a TI."),
            HomeServerState::Locked => ("está trancado", ""),
            HomeServerState::Replaced => ("foi trocado", "Peça à TI o certificado do computador novo."),
            HomeServerState::Rehearsing => {
                let step = "Tudo o que você fizer vale de verdade. Em poucos minutos a página volta sozinha.";
                let title = "Ensaio: você está trabalhando por meio de outra unidade.";
                return Self::new(Topic::Gateway, "booked", title, step);
            }
        };
        let (topic, tone, step) = match (gateway_client.last_heard.warning(), gateway_client.missing_work_warning()) {
            (Some(missing), _) => (Topic::StrandedWork, "bad", format!("{missing} Confirme horários e alergias.")),
            (None, Some(doubt)) => (Topic::Gateway, "warn", format!("{doubt} {next}")),
            (None, None) => {
                (Topic::Gateway, "booked", format!("Você está usando outra unidade, pela internet. {next}"))
            }
        };
        let how = if topic == Topic::StrandedWork { ", com cuidado" } else { " trabalhando" };
        let link = (gateway_client.home_server == HomeServerState::Locked)
            .then(|| (server::UNLOCK_CODE_PATH, "Desbloquear com o código".to_owned()));
        Self { topic, tone, title: format!("O computador desta unidade {what}. Pode continuar{how}."), step, link }
    }

    fn missing_work_notice(missing_work: MissingWork, title: &str) -> Self {
        let step = "Isso aparece quando a conexão voltar. Até lá, confirme horários e alergias com cada paciente.";
        match missing_work {
            MissingWork::Certainly => Self::new(Topic::WorkElsewhere, "bad", title, step),
            MissingWork::Possibly => Self::new(Topic::PerhapsElsewhere, "warn", title, step),
        }
    }

    fn clock_notice(cluster_view: &ClusterView) -> Option<Self> {
        let (what, step) = cluster_view.wrong_date_warning().split_once(". ")?;
        let shows_wrong_day = time::is_clock_behind() && !cluster_view.works_fully();
        let topic = if shows_wrong_day { Topic::WrongDay } else { Topic::Clock };
        Some(Self::new(topic, "warn", &format!("{what}."), step))
    }

    fn provisional_notice(outbox: &OutboxCondition, cause: &str, zone: &Zone) -> Self {
        let saved = match crate::cluster::view::provisional_change_count(outbox) {
            0 => "O que você fizer fica salvo só nesta unidade e segue sozinho".to_owned(),
            1 => "1 alteração está salva só nesta unidade e segue sozinha".to_owned(),
            count => format!("{count} alterações estão salvas só nesta unidade e seguem sozinhas"),
        };
        let since = zone.format_time_or_datetime(outbox.cut_off_since_ms);
        let title = format!("Pode trabalhar, em modo provisório. {cause} desde {since}.");
        Self::new(Topic::Provisional, "warn", &title, &format!("{saved}. {}", provisional_deadline(outbox).1))
    }

    fn provisional_deadline_notice(outbox: &OutboxCondition, now_ms: i64) -> Option<Self> {
        let (end_ms, title) = provisional_deadline(outbox);
        let link = extension_link(outbox).filter(|_| outbox.full_ms == 0);
        let notice = || Self::new(Topic::ProvisionalEnds, "warn", &title, "Imprima a agenda e avise a TI.");
        (end_ms - now_ms < END_IS_NEAR_MS).then(|| Self { link, ..notice() })
    }

    /// `pending` counts the items that this person can resolve.
    fn outage_ended_notice(outbox: &OutboxCondition, pending: u32, zone: &Zone, now_ms: i64) -> Option<Self> {
        let waiting = crate::cluster::view::provisional_change_count(outbox);
        let confirmed = outbox.confirmed;
        let total = confirmed.saturating_add(outbox.held);
        let title = match outbox.back_ms {
            0 => "A conexão voltou.".to_owned(),
            back_ms => format!("A conexão voltou às {}.", zone.clock_time(back_ms)),
        };
        if waiting > 0 {
            let left = if waiting == 1 { "Falta 1".to_owned() } else { format!("Faltam {waiting}") };
            let text = format!("Enviando as alterações salvas nesta unidade. {left}. Pode continuar trabalhando.");
            return Some(Self::new(Topic::OutageEnded, "booked", &title, &text));
        }
        if total == 0 || now_ms - outbox.back_ms > OUTAGE_END_SHOWN_MS {
            return None;
        }
        let text = match (confirmed, total) {
            // The outbox's counts date from the delivery, and ignore the items that people have resolved since.
            _ if pending == 0 && outbox.held > 0 => "O envio terminou. Não há pendências para você.".to_owned(),
            (1, 1) => "A alteração feita aqui foi confirmada.".to_owned(),
            (0, 1) => "A alteração feita aqui não foi confirmada.".to_owned(),
            (1, _) => format!("1 de {total} alterações foi confirmada."),
            _ if confirmed == total => format!("Todas as {total} alterações foram confirmadas."),
            _ => format!("{confirmed} de {total} alterações foram confirmadas."),
        };
        let link = match pending {
            0 => None,
            1 => Some(("/pendencias", "Uma pendência precisa de você.".to_owned())),
            count => Some(("/pendencias", format!("{count} pendências precisam de você."))),
        };
        Some(Self { link, ..Self::new(Topic::OutageEnded, "good", &title, &text) })
    }

    fn read_only_notice(req: &StaffRequest) -> Self {
        let cluster_view = &req.http.cluster_view;
        let meaning = match cluster_view.service_state {
            ServiceState::Provisional => {
                "Sem contato com a rede, este computador só salva o trabalho da unidade em que ele fica.".to_owned()
            }
            _ => cluster_view.explanation(),
        };
        let since = req.zone.format_time_or_datetime(cluster_view.data_ms);
        let title = format!("Só consulta. Dados de {since}, {}.", time::format_age(cluster_view.data_ms));
        let link = cluster_view.outbox.as_ref().filter(|outbox| outbox.overdue).and_then(extension_link);
        let step = format!("{meaning} {}", cluster_view.contact);
        Self { link, ..Self::new(Topic::ReadOnly, "warn", &title, &step) }
    }
}

fn extension_link(outbox: &OutboxCondition) -> Option<(&'static str, String)> {
    (outbox.extension_until_ms != 0).then(|| ("/prorrogar", "O gestor pode prorrogar.".to_owned()))
}

impl BrowserRequest {
    /// Returns the address of another unit's web app, if this person could sign in there. Returns `None` at the gateway, because
    /// the units that a serving unit can reach are of no use to its visitors.
    pub(crate) fn other_web_app(&self, req: Option<&StaffRequest>) -> Option<&str> {
        let has_app = req.is_some_and(|req| req.person.has_authenticator);
        let other = self.cluster_view.other_web_app.as_ref()?;
        ((has_app || !other.needs_code) && self.gateway_client().is_none()).then_some(&other.address)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const HOUR_MS: i64 = 3_600_000;
    /// 22 December 2026, 09:00 in São Paulo.
    const NINE_MS: i64 = 1_797_940_800_000;

    #[test]
    fn the_end_of_provisional_work_is_announced_the_day_before() {
        let outbox = OutboxCondition {
            cut_off_since_ms: NINE_MS,
            until_ms: NINE_MS + 72 * HOUR_MS,
            requests: 36,
            files: 1,
            ..Default::default()
        };
        let shown = Notice::provisional_notice(&outbox, "Sem internet", &Zone::from_name(""));
        assert!(shown.title.ends_with("09:00.") && shown.step.starts_with("37 alterações"));
        let after = |hours: i64| Notice::provisional_deadline_notice(&outbox, NINE_MS + hours * HOUR_MS);
        assert!(
            shown.step.contains("25 dez")
                && after(47).is_none()
                && after(49).unwrap().title.contains("até sexta, 25 dez")
        );
    }

    #[test]
    fn outage_ended_notice_turns_green_after_the_last_file_and_then_expires() {
        let shown = |files, hours: i64| {
            let outbox = OutboxCondition { back_ms: NINE_MS, confirmed: 36, held: 1, files, ..Default::default() };
            Notice::outage_ended_notice(&outbox, 1, &Zone::from_name(""), NINE_MS + hours * HOUR_MS)
        };
        assert_eq!([shown(1, 1).unwrap().tone, shown(0, 0).unwrap().tone], ["booked", "good"]);
        assert!(shown(0, 1).is_none());
        assert_eq!(shown(0, 0).unwrap().step, "36 de 37 alterações foram confirmadas.");
    }

    #[test]
    fn resolved_items_are_not_counted_as_unconfirmed() {
        let outbox = OutboxCondition { back_ms: NINE_MS, confirmed: 3, held: 2, ..Default::default() };
        let banner = Notice::outage_ended_notice(&outbox, 0, &Zone::from_name(""), NINE_MS).unwrap();
        assert_eq!(banner.step, "O envio terminou. Não há pendências para você.");
    }
}
