//! The note above every page of a person while the unit does not simply work, and for a while afterwards.

use crate::door::Through;
use crate::standing::Standing;
use crate::visit::Visit;
use crate::when::{self, Zone};
use askama::Template;
use plantao_proto::public::v1::OutboxCondition;

/// Long enough to call IT and to print the next day's agenda, also across a night.
const END_IS_NEAR_MS: i64 = 16 * 3_600_000;
/// Afterwards, the count in the menu is all that remains of an outage.
const RETURN_SHOWN_MS: i64 = 30 * 60_000;

#[derive(Template, Default)]
#[template(path = "banner.html")]
pub(crate) struct Banner {
    tone: &'static str,
    title: String,
    text: String,
    /// When provisional work ends, if that is soon, or that some of it is out of reach.
    warning: String,
    /// Why the day that is shown as today may be wrong.
    date: &'static str,
    /// The caption of a link to *Pendências*.
    pending: String,
    offers_card: bool,
}

impl Banner {
    pub(crate) fn of(visit: &Visit) -> Option<Self> {
        let (sight, now_ms) = (&visit.call.sight, when::now_ms());
        let banner =
            match (visit.standing(), sight.outbox_of(&visit.unit.id)) {
                (Standing::Provisional, Some(outbox)) => Some(Self::provisional(outbox, &visit.zone, now_ms)),
                (Standing::Works, outbox) => visit.call.through().map(Self::at_the_door).or_else(|| {
                    outbox.and_then(|outbox| Self::returned(outbox, visit.unit.pending, &visit.zone, now_ms))
                }),
                _ => Some(Self::read_only(visit)),
            };
        let banner = if sight.has_internet { banner.map(Self::of_the_network) } else { banner };
        match (banner, sight.date_warning()) {
            (banner, "") => banner,
            (Some(banner), date) => Some(Self { date, ..banner }),
            (None, date) => Some(Self { tone: "warn", title: date.to_owned(), ..Self::default() }),
        }
    }

    fn at_the_door(through: &Through) -> Self {
        let (title, text) = match through {
            Through { is_replaced: true, .. } => (
                "O computador desta unidade foi trocado. Pode continuar trabalhando.",
                "Você está usando outra unidade, pela internet. Para voltar, peça à TI que instale aqui o certificado do computador novo.",
            ),
            Through { is_locked: true, .. } => (
                "O computador desta unidade está trancado. Pode continuar trabalhando.",
                "Você está usando outra unidade, pela internet. A página volta sozinha quando ele abrir.",
            ),
            Through { is_rehearsal: true, .. } => (
                "Ensaio: você está trabalhando por meio de outra unidade.",
                "Tudo o que você fizer vale de verdade. Em poucos minutos a página volta sozinha.",
            ),
            _ => (
                "O computador desta unidade parou. Pode continuar trabalhando.",
                "Você está usando outra unidade, pela internet. Avise a TI. A página volta sozinha quando ele voltar.",
            ),
        };
        let warning = through.warning();
        let tone = if warning.is_empty() { "booked door" } else { "warn" };
        let offers_card = through.is_locked && !through.is_replaced;
        Self { tone, title: title.to_owned(), text: text.to_owned(), warning, offers_card, ..Self::default() }
    }

    /// The same words for an outage in which the line worked.
    fn of_the_network(self) -> Self {
        let title = self.title.replace("Sem internet", "A rede não confirma gravações").replace("A internet", "A rede");
        Self { title, text: self.text.replace("a internet voltar", "a rede voltar"), ..self }
    }

    fn provisional(outbox: &OutboxCondition, zone: &Zone, now_ms: i64) -> Self {
        let saved = match crate::sight::waiting_in(outbox) {
            0 => "O que você fizer fica salvo só nesta unidade e segue sozinho".to_owned(),
            1 => "1 alteração está salva só nesta unidade e segue sozinha".to_owned(),
            count => format!("{count} alterações estão salvas só nesta unidade e seguem sozinhas"),
        };
        let since = moment(zone, outbox.cut_off_since_ms, now_ms);
        let mut banner = Self {
            tone: "warn",
            title: format!("Pode trabalhar, em modo provisório. Sem internet desde {since}."),
            text: format!("{saved} quando a internet voltar. Agendamentos novos ficam “a confirmar”."),
            ..Self::default()
        };
        if outbox.until_ms - now_ms < END_IS_NEAR_MS {
            let end = zone.weekday_moment(outbox.until_ms);
            banner.warning = format!("O modo provisório só vale até {end}. Imprima a agenda e avise a TI.");
        }
        banner
    }

