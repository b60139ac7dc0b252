//! The one banner above a page. It shows the notice that matters most, with its next step, and folds the others.
//!
//! A browser cannot fetch a notice once the server has stopped. So each page carries those notices, *dormant*, and `banner.js`
//! shows them. Red is for danger to a patient and for work that has stopped. A chart shows its gaps beside its allergies.

use crate::call::{Call, Cookie};
use crate::door::{Computer, GatewayClient, MissingWork};
use crate::sight::{ClusterView, deadline_of};
use crate::standing::Standing;
use crate::visit::StaffRequest;
use crate::when::{self, Zone};
use crate::{gaps, lock};
use askama::Template;
use plantao_proto::public::v1::OutboxCondition;

/// The end of provisional work is announced this early: enough to call IT and print the next day's agenda, even overnight.
const END_IS_NEAR_MS: i64 = 24 * 3_600_000;
/// The notice that an outage has ended is shown for this long. Afterwards, only the menu's count of pending items remains.
const RETURN_SHOWN_MS: i64 = 30 * 60_000;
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
    DeskLocked,
    DeskIdle,
    SaveUnknown,
    SaveUnsent,
    ComputerLocked,
    DoorRefuses,
    ClickUnsent,
    Silent,
    Down,
    SaveAgain,
    ProvisionalEnds,
    Stranded,
    WorkElsewhere,
    ReadOnly,
    WrongDay,
    PerhapsElsewhere,
    Provisional,
    Door,
    AgendaGaps,
    Returned,
    Clock,
    NoScripts,
    NoWorker,
    Unready,
}

impl Banner {
    pub(crate) fn of(call: &Call, visit: Option<&StaffRequest>) -> Self {
        let dormant = Notice::dormant(&call.sight.contact);
        let Some(visit) = visit else { return Self { shown: Vec::new(), dormant } };
        let (sight, zone, now_ms) = (&call.sight, &visit.zone, when::now_ms());
        let (mut shown, elsewhere) = (Vec::new(), gaps::work_elsewhere(visit));
        // After the server was off, the node's cause may mislead: the internet link may have worked for most of that time.
        let cause = if elsewhere.is_some() { "Sem contato com a rede" } else { sight.cause() };
        match (visit.standing(), call.through(), sight.outbox_of(&visit.unit.id)) {
            (Standing::Works, Some(through), _) => shown.push(Notice::at_the_door(through)),
            (Standing::Works, None, outbox) => {
                shown.extend(outbox.and_then(|outbox| Notice::returned(outbox, visit.unit.pending, zone, now_ms)));
            }
            (Standing::Provisional, None, Some(outbox)) => {
                shown.push(Notice::provisional(outbox, cause, zone));
                shown.extend(Notice::provisional_ends(outbox, now_ms));
            }
            _ => shown.push(Notice::read_only(visit)),
        }
        shown.extend(elsewhere.map(Notice::work_elsewhere));
        shown.extend(Notice::clock(sight));
        if sight.works_fully() && call.app.door.is_unready(call.cookie(Cookie::Device)) {
            let link = Some(("/", "Ver o que falta".to_owned()));
            shown.push(Notice { link, ..Notice::new(Topic::Unready, "mute", CANNOT_SWITCH, "") });
        }
        if !visit.agenda_gaps.is_empty() {
            let why = visit.agenda_gaps.join(" ");
            shown.push(Notice::new(Topic::AgendaGaps, "warn", "Esta agenda pode estar incompleta.", &why));
        }
        shown.sort_by_key(|notice| notice.topic.rank());
        Self { shown, dormant }
    }
}

impl Topic {
    const fn rank(self) -> u8 {
        self as u8
    }

    /// Returns the name of the condition under which `banner.js` shows the notice.
    const fn when(self) -> &'static str {
        match self {
            Self::DeskLocked => "locked",
            Self::DeskIdle => "idle",
            Self::SaveUnknown => "unknown",
            Self::SaveUnsent => "unsaved",
            Self::ComputerLocked => "card",
            Self::DoorRefuses => "refused",
            Self::ClickUnsent => "unsent",
            Self::Silent => "silent",
            Self::Down => "down",
            Self::SaveAgain => "again",
            Self::NoScripts => "plain",
            Self::NoWorker => "unfit",
            Self::AgendaGaps => "content",
            Self::WorkElsewhere | Self::PerhapsElsewhere | Self::WrongDay => "always",
            Self::ProvisionalEnds
            | Self::Stranded
            | Self::ReadOnly
            | Self::Provisional
            | Self::Door
            | Self::Returned
            | Self::Unready
            | Self::Clock => "answer",
        }
    }
}