    /// `pending` counts the items that this person can resolve.
    fn returned(outbox: &OutboxCondition, pending: u32, zone: &Zone, now_ms: i64) -> Option<Self> {
        let (waiting, confirmed) = (crate::sight::waiting_in(outbox), outbox.confirmed);
        let total = confirmed.saturating_add(outbox.held);
        let title = match outbox.back_ms {
            0 => "A internet voltou.".to_owned(),
            back_ms => format!("A internet voltou às {}.", zone.clock(back_ms)),
        };
        if waiting > 0 {
            let left = if waiting == 1 { "Falta 1".to_owned() } else { format!("Faltam {waiting}") };
            let text = format!("Enviando as alterações salvas nesta unidade. {left}. Pode continuar trabalhando.");
            return Some(Self { tone: "booked", title, text, ..Self::default() });
        }
        if total == 0 || now_ms - outbox.back_ms > RETURN_SHOWN_MS {
            return None;
        }
        let text = match (confirmed, total) {
            // The counts are those of the delivery, and know nothing of what people have resolved since.
            _ if pending == 0 && outbox.held > 0 => "O envio terminou. Não há pendências para você.".to_owned(),
            (1, 1) => "A alteração feita aqui foi confirmada.".to_owned(),
            (0, 1) => "A alteração feita aqui não foi confirmada.".to_owned(),
            (1, _) => format!("1 de {total} alterações foi confirmada."),
            _ if confirmed == total => format!("Todas as {total} alterações foram confirmadas."),
            _ => format!("{confirmed} de {total} alterações foram confirmadas."),
        };
        let pending = match pending {
            0 => String::new(),
            1 => "Uma pendência precisa de você.".to_owned(),
            count => format!("{count} pendências precisam de você."),
        };
        Some(Self { tone: "good", title, text, pending, ..Self::default() })
    }

    fn read_only(visit: &Visit) -> Self {
        let sight = &visit.call.sight;
        let meaning = match sight.standing {
            Standing::Provisional => "Sem internet, este computador só salva o trabalho da unidade em que ele fica.",
            _ => sight.meaning(),
        };
        Self {
            tone: "warn",
            title: format!("Só consulta. Dados de {}, {}.", visit.zone.clock(sight.data_ms), when::ago(sight.data_ms)),
            text: format!("{meaning} {}", sight.contact),
            ..Self::default()
        }
    }
}

/// "09:12", or "sexta, 15 jan, 19:00" for another day.
fn moment(zone: &Zone, ms: i64, now_ms: i64) -> String {
    if zone.day(ms) == zone.day(now_ms) { zone.clock(ms) } else { zone.weekday_moment(ms) }
}

#[cfg(test)]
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
        let after = |hours: i64| Banner::provisional(&outbox, &Zone::named(""), NINE_MS + hours * HOUR_MS);
        assert!(after(1).title.ends_with("desde 09:00.") && after(1).text.starts_with("37 alterações"));
        assert!(after(50).title.contains("desde terça, 22 dez") && after(50).warning.is_empty());
        assert!(after(57).warning.contains("até sexta, 25 dez"));
    }

    #[test]
    fn the_return_is_green_only_after_the_last_file_and_then_goes_away() {
        let shown = |files, hours: i64| {
            let outbox = OutboxCondition { back_ms: NINE_MS, confirmed: 36, held: 1, files, ..Default::default() };
            Banner::returned(&outbox, 1, &Zone::named(""), NINE_MS + hours * HOUR_MS).unwrap_or_default()
        };
        assert_eq!([shown(1, 1).tone, shown(0, 0).tone, shown(0, 1).tone], ["booked", "good", ""]);
        assert_eq!(shown(0, 0).text, "36 de 37 alterações foram confirmadas.");
    }

    #[test]
    fn resolved_items_are_not_counted_as_unconfirmed() {
        let outbox = OutboxCondition { back_ms: NINE_MS, confirmed: 3, held: 2, ..Default::default() };
        let banner = Banner::returned(&outbox, 0, &Zone::named(""), NINE_MS).unwrap_or_default();
        assert_eq!(banner.text, "O envio terminou. Não há pendências para você.");
    }
}