impl Notice {
    fn new(topic: Topic, tone: &'static str, title: &str, step: &str) -> Self {
        Self { topic, tone, title: title.to_owned(), step: step.to_owned(), link: None }
    }

    fn dormant(contact: &str) -> Vec<Self> {
        const KEEP_TAB: &str = "Não feche nem recarregue esta aba.";
        const UNSENT: &str = "Isto não foi enviado: o computador da unidade não atende.";
        let call_it = format!("{KEEP_TAB} {}", if contact.is_empty() { "Ligue para a TI." } else { contact });
        let plain = "Ele não guarda rascunhos, não atualiza a tela e não continua por outra unidade.";
        let all = [
            (
                Topic::DeskLocked,
                "bad",
                "Página bloqueada. O seu texto reaparece quando o computador da unidade voltar.",
                KEEP_TAB,
            ),
            (
                Topic::DeskIdle,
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
            (Topic::ComputerLocked, "bad", "O computador desta unidade está trancado.", KEEP_TAB),
            // The text is empty, because only the service worker knows why the gateway refused.
            (Topic::DoorRefuses, "bad", "", ""),
            (Topic::ClickUnsent, "bad", UNSENT, KEEP_TAB),
            (Topic::Silent, "bad", "Sem informação: o computador da unidade não responde.", &call_it),
            (Topic::Down, "bad", "O sistema desta unidade não funciona. Anote em papel.", &call_it),
            (Topic::SaveAgain, "warn", "Isto ainda não foi salvo.", "A página voltou a responder. Envie de novo."),
            (Topic::NoScripts, "mute", "Este navegador é antigo. Atualize-o, ou use outro.", plain),
            (Topic::NoWorker, "mute", CANNOT_SWITCH, UPDATE_BROWSER),
        ];
        all.map(|(topic, tone, title, step)| Self::new(topic, tone, title, step)).into()
    }

    fn at_the_door(through: &GatewayClient) -> Self {
        // From outside the clinic, a failed internet link looks the same as a stopped server.
        let stopped = if through.is_away { "caiu da rede ou parou" } else { "parou" };
        let (what, next) = match through.computer {
            Computer::Stopped => (stopped, "Avise a TI."),
            Computer::Back => (stopped, "Ele já voltou, e a página volta sozinha."),
            Computer::Moved => ("não atende no endereço de sempre", "Avise a TI."),
            Computer::Locked => ("está trancado", ""),
            Computer::Replaced => ("foi trocado", "Peça à TI o certificado do computador novo."),
            Computer::Rehearsing => {
                let step = "Tudo o que você fizer vale de verdade. Em poucos minutos a página volta sozinha.";
                return Self::new(
                    Topic::Door,
                    "booked",
                    "Ensaio: você está trabalhando por meio de outra unidade.",
                    step,
                );
            }
        };
        let (topic, tone, how, step) = match (through.last_heard.warning(), through.doubt()) {
            (Some(missing), _) => {
                (Topic::Stranded, "bad", ", com cuidado", format!("{missing} Confirme horários e alergias."))
            }
            (None, Some(doubt)) => (Topic::Door, "warn", " trabalhando", format!("{doubt} {next}")),
            (None, None) => (
                Topic::Door,
                "booked",
                " trabalhando",
                format!("Você está usando outra unidade, pela internet. {next}"),
            ),
        };
        let link =
            (through.computer == Computer::Locked).then(|| (lock::CARD_PATH, "Desbloquear com o código".to_owned()));
        Self { topic, tone, title: format!("O computador desta unidade {what}. Pode continuar{how}."), step, link }
    }

    fn work_elsewhere((elsewhere, title): (MissingWork, String)) -> Self {
        let step = "Isso aparece quando a conexão voltar. Até lá, confirme horários e alergias com cada paciente.";
        match elsewhere {
            MissingWork::Certainly => Self::new(Topic::WorkElsewhere, "bad", &title, step),
            MissingWork::Possibly => Self::new(Topic::PerhapsElsewhere, "warn", &title, step),
        }
    }

    fn clock(sight: &ClusterView) -> Option<Self> {
        let (what, step) = sight.date_warning().split_once(". ")?;
        let topic = if when::is_clock_behind() && !sight.works_fully() { Topic::WrongDay } else { Topic::Clock };
        Some(Self::new(topic, "warn", &format!("{what}."), step))
    }

    fn provisional(outbox: &OutboxCondition, cause: &str, zone: &Zone) -> Self {
        let saved = match crate::sight::waiting_in(outbox) {
            0 => "O que você fizer fica salvo só nesta unidade e segue sozinho".to_owned(),
            1 => "1 alteração está salva só nesta unidade e segue sozinha".to_owned(),
            count => format!("{count} alterações estão salvas só nesta unidade e seguem sozinhas"),
        };
        let since = zone.recent_moment(outbox.cut_off_since_ms);
        let title = format!("Pode trabalhar, em modo provisório. {cause} desde {since}.");
        Self::new(Topic::Provisional, "warn", &title, &format!("{saved}. {}", deadline_of(outbox).1))
    }

    fn provisional_ends(outbox: &OutboxCondition, now_ms: i64) -> Option<Self> {
        let ((end_ms, title), link) = (deadline_of(outbox), extension_link(outbox).filter(|_| outbox.full_ms == 0));
        (end_ms - now_ms < END_IS_NEAR_MS).then(|| Self {
            link,
            ..Self::new(Topic::ProvisionalEnds, "warn", &title, "Imprima a agenda e avise a TI.")
        })
    }

    /// `pending` counts the items that this person can resolve.
    fn returned(outbox: &OutboxCondition, pending: u32, zone: &Zone, now_ms: i64) -> Option<Self> {
        let (waiting, confirmed) = (crate::sight::waiting_in(outbox), outbox.confirmed);
        let total = confirmed.saturating_add(outbox.held);
        let title = match outbox.back_ms {
            0 => "A conexão voltou.".to_owned(),
            back_ms => format!("A conexão voltou às {}.", zone.clock(back_ms)),
        };
        if waiting > 0 {
            let left = if waiting == 1 { "Falta 1".to_owned() } else { format!("Faltam {waiting}") };
            let text = format!("Enviando as alterações salvas nesta unidade. {left}. Pode continuar trabalhando.");
            return Some(Self::new(Topic::Returned, "booked", &title, &text));
        }
        if total == 0 || now_ms - outbox.back_ms > RETURN_SHOWN_MS {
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
        Some(Self { link, ..Self::new(Topic::Returned, "good", &title, &text) })
    }

    fn read_only(visit: &StaffRequest) -> Self {
        let sight = &visit.call.sight;
        let meaning = match sight.standing {
            Standing::Provisional => {
                "Sem contato com a rede, este computador só salva o trabalho da unidade em que ele fica.".to_owned()
            }
            _ => sight.meaning(),
        };
        let title =
            format!("Só consulta. Dados de {}, {}.", visit.zone.recent_moment(sight.data_ms), when::ago(sight.data_ms));
        let link = sight.outbox.as_ref().filter(|outbox| outbox.overdue).and_then(extension_link);
        Self { link, ..Self::new(Topic::ReadOnly, "warn", &title, &format!("{meaning} {}", sight.contact)) }
    }
}

fn extension_link(outbox: &OutboxCondition) -> Option<(&'static str, String)> {
    (outbox.extension_until_ms != 0).then(|| ("/prorrogar", "O gestor pode prorrogar.".to_owned()))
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
        let shown = Notice::provisional(&outbox, "Sem internet", &Zone::named(""));
        assert!(shown.title.ends_with("09:00.") && shown.step.starts_with("37 alterações"));
        let after = |hours: i64| Notice::provisional_ends(&outbox, NINE_MS + hours * HOUR_MS);
        assert!(
            shown.step.contains("25 dez")
                && after(47).is_none()
                && after(49).unwrap().title.contains("até sexta, 25 dez")
        );
    }

    #[test]
    fn recovery_notice_turns_green_after_the_last_file_and_then_expires() {
        let shown = |files, hours: i64| {
            let outbox = OutboxCondition { back_ms: NINE_MS, confirmed: 36, held: 1, files, ..Default::default() };
            Notice::returned(&outbox, 1, &Zone::named(""), NINE_MS + hours * HOUR_MS)
        };
        assert_eq!([shown(1, 1).unwrap().tone, shown(0, 0).unwrap().tone], ["booked", "good"]);
        assert!(shown(0, 1).is_none());
        assert_eq!(shown(0, 0).unwrap().step, "36 de 37 alterações foram confirmadas.");
    }

    #[test]
    fn resolved_items_are_not_counted_as_unconfirmed() {
        let outbox = OutboxCondition { back_ms: NINE_MS, confirmed: 3, held: 2, ..Default::default() };
        let banner = Notice::returned(&outbox, 0, &Zone::named(""), NINE_MS).unwrap();
        assert_eq!(banner.step, "O envio terminou. Não há pendências para você.");
    }
}
